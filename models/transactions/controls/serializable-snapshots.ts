/**
 * Serializable snapshot isolation. Under snapshot isolation, every cycle in the serialization graph has a pivot: a transaction with an
 * incoming and an outgoing anti-dependency, both with concurrent transactions. A pivot is aborted at commit, and an operation that would
 * turn a committed transaction into a pivot aborts its own transaction.
 *
 * The paper stores two flags per transaction; here anti-dependencies are derived from the read and write sets. Those of aborted
 * transactions are dropped, as in Cahill's thesis (University of Sydney, 2009), because stale flags can abort both sides of a write skew.
 *
 * Source: Cahill, Röhm & Fekete, Serializable isolation for snapshot databases, SIGMOD 2008, section 3.
 */
import { type Id, ids } from '../../../checker/index.ts'
import type { TransactionBugs } from '../bugs.ts'
import { type Database, hasStatus, type Key, newerThan, transaction, type Version } from '../database.ts'
import type { DeadlockPolicy } from './conflicts.ts'
import { aborts, type ConcurrencyControl, type ReadAnswer } from './control.ts'
import { firstUpdaterWins } from './first-updater-wins.ts'
import { isInSnapshot, type SnapshotTime } from './snapshots.ts'

export function serializableSnapshots(policy: DeadlockPolicy, time: SnapshotTime, bug: TransactionBugs): ConcurrencyControl {
  const snapshots = firstUpdaterWins(policy, time, bug)
  const hasCommittedPivot = (pivots: readonly Id[], db: Database, has: (db: Database, t: Id) => boolean): boolean =>
    !bug('ssi-forgets-committed-pivot') && pivots.some((pivot) => has(db, pivot))
  /** Aborts the reader if a committed writer of a newer version already has an outgoing anti-dependency. */
  const checkRead = (answer: ReadAnswer, t: Id): ReadAnswer => {
    if (answer.is !== 'granted') return answer
    const { db, sees } = answer
    const newer = sees
      .flatMap(({ key, version }) => overwriters(db, t, key, version))
      .filter((writer) => hasStatus(db, writer, 'committed'))
    return hasCommittedPivot(newer, db, (now, writer) => overwritersOf(now, writer).length > 0) ? aborts : answer
  }
  return {
    ...snapshots,
    read: (db, t, key, isByCursor) => checkRead(snapshots.read(db, t, key, isByCursor), t),
    readRows: (db, t) => checkRead(snapshots.readRows(db, t), t),
    /** Aborts the writer if a committed reader of the key already has an incoming anti-dependency. */
    write: (db, t, key) => {
      const answer = snapshots.write(db, t, key)
      if (answer.is !== 'granted') return answer
      const readers = readersOf(answer.db, t).filter((reader) => hasStatus(answer.db, reader, 'committed'))
      return hasCommittedPivot(readers, answer.db, (now, reader) => readersOf(now, reader).length > 0) ? aborts : answer
    },
    commit: (db, t) => (readersOf(db, t).length > 0 && overwritersOf(db, t).length > 0 ? aborts : snapshots.commit(db, t)),
  }
}

/** Returns the outgoing anti-dependencies of `t`: concurrent writers of versions newer than those that it read. */
export function overwritersOf(db: Database, t: Id): readonly Id[] {
  return transaction(db, t).reads.flatMap(({ key, version }) => overwriters(db, t, key, version))
}

function overwriters(db: Database, t: Id, key: Key, version: Version): readonly Id[] {
  return newerThan(db, key, version).filter((writer) => writer !== t && !isInSnapshot(db, writer, t))
}

/** Returns the incoming anti-dependencies of `t`. */
export function readersOf(db: Database, t: Id): readonly Id[] {
  return ids(db.transactions.length).filter((reader) => overwritersOf(db, reader).includes(t))
}
