/** Checks that a verdict depends neither on the other rows of a table, nor silently on a transaction of the test. */
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { PGlite } from '@electric-sql/pglite'
import { createClient } from '@libsql/client'
import knex from 'knex'
import mysql from 'mysql2/promise'
import pg from 'pg'
import postgres from 'postgres'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { currentCall, runOutside } from '../../scheduler/context.ts'
import { mariadbSkipNote, startTestMariadb } from '../../testing/mariadb.ts'
import { raceOf } from '../../testing/outcomes.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'
import type { TestServer } from '../../testing/twin.ts'

/** Resolves to the rows of the result. */
type Query = (sql: string) => Promise<Record<string, number>[]>

interface Connection {
  readonly query: Query
  end(): unknown
  /** Begins a transaction, if the client has an object for that. */
  begin?(): Promise<Connection>
}

interface Client {
  readonly name: string
  readonly skipNote: string
  readonly start: () => Promise<TestServer>
  readonly connect: (url: string) => Promise<Connection>
  /** The definition of a key that the database generates. */
  readonly serial: string
}

const sqlite3 = await (async () => createRequire(import.meta.url)('sqlite3'))().catch(() => undefined)

async function createFile(): Promise<TestServer> {
  const folder = mkdtempSync(join(tmpdir(), 'counterpoint-sqlite-'))
  return { url: join(folder, 'app.db'), stop: async () => rmSync(folder, { recursive: true }) }
}

const onPostgres = { skipNote: postgresSkipNote, start: () => startTestPostgres(), serial: 'serial primary key' }
const onFile = { skipNote: '', start: createFile, serial: 'integer primary key' }
const clients: readonly Client[] = [
  {
    ...onPostgres,
    name: 'pg',
    async connect(url) {
      const client = new pg.Client(url)
      await client.connect()
      return { query: async (sql) => (await client.query(sql)).rows, end: () => client.end() }
    },
  },
  {
    ...onPostgres,
    name: 'Knex',
    async connect(connection) {
      const db = knex({ client: 'pg', connection })
      const begin = async (): Promise<Connection> => {
        const transaction = await db.transaction()
        return { query: async (sql) => (await transaction.raw(sql)).rows, end: () => transaction.rollback() }
      }
      return { query: async (sql) => (await db.raw(sql)).rows, end: () => db.destroy(), begin }
    },
  },
  {
    ...onPostgres,
    name: 'postgres.js',
    async connect(url) {
      const db = postgres(url, { onnotice: () => {} })
      const begin = async (): Promise<Connection> => {
        const reserved = await db.reserve()
        await reserved`begin`
        return { query: async (sql) => await reserved.unsafe(sql), end: () => reserved`rollback`.then(() => reserved.release()) }
      }
      return { query: async (sql) => await db.unsafe(sql), end: () => db.end(), begin }
    },
  },
  {
    name: 'mysql2',
    skipNote: mariadbSkipNote,
    start: () => startTestMariadb(),
    serial: 'int auto_increment primary key',
    async connect(uri) {
      const connection = await mysql.createConnection({ uri })
      return { query: async (sql) => (await connection.query(sql))[0] as never, end: () => connection.end() }
    },
  },
  {
    ...onFile,
    name: 'libsql',
    async connect(file) {
      const client = createClient({ url: `file:${file}` })
      await client.execute('pragma synchronous = off')
      const begin = async (): Promise<Connection> => {
        const transaction = await client.transaction()
        return { query: async (sql) => (await transaction.execute(sql)).rows as never, end: () => transaction.close() }
      }
      return { query: async (sql) => (await client.execute(sql)).rows as never, end: () => client.close(), begin }
    },
  },
  {
    ...onFile,
    name: 'sqlite3',
    skipNote: sqlite3 === undefined ? ' (skipped: the package sqlite3 is not built; run .ci/run)' : '',
    async connect(file) {
      const db = new sqlite3.Database(file)
      const query: Query = (sql) => promisify(db.all.bind(db))(sql)
      await query('pragma synchronous = off')
      return { query, end: promisify(db.close.bind(db)) }
    },
  },
  {
    ...onFile,
    name: 'PGlite',
    serial: onPostgres.serial,
    async connect() {
      const db = new PGlite()
      return { query: async (sql) => (await db.query(sql)).rows as never, end: () => db.close() }
    },
  },
]

const sharedTransaction = /share a transaction that the test began.* a pool/
const twice = <App>(call: (app: App) => unknown) => ({ a: call, b: call })

beforeEach(() => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  return () => warn.mockRestore()
})

