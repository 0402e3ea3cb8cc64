/** Whether a log is at least as up to date as another, as Raft defines it. Each entry is its term. */
export function isUpToDate(log: readonly number[], other: readonly number[]): boolean {
  const last = log.at(-1) ?? 0
  const otherLast = other.at(-1) ?? 0
  return last > otherLast || (last === otherLast && log.length >= other.length)
}
