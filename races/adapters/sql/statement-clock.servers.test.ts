import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { PGlite } from '@electric-sql/pglite'
import { createClient } from '@libsql/client'
import { drizzle } from 'drizzle-orm/node-postgres'
import { pgTable, timestamp } from 'drizzle-orm/pg-core'
import Libsql from 'libsql'
import mariadb from 'mariadb'
import mysql from 'mysql2/promise'
import pg from 'pg'
import postgres from 'postgres'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces, controlled } from '../../../api/races.ts'
import { mariadbSkipNote, startTestMariadb } from '../../testing/mariadb.ts'
import { raceOf } from '../../testing/outcomes.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'

const sqlite3 = await (async () => createRequire(import.meta.url)('sqlite3'))().catch(() => undefined)

interface Client {
  query(sql: string): Promise<unknown>
  close(): unknown
}

const dialects = {
  postgres: { at: (seconds: number) => `now() + interval '${seconds} seconds'`, type: 'timestamptz' },
  mysql: { at: (seconds: number) => `now(3) + interval ${seconds} second`, type: 'datetime' },
  sqlite: { at: (seconds: number) => `datetime('now', '${seconds} seconds')`, type: 'text' },
}
const createTable = (type: string) =>
  `create table jobs (owner text, ends_at ${type} null, done_by text, seen_at ${type} default current_timestamp)`

let postgresServer: Awaited<ReturnType<typeof startTestPostgres>> | undefined
let mariadbServer: Awaited<ReturnType<typeof startTestMariadb>> | undefined
beforeAll(async () => {
  if (postgresSkipNote === '') postgresServer = await startTestPostgres('')
  if (mariadbSkipNote === '') mariadbServer = await startTestMariadb('do 0')
})
afterAll(() => Promise.all([postgresServer?.stop(), mariadbServer?.stop()]))

const clients: [name: string, dialect: keyof typeof dialects, skipNote: string, open: () => Client][] = [
  [
    'pg with named statements',
    'postgres',
    postgresSkipNote,
    () => {
      const pool = new pg.Pool({ connectionString: postgresServer?.url })
      const names: string[] = []
      const query = async (text: string) =>
        (await pool.query({ text, name: `s${names.includes(text) ? names.indexOf(text) : names.push(text) - 1}` })).rows
      return { query, close: () => pool.end() }
    },
  ],
  ...[true, false].map((prepare): (typeof clients)[number] => [
    `postgres.js with prepare: ${prepare}`,
    'postgres',
    postgresSkipNote,
    () => {
      const sql = postgres(postgresServer?.url as string, { prepare, max: 3, onnotice: () => {} })
      const query = (text: string) => sql.unsafe(text.replace("'first'", '$1'), text.includes("'first'") ? ['first'] : [], { prepare })
      return { query, close: () => sql.end() }
    },
  ]),
  [
    'PGlite',
    'postgres',
    '',
    () => {
      const database = new PGlite()
      return { query: async (sql) => (await database.query(sql)).rows, close: () => database.close() }
    },
  ],
  [
    'mysql2',
    'mysql',
    mariadbSkipNote,
    () => {
      const pool = mysql.createPool(mariadbServer?.url as string)
      return { query: async (sql) => (await pool.execute(sql))[0], close: () => pool.end() }
    },
  ],
  [
    'mariadb',
    'mysql',
    mariadbSkipNote,
    () => {
      const pool = mariadb.createPool(`${mariadbServer?.url.replace('mysql:', 'mariadb:')}?connectionLimit=3`)
      return { query: (sql) => pool.execute(sql), close: () => pool.end() }
    },
  ],
  [
    '@libsql/client',
    'sqlite',
    '',
    () => {
      const client = createClient({ url: ':memory:' })
      return { query: async (sql) => (await client.execute(sql)).rows, close: () => client.close() }
    },
  ],
  [
    'sqlite3',
    'sqlite',
    sqlite3 === undefined ? ' (skipped: sqlite3 is not built)' : '',
    () => {
      const database = new sqlite3.Database(':memory:')
      const query = (sql: string) =>
        new Promise((resolve, reject) => database.all(sql, (error: unknown, rows: unknown) => (error ? reject(error) : resolve(rows))))
      return { query, close: () => database.close() }
    },
  ],
]

