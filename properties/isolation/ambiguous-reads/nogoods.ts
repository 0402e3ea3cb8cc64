/**
 * Maintains an assignment of versions to ambiguous reads that avoids every known conflict.
 *
 * A nogood is a partial assignment that violates the level. Reads are ordered by step, and a nogood rules out a version for its last read.
 * If all versions of a read are ruled out, the nogoods that rule them out resolve to a new one on earlier reads (dependency-directed
 * backtracking: Stallman and Sussman, 1977). An empty nogood proves that every assignment violates the level.
 */
import type { ReadCandidates } from './candidates.ts'

/** Maps the step of an ambiguous read to the version that it is assumed to have observed. */
export type ReadAssignment = ReadonlyMap<number, number>

interface Nogood {
  readonly assignment: ReadAssignment
  /** The greatest read in `assignment`, or -1 if it is empty. */
  readonly last: number
  /** The reads of all conflicts from which the nogood was derived. */
  readonly support: ReadonlySet<number>
}

export class NogoodSolver {
  /** The current version of every ambiguous read. */
  readonly assignment: Map<number, number>
  readonly #candidates: ReadCandidates
  readonly #nogoodsByRead = new Map<number, Nogood[]>()

  constructor(candidates: ReadCandidates, start: ReadAssignment) {
    this.#candidates = candidates
    this.assignment = new Map(start)
  }

  /**
   * Records that the current versions of some reads conflict, and changes the assignment so that it avoids all conflicts.
   * @param requireTime called in each step; may throw to end the search
   * @returns null on success, or else a set of reads for which every assignment has a conflict
   */
  exclude(reads: readonly number[], requireTime: () => void): ReadonlySet<number> | null {
    const conflict = this.#learn(reads, new Set(reads))
    if (this.#changeOneRead(reads)) return null
    const pending = [conflict]
    for (let nogood = pending.pop(); nogood !== undefined; nogood = pending.pop()) {
      requireTime()
      const { last } = nogood
      if (last === -1) return nogood.support
      if (!this.#matches(nogood, last, this.assignment.get(last) as number)) continue
      const nogoods = this.#nogoodsByRead.get(last) as Nogood[]
      const versions = this.#candidates.all(last)
      const reasons = versions.map((version) => nogoods.find((one) => one.last === last && this.#matches(one, last, version)))
      const free = versions[reasons.indexOf(undefined)]
      if (free === undefined) {
        const earlier = new Set((reasons as Nogood[]).flatMap(({ assignment }) => [...assignment.keys()]))
        earlier.delete(last)
        pending.push(nogood, this.#learn([...earlier], new Set((reasons as Nogood[]).flatMap(({ support }) => [...support]))))
      } else {
        this.assignment.set(last, free)
        for (const other of nogoods) if (this.#matches(other, last, free)) pending.push(other)
      }
    }
    return null
  }

  #learn(reads: readonly number[], support: ReadonlySet<number>): Nogood {
    const assignment = new Map(reads.map((read) => [read, this.assignment.get(read) as number]))
    const nogood = { assignment, last: reads.reduce((a, b) => Math.max(a, b), -1), support }
    for (const read of reads) {
      const nogoods = this.#nogoodsByRead.get(read)
      if (nogoods === undefined) this.#nogoodsByRead.set(read, [nogood])
      else nogoods.push(nogood)
    }
    return nogood
  }

  /** Makes the most likely change to one read that avoids all nogoods, if any. Backtracking would try unlikely changes first. */
  #changeOneRead(reads: readonly number[]): boolean {
    let best: { readonly read: number; readonly rank: number } | null = null
    for (const read of reads) {
      const nogoods = this.#nogoodsByRead.get(read) as Nogood[]
      const rank = this.#candidates.all(read).findIndex((version) => !nogoods.some((one) => this.#matches(one, read, version)))
      if (rank !== -1 && (best === null || rank <= best.rank)) best = { read, rank }
    }
    if (best !== null) this.assignment.set(best.read, this.#candidates.all(best.read)[best.rank] as number)
    return best !== null
  }

  /** Returns whether the assignment would contain a nogood if `read` had `version`. */
  #matches({ assignment }: Nogood, read: number, version: number): boolean {
    if (assignment.get(read) !== version) return false
    for (const [other, saw] of assignment) if (other !== read && this.assignment.get(other) !== saw) return false
    return true
  }
}
