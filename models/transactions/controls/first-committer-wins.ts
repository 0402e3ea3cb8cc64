/**
 * Snapshot isolation, first committer wins. Writes stay private until commit. The commit fails if a transaction that committed after the
 * snapshot wrote one of the same keys. Transactions never wait, so a locking read takes no lock, but counts as a write in that check.
 *
 * Source: Berenson et al. 1995, section 4.2.
 */
import type { Id } from '../../../checker/index.ts'
import type { TransactionBugs } from '../bugs.ts'
import { type Database, installVersion, type Key, rows, transaction } from '../database.ts'
import { aborts, type ConcurrencyControl, grant } from './control.ts'
import { commitInOrder, committedSince, readSnapshot, type SnapshotTime, withSnapshot } from './snapshots.ts'

export function firstCommitterWins(time: SnapshotTime, bug: TransactionBugs): ConcurrencyControl {
  return {
    begin: (db, t) => (time === 'at-begin' ? withSnapshot(db, t) : db),
    read: (db, t, key) => readSnapshot(db, t, [key], bug),
    readRows: (db, t) => readSnapshot(db, t, rows, bug),
    write: (db, t) => grant(withSnapshot(db, t)),
    commit: (db, t) => {
      const { writes, reads } = transaction(db, t)
      const found = reads.filter(({ way, version }) => way !== 'predicate' || version !== null).map(({ key }) => key)
      const keysToValidate = bug('first-committer-checks-reads') ? found : listClaimedKeys(db, t)
      const hasConflict = committedSince(db, t).some((other) => listClaimedKeys(db, other).some((key) => keysToValidate.includes(key)))
      return hasConflict
        ? aborts
        : grant(
            commitInOrder(
              writes.reduce((now, key) => installVersion(now, t, key), db),
              t,
            ),
          )
    },
  }
}

/** Returns the keys that `t` has written, or read with a locking read. */
export function listClaimedKeys(db: Database, t: Id): readonly Key[] {
  const { writes, reads } = transaction(db, t)
  return [...writes, ...reads.filter(({ way }) => way === 'lock').map(({ key }) => key)]
}
