import { describe, expect, it } from 'vitest'
import { type Model, program, type State, simulation, type Transition } from '../../checker/index.ts'
import { chubby, dynamo, replication, transactions } from '../../models/index.ts'
import type { TraceDocument } from '../document/format.ts'
import type { Replay } from '../document/replay.ts'
import { planLockTrace } from './lock-schedules.ts'
import { planReplicaTrace } from './replica-traces.ts'
import type { KnownAnomaly } from './schedule.ts'
import { planStoreTrace } from './store-schedules.ts'
import { formatSteps } from './testing/calls.ts'
import { loadStarter } from './testing/starters.ts'

const myChubby = await loadStarter('chubby')
const myDynamo = await loadStarter('dynamo')
const myTransactions = await loadStarter('transactions')

type Constants = TraceDocument['constants']

/**
 * Takes steps in a model, and presents them as a trace of a property. A step is an action, its first argument, and any fields of its
 * second, as in `receive 1 from=0`. It stands for the first enabled transition that matches.
 */
function follow(model: Model, property: string, constants: Constants, text: string): Replay {
  const instance = program(model, { constants })
  const sim = simulation(instance)
  const states = sim.initialStates().slice(0, 1)
  const steps = text.split(', ').map((step) => {
    const [action, ...words] = step.split(' ')
    const matches = ({ args }: Transition): boolean =>
      words.every((word, i) =>
        word.includes('=')
          ? new RegExp(`\\b${word.replace('=', ':')}\\b`).test(JSON.stringify(args).replaceAll('"', ''))
          : String(args[i]) === word,
      )
    const enabled = sim.transitions(states.at(-1) as State)
    const taken = enabled.find((transition) => transition.action === action && matches(transition))
    if (taken === undefined) throw new Error(`"${step}" is not among ${JSON.stringify(enabled.map((one) => [one.action, one.args]))}`)
    states.push(taken.after)
    return taken
  })
  const trace = {
    model: model.name,
    property,
    kind: 'always',
    constants: instance.constants,
    bugs: [],
    initial: sim.record(states[0] as State),
    steps,
  }
  return { trace: trace as unknown as TraceDocument, program: instance, simulation: sim, states, transitions: steps, finding: null }
}

function change(replayed: Replay, changes: Partial<TraceDocument>): Replay {
  return { ...replayed, trace: { ...replayed.trace, ...changes } }
}

/** Replaces the last step with one of an action that a user has added to the model. */
function endWith(replayed: Replay, action: string, ...args: TraceDocument['steps'][number]['args']): Replay {
  const { steps } = replayed.trace
  return change(replayed, { steps: steps.map((step, i) => (i + 1 < steps.length ? step : { ...step, action, args })) })
}

/** Formats a schedule, with the number of the trace's step before the first of its steps. Clients go by their numbers. */
function format({ schedules }: KnownAnomaly, index = 0): string {
  const steps = schedules[index]?.steps ?? []
  const texts = steps.map(
    (step, i) => `${step.of === undefined || step.of === steps[i - 1]?.of ? '' : `${step.of}. `}${formatSteps([step])}`,
  )
  return texts.join(', ').replaceAll('client ', 'C')
}

