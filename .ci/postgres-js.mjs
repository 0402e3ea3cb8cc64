// Tells a lost update from its fix through the packaged protocol parser. The argument is the URL of a disposable PostgreSQL database.
import assert from 'node:assert/strict'
import { checkRaces } from 'counterpoint/races'
import postgres from 'postgres'

const sql = postgres(process.argv[2])
await sql`create table visits (count int)`
const search = (visit) =>
  checkRaces({
    setup: () => sql`delete from visits; insert into visits values (0)`.simple(),
    calls: { first: visit, second: visit },
    separate: true,
  })

const readThenWrite = async () => {
  const [{ count }] = await sql`select count from visits`
  await sql`update visits set count = ${count + 1}`
}
await assert.rejects(search(readThenWrite), /table visits.*count: 1/)
assert.equal((await search(async () => void (await sql`update visits set count = count + 1`))).exhausted, true)
await sql`drop table visits`
await sql.end()
