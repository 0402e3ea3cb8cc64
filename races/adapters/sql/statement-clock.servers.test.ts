import { randomInt, randomUUID } from 'node:crypto'
import { createRequire } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { PGlite } from '@electric-sql/pglite'
import { createClient } from '@libsql/client'
import { drizzle } from 'drizzle-orm/node-postgres'
import { pgTable, timestamp } from 'drizzle-orm/pg-core'
import mariadb from 'mariadb'
import mysql from 'mysql2/promise'
import pg from 'pg'
import postgres from 'postgres'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces, controlled, installVirtualClock } from '../../../api/races.ts'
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
    await expect(search(sql)).rejects.toThrow(
      `because of ${obstacle}: ${sql}. On a disposable PostgreSQL database, call installVirtualClock`,
    )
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
    const search = checkRaces({ setup, calls: { beat }, check: (_, { beat }) => beat === 0 })
    await expect(search).rejects.toThrow(/^checkRaces: inconclusive.*real-clock.*update beats set n = 1/s)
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
    await expect(searchWith(stamp, "delete from beats where ends_at < now() - interval '30s'")).rejects.toThrow(/real-clock.*set ends_at/s)
    expect(await searchWith(stamp, 'select from beats where n::text = $1')).toMatchObject({ exhausted: true })
  })

  describe("with a trigger's time that the application reads after a sleep", () => {
    const beats = pgTable('beats', { seenAt: timestamp('seen_at', { withTimezone: true }) })
    const readWith = (sql: string) => async (): Promise<Date> => Object.values((await pool.query(sql)).rows[0])[0] as Date
    const readPlainly = readWith('select seen_at from beats')
    const reapIfStale = async (seenAt: Date) => void (Date.now() - Number(seenAt) > 30_000 && (await pool.query('delete from beats')))
    const beat = (read: () => Promise<Date>, use: (seenAt: Date) => unknown) => () =>
      sleep(60_000).then(() => pool.query('update beats set n = 1').then(read).then(use))

    it.each<[string, () => Promise<Date>]>([
      ['its column', readPlainly],
      ['an alias', readWith('select seen_at as pulse from beats')],
      ['an aggregate', readWith('select max(seen_at) from beats')],
      ['a number', readWith('select 1000 * extract(epoch from seen_at) from beats')],
      ["an ORM's copy", async () => (await drizzle(pool).select().from(beats))[0]?.seenAt as Date],
    ])('has a gap if the calls depend on it as %s, but not if they pass it on', async (_, read) => {
      await expect(checkRaces({ setup, calls: { a: beat(read, reapIfStale) } })).rejects.toThrow(/real-clock.*on which the calls depend/s)
      const passOn = (seenAt: Date) => ({ seenAt, at: Date.now(), id: randomUUID(), isYoung: Date.now() - Number(seenAt) < 3_600_000 })
      expect(await checkRaces({ setup, calls: { a: beat(read, passOn) } })).toMatchObject({ exhausted: true })
    })

    it('has that gap in a search of operations too', async () => {
      const searchWith = (use: (seenAt: Date) => unknown) =>
        checkRaces({ setup, operations: { beat: beat(readPlainly, use) }, schedules: 5 })
      await expect(searchWith(reapIfStale)).rejects.toThrow(/real-clock.*on which the calls depend/s)
      expect(await searchWith(() => {})).toMatchObject({ gaps: [] })
    })

    it('has no gap for a random result, or for a deadline that setup has computed from the date', async () => {
      const result = await checkRaces({
        setup: () => setup().then(() => Date.now() + 30_000),
        calls: {
          a: (deadline) => beat(readPlainly, () => pool.query('select $1::bool, $2::int', [Date.now() > deadline, randomInt(1e6)]))(),
        },
        check: () => true,
      })
      expect(result).toMatchObject({ exhausted: true })
    })

    it('still reports a race on which the time has no effect', async () => {
      const increment = async () => {
        await sleep(60_000)
        await pool.query('update beats set n = $1', [(await pool.query('select * from beats')).rows[0].n + 1])
      }
      await raceOf(checkRaces({ setup, calls: { a: increment, b: increment } }))
    })

    it.each([2024, 2099])('has the gap under a date in %i only if the calls depend on the time', async (year) => {
      vi.useFakeTimers({ toFake: ['Date'], now: Date.UTC(year, 0, 1) })
      onTestFinished(() => void vi.useRealTimers())
      const searchWith = (use: (seenAt: Date) => unknown) => checkRaces({ setup, calls: { a: beat(readPlainly, use) } })
      await expect(searchWith((seenAt) => Math.abs(Date.now() - Number(seenAt)) < 30_000)).rejects.toThrow(/real-clock.*has mocked Date/s)
      expect(await searchWith(() => 'done')).toMatchObject({ exhausted: true })
    })
  })

  it('has the gap in place of a failure that the real clock may have caused, unless the gap is accepted', async () => {
    const work = () =>
      pool
        .query("update beats set ends_at = now() + '5s'")
        .then(() => sleep(6000))
        .then(() => pool.query('select reap()'))
    const check = async () => (await pool.query('select * from beats')).rowCount === 0
    await expect(checkRaces({ setup, calls: { work }, check })).rejects.toThrow(/^checkRaces: inconclusive.*function reap/s)
    const accepted = checkRaces({ setup, calls: { work }, check, accept: ['real-clock'] })
    await expect(accepted).rejects.toThrow(/without concurrency.*note: Virtual time has passed.*function reap/s)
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
    await expect(search(`insert into pings values (null); ${sql}`)).rejects.toThrow('the gap real-clock')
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

  it('has the gap in place of a finding of operations', async () => {
    const expire = async () => {
      await pool.query("update beats set ends_at = now() + '5s'")
      await sleep(6000).then(() => pool.query('select reap()'))
    }
    const check = async () => (await pool.query('select from beats where ends_at is not null')).rowCount === 0
    await expect(checkRaces({ setup, operations: { expire }, check, schedules: 5 })).rejects.toThrow(
      /^checkRaces: inconclusive.*function reap/s,
    )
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

/** Ways in which stored code reads the clock: a schema, a statement that records the time, and one that tells whether 30 s have passed. */
const isOld = (now: string) => `at < ${now} - interval '30 s'`
const stamp = 'insert into lease values (1, now())'
const storedForms: Record<string, readonly [schema: string, take: string, ask: string]> = {
  'a trigger': [
    `create function touch() returns trigger language plpgsql as 'begin new.at = current_timestamp; return new; end';
      create trigger touch before insert on lease for each row execute function touch()`,
    'insert into lease values (1)',
    `select ${isOld('current_timestamp')} as old from lease`,
  ],
  'a view': [`create view aged as select ${isOld('now()')} as old from lease`, stamp, 'select old from aged'],
  'a subquery of a function': [
    `create function aged() returns bool language sql as $$ with c as (select clock_timestamp() as ts) select ${isOld('ts')} from lease, c $$`,
    stamp,
    'select aged() as old',
  ],
  'a default that a function uses': [
    `alter table lease alter at set default now(); create function take() returns void language sql as 'insert into lease values (1)'`,
    'select take()',
    `select ${isOld('now()')} as old from lease`,
  ],
}

/** Requires that a lease is young at once, and old after a minute. */
async function checkLease(query: (sql: string) => Promise<readonly unknown[]>, take: string, ask: string): Promise<void> {
  async function hold() {
    await sleep(3_600_000)
    await query(take)
    const early = await query(ask)
    await sleep(60_000)
    return [...early, ...(await query(ask))]
  }
  const result = await checkRaces({
    setup: () => query('delete from lease'),
    calls: { hold },
    check: (_, { hold }) => expect(hold).toEqual([{ old: false }, { old: true }]),
  })
  expect(result).toMatchObject({ exhausted: true, gaps: [] })
}

const createLease = 'drop schema public cascade; create schema public; create table lease (id int, at timestamptz);'

describe('the stored code of PGlite', () => {
  let database: PGlite
  beforeAll(() => {
    database = new PGlite()
  })
  afterAll(() => database.close())

  it.each(Object.entries(storedForms))('follows virtual time in %s', async (_, [schema, take, ask]) => {
    await database.exec(createLease + schema)
    await checkLease(async (sql) => (await database.query(sql)).rows, take, ask)
  })
})

describe.skipIf(postgresSkipNote !== '')(`installVirtualClock${postgresSkipNote}`, () => {
  let url: string
  let pool: pg.Pool
  const query = async (sql: string) => (await pool.query(sql)).rows
  beforeAll(async () => {
    const admin = new pg.Pool({ connectionString: postgresServer?.url })
    await admin.query('create role guest login').then(() => admin.query('create database disposable'))
    await admin.end()
    url = new URL('/disposable', postgresServer?.url).href
    pool = new pg.Pool({ connectionString: url })
  })
  afterAll(() => pool.end())

  it('removes the gap of code that was created and run before it, and leaves the real time outside a search', async () => {
    await query(
      `${createLease} ${Object.values(storedForms)
        .map(([schema]) => schema)
        .join(';')}`,
    )
    await expect(checkLease(query, stamp, 'select old from aged')).rejects.toThrow('call installVirtualClock')
    await Promise.all([installVirtualClock(url), installVirtualClock(url)])
    for (const [, take, ask] of Object.values(storedForms)) await checkLease(query, take, ask)
    expect(await query('select now() = current_timestamp as same')).toEqual([{ same: true }])
  })

  const moddatetime = [
    'create extension moddatetime; create trigger touch before update on lease for each row execute function moddatetime(at)',
    'insert into lease values (1); update lease set id = 2',
    `select ${isOld('now()')} as old from lease`,
  ] as const
  it.each(Object.entries({ ...storedForms, moddatetime }))(
    'gives virtual time to %s, with pg and postgres.js',
    async (_, [schema, take, ask]) => {
      await query(createLease + schema)
      await installVirtualClock(url)
      await checkLease(query, take, ask)
      const sql = postgres(url, { max: 2 })
      onTestFinished(() => sql.end())
      await checkLease(async (text) => [...(await sql.unsafe(text, [], { prepare: true }))], take, ask)
    },
  )

  it('keeps the gap for a keyword in code that was created after it', async () => {
    await installVirtualClock(url)
    await query(`${createLease} create view aged as select ${isOld('current_timestamp')} as old from lease`)
    await expect(checkLease(query, stamp, 'select old from aged')).rejects.toThrow(/real-clock.*view or policy aged/s)
  })

  it('follows a mocked date in the triggers of setup', async () => {
    await query(`${createLease} alter table lease add ends_at timestamptz; ${storedForms['a trigger']?.[0]}`)
    await installVirtualClock(url)
    vi.useFakeTimers({ toFake: ['Date'], now: Date.UTC(2024, 5, 1) })
    onTestFinished(() => void vi.useRealTimers())
    const read = async () => (await query('select at + (ends_at - now()) as at from lease'))[0].at.getUTCFullYear()
    const setup = () => query('delete from lease').then(() => query('insert into lease (ends_at) values (clock_timestamp())'))
    expect(await checkRaces({ setup, calls: { read }, check: (_, { read }) => read === 2024 })).toMatchObject({ exhausted: true })
  })

  it('refuses a URL without a database, and a role that is no superuser', async () => {
    for (const given of [undefined, pool, new URL('/', url).href])
      await expect(installVirtualClock(given as string)).rejects.toThrow('give a URL that names')
    await expect(installVirtualClock(Object.assign(new URL(url), { username: 'guest' }).href)).rejects.toThrow('guest is not a superuser')
  })
})

it("has a gap if the calls depend on the time of a trigger of @libsql/client's database", async () => {
  const client = createClient({ url: ':memory:' })
  onTestFinished(() => client.close())
  await client.executeMultiple(`create table leases (beat int, updated_at text);
    create trigger touch after insert on leases begin update leases set updated_at = current_timestamp; end`)
  const search = (limitMs: number) => {
    async function a() {
      await sleep(60_000)
      await client.execute('insert into leases (beat) values (0)')
      const { rows } = await client.execute('select updated_at from leases')
      return Date.now() - Date.parse(`${rows[0]?.['updated_at']}Z`) > limitMs
    }
    return checkRaces({ setup: () => client.execute('delete from leases'), calls: { a } })
  }
  await expect(search(30_000)).rejects.toThrow(/real-clock.*on which the calls depend/s)
  expect(await search(90_000)).toMatchObject({ exhausted: true })
})