for (const [name, dialect, skipNote, open] of clients)
  describe.skipIf(skipNote !== '')(`the clock of ${name}${skipNote}`, () => {
    const { at, type } = dialects[dialect]
    let client: Client
    const count = async (condition: string) => ((await client.query(`select 1 as n from jobs where ${condition}`)) as unknown[]).length
    const setup = () => client.query('delete from jobs')

    beforeAll(async () => {
      client = open()
      for (const sql of ['drop table if exists jobs', createTable(type)]) await client.query(sql)
    })
    afterAll(() => client.close())

    it('tells a stale write after a lease has ended from its fix, and reports the statement as it was written', async () => {
      function search(isFenced: boolean) {
        async function work(name: string) {
          await client.query(
            `update jobs set owner = '${name}', ends_at = ${at(5)} where done_by is null and (ends_at is null or ends_at < ${at(0)})`,
          )
          if ((await count(`owner = '${name}'`)) === 1)
            await client.query(`update jobs set done_by = '${name}' where ${isFenced ? `owner = '${name}'` : 'done_by is null'}`)
        }
        return checkRaces({
          setup: () => setup().then(() => client.query('insert into jobs (owner) values (null)')),
          calls: { first: () => work('first'), late: () => sleep(7000).then(() => work('late')) },
          check: async () => (await count('done_by <> owner')) === 0,
          latency: 10_000,
          separate: true,
          schedules: 1000,
        })
      }
      expect((await raceOf(search(false))).message).toContain(`ends_at = ${at(5)} where`)
      expect(await search(true)).toMatchObject({
        exhausted: true,
        gaps: [],
        untested: expect.not.arrayContaining([expect.stringMatching(/repeat|clock/)]),
      })
    })

    it('moves a default too, and the clock of check, but leaves the connections with the real time', async () => {
      async function record() {
        await sleep(3_600_000)
        await client.query("insert into jobs (owner) values ('first')")
        return count(`seen_at > ${at(-60)}`)
      }
      const check = async (_: unknown, results: { record: unknown }) => results.record === 1 && (await count(`seen_at < ${at(60)}`)) === 1
      expect(await checkRaces({ setup, calls: { record }, check })).toMatchObject({ exhausted: true, gaps: [] })
      expect(await Promise.all([1, 2, 3].map(() => count(`seen_at > ${at(3000)}`)))).toEqual([1, 1, 1])
    })
  })