describe('a trace of transactions', () => {
  it('splits an update into a read and a write, and commits the open transactions', () => {
    const steps = 'begin 0, begin 1, update 0, read 1, readRows 1, write 0, commit 0'
    const plan = planStoreTrace(
      follow(transactions, 'isolated', { control: 'mvcc-read-committed', workload: 'u[x] w[p] c | r[y] r[P] r[x] c' }, steps),
    )
    expect(format(plan)).toBe(
      '1. T1 begin, 2. T2 begin, 3. T1 read x, T1 write x 1, 4. T2 read y, 5. T2 scan, 6. T1 write p 1, 7. T1 commit, T2 commit',
    )
    expect(plan.schedules[0]?.existingKeys).toEqual(['x', 'y'])
  })

  it('predicts the value that a read returns in the model', () => {
    const replayed = follow(
      transactions,
      'isolated',
      { control: 'none', check: 'serializable', workload: 'dirty-read' },
      'begin 0, begin 1, write 0, read 1, read 1',
    )
    const reads = planStoreTrace(replayed).schedules[0]?.steps.filter(({ operation }) => operation === 'read')
    expect(reads?.map(({ predicted }) => predicted)).toEqual([1, 100])
  })

  it('waits for a lock timeout, and then also tries to roll back the open transactions', () => {
    const constants = { control: 'two-phase-locking', deadlocks: 'timeout', workload: 'dirty-write' }
    const plan = planStoreTrace(follow(transactions, 'isolated', constants, 'begin 0, write 0, begin 1, timeOut 1'))
    expect(format(plan)).toBe('1. T1 begin, 2. T1 write x 1, 3. T2 begin, 4. T2 write x 2, - timeOut, T1 commit, T2 commit')
    expect(format(plan, 1)).toMatch(/- timeOut, T1 rollback, T2 rollback$/)
  })

  it.each([
    ['isolated', { control: 'snapshot-first-committer-wins', check: 'own-level' }, 'snapshot-isolation'],
    ['isolated', { control: 'two-phase-locking', check: 'read-committed' }, 'read-committed'],
    ['P1', { control: 'read-uncommitted', check: 'phenomena' }, 'serializable'],
    ['OTV', { control: 'none', check: 'phenomena' }, 'monotonic-atomic-view'],
  ])('of %s with %j violates %s', (property, constants, level) => {
    expect(planStoreTrace(follow(transactions, property, constants, 'begin 0')).violates).toBe(level)
  })

  it.each(['noWaitCircle', 'noForcedAborts', 'someoneCommits', 'deadlock'])('of %s is rejected', (property) => {
    expect(() => planStoreTrace(follow(transactions, property, {}, 'begin 0'))).toThrow(
      `cannot observe a violation of ${property} of transactions; see docs/reference/systems.md`,
    )
  })

  it('of the starter model sends a request that had to wait only once, and rolls back the victim of a deadlock', () => {
    const [read, write] = ['kind=read key=x', 'kind=write key=x']
    const steps = `begin 0, begin 1, execute 0 ${read}, execute 1 ${read}, execute 0 ${write}, execute 1 ${write}, breakDeadlock 0, execute 1, commit 1`
    expect(format(planStoreTrace(follow(myTransactions, 'isolated', {}, steps)))).toBe(
      '1. T1 begin, 2. T2 begin, 3. T1 read x, 4. T2 read x, 5. T1 write x 1, 6. T2 write x 2, 7. T1 rollback, 9. T2 commit',
    )
  })

  it.each([
    ['vacuum', { kind: 'read', key: 'x' }],
    ['execute', { kind: 'increment', key: 'x' }],
    ['execute', null],
  ])('of the starter model is rejected if it has the step %s %j', (action, request) => {
    const replayed = endWith(follow(myTransactions, 'isolated', {}, 'begin 0, commit 0'), action, 0, request)
    expect(() => planStoreTrace(replayed)).toThrow(`step 2: action ${action} of my-transactions corresponds to no operation`)
  })
})

