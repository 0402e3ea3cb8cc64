/** The result types of the workload checkers. */

import type { MergedCaveats } from '../../../core/caveats.ts'
import type { LevelBase } from '../level.ts'

/** One violation of the invariant of a workload. */
export interface WorkloadFinding {
  /** The kind of violation, such as `wrong-total`, `lost-element` or `long-fork`. */
  readonly name: string
  /** A description of the error, which cites the relevant events. */
  readonly sentence: string
  /** The indices of the events that show the violation, in ascending order. */
  readonly events: readonly number[]
  /** The weakest levels that the finding violates. Empty for an application error or a violation of real-time order only. */
  readonly violates: readonly LevelBase[]
}

/** The verdict on the invariant of a workload, with its violations. */
export interface WorkloadDecision extends MergedCaveats {
  /**
   * The verdict on the invariant. It is `unknown` if no operation completed or the reads are inconclusive: for example, a bank with one
   * read and no known total, a long-fork key written twice, or a set that was never read. It is also `unknown` if a gap is open.
   */
  readonly verdict: 'holds' | 'violated' | 'unknown'
  /** Whether nothing was read, which is the gap `no-reads`. */
  readonly isUnread?: true
  /** The violations that were found, with at most ten of each name. */
  readonly findings: readonly WorkloadFinding[]
  /** The total count by name, including observations that are not violations, such as temporarily stale elements. */
  readonly counts: ReadonlyMap<string, number>
  /** The number of operations that did not fail. */
  readonly operations: number
  /** A one-sentence summary of the check, or the reason for an `unknown` verdict. */
  readonly note: string
}
