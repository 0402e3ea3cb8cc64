import { getOrMake } from '../../../core/get-or-make.ts'
import { canonicalKey, type Json, plain } from '../../../core/json.ts'
import { calls } from '../../language/calls/call.ts'
import type { SlotAccess } from '../../language/slots.ts'
import type { Accumulator } from '../../ordinary/ordinary-slots.ts'

/** A value of a monitor, with the results of the events and queries that have been applied to it. */
interface MonitorValue {
  readonly value: Json
  readonly successors: Map<string, MonitorValue>
  readonly answers: Map<string, Json>
}

/** The number of values at which the cache is emptied between two walks. */
const valuesMax = 20_000

/**
 * Caches the events and queries of one monitor across walks. They are pure, and a query such as `linearizable` costs more than a hundred
 * steps, while most walks record the same few histories.
 */
export class MonitorCache {
  readonly #slot: Accumulator
  readonly #values: Map<string, MonitorValue> = new Map()

  constructor(slot: Accumulator) {
    this.#slot = slot
  }

  /**
   * Returns the monitor's usual handle for a new walk, and a function that reads its current value.
   * @param copy returns a copy of an argument, which the monitor then freezes
   */
  createHandle(initial: Json, copy: (argument: unknown) => unknown): { readonly handle: object; readonly read: () => Json } {
    const { type, handle } = this.#slot
    if (this.#values.size >= valuesMax) this.#values.clear()
    let current = this.#intern(initial)
    const access: Pick<SlotAccess, 'operate' | 'query'> = {
      operate: (_, event, given) => {
        const { value, successors } = current
        const apply = (): MonitorValue => this.#intern(plain(type.operations[event]?.(value, plain(copy(given)))))
        current = getOrMake(successors, `${event} ${canonicalKey(given)}`, apply)
        calls.version++
      },
      query: (_, query, given) => {
        const { value, answers } = current
        const key = given === null ? query : `${query} ${canonicalKey(given)}`
        return getOrMake(answers, key, () => type.queries[query]?.(value, plain(copy(given))) ?? null)
      },
    }
    return { handle: handle(access as SlotAccess, 0), read: () => current.value }
  }

  #intern(value: Json): MonitorValue {
    return getOrMake(this.#values, canonicalKey(value), () => ({ value, successors: new Map(), answers: new Map() }))
  }
}