describe('a trace of chubby', () => {
  it('drops the pauses of clients and the upkeep of sessions', () => {
    const { constants = {} } = chubby.bugs['no-sequencer-check'] ?? {}
    const plan = planLockTrace(
      follow(chubby, 'ordered', constants, `act 0, die 0, ${'tick, receive 1, receive 2, '.repeat(2)}tick, endSession 0, arrive 0`),
    )
    expect([plan.violates, format(plan)]).toEqual(['fencing', '0. C0 acquire, 10. - expire, 11. C0 use'])
  })

  it('of the starter model has a step for each change of the holder, and for each write that arrives', () => {
    const first = 'masterReceives 2 from=0, clientReceives 0, release 0, masterReceives 2 kind=release'
    const second =
      'masterReceives 2 from=1, clientReceives 1, write 1, keepAlive 1, tick, tick, endSession 0, endSession 1, resourceReceives 3'
    expect(format(planLockTrace(follow(myChubby, 'ordered', {}, `${first}, ${second}`)))).toBe(
      '1. C0 acquire, 4. C0 release, 5. C1 acquire, 12. - expire, 13. C1 use',
    )
  })

  it('is rejected if it has another property, another action or no lock', () => {
    const replayed = follow(myChubby, 'ordered', {}, 'tick')
    expect(() => planLockTrace(change(replayed, { property: 'exclusive' }))).toThrow('cannot observe a violation of exclusive')
    expect(() => planLockTrace(endWith(replayed, 'elect'))).toThrow('step 1: action elect')
    expect(() => planLockTrace({ ...replayed, simulation: { ...replayed.simulation, view: () => ({}) } })).toThrow('step 1: action tick')
  })
})

describe('a trace of replication', () => {
  /** Plans steps whose arguments are written as JSON. The plan does not depend on the states. */
  function plan(property: string, text: string, fixedNodes?: number): KnownAnomaly {
    const steps = text
      .split(', ')
      .map((step) => step.split(' '))
      .map(([action, ...args]) => ({ action, args: args.map((arg) => JSON.parse(arg)) }))
    const trace = { model: replication.name, property, constants: { servers: 3 }, initial: {}, steps }
    return planReplicaTrace({ trace } as unknown as Replay, 'replication', fixedNodes)
  }

  it.each([
    [
      'connects a write to the replicas that receive it next',
      'write [0,1], ship 1, answer [0,1], commit 0, execute 1, receive 2 {"from":0}',
      '1. - cut 012/, C1 write x 1 @0, - settle, 2. - cut 01/, - settle, 6. - cut 02/, - settle',
    ],
    [
      'isolates a read, and keeps an earlier write from the replicas that receive it later',
      'write [0,0], read [2,1], ship 2',
      '1. - cut 0/, C0 write x 1 @0, - settle, 2. - cut /, C1 read x @2, - settle, 3. - cut 02/, - settle',
    ],
    [
      'gives each write of the starter model a client of its own',
      'write 0, write 0, ship 1, read 1',
      '1. - cut 0/, C1 write x 1 @0, - settle, 2. - cut 01/, C2 write x 2 @0, - settle, 3. - cut 01/, - settle, 4. - cut /, C0 read x @1, - settle',
    ],
    [
      'cuts off the old primary in a failover, and ships from it until a replica follows the new one',
      'fence 0, promote 1, write [1,0], ship 2, follow 2, ship 2',
      '2. - cut 12/, - failover @1, - settle, 3. - cut 1/, C0 write x 1 @1, - settle, 4. - cut 02/, - settle, 5. - cut 12/, - settle, 6. - cut 12/, - settle',
    ],
    [
      'keeps a write from the replicas that receive it only after a failover or a change of source',
      'write [0,0], promote 1, ship 2, write [0,0], follow 0, ship 2',
      '1. - cut 0/, C0 write x 1 @0, - settle, 2. - cut 12/, - failover @1, - settle, 3. - cut 02/, - settle, 4. - cut 0/, C0 write x 2 @0, - settle, 5. - cut 10/, - settle, 6. - cut 02/, - settle',
    ],
  ])('%s', (_, steps, schedule) => {
    expect(format(plan('linearizable', steps))).toBe(schedule)
  })

  it('is also tried without cuts, and with successive writes at the same moment', () => {
    const anomaly = plan('linearizable', 'write [0,0], write [0,1], read [1,0], write [0,0]')
    expect(anomaly.schedules.slice(1).map((_, i) => format(anomaly, i + 1))).toEqual([
      '1. C0 write x 1 @0, 2. C1 write x 2 @0, 3. C0 read x @1, 4. C0 write x 3 @0',
      '1. C0 write x 1 @0 &, 2. C1 write x 2 @0, 3. C0 read x @1, 4. C0 write x 3 @0',
    ])
  })

  it.each([
    ['linearizable', 'linearizable', 'x'],
    ['readYourWrites', 'read-your-writes', 'x'],
    ['monotonicReads', 'monotonic-reads', 'x'],
    ['convergence', 'convergence', 'x'],
    ['durable', 'no-lost-writes', 'x1'],
    ['onePrimary', 'no-lost-writes', 'x1'],
  ])('of %s violates %s, and writes %s', (property, violates, key) => {
    const anomaly = plan(property, 'write [0,0]')
    expect([anomaly.violates, anomaly.schedules[1]?.steps[0]?.key, anomaly.omits]).toEqual([violates, key, undefined])
  })

  it.each(['monotonicWrites', 'writesFollowReads', 'noResurrection', 'available'])('of %s is rejected', (property) => {
    expect(() => plan(property, 'write [0,0]')).toThrow(`cannot observe a violation of ${property}`)
  })

  it('is rejected if it has an unknown action', () => {
    expect(() => plan('durable', 'ship 1, compact 1')).toThrow('step 2: action compact of replication')
  })

  it('runs on its own number of nodes, or on more', () => {
    expect([undefined, 3, 5].map((nodes) => plan('durable', 'ship 1', nodes).schedules[0]?.nodes)).toEqual([3, 3, 5])
    expect(() => plan('durable', 'ship 1', 2)).toThrow('the trace has 3 nodes, but the system has 2')
  })
})

