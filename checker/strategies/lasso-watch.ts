import type { Trace } from '../language/trace.ts'
import { type ExploredPart, findLassosInPart, hasLivenessProperty } from '../liveness/partial.ts'
import type { Progress } from '../search/result.ts'
import type { Search } from '../search/search.ts'
import { growingSlots } from './growth.ts'

/**
 * Checks liveness periodically during a breadth-first search whose state space is large or may be infinite, so that the search can end with a violation.
 *
 * A check is due each time the number of states has doubled. Unless some slot keeps growing, it runs only in a large search. It covers the
 * first sixteenth of the states. All checks together therefore cover at most an eighth of the final graph.
 */
export class LassoWatch {
  /** The number of states at which the next check is due. */
  dueAt: number
  readonly #search: Search

  constructor(search: Search) {
    this.#search = search
    this.dueAt = hasLivenessProperty(search) ? firstCheckStates : Number.POSITIVE_INFINITY
  }

  /**
   * Returns counterexamples if there are enough to end the search, and otherwise none.
   * @param expanded must consist of whole levels, so that expanding its states again creates no new values
   */
  *check(expanded: ExploredPart): Generator<Progress, readonly Trace[], void> {
    const { space, findings, limits } = this.#search
    this.dueAt = 2 * space.table.size
    if (space.table.size < largeSearchStates && growingSlots(space).length === 0) return []
    const lassos = yield* findLassosInPart(this.#search, { ...expanded, size: Math.min(expanded.size, Math.floor(space.table.size / 16)) })
    return findings.violations.length + lassos.length >= limits.maxViolations ? lassos : []
  }
}

/** The number of states from which a search whose values keep growing looks for lassos. */
const firstCheckStates = 1 << 16
/**
 * The number of states from which a search looks for lassos even if no slot keeps growing. A smaller finite search ends soon, and the whole
 * graph then gives the shortest counterexample.
 */
const largeSearchStates = 1 << 19
