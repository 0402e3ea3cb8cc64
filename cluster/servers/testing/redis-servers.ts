/** Private servers for the tests of the Redis relay, and a way to run a function as a node beside one. */
import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe } from 'vitest'
import { RedisServer, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import type { Untyped } from '../../disk.ts'
import type { CallOrFault } from '../../engine/plan.ts'
import type { ClusterProgram } from '../../programs/options.ts'
import { checkPlan } from '../../testing/check.ts'
import { createProject } from '../../testing/project.ts'

const valkey = '/opt/counterpoint/valkey/bin/valkey-server'
export const redisProducts: Readonly<Record<string, string | null>> = { Redis: redisProgram(), Valkey: existsSync(valkey) ? valkey : null }

/** Defines tests that share a server. `locate` returns the URL of one of its databases. */
export function describeServer(product: string, define: (locate: (database: number) => string) => void): void {
  const program = redisProducts[product] ?? null
  describe.skipIf(program === null)(`on ${product}${program === null ? ` (${redisRemedy})` : ''}`, () => {
    let sandbox: ServerSandbox
    let server: RedisServer
    beforeAll(async () => {
      sandbox = new ServerSandbox('redis-test')
      server = await RedisServer.start(sandbox, program as string)
    })
    afterAll(() => sandbox?.close())
    define((database) => `redis://127.0.0.1:${server.port}/${database}`)
  })
}

/** A program that lends its clients to the function that a test runs on it. */
export const clientsProgram = `
export { Redis } from 'ioredis'
export { createClient } from 'redis'
export { connect } from 'node:net'
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))`

/** Calls a function on a node whose database is named `db`, and returns its result. The database is node 1. */
export async function runOnNode<T>(
  db: ClusterProgram,
  body: (node: Untyped) => Promise<T>,
  faults: readonly CallOrFault[] = [],
): Promise<T> {
  let outcome: { value: T } | { error: unknown } | undefined
  const run = async (node: Untyped): Promise<void> => {
    outcome = await body(node).then(
      (value) => ({ value }),
      (error: unknown) => ({ error }),
    )
  }
  const programs = { app: { entry: createProject({ 'app.mjs': clientsProgram })('app.mjs') }, db }
  const steps: CallOrFault[] = [{ kind: 'call', name: 'run', node: 0, atMs: 100, value: 1 }, ...faults]
  await checkPlan(
    { programs, calls: { run: { nodes: 'app', run } }, eventually: { ends: () => outcome !== undefined }, settleMs: 1e8, quiet: true },
    { seed: 1, nodes: 2, latencyMs: 1, quietMs: 10_000, steps },
  )
  if (outcome === undefined || 'error' in outcome) throw outcome?.error
  return outcome.value
}
