import type { SlotValues } from '../../engine/slot-values.ts'
import { transpose } from '../../language/symmetry.ts'
import { Becomes, type Exchanges } from './transpositions.ts'

/** A value with a larger orbit is treated as uninformative, since enumerating it would cost more than trying the permutations. */
const formsMax = 1000
/** The class of an uninformative value. */
const nothing = 1

interface Process {
  readonly id: number
  /** The slots that belong to this process, and those that no permutation of its list moves. */
  readonly slots: readonly number[]
  /** For each slot, the class of each value relative to this process. */
  readonly says: readonly Becomes[]
}

/**
 * Computes a key for each process in a state that is invariant under renaming: permuting the processes permutes their keys in the same way.
 * Canonicalization can therefore sort processes by key, and only needs to try the permutations among equal keys.
 */
export class Keys {
  readonly #exchanges: Exchanges
  readonly #values: SlotValues
  readonly #processes: ReadonlyMap<number, Process>
  #classes = 0

  constructor(exchanges: Exchanges, values: SlotValues) {
    this.#exchanges = exchanges
    this.#values = values
    const slots = [...values.familyOf.keys()]
    const moves = (id: number, other: number, slot: number): boolean => exchanges.of(id, other).slots[slot] !== slot
    this.#processes = new Map(
      exchanges.symmetry.ids.flatMap((ids) => {
        const common = slots.filter((slot) => ids.slice(1).every((id, i) => !moves(ids[i] as number, id, slot)))
        return ids.map((id): [number, Process] => {
          const others = ids.filter((other) => other !== id)
          // With only two processes, their transposition moves the slots of both, so ownership cannot be inferred.
          const own = others.length < 2 ? [] : slots.filter((slot) => others.every((other) => moves(id, other, slot)))
          return [id, { id, slots: [...own, ...common], says: Becomes.bySlot(values) }]
        })
      }),
    )
  }

  of(id: number, state: Int32Array): number {
    const process = this.#processes.get(id) as Process
    const { slots, says } = process
    let key = 0
    for (let i = 0; i < slots.length; i++) {
      const slot = slots[i] as number
      const value = state[slot] as number
      const said = (says[slot] as Becomes).get(value)
      // Summing makes the key independent of the order of the slots.
      key = (key + Math.imul(said < 0 ? this.#classify(process, slot, value) : said, 0x9e3779b1)) | 0
    }
    return key
  }

  /** Assigns one class to a (process, family, value) triple and all its images under permutations, and returns it. */
  #classify({ id, says }: Process, slot: number, value: number): number {
    const { familyOf } = this.#values
    const family = familyOf[slot] as number
    const found: (readonly [id: number, slot: number, value: number])[] = [[id, slot, value]]
    const known = new Set([`${id} ${family} ${value}`])
    const { neighbours } = this.#exchanges
    for (const [one, at, before] of found) {
      for (const exchange of neighbours) {
        const [other, there, after] = [
          transpose(exchange, one),
          exchange.slots[at] as number,
          this.#exchanges.valueOf(exchange, at, before),
        ]
        const key = `${other} ${familyOf[there]} ${after}`
        if (known.has(key)) continue
        known.add(key)
        found.push([other, there, after])
      }
      if (found.length <= formsMax) continue
      says[slot]?.set(value, nothing)
      return nothing
    }
    const number = ++this.#classes + nothing
    for (const [other, at, after] of found) this.#processes.get(other)?.says[at]?.set(after, number)
    return number
  }
}
