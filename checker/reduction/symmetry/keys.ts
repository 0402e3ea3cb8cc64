/**
 * What a state says of each process, as a number that does not depend on how processes are numbered: where an exchange gives a process another number, the
 * key goes with it. Processes with different keys cannot take each other's place, so that few permutations are left to be tried.
 */
import type { SlotValues } from '../../engine/slot-values.ts'
import { transpose } from '../../language/symmetry.ts'
import { Becomes, type Exchanges } from './transpositions.ts'

/** Values with more forms than this tell nothing: to find them all would take longer than to try permutations. */
const formsMax = 1000
const nothing = 1

interface Process {
  readonly id: number
  /** Its own slots, and those that stay in place however its list is ordered. */
  readonly slots: readonly number[]
  /** By slot, what its values say of it. */
  readonly says: readonly Becomes[]
}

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
          // Of two processes alone, either may be the one whose slot it is.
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
      // Slots of one kind count in any order.
      key = (key + Math.imul(said < 0 ? this.#classify(process, slot, value) : said, 0x9e3779b1)) | 0
    }
    return key
  }

  /** Gives one number to what a value says of a process and everything that this becomes when processes are exchanged. */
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
