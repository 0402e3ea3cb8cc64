import { getOrMake } from '../../core/get-or-make.ts'
import { extended } from '../../core/growing-array.ts'

/** The groups that one slot disables, among the 32 in one word of the bitset. */
interface IdleWord {
  readonly slot: number
  readonly word: number
  /** For each value of the slot, one bit per disabled group. */
  bits: Int32Array
}

/**
 * Records which transition groups have no successors given the value of a single slot. Most actions are disabled by the state of one
 * process, so one table read replaces the cache lookups of up to 32 groups.
 */
export class IdleParts {
  /** Bitset of the groups disabled in the last state passed to `selectState`. */
  readonly #idle: Int32Array
  readonly #words: IdleWord[] = []
  /** The masks, indexed by slot and word. */
  readonly #byPlace: Map<number, IdleWord> = new Map()

  constructor(parts: number) {
    this.#idle = new Int32Array(Math.ceil(parts / 32))
  }

  get bytes(): number {
    return this.#words.reduce((sum, { bits }) => sum + bits.byteLength, 0)
  }

  add(part: number, slot: number, value: number): void {
    const word = part >> 5
    const known = getOrMake(this.#byPlace, slot * this.#idle.length + word, () => {
      const made = { slot, word, bits: new Int32Array(0) }
      this.#words.push(made)
      return made
    })
    if (value >= known.bits.length) known.bits = extended(known.bits, 2 * (value + 1))
    known.bits[value] = (known.bits[value] as number) | (1 << (part & 31))
  }

  lookAt(state: Int32Array): void {
    const idle = this.#idle
    for (let word = 0; word < idle.length; word++) idle[word] = 0
    for (const { slot, word, bits } of this.#words) {
      const value = state[slot] as number
      if (value < bits.length) idle[word] = (idle[word] as number) | (bits[value] as number)
    }
  }

  /** Returns the first group at or after `from` that is not known to be disabled in the selected state, or an index past the last group. */
  nextBusy(from: number): number {
    const idle = this.#idle
    for (let part = from; part >> 5 < idle.length; part = (part | 31) + 1) {
      const busy = ~(idle[part >> 5] as number) >>> (part & 31)
      if (busy !== 0) return part + 31 - Math.clz32(busy & -busy)
    }
    return 32 * idle.length
  }
}
