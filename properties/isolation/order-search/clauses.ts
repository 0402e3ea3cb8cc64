/** The database of learned clauses, with two watched literals per clause. A clause is visited only when a watched literal becomes false. */
import { GrowingArray } from '../../../core/growing-array.ts'

// A clause is stored as a header followed by its literals, of which the first two are watched. Its ID is its offset.
const sizeAt = 0
const levelsAt = 1
const derivationAt = 2
const header = 3

export class ClauseDatabase {
  #numbers: GrowingArray = new GrowingArray(Int32Array, 1 << 12)
  /** The clauses that watch each literal. */
  readonly #watches: (GrowingArray | undefined)[] = []

  get bytes(): number {
    return 8 * this.#numbers.array.length
  }

  /**
   * Stores a clause and returns its ID. A unit clause is not watched.
   * @param levels the number of distinct decision levels in the clause (its literal block distance, LBD)
   */
  add(literals: readonly number[], levels: number, derivation: number): number {
    const clause = this.#numbers.length
    for (const number of [literals.length, levels, derivation]) this.#numbers.push(number)
    for (const literal of literals) this.#numbers.push(literal)
    if (literals.length > 1) for (const literal of literals.slice(0, 2)) this.#watch(literal, clause)
    return clause
  }

  literalsOf(clause: number): number[] {
    const { array } = this.#numbers
    const first = clause + header
    return Array.from(array.subarray(first, first + (array[clause + sizeAt] as number)))
  }

  levelsOf(clause: number): number {
    return this.#numbers.array[clause + levelsAt] as number
  }

  derivationOf(clause: number): number {
    return this.#numbers.array[clause + derivationAt] as number
  }

  /**
   * Runs unit propagation over the clauses that watch a literal that has just become false.
   * @param value per literal, 1 if true, -1 if false and 0 if unassigned
   * @param onUnit called with each implied literal and the clause that implies it
   * @returns a clause whose literals are all false, or -1
   */
  propagate(falsified: number, value: Int8Array, onUnit: (literal: number, clause: number) => void): number {
    const watching = this.#watches[falsified]
    if (watching === undefined) return -1
    const literals = this.#numbers.array
    let kept = 0
    for (let i = 0; i < watching.length; i++) {
      const clause = watching.array[i] as number
      const first = clause + header
      if (literals[first] === falsified) {
        literals[first] = literals[first + 1] as number
        literals[first + 1] = falsified
      }
      const other = literals[first] as number
      if (value[other] !== 1) {
        const end = first + (literals[clause + sizeAt] as number)
        let found = first + 2
        while (found < end && value[literals[found] as number] === -1) found++
        if (found < end) {
          const watched = literals[found] as number
          literals[found] = falsified
          literals[first + 1] = watched
          this.#watch(watched, clause)
          continue
        }
        if (value[other] === -1) {
          for (; i < watching.length; i++) watching.array[kept++] = watching.array[i] as number
          watching.length = kept
          return clause
        }
        onUnit(other, clause)
      }
      watching.array[kept++] = clause
    }
    watching.length = kept
    return -1
  }

  /** Deletes all clauses except these, and returns a map from their old IDs to their new ones. */
  retain(clauses: readonly number[]): ReadonlyMap<number, number> {
    const kept = clauses.map((clause) => [clause, this.literalsOf(clause), this.levelsOf(clause), this.derivationOf(clause)] as const)
    this.#numbers = new GrowingArray(Int32Array, this.#numbers.length)
    for (const watching of this.#watches) if (watching !== undefined) watching.length = 0
    return new Map(kept.map(([clause, literals, levels, derivation]) => [clause, this.add(literals, levels, derivation)]))
  }

  #watch(literal: number, clause: number): void {
    let watching = this.#watches[literal]
    if (watching === undefined) {
      watching = new GrowingArray(Int32Array, 4)
      this.#watches[literal] = watching
    }
    watching.push(clause)
  }
}
