import { describe, expect, it } from 'vitest'
import { check, defineModel } from '../../api/checker.ts'
import { replayOnTarget } from '../../api/drivers.ts'
import { register } from '../../api/histories.ts'
import type { Untyped } from '../../cluster/disk.ts'
import { createProject } from '../../cluster/testing/project.ts'
import { replication } from '../../models/index.ts'
import { redisSkipNote } from '../../races/testing/redis.ts'

const source = `import { Redis } from 'ioredis'
const { READS = 'replica', WAITS = 0, SLEEPS = 0, STICKS = 0, TRUSTS } = process.env
const [primary, ...readers] = ['db', ...READS.split(' ')].map((host) => new Redis(\`redis://\${host}\`).on('error', () => {}))
if (process.env.DIES) primary.on('close', () => { throw new Error('closed') })
let recentWrites = 0
const choose = () => (recentWrites > 0 ? primary : readers[Math.floor(Math.random() * readers.length)])
export async function write(value, key = 'x') {
  const [[error], [, count]] = await primary.pipeline().set(key, value).call('WAIT', WAITS, 1000).exec()
  if (error || !(count >= WAITS || TRUSTS)) throw new Error('not replicated')
  if (STICKS) recentWrites++, setTimeout(() => recentWrites--, STICKS)
  if (SLEEPS) await new Promise((resolve) => setTimeout(resolve, SLEEPS))
}
export const read = async (key = 'x') => JSON.parse(await choose().get(key))`

function createPrograms(env: object, count = 1): Untyped {
  return {
    api: { entry: createProject({ 'api.mjs': source })('api.mjs'), env },
    db: { server: 'redis', observe: (redis: Untyped) => redis.get('x') },
    replica: { replicaOf: 'db', count, observe: (redis: Untyped) => redis.get('x') },
  }
}

const calls = { write: (api: Untyped, value: number) => api.write(value), read: (api: Untyped) => api.read() }

describe.skipIf(redisSkipNote !== '')(`a trace of the model replication on a database with replicas${redisSkipNote}`, () => {
  const levels = { readYourWrites: 'read-your-writes', monotonicReads: 'monotonic-reads', durable: 'no-lost-writes' } as const

  function replay(property: keyof typeof levels, programs: Untyped, options: object = {}, constants: object = {}) {
    const settings = { constants: { mode: 'async', reads: 'replica', ...constants }, properties: [property] }
    const consistency = { spec: register, levels: [levels[property]], versions: 'real-time' }
    const trace = check(replication, settings).violations[0]?.trace as Untyped
    return replayOnTarget(replication, trace, { programs, calls, consistency, runs: 30, ...options } as Untyped)
  }

  it.for([
    ['readYourWrites', {}, 1],
    ['readYourWrites', { SLEEPS: 60_000 }, 1],
    ['readYourWrites', { STICKS: 30_000 }, 1],
    ['readYourWrites', { WAITS: 1, TRUSTS: 1 }, 1],
    ['readYourWrites', { WAITS: 1, READS: 'replica-0 replica-1' }, 2],
    ['monotonicReads', { READS: 'replica-0 replica-1' }, 2],
    ['durable', { READS: 'db' }, 1],
    ['durable', { READS: 'db', WAITS: 1 }, 2],
  ] as const)('reproduces %s with %o and %i replicas', async ([property, env, count]) => {
    const run = await replay(property, createPrograms(env, count))
    expect(run).toMatchObject({ verdict: 'reproduced', foundBy: 'trace', reason: expect.stringContaining(levels[property]) })
    expect(run.report).toContain(property === 'durable' ? 'lost 1 acknowledged commit' : 'lacked commit')
  })

  it.for([
    ['readYourWrites', { READS: 'db' }, 1],
    ['readYourWrites', { WAITS: 1 }, 1],
    ['monotonicReads', { READS: 'replica-1' }, 2],
    ['durable', { WAITS: 2, READS: 'db' }, 2],
  ] as const)('prevents a violation of %s with %o and %i replicas', async ([property, env, count]) => {
    const { verdict, reason } = await replay(property, createPrograms(env, count))
    expect(verdict, reason).toBe('prevented')
  })

  it('looks past an exit at the failover only if that is accepted', async () => {
    const programs = createPrograms({ DIES: 1, WAITS: 1 })
    expect(await replay('durable', programs, { runs: 5 })).toMatchObject({ verdict: 'reproduced', otherProperty: 'noFailure' })
    const { verdict, reason } = await replay('durable', programs, { accept: ['noFailure'] })
    expect(verdict, reason).toBe('prevented')
  })

  it('reads the key that it has written', { tags: 'smoke' }, async () => {
    const key = (unique: number): string => `k${unique % 3}`
    const keyed = {
      write: { key, run: (api: Untyped, value: number, name: string) => api.write(value, name) },
      read: { key, run: (api: Untyped, _: number, name: string) => api.read(name) },
    }
    expect(await replay('readYourWrites', createPrograms({}), { calls: keyed })).toMatchObject({ verdict: 'reproduced', foundBy: 'trace' })
  })

  it('is inconclusive if the replica is spared from lag', async () => {
    const programs = createPrograms({ READS: 'db' })
    programs.replica.spare = ['lag']
    const run = await replay('readYourWrites', programs, { runs: 5 })
    expect(run).toMatchObject({ verdict: 'inconclusive', reason: expect.stringContaining('the trace needs lag') })
  })

  it.for([
    ['the trace needs 2 replicas, but the database has 1', 'monotonicReads', {}, {}],
    ["list 'failover' in faults", 'durable', { faults: ['delay'] }, {}],
    ['an old primary that serves clients', 'monotonicReads', {}, { reads: 'primary', mode: 'semi-sync', failover: 'unfenced' }],
  ] as const)('is inconclusive, and says: %s', async ([text, property, options, constants]) => {
    const run = await replay(property, createPrograms({ READS: 'db' }), { runs: 5, ...options }, constants)
    expect(run).toMatchObject({ verdict: 'inconclusive', reason: expect.stringContaining(text) })
  })
})

