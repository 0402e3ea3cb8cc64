/**
 * Strict timestamp ordering. Each transaction gets a timestamp at begin, and is aborted if an operation arrives too late for that serial
 * order. An operation on uncommitted data waits, always for an older transaction, so there are no deadlocks.
 *
 * The read and write timestamps of keys are derived from the read and write sets.
 *
 * Source: Bernstein, Hadzilacos & Goodman, Concurrency Control and Recovery in Database Systems, 1987, section 4.2.
 */
import { type Id, ids } from '../../../checker/index.ts'
import type { TransactionBugs } from '../bugs.ts'
import {
  assignAge,
  commitTransaction,
  type Database,
  installVersion,
  isOlder,
  type Key,
  newest,
  transaction,
  uncommittedWriters,
  versionsOf,
} from '../database.ts'
import { aborts, type ConcurrencyControl, type ControlAnswer, grant, rowByRow, sees } from './control.ts'

export function timestampOrdering(bug: TransactionBugs): ConcurrencyControl {
  /** Aborts if a younger transaction has written the key, waits if an older one has an uncommitted write, and otherwise runs `then`. */
  const inOrder = <A extends ControlAnswer>(
    db: Database,
    t: Id,
    key: Key,
    then: () => A,
  ): A | Exclude<ControlAnswer, { is: 'granted' }> => {
    if (versionsOf(db, key).some((writer) => isOlder(db, t, writer))) return aborts
    const writers = uncommittedWriters(db, t, key)
    return writers.length > 0 ? { is: 'waits', for: writers } : then()
  }
  const read = (db: Database, t: Id, key: Key) => inOrder(db, t, key, () => sees(db, [key], () => newest(db, key)))
  return {
    begin: assignAge,
    read,
    readRows: rowByRow(read),
    write: (db, t, key) => {
      const isReadByYounger = ids(db.transactions.length).some((reader) => isOlder(db, t, reader) && hasRead(db, reader, key))
      if (isReadByYounger && !bug('late-write-admitted')) return aborts
      return inOrder(db, t, key, () => grant(installVersion(db, t, key)))
    },
    commit: (db, t) => grant(commitTransaction(db, t)),
  }
}

function hasRead(db: Database, reader: Id, key: Key): boolean {
  return transaction(db, reader).reads.some((read) => read.key === key)
}
