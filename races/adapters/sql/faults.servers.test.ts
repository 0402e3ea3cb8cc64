import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { checkRaces } from '../../../api/races.ts'
import { postgresSkipNote, startTestPostgres } from '../../testing/postgres.ts'
import type { TestServer } from '../../testing/twin.ts'

describe.skipIf(postgresSkipNote !== '')(`faults in SQL${postgresSkipNote}`, () => {
  let server: TestServer
  let primary: pg.Pool
  let replica: pg.Pool
  const setup = () => primary.query('delete from events')
  const add = (id: number): string => `insert into events values (${id})`
  const count = async (on: pg.Pool | pg.PoolClient, condition = 'true'): Promise<number> =>
    (await on.query(`select from events where ${condition}`)).rows.length

  /** Runs statements on one connection, and undoes nothing if one fails. */
  async function runAll(...statements: string[]): Promise<void> {
    const client = await primary.connect()
    try {
      for (const statement of statements) await client.query(statement)
    } finally {
      client.release()
    }
  }

  beforeAll(async () => {
    server = await startTestPostgres('create table events (id int)')
    primary = new pg.Pool({ connectionString: server.url })
    replica = new pg.Pool({ connectionString: server.url, options: '-c default_transaction_read_only=on' })
  })
  afterAll(async () => {
    await Promise.all([primary?.end(), replica?.end()])
    await server?.stop()
  })

  it('ends the transaction and the locks of a crashed attempt, also if another call gets its connection', async () => {
    const search = (...statements: string[]) =>
      checkRaces({
        setup,
        calls: { a: () => runAll(...statements), b: () => runAll(add(3)) },
        faults: { crash: /values \(2\)/ },
        schedules: 60,
      })
    await expect(search(add(1), add(2))).rejects.toThrow('crashes before insert into events values (2)')
    await search('select pg_advisory_lock(1)', 'begin', add(1), add(2), 'commit', 'select pg_advisory_unlock(1)')
  })

  it('loses the reply to a commit, but none within a transaction', async () => {
    const search = (insert: string) =>
      checkRaces({ setup, calls: { a: () => runAll('begin', insert, 'commit') }, faults: { lostReply: true } })
    await expect(search(add(1))).rejects.toThrow('loses the reply')
    expect(await search('insert into events select 1 except table events')).toMatchObject({ exhausted: true })
  })

  describe('with a replica that lags', () => {
    const search = (read: () => Promise<unknown>) =>
      checkRaces({ setup, calls: { a: () => runAll(add(1), add(2), add(3)).then(read) }, faults: { replicaLag: true } })

    it('tries the state before each commit, and says which one a read saw', async () => {
      const seen = new Set<number>()
      await search(async () => void seen.add(await count(replica)))
      expect([...seen].sort()).toEqual([0, 1, 2, 3])
      await expect(search(async () => (await count(replica)) === 1)).rejects.toThrow("before a's insert into events values (2)")
    })

    it('gives a whole transaction the earlier state', async () => {
      const read = async (): Promise<number> => {
        const client = await replica.connect()
        await client.query('begin')
        return count(client).finally(() => client.query('commit').then(() => client.release()))
      }
      await expect(search(read)).rejects.toThrow('replica')
    })

    it('passes a call that waits until the replica has caught up', async () => {
      const read = async (): Promise<number> => ((await count(replica, 'id = 3')) === 1 ? count(replica) : read())
      expect(await search(read)).toMatchObject({ exhausted: true })
    })

    it('lets the lag outlast a read that it does not affect', async () => {
      await expect(search(() => count(replica, 'id = 0').then(() => count(replica)))).rejects.toThrow('replica')
    })
  })
})
