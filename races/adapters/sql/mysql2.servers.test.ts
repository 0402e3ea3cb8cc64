import knex from 'knex'
import mysql, { type Pool, type PoolConnection, type RowDataPacket } from 'mysql2/promise'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { mariadbSkipNote, startTestMariadb } from '../../testing/mariadb.ts'

describe.skipIf(mariadbSkipNote !== '')(`the mysql2 adapter${mariadbSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestMariadb>>
  let pool: Pool
  const rows = async (sql: string, on: Pool | PoolConnection = pool): Promise<RowDataPacket[]> => (await on.query<RowDataPacket[]>(sql))[0]
  const reset = async (): Promise<void> => {
    await pool.query('delete from names')
    await pool.query('replace into counters values (1, 0), (2, 0)')
  }
  const twice = (call: () => unknown) => {
    const discardResult = async (): Promise<void> => void (await call())
    return { setup: reset, calls: { a: discardResult, b: discardResult } }
  }
  const exhaustively = { separate: true, requireExhaustive: true }

  async function transact(body: (connection: PoolConnection) => Promise<unknown>): Promise<void> {
    const connection = await pool.getConnection()
    try {
      await connection.beginTransaction()
      await body(connection)
      await connection.commit()
    } catch (error) {
      await connection.rollback()
      throw error
    } finally {
      connection.release()
    }
  }
  const read = 'select n from counters where id = 1'
  const write = 'update counters set n = ? where id = 1'
  const increment = async (on: Pool | PoolConnection, suffix = '') => on.execute(write, [(await rows(read + suffix, on))[0]?.n + 1])
  const bump = (first: number, second: number) =>
    transact(async (connection) => {
      for (const id of [first, second]) await connection.query('update counters set n = n + 1 where id = ?', [id])
    })

  beforeAll(async () => {
    server = await startTestMariadb(`create table counters (id int primary key, n int);
      create table names (id int auto_increment primary key, name varchar(20));
      create table visits (id int auto_increment primary key, counter int, foreign key (counter) references counters (id) on delete cascade);
      insert into counters values (7, 7); insert into visits (counter) values (7)`)
    const admin = await mysql.createConnection(server.url)
    await admin.query("create user app@127.0.0.1 identified by 'secret'")
    await admin.query('grant all on *.* to app@127.0.0.1')
    await admin.end()
  })
  beforeEach(() => {
    pool = mysql.createPool(server.url.replace('root@', 'app:secret@'))
  })
  afterEach(async () => {
    expect((await rows('show engine innodb status'))[0]?.Status).not.toMatch(/---TRANSACTION.*ACTIVE/)
    await pool.end()
  })
  afterAll(() => server?.stop())

  it('names the writes of a routine that it cannot read, whatever the routine declares', async () => {
    await pool.query('create function bump() returns int reads sql data begin update counters set n = 1 where id = 1; return 1; end')
    await pool.query("create user caller@127.0.0.1 identified by 'secret'")
    const admin = await mysql.createConnection(server.url)
    await admin.query(`grant select, execute on ${admin.config.database}.* to caller@127.0.0.1`)
    await admin.query('grant process on *.* to caller@127.0.0.1').finally(() => admin.end())
    const caller = mysql.createPool(server.url.replace('root@', 'caller:secret@'))
    const search = checkRaces({ ...twice(() => rows('select bump()', caller)), schedules: 2 }).finally(() => caller.end())
    await expect(search).rejects.toThrow(/not-compared.*whatever function bump writes/s)
  })

  it.each<[string, () => Promise<unknown>]>([
    ['a pool', () => increment(pool)],
    ['a transaction', () => transact((connection) => increment(connection))],
    [
      'callbacks',
      () => new Promise((done) => pool.pool.query<RowDataPacket[]>(read, (_, [row]) => pool.pool.query(write, [row?.n + 1], done))),
    ],
    ['a prepared statement', () => transact(async (one) => (await one.prepare(write)).execute([(await rows(read, one))[0]?.n + 1]))],
  ])('finds a lost update that is written with %s', async (_, call) => {
    await expect(checkRaces(twice(call))).rejects.toThrow(/b +update counters set n = 1 where id = 1/)
  })

  it('passes a read and a write under a row lock', async () => {
    await checkRaces({ ...twice(() => transact((connection) => increment(connection, ' for update'))), ...exhaustively })
  })

  it('passes a read and a write under GET_LOCK, on connections that the calls open', async () => {
    const call = async (): Promise<void> => {
      const connection = (await mysql.createConnection(server.url)) as PoolConnection
      await connection.query('select get_lock(?, 10)', ['counter'])
      await increment(connection)
      await connection.end()
    }
    await checkRaces({ ...twice(call), ...exhaustively })
  })

  it('reports a deadlock, and passes a consistent lock order', async () => {
    await expect(checkRaces({ setup: reset, calls: { a: () => bump(1, 2), b: () => bump(2, 1) } })).rejects.toThrow('Deadlock found')
    await checkRaces({ ...twice(() => bump(1, 2)), ...exhaustively })
  })

  it('finds the race within INSERT ... WHERE NOT EXISTS only at READ COMMITTED', async () => {
    const insert = () => rows("insert into names (name) select 'ann' where not exists (select 1 from names where name = 'ann')")
    await checkRaces({ ...twice(insert), ...exhaustively })
    await pool.end()
    pool = mysql.createPool(server.url)
    pool.pool.on('connection', (connection) => connection.query('set session transaction isolation level read committed'))
    await expect(checkRaces(twice(insert))).rejects.toThrow('commits that statement')
  })

  it('tells find-or-create with generated IDs from its fix, under Knex', async () => {
    const db = knex({ client: 'mysql2', connection: server.url })
    const findOrCreate = (locks: boolean) => () =>
      db.transaction(async (trx) => {
        if (locks) await trx('counters').where({ id: 1 }).forUpdate()
        return (await trx('names').first('id')) ?? { id: (await trx('names').insert({ name: 'ann' }))[0] }
      })
    try {
      await expect(checkRaces({ setup: reset, calls: { a: findOrCreate(false), b: findOrCreate(false) } })).rejects.toThrow('table names')
      await checkRaces({ setup: reset, calls: { a: findOrCreate(true), b: findOrCreate(true) }, ...exhaustively })
    } finally {
      await db.destroy()
    }
  })

  it('keeps the isolation level that a call sets for its next transaction', async () => {
    const readTwice = async (): Promise<boolean> => {
      const connection = await pool.getConnection()
      await connection.query('set transaction isolation level read committed')
      await connection.beginTransaction()
      const [[first], [second]] = [await rows(read, connection), await rows(read, connection)]
      await connection.commit()
      connection.release()
      return first?.n === second?.n
    }
    const calls = { a: readTwice, b: () => bump(1, 2) }
    await expect(checkRaces({ setup: reset, calls, check: (_, { a }) => a, separate: true })).rejects.toHaveProperty('replay')
  })

  it('passes on the error of a statement that cannot be prepared, and reuses its connection', async () => {
    const calls = { a: () => pool.execute('select * from missing').catch((error) => error.code), b: () => rows(read) }
    await checkRaces({ setup: reset, calls, check: (_, { a }) => a === 'ER_NO_SUCH_TABLE', ...exhaustively })
  })

  it('names a result stream as uncontrolled', async () => {
    const stream = () => pool.pool.query(read).stream().toArray()
    const { uncontrolled } = await checkRaces({
      setup: reset,
      calls: { a: stream, b: () => rows(read) },
      separate: true,
      accept: ['not-reordered'],
    })
    expect(uncontrolled).toContain('a MySQL result stream')
  })

  it('cancels and rolls back what stuck calls leave behind', async () => {
    const hang = () => transact((connection) => increment(connection).then(() => new Promise(() => {})))
    await expect(checkRaces({ setup: reset, calls: { a: hang, b: () => bump(1, 2) } })).rejects.toThrow('a and b did not finish')
    expect(await rows(read)).toEqual([{ n: 0 }])
  })
})
