import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { findProgram, findUnprivilegedUser } from '../../io/programs.ts'
import type { StepResult } from '../operation-result.ts'
import { type DatabaseServer, ServerSandbox } from '../server-sandbox.ts'
import type { SqlSessions } from '../sql/sql-sessions.ts'
import { connect, connectTo, postgresPrograms, postgresRemedy, startPostgres } from './postgres-server.ts'
import { PostgresSessions } from './postgres-sessions.ts'
import { parsePostgresUrl } from './postgres-url.ts'

const programs = postgresPrograms()

describe.skipIf(programs === null)(`sessions of PostgreSQL${programs === null ? ` (skipped: ${postgresRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  let server: DatabaseServer
  let sessions: SqlSessions

  beforeAll(async () => {
    sandbox = new ServerSandbox('postgres-test')
    server = await startPostgres(sandbox, programs as NonNullable<typeof programs>)
    sessions = await PostgresSessions.start(() => connectTo(server.port))
    await sessions.run('setup', "create table t (k text primary key, v int); insert into t values ('x', 0), ('y', 0)")
  })

  afterAll(async () => {
    await sessions.close()
    await sandbox.close()
  })

  const run = (actor: string, statement: string): Promise<StepResult> => sessions.run(actor, statement)

  it('use TLS as libpq does for each sslmode', async ({ skip }) => {
    skip(findProgram('openssl') === null, "install Debian's package openssl")
    onTestFinished(() => void vi.unstubAllEnvs())
    const isEncrypted = async (query: string): Promise<boolean> => {
      const client = await connect(parsePostgresUrl(`postgres://postgres@127.0.0.1:${server.port}/postgres?${query}`).config)
      const { rows } = await client.query('select ssl from pg_stat_ssl where pid = pg_backend_pid()').finally(() => client.end())
      return rows[0].ssl
    }
    vi.stubEnv('HOME', sandbox.folder)
    vi.stubEnv('PGSSLMODE', 'require')
    await expect(isEncrypted('')).rejects.toThrow('does not support SSL')
    expect(await isEncrypted('sslmode=prefer')).toBe(false)

    const folder = String((await sessions.query('show data_directory'))[0]?.[0])
    const request =
      'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -subj /CN=localhost -keyout server.key -out server.crt'
    execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'ignore', ...findUnprivilegedUser('postgres') })
    await run('admin', 'alter system set ssl = on')
    await run('admin', 'select pg_reload_conf()')
    await expect.poll(() => isEncrypted('sslmode=prefer'), { timeout: 60_000 }).toBe(true)

    const root = `sslrootcert=${join(folder, 'server.crt')}`
    for (const query of ['sslmode=disable', 'sslmode=allow']) expect(await isEncrypted(query), query).toBe(false)
    for (const query of ['', 'sslmode=require', `sslmode=verify-ca&${root}`, `sslmode=verify-full&${root}&host=localhost`])
      expect(await isEncrypted(query), query).toBe(true)
    await expect(isEncrypted('sslmode=verify-ca')).rejects.toThrow('set sslrootcert')
    await expect(isEncrypted(`sslmode=verify-full&${root}`)).rejects.toThrow('does not match')
  })

  it('report the rows or the error code of a statement', async () => {
    expect(await run('A', 'select 1, 2')).toEqual({ outcome: { kind: 'ok', value: [[1, 2]] }, completed: [] })
    expect((await run('A', 'select from')).outcome).toMatchObject({ kind: 'error', code: '42601', definite: true })
  })

  it('report the blocking actor, and the completion after it commits', async () => {
    await run('A', 'begin')
    await run('B', 'begin')
    await run('A', "update t set v = 1 where k = 'x'")
    expect((await run('B', "update t set v = 2 where k = 'x'")).outcome).toEqual({ kind: 'blocked', on: 'A (transactionid)' })
    const { outcome, completed } = await run('A', 'commit')
    expect(outcome.kind).toBe('ok')
    expect(completed).toEqual([{ actor: 'B', outcome: { kind: 'ok', value: [] } }])
    await run('B', 'rollback')
  })

  it('report a deadlock error for exactly one transaction', async () => {
    for (const actor of ['A', 'B']) await run(actor, 'begin')
    await run('A', "update t set v = 1 where k = 'x'")
    await run('B', "update t set v = 1 where k = 'y'")
    expect((await run('A', "update t set v = 1 where k = 'y'")).outcome.kind).toBe('blocked')
    const { outcome, completed } = await run('B', "update t set v = 1 where k = 'x'")
    const codes = [outcome, ...completed.map((one) => one.outcome)].map((one) => (one.kind === 'error' ? one.code : one.kind))
    expect(codes.sort()).toEqual(['40P01', 'ok'])
    for (const actor of ['A', 'B']) await run(actor, 'rollback')
  })
})
