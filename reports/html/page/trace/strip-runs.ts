/** Run-length encodes a property's values over a trace. */

export interface StripRun {
  readonly from: number
  /** The index of the run's last state, inclusive. */
  readonly to: number
  readonly holds: boolean | null
}

export function stripRuns(holds: readonly (boolean | null)[]): readonly StripRun[] {
  const runs: { from: number; to: number; holds: boolean | null }[] = []
  for (const [state, value] of holds.entries()) {
    const last = runs.at(-1)
    if (last !== undefined && last.holds === value) last.to = state
    else runs.push({ from: state, to: state, holds: value })
  }
  return runs
}
