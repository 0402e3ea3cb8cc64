import { describe, expect, it } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { replayOnTarget } from '../../api/drivers.ts'
import { check, type Model } from '../../checker/index.ts'
import { decodePlan } from '../../cluster/replay-string.ts'
import { memoize } from '../../core/collections.ts'
import { raft, raftClients } from '../../models/index.ts'
import type { TraceDocument } from '../document/format.ts'
import { describeRaftObjects, describeRaftPrograms } from './testing/raft-clusters.ts'

const findTrace = (model: Model, bug: string) => check(model, { bugs: [bug], strategy: 'bfs' }).violations[0]?.trace as TraceDocument
const traceOf = memoize((bug: string) => findTrace(raft, bug))
const replayBug = (bug: string, nodes: Parameters<typeof replayOnTarget>[2]) => replayOnTarget(raft, traceOf(bug), nodes)
const bugs = Object.keys(raft.bugs)

describe.each([[[]], [['pre-vote', 'no-op', 'lease']], [['ticks', 'lazy-replication', 'no-op']]])(
  'a library with the features %j',
  (features) => {
    it.each(bugs)('violates the property of %s if it has that bug', async (bug) => {
      const run = await replayBug(bug, describeRaftObjects(...features, bug))
      expect([run.verdict, run.otherProperty]).toEqual(['reproduced', undefined])
    })

    it('prevents a lost vote and Figure 8 if it is correct', async () => {
      for (const bug of ['vote-not-persisted', 'commit-earlier-term']) {
        const { verdict, reason, warnings } = await replayBug(bug, { ...describeRaftObjects(...features), runs: 30 })
        expect([verdict, warnings], reason).toEqual(['prevented', undefined])
      }
    })
  },
)

