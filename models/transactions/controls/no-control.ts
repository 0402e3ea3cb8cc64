/** No concurrency control: transactions read and write the newest version in place. Even a single update statement is not atomic. */
import { commitTransaction, installVersion, newest } from '../database.ts'
import { type ConcurrencyControl, grant, rowByRow, sees } from './control.ts'

const read = (db: Parameters<ConcurrencyControl['read']>[0], _t: unknown, key: Parameters<ConcurrencyControl['read']>[2]) =>
  sees(db, [key], () => newest(db, key))

export const noControl: ConcurrencyControl = {
  begin: (db) => db,
  read,
  readRows: rowByRow(read),
  write: (db, t, key) => grant(installVersion(db, t, key)),
  commit: (db, t) => grant(commitTransaction(db, t)),
}
