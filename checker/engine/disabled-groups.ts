/** Skips the cache lookups of disabled actions. A transition group is a run of actions that share a cache entry; see successors.ts. */
import { getOrMake } from '../../core/get-or-make.ts'
import { extended } from '../../core/growing-array.ts'

/** The groups that one slot disables, among the 32 in one word of the bitset. */
interface DisabledMask {
  readonly slot: number
  readonly word: number
  /** The bit mask of the groups that each value of the slot disables, indexed by value ID. */
  bits: Int32Array
}

/**
 * Records which transition groups have no successors given the value of a single slot. Most actions are disabled by the state of one
 * process, so one table read replaces the cache lookups of up to 32 groups.
 */
export class DisabledGroups {
  /** Bitset of the groups disabled in the last state passed to `selectState`. */
  readonly #disabled: Int32Array
  readonly #masks: DisabledMask[] = []
  /** The masks, indexed by slot and word. */
  readonly #bySlotAndWord: Map<number, DisabledMask> = new Map()

  constructor(groupCount: number) {
    this.#disabled = new Int32Array(Math.ceil(groupCount / 32))
  }

  get bytes(): number {
    return this.#masks.reduce((sum, { bits }) => sum + bits.byteLength, 0)
  }

  add(group: number, slot: number, value: number): void {
    const word = group >> 5
    const mask = getOrMake(this.#bySlotAndWord, slot * this.#disabled.length + word, () => {
      const created = { slot, word, bits: new Int32Array(0) }
      this.#masks.push(created)
      return created
    })
    if (value >= mask.bits.length) mask.bits = extended(mask.bits, 2 * (value + 1))
    mask.bits[value] = (mask.bits[value] as number) | (1 << (group & 31))
  }

  selectState(state: Int32Array): void {
    const disabled = this.#disabled
    for (let word = 0; word < disabled.length; word++) disabled[word] = 0
    for (const { slot, word, bits } of this.#masks) {
      const value = state[slot] as number
      if (value < bits.length) disabled[word] = (disabled[word] as number) | (bits[value] as number)
    }
  }

  /** Returns the first group at or after `from` that is not known to be disabled in the selected state, or an index past the last group. */
  nextCandidate(from: number): number {
    const disabled = this.#disabled
    for (let group = from; group >> 5 < disabled.length; group = (group | 31) + 1) {
      const remaining = ~(disabled[group >> 5] as number) >>> (group & 31)
      if (remaining !== 0) return group + 31 - Math.clz32(remaining & -remaining)
    }
    return 32 * disabled.length
  }
}
