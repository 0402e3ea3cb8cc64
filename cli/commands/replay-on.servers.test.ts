import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { targetNamed } from '../../api/drivers.ts'
import { runCli } from '../testing/io.ts'

let folder = ''
let lostUpdate = ''
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'counterpoint-replay-on-'))
  lostUpdate = join(folder, 'lost-update.json')
  const constants = ['control=mvcc-read-committed', 'workload=lost-update', 'check=serializable'].flatMap((one) => ['--set', one])
  await runCli(['check', 'transactions', ...constants, '--out', lostUpdate])
})
afterAll(() => rmSync(folder, { recursive: true }))

const refusal = async (...args: string[]): Promise<string> => {
  const { status, stderr } = await runCli(['replay', ...args])
  expect(status).toBe(2)
  return stderr.trim().replace(/^error: /, '')
}

describe('counterpoint replay --on rejects', () => {
  it('an unknown target or level', async () => {
    expect(await refusal(lostUpdate, '--on', 'oracle')).toMatch(/^unknown target "oracle"; expected one of postgres, mariadb, /)
    expect(await refusal(lostUpdate, '--on', 'postgres', '--level', 'snapshot')).toBe(
      'postgres: unknown level "snapshot"; expected one of read committed, read uncommitted, repeatable read, serializable',
    )
  })

  it('a trace of a model that the target does not support', async () => {
    const file = join(folder, 'raft.json')
    await runCli(['check', 'raft', '--bug', 'vote-not-persisted', '--out', file])
    expect(await refusal(file, '--on', 'postgres')).toBe('--on postgres supports only traces of transactions; this is a trace of raft')
  })

  it('--level without --on, an unreachable server, and an unwritable output file', async () => {
    expect(await refusal(lostUpdate, '--level', 'serializable')).toBe('--level requires a real system (--on or --driver); remove --level')
    expect(await refusal(lostUpdate, '--on', 'postgres', '--target', 'postgres://nobody@127.0.0.1:1/none')).toMatch(
      /^--on postgres: .*ECONNREFUSED/,
    )
    expect(await refusal(lostUpdate, '--on', 'postgres', '--out', join(folder, 'none', 'history.edn'))).toContain('create it first')
  })
})

const noRedis = targetNamed('redis-lock').missing()

describe.skipIf(noRedis !== null)(`counterpoint replay --on redis-lock${noRedis === null ? '' : ` (skipped: ${noRedis})`}`, () => {
  it('rejects --keep for a private server', async () => {
    const file = join(folder, 'holders.json')
    await runCli(['check', 'chubby', '--bug', 'no-sequencer-check', '--property', 'ordered', '--out', file])
    expect(await refusal(file, '--on', 'redis-lock', '--keep')).toBe(
      'the data of private redis-lock servers is deleted when they stop; remove --keep',
    )
  })

  it('fits the diagram and its heading in 80 columns', async () => {
    const { stdout } = await runCli(['replay', join(folder, 'holders.json'), '--on', 'redis-lock', '--level', 'Redlock'])
    expect(Math.max(...stdout.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(80)
  })
})

const missing = targetNamed('postgres').missing()

describe.skipIf(missing !== null)(`counterpoint replay --on postgres${missing === null ? '' : ` (skipped: ${missing})`}`, () => {
  it('reproduces a lost update, and saves a client history in which verify finds it too', async () => {
    const history = join(folder, 'history.edn')
    const { status, stdout } = await runCli(['replay', lostUpdate, '--on', 'postgres', '--out', history])
    expect(status).toBe(1)
    const untimed = stdout
      .replace(/PostgreSQL \S+,/, 'PostgreSQL,')
      .replace(/\(\S+ s\)/, '(? s)')
      .replace(folder, 'FOLDER')
    expect(untimed).toMatchInlineSnapshot(`
      "PostgreSQL, read committed · isolated of transactions

                              model  observed
         1  T1: begin         ok     ok
         2  T1: read x        0      0
         3  T1: write x := 1  ok     ok
         4  T2: begin         ok     ok
         5  T2: read x        0      0
         6  T1: commit        ok     ok
         7  T2: write x := 2  ok     ok
         8  T2: commit        ok     ok

      ✗ reproduced: serializable violated: lost-update, G2-item (? s)
        isolated requires: the committed transactions satisfy the isolation level
        serializable
      client history: FOLDER/history.edn
      "
    `)
    const verified = await runCli(['verify', history, '--model', 'rw-register', '--level', 'serializable'])
    expect([verified.status, verified.stdout.includes('lost-update')]).toEqual([1, true])
  })

  it('reports in JSON that repeatable read prevents the lost update', async () => {
    const { status, stdout } = await runCli(['replay', lostUpdate, '--on', 'postgres', '--level', 'repeatable read', '--json'])
    const { steps, ...document } = JSON.parse(stdout)
    expect([status, document]).toMatchObject([0, { verdict: 'prevented', step: 7, kept: null, finding: null }])
    expect(steps.at(-1)).toMatchObject({ step: 7, outcome: { kind: 'error', code: '40001' }, isAllowed: false })
  })

  it('replays --runs times from the initial state, and records the committed state of the server', async () => {
    const record = join(folder, 'record.json')
    const { status, stdout } = await runCli(['replay', lostUpdate, '--on', 'postgres', '--runs', '3', '--record', record])
    expect([status, stdout.includes('\n3 runs: 3 reproduced\n')]).toEqual([1, true])
    const { rows } = JSON.parse(readFileSync(record, 'utf8')).real
    expect(rows.map(({ facts }: { facts?: object }) => facts)).toEqual([
      { 'x: committed': 0, 'y: committed': 0, 'p: committed': null, 'q: committed': null },
      ...[undefined, undefined, undefined, undefined, { 'x: committed': 1 }, undefined, { 'x: committed': 2 }],
    ])
    expect((await runCli(['show', record])).status).toBe(0)
  })

  it('keeps the server directory with --keep', async () => {
    const { stdout } = await runCli(['replay', lostUpdate, '--on', 'postgres', '--keep', '--json'])
    const kept = /in (\S+)$/.exec(JSON.parse(stdout).kept)?.[1] ?? ''
    expect(existsSync(kept)).toBe(true)
    rmSync(kept, { recursive: true })
    expect(readFileSync(lostUpdate, 'utf8')).toContain('lost-update')
  })
})
