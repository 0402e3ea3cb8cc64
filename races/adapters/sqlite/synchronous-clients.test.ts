import { mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Libsql from 'libsql'
import { describe, expect, it, onTestFinished } from 'vitest'
import { checkRaces, controlled } from '../../../api/races.ts'
import { raceOf } from '../../testing/outcomes.ts'

type Client = new (file: string) => Libsql.Database

const builtin = process.getBuiltinModule('node:sqlite') as { DatabaseSync: Client } | undefined
const clients: Record<string, Client> = { libsql: Libsql, ...(builtin && { 'node:sqlite': builtin.DatabaseSync }) }
// `.ci/run all races` builds this client, and then sets the variable.
if (process.env['TEST_BETTER_SQLITE3']) clients['better-sqlite3'] = createRequire(import.meta.url)('better-sqlite3')
const fetchRate = controlled(async () => {}, 'fetchRate')

describe.each(Object.entries(clients))('the tables of %s', (name, Client) => {
  const reset = (db: Libsql.Database, cents = 0n): void =>
    void db.exec(`pragma synchronous = off; create table if not exists wallets (cents int); delete from wallets; insert into wallets values (${cents});
      create table if not exists entries (id integer primary key, who text); delete from entries`)
  const prepareWrite = (db: Libsql.Database) => db.prepare('update wallets set cents = cast(? as int) + 1')
  const twice = (call: (who: string) => Promise<unknown>) => ({ ann: () => call('ann'), bob: () => call('bob') })

  async function deposit(db: Libsql.Database, write = prepareWrite(db)): Promise<void> {
    const [{ cents }] = db.prepare("select cents || '' as cents from wallets").all() as [{ cents: string }]
    await fetchRate()
    write.run(cents)
  }

  it.each([0n, 5000000000000000000n])('show a lost update of the balance %s', async (cents) => {
    const db = new Client(':memory:')
    const { message } = await raceOf(checkRaces({ setup: () => reset(db, cents), calls: twice(() => deposit(db)) }))
    expect(message).toMatch(new RegExp(`this schedule: table wallets = .*\\b${cents + 1n}\\b`))
  })

  it('let atomic statements pass, whichever call gets the first row ID', async () => {
    const db = new Client(':memory:')
    async function call(who: string): Promise<void> {
      db.prepare('insert into entries (who) values (?)').run(who)
      await fetchRate()
      db.exec('update wallets set cents = cents + 1')
    }
    expect(await checkRaces({ setup: () => reset(db), calls: twice(call) })).toMatchObject({ exhausted: true, warnings: [] })
  })

  describe.each(['', 'autoincrement'])('with the key `integer primary key %s`', (modifier) => {
    const keep = (_db: Libsql.Database, id: number) => id
    const readNumber = (db: Libsql.Database, sql: string) => Object.values(db.prepare(sql).all()[0] as object)[0] as number
    const findLast = (db: Libsql.Database) => readNumber(db, 'select max(id) from orders')

    /** Each call adds an order and an item, which refers to it without a foreign key, and returns what `toResult` makes of them. */
    function search(toResult: (id: number, position: number) => unknown, findId = keep, findReference = keep) {
      const db = new Client(':memory:')
      db.exec(`create table orders (id integer primary key ${modifier}, who text unique);
        create table items (id integer primary key ${modifier}, order_id int, who text, position int)`)
      async function call(who: string) {
        const id = db.prepare('insert into orders (who) values (?)').run(who).lastInsertRowid as number
        await fetchRate()
        const position = readNumber(db, 'select count(*) + 1 from items')
        db.prepare('insert into items values (null, ?, ?, ?)').run(findReference(db, id), who, position)
        return toResult(findId(db, id), position)
      }
      return checkRaces({ setup: () => db.exec('delete from items; delete from orders'), calls: twice(call) })
    }

    it.each([
      ['beside other numbers', (id: number, position: number) => ({ id, userId: 1, position })],
      ['under a name that suggests no ID', (id: number, position: number) => ({ ticket: id, position })],
      ['alone', (id: number) => id],
      ['in a path', (id: number) => ({ location: `/v1/orders/${id}` })],
    ])('accept a row ID that is returned %s, unless it is that of another call', { tags: 'slow' }, async (_, toResult) => {
      expect(await search(toResult)).toMatchObject({ exhausted: true })
      await raceOf(search(toResult, findLast))
    })

    it('show a reference to the row of another call in a column without a foreign key', { tags: 'slow' }, async () => {
      await raceOf(search(() => 'done', keep, findLast))
    })
  })

  it('are compared if each call opens and closes the file', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'counterpoint-sqlite-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    async function use(body: (db: Libsql.Database) => unknown): Promise<void> {
      const db = new Client(join(folder, 'wallets.db'))
      db.exec('pragma synchronous = off')
      await body(db)
      db.close()
    }
    expect((await raceOf(checkRaces({ setup: () => use(reset), calls: twice(() => use(deposit)) }))).message).toContain('table wallets')
  })

  it('are compared if the statement was prepared before the search, unless the search never sees its connection', async () => {
    const db = new Client(':memory:')
    reset(db)
    const write = prepareWrite(db)
    await raceOf(checkRaces({ setup: () => reset(db), calls: twice(() => deposit(db, write)) }))
    const other = prepareWrite(db)
    const calls = twice(() => fetchRate().then(() => void other.run('1')))
    const search = checkRaces({ setup: () => {}, calls })
    // A statement of better-sqlite3 reveals its connection.
    await (name === 'better-sqlite3' ? search : expect(search).rejects.toThrow('prepared before the search'))
  })
})
