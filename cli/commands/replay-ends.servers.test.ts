/** Tests that the servers of a replay stop when the built CLI is interrupted or killed. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { targetNamed } from '../../api/drivers.ts'
import { replay, writeTrace } from '../../api/traces.ts'
import { check, type Model } from '../../checker/index.ts'
import { clock } from '../../core/clock.ts'
import { chubby, chubbyCell, dynamo, replication, transactions } from '../../models/index.ts'
import { binary, createClockFlag } from '../testing/process.ts'
import { hasProcessList, processesOf, type RunningProcess, segmentsOf } from '../testing/processes.ts'

const folder = mkdtempSync(join(tmpdir(), 'counterpoint-ends-'))
// Some servers run as a different user.
chmodSync(folder, 0o755)

interface ServerCase {
  readonly title: string
  readonly on: string
  /** The installation hint; null if the server is installed. */
  readonly missing: string | null
  readonly trace: keyof typeof traces
  /** Matches the command line of a server process. */
  readonly server: RegExp
  readonly servers: number
}

const replicas = {
  mode: 'async',
  servers: 2,
  failoverQuorum: 1,
  failover: 'none',
  reads: 'any-replica',
  clients: 'w rr',
  check: 'linearizable',
}

const traces = {
  'lost-update': [transactions, 'isolated', { control: 'mvcc-read-committed', workload: 'lost-update', check: 'serializable' }],
  'two-holders': [chubby, 'ordered', {}, 'no-sequencer-check'],
  'two-masters': [chubbyCell, 'oneMaster', {}, 'promise-forgotten'],
  'new-then-old': [dynamo, 'linearizable', { reads: 2 }],
  'stale-read': [replication, 'linearizable', replicas],
} satisfies Readonly<Record<string, readonly [Model, string, Readonly<Record<string, unknown>>, ...string[]]>>

const serverCase = (on: string, trace: ServerCase['trace'], server: RegExp, servers = 1): ServerCase => {
  return { title: on, on, missing: targetNamed(on).missing(), trace, server, servers }
}
const postgres = /\/postgres -D /
const redis = /redis-server /
const cases: readonly ServerCase[] = [
  serverCase('postgres', 'lost-update', postgres),
  serverCase('mariadb', 'lost-update', /mariadbd .*--port/),
  serverCase('postgres-replication', 'stale-read', postgres, 2),
  serverCase('redis-replication', 'stale-read', redis, 2),
  serverCase('redis-lock', 'two-holders', redis),
  serverCase('redlock', 'two-masters', redis, 3),
  serverCase('redis-quorum', 'new-then-old', redis, 3),
  serverCase('etcd', 'two-holders', /\betcd --/, 3),
  serverCase('zookeeper', 'two-holders', /QuorumPeerMain/, 3),
]

/** One target for each server program, since cleanup hardly depends on anything else. */
const kinds = cases.filter(({ server }, i) => cases.findIndex((other) => other.server === server) === i)
const titleOf = ({ title, missing }: ServerCase): string => (missing === null ? title : `${title} (skipped: ${missing})`)

beforeAll(() => {
  for (const [name, [model, property, constants, ...bugs]] of Object.entries(traces)) {
    const ofBugs = Object.assign({}, ...bugs.map((bug) => model.bugs[bug]?.constants)) as Readonly<Record<string, unknown>>
    const [violation] = check(model, { constants: { ...ofBugs, ...constants }, bugs, properties: [property] }).violations
    if (violation === undefined) throw new Error(`${name}: the model does not let it happen`)
    writeFileSync(join(folder, `${name}.json`), writeTrace(replay(model, { ...violation.trace, part: violation.part }).trace))
  }
})
afterAll(() => rmSync(folder, { recursive: true }))

interface RunningReplay {
  readonly child: ChildProcess
  /** The replay's TMPDIR. */
  readonly own: string
  /** The PIDs of its servers. */
  readonly pids: readonly number[]
}

/** Starts a practically endless replay, and returns once its servers are running. */
async function startReplay({ title, on, trace, server, servers }: ServerCase, how: string): Promise<RunningReplay> {
  const tempDir = join(folder, `${title} ${how}`.replaceAll(/\W+/g, '-'))
  mkdirSync(tempDir)
  chmodSync(tempDir, 0o1777)
  const args = [createClockFlag(), binary, 'replay', `${trace}.json`, '--on', on, '--runs', '1000000', '--json']
  const child = spawn(process.execPath, args, {
    cwd: folder,
    env: { ...process.env, TMPDIR: tempDir },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let stderr = ''
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    stderr += text
  })
  const isThere = ({ parent, command }: RunningProcess): boolean => parent === child.pid && server.test(command)
  const pids = (): number[] => processesOf(tempDir).flatMap((one) => (isThere(one) ? [one.pid] : []))
  // Wait for PostgreSQL's shared memory segment, which is one of the resources that could leak.
  const ready = (): readonly number[] => (server === postgres ? segmentsOf(pids()) : pids())
  try {
    await waitUntil(
      () => child.exitCode !== null || ready().length >= servers,
      () => `${servers} servers run; ${stderr}`,
    )
  } catch (error) {
    child.kill()
    throw error
  }
  if (child.exitCode !== null) throw new Error(`it has ended with ${child.exitCode}: ${stderr}`)
  return { child, own: tempDir, pids: pids() }
}

async function waitUntil(condition: () => boolean, what: () => string): Promise<void> {
  const end = clock.wall() + 600_000
  while (!condition()) {
    if (clock.wall() > end) throw new Error(`within ten minutes it did not become so: ${what()}`)
    await sleep(20)
  }
}

async function killAndWait(child: ChildProcess, signal: NodeJS.Signals): Promise<{ status: number | null; signal: NodeJS.Signals | null }> {
  const end = once(child, 'exit')
  child.kill(signal)
  const [status, by] = (await end) as [number | null, NodeJS.Signals | null]
  return { status, signal: by }
}

const nothing = { processes: [], files: [], segments: [] }
const findLeftovers = ({ own, pids }: RunningReplay): object => ({
  processes: processesOf(own).map(({ command }) => command),
  files: readdirSync(own),
  segments: segmentsOf(pids),
})

describe
  .skipIf(!hasProcessList)
  .concurrent(`a replay that has started servers${hasProcessList ? '' : ' (skipped: there is no /proc)'}`, () => {
    for (const one of cases) {
      it.skipIf(one.missing !== null)(`leaves nothing behind after Ctrl-C: ${titleOf(one)}`, async () => {
        const run = await startReplay(one, 'interrupted')
        expect(await killAndWait(run.child, 'SIGINT')).toEqual({ status: 130, signal: null })
        await waitUntil(
          () => isDeepStrictEqual(findLeftovers(run), nothing),
          () => `nothing is left of ${JSON.stringify(findLeftovers(run))}`,
        )
      })
    }

    for (const one of kinds) {
      it.skipIf(one.missing !== null)(`leaves nothing behind when it is killed: ${titleOf(one)}`, async () => {
        const run = await startReplay(one, 'killed')
        expect(await killAndWait(run.child, 'SIGKILL')).toEqual({ status: null, signal: 'SIGKILL' })
        await waitUntil(
          () => isDeepStrictEqual(findLeftovers(run), nothing),
          () => `nothing is left of ${JSON.stringify(findLeftovers(run))}`,
        )
      })
    }
  })
