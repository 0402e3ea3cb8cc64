import { extended } from './growing-array.ts'

/** Counts small non-negative integers, with a constant-time `clear`. Use it in hot loops where a `Set` would allocate on each reuse. */
export class Occurrences {
  /** Each integer's count plus `#zero`. Values up to `#zero` are left over from before the last `clear`. */
  #counts: Float64Array = new Float64Array(64)
  #zero = 0
  #largest = 0

  has(integer: number): boolean {
    return integer < this.#counts.length && (this.#counts[integer] as number) > this.#zero
  }

  /** Increments an integer's count, and returns the new count. */
  add(integer: number): number {
    if (integer >= this.#counts.length) this.#counts = extended(this.#counts, 2 * integer)
    const count = Math.max(this.#counts[integer] as number, this.#zero) + 1
    this.#counts[integer] = count
    if (count > this.#largest) this.#largest = count
    return count - this.#zero
  }

  clear(): void {
    this.#zero = this.#largest
  }
}
