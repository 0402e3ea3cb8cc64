/**
 * Which parts of the successors are known to be empty by the value of one slot alone. In most states most actions are disabled by what a single
 * process is, and one look at that process then stands for all their lookups.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { extended } from '../../core/growing-array.ts'

/** What a slot tells of 32 parts. */
interface IdleWord {
  readonly slot: number
  readonly word: number
  /** By value of the slot, a bit for each part. */
  bits: Int32Array
}

export class IdleParts {
  /** The parts that are idle in the state that was looked at last, 32 to a word. */
  readonly #idle: Int32Array
  readonly #words: IdleWord[] = []
  /** The same by slot and word. */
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

  /** The first part from this one on that is not idle in the state that was looked at last; there may be no such part. */
  nextBusy(from: number): number {
    const idle = this.#idle
    for (let part = from; part >> 5 < idle.length; part = (part | 31) + 1) {
      const busy = ~(idle[part >> 5] as number) >>> (part & 31)
      if (busy !== 0) return part + 31 - Math.clz32(busy & -busy)
    }
    return 32 * idle.length
  }
}
