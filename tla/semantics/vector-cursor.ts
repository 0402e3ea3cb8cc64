/** Reads TLA+ variables from the engine's states, which are vectors with one value ID per slot. */
import type { ValueIds } from '../../checker/internal.ts'
import type { TlaValue } from '../values/value.ts'
import { VectorSlots } from './slot-access.ts'
import { type Storage, StoredState } from './store.ts'

/** Presents one vector after another, as a store and as the values of the variables. */
export class VectorCursor {
  readonly slots: VectorSlots
  readonly #storage: Storage
  /** Maps each slot of the engine to the index of the TLA+ variable that it belongs to. */
  readonly #variableOf: Int32Array
  readonly #values: TlaValue[] = []
  /** The variables whose entries in `#values` belong to an earlier vector. */
  readonly #stale: number[] = []
  readonly #isStale: Uint8Array
  #store: StoredState | null = null

  constructor(storage: Storage, ids: ValueIds) {
    this.slots = new VectorSlots(ids)
    this.#storage = storage
    this.#variableOf = new Int32Array(ids.decodedValues.length)
    this.#isStale = new Uint8Array(storage.layouts.length)
    for (const [variable, { part, set }] of storage.layouts.entries()) {
      this.#values.push(false)
      this.#variableOf.fill(variable, part.slot, part.slot + part.slots.length)
      const first = set?.range ? ids.firstElementSlot(part.slot) : 0
      this.#variableOf.fill(variable, first, first + (set?.range?.length ?? 0))
    }
  }

  load(state: Int32Array): this {
    const count = this.slots.load(state)
    if (count > 0) this.#store = null
    for (let i = 0; i < count; i++) {
      const variable = this.#variableOf[this.slots.changed[i] as number] as number
      if (this.#isStale[variable] === 0) this.#stale.push(variable)
      this.#isStale[variable] = 1
    }
    return this
  }

  /** The current vector as a variable store. Equal vectors share the store, and with it the caches of the closure evaluator. */
  get store(): StoredState {
    this.#store ??= new StoredState(this.#storage, this.slots, null)
    return this.#store
  }

  get values(): readonly TlaValue[] {
    const stale = this.#stale
    for (; stale.length > 0; stale.pop()) {
      const variable = stale[stale.length - 1] as number
      this.#values[variable] = this.store.whole(variable)
      this.#isStale[variable] = 0
    }
    return this.#values
  }
}