describe('a trace of dynamo', () => {
  const weak = { nodes: 3, N: 3, R: 1, W: 1, versions: 'lww', check: 'linearizability' }
  const plan = (replayed: Replay): KnownAnomaly => planReplicaTrace(replayed, 'dynamo', undefined)
  const walk = (constants: Constants, steps: string): Replay => follow(dynamo, 'freshReads', { ...weak, ...constants }, steps)

  it.each<readonly [string, Constants, string, string]>([
    [
      'runs a write when it starts and a read when it ends, with the replicas that take part',
      { R: 2 },
      'ask 1 coordinator=0, answer 1 2, ask 0 coordinator=1, receive 0, answer 1 0',
      '3. - cut 10/, C0 write x 1 @1, - settle, 5. - cut 20/, C1 read x @2, - settle',
    ],
    [
      'keeps a write from the replicas that receive it only after the next write has begun',
      { writers: 2 },
      'ask 0 coordinator=0, receive 1, ask 1 coordinator=1, receive 2 from=0',
      '1. - cut 01/, C0 write x 1 @0, - settle, 3. - cut 1/, C1 write x 2 @1, - settle',
    ],
    [
      'lets a write reach the replicas that acknowledge it',
      { writers: 2, W: 2 },
      'ask 0 coordinator=0, ask 1 coordinator=1, receive 2 from=0',
      '1. - cut 02/, C0 write x 1 @0, - settle, 2. - cut 1/, C1 write x 2 @1, - settle',
    ],
    [
      'lets a write reach all its replicas if a read comes next',
      {},
      'ask 0 coordinator=0, ask 1, answer 1 2, receive 1',
      '1. - cut 01/, C0 write x 1 @0, - settle, 3. - cut 2/, C1 read x @2, - settle',
    ],
    [
      'names the second key',
      { keys: 2, writers: 2, check: 'convergence' },
      'ask 0 coordinator=0, ask 1 coordinator=0',
      '1. - cut 0/, C0 write x 1 @0, - settle, 2. - cut 0/, C1 write x1 2 @0, - settle',
    ],
    [
      'deletes, and connects two nodes for anti-entropy',
      { deletes: true, antiEntropy: true },
      'ask 0 coordinator=0, synchronize 0,2',
      '1. - cut 0/, C0 delete x 1 @0, - settle, 2. - cut 02/, - settle',
    ],
    [
      'restarts a node when it comes back, or when it crashes for good',
      { crashes: 2 },
      'crash 0, crash 1, restart 0',
      '2. - restart @1, 3. - restart @0',
    ],
    ['restarts a node for each of its crashes', { crashes: 2 }, 'crash 0, restart 0, crash 0', '2. - restart @0, 3. - restart @0'],
    [
      'connects a stand-in to its replica for a handoff',
      { N: 2, quorum: 'sloppy', crashes: 1 },
      'crash 1, ask 0 coordinator=0, receive 2, restart 1, handoff 2',
      '2. - cut 02/, C0 write x 1 @0, - settle, 4. - restart @1, 5. - cut 21/, - settle',
    ],
  ])('%s', (_, constants, steps, schedule) => {
    expect(format(plan(walk(constants, steps)))).toBe(schedule)
  })

  it('is also tried with simultaneous writes that no link connects', () => {
    const anomaly = plan(walk({ writers: 2 }, 'ask 0 coordinator=0, ask 1 coordinator=1'))
    expect(format(anomaly, 3)).toBe('- cut /, 1. C0 write x 1 @0 &, 2. C1 write x 2 @1')
  })

  it.each([
    ['freshReads', 'regular'],
    ['durability', 'no-lost-writes'],
    ['noResurrection', 'no-lost-writes'],
  ])('of %s violates %s', (property, violates) => {
    expect(plan(change(walk({}, 'ask 0'), { property })).violates).toBe(violates)
  })

  it.each([
    ['receive 1 write=2, receive 1 write=1', expect.stringContaining('overtakes on the same link (step 4)')],
    ['receive 1 write=1, receive 1 write=2', undefined],
    ['receive 1 write=2, receive 2 write=1', undefined],
  ])('omits the order of messages only if one overtakes another on a link: %s', (deliveries, omits) => {
    expect(plan(walk({ writes: 2 }, `ask 0 coordinator=0, ask 0 coordinator=0, ${deliveries}`)).omits).toEqual(omits)
  })

  it('omits clock skew, unless it is a trace of convergence', () => {
    const replayed = walk({}, 'ask 0')
    const skewed = change(replayed, { initial: { ...replayed.trace.initial, 'ahead[1]': 1 } })
    expect([skewed, change(skewed, { property: 'convergence' }), replayed].map((one) => plan(one).omits)).toEqual([
      'clock skew',
      undefined,
      undefined,
    ])
  })

  describe('in the starter model', () => {
    const walkStarter = (constants: Constants, steps: string): Replay => follow(myDynamo, 'freshReads', constants, steps)
    const read = (client: number): string => `get ${client}, readReplica ${client} 0, readReplica ${client} 2`

    it('lets the first replica of a write coordinate it, and the last replica of a read', () => {
      const steps = `${read(0)}, ${read(1)}, store 1 from=5, store 0 from=4, store 2 from=5, store 0 from=5`
      expect(format(plan(walkStarter({ N: 3, R: 2, W: 2 }, steps))).split(/, (?=\d+\.)/)).toEqual([
        '3. - cut 02/, C0 read x @2, - settle',
        '6. - cut 02/, C1 read x @2, - settle',
        '7. - cut 12/, C1 write x 2 @1, - settle',
        '8. - cut 0/, C0 write x 1 @0, - settle',
        '9. - cut 12/, - settle',
        '10. - cut 10/, - settle',
      ])
    })

    it('is rejected if it has an unknown action, or uses the stand-in of a sloppy quorum', () => {
      const replayed = walkStarter({ N: 3 }, 'get 0')
      expect(() => plan(endWith(replayed, 'repair', 1))).toThrow('step 1: action repair of my-dynamo')
      expect(() => plan(endWith(replayed, 'store', 3, { from: 4 }))).toThrow('step 1: action store of my-dynamo')
    })
  })
})
