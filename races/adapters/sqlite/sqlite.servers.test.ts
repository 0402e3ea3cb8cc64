import { mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient, type InValue, type Transaction } from '@libsql/client'
import knex, { type Knex } from 'knex'
import { afterAll, describe, expect, it } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { raceOf } from '../../testing/outcomes.ts'

const require = createRequire(import.meta.url)
const sqlite3 = await (async () => require('sqlite3'))().catch(() => undefined)
const folder = mkdtempSync(join(tmpdir(), 'counterpoint-sqlite-'))
afterAll(() => rmSync(folder, { recursive: true }))

let files = 0
const createFile = () => join(folder, `${files++}.db`)
const schema = `pragma synchronous = off;
  create table stock (id integer primary key, count int); insert into stock values (1, 5);
  create table orders (id integer primary key, buyer text);
  create table items (id integer primary key, order_id int references orders, buyer text)`
const exhaustive = { serverOrders: { exhausted: true }, uncontrolled: [] }
const twice = <App = Db>(call: (db: App, buyer: string) => unknown) => ({
  ann: (db: App) => call(db, 'ann'),
  bob: (db: App) => call(db, 'bob'),
})

/** Both clients behind one interface. `insert` resolves to the new row's ID. */
interface Db {
  query(sql: string, args?: InValue[]): Promise<Record<string, number>[]>
  insert(sql: string, args?: InValue[]): Promise<number>
  exec(sql: string): Promise<unknown>
  close(): unknown
  transact(body: (db: Db) => unknown, begin?: string): Promise<void>
}

function openLibsql(file: string, create = createClient): Db {
  const client = create({ url: file === ':memory:' ? file : `file:${file}` })
  const wrap = (handle: Pick<Transaction, 'execute'>): Db => ({
    query: async (sql, args = []) => (await handle.execute({ sql, args })).rows as Record<string, number>[],
    insert: async (sql, args = []) => Number((await handle.execute({ sql, args })).lastInsertRowid),
    exec: (sql) => client.executeMultiple(sql),
    close: () => client.close(),
    transact: async (body) => {
      const transaction = await client.transaction()
      await body(wrap(transaction))
      await transaction.commit()
    },
  })
  return wrap(client)
}

function openSqlite3(file: string) {
  const db = new sqlite3.Database(file)
  const send = <T>(method: string, ...args: unknown[]) =>
    new Promise<T>((resolve, reject) =>
      db[method](...args, function (this: { lastID: T }, error: unknown, rows: T) {
        if (error) reject(error)
        else resolve(rows ?? this.lastID)
      }),
    )
  const wrapped: Db = {
    query: (sql, args = []) => send('all', sql, args),
    insert: (sql, args = []) => send('run', sql, args),
    exec: (sql) => send('exec', sql),
    close: () => send('close'),
    // Like Sequelize, it opens a connection for each transaction.
    transact: async (body, begin = 'begin immediate') => {
      const other = openSqlite3(file)
      try {
        await other.query(begin)
        await body(other)
        await other.query('commit')
      } finally {
        await other.close()
      }
    },
  }
  return { ...wrapped, db }
}

const withDatabase = <App extends Db>(open: (file: string) => App, name = createFile, extra = '') => ({
  setup: async () => {
    const db = open(name())
    await db.exec(`${schema}; ${extra}`)
    return db
  },
  teardown: (db: App) => db.close(),
})
const readNumber = async (db: Db, sql: string) => Object.values((await db.query(sql))[0] ?? {})[0] as number
const readCount = (db: Db) => readNumber(db, 'select count from stock where id = 1')
const take = async (db: Db) => void (await db.query('update stock set count = ? where id = 1', [(await readCount(db)) - 1]))
const decrement = (db: Db) => db.query('update stock set count = count - 1 where id = 1')
const skipNote = sqlite3 === undefined ? ' (skipped: the package sqlite3 is not built; run .ci/run)' : ''

for (const [name, open] of Object.entries<(file: string) => Db>({ libsql: openLibsql, sqlite3: openSqlite3 }))
  describe.skipIf(name === 'sqlite3' && sqlite3 === undefined)(`SQLite through ${name}${name === 'sqlite3' ? skipNote : ''}`, () => {
    const inMemory = withDatabase(open, () => ':memory:')

    it('shows a lost update with source lines, replays it, and accepts the fix', async () => {
      const { message, replay } = await raceOf(checkRaces({ ...inMemory, calls: twice(take) }))
      expect(message).toMatch(/this schedule: table stock .*count: 4/)
      expect(message).toMatch(/bob +update stock set count = \? where id = 1 \[ 4 \].* at races\/adapters\/sqlite/)
      expect((await raceOf(checkRaces({ ...inMemory, calls: twice(take), replay }))).replay).toBe(replay)
      expect(await checkRaces({ ...inMemory, calls: twice(decrement) })).toMatchObject({ exhausted: true, notes: [] })
    })

    it('accepts row IDs in any order, but not a reference to the row of another call', async () => {
      const order = (findId: (db: Db, id: number) => number | Promise<number>) => async (db: Db, buyer: string) => {
        const id = await findId(db, await db.insert('insert into orders (buyer) values (?)', [buyer]))
        await db.insert('insert into items (id, order_id, buyer) values (null, ?, ?)', [id, buyer])
      }
      expect(await checkRaces({ ...inMemory, calls: twice(order((_, id) => id)) })).toMatchObject(exhaustive)
      const findLast = (db: Db) => readNumber(db, 'select max(id) from orders')
      await raceOf(checkRaces({ ...inMemory, calls: twice(order(findLast)) }))
    })

    it('compares keys that the application chooses', async () => {
      const copy = async (db: Db) => {
        await db.insert('insert into orders (id) values (?)', [(await readCount(db)) + (await readCount(db))])
      }
      expect((await raceOf(checkRaces({ ...inMemory, calls: { copy, decrement } }))).message).toContain('id: 9')
    })

    it('compares what triggers write, and only the changed rows of a large table', async () => {
      const extra = `with recursive n(i) as (select 2 union all select i + 1 from n where i < 1500) insert into stock select i, 0 from n;
        create view shelf as select * from stock;
        create trigger move instead of update on shelf begin update stock set count = new.count where id = old.id; end`
      const call = async (db: Db) => db.query('update shelf set count = ? where id = 1', [(await readCount(db)) - 1])
      const { message } = await raceOf(checkRaces({ ...withDatabase(open, () => ':memory:', extra), calls: twice(call) }))
      expect(message).toMatch(/this schedule: table stock .*count: 4/)
    })

    it('finds that a crash separates two writes, unless they share a transaction', async () => {
      const buy = async (db: Db) => {
        await decrement(db)
        await db.insert('insert into orders (buyer) values (?)', ['ann'])
      }
      const options = { ...withDatabase(open), faults: { crash: true } }
      expect((await raceOf(checkRaces({ ...options, calls: { buy } }))).message).toContain('crashes before insert into orders')
      const atomic = { buy: (db: Db) => db.transact(buy) }
      expect(await checkRaces({ ...options, faults: { crash: /insert|commit/ }, calls: atomic })).toMatchObject(exhaustive)
    })
  })

