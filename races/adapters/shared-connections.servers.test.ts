import fc from 'fast-check'
import knex from 'knex'
import pg from 'pg'
import postgres from 'postgres'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { defineSystem } from '../../api/drivers.ts'
import { linearizable } from '../../api/fast-check.ts'
import { checkRaces } from '../../api/races.ts'
import { counter } from '../../properties/index.ts'
import { raceOf } from '../testing/outcomes.ts'
import { postgresSkipNote, startTestPostgres } from '../testing/postgres.ts'

type Query = (text: string) => Promise<readonly Record<string, number>[]>
type Transact = <T>(body: (query: Query) => Promise<T>) => Promise<T>

describe.skipIf(postgresSkipNote !== '')(`transactions on one connection${postgresSkipNote}`, () => {
  let server: Awaited<ReturnType<typeof startTestPostgres>>
  beforeAll(async () => {
    server = await startTestPostgres('create table hits (n int); insert into hits values (0); create table kv (k text primary key, v int)')
  })
  afterAll(() => server?.stop())

  function createPool(max: number) {
    const pool = new pg.Pool({ connectionString: server.url, max })
    onTestFinished(() => pool.end())
    return pool
  }
  const clients: Record<string, (max: number) => Transact> = {
    pg(max) {
      const pool = createPool(max)
      return async (body) => {
        const client = await pool.connect()
        await client.query('begin')
        return body(async (text) => (await client.query(text)).rows).finally(() => client.query('commit').finally(() => client.release()))
      }
    },
    knex(max) {
      const db = knex({ client: 'pg', connection: server.url, pool: { min: 0, max } })
      onTestFinished(() => db.destroy())
      return (body) => db.transaction((tx) => body(async (text) => (await tx.raw(text)).rows))
    },
    'postgres.js'(max) {
      const sql = postgres(server.url, { max })
      onTestFinished(() => sql.end())
      return (body) => sql.begin((tx) => body((text) => tx.unsafe(text))) as never
    },
  }
  async function increment(query: Query) {
    const next = Number((await query('select n from hits'))[0]?.['n']) + 1
    await query(`update hits set n = ${next}`)
    return next
  }
  const reset = (transact: Transact) => transact((query) => query('update hits set n = 0'))
  const search = (transact: Transact, call = () => transact(increment)) =>
    checkRaces({ setup: () => reset(transact), calls: { a: call, b: call } })

  it.each(Object.entries(clients))('are a gap in a pool of %s, and a race in a larger one', async (_, connect) => {
    await expect(search(connect(1))).rejects.toThrow('the gap one-connection')
    await raceOf(search(connect(2)))
  })

  it.each(Object.entries(clients))('are no gap with %s if the application makes them wait', async (_, connect) => {
    const transact = connect(5)
    let tail: Promise<unknown> = Promise.resolve()
    await search(transact, () => {
      tail = tail.then(() => transact(increment))
      return tail as Promise<number>
    })
  })

  it('are a gap of a fast-check property', async () => {
    const transact = (clients['pg'] as (max: number) => Transact)(1)
    const system = () => reset(transact).then(() => ({ increment: () => transact(increment) }))
    const property = linearizable(counter, { commands: { increment: fc.constant(null) }, system })
    const { errorInstance } = await fc.check(property, { seed: 1, numRuns: 10, endOnFailure: true })
    expect(String(errorInstance)).toContain('the gap one-connection')
  })

  it('are a gap of a system', async () => {
    const pool = createPool(1)
    const end = (sql: string) => (tx: pg.PoolClient) => tx.query(sql).finally(() => tx.release())
    const system = defineSystem<void, pg.PoolClient>({
      model: 'transactions',
      guarantee: 'serializable',
      start: () => pool.query('delete from kv').then(() => {}),
      begin: () => pool.connect().then((tx) => tx.query('begin').then(() => tx)),
      read: async (tx, key) => (await tx.query('select v from kv where k = $1', [key])).rows[0]?.v,
      write: (tx, key, value) => tx.query('insert into kv values ($1, $2) on conflict (k) do update set v = $2', [key, value]),
      commit: end('commit'),
      rollback: end('rollback'),
    })
    expect(await system.check({ only: 'lost-update' })).toMatchObject({ verdict: 'inconclusive', gaps: [{ name: 'one-connection' }] })
  })
})
