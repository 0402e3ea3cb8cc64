import { describe, expect, it } from 'vitest'
import { effort } from '../core/testing/effort.ts'
import {
  counter,
  fencedLock,
  keyValue,
  type LevelName,
  lease,
  levelNames,
  log,
  mutex,
  ownedMutex,
  queue,
  register,
  set,
} from '../properties/index.ts'
import type { ClusterConsistency } from './consistency-options.ts'
import type { Untyped } from './disk.ts'
import type { ClusterOptions } from './options.ts'
import { checkBriefly, findFailure } from './testing/check.ts'
import { createCounter, createLock, createLog, createMap, createQueue, createRegister, createSet } from './testing/stores.ts'

type Store = ClusterOptions<Untyped>
type Parameters = Partial<ClusterConsistency>

const seed = Number(process.env['FUZZ_SEED'] ?? 1)
const sessionLevels: LevelName[] = ['read-your-writes', 'monotonic-reads', 'monotonic-writes', 'writes-follow-reads']
const strongLevels: LevelName[] = ['linearizable', 'sequential', 'causal', 'causal-convergence', 'pram', 'regular', 'safe', 'k-atomic']

const acquire = (node: Untyped) => node.acquire()
const release = (node: Untyped) => node.release()
const withMutex = (start: Store['start']): Store => ({ start, calls: { acquire: async (node) => Boolean(await acquire(node)), release } })
const withTokens = (start: Store['start']): Store => ({ start, calls: { acquire, use: (node, token) => node.use(token) } })
const withLease = (start: Store['start'], ms: number): Store => ({
  start,
  calls: { acquire: { run: async (node) => Boolean(await acquire(node)), value: () => ms }, release },
})
const withFewElements = ({ start, calls }: Store): Store => ({
  start,
  calls: { ...calls, add: { run: (node, item) => node.add(item), value: (unique) => unique % 3 } },
})

const correct: [string, Store, Untyped, LevelName[], Parameters?][] = [
  ['a last-writer-wins map', createMap(), keyValue, ['eventual', 'no-lost-writes', 'read-your-writes', 'monotonic-reads']],
  ['an add-wins set', createSet(), set, ['eventual', 'read-your-writes']],
  ['an add-wins set whose elements recur', withFewElements(createSet()), set, ['eventual', 'read-your-writes']],
  ['a counter', createCounter(), counter, ['eventual']],
  ['a log', createLog(), log, ['eventual', 'no-lost-writes', ...sessionLevels]],
  ['a register on a server', createRegister(), register, [...strongLevels, ...sessionLevels, 'eventual'], { versions: 'real-time' }],
  ['a cached register', createRegister(100), register, ['bounded-staleness', 'eventual'], { deltaNs: 101e6 }],
  ['a queue that redelivers', createQueue(true), queue, ['at-least-once']],
  ['a queue that does not redeliver', createQueue(false), queue, ['at-most-once']],
  ['a queue that does not redeliver, without faults', { ...createQueue(false), faults: [] }, queue, ['exactly-once', 'linearizable']],
  ['a lock', withMutex(createLock()), mutex, ['linearizable']],
  ['a lock with named owners', withMutex(createLock()), ownedMutex, ['linearizable']],
  ['a lock that expires, with fencing', withTokens(createLock(50)), fencedLock, ['linearizable']],
  ['a lease', withLease(createLock(100), 99), lease, ['linearizable']],
]

