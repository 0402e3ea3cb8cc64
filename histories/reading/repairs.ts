/** What a history lacks, and got so that it could be read. */
export interface Mended {
  /** Processes that went on after an `info`, and are others from there on. */
  renumbered: number
  /** Invocations that are missing, since only completions were recorded. */
  calls: number
  /** These say no process, too, and were taken for those of one client: levels that depend on sessions rest on that. */
  areOfOneClient?: true
}

/** That of several files together. */
export function mendedInAll(parts: readonly Mended[]): Mended {
  return {
    renumbered: parts.reduce((sum, { renumbered }) => sum + renumbered, 0),
    calls: parts.reduce((sum, { calls }) => sum + calls, 0),
    ...(parts.length === 1 && parts[0]?.areOfOneClient && { areOfOneClient: true }),
  }
}

/** As a field of a document, where something was lacking. */
export function mendedField(mended: Mended | undefined): { readonly mended?: Mended } {
  return mended && mended.renumbered + mended.calls > 0 ? { mended } : {}
}
