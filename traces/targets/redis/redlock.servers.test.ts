/** Replays `chubby-cell` counterexamples on Redlock, in which two clients each hold a majority. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { check, type Instance, isUserError } from '../../../checker/index.ts'
import { chubbyCell } from '../../../models/index.ts'
import { RedisServer, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { replay } from '../../document/replay.ts'
import { electionPlan } from '../../replay/locks/election-plan.ts'
import { type RealRun, replayOn } from '../../replay/replayer.ts'
import type { Scenario } from '../../replay/scenario.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { Redlock } from './redlock.ts'

const program = redisProgram()

/** Returns the scenario for the shortest trace with two masters. */
function planOf({ bugs = [], constants = {} }: Pick<Instance, 'bugs' | 'constants'>): Scenario {
  const { violations } = check(chubbyCell, { bugs, properties: ['oneMaster'], constants })
  const [violation] = violations
  if (violation === undefined) throw new Error('there is at most one master')
  return electionPlan(replay(chubbyCell, { ...violation.trace, part: violation.part }))
}

describe.skipIf(program === null)(`Redlock${program === null ? ` (${redisRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  /** Servers without persistence. Those in `durable` sync every write to disk. */
  let volatile: readonly RedisServer[] = []
  let durable: readonly RedisServer[] = []
  let runs = 0

  beforeAll(async () => {
    sandbox = new ServerSandbox('redlock-test')
    const five = (settings: readonly string[]): Promise<readonly RedisServer[]> =>
      Promise.all(Array.from({ length: 5 }, () => RedisServer.start(sandbox, program ?? '', settings)))
    volatile = await five([])
    durable = await five(['--appendonly', 'yes', '--appendfsync', 'always'])
  })
  afterAll(() => sandbox?.close())

  const run = (scenario: Scenario, servers: readonly RedisServer[]): Promise<RealRun> => {
    runs += 1
    return replayOn(new Redlock(servers.slice(0, scenario.nodes), { level: 'as tested', key: `run${runs}` }), scenario)
  }
  const both = { verdict: 'reproduced', reason: 'mutex violated: client 0 and client 1 hold the lock at once' }

  for (const replicas of [3, 5]) {
    const scenario = planOf({ bugs: ['promise-forgotten'], constants: { replicas } })

    it(`a crash of one of ${replicas} servers without persistence causes two holders`, { repeats }, async () => {
      expect(await run(scenario, volatile)).toMatchObject(both)
    })

    it(`a crash of one of ${replicas} servers with persistence does not cause two holders`, { repeats }, async () => {
      expect(await run(scenario, durable)).toMatchObject({
        verdict: 'prevented',
        reason: 'client 1: lock at server 2: observed denied, but the model predicts granted',
      })
    })

    it(`only one client gets a majority of ${replicas} servers if none crashes`, { repeats }, async () => {
      const steps = scenario.steps.filter(({ step }) => step.kind !== 'crash' && step.kind !== 'restart')
      expect(await run({ ...scenario, steps }, volatile)).toMatchObject({
        verdict: 'prevented',
        reason: 'client 1: lock at server 2: observed denied, but the model predicts granted',
      })
    })
  }

  const drifting = planOf(
    chubbyCell.instances?.find(({ expect: expected, bugs = [] }) => expected === 'oneMaster' && bugs.length === 0) ?? {},
  )

  it('excessive clock drift causes two holders, with or without persistence', { repeats }, async () => {
    expect(await run(drifting, volatile)).toMatchObject(both)
    expect(await run(drifting, durable)).toMatchObject(both)
  })

  const late = planOf({ bugs: ['lease-from-receipt'] })

  it('measuring the lease from receipt of the reply causes two holders', { repeats }, async () => {
    expect(await run(late, volatile)).toMatchObject(both)
  })

  it('rejects other properties and traces in which a candidate crashes', () => {
    const { violations } = check(chubbyCell, { bugs: ['promise-forgotten'], properties: ['oneMaster'], constants: { candidates: 3 } })
    const [violation] = violations
    if (violation === undefined) throw new Error('there is at most one master')
    const replayed = replay(chubbyCell, { ...violation.trace, part: violation.part })
    const refused = (plan: () => unknown): string => {
      try {
        plan()
      } catch (error) {
        if (isUserError(error)) return error.message
      }
      return ''
    }
    const other = { ...replayed, trace: { ...replayed.trace, property: 'elected' } }
    expect(refused(() => electionPlan(other))).toMatch('this one violates elected')
    const crash = replayed.trace.steps.find(({ action }) => action === 'crash')
    const crashed = { ...replayed, trace: { ...replayed.trace, constants: { ...replayed.trace.constants, candidates: 3 } } }
    expect(crash).toBeDefined()
    expect(refused(() => electionPlan(crashed))).toMatch('which is also a candidate')
  })
})
