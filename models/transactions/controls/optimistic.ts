/**
 * Optimistic concurrency control with serial validation. A transaction reads committed data and writes to private copies. It commits if no
 * transaction that committed since its start wrote a key that it read. Its writes are then installed atomically.
 *
 * Source: Kung & Robinson, On optimistic methods for concurrency control, TODS 6(2), 1981, section 4.
 */
import type { Id } from '../../../checker/index.ts'
import type { TransactionBugs } from '../bugs.ts'
import { type Database, installVersion, type Key, newestCommitted, transaction } from '../database.ts'
import { aborts, type ConcurrencyControl, grant, rowByRow, sees } from './control.ts'
import { commitInOrder, committedSince, withSnapshot } from './snapshots.ts'

export function optimisticValidation(bug: TransactionBugs): ConcurrencyControl {
  return {
    // Records the paper's start number: the number of commits so far. Reads do not use a snapshot.
    begin: withSnapshot,
    read,
    readRows: rowByRow(read),
    write: grant,
    commit: (db, t) => {
      const { reads, writes } = transaction(db, t)
      const others = committedSince(db, t)
      const concurrent = bug('validates-last-commit-only') ? others.slice(-1) : others
      const isValid = concurrent.every((other) => !transaction(db, other).writes.some((key) => reads.some((read) => read.key === key)))
      return isValid
        ? grant(
            commitInOrder(
              writes.reduce((now, key) => installVersion(now, t, key), db),
              t,
            ),
          )
        : aborts
    },
  }
}

function read(db: Database, t: Id, key: Key) {
  return sees(db, [key], () => (transaction(db, t).writes.includes(key) ? t : newestCommitted(db, key)))
}
