/** Tests how a cluster streams, holds back and loses commits. The products' own tests compare their replicas with real ones. */
import { describe, expect, it } from 'vitest'
import { type ClusterProgramOptions, checkCluster } from '../../api/cluster.ts'
import type { Untyped } from '../disk.ts'
import { type CallOrFault, type PlannedFault, plainFault, selectLink } from '../engine/plan.ts'
import { checkPlan } from '../testing/check.ts'
import { createProject } from '../testing/project.ts'
import { redisProducts } from './testing/redis-servers.ts'

const app = `import { Redis } from 'ioredis'
const clients = {}
const to = (host) => (clients[host] ??= new Redis('redis://' + host, { autoResendUnfulfilledCommands: false, commandTimeout: 5000 }).on('error', () => {}))
export async function add(id) {
  await to('db').rpush('items', id)
  return id
}
export async function count(host) {
  return await to(host).llen('items')
}
export const session = { added: 0, wroteMs: 0 }
export const wait = (replicas) => to('db').wait(replicas, 1000)`

const observe = (redis: Untyped) => redis.lrange('items', 0, -1)
const [db, first, second] = [1, 2, 3]

function createOptions(more: Partial<ClusterProgramOptions>, replica = {}): ClusterProgramOptions {
  const entry = createProject({ 'app.mjs': app })('app.mjs')
  const programs = { app: { entry }, db: { server: 'redis', observe }, replica: { replicaOf: 'db', count: 2, observe, ...replica } }
  return { programs, calls: { add: (node, id) => node.add(id) }, faults: [], runs: 20, quiet: true, ...more }
}

const fail = (options: ClusterProgramOptions) =>
  checkCluster(options).then(
    ({ summary }) => expect.unreachable(summary),
    (error) => error,
  )
const add = (atMs: number, value: number): CallOrFault => ({ kind: 'call', name: 'add', node: 0, atMs, value })
const strike = (kind: PlannedFault['kind'], replica: number, atMs: number, durationMs: number, amountMs = durationMs): CallOrFault => ({
  ...plainFault,
  ...selectLink(db, replica, 4),
  ...{ kind, atMs, durationMs, amountMs },
})
const crash = (node: number, atMs: number, durationMs: number): CallOrFault => ({ ...plainFault, kind: 'crash', node, atMs, durationMs })

/** Returns the distinct states of the primary and its replicas, in order. */
async function trace(steps: CallOrFault[], more: Partial<ClusterProgramOptions> = {}): Promise<string[]> {
  const states: string[] = []
  const record = (nodes: Untyped) => {
    const text = [...nodes.db, ...nodes.replica].map(({ state }) => state.join('')).join('|')
    if (nodes.replica.length === 2 && states.at(-1) !== text) states.push(text)
    return true
  }
  await checkPlan(createOptions({ always: { record }, ...more }), { seed: 1, nodes: 4, latencyMs: 1, quietMs: 100, steps })
  return states
}

const noneLost = ({ db }: Untyped, history: readonly Untyped[]) =>
  history.every(({ type, value }) => type !== 'ok' || db[0].state.includes(String(value)))

