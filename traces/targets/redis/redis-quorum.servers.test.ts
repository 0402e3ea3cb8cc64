/**
 * Replays the anomalies of the `dynamo` model on Redis servers, and checks that the appropriate level prevents each. Also checks
 * conformance on random walks.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { check, program, type State, simulation, type TraceStep } from '../../../checker/index.ts'
import { dynamo } from '../../../models/index.ts'
import { RedisConnection, RedisServer, redisProgram, redisRemedy } from '../../../servers/redis/redis-server.ts'
import { ServerSandbox } from '../../../servers/server-sandbox.ts'
import { type Replay, replay } from '../../document/replay.ts'
import { quorumPlan } from '../../replay/quorum/quorum-plan.ts'
import { type RealRun, replayOn } from '../../replay/replayer.ts'
import { repeats } from '../../replay/testing/repeats.ts'
import { RedisQuorum } from './redis-quorum.ts'
import { durableSettings, quorumOptions, redisQuorumTarget } from './redis-quorum-target.ts'

type Constants = Readonly<Record<string, number | boolean | string>>

const two = { nodes: 2, N: 2, R: 1, W: 2 }
const skewed = { ...two, writes: 2, readers: 0, skew: 2, check: 'durability' }
const sloppy = { nodes: 4, quorum: 'sloppy', crashes: 1 }

/** The violated property and the model constants for each anomaly. */
const scenarios: Readonly<Record<string, readonly [property: string, constants: Constants]>> = {
  'stale read, R + W <= N': ['freshReads', { R: 1, W: 2, check: 'freshness' }],
  'new, then old, R + W > N': ['linearizable', { reads: 2 }],
  'new, then old, by one client': ['monotonicReads', { reads: 2, check: 'sessions' }],
  'later write lost, clocks apart': ['durability', skewed],
  'own write not read, clocks apart': ['readYourWrites', { ...two, skew: 2, writes: 3, context: true, readers: 0, check: 'sessions' }],
  'stale read, disjoint sloppy quorums': ['freshReads', { ...sloppy, check: 'freshness' }],
  'stale read, a node suspected of failure': [
    'freshReads',
    { nodes: 2, N: 1, R: 1, W: 1, quorum: 'sloppy', suspicions: 1, check: 'freshness' },
  ],
  'replicas differ after a lost message': ['convergence', { ...two, W: 1, readers: 0, drops: 1, check: 'convergence' }],
}

/** The expected result at each level, in the order of the target's `levels`. ✗ means reproduced. */
const measured: Readonly<Record<string, string>> = {
  'stale read, R + W <= N': '✗ | waits | ✗ | ✗ | ✗ | ✗',
  'new, then old, R + W > N': '✗ | ✗ | newer | ✗ | ✗ | ✗',
  'new, then old, by one client': '✗ | ✗ | newer | ✗ | ✗ | ✗',
  'later write lost, clocks apart': '✗ | ✗ | ✗ | newer | ✗ | ✗',
  'own write not read, clocks apart': '✗ | ✗ | ✗ | newer | ✗ | ✗',
  'stale read, disjoint sloppy quorums': '✗ | ✗ | ✗ | ✗ | refused | ✗',
  'stale read, a node suspected of failure': '✗ | ✗ | ✗ | ✗ | refused | ✗',
  'replicas differ after a lost message': '✗ | ✗ | ✗ | ✗ | ✗ | ✗',
}

