/**
 * Snapshot isolation, first updater wins. A writer waits for an uncommitted write of the same key. It is aborted if that write commits, or
 * if the key already has a version committed after its snapshot.
 *
 * Source: Fekete, O'Neil & O'Neil, A read-only transaction anomaly under snapshot isolation, SIGMOD Record 33(3), 2004; PostgreSQL 17
 * documentation, section 13.2.2.
 */
import type { TransactionBugs } from '../bugs.ts'
import { installVersion, rows, uncommittedWriters, versionsOf } from '../database.ts'
import { assignAgeIfNeeded, type DeadlockPolicy, resolveConflict } from './conflicts.ts'
import { aborts, type ConcurrencyControl, grant, sees } from './control.ts'
import { commitInOrder, committedSince, type SnapshotTime, visibleVersion, withSnapshot } from './snapshots.ts'

export function firstUpdaterWins(policy: DeadlockPolicy, time: SnapshotTime, bug: TransactionBugs): ConcurrencyControl {
  const read = (db: Parameters<ConcurrencyControl['read']>[0], t: Parameters<ConcurrencyControl['read']>[1], keys: typeof rows) => {
    const now = withSnapshot(db, t)
    return sees(now, keys, (key) => visibleVersion(now, t, key, bug))
  }
  return {
    begin: (db, t) => assignAgeIfNeeded(policy, time === 'at-begin' ? withSnapshot(db, t) : db, t),
    read: (db, t, key) => read(db, t, [key]),
    readRows: (db, t) => read(db, t, rows),
    write: (db, t, key) => {
      const now = withSnapshot(db, t)
      const hasConflict = versionsOf(now, key).some((writer) => committedSince(now, t).includes(writer))
      if (hasConflict && !bug('waiter-overwrites')) return aborts
      const holders = bug('writers-do-not-wait') ? [] : uncommittedWriters(now, t, key)
      return resolveConflict(policy, now, t, holders, (free) => grant(installVersion(free, t, key)))
    },
    commit: (db, t) => grant(commitInOrder(db, t)),
  }
}