describe.skipIf(redisProducts.Redis === null)('replicas', () => {
  it('apply whole commits in order, each with its own lag', async () => {
    const states = await trace([strike('lag', first, 0, 5000, 1500), strike('lag', second, 0, 5000), add(100, 1), add(1000, 2)])
    expect(states).toEqual(['||', '1||', '12||', '12|1|', '12|12|', '12|12|1', '12|12|12'])
  })

  it('catch up after a partition, and after a crash of either end', async () => {
    const states = await trace([strike('partition', first, 0, 9000), crash(second, 50, 1000), add(100, 1), crash(db, 500, 2000)])
    expect(states).toEqual(['||', '1||', '1||1', '1|1|1'])
  })

  it('leave all nodes with the data of the one that takes over', async () => {
    const steps = [add(100, 1), strike('lag', first, 500, 9000), add(1000, 2), strike('failover', first, 2000, 10), add(4000, 3)]
    expect((await trace(steps)).slice(-6)).toEqual(['12|1|1', '12|1|12', '1|1|1', '13|1|1', '13|1|13', '13|13|13'])
  })

  it('lose the last second in a power failure, and nothing in another crash', async () => {
    const steps = [add(100, 1), add(1500, 2), crash(db, 2000, 10)]
    expect((await trace(steps, { loseUnsyncedWrites: true })).at(-1)).toBe('1|1|1')
    expect((await trace(steps)).at(-1)).toBe('12|12|12')
  })

  it('lag without an entry in faults, and the report names the commit and both lines', async () => {
    const run = async (node: Untyped, id: number) => {
      const before = await node.count('db')
      await node.add(id)
      await new Promise((resolve) => setTimeout(resolve, 60_000))
      return (await node.count('replica-1')) > before
    }
    const options = createOptions({ calls: { run }, always: { isFresh: (_, history) => history.every(({ value }) => value !== false) } })
    const { message, replay } = await fail(options)
    expect(message).toMatch(/commits do not reach .*replica-1 for/)
    expect(message).toMatch(
      /replica-1 lacked commit 1:\n {2}wrote at .*: RPUSH items \d+ \(.*app.mjs:5.*\n {2}read: LLEN items \(.*app.mjs:9/i,
    )
    expect((await fail({ ...options, replay })).runs).toBe(1)
  })

  it('outlast a window in which a program reads the primary', async () => {
    const add = (node: Untyped, id: number) => {
      node.session.wroteMs = Date.now()
      return node.add(id).then(() => void node.session.added++)
    }
    const read = async ({ session: { added, wroteMs }, count }: Untyped) =>
      (await count(Date.now() - wroteMs < 60_000 ? 'db' : 'replica-0')) >= added
    const isFresh = (_: unknown, history: readonly Untyped[]) => history.every(({ value }) => value !== false)
    const { property, runs } = await fail(createOptions({ calls: { add, read }, always: { isFresh } }))
    expect([property, runs < 8]).toEqual(['isFresh', true])
  })

  it('are a finding if a call throws because it misses its write, but not if it gives up waiting', async () => {
    const create = (attempts: number) => async (node: Untyped, id: number) => {
      const before = await node.count('db')
      await node.add(id)
      for (let left = attempts; (await node.count('replica-0')) <= before; await new Promise((resolve) => setTimeout(resolve, 100)))
        if (--left === 0) throw new Error('not found')
    }
    const { findings, message, replay } = await fail(createOptions({ calls: { create: create(1) } }))
    expect(findings.map(({ name }: Untyped) => name)).toEqual(['toleratesLag:create'])
    expect(message).toMatch(/throws: not found.*replica-0 lacked commit 1/s)
    expect((await fail(createOptions({ calls: { create: create(1) }, replay }))).runs).toBe(1)
    const { accepted } = await checkCluster(createOptions({ calls: { create: create(1) }, accept: ['toleratesLag:create'] }))
    expect(accepted).toEqual(['toleratesLag:create'])
    const { summary, warnings } = await checkCluster(createOptions({ calls: { create: create(3) } }))
    expect([summary, warnings]).toEqual([expect.stringContaining('No program connected to replica-1'), []])
  })

  it('fail over only on request, and the report names the lost write', async () => {
    const { summary } = await checkCluster(createOptions({ always: { noneLost } }))
    expect(summary).toContain("No replica took over from its primary; list 'failover' in faults")
    expect(summary).toContain('The only request survived its lag')
    const { message } = await fail(createOptions({ always: { noneLost }, faults: ['failover'] }))
    expect(message).toMatch(/the failover of db to replica-\d lost 1 acknowledged commit:\n {2}wrote at .*: RPUSH .*app.mjs:5/i)
    await checkCluster(createOptions({ always: { noneLost }, faults: ['failover'] }, { spare: ['failover'] }))
  })

  it('keep a write in a failover only if all of them have it, and the program checks that', async () => {
    const waitFor = (asked: number, needed: number) => {
      const add = async (node: Untyped, id: number) => {
        await node.add(id)
        if ((await node.wait(asked)) < needed) throw new Error('not replicated')
        return id
      }
      return createOptions({ calls: { add }, eventually: { noneLost }, faults: ['failover'] })
    }
    expect((await fail(waitFor(1, 1))).property).toBe('noneLost')
    expect((await fail(waitFor(2, 0))).property).toBe('noneLost')
  })
})

describe('the option replicaOf', () => {
  it.each([
    [{ replicaOf: 'bd' }, /programs.replica.replicaOf must name a program with the option server, not "bd".*db/],
    [{ replicaOf: 'replica' }, /must name a program with the option server/],
    [{ prepare: () => {} }, /programs.replica is a replica, which takes no prepare/],
    [{ server: 'redis' }, /programs.replica is a replica, which takes no server/],
    [{ observe: 'select 1' }, /programs.replica.observe must be a function/],
  ])('refuses %o', async (replica, message) => {
    await expect(checkCluster(createOptions({}, replica))).rejects.toThrow(message)
  })

  it('is needed for a failover', async () => {
    const options = createOptions({ faults: ['failover'] })
    const { replica: _, ...programs } = options.programs
    await expect(checkCluster({ ...options, programs })).rejects.toThrow('the fault "failover" needs a replica')
  })
})