describe('@libsql/client', () => {
  it('is scheduled as a CommonJS module too, and cannot wait for a lock', async () => {
    const open = (file: string) => openLibsql(file, require('@libsql/client').createClient)
    const { message } = await raceOf(checkRaces({ ...withDatabase(open), calls: twice((db) => db.transact(take)) }))
    expect(message).toContain('SQLITE_BUSY')
  })

  it('is inconclusive if two clients write to a file without a busy timeout', async () => {
    const search = (timeout: number) => {
      const file = createFile()
      const [one, other] = [0, 1].map(() => openLibsql(file, (config) => createClient({ ...config, timeout }))) as [Db, Db]
      const setup = () => one.exec('pragma synchronous = off; drop table if exists stock; create table stock as select 1 as id, 5 as count')
      const calls = { ann: () => decrement(one), bob: () => decrement(other) }
      return checkRaces({ setup, calls }).finally(() => [one.close(), other.close()])
    }
    await expect(search(0)).rejects.toThrow(/not-reordered.*without a busy timeout/s)
    expect(await search(1000)).toMatchObject({ exhausted: true })
  })
})

describe.skipIf(sqlite3 === undefined)(`sqlite3${skipNote}`, () => {
  const open = openSqlite3

  it.each(['delete', 'wal'])(
    'lets immediate transactions wait, and fails deferred ones that have read, in journal mode %s',
    async (mode) => {
      const options = withDatabase(open, createFile, `pragma journal_mode = ${mode}`)
      expect(await checkRaces({ ...options, calls: twice((db) => db.transact(take)), separate: true })).toMatchObject({ exhausted: true })
      const { message } = await raceOf(checkRaces({ ...options, calls: twice((db) => db.transact(take, 'begin')) }))
      expect(message).toContain('SQLITE_BUSY')
    },
  )

  it('times out a statement that waits for the transaction of its own call', async () => {
    const call = (db: Db) => db.transact(() => decrement(db))
    await expect(checkRaces({ ...withDatabase(open), calls: { call } })).rejects.toThrow(/every call fails: .*SQLITE_BUSY/)
  })

  it('keeps the order of prepared statements and of calls without callbacks', async () => {
    const call = ({ db }: ReturnType<typeof open>, buyer: string) =>
      new Promise((resolve) =>
        db.serialize(() => {
          const buyers: string[] = []
          db.run('begin').run('create table if not exists guests (buyer)')
          db.prepare('insert into guests values (?)').run(buyer).run(buyer).finalize()
          db.run('commit').each(
            'select buyer from guests where buyer = ?',
            [buyer],
            (_: unknown, row: { buyer: string }) => buyers.push(row.buyer),
            (_: unknown, count: number) => resolve(count === 2 && buyers.length === 2),
          )
        }),
      )
    const check = (_: unknown, { ann, bob }: Record<string, unknown>) => ann === true && bob === true
    expect(await checkRaces({ ...withDatabase(open, () => ':memory:'), calls: twice(call), check, schedules: 40 })).toMatchObject(
      exhaustive,
    )
  })

  it('says that it cannot see the writes of a statement that was prepared before the search', async () => {
    const db = open(':memory:')
    await db.exec(schema)
    const statement = db.db.prepare('update stock set count = count - 1')
    const call = () => new Promise((resolve) => statement.run(() => resolve('done')))
    const search = checkRaces({ setup: () => db.exec('update stock set count = 5'), calls: twice<unknown>(call) })
    await expect(search).rejects.toThrow(/not-compared.*prepared before the search/s)
    statement.finalize()
    await db.close()
  })

  it('tells a lost update in Knex from a transaction', async () => {
    const db = knex({ client: 'sqlite3', connection: { filename: ':memory:' }, useNullAsDefault: true })
    await db.raw('create table stock (count int)')
    const setup = async () => {
      await db('stock').delete()
      await db('stock').insert({ count: 5 })
    }
    const update = async (on: Knex) => void (await on('stock').update({ count: (await on('stock').first()).count - 1 }))
    await raceOf(checkRaces({ setup, calls: twice<void>(() => update(db)) }))
    expect(await checkRaces({ setup, calls: twice<void>(() => db.transaction(update)) })).toMatchObject(exhaustive)
    await db.destroy()
  })
})