describe.skipIf(postgresSkipNote !== '')(`the stored code of PostgreSQL${postgresSkipNote}`, () => {
  let pool: pg.Pool
  beforeAll(async () => {
    pool = new pg.Pool({ connectionString: postgresServer?.url })
    await pool.query(`create table beats (n int, seen_at timestamptz default now(), ends_at timestamptz);
      create function touch() returns trigger language plpgsql as 'begin new.seen_at := now(); return new; end';
      create trigger touch before update on beats for each row execute function touch();
      create function reap() returns void language sql as 'delete from beats where ends_at < now()';
      create function wall() returns timestamptz language sql as 'select now()';
      create view live as select * from beats where ends_at > current_timestamp;
      create table guarded (at timestamptz check (at <= now()))`)
  })
  afterAll(() => pool.end())
  const setup = () => pool.query('delete from beats; insert into beats (n) values (0)')
  const search = (sql: string, sleepMs = 60_000) =>
    checkRaces({ setup, calls: { a: () => sleep(sleepMs).then(() => pool.query(sql)) }, check: () => true })

  it.each([
    ['select reap()', 'function reap'],
    ['select * from live', 'view or policy live'],
    ['select * from beats where ends_at < wall()', 'wall()'],
    ['insert into guarded values (now())', 'triggers or checks of table guarded'],
  ])('has a gap if %s follows a sleep, and only then', async (sql, obstacle) => {
    await expect(search(sql)).rejects.toThrow(`because of ${obstacle}: ${sql}. Test it with checkCluster`)
    for (const sleepMs of [0, 20]) expect(await search(sql, sleepMs)).toMatchObject({ exhausted: true })
  })

  it('has no gap for a trigger that only records the time', async () => {
    expect(await search('update beats set ends_at = now() where ends_at is null or ends_at < now()')).toMatchObject({ exhausted: true })
  })

  it("has a gap and no false alarm if a statement compares a trigger's time", async () => {
    async function beat() {
      await sleep(60_000)
      await pool.query('update beats set n = 1')
      return (await pool.query("select 1 from beats where seen_at < now() - interval '30 seconds'")).rowCount
    }
    const result = await checkRaces({ setup, calls: { beat }, check: (_, { beat }) => beat === 0, accept: ['real-clock'] })
    expect(result).toMatchObject({ exhausted: false, gaps: [{ name: 'real-clock', cause: expect.stringContaining('column seen_at') }] })
  })

  it("has a gap if 'now' is a parameter that is compared, or stored and then compared", async () => {
    const searchWith = (...statements: string[]) =>
      checkRaces({
        setup,
        calls: {
          async a() {
            await sleep(60_000)
            for (const sql of statements) await pool.query(sql, sql.includes('$1') ? ['now'] : [])
          },
        },
        check: () => true,
      })
    const stamp = 'update beats set ends_at = $1'
    await expect(searchWith('delete from beats where ends_at <= $1')).rejects.toThrow(/real-clock.*because of 'now'/s)
    await expect(searchWith(stamp, 'delete from beats where ends_at < now()')).rejects.toThrow(/real-clock.*column ends_at/s)
    expect(await searchWith(stamp, 'select from beats where n::text = $1')).toMatchObject({ exhausted: true })
  })

  it("has a gap if the application compares a trigger's time with its own, but not if it passes that time on", async () => {
    type Row = { seen_at: Date }
    const searchWith = (use: (row: Row) => unknown, sql = 'update beats set n = 1 returning *') =>
      checkRaces({
        setup,
        calls: { a: () => sleep(60_000).then(() => pool.query(sql).then(({ rows }) => use(rows[0]))) },
        check: () => true,
      })
    const isStale = (row: Row) => Date.now() - Number(row.seen_at) > 30_000
    for (const use of [isStale, (row: Row) => row.seen_at.getTime() < Date.now()])
      await expect(searchWith(use)).rejects.toThrow(/real-clock.*column seen_at, which the application compares/s)
    for (const use of [(row: Row) => JSON.stringify({ row, at: Date.now() }), (row: Row) => row.seen_at.getTime()])
      expect(await searchWith(use)).toMatchObject({ exhausted: true })
    expect(await searchWith(isStale, 'select * from beats')).toMatchObject({ exhausted: true })
    vi.useFakeTimers({ toFake: ['Date'], now: Date.UTC(2024, 0, 1) })
    await expect(searchWith(isStale, 'select * from beats').finally(vi.useRealTimers)).rejects.toThrow(/has mocked Date.*column seen_at/)
  })

  it("has that gap with an ORM's copy of the time, an alias, and postgres.js", async () => {
    const beats = pgTable('beats', { seenAt: timestamp('seen_at', { withTimezone: true }) })
    const sql = postgres(postgresServer?.url as string, { max: 2 })
    onTestFinished(() => sql.end())
    for (const read of [
      async () => (await drizzle(pool).select().from(beats))[0]?.seenAt,
      async () => new Date((await pool.query('select seen_at as "Beat_seenAt" from beats')).rows[0].Beat_seenAt),
      async () => (await sql`select * from beats`)[0]?.['seen_at'],
      async () => (await sql`select n, seen_at from beats`.values())[0]?.[1],
    ]) {
      const searchWith = (use: (seenAt: Date) => unknown) => {
        const a = () => sleep(60_000).then(() => pool.query('update beats set n = 1').then(read).then(use))
        return checkRaces({ setup, calls: { a }, check: () => true })
      }
      await expect(searchWith((seenAt) => Date.now() - seenAt.getTime())).rejects.toThrow(/real-clock.*column seen_at, which/s)
      expect(await searchWith((seenAt) => JSON.stringify([seenAt, Date.now()]))).toMatchObject({ exhausted: true })
    }
  })

  it('names the real clock when a test fails because a lease has not ended', async () => {
    const work = () =>
      pool
        .query("update beats set ends_at = now() + '5s'")
        .then(() => sleep(6000))
        .then(() => pool.query('select reap()'))
    const check = async () => (await pool.query('select * from beats')).rowCount === 0
    await expect(checkRaces({ setup, calls: { work }, check })).rejects.toThrow(/note: Virtual time has passed.*function reap/)
  })

  it('has a gap and no false alarm if only check reads the real clock', async () => {
    const hold = () =>
      pool.query("insert into beats (ends_at) select now() + '30s' where not exists (select from beats where ends_at > now())")
    const check = async () => (await pool.query('select * from live')).rowCount === 1
    const calls = { twice: () => hold().then(() => sleep(60_000).then(hold)) }
    await expect(checkRaces({ setup, calls, check })).rejects.toThrow(/real-clock.*because of view or policy live/s)
  })

  it('has a gap if an update restores a default that is then compared', async () => {
    await pool.query('create table pings (at timestamptz default now())')
    const sql = "update pings set at = default; delete from pings where at < now() - interval '1s'"
    await expect(search(sql)).rejects.toThrow('column at')
  })

  it("does not let a poller's waits age the time that a trigger has stored", async () => {
    let stale = 0
    async function poll() {
      await pool.query('update beats set n = n + 1 where n < 5')
      stale += (await pool.query('select from beats where seen_at < $1', [new Date(Date.now() - 5000)])).rowCount as number
    }
    await checkRaces({
      async setup() {
        await setup()
        stale = 0
        return setInterval(poll, 4000)
      },
      teardown: clearInterval,
      calls: { a: () => pool.query('select 1') },
      check: () => stale === 0,
      schedules: 5,
    })
  })

  it('has no gap for a poller that calls a function which compares with the clock', async () => {
    const result = await checkRaces({
      setup: () => setup().then(() => setInterval(() => pool.query('select reap()'), 1000)),
      teardown: clearInterval,
      calls: { a: () => pool.query('update beats set n = 1') },
      check: () => true,
      schedules: 5,
    })
    expect(result.untested).toContainEqual(expect.stringContaining('The waits of polling workers'))
  })

  it.each(['calls', 'operations'])('reports a race of first use although a search of %s starts again', async (kind) => {
    const logIn = controlled(async () => 'token', 'logIn', { effect: true })
    let token: string | undefined
    async function work() {
      token ??= await logIn()
      await sleep(10)
      await pool.query('update beats set ends_at = now()')
      await pool.query('select reap()')
      return token
    }
    const search =
      kind === 'calls'
        ? checkRaces({ setup, calls: { a: work, b: work }, schedules: 5 })
        : checkRaces({ setup, operations: { work }, schedules: 5 })
    await expect(search).rejects.toThrow('Only the first run')
  })

  it('does not wait for a mocked date in the future when the clock stops following it', async () => {
    async function work() {
      await pool.query('update beats set ends_at = now()')
      await pool.query('select reap(), $1::text', [Date.now()])
      await pool.query('select 1')
    }
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 86_400_000 })
    await expect(checkRaces({ setup, calls: { work }, check: () => true }).finally(vi.useRealTimers)).rejects.toThrow('has mocked Date')
  })

  it('names the real clock in a report of operations', async () => {
    const expire = () => sleep(6000).then(() => pool.query('select reap()').then(() => {}))
    await expect(checkRaces({ setup, operations: { expire }, check: () => false, schedules: 5 })).rejects.toThrow(/check.*function reap/s)
  })

  it('keeps now() constant within a transaction', async () => {
    async function read() {
      const client = await pool.connect()
      await client.query('begin')
      await sleep(60_000)
      const { rows } = await client.query('select round(extract(epoch from clock_timestamp() - now()) / 60)::int as minutes')
      await client.query('commit').finally(() => client.release())
      return rows[0].minutes
    }
    await checkRaces({ setup, calls: { read }, check: (_, { read }) => expect(read).toBe(1) })
  })

  it("ends a crashed worker's lease during a sleep of recover", async () => {
    async function work() {
      const { rowCount } = await pool.query("update beats set ends_at = now() + '30s' where n = 0 and (ends_at is null or ends_at < now())")
      if (rowCount === 1) await pool.query('update beats set n = 1')
    }
    const check = async () => (await pool.query('select * from beats where n = 1')).rowCount === 1
    await checkRaces({ setup, calls: { work }, faults: { crash: true }, recover: () => sleep(60_000).then(work), check })
  })

  it('compares the times that calls store after a sleep, without check', async () => {
    const add = (n: number) => () =>
      sleep(500 * n).then(() => pool.query("insert into beats (n, ends_at) values ($1, now() + '1h')", [n]).then(() => n))
    expect(await checkRaces({ setup, calls: { a: add(1), b: add(2) } })).toMatchObject({ exhausted: true, warnings: [] })
  })
})

