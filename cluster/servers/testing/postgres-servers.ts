/** Servers for the tests of the PostgreSQL relay, and ways to run code as a node beside one. */
import { delimiter, dirname } from 'node:path'
import pg from 'pg'
import { afterAll, beforeAll, describe, vi } from 'vitest'
import { type PostgresPrograms, postgresPrograms, startPostgres } from '../../../servers/postgres/postgres-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { addedRemedy, findFaultyPostgres, newerPostgres } from '../../../servers/testing/added-servers.ts'
import type { Untyped } from '../../disk.ts'
import type { PlannedFault } from '../../engine/plan.ts'
import type { ClusterProgram } from '../../programs/options.ts'
import { checkPlan } from '../../testing/check.ts'
import { createProject } from '../../testing/project.ts'

const versions = [
  ['the installed PostgreSQL', postgresPrograms()],
  ['the newest PostgreSQL', newerPostgres()],
  ['PostgreSQL 12', findFaultyPostgres()],
] as const

/** Defines tests for each version, which share a server. `locate` returns its URL. Private servers have that version too. */
export function describeVersions(define: (locate: () => string, version: string) => void): void {
  for (const [name, programs] of versions)
    describe.skipIf(programs === null)(`${name}${programs === null ? ` (skipped: ${addedRemedy})` : ''}`, () => {
      const path = process.env['PATH']
      let sandbox: ServerSandbox
      let port = 0
      beforeAll(async () => {
        const { postgres } = programs as PostgresPrograms
        vi.stubEnv('PATH', dirname(postgres) + delimiter + path)
        sandbox = new ServerSandbox('relay')
        ;({ port } = await startPostgres(sandbox, programs as PostgresPrograms, ['deadlock_timeout=1s', 'max_connections=300']))
      })
      afterAll(async () => {
        vi.stubEnv('PATH', path)
        await sandbox.close()
      })
      define(() => `postgres://postgres@127.0.0.1:${port}/postgres`, name)
    })
}

export const poolHeader = `import pg from 'pg'
  const pool = new pg.Pool({ connectionString: 'postgres://app@db/app' }).on('error', () => {}).on('connect', (client) => client.on('error', () => {}))
  const query = async (sql) => (await pool.query(sql)).rows
  const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))`

export async function runSql(url: string, sql: string): Promise<Untyped[]> {
  const client = new pg.Client(url)
  await client.connect()
  return (await client.query(sql).finally(() => client.end())).rows
}

/** Makes each commit take a minute to reach the replica of `callOnce`. */
export const longLag: PlannedFault = {
  kind: 'lag',
  node: 1,
  atMs: 1,
  durationMs: 1e8,
  effects: 0,
  lagMs: 0,
  links: 'all',
  offset: 0,
  direction: 'both',
  rate: 1,
  amountMs: 60_000,
}

interface RunSettings {
  /** The options of a replica of the database, if it has one. */
  readonly replica?: ClusterProgram
  readonly loseUnsyncedWrites?: boolean
  readonly seed?: number
  readonly faults?: readonly PlannedFault[]
}

/** Makes one call on one node, and returns its result. */
export async function callOnce(
  entry: string,
  db: ClusterProgram,
  run: (node: Untyped) => Promise<unknown>,
  { seed = 1, faults = [], replica, loseUnsyncedWrites = false }: RunSettings = {},
): Promise<Untyped> {
  let outcome: Untyped
  const main = async (node: Untyped) => {
    outcome = await run(node).then(
      (value) => ({ value }),
      (error) => ({ error }),
    )
  }
  const programs = { app: { entry }, db, ...(replica && { replica: { ...replica, replicaOf: 'db' } }) }
  const options = { programs, loseUnsyncedWrites, calls: { main }, eventually: { returns: () => outcome !== undefined }, settleMs: 1e9 }
  await checkPlan(options, {
    seed,
    nodes: Object.keys(programs).length,
    latencyMs: 1,
    quietMs: 1,
    steps: [{ kind: 'call', name: 'main', node: 0, atMs: 10, value: 1 }, ...faults],
  })
  if ('error' in outcome) throw outcome.error
  return outcome.value
}

/** Runs the body of a function on a node, with the variables of `poolHeader`. */
export function evaluate(body: string, db: ClusterProgram, settings: RunSettings = {}): Promise<Untyped> {
  const entry = createProject({ 'app.mjs': `${poolHeader}\nexport async function main() { ${body} }` })('app.mjs')
  return callOnce(entry, db, (node) => node.main(), settings)
}
