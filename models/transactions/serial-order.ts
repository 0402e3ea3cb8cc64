/** View serializability, decided by executing the committed transactions in every serial order. */
import { type Id, ids } from '../../checker/index.ts'
import { type Database, hasStatus, type Key, newest, transaction, type Version } from './database.ts'
import { isWrite, readBy } from './programs.ts'
import type { TransactionWorkload } from './workloads.ts'

/**
 * Returns whether some serial order of the committed transactions gives the same reads and final versions. Unlike the clients' history,
 * the final versions expose a lost write that no transaction reads. No transaction may be running.
 */
export function hasSerialOrder({ programs, keys, rows }: TransactionWorkload, db: Database): boolean {
  /** Applies the writes of `t` to `store`, and returns whether it reads the same versions as in `db`. */
  const execute = (t: Id, store: Map<Key, Version>): boolean => {
    const reads = transaction(db, t).reads
    let next = 0
    for (const step of programs[t] ?? []) {
      for (const key of readBy(step)) {
        const read = reads[next++]
        if (read?.version !== store.get(key) || (read?.isDraft && read.version !== t)) return false
      }
      if (step.key === null || !isWrite(step)) continue
      const isAbsent = rows.includes(step.key) && store.get(step.key) === null
      if (step.is === 'write' || !isAbsent) store.set(step.key, t)
    }
    return true
  }
  const search = (remaining: readonly Id[], store: ReadonlyMap<Key, Version>): boolean => {
    if (remaining.length === 0) return keys.every((key) => store.get(key) === newest(db, key))
    return remaining.some((t) => {
      const after = new Map(store)
      return (
        execute(t, after) &&
        search(
          remaining.filter((other) => other !== t),
          after,
        )
      )
    })
  }
  const committed = ids(programs.length).filter((t) => hasStatus(db, t, 'committed'))
  return search(committed, new Map(keys.map((key) => [key, null])))
}
