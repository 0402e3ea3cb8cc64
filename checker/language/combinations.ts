/**
 * Enumerates the combinations of initial values that `initially` accepts. The predicate reports which slots it read, and all combinations
 * that agree on those slots share its result. The search therefore backtracks only over slots that were read, and finds a few accepted
 * combinations quickly even in a huge product.
 *
 * Source: Boyapati, Khurshid & Marinov, Korat: automated testing based on Java predicates, ISSTA 2002.
 */
import { extended } from '../../core/growing-array.ts'

export interface CombinationOptions<T> {
  /** The possible initial values of each slot. */
  readonly values: readonly (readonly T[])[]
  /** The predicate. Appends the slots that it reads to `read`. `state` is valid only during the call. */
  readonly accepts: (state: readonly T[], read: number[]) => boolean
  /** Called before each allocation; may throw to enforce a memory limit. */
  readonly reserve?: (bytes: number) => void
}

export class Combinations<T> implements Iterable<T[]> {
  length = 0
  readonly #options: CombinationOptions<T>
  /** The slots with more than one value. Only these are stored. */
  readonly #varied: readonly number[]
  /** One row per combination, with the index of the value of each varied slot. */
  #data: Int32Array = new Int32Array(64)
  #isSorted = true

  constructor(options: CombinationOptions<T>) {
    this.#options = options
    this.#varied = [...options.values.keys()].filter((slot) => this.#countOf(slot) > 1)
  }

  /** Runs the search, yielding after each combination that it tries. At the end, the combinations are in lexicographic order. */
  *search(): Generator<void, void, void> {
    const { values, accepts } = this.#options
    if (values.some(({ length }) => length === 0)) return
    const chosen = new Int32Array(values.length)
    const state = values.map((all) => all[0] as T)
    /**
     * Advances these slots like an odometer. Returns the number of leading slots that did not wrap around, which is 0 after the last
     * combination.
     */
    const advance = (slots: readonly number[]): number => {
      for (let i = slots.length - 1; i >= 0; i--) {
        const slot = slots[i] as number
        const next = ((chosen[slot] as number) + 1) % this.#countOf(slot)
        chosen[slot] = next
        state[slot] = values[slot]?.[next] as T
        if (next > 0) return i + 1
      }
      return 0
    }
    // The slots to backtrack over, in order of first read.
    const tried: number[] = []
    do {
      const read: number[] = []
      const isAccepted = accepts(state, read)
      for (const slot of read) if (this.#countOf(slot) > 1 && !tried.includes(slot)) tried.push(slot)
      if (isAccepted) {
        const free = this.#varied.filter((slot) => !tried.includes(slot))
        do {
          this.#add(chosen)
          yield
        } while (advance(free) > 0)
      } else yield
      tried.length = advance(tried)
    } while (tried.length > 0)
    if (!this.#isSorted) this.#sort()
  }

  at(index: number): T[] {
    const { values } = this.#options
    const state = values.map((all) => all[0] as T)
    const from = index * this.#varied.length
    for (const [i, slot] of this.#varied.entries()) state[slot] = values[slot]?.[this.#data[from + i] as number] as T
    return state
  }

  *[Symbol.iterator](): Generator<T[], void, void> {
    for (let i = 0; i < this.length; i++) yield this.at(i)
  }

  #countOf(slot: number): number {
    return this.#options.values[slot]?.length ?? 0
  }

  #add(chosen: Int32Array): void {
    const width = this.#varied.length
    const from = width * this.length
    if (from + width > this.#data.length) {
      const grown = 2 * (from + width)
      this.#options.reserve?.(4 * grown)
      this.#data = extended(this.#data, grown)
    }
    for (let i = 0; i < width; i++) this.#data[from + i] = chosen[this.#varied[i] as number] as number
    // Counted last, so that a failed allocation leaves only complete rows.
    this.length++
    if (this.#isSorted && this.length > 1) this.#isSorted = this.#compare(this.length - 2, this.length - 1) < 0
  }

  #compare(a: number, b: number): number {
    const width = this.#varied.length
    for (let i = 0; i < width; i++) {
      const difference = (this.#data[width * a + i] as number) - (this.#data[width * b + i] as number)
      if (difference !== 0) return difference
    }
    return 0
  }

  #sort(): void {
    const width = this.#varied.length
    this.#options.reserve?.(4 * this.length * (width + 1))
    const order = Uint32Array.from({ length: this.length }, (_, i) => i).sort((a, b) => this.#compare(a, b))
    const data = new Int32Array(width * this.length)
    for (const [to, from] of order.entries()) data.set(this.#data.subarray(width * from, width * (from + 1)), width * to)
    this.#data = data
    this.#isSorted = true
  }
}
