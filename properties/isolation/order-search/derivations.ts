/** A log of the resolution proof, from which the theory lemmas behind a contradiction (an unsatisfiable core) can be extracted. */
import { GrowingArray } from '../../../core/growing-array.ts'

const lemma = 0
const resolution = 1

export class Derivations {
  readonly #log: GrowingArray = new GrowingArray(Int32Array, 1024)
  readonly #from: GrowingArray = new GrowingArray(Int32Array, 1024)
  readonly #numbersMax: number
  /** Whether the log has every derivation. Once it reaches its size limit, further additions are dropped and return -1. */
  isComplete = true

  constructor(bytesMax: number) {
    this.#numbersMax = bytesMax / 8
  }

  /** Logs a theory lemma, a set of literals that cannot all be true, and returns its derivation ID. */
  addLemma(literals: readonly number[]): number {
    return this.#add(lemma, literals)
  }

  /**
   * Logs a resolution step and returns its derivation ID.
   * @param antecedents derivation IDs, or `-1 - variable` for the reason of a variable assigned at level 0
   */
  addResolution(antecedents: readonly number[]): number {
    return this.#add(resolution, antecedents)
  }

  /**
   * Returns the theory lemmas that a derivation depends on.
   * @param antecedentsOf returns the antecedents of a variable assigned at level 0, encoded as for `addResolution`
   */
  lemmasOf(derivation: number, antecedentsOf: (variable: number) => readonly number[]): number[][] {
    const lemmas: number[][] = []
    const seen = new Set<number>()
    const open = [derivation]
    for (let at = open.pop(); at !== undefined; at = open.pop()) {
      if (seen.has(at)) continue
      seen.add(at)
      if (at < 0) {
        for (const next of antecedentsOf(-1 - at)) open.push(next)
        continue
      }
      const start = this.#from.array[at] as number
      const end = at + 1 < this.#from.length ? (this.#from.array[at + 1] as number) : this.#log.length
      const numbers = Array.from(this.#log.array.subarray(start + 1, end))
      if (this.#log.array[start] === lemma) lemmas.push(numbers)
      else for (const next of numbers) open.push(next)
    }
    return lemmas
  }

  #add(kind: number, numbers: readonly number[]): number {
    if (!this.isComplete || this.#log.length + numbers.length > this.#numbersMax) {
      this.isComplete = false
      return -1
    }
    this.#from.push(this.#log.length)
    this.#log.push(kind)
    for (const number of numbers) this.#log.push(number)
    return this.#from.length - 1
  }
}
