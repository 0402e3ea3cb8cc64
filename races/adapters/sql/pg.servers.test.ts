import { readFileSync, writeFileSync } from 'node:fs'
import { sql as drizzleSql } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/node-postgres'
import knex from 'knex'
import pg from 'pg'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { raceOf } from '../../testing/outcomes.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'
import { expectNoTimeout, shortTimeoutMs } from '../../testing/slow-proxy.ts'

describe.skipIf(postgresSkipNote !== '')(`the pg adapter${postgresSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestPostgres>>
  let pool: pg.Pool
  const rows = async (text: string): Promise<pg.QueryResultRow[]> => (await pool.query(text)).rows
  const reset = async (): Promise<void> => {
    await pool.query('delete from names; delete from audit; delete from counters; insert into counters values (1, 0), (2, 0)')
  }
  const twice = (call: () => unknown) => ({ setup: reset, calls: { a: call, b: call } })
  const exhaustively = { separate: true, requireExhaustive: true }

  async function transact(...statements: string[]): Promise<void> {
    const client = await pool.connect()
    try {
      for (const statement of ['begin', ...statements, 'commit']) await client.query(statement)
    } catch (error) {
      await client.query('rollback')
      throw error
    } finally {
      client.release()
    }
  }
  const bump = (id: number): string => `update counters set n = n + 1 where id = ${id}`

  beforeAll(async () => {
    server =
      await startTestPostgres(`create table counters (id int primary key, n int); create table names (id serial primary key, name text);
      create table audit (note text); create table tiny (id smallserial); create table unrelated (id serial);
      create table deferred (id int unique deferrable initially deferred);
      create function add_name() returns void language sql as $$ insert into names (name) select 'ann' where not exists (select from names) $$;
      create table visits (id serial, counter int references counters on delete cascade);
      insert into counters values (7, 7); insert into visits (counter) values (7)`)
    const admin = new pg.Client(server.url)
    await admin.connect()
    await admin.query('create schema tenant; create table tenant.counters (id int primary key, n int)')
    await admin.end()
  })
  beforeEach(() => {
    pool = new pg.Pool({ connectionString: server.url })
  })
  afterEach(async () => {
    expect(await rows("select query from pg_stat_activity where state like 'idle in%' or wait_event_type = 'Lock'")).toEqual([])
    expect(await rows("select from pg_locks where locktype = 'advisory'")).toEqual([])
    await pool.end()
  })
  afterAll(() => server?.stop())

  const read = 'select n from counters where id = 1'
  const write = 'update counters set n = $1 where id = 1'

  it('passes two short transactions in a few schedules, and still exhausts a small search', async () => {
    const brief = await checkRaces(twice(() => transact(`${read} for update`, bump(1))))
    expect(brief).toMatchObject({ exhausted: false, serverOrders: { exhausted: true }, warnings: [] })
    expect(brief.schedules).toBeLessThanOrEqual(80)
    expect((await checkRaces(twice(() => rows(bump(1))))).exhausted).toBe(true)
  })

  it.each<[string, () => Promise<unknown>]>([
    ['promises', async () => pool.query(write, [(await rows(read))[0]?.n + 1])],
    ['named statements', async () => pool.query({ name: 'write', text: write, values: [(await rows(read))[0]?.n + 1] })],
    ['callbacks', () => new Promise((done) => pool.query(read, (_, result) => pool.query(write, [result.rows[0].n + 1], done)))],
    [
      'Drizzle',
      () =>
        drizzle(pool).transaction(async (tx) => {
          const [row] = (await tx.execute(read)).rows
          await tx.execute(drizzleSql`update counters set n = ${Number(row?.n) + 1} where id = 1`)
        }),
    ],
  ])('finds a lost update that is written with %s', async (_, increment) => {
    await expect(checkRaces(twice(async () => void (await increment())))).rejects.toThrow(/b +update counters set n = 1 where id = 1/)
  })

  it('attributes statements to their calls when they wait for the only connection', async () => {
    await pool.end()
    pool = new pg.Pool({ connectionString: server.url, max: 1 })
    const increment = async (): Promise<void> => void (await pool.query(write, [(await rows(read))[0]?.n + 1]))
    await expect(checkRaces(twice(increment))).rejects.toThrow(/a +update counters[\s\S]*b +update|b +update counters[\s\S]*a +update/)
  })

  it.each(["insert into names (name) select 'ann' where not exists (select from names)", 'select add_name()'])(
    'finds the race within %s',
    async (statement) => {
      await expect(checkRaces(twice(() => rows(statement)))).rejects.toThrow('commits that statement')
    },
  )

  it('logs in with the password of the application', async () => {
    await rows("create role guarded superuser login password 'secret'")
    const rules = (await rows('show hba_file'))[0]?.hba_file
    writeFileSync(rules, `host all guarded 127.0.0.1/32 scram-sha-256\n${readFileSync(rules, 'utf8')}`)
    await rows('select pg_reload_conf()')
    await vi.waitFor(async () => {
      const client = new pg.Client(server.url.replace('postgres@', 'guarded:wrong@'))
      await expect(client.connect().finally(() => client.end())).rejects.toThrow('password')
    }, 20_000)
    await pool.end()
    pool = new pg.Pool({ connectionString: server.url.replace('postgres@', 'guarded:secret@') })
    expect((await checkRaces(twice(() => rows(bump(1))))).exhausted).toBe(true)
  })

  it('follows a setup that creates a database for every schedule', async () => {
    let count = 0
    const increment = async ({ own }: { own: pg.Pool }): Promise<void> => void (await own.query(bump(1)))
    const result = await checkRaces({
      setup: async () => {
        const name = `run_${++count}`
        await rows(`create database ${name}`)
        const own = new pg.Pool({ connectionString: server.url.replace(/postgres$/, name) })
        await own.query('create table counters (id int primary key, n int); insert into counters values (1, 0)')
        return { name, own }
      },
      teardown: ({ name, own }) => own.end().then(() => rows(`drop database ${name}`)),
      calls: { a: increment },
      separate: true,
    })
    expect(result.exhausted).toBe(true)
  })

  it.each([
    'update counters set n = n + 1 returning n',
    'insert into counters select 3, 1 on conflict (id) do update set n = counters.n + 1 returning n',
  ])('passes the atomic statement %s', async (statement) => {
    expect((await checkRaces(twice(() => rows(statement)))).exhausted).toBe(true)
  })

  it('gives the call the error of a deferred constraint', async () => {
    const insert = () => rows('insert into deferred select 1').then(String, (error) => error.code)
    await checkRaces({
      setup: () => rows('delete from deferred'),
      calls: { a: insert, b: insert },
      check: (_, { a, b }) => expect([a, b].sort()).toEqual(['', '23505']),
      ...exhaustively,
    })
  })

  it('reports a deadlock with the same victim on replay, and passes a consistent lock order', async () => {
    const options = { setup: reset, calls: { a: () => transact(bump(1), bump(2)), b: () => transact(bump(2), bump(1)) } }
    const error = await checkRaces(options).catch((thrown) => thrown)
    expect(error.message).toContain('deadlock detected')
    const again = await checkRaces({ ...options, replay: error.replay }).catch((thrown) => thrown)
    const findVictim = ({ message }: Error) => /\d+ +(\w) .*error: deadlock detected/.exec(message)?.[1]
    expect(findVictim(again)).toMatch(/a|b/)
    expect(findVictim(again)).toBe(findVictim(error))
    await checkRaces({ ...twice(() => transact(bump(1), bump(2))), ...exhaustively })
  })

  it('passes a read and a write under an advisory lock', async () => {
    const increment = () => transact('select pg_advisory_xact_lock(1)', `update counters set n = (${read}) + 1 where id = 1`)
    await checkRaces({ ...twice(increment), ...exhaustively })
  })

  it.each(['serializable', 'repeatable read'])('does not reorder the beginnings of transactions at %s', async (level) => {
    const readTwice = () => transact(`set transaction isolation level ${level}`, read, read)
    const { schedules } = await checkRaces({ ...twice(readTwice), check: () => true, ...exhaustively })
    expect(schedules).toBeLessThanOrEqual(level === 'serializable' ? 20 : 1)
  })

  it('finds write skew at REPEATABLE READ', { tags: 'smoke' }, async () => {
    const claim = (id: number) => () =>
      transact('set transaction isolation level repeatable read', 'select 1', `${bump(id)} and (select sum(n) from counters) = 0`)
    await expect(checkRaces({ setup: reset, calls: { a: claim(1), b: claim(2) }, separate: true })).rejects.toThrow('table counters')
  })

  it('does not take a slow statement for a blocked one', async () => {
    const calls = { slow: () => rows('select pg_sleep(0.03)'), other: () => transact(read) }
    let count = 0
    const error = await checkRaces({ setup: reset, calls, replay: 'bbbaabbbb', check: () => ++count <= 4 }).catch((thrown) => thrown)
    expect(error.message).toContain('pg_sleep')
    expect(error.message).not.toContain('waits for a lock')
  })

  it('repeats schedules when setup creates a pool that initializes its connections', async () => {
    const result = await checkRaces({
      setup: async () => {
        await rows('delete from tenant.counters; insert into tenant.counters values (1, 0)')
        return knex({ client: 'pg', connection: server.url, searchPath: ['tenant'] })
      },
      teardown: (db) => db.destroy(),
      calls: { a: (db) => db('counters').where({ id: 1 }).increment('n'), b: (db) => db('counters').where({ id: 1 }).increment('n') },
      requireExhaustive: true,
    })
    expect(result.notes.filter((note) => !note.includes('stayed real'))).toEqual([])
  })

  it('compares a table that only a concurrent schedule writes', async () => {
    const visit = (undoes: boolean) => async (): Promise<void> => {
      const [{ n }] = (await rows(`${bump(1)} returning n`)) as [{ n: number }]
      if (n > 1) await rows(`insert into audit values ('overlap')${undoes ? '; delete from audit' : ''}`)
      await rows('update counters set n = n - 1 where id = 1')
    }
    await expect(checkRaces(twice(visit(false)))).rejects.toThrow('table audit')
    await checkRaces({ ...twice(visit(true)), ...exhaustively })
  })

  it('leaves no gap in restarted sequences, and does not touch unused ones', async () => {
    const readUnrelated = () => rows('select last_value, is_called from unrelated_id_seq')
    const before = await readUnrelated()
    const add = (name: string) => () => rows(`insert into names (name) values ('${name}') returning id`)
    await checkRaces({
      setup: () => rows("truncate names, tiny restart identity; insert into names (name) values ('first')"),
      calls: { a: add('ann'), b: add('bob'), c: () => rows('insert into tiny default values') },
      ...exhaustively,
    })
    expect(await readUnrelated()).toEqual(before)
    expect(await rows('select id from tiny')).toEqual([{ id: 1 }])
  })

  it('cancels, rolls back and releases what stuck calls leave behind', async () => {
    const hang = async (): Promise<void> => {
      const client = await pool.connect()
      await client.query(`select pg_advisory_lock(1); begin; ${bump(1)}`)
      await new Promise(() => {})
    }
    await expect(checkRaces({ setup: reset, calls: { a: hang, b: () => transact(bump(1)) } })).rejects.toThrow('a and b did not finish')
    expect(await rows(read)).toEqual([{ n: 0 }])
    expect(pool.idleCount).toBe(pool.totalCount)
  })

  it('does not let the timeout of a pool fire while the server is slow to connect', () =>
    expectNoTimeout(server.url, (connectionString) => {
      const own = new pg.Pool({ connectionString, connectionTimeoutMillis: shortTimeoutMs })
      return own.query('select 1').finally(() => own.end())
    }))

  it('does not let the timeout of Knex fire while the server is slow to connect', () =>
    expectNoTimeout(server.url, (connection) => {
      const db = knex({ client: 'pg', connection, acquireConnectionTimeout: shortTimeoutMs })
      return db.raw('select 1').finally(() => db.destroy())
    }))

  it('lets the timeout of a pool fire if no call can continue', async () => {
    const takeTwo = async (): Promise<unknown> => {
      const own = new pg.Pool({ connectionString: server.url, max: 1, connectionTimeoutMillis: shortTimeoutMs })
      const first = await own.connect()
      await first.query('select 1')
      return own.connect().finally(() => {
        first.release()
        return own.end()
      })
    }
    await checkRaces({
      setup: () => {},
      calls: { a: takeTwo, b: () => {} },
      check: (_, { a }) => expect(String(a)).toMatch(/timeout exceeded when trying to connect/),
      schedules: 1,
    })
  })

  it.each(['pg', 'Knex'])('passes calls that go on after the timeout of a pool of %s', async (library) => {
    const own = new pg.Pool({ connectionString: server.url, max: 1, connectionTimeoutMillis: shortTimeoutMs })
    const db = knex({ client: 'pg', connection: server.url, pool: { min: 0, max: 1 }, acquireConnectionTimeout: shortTimeoutMs })
    const nestInPg = async (): Promise<void> => {
      const client = await own.connect()
      await own.query(read).catch(() => client.query(read))
      client.release()
    }
    const nestInKnex = () => db.transaction((transaction) => db.raw(read).catch(() => transaction.raw(read)))
    const call = () => (library === 'pg' ? nestInPg() : nestInKnex()).catch(() => {})
    const search = checkRaces({ ...twice(call), check: () => true, schedules: 2, accept: ['one-connection'] })
    expect(await search).toMatchObject({ uncontrolled: [] })
    await Promise.all([own.end(), db.destroy()])
  })

  it('passes a call that goes on after the lock timeout of the server', async () => {
    const nest = async (): Promise<void> => {
      const client = await pool.connect()
      await client.query(`begin; ${bump(1)}`)
      await rows(`set local lock_timeout = ${shortTimeoutMs}; ${bump(1)}`).catch(() => client.query('commit'))
      client.release()
    }
    expect(await checkRaces({ setup: reset, calls: { nest }, check: () => true, schedules: 2 })).toMatchObject({ uncontrolled: [] })
  })

  it('reports transactions that exhaust the pool of Knex, and returns their connections', async () => {
    const db = knex({
      client: 'pg',
      connection: server.url,
      pool: { min: 0, max: 2 },
      acquireConnectionTimeout: 3_600_000,
      log: { warn: () => {} },
    })
    const call = () => db.transaction(async () => db('counters').count())
    await expect(checkRaces(twice(call))).rejects.toThrow('deadlock: a and b cannot finish')
    await db.destroy()
  })

  it('names notifications and submittable queries as uncontrolled, and restores the client', async () => {
    const { query } = pg.Client.prototype
    const stream = async (): Promise<void> => {
      const client = await pool.connect()
      await new Promise((resolve) => client.query(new pg.Query(read)).on('end', resolve))
      client.release()
    }
    const { uncontrolled } = await checkRaces({
      setup: reset,
      calls: { a: stream, b: () => rows('listen jobs') },
      accept: ['not-reordered', 'nothing-ran'],
    })
    expect(uncontrolled).toEqual(expect.arrayContaining(['a PostgreSQL cursor or stream', 'PostgreSQL notifications (LISTEN)']))
    expect(pg.Client.prototype.query).toBe(query)
  })

  describe('a change of the schema', () => {
    const create = 'create table if not exists fresh (id serial primary key)'
    const migrateTwice = (...statements: string[]) => ({
      ...twice(async () => {
        for (const statement of statements) await pool.query(statement)
        return 'ready'
      }),
      setup: () => pool.query('drop table if exists fresh, old; drop schema if exists extra; create table old (id serial)'),
    })

    it.each([
      create,
      `${create}; create index if not exists by_id on fresh (id)`,
      `begin; ${create}; commit`,
      'create index if not exists by_id on old (id)',
      'create schema if not exists extra',
    ])('collides with itself in %s', async (statement) => {
      expect((await raceOf(checkRaces(migrateTwice(statement)))).message).toContain('duplicate key')
    })

    it.each([
      [[`select pg_advisory_xact_lock(1); ${create}`]],
      [['alter table old add column if not exists n int', 'insert into old (n) values (1)']],
      [['drop table if exists old']],
      [['create index concurrently if not exists by_id on old (id)']],
    ])('passes in %j', async (statements) => {
      expect((await checkRaces({ ...migrateTwice(...statements), ...exhaustively })).uncontrolled).toEqual([])
    })
  })

  it.each([1, 2])('says whether a pool of %i has excluded orders', async (max) => {
    await pool.end()
    pool = new pg.Pool({ connectionString: server.url, max })
    const { untested } = await checkRaces(
      twice(() =>
        rows(bump(1))
          .then(() => rows(bump(2)))
          .then(() => {}),
      ),
    )
    expect(untested.join().includes('shared one connection to PostgreSQL')).toBe(max === 1)
  })
})
