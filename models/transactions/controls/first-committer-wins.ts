/**
 * Snapshot isolation, first committer wins. Writes stay private until commit. The commit fails if a transaction that committed after the
 * snapshot wrote one of the same keys. Transactions never wait.
 *
 * Source: Berenson et al. 1995, section 4.2.
 */
import type { TransactionBugs } from '../bugs.ts'
import { installVersion, rows, transaction } from '../database.ts'
import { aborts, type ConcurrencyControl, grant, sees } from './control.ts'
import { commitInOrder, committedSince, type SnapshotTime, visibleVersion, withSnapshot } from './snapshots.ts'

export function firstCommitterWins(time: SnapshotTime, bug: TransactionBugs): ConcurrencyControl {
  const read = (db: Parameters<ConcurrencyControl['read']>[0], t: Parameters<ConcurrencyControl['read']>[1], keys: typeof rows) => {
    const now = withSnapshot(db, t)
    return sees(now, keys, (key) => visibleVersion(now, t, key, bug))
  }
  return {
    begin: (db, t) => (time === 'at-begin' ? withSnapshot(db, t) : db),
    read: (db, t, key) => read(db, t, [key]),
    readRows: (db, t) => read(db, t, rows),
    write: (db, t) => grant(withSnapshot(db, t)),
    commit: (db, t) => {
      const { writes, reads } = transaction(db, t)
      const found = reads.filter(({ way, version }) => way !== 'predicate' || version !== null).map(({ key }) => key)
      const keysToValidate = bug('first-committer-checks-reads') ? found : writes
      const hasConflict = committedSince(db, t).some((other) => transaction(db, other).writes.some((key) => keysToValidate.includes(key)))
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