describe('a replay of a Raft trace', () => {
  it('adds writes, so that it finds a vote for a shorter log of the same term', async () => {
    const run = await replayBug('vote-without-log-check', describeRaftObjects('no-op', 'vote-for-shorter-log'))
    expect(run.reason).toMatch(/^leaderCompleteness is violated/)
  })

  it('shrinks a find to the length of the trace, and gives it a replay string', async () => {
    const nodes = describeRaftObjects('vote-not-persisted')
    const { reason, replay = '', report } = await replayBug('vote-not-persisted', nodes)
    expect(reason).toMatch(/^electionSafety is violated: nodes \d and \d both lead term 1/)
    expect(decodePlan(replay).schedule).toHaveLength(traceOf('vote-not-persisted').steps.length)
    await expect(checkCluster({ ...nodes, replay, quiet: true })).rejects.toMatchObject({ message: report })
  })

  it('lets further nodes vote in a larger cluster', async () => {
    const run = await replayBug('vote-not-persisted', { ...describeRaftObjects('vote-not-persisted'), nodes: 5 })
    expect(run.verdict).toBe('reproduced')
  })

  it.each(['tcp', 'http'] as const)('runs unmodified programs with a file and %s', async (transport) => {
    const replayOn = (...switches: string[]) =>
      replayBug('vote-not-persisted', { ...describeRaftPrograms(transport, 'pre-vote', ...switches), runs: 20 })
    expect([(await replayOn('vote-not-persisted')).verdict, (await replayOn()).verdict]).toEqual(['reproduced', 'prevented'])
  })

  it('does not count a client program as a server', async () => {
    const nodes = describeRaftPrograms('tcp', 'vote-not-persisted')
    const run = await replayBug('vote-not-persisted', { ...nodes, programs: { client: {}, ...nodes.programs }, calls: {}, runs: 20 })
    expect(run.reason).toMatch(/^electionSafety is violated/)
  })

  it("retries a write with that write's value", async () => {
    const nodes = describeRaftObjects()
    const retried: unknown[] = []
    const calls = {
      write: { value: (n: number) => `entry ${n}`, run: nodes.calls?.['write'] },
      retry: (_: unknown, value: unknown) => void retried.push(value),
      read: () => 0,
    }
    await replayOnTarget(raftClients, findTrace(raftClients, 'duplicated-command-on-retry'), { ...nodes, calls, runs: 5 } as never)
    expect(new Set(retried)).toEqual(new Set(['entry 1']))
  })

  it("names a violation of another property than the trace's", async () => {
    const run = await replayBug('vote-not-persisted', { ...describeRaftObjects('commit-on-half'), runs: 20 })
    expect([run.verdict, run.otherProperty]).toEqual([
      'reproduced',
      expect.stringMatching(/^(leaderCompleteness|stateMachineSafety|committedStays)$/),
    ])
  })

  it('does not call a bug prevented if only the ordinary search finds a violation', async () => {
    const nodes = describeRaftObjects()
    const calls = { ...nodes.calls, compact: (node: object) => void Object.assign(node, { isCorrupt: true }) }
    const run = await replayBug('vote-not-persisted', {
      ...nodes,
      calls,
      always: { intact: (all) => !all.some((node: { isCorrupt?: true }) => node.isCorrupt) },
      runs: 10,
    })
    expect(run).toMatchObject({
      verdict: 'reproduced',
      foundBy: 'search',
      otherProperty: 'intact',
      reason: expect.stringContaining('in a random run'),
    })
  })

  it('leaves the calls whose argument comes from a trace out of the ordinary search', async () => {
    const nodes = describeRaftObjects()
    const calls = { ...nodes.calls, members: () => expect.unreachable() }
    expect((await replayBug('vote-not-persisted', { ...nodes, calls, runs: 10 })).verdict).toBe('prevented')
  })

  it('says if a violation needs a restart that the trace lacks', async () => {
    const { reason } = await replayBug('votes-kept-across-terms', describeRaftObjects('term-not-persisted'))
    expect(reason).toMatch(/^electionSafety is violated after a restart that the trace lacks/)
  })

  it("checks the options' eventually once the steering has ended", async () => {
    const run = await replayBug('vote-not-persisted', {
      ...describeRaftObjects(),
      runs: 20,
      settleMs: 1000,
      eventually: { never: () => false },
    })
    // The run looks for another property, and must still end when the time to recover is over.
    expect([run.otherProperty, run.warnings]).toEqual(['never', undefined])
  })

  const correct = describeRaftObjects()
  it.each([
    [
      'messages never arrive',
      'commit-on-half',
      { start: (context: never) => correct.start({ ...(context as object), onMessage: () => {} } as never) },
      /No run reached step 4.*no leader was elected at all/,
    ],
    ['the cluster is too small', 'votes-counted-not-voters', { nodes: 3 }, /needs 5 nodes, but the cluster has 3/],
    ['no call writes', 'commit-on-half', { calls: {} }, /needs the call write/],
    [
      'every write throws',
      'vote-not-persisted',
      { calls: { write: () => Promise.reject(new Error('no such method')) } },
      /write never succeeded: .*no such method/,
    ],
    [
      'every write is refused',
      'vote-not-persisted',
      { calls: { write: () => ({ error: 'not the leader' }) } },
      /write never succeeded: .*refusal/,
    ],
    [
      'no write returns',
      'vote-not-persisted',
      { calls: { write: () => new Promise(() => {}) } },
      /write never succeeded: it never returned/,
    ],
    ['nodes may not crash', 'vote-not-persisted', { faults: ['drop'] }, /allow no crash/],
    ['its property is skipped', 'vote-not-persisted', { skipProperties: ['electionSafety'] }, /electionSafety.*was not tested/],
    [
      'no entry is shown as committed',
      'commit-on-half',
      { raft: (node: unknown) => ({ ...correct.raft?.(node), committed: 0 }) },
      /no entry was committed/,
    ],
  ])('is inconclusive if %s', async (_, bug, changes, reason) => {
    const run = await replayBug(bug, { ...correct, runs: 10, ...changes } as never)
    expect([run.verdict, `${run.reason} ${run.gaps?.[0]?.cause}`]).toEqual(['inconclusive', expect.stringMatching(reason)])
  })

  it('is inconclusive if the trace is about clients, and the options check no history', async () => {
    const trace = findTrace(raftClients, 'stale-read-from-deposed-leader')
    const run = await replayOnTarget(raftClients, trace, { ...correct, runs: 10, calls: { ...correct.calls, read: () => 0 } })
    expect(run.reason).toMatch(/linearizable.*the options do not check it/)
  })
})
