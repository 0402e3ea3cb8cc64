import mariadb, { type Pool, type PoolConfig, type PoolConnection } from 'mariadb'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { mariadbSkipNote, startTestMariadb } from '../../testing/mariadb.ts'
import { expectNoTimeout, shortTimeoutMs } from '../../testing/slow-proxy.ts'

describe.skipIf(mariadbSkipNote !== '')(`the MySQL protocol${mariadbSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestMariadb>>
  let pool: Pool
  const guarded = { user: 'guarded', password: 'secret' }
  const configure = (options: PoolConfig) => ({
    host: '127.0.0.1',
    port: Number(new URL(server.url).port),
    user: 'root',
    database: 'app',
    ...options,
  })
  const connect = (options: PoolConfig = {}): Pool => (pool = mariadb.createPool(configure({ connectionLimit: 3, ...options })))
  const reset = async (): Promise<void> => {
    for (const text of ['delete from names', 'replace into counters values (1, 0), (2, 0)']) await pool.query(text)
  }
  const twice = (call: () => unknown) => ({ setup: reset, calls: { a: call, b: call } })
  const exhaustively = { separate: true, requireExhaustive: true }
  const lostUpdate = /b +update counters set n = 1 where id = 1/

  async function increment(client: Pick<Pool, 'query' | 'execute'>, method: 'query' | 'execute', lock = ''): Promise<void> {
    const [row] = await client[method](`select n from counters where id = ? ${lock}`, [1])
    await client[method]('update counters set n = ? where id = ?', [row.n + 1, 1])
  }

  async function transact(body: (connection: PoolConnection) => Promise<unknown>): Promise<void> {
    const connection = await pool.getConnection()
    try {
      await connection.beginTransaction()
      await body(connection)
      await connection.commit()
    } finally {
      await connection.release()
    }
  }

  /** Only the second serial order writes `names`, so the search reads that table within a step. */
  function writeInOneOrder() {
    const a = () => transact((connection) => increment(connection, 'query', 'for update'))
    const b = () =>
      transact(async (connection) => {
        const [row] = await connection.query('select n from counters where id = 1 for update')
        if (row.n === 0) await connection.query("insert into names (name) values ('first')")
      })
    return { setup: reset, calls: { a, b }, schedules: 10 }
  }

  beforeAll(async () => {
    server = await startTestMariadb(
      'create table counters (id int primary key, n int); create table names (id int auto_increment primary key, name text)',
    )
    await connect({ multipleStatements: true }).query(
      "create user guarded@'127.0.0.1' identified by 'secret'; grant all on *.* to guarded@'127.0.0.1'",
    )
    await pool.end()
  })
  afterEach(async () => {
    vi.unstubAllEnvs()
    expect(pool.activeConnections()).toBe(0)
    expect(await pool.execute('select n from counters where id = ? for update nowait', [2])).toHaveLength(1)
    await pool.end()
  })
  afterAll(() => server?.stop())

  it.each<['query' | 'execute', PoolConfig]>([
    ['query', {}],
    ['execute', {}],
    ['execute', { keepEof: true } as PoolConfig],
    ['execute', guarded],
  ])('tells a transaction from one that locks its row, with %s and %o', async (method, options) => {
    connect(options)
    await reset()
    const error = await checkRaces(twice(() => transact((connection) => increment(connection, method)))).catch((thrown) => thrown)
    expect(error.message).toMatch(/select n from counters where id = 1.*\[ \{ n: 0 \} \].*mysql\.servers\.test\.ts:\d+/)
    expect(error.message).toMatch(lostUpdate)
    const fixed = twice(() => transact((connection) => increment(connection, method, 'for update')))
    expect(await checkRaces({ ...fixed, ...exhaustively })).toMatchObject({ uncontrolled: [] })
  })

  it('opens a connection of its own with MYSQL_PWD', async () => {
    vi.stubEnv('MYSQL_PWD', guarded.password)
    connect({ ...guarded, connectionLimit: 1 })
    expect((await checkRaces({ ...writeInOneOrder(), accept: ['one-connection'] })).uncontrolled).toEqual([])
  })

  it("gives the server's reason if MYSQL_PWD is wrong", async () => {
    vi.stubEnv('MYSQL_PWD', 'wrong')
    connect(guarded)
    const { warnings } = await checkRaces({ setup: reset, calls: { a: () => increment(pool, 'query') } })
    expect(warnings).toEqual([expect.stringMatching(/check MYSQL_PWD.*Access denied for user 'guarded'/)])
  })

  it.each(['', 'for update'])('ends a search that borrows connections at SERIALIZABLE, with reads such as select %s', async (lock) => {
    connect({ ...guarded, connectionLimit: 2, initSql: 'set session transaction isolation level serializable' })
    const call = (): Promise<void> =>
      transact((connection) => increment(connection, 'query', lock)).catch((error) =>
        error.code === 'ER_LOCK_DEADLOCK' ? call() : Promise.reject(error),
      )
    await expect(checkRaces({ ...twice(call), schedules: 30 })).rejects.toThrow(/not-reordered.*set MYSQL_PWD/s)
  })

  it.each([{}, guarded])('follows calls that open and close their own connections, as %o', async (user) => {
    connect()
    const call = async (): Promise<void> => {
      const own = await mariadb.createConnection(configure(user))
      await increment(own, 'execute').finally(() => own.end())
    }
    await expect(checkRaces(twice(call))).rejects.toThrow(lostUpdate)
  })

  it('does not let the connection timeout fire while the greeting is late', async () => {
    connect()
    await reset()
    await expectNoTimeout(server.url, async (url) => {
      const own = await mariadb.createConnection(configure({ port: Number(new URL(url).port), connectTimeout: shortTimeoutMs }))
      await own.query('select 1').finally(() => own.end())
    })
  })

  it('sees the writes of statements that were prepared before the search', async () => {
    connect({ connectionLimit: 1 })
    await reset()
    await increment(pool, 'execute')
    await expect(checkRaces(twice(() => increment(pool, 'execute')))).rejects.toThrow(/table counters[\s\S]*prepared before the search/)
  })

  it('takes the Unix sockets from before and during the search for one server', async () => {
    const [{ socketPath }] = await connect().query('select @@socket as socketPath')
    await pool.end()
    connect({ socketPath, minimumIdle: 1 })
    await reset()
    // The search cannot log in through such a socket, and so borrows connections.
    await checkRaces({ ...twice(() => transact((one) => increment(one, 'query', 'for update'))), schedules: 20, accept: ['not-reordered'] })
  })

  it('finds a deadlock', async () => {
    connect()
    const bump = (ids: number[]) => () =>
      transact(async (connection) => {
        for (const id of ids) await connection.execute('update counters set n = n + 1 where id = ?', [id])
      })
    const error = await checkRaces({ setup: reset, calls: { a: bump([1, 2]), b: bump([2, 1]) } }).catch((thrown) => thrown)
    expect(error.cause).toMatchObject({ errno: 1213 })
  })

  it('accepts generated IDs and batches', async () => {
    connect()
    const add = async () => Number((await pool.execute('insert into names (name) values (?)', ['ann'])).insertId)
    const addTwo = async () => void (await pool.batch('insert into names (name) values (?)', [['bob'], ['cy']]))
    await checkRaces({ setup: reset, calls: { add, addTwo }, ...exhaustively })
  })

  it('spares a call that waits for the connection of one that crashes', async () => {
    connect({ connectionLimit: 1 })
    const set = (id: number) => async () => {
      for (const n of [1, 2]) await pool.query('update counters set n = ? where id = ?', [n, id])
    }
    await checkRaces({ setup: reset, calls: { a: set(1), b: set(2) }, faults: { crash: true }, schedules: 60 })
  })

  it('names a transaction whose snapshot a borrowed query can move', async () => {
    connect({ ...guarded, connectionLimit: 1 })
    await expect(checkRaces(writeInOneOrder())).rejects.toThrow(/not-reordered.*MYSQL_PWD/s)
  })

  it.each(['crash', 'lostReply'])('tells a write from an idempotent one with the fault %s', async (kind) => {
    connect()
    const add = (condition: string) => async () => {
      await transact((connection) => connection.execute(`update counters set n = n + 1 where id = ? and ${condition}`, [1]))
      await pool.query('update counters set n = 1 where id = 2')
    }
    const options = { setup: reset, faults: { [kind]: true } }
    await expect(checkRaces({ ...options, calls: { a: add('true') } })).rejects.toThrow(/crashes before|loses the reply/)
    await checkRaces({ ...options, calls: { a: add('n = 0') } })
  })
})
