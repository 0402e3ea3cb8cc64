/** Replays lock counterexamples on Redis, with and without fencing tokens. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { check } from '../../../checker/index.ts'
import { chubby } from '../../../models/index.ts'
import { RedisConnection, RedisServer, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { replay } from '../../document/replay.ts'
import type { RealStep } from '../../replay/adapter.ts'
import { LockAdapter } from '../../replay/locks/lock-adapter.ts'
import { type LockOperation, lockPlan } from '../../replay/locks/lock-plan.ts'
import { type RealRun, replayOn } from '../../replay/replayer.ts'
import type { PlannedStep, Scenario } from '../../replay/scenario.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { RedisLock } from './redis-lock.ts'

const program = redisProgram()

/** Returns the scenario for the shortest trace of a bug. */
function planOf(bug: string, constants: Readonly<Record<string, number | boolean | string>> = {}): Scenario {
  const { violations } = check(chubby, { bugs: [bug], properties: ['ordered'], constants })
  const [violation] = violations
  if (violation === undefined) throw new Error(`${bug} was not found`)
  return lockPlan(replay(chubby, { ...violation.trace, part: violation.part }))
}

const plans: readonly (readonly [string, Scenario])[] = [
  ['requests without sequencers', planOf('no-sequencer-check')],
  ['no lock-delay', planOf('no-lock-delay')],
  ['no lock-delay, with three clients', planOf('no-lock-delay', { clients: 3 })],
]

describe.skipIf(program === null)(`locks in Redis${program === null ? ` (${redisRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  let servers: readonly RedisServer[] = []
  let runs = 0

  beforeAll(async () => {
    sandbox = new ServerSandbox('redis-lock-test')
    servers = await Promise.all(Array.from({ length: 5 }, () => RedisServer.start(sandbox, program ?? '')))
  })
  afterAll(() => sandbox?.close())

  const run = async (scenario: Scenario, count: 1 | 5, isFenced = false): Promise<RealRun> => {
    const addresses = servers.slice(0, count).map(({ address }) => address)
    runs += 1
    return replayOn(new LockAdapter(new RedisLock(addresses, { level: 'as tested', root: `run${runs}:`, isFenced })), scenario)
  }

  it.each(plans)('on one server, a former holder writes after its successor (%s)', { repeats }, async (_, scenario) => {
    expect(await run(scenario, 1)).toMatchObject({
      verdict: 'reproduced',
      reason: expect.stringMatching(/^fenced-lock violated: .* as holder 2, then by client \d as holder 1$/),
    })
  })

  it.each(plans)(
    'on a majority of five servers, a former holder still writes after its successor (%s)',
    { repeats },
    async (_, scenario) => {
      expect(await run(scenario, 5)).toMatchObject({ verdict: 'reproduced' })
    },
  )

  it.each(plans)('a resource that checks fencing tokens rejects the former holder (%s)', { repeats }, async (_, scenario) => {
    expect(await run(scenario, 1, true)).toMatchObject({
      verdict: 'prevented',
      reason: expect.stringContaining('error FENCED: token 1 is older than 2'),
    })
  })

  it('the lock excludes the second client if the lease does not expire', { repeats }, async () => {
    for (const count of [1, 5] as const) {
      const [, scenario] = plans[0] as (typeof plans)[number]
      const steps = scenario.steps.filter(({ step }) => step.kind !== 'expire')
      expect(await run({ ...scenario, steps }, count)).toMatchObject({
        verdict: 'prevented',
        reason: 'client 1: acquire the lock: observed already locked, but the model predicts holder 2',
      })
    }
  })

  describe('a release after the lease has expired', () => {
    const step = (real: RealStep, value: number | null = null): PlannedStep => {
      const text = real.kind === 'operation' ? `${real.actor}: ${real.operation}` : real.kind
      return { step: real, text, of: 0, allowed: [{ kind: 'ok', value }], refusals: [{ kind: 'ok' }], showsNull: true }
    }
    const operation = (actor: string, name: LockOperation, value: number | null = null): PlannedStep => {
      const planned = step({ kind: 'operation', actor, operation: name, argument: null }, value)
      return name === 'use' ? { ...planned, allowed: [{ kind: 'ok' }] } : planned
    }
    /** A handwritten scenario, because the model does not have this bug. */
    const lateRelease = (release: PlannedStep): Scenario => ({
      ...(plans[0]?.[1] as Scenario),
      name: 'a late release',
      steps: [
        operation('A', 'acquire', 1),
        step({ kind: 'expire', what: 'lock' }),
        operation('B', 'acquire', 2),
        release,
        step({ kind: 'pause', node: 'B' }),
        operation('C', 'acquire', 3),
        operation('C', 'use'),
        step({ kind: 'resume', node: 'B' }),
        operation('B', 'use'),
      ],
    })

    it.each([1, 5] as const)('frees the lock of the next holder if it uses DEL (%i servers)', { repeats }, async (count) => {
      expect(await run(lateRelease(operation('A', 'delete')), count)).toMatchObject({
        verdict: 'reproduced',
        reason: expect.stringContaining('by C as holder 3, then by B as holder 2'),
      })
    })

    it.each([1, 5] as const)('has no effect if it checks ownership (%i servers)', { repeats }, async (count) => {
      expect(await run(lateRelease(operation('A', 'release', 0)), count)).toMatchObject({
        verdict: 'prevented',
        reason: 'C: acquire: observed null, but the model predicts 3',
      })
    })
  })

  it('leaves no keys behind', async () => {
    for (const { address } of servers) {
      const connection = await RedisConnection.open(address)
      expect(await connection.commandOrThrow('DBSIZE')).toBe(0)
      connection.close()
    }
  })
})
