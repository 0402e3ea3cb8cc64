/** No concurrency control: transactions read and write the newest version in place. Even a single update statement is not atomic. */
import { committed, installed, newest } from '../database.ts'
import { type ConcurrencyControl, granted, rowByRow, sees } from './control.ts'

const read = (db: Parameters<ConcurrencyControl['read']>[0], _t: unknown, key: Parameters<ConcurrencyControl['read']>[2]) =>
  sees(db, [key], () => newest(db, key))

export const noControl: ConcurrencyControl = {
  begin: (db) => db,
  read,
  readRows: rowByRow(read),
  write: (db, t, key) => granted(installed(db, t, key)),
  commit: (db, t) => granted(committed(db, t)),
}
