/** Reachability in graphs of transactions. */
import type { Id } from '../../checker/index.ts'

/** Returns the transactions reachable from `from` in one or more steps. It includes `from` only if that is on a cycle. */
export function reachable(from: Id, next: (t: Id) => readonly Id[]): ReadonlySet<Id> {
  const found = new Set(next(from))
  for (const t of found) for (const other of next(t)) found.add(other)
  return found
}
