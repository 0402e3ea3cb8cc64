/** The solver's variables: pairs of runs of one key, numbered in order of creation. */
import { GrowingArray } from '../../../core/growing-array.ts'

/**
 * The pairs of runs whose order the solver decides. Literal `2 * pair` means that the pair's first run precedes its second, and
 * `2 * pair + 1` means the opposite.
 */
export class RunPairs {
  readonly #runs: number
  readonly #first: GrowingArray = new GrowingArray(Int32Array)
  readonly #second: GrowingArray = new GrowingArray(Int32Array)
  readonly #pairKeys = new Set<number>()

  /** @param runs the total number of runs */
  constructor(runs: number) {
    this.#runs = runs
  }

  get count(): number {
    return this.#first.length
  }

  has(run: number, other: number): boolean {
    return this.#pairKeys.has(this.#pairKey(run, other))
  }

  /** Adds a pair, unless it already exists in either order. */
  add(run: number, other: number): void {
    const pairKey = this.#pairKey(run, other)
    if (this.#pairKeys.has(pairKey)) return
    this.#pairKeys.add(pairKey)
    this.#first.push(run)
    this.#second.push(other)
  }

  /** Returns the run that comes first if the literal is true. */
  earlier(literal: number): number {
    return (literal & 1 ? this.#second : this.#first).array[literal >> 1] as number
  }

  later(literal: number): number {
    return this.earlier(literal ^ 1)
  }

  #pairKey(run: number, other: number): number {
    return Math.min(run, other) * this.#runs + Math.max(run, other)
  }
}