for (const { name, skipNote, start, connect, serial } of clients)
  describe.skipIf(skipNote !== '')(`an existing suite on ${name}${skipNote}`, () => {
    let server: TestServer
    let db: Connection
    let emails = 0
    const query: Query = (sql) => db.query(sql)
    const read = async (sql: string, send = query): Promise<number> => Number(Object.values((await send(sql))[0] ?? {})[0])

    beforeAll(async () => {
      server = await start()
      db = await connect(server.url)
      await query(`create table teams (id ${serial}, token varchar(36))`)
      await query('create table users (id varchar(36) primary key, team_id int, email varchar(40), name text, position int, credits int)')
      await query('create table stock (shop int, item int, n int, primary key (shop, item))')
      await query('create table journal (n int)')
      await query('insert into stock values (1, 1, 0), (1, 2, 0)')
    })
    afterAll(async () => {
      await db?.end()
      await server?.stop()
    })

    const createName = (): string => ['Ann Lee', 'Bob van Dam', 'Cy'][emails % 3] as string

    /** Returns the condition that selects a new user. Like a factory, it deletes nothing. */
    async function createUser(credits = 10): Promise<string> {
      const id = randomUUID()
      await query(`insert into teams (token) values ('${id}')`)
      await query(
        `insert into users select '${id}', max(id), 'user${++emails}@example.com', '${createName()}', ${emails}, ${credits} from teams`,
      )
      return `id = '${id}'`
    }
    const spend = async (user: string) => void (await query(`update users set credits = credits - 1 where ${user}`))
    const spendRacily = async (user: string) =>
      void (await query(`update users set credits = ${(await read(`select credits from users where ${user}`)) - 1} where ${user}`))
    const resetStock = (send = query) => send('update stock set n = 0')
    const add = async (n: number, send = query) => void (await send(`update stock set n = n + ${n} where item = 1`))
    const addRacily = async (n: number, send = query) =>
      void (await send(`update stock set n = ${(await read('select n from stock where item = 1', send)) + n} where item = 1`))

    async function expectToTellFromFix(): Promise<void> {
      const setup = () => createUser()
      expect(await checkRaces({ setup, calls: twice(spend) })).toMatchObject({ exhausted: true, warnings: [] })
      const { message } = await raceOf(checkRaces({ setup, calls: twice(spendRacily) }))
      expect(message).toMatch(/this schedule: table users = \[ \{[^{]*credits: 9 \} \]/)
      expect(message).toContain('differs at table users.credits.')
    }

    it('tells a race from its fix if setup adds a user with a new ID, team, name and email address', expectToTellFromFix)

    it('sees which of two new rows is updated, although only their old values tell them apart', async () => {
      const setup = async () => [await createUser(1), await createUser(2), await resetStock()] as const
      const clear = async (users: Awaited<ReturnType<typeof setup>>) =>
        void (await query(`update users set credits = 0 where ${users[(await read('select n from stock where item = 1')) % 2]}`))
      const { message } = await raceOf(checkRaces({ setup, calls: { clear, add: () => add(1).then(() => add(1)) } }))
      expect(message).toMatch(/this schedule: .*'<before>'.*credits: 2/)
    })

    it.each([
      ['setup numbers their email addresses', () => `'user${++emails}@example.com'`, () => 'email'],
      ['the call stores the date', () => 'null', () => `'${new Date().toISOString()}'`],
    ])('sees which of two rows with fixed keys is updated if %s', async (_, createEmail, updateEmail) => {
      async function setup(): Promise<void> {
        await query("delete from users where id in ('u0', 'u1')")
        await query(`insert into users (id, email, credits) values ('u0', ${createEmail()}, 1), ('u1', ${createEmail()}, 1)`)
        await resetStock()
      }
      async function clear(): Promise<void> {
        const id = `u${(await read('select n from stock where item = 1')) % 2}`
        await query(`update users set credits = 0, email = ${updateEmail()} where id = '${id}'`)
      }
      const { message } = await raceOf(checkRaces({ setup, calls: { clear, add: () => add(1).then(() => add(1)) } }))
      expect(message).toMatch(/this schedule: .*id: 'u1'/)
      expect(await checkRaces({ setup, calls: { clear, add: () => add(2) } })).toMatchObject({ exhausted: true, warnings: [] })
    })

    it('sees that a call writes back the random token that another has replaced', async () => {
      async function setup(): Promise<void> {
        await query("delete from users where id = 'u0'")
        await query(`insert into users (id, name, credits) values ('u0', '${randomUUID()}', 1)`)
      }
      const update = async (columns: string) => void (await query(`update users set ${columns} where id = 'u0'`))
      const rotate = () => update(`name = '${randomUUID()}'`)
      const save = async () => update(`credits = 0, name = '${(await query("select name from users where id = 'u0'"))[0]?.['name']}'`)
      expect((await raceOf(checkRaces({ setup, calls: { rotate, save } }))).message).toMatch(/this schedule: table users/)
      const calls = { rotate, save: () => update('credits = 0') }
      expect(await checkRaces({ setup, calls })).toMatchObject({ exhausted: true, warnings: [] })
    })

    it('sees which of two new rows is updated, although only their names in the result of setup tell them apart', async () => {
      const setup = async () => ({ ann: await createUser(), bob: await createUser() })
      let current = ''
      const serve = (user: 'ann' | 'bob', act: (user: string) => unknown) => async (users: Awaited<ReturnType<typeof setup>>) => {
        current = users[user]
        await query('select 1')
        await act(users[user])
      }
      const browse = serve('bob', () => {})
      const { message } = await raceOf(checkRaces({ setup, calls: { buy: serve('ann', () => spend(current)), browse } }))
      expect(message).toContain("table users.id holds setup's bob instead of setup's ann.")
      expect(await checkRaces({ setup, calls: { buy: serve('ann', spend), browse } })).toMatchObject({ exhausted: true, warnings: [] })
    })

    it('sees which of two new rows is updated if a sequence has issued their IDs', async () => {
      const createTeam = () => query("insert into teams (token) values ('')").then(() => read('select max(id) from teams'))
      const setup = async () => ({ red: await createTeam(), blue: await createTeam() })
      let current = 0
      const serve = (team: 'red' | 'blue', act: (id: number) => unknown) => async (teams: Awaited<ReturnType<typeof setup>>) => {
        current = teams[team]
        await query('select 1')
        await act(teams[team])
      }
      const close = (id: number) => query(`update teams set token = 'closed' where id = ${id}`)
      const browse = serve('blue', () => {})
      const { message } = await raceOf(checkRaces({ setup, calls: { close: serve('red', () => close(current)), browse } }))
      expect(message).toContain("table teams.id holds setup's blue instead of setup's red.")
      expect(await checkRaces({ setup, calls: { close: serve('red', close), browse } })).toMatchObject({ exhausted: true, warnings: [] })
    })

    it('accepts a call that chooses between new rows by their random keys', async () => {
      const setup = async () => ({ ann: await createUser(), bob: await createUser() })
      async function claim({ ann, bob }: Awaited<ReturnType<typeof setup>>): Promise<void> {
        await spend(`id = '${(await query(`select id from users where ${ann} or ${bob} order by id`))[0]?.['id']}'`)
      }
      expect(await checkRaces({ setup, calls: twice(claim) })).toMatchObject({ exhausted: true, warnings: [] })
    })

    it('sees which new row is deleted', async () => {
      const remove = async (user: string) => void (await query(`delete from users where ${user}`))
      expect(await checkRaces({ setup: () => createUser(), calls: twice(remove) })).toMatchObject({ exhausted: true, warnings: [] })
      const removeIfEmpty = async (user: string) =>
        (await read(`select credits from users where ${user}`)) === 9 ? remove(user) : undefined
      const calls = { removeIfEmpty, spend: (user: string) => spend(user).then(() => spend(user)) }
      expect((await raceOf(checkRaces({ setup: () => createUser(), calls }))).message).toContain('<deleted>')
    })

    it('finds a race between calls that restore the old value in every serial order', async () => {
      // On an embedded database, a test without any result or change is rejected.
      const call = (n: number) => () => addRacily(n).then(() => (start === createFile ? 'ok' : undefined))
      const { message } = await raceOf(checkRaces({ setup: () => resetStock(), calls: { a: call(1), b: call(-1) } }))
      expect(message).toMatch(/table stock = \[ \{ shop: 1, item: 1, n: -?1 \} \].*\n.*table stock as after setup/)
    })

    it('counts equal rows of a table without a key', async () => {
      const insertOnce = async () =>
        void ((await read('select count(*) from journal')) === 0 && (await query('insert into journal values (1)')))
      const { message } = await raceOf(checkRaces({ setup: () => query('delete from journal'), calls: twice(insertOnce) }))
      expect(message).toContain('2 rows instead of 1')
    })

    it('does not blame the calls if setup leaves a column that they overwrite', async () => {
      const set = (n: number) => async () => void (await query(`update stock set n = ${n} where item = 2`))
      const { untested } = await checkRaces({ setup: () => {}, calls: { a: set(1), b: set(2) } })
      expect(untested.join()).toContain('not reset by setup')
    })

    it('tells a race from its fix while a table grows beyond 1,000 rows', async () => {
      const count = 995 - (await read('select count(*) from users'))
      await query(`insert into users (id) values ${Array.from({ length: count }, (_, i) => `('${i}')`)}`)
      await expectToTellFromFix()
      expect(await read('select count(*) from users')).toBeGreaterThan(1000)
    })

    describe('in a transaction of the test', () => {
      async function begin(): Promise<Query> {
        if (db.begin === undefined) await query('begin')
        const transaction = (await db.begin?.()) ?? { query, end: () => query('rollback') }
        onTestFinished(async () => void (await transaction.end()))
        return transaction.query
      }

      it('says so in a pass, a race and an error', async () => {
        const send = await begin()
        const setup = () => resetStock(send)
        await expect(checkRaces({ setup, calls: twice(() => add(1, send)) })).rejects.toThrow(/one-connection.*share a transaction/s)
        await expect(checkRaces({ setup, calls: twice(() => addRacily(1, send)) })).rejects.toThrow(sharedTransaction)
        await expect(checkRaces({ setup, calls: twice(() => send('insert into stock values (1, 1, 0)')) })).rejects.toThrow(
          sharedTransaction,
        )
      })

      it('says so if the calls use savepoints', async () => {
        const send = await begin()
        const call = (savepoint: string) => async () => {
          await send(`savepoint ${savepoint}`)
          await addRacily(1, send)
          await send(`release savepoint ${savepoint}`)
        }
        await expect(checkRaces({ setup: () => resetStock(send), calls: { a: call('a'), b: call('b') } })).rejects.toThrow(
          sharedTransaction,
        )
      })
    })

    if (name !== 'pg' && name !== 'mysql2') return

    it('reads the initial rows of a table before a call locks it', async () => {
      const other = await connect(server.url)
      onTestFinished(async () => void (await other.end()))
      const [lock, unlock] = name === 'pg' ? ['begin; lock stock', 'commit'] : ['lock tables stock write', 'unlock tables']
      const call = (send: Query) => async () => {
        await send(lock)
        await addRacily(1, send)
        await send(unlock)
      }
      const calls = { a: call(query), b: call(other.query) }
      expect(await checkRaces({ setup: () => resetStock(), calls, separate: true })).toMatchObject({ exhausted: true, warnings: [] })
    })

    it('says that the calls shared a transaction of the test, although the first has committed it', async () => {
      const call = () => add(1).then(async () => void (await query('commit')))
      await query('begin')
      await expect(checkRaces({ setup: () => resetStock(), calls: twice(call) })).rejects.toThrow(sharedTransaction)
    })

    it('says in a search of operations that they share a transaction of the test', async () => {
      const setup = () => query('begin').then(() => resetStock())
      const search = checkRaces({ setup, teardown: () => query('rollback'), operations: { add: () => addRacily(1) } })
      await expect(search).rejects.toThrow(sharedTransaction)
    })

    it('does not mention a transaction of the test if a call has begun the one that another joins', async () => {
      const transact = () => query('begin').then(() => addRacily(1).then(async () => void (await query('commit'))))
      const { message } = await raceOf(checkRaces({ setup: () => resetStock(), calls: { transact, add: () => addRacily(1) } }))
      expect(message).not.toMatch(sharedTransaction)
    })

    describe('while another connection writes during the calls', () => {
      /** Returns the options of a search in whose nth run another test adds `countRows(n)` users just before the final reading. */
      async function disturb(countRows: (run: number) => number) {
        const other = await connect(server.url)
        onTestFinished(async () => void (await other.end()))
        await other.query('select 1')
        let runs = 0
        const setup = () => createUser()
        const addUsers = async () => {
          for (let i = countRows(++runs); i > 0; i--) {
            const insert = runOutside(() => other.query(`insert into users (id) values ('${randomUUID()}')`))
            // No call waits for a real parallel test, so the run must not take this wait for an unknown event.
            await (currentCall()?.run.io.holdUntil(insert, 'a parallel test') ?? insert)
          }
        }
        return { setup, recover: addUsers }
      }

      it.each([3, 4, 7])('says so in a pass, and still finds a race, if it does so in one of %i runs', async (period) => {
        const options = await disturb((run) => Number(run % period === 0))
        const { exhausted, untested } = await checkRaces({ ...options, calls: twice(spend) })
        expect([exhausted, untested.join()]).toEqual([false, expect.stringContaining('parallel test')])
        expect((await raceOf(checkRaces({ ...options, calls: twice(spendRacily) }))).message).toMatch(/this schedule: .*credits: 9/)
      })

      it('names parallel tests in the report if they disturb every later run of a schedule', async () => {
        let isOverlapping = false
        const options = await disturb((run) => Number(run === 3 || isOverlapping))
        let active = 0
        const call = async (user: string) => {
          isOverlapping = ++active > 1
          await spend(user)
          active--
        }
        expect((await raceOf(checkRaces({ ...options, calls: twice(call) }))).message).toContain('such as a parallel test')
      })

      it('names parallel tests if no two runs are alike', async () => {
        const search = checkRaces({ ...(await disturb((run) => run % 5)), calls: twice(spend) })
        await expect(search).rejects.toThrow(/two runs of one serial order differ.*parallel tests/)
      })
    })
  })