describe.skipIf(redisProgram() === null)(`quorums over Redis servers${redisProgram() === null ? ` (${redisRemedy})` : ''}`, () => {
  let sandbox: ServerSandbox
  let servers: readonly RedisServer[] = []
  let runs = 0

  beforeAll(async () => {
    sandbox = new ServerSandbox('redis-quorum-test')
    servers = await Promise.all(Array.from({ length: 4 }, () => RedisServer.start(sandbox, redisProgram() ?? '', durableSettings)))
  })
  afterAll(() => sandbox?.close())

  const run = async (replayed: Replay, level = 'as in the trace'): Promise<RealRun> => {
    const scenario = quorumPlan(replayed)
    runs += 1
    const adapter = new RedisQuorum(servers.slice(0, scenario.nodes), quorumOptions(replayed, level, `run${runs}`))
    const found = await replayOn(adapter, scenario)
    // Restart any server that the trace left crashed.
    for (const server of servers) if (!(await isReachable(server))) await server.restart()
    return found
  }

  it.each(Object.keys(scenarios))('reproduce "%s" except at the level that prevents it', { repeats }, async (name) => {
    const [property, constants] = scenarios[name] as readonly [string, Constants]
    const [violation] = check(dynamo, { constants, properties: [property] }).violations
    if (violation === undefined) throw new Error('not violated')
    const replayed = replay(dynamo, { ...violation.trace, part: violation.part })
    const cells: string[] = []
    for (const level of redisQuorumTarget.levels) cells.push(cellOf(await run(replayed, level)))
    expect(cells.join(' | ')).toBe(measured[name])
  })

  const walksOfEach = 4
  const walked = { writers: 2, writes: 2, readers: 1, reads: 2 }
  const walks: Readonly<Record<string, Constants>> = {
    'no repair': walked,
    'repair after reads': { ...walked, readRepair: 'async', skew: 1 },
    'repair before reads return': { ...walked, readRepair: 'sync' },
    'timestamps after the newest': { ...walked, ...two, stamps: 'query', readRepair: 'sync' },
    'crashes with sloppy quorums': { ...walked, ...sloppy, crashes: 2, drops: 1 },
    'crashes with strict quorums': { ...walked, crashes: 2, readRepair: 'sync', drops: 1 },
    'suspicions with sloppy quorums': { ...walked, nodes: 3, N: 2, R: 1, W: 2, quorum: 'sloppy', suspicions: 2, readRepair: 'async' },
    'deletions and repairs': { ...walked, ...two, deletes: true, collection: true, antiEntropy: true, skew: 1 },
    'lost disks and virtual nodes': { ...walked, tokens: 2, losses: 1, crashes: 1, antiEntropy: true },
  }

  it.each(Object.keys(walks))('conform on random walks: %s', async (name) => {
    for (let seed = 1; seed <= walksOfEach; seed += 1) {
      const found = await run(walk(walks[name] ?? {}, seed))
      const last = found.steps.at(-1)
      expect(`${seed}: ${found.reason} ${last?.isAllowed ? '' : JSON.stringify(last)}`).toMatch(
        /: (every step matched the model|linearizable violated)/,
      )
    }
  })

  it.each([
    [{ bugs: ['clock-truncated'] }, 'clock-truncated is a bug of vector clocks'],
    [{ property: 'availability' }, 'this one violates availability'],
    [{ constants: { versions: 'vector', keys: 1 } }, 'this one has versions=vector'],
    [{ constants: { versions: 'lww', keys: 2 } }, 'this one has keys=2'],
  ])('reject a trace with %j', (changed, why) => {
    const replayed = walk({}, 1)
    expect(() => quorumPlan({ ...replayed, trace: { ...replayed.trace, ...changed } })).toThrow(why)
  })
})

function cellOf({ verdict, steps }: RealRun): string {
  if (verdict !== 'prevented') return verdict === 'reproduced' ? '✗' : verdict
  const last = steps.at(-1)?.outcome.kind
  return last === 'blocked' ? 'waits' : last === 'error' ? 'refused' : 'newer'
}

async function isReachable({ address }: RedisServer): Promise<boolean> {
  const connection = await RedisConnection.open(address).catch(() => null)
  connection?.close()
  return connection !== null
}

/** Returns a random walk, labelled as a violation of linearizability. */
function walk(constants: Constants, seed: number): Replay {
  const instance = program(dynamo, { constants, properties: ['linearizable'] })
  const sim = simulation(instance)
  const random = seededRandom(seed)
  const starts = sim.initialStates()
  const states: State[] = [starts[random(starts.length)] as State]
  const transitions: Replay['transitions'][number][] = []
  while (transitions.length < 30) {
    const next = sim.transitions(states.at(-1) as State)
    const taken = next[random(next.length)]
    if (taken === undefined) break
    transitions.push(taken)
    states.push(taken.after)
  }
  const steps: readonly TraceStep[] = transitions.map(({ action, args, process }) => ({ action, args, process }))
  const [property, kind] = ['linearizable', 'always'] as const
  const initial = sim.record(states[0] as State)
  const head = {
    schema: 1,
    model: 'dynamo',
    constants: instance.constants,
    bugs: [],
    strategy: 'random',
    seed,
    message: '',
    part: null,
  } as const
  return { trace: { ...head, property, kind, initial, steps }, program: instance, simulation: sim, states, transitions, finding: null }
}

/** A linear congruential generator (Numerical Recipes). */
function seededRandom(seed: number): (below: number) => number {
  let state = seed
  return (below) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
}
