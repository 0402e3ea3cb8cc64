/** Counts the repairs that were needed to read a history. */
export interface HistoryRepairs {
  /** The number of times that a process continued after an `info` and got a new ID. */
  renumbered: number
  /** The number of invocations that were added, because only completions were recorded. */
  calls: number
  /** Whether the completions counted in `calls` also lacked a process and were treated as one client. This affects session-based levels. */
  areOfOneClient?: true
}

/** Sums the repairs of merged files. */
export function sumRepairs(parts: readonly HistoryRepairs[]): HistoryRepairs {
  return {
    renumbered: parts.reduce((sum, { renumbered }) => sum + renumbered, 0),
    calls: parts.reduce((sum, { calls }) => sum + calls, 0),
    ...(parts.length === 1 && parts[0]?.areOfOneClient && { areOfOneClient: true }),
  }
}

/** Returns the `mended` field of a JSON document, or an empty object if there were no repairs. */
export function repairsField(mended: HistoryRepairs | undefined): { readonly mended?: HistoryRepairs } {
  return mended && mended.renumbered + mended.calls > 0 ? { mended } : {}
}