const faulty: [string, Store, Untyped, LevelName, RegExp, Parameters?][] = [
  ['a map whose versions ignore its peers', createMap('ignores-peers'), keyValue, 'eventual', /lost write: node \d wrote \S+ to k\d/],
  ['a map whose versions ignore its peers', createMap('ignores-peers'), keyValue, 'no-lost-writes', /lost write/],
  ['a map without tombstones', createMap('forgets-deletions'), keyValue, 'eventual', /lost write: node \d deleted k\d/],
  ['a map with a stale cache', createMap('hides-own-writes'), keyValue, 'read-your-writes', /stale read: node \d read/],
  ['a map that shows late messages', createMap('goes-back'), keyValue, 'monotonic-reads', /non-monotonic read/],
  ['a last-writer-wins map in real time', createMap(), keyValue, 'eventual', /real time/, { versions: 'real-time' }],
  ...(['causal', 'causal-convergence', 'pram', 'sequential'] as const).map((level): (typeof faulty)[number] => [
    'a map that shows late messages',
    createMap('goes-back'),
    keyValue,
    level,
    /read/,
  ]),
  ['a set without tombstones', createSet('no-tombstones'), set, 'eventual', /found \d+, although an acknowledged removal/],
  ['a set in memory', createSet('in-memory'), set, 'eventual', /lost write: node \d added \d+.*The final reads:\n {2}read\(\) on node 0/s],
  [
    'a counter with one total',
    createCounter('one-total'),
    counter,
    'eventual',
    /add up to 2, as if node \d's increment\(1\) had been lost/,
  ],
  ['a log in the order of arrival', createLog('arrival-order'), log, 'eventual', /divergent reads/],
  ['a log that keeps an unacknowledged entry to itself', createLog('outbox-in-two-writes'), log, 'eventual', /divergent.*never returns/s],
  ['a log that sends single entries', createLog('single-entries'), log, 'monotonic-writes', /reordered writes/],
  ['a log that sends only its own entries', createLog('own-entries'), log, 'writes-follow-reads', /causality violation/],
  ...(['linearizable', 'regular', 'safe', 'k-atomic'] as const).map((level): (typeof faulty)[number] => [
    'a cached register',
    createRegister(100),
    register,
    level,
    /read/,
  ]),
  ['a cached register with a bound', createRegister(100), register, 'k-atomic', /last 3/, { k: 3 }],
  ['a cached register with a bound', createRegister(100), register, 'bounded-staleness', /50 ms stale/, { deltaNs: 50e6 }],
  ['a queue that does not redeliver', createQueue(false), queue, 'at-least-once', /lost item: node \d enqueued/],
  ['a queue that does not redeliver', createQueue(false), queue, 'exactly-once', /lost item/],
  ['a queue that redelivers', createQueue(true), queue, 'at-most-once', /duplicate delivery/],
  ['a lock that forgets its owner', withMutex(createLock(undefined, 'forgets-owner')), mutex, 'linearizable', /holds\sit/],
  ['a resource that ignores tokens', withTokens(createLock(50, 'ignores-tokens')), fencedLock, 'linearizable', /use/],
  ['a lease that ends early', withLease(createLock(100), 200), lease, 'linearizable', /acquire/],
]

describe('the option consistency', () => {
  it.each(correct)('passes %s', async (_, store, spec, levels, parameters) => {
    const result = await checkBriefly({ ...store, consistency: { spec, levels, ...parameters }, runs: effort(400), seed })
    expect(result).toMatchObject({ untested: [], warnings: [] })
    expect(result.summary).toContain(`: ${levels.join(', ')}, noFailure.`)
  })

  it.each(faulty.map(([name, store, spec, level, ...rest]) => [name, level, store, spec, ...rest] as const))(
    'finds that %s violates %s, in a run that replays',
    async (_, level, store, spec, report, parameters?) => {
      const options = { ...store, consistency: { spec, levels: [level], ...parameters } }
      const error = await findFailure(options)
      expect(error).toMatchObject({ property: level, message: expect.stringMatching(report) })
      const replayed = await findFailure({ ...options, replay: error.replay })
      expect(replayed.message.split('\n')[0]).toBe(error.message.split('\n')[0])
    },
  )

  it('is tested here with every level, on nodes that have it and on nodes that lack it', () => {
    expect(new Set(correct.flatMap(([, , , levels]) => levels))).toEqual(new Set(levelNames))
    expect(new Set(faulty.map(([, , , level]) => level))).toEqual(new Set(levelNames))
  })
})
