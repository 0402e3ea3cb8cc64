/**
 * Expands part of the BFS frontier: generates the successors of states, adds the new ones to the visited set, records their parents, and
 * checks the properties. All implementations assign the same IDs and parents, so they can take turns within one search.
 */
export interface Expander {
  /** The number of successors generated so far, duplicates included. */
  readonly generated: number
  /** The number of expanded states that had no successor. */
  readonly terminal: number
  /**
   * Expands a batch of consecutive states, starting at ID `from`. The expander chooses the batch size. A batch ends after a state that
   * produced a finding, or that brought the visited set to `sizeMax` states.
   * @param levelEnd the first ID of the next BFS level, which is never expanded
   * @returns the number of states expanded; 0 if this expander cannot handle the first
   */
  expand(from: number, levelEnd: number, sizeMax: number): number
}
