import { execFileSync } from 'node:child_process'
import { appendFileSync, chownSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import pg from 'pg'
import postgres from 'postgres'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'

describe.skipIf(postgresSkipNote !== '')(`the PostgreSQL protocol${postgresSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestPostgres>>
  let admin: pg.Pool
  let sql: postgres.Sql
  const guarded = { user: 'guarded', password: 'secret' }
  const connect = (options: postgres.Options<Record<string, never>> = {}): postgres.Sql => (sql = postgres(server.url, options))
  const reset = async (): Promise<void> => {
    await sql`delete from names; delete from counters; insert into counters values (1, 0), (2, 0)`.simple()
  }
  const twice = (call: () => unknown) => ({ setup: reset, calls: { a: call, b: call } })
  const exhaustively = { separate: true, requireExhaustive: true }
  const lostUpdate = /b +update counters set n = 1 where id = 1/

  async function increment(client: postgres.Sql | postgres.TransactionSql, lock = client``): Promise<void> {
    const [row] = await client`select n from counters where id = ${1} ${lock}`
    await client`update counters set n = ${row?.n + 1} where id = ${1}`
  }
  const incrementLocked = (): Promise<void> => sql.begin((tx) => increment(tx, tx`for update`))

  async function tellFromFix(): Promise<void> {
    await expect(checkRaces(twice(() => sql.begin((tx) => increment(tx))))).rejects.toThrow(lostUpdate)
    expect(await checkRaces({ ...twice(incrementLocked), ...exhaustively })).toMatchObject({ uncontrolled: [] })
  }

  beforeAll(async () => {
    server = await startTestPostgres(
      'create table counters (id int primary key, n int); create table names (id serial primary key, name text)',
    )
    admin = new pg.Pool({ connectionString: server.url })
    await admin.query("create role guarded superuser login password 'secret'; create role plain superuser login password 'secret'")
    const folder: string = (await admin.query('show data_directory')).rows[0].data_directory
    const [rules, key, certificate] = ['pg_hba.conf', 'server.key', 'server.crt'].map((name) => join(folder, name)) as [
      string,
      string,
      string,
    ]
    writeFileSync(rules, `host all guarded 127.0.0.1/32 scram-sha-256\nhost all plain 127.0.0.1/32 password\n${readFileSync(rules)}`)
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=localhost'.split(' ')
    execFileSync('openssl', [...request, '-keyout', key, '-out', certificate], { stdio: 'ignore' })
    chownSync(key, statSync(folder).uid, statSync(folder).gid)
    appendFileSync(join(folder, 'postgresql.conf'), 'ssl = on\n')
    await admin.query('select pg_reload_conf()')
    await vi.waitUntil(async () => (await admin.query('show ssl')).rows[0].ssl === 'on', 30_000)
  })
  afterEach(async () => {
    vi.unstubAllEnvs()
    expect((await admin.query("select query from pg_stat_activity where state like 'idle in%' or wait_event_type = 'Lock'")).rows).toEqual(
      [],
    )
    expect(await sql`select ${1}::int as one`).toEqual([{ one: 1 }])
    await sql.end()
  })
  afterAll(async () => {
    await admin?.end()
    await server?.stop()
  })

  it.each([true, false])('reports parameters, results and source lines, and replays, with prepare: %s', async (prepare) => {
    connect({ prepare })
    await reset()
    await Promise.all([increment(sql), increment(sql)])
    const options = twice(() => increment(sql))
    const error = await checkRaces(options).catch((thrown) => thrown)
    expect(error.message).toMatch(/select n from counters where id = 1.*\[ \{ n: 0 \} \].*postgres\.servers\.test\.ts:\d+/)
    expect(error.message).toMatch(lostUpdate)
    await sql.end()
    connect({ prepare })
    await expect(checkRaces({ ...options, replay: error.replay })).rejects.toThrow(lostUpdate)
  })

  it('tells a transaction from one that locks its row', async () => {
    connect()
    await tellFromFix()
  })

  it('works over TLS', async () => {
    connect({ ssl: 'require' })
    await tellFromFix()
  })

  it('borrows connections if the server requires a password', async () => {
    connect(guarded)
    await tellFromFix()
  })

  it.each([
    ['read committed', undefined, []],
    ['serializable', undefined, [expect.stringContaining('PGPASSWORD')]],
    ['serializable', guarded.password, []],
  ])('names a transaction that a borrowed query disturbs, at %s and with PGPASSWORD %s', async (level, password, uncontrolled) => {
    vi.stubEnv('PGPASSWORD', password)
    connect({ ...guarded, max: 1 })
    // Only the second serial order writes this table, so the search reads it within a step.
    const b = () =>
      sql.begin(`isolation level ${level}`, async (tx) => {
        if ((await tx`select from counters where n = 1`).length === 0) await tx`insert into names (name) values ('first')`
      })
    expect(
      await checkRaces({ setup: reset, calls: { a: incrementLocked, b }, schedules: 10, accept: ['not-reordered', 'one-connection'] }),
    ).toMatchObject({ uncontrolled })
  })

  it.each([
    ['guarded', 'wrong', 'password authentication failed for user "guarded"'],
    ['plain', 'secret', 'asks for the password without SCRAM'],
  ])('says why it cannot log in as %s with PGPASSWORD %s', async (user, password, reason) => {
    vi.stubEnv('PGPASSWORD', password)
    connect({ ...guarded, user })
    expect((await checkRaces({ setup: reset, calls: { a: incrementLocked } })).warnings).toEqual([expect.stringContaining(reason)])
  })

  it('logs in over TLS with the startup parameters of the application', async () => {
    vi.stubEnv('PGPASSWORD', guarded.password)
    connect({ ...guarded, max: 1, ssl: 'require', connection: { application_name: 'a shop\\' } })
    const count = "select count(*)::int as n from pg_stat_activity join pg_stat_ssl using (pid) where ssl and application_name = 'a shop\\'"
    let connections = 0
    const check = async () => {
      connections = (await admin.query(count)).rows[0].n
    }
    expect((await checkRaces({ setup: reset, calls: { a: incrementLocked }, check })).warnings).toEqual([])
    expect(connections).toBe(2)
  })

  it('keeps a connection if it has no password and the application closes all of its own', async () => {
    connect()
    const call = async (): Promise<void> => {
      const own = postgres(server.url, guarded)
      await increment(own).finally(() => own.end())
    }
    const setup = () => admin.query('update counters set n = 0')
    await reset()
    await sql.end()
    await expect(checkRaces({ setup, calls: { a: call, b: call } })).rejects.toThrow(lostUpdate)
    await expect.poll(async () => (await admin.query("select from pg_stat_activity where usename = 'guarded'")).rowCount).toBe(0)
    connect()
  })

  it.each([{}, guarded])('finds a deadlock, as %o', async (user) => {
    connect(user)
    const bump = (ids: number[]) => () =>
      sql.begin(async (tx) => {
        for (const id of ids) await tx`update counters set n = n + 1 where id = ${id}`
      })
    const error = await checkRaces({ setup: reset, calls: { a: bump([1, 2]), b: bump([2, 1]) } }).catch((thrown) => thrown)
    expect(error.cause).toMatchObject({ code: '40P01', message: 'deadlock detected' })
  })

  it('finds a race within one statement, and accepts generated IDs', async () => {
    connect()
    const addOnce = () => sql`insert into names (name) select ${'ann'} where not exists (select from names)`.then(() => {})
    await expect(checkRaces(twice(addOnce))).rejects.toThrow('commits that statement')
    await checkRaces({ ...twice(async () => [...(await sql`insert into names (name) values (${'ann'}) returning id`)]), ...exhaustively })
  })

  it('schedules requests that are pipelined on one connection', async () => {
    connect({ max: 1 })
    await expect(checkRaces(twice(() => increment(sql)))).rejects.toThrow(/update counters set n = 1/)
    const bumpBoth = async () => void (await Promise.all([1, 2].map((id) => sql`update counters set n = n + 1 where id = ${id}`)))
    expect(await checkRaces(twice(bumpBoth))).toMatchObject({
      notes: expect.arrayContaining([expect.stringContaining('Pipelined SQL statements')]),
    })
    expect(await checkRaces({ ...twice(bumpBoth), separate: true })).toMatchObject({ exhausted: true, uncontrolled: [] })
  })

  it('waits for a lock that a client of pg holds', async () => {
    connect()
    const b = async (): Promise<void> => {
      const client = await admin.connect()
      for (const text of ['begin', 'update counters set n = n + 1 where id = 1', 'commit']) await client.query(text)
      client.release()
    }
    await checkRaces({ setup: reset, calls: { a: incrementLocked, b }, ...exhaustively })
  })

  it('passes on the errors of preparations and statements', async () => {
    connect()
    const fail = () => Promise.all([sql`select ${'a'} from missing`, sql`select 1 / ${0}`].map((query) => query.catch(({ code }) => code)))
    await checkRaces({ ...twice(fail), check: (_, { a }) => expect(a).toEqual(['42P01', '22012']), ...exhaustively })
  })

  it('names cursors and COPY as uncontrolled', async () => {
    connect()
    const call = async (): Promise<void> => {
      for await (const rows of sql`select id from counters where id > ${0}`.cursor(1)) expect(rows).toHaveLength(1)
      await pipeline(Readable.from(['ann\n']), await sql`copy names (name) from stdin`.writable())
    }
    const { uncontrolled } = await checkRaces({
      ...twice(call),
      check: async () => (await sql`select from names`).length === 2,
      schedules: 5,
      accept: ['not-reordered'],
    })
    expect(uncontrolled).toEqual(expect.arrayContaining(['a PostgreSQL cursor or stream', 'a PostgreSQL COPY stream']))
  })

  it.each([
    ['without parameters', () => sql`update counters set n = n + 1 returning id`],
    ['with a parameter', () => sql`update counters set n = n + ${1} returning id`],
  ])('keeps the cursor of a write %s open, while the other call waits for its locks', async (_, write) => {
    connect({ prepare: false })
    const call = async (): Promise<void> => {
      for await (const rows of write().cursor(1)) expect(rows).toHaveLength(1)
    }
    const check = async () => (await sql`select from counters where n = 2`).length === 2
    const { gaps } = await checkRaces({ ...twice(call), check, schedules: 10, accept: ['not-reordered'] })
    expect(gaps).toMatchObject([{ cause: expect.stringContaining('cursor') }])
  })

  it.each(['crash', 'lostReply'])('tells a write from an idempotent one with the fault %s', async (kind) => {
    connect()
    const add = (isIdempotent: boolean) => async () => {
      await sql.begin((tx) => tx`update counters set n = n + 1 where id = ${1} and (n = 0 or ${!isIdempotent})`)
      await sql`update counters set n = ${1} where id = 2`
    }
    const options = { setup: reset, faults: { [kind]: true } }
    await expect(checkRaces({ ...options, calls: { a: add(false) } })).rejects.toThrow(/crashes before|loses the reply/)
    await checkRaces({ ...options, calls: { a: add(true) } })
  })

  it('spares a call that waits for the connection of one that crashes', async () => {
    connect({ max: 1 })
    const set = (id: number) => () => sql.begin(async (tx) => void (await tx`update counters set n = 1 where id = ${id}`))
    await checkRaces({ setup: reset, calls: { a: set(1), b: set(2) }, faults: { crash: true }, schedules: 30 })
  })

  it('rejects the fault crash if a pool pipelines the statements of waiting calls', async () => {
    connect({ max: 1 })
    const set = (id: number) => async () => {
      await sql.begin((tx) => tx`update counters set n = 1 where id = ${id}`)
      await sql`update counters set n = 2 where id = ${id}`
    }
    const search = checkRaces({ setup: reset, calls: { a: set(1), b: set(2) }, faults: { crash: true }, schedules: 60 })
    await expect(search).rejects.toThrow('at least one connection per call')
  })

  it('refuses the statements of an aborted search', async () => {
    connect()
    const controller = new AbortController()
    const call = () =>
      sql.begin(async (tx) => {
        await increment(tx)
        controller.abort(new Error('timed out'))
        await tx`insert into names (name) values ('late')`
      })
    await expect(checkRaces({ ...twice(call), signal: controller.signal })).rejects.toThrow('timed out')
    expect(await sql`select n from counters where n > 0 union all select id from names`).toEqual([])
  })
})