describe.skipIf(redisSkipNote !== '')(`the steps replicate and failover${redisSkipNote}`, () => {
  type Step = readonly [action: string, primary: number, replica: number]

  /** Replays the steps, each with the values after it. The end of the steps violates the model's property. */
  function replay(actions: Untyped, steps: readonly Step[], programs = createPrograms({})) {
    const model = defineModel({
      name: 'script',
      about: 'Takes the given steps',
      state: () => ({ at: 0 }),
      actions: (on) =>
        Object.fromEntries(
          Object.keys(actions).map((name) => [name, on.action({ when: (s) => steps[s.at]?.[0] === name, then: (s) => void s.at++ })]),
        ),
      properties: (on) => ({ isShort: on.always('it does not end', (s) => s.at < steps.length) }),
    })
    const see = {
      real: ({ db, replica }: Untyped) => [Number(db[0].state), Number(replica[0].state)],
      model: (s: Untyped) => steps[s.at - 1]?.slice(1) ?? [0, 0],
    }
    return replayOnTarget(model, check(model).violations[0]?.trace as Untyped, { programs, calls, actions, see })
  }
  const actions = { set: 'write', ship: 'replicate', promote: 'failover' }

  it('apply one commit, and lose the others', { tags: 'smoke' }, async () => {
    const { verdict, reason } = await replay(actions, [
      ['set', 1, 0],
      ['set', 2, 0],
      ['ship', 2, 1],
      ['promote', 1, 1],
      ['set', 3, 1],
      ['ship', 3, 3],
    ])
    expect(verdict, reason).toBe('reproduced')
  })

  it('let a replica follow at once if no action names it', async () => {
    const steps: Step[] = [['set', 1, 1]]
    expect(await replay({ set: 'write' }, steps)).toMatchObject({ verdict: 'reproduced' })
    const ofOther = { set: 'write', ship: { do: 'replicate', node: 'replica-1' } }
    expect(await replay(ofOther, steps, createPrograms({ READS: 'db' }, 2))).toMatchObject({ verdict: 'reproduced' })
  })

  it('are inconclusive without a commit, or if the database is spared', async () => {
    const isInconclusive = (text: string): object => ({ verdict: 'inconclusive', reason: expect.stringContaining(text) })
    expect(await replay(actions, [['ship', 0, 0]])).toMatchObject(isInconclusive('replica has no commit to apply'))
    const programs = createPrograms({})
    programs.db.spare = ['failover']
    expect(await replay(actions, [['promote', 0, 0]], programs)).toMatchObject(isInconclusive('db cannot fail over'))
  })

  it('reject a node that is no replica, and a cluster without one', async () => {
    const steps: Step[] = [['ship', 0, 0]]
    await expect(replay({ ship: { do: 'replicate', node: 'db' } }, steps)).rejects.toThrow('ship() needs a replica (replica), not db')
    const { replica: _, ...programs } = createPrograms({})
    await expect(replay(actions, steps, programs)).rejects.toThrow('actions.ship: replicate needs a replica, but no program is one')
  })
})