it('has a gap if a synchronous SQLite client compares with the clock after a sleep', async () => {
  const database = new Libsql(':memory:')
  database.exec(createTable('text'))
  const search = (sql: string) =>
    checkRaces({ setup: () => {}, calls: { a: () => sleep(6000).then(() => database.prepare(sql).run()) }, check: () => true })
  await expect(search("delete from jobs where ends_at < datetime('now')")).rejects.toThrow(/real-clock.*synchronous/s)
  expect(await search("update jobs set seen_at = datetime('now')")).toMatchObject({ exhausted: true })
})

describe('the times that SQLite stores from its real clock', () => {
  type Row = { beat: number; locked_at: string; created_at: number; updated_at: string; ends_at: string }
  const readRecord = (database: Libsql.Database, column: string) =>
    database.prepare(`select ${column} from leases`).all()[0] as { inserted_at: number; modified_at: string }
  const schema = `create table leases (beat int, locked_at text, ends_at text, created_at int default (unixepoch()), updated_at text,
      inserted_at int default (unixepoch()), modified_at text default current_timestamp);
    create trigger touch after insert on leases begin update leases set updated_at = current_timestamp; end`

  function search(use: (row: Row, database: Libsql.Database) => unknown, sleepMs = 60_000) {
    const database = new Libsql(':memory:')
    database.exec(schema)
    async function a() {
      const endsAt = new Date().toISOString()
      await sleep(sleepMs)
      database.prepare("insert into leases (beat, locked_at, ends_at) values (unixepoch(), datetime('now'), ?)").run(endsAt)
      use(database.prepare('select locked_at, ends_at, created_at, updated_at from leases').get() as Row, database)
    }
    return checkRaces({ setup: () => void database.exec('delete from leases'), calls: { a }, check: () => true, separate: true })
  }

  it.each<[string, Parameters<typeof search>[0]]>([
    ['text', (row) => Date.now() - Date.parse(`${row.locked_at}Z`)],
    ["a trigger's text", (row) => new Date(`${row.updated_at}Z`) < new Date()],
    ['a number in a date', (row) => Date.now() - new Date(1000 * row.created_at).getTime()],
    ['a number', (_, database) => Date.now() / 1000 - (database.prepare('select beat from leases').get() as Row).beat],
    [
      'an array',
      (_, database) => Date.now() / 1000 - Number((database.prepare('select beat from leases').raw().all() as number[][])[0]?.[0]),
    ],
    [
      'a number that is named like a record',
      (_, database) => {
        const row = readRecord(database, 'inserted_at')
        return Date.now() / 1000 - row.inserted_at
      },
    ],
    ['a string', (_, database) => readRecord(database, 'modified_at').modified_at < new Date().toISOString()],
    ['a parameter', (_, database) => database.prepare('select 1 from leases where beat < ?').all(Date.now() / 1000 - 30)],
  ])('are a gap if the application compares them as %s after a sleep', async (_, use) => {
    await expect(search(use)).rejects.toThrow('the gap real-clock')
    expect(await search(use, 20)).toMatchObject({ exhausted: true })
  })

  it('are no gap if the application only compares its own times', async () => {
    expect(await search((row) => [Date.now() - Date.parse(row.ends_at), JSON.stringify(row)])).toMatchObject({ exhausted: true })
  })

  it('are a gap with an asynchronous client too', async () => {
    const client = createClient({ url: ':memory:' })
    onTestFinished(() => client.close())
    await client.executeMultiple(schema)
    async function a() {
      await sleep(60_000)
      await client.execute('insert into leases (beat) values (0)')
      const { rows } = await client.execute('select updated_at from leases')
      return Date.now() - Date.parse(`${rows[0]?.['updated_at']}Z`) > 30_000
    }
    const setup = () => client.execute('delete from leases')
    await expect(checkRaces({ setup, calls: { a }, check: () => true })).rejects.toThrow(/real-clock.*column updated_at, which/s)
  })
})
