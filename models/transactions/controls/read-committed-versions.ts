/**
 * Multiversion read committed. Each statement sees the data committed before it began, and reads never wait. Writers of the same key wait
 * for each other and then overwrite.
 *
 * Source: PostgreSQL 17 documentation, section 13.2.1; Berenson et al. 1995, section 4.3 (Oracle Consistent Read).
 */
import type { Id } from '../../../checker/index.ts'
import {
  commitTransaction,
  type Database,
  installVersion,
  type Key,
  newestCommitted,
  transaction,
  uncommittedWriters,
} from '../database.ts'
import { assignAgeIfNeeded, type DeadlockPolicy, resolveConflict } from './conflicts.ts'
import { type ConcurrencyControl, grant, type ReadAnswer, rowByRow, sees } from './control.ts'

export function readCommittedVersions(policy: DeadlockPolicy): ConcurrencyControl {
  return {
    begin: (db, t) => assignAgeIfNeeded(policy, db, t),
    read,
    readRows: rowByRow(read),
    write: (db, t, key) => resolveConflict(policy, db, t, uncommittedWriters(db, t, key), (now) => grant(installVersion(now, t, key))),
    commit: (db, t) => grant(commitTransaction(db, t)),
  }
}

function read(db: Database, t: Id, key: Key): ReadAnswer {
  return sees(db, [key], () => (transaction(db, t).writes.includes(key) ? t : newestCommitted(db, key)))
}
