/** Replays on a user's PostgreSQL, directly and through PgBouncer. The user has tables with the same names as ours. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from 'pg'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { findProgram, findUnprivilegedUser } from '../../../io/programs.ts'
import { postgresScratchSchema } from '../../../servers/postgres/postgres-scratch-schema.ts'
import { connect, connectTo, postgresPrograms, postgresRemedy, startPostgres } from '../../../servers/postgres/postgres-server.ts'
import { requireInstalled } from '../../../servers/require-installed.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { SqlTransactions } from '../../replay/sql/sql-transactions.ts'
import { replayOnUrl, transactionTraces } from '../testing/user-servers.ts'

const programs = postgresPrograms()
const pgbouncer = findProgram('pgbouncer', ['/usr/sbin'])
const { lostUpdate, dirtyWrite, deadlock, lockTimeout } = transactionTraces()
const poolSize = 5

describe.skipIf(programs === null)(`a user's PostgreSQL${programs === null ? ` (skipped: ${postgresRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  let port = 0
  let admin: Client
  const urlOf = (at: number, database = 'postgres', user = 'postgres'): string => `postgres://${user}@127.0.0.1:${at}/${database}`
  const query = async (text: string): Promise<unknown[]> => (await admin.query({ text, rowMode: 'array' })).rows.flat()
  const scratchSchemas = (): Promise<unknown[]> => query("select nspname from pg_namespace where nspname like 'counterpoint%'")

  beforeAll(async () => {
    sandbox = new ServerSandbox('postgres-target-test')
    port = (await startPostgres(sandbox, requireInstalled(programs, postgresRemedy))).port
    admin = await connectTo(port)
    await admin.query('create table item as select 7 as n; create table rows_p as select 8 as n')
  })
  afterEach(async () => {
    expect(await query('select n from public.item union all select n from public.rows_p order by n')).toEqual([7, 8])
    expect(await scratchSchemas()).toEqual([])
  })
  afterAll(async () => {
    await admin?.end()
    await sandbox?.close()
  })

  async function expectUsualVerdicts(url: string): Promise<void> {
    expect(await replayOnUrl('postgres', lostUpdate, { url, runs: 3 })).toMatch(/^reproduced: /)
    expect(await replayOnUrl('postgres', lostUpdate, { url, level: 'repeatable read' })).toMatch(/^prevented: .*error 40001/)
    expect(await replayOnUrl('postgres', dirtyWrite, { url, runs: 3 })).toMatch(/^prevented: T2: write x := 2: waits for T1 /)
    expect(await replayOnUrl('postgres', deadlock, { url })).toMatch(/^reproduced: deadlock: /)
    expect(await replayOnUrl('postgres', lockTimeout, { url })).toMatch(/^prevented: T2: commit: error 25P02/)
  }

  it("gives the usual verdicts whatever the role's defaults are", async () => {
    await admin.query(`create role strict login; grant create on database postgres to strict;
      alter role strict set default_transaction_isolation = serializable; alter role strict set search_path = '';
      alter role strict set track_activities = off`)
    await expectUsualVerdicts(urlOf(port, 'postgres', 'strict'))
  })

  it('is inconclusive if the server ends a connection', async () => {
    const afterStep = (): Promise<unknown> => query("select pg_terminate_backend(pid) from pg_stat_activity where state like 'idle in %'")
    expect(await replayOnUrl('postgres', lostUpdate, { url: urlOf(port), afterStep })).toMatch(/^inconclusive: /)
  })

  it('does not publish its tables to logical replication', async () => {
    await admin.query('create publication everything for all tables')
    const published = new Set<unknown>()
    const afterStep = async (): Promise<void> => {
      for (const schema of await query('select schemaname from pg_publication_tables')) published.add(schema)
    }
    await replayOnUrl('postgres', lostUpdate, { url: urlOf(port), afterStep })
    await admin.query('drop publication everything')
    expect([...published]).toEqual(['public'])
  })

  it('does not drop a schema that already existed', async () => {
    const adapter = new SqlTransactions(await postgresScratchSchema(() => connectTo(port), 'public'), 'read committed')
    await expect(adapter.setup()).rejects.toThrow('already exists')
    await adapter.teardown()
  })

  it("does not drop a user's view of its tables, and names the schema that remains", async () => {
    const afterStep = async (): Promise<unknown> =>
      query(`create or replace view mine as select k from ${(await scratchSchemas())[0]}.item`)
    await expect(replayOnUrl('postgres', lostUpdate, { url: urlOf(port), afterStep })).rejects.toThrow(
      /could not remove the objects of this run \(schema counterpoint_\w+\)/,
    )
    expect(await query('select k from mine order by k')).toEqual(['x', 'y'])
    await admin.query(`drop schema ${(await scratchSchemas())[0]} cascade`)
  })

  describe.skipIf(pgbouncer === null)(
    `behind PgBouncer${pgbouncer === null ? " (skipped: install Debian's package pgbouncer)" : ''}`,
    () => {
      let poolPort = 0
      beforeAll(async () => {
        poolPort = await sandbox.freePort()
        const server = `host=127.0.0.1 port=${port} dbname=postgres user=postgres`
        const settings = [
          '[databases]',
          ...['transaction', 'session', 'statement'].map((mode) => `${mode} = ${server} pool_mode=${mode} pool_size=${poolSize}`),
          `small = ${server} pool_mode=transaction pool_size=2`,
          '[pgbouncer]',
          ...['listen_addr=127.0.0.1', `listen_port=${poolPort}`, 'unix_socket_dir=', 'auth_type=any', 'server_round_robin=1'],
        ]
        const file = join(sandbox.folder, 'pgbouncer.ini')
        writeFileSync(file, settings.join('\n'), { mode: 0o644 })
        const isReady = async (): Promise<boolean> => (await inspectPool('transaction')).length > 0
        await sandbox.start({ name: 'pgbouncer', command: pgbouncer ?? '', args: [file], owner: findUnprivilegedUser(), isReady })
      })

      /** Returns the session-level settings of every pooled connection. It opens enough transactions to occupy the whole pool. */
      async function inspectPool(mode: string): Promise<readonly unknown[]> {
        const clients: Client[] = []
        const found: unknown[] = []
        while (clients.length < poolSize) {
          const client = await connect({ connectionString: urlOf(poolPort, mode) })
          clients.push(client)
          await client.query('begin')
          found.push((await client.query("select name from pg_settings where source = 'session'")).rows)
        }
        for (const client of clients) await client.query('rollback').then(() => client.end())
        return found
      }

      it.each(['transaction', 'session'])('gives the usual verdicts in %s mode, and leaves no settings behind', async (mode) => {
        await expectUsualVerdicts(urlOf(poolPort, mode))
        expect(await inspectPool(mode)).toEqual(Array(poolSize).fill([]))
      })

      it('gives the usual verdicts while other clients use the pool', async () => {
        const url = urlOf(poolPort, 'transaction')
        let isBusy = true
        const others = [1, 2].map(async () => {
          const client = await connect({ connectionString: url })
          while (isBusy) expect((await client.query('select n, pg_sleep(0.002) from item')).rows[0].n).toBe(7)
          await client.end()
        })
        await expectUsualVerdicts(url).finally(() => {
          isBusy = false
        })
        await Promise.all(others)
      })

      it('refuses statement mode', async () => {
        await expect(replayOnUrl('postgres', lostUpdate, { url: urlOf(poolPort, 'statement') })).rejects.toThrow(
          /cannot start a transaction: .*statement pooling mode; connect directly/,
        )
      })

      it('is inconclusive if the pool is too small', async () => {
        expect(await replayOnUrl('postgres', lostUpdate, { url: urlOf(poolPort, 'small') })).toMatch(
          /^inconclusive: .*the pool needs a free/,
        )
      })
    },
  )
})
