import { stat } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import type { ReplicaSession } from './contract.ts'
import { runSchedule } from './testing/calls.ts'
import { connectMessagingQuorum } from './testing/messaging-quorum.ts'
import { connectPrimaryBackup, connectQuorum, connectRevisions, connectSiblings } from './testing/replica-sets.ts'

const primary = connectPrimaryBackup()
const quorum = connectQuorum()
const refuse = () => Promise.reject(new Error('busy'))

/** Runs a schedule on a system that stores nothing, and returns the arguments that its functions receive, without the final reads. */
async function listReceived(steps: string, overrides: object = {}, settings: Parameters<typeof runSchedule>[2] = {}): Promise<string> {
  const received: string[] = []
  const note =
    (name: string) =>
    (_: unknown, ...args: readonly (string | number | ReplicaSession)[]) =>
      void received.push([name, ...args.map((arg) => (typeof arg === 'object' ? arg.client : arg))].join(' '))
  const functions = Object.fromEntries(['read', 'write', 'delete', 'cut', 'heal', 'restart', 'failover'].map((name) => [name, note(name)]))
  await runSchedule({ model: 'replication', start: () => received.splice(0), ...functions, ...overrides }, steps, settings)
  return received.filter((call) => !call.includes('auditor')).join(', ')
}

describe('a schedule on a replica set', () => {
  it('ends by healing all links, letting replication run and reading every key at every node', async () => {
    const steps = '- cut 01/, A write x 1, A write y 2, A delete y 3, - restart @2, - failover @1, B read x @2'
    expect(await runSchedule(connectPrimaryBackup('local reads'), steps)).toMatchObject({
      failure: null,
      calls: [
        ...['cut 0–2, 1–2', 'A: write x := 1 at node 0', 'A: write y := 2 at node 0', 'A: delete y at node 0', 'node 2 restarts'],
        ...['fail over to node 1 -> node 1 is the primary', 'B: read x at node 2', 'heal 0–2, 1–2'],
        ...[0, 1, 2].map((node) => `auditor ${node}: read x at node ${node} -> 1`),
        ...[0, 1, 2].map((node) => `auditor ${node}: read y at node ${node}`),
      ],
    })
  })

  it.each([
    [
      'cuts before it heals, and changes only the links that differ',
      '- cut 01/, - cut 12/',
      'cut 0 2, cut 1 2, cut 0 1, heal 1 2, heal 0 1, heal 0 2',
    ],
    ['keeps the links of overlapping groups', '- cut 01/12, - cut 01/12', 'cut 0 2, heal 0 2'],
    [
      'sends a request without a node to the primary',
      'A read x, - failover @2, A write x 1, A read x',
      'read 0 x A, failover 2, write 2 x 1 A, read 2 x A',
    ],
    [
      'writes to a deposed primary, but never to a backup',
      '- failover @2, A write x 1 @0, A delete x 2 @1, A read x @1',
      'failover 2, write 0 x 1 A, delete 2 x A, read 1 x A',
    ],
    ['does not fail over to the primary', '- failover @0, - failover @1, - failover @1, - failover @0', 'failover 1, failover 0'],
    ['does not let a fault overtake an overlapping request', 'A write x 1 &, - restart @1', 'write 0 x 1 A, restart 1'],
  ])('%s', async (_, steps, expected) => {
    expect(await listReceived(steps)).toBe(expected)
  })

  it('writes to any node without a primary', async () => {
    expect(await listReceived('A write x 1 @2', { model: 'dynamo' })).toBe('write 2 x 1 A')
  })

  it.each([
    ['chooses another node', () => 2, 2],
    ['returns something other than a number', () => 'done', 1],
    ['returns false', () => false, 0],
    ['throws', refuse, 0],
  ])('follows the primary if a failover %s', async (_, failover, node) => {
    expect(await listReceived('- failover @1, A write x 1', { failover })).toBe(`write ${node} x 1 A`)
  })

  it('fails if a failover names an unknown node', async () => {
    const { failure } = await runSchedule({ ...primary, failover: () => 3 }, '- failover @1')
    expect(failure).toContain('returned 3; return the number of the new primary')
  })

  it('judges lost writes by the node that is the primary in the end', async () => {
    const steps = '- cut 12/, A write x 1, - failover @1'
    const spec = { ...connectPrimaryBackup('async', 'local reads', 'no truncation') }
    expect((await runSchedule(spec, steps)).findViolation('no-lost-writes')).toContain('in the end node 1 returns nothing')
    expect((await runSchedule({ ...spec, model: 'dynamo' }, steps)).findViolation('no-lost-writes')).toBeNull()
  })

  it.each(['write', 'delete'])('takes a %s that returns false for a refusal', async (operation) => {
    const { calls } = await runSchedule({ ...quorum, [operation]: () => false }, `A ${operation} x 1`)
    expect(calls[0]).toMatch(/ refused$/)
  })

  it('starts as many nodes as the schedule has, or else as the adapter names', async () => {
    const countNodes = async (spec: object, settings = {}) => (await runSchedule(spec, 'A read x', settings)).calls.length - 1
    const fixed = { ...quorum, nodes: 5 }
    expect([await countNodes(quorum), await countNodes(fixed), await countNodes(fixed, { nodes: 4 })]).toEqual([3, 5, 4])
  })

  it('keeps one session for each client', async () => {
    const read = (_: unknown, _node: number, _key: string, session: ReplicaSession) => {
      session['reads'] = (session['reads'] ?? 0) + 1
      return session['reads']
    }
    const { calls } = await runSchedule({ ...quorum, read }, 'A read x, B read x, A read x')
    expect(calls.slice(0, 3).map((call) => call.at(-1))).toEqual(['1', '1', '2'])
  })

  it('reads before each write if reads return siblings, and gives up if that read is refused', async () => {
    const { calls } = await runSchedule(connectSiblings(), 'A write x 1, B delete x 2, - cut /, B write x 3')
    expect(calls.slice(0, 7)).toEqual([
      ...['A: read x at node 0 -> []', 'A: write x := 1 at node 0', 'B: read x at node 0 -> [1]', 'B: delete x at node 0'],
      ...['cut 0–1, 0–2, 1–2', 'B: read x at node 0 refused', 'heal 0–1, 0–2, 1–2'],
    ])
  })

  it('sorts siblings, and drops repetitions and tombstones', async () => {
    const { calls } = await runSchedule({ ...quorum, read: () => [10, '9', null, 10, 11] }, 'A read x')
    expect(calls[0]).toBe('A: read x at node 0 -> [9,10,11]')
  })

  it('replicates only while a request waits, or when the schedule settles', async () => {
    const { calls } = await runSchedule(
      connectQuorum('one replica'),
      '- cut /, A write x 1, - cut 012/, A read x @1, - settle, A read x @1',
    )
    expect(calls.slice(3, 5)).toEqual(['A: read x at node 1', 'A: read x at node 1 -> 1'])
  })

  it.each([true, false])('finishes blocked and queued requests once the links have healed (pumped: %s)', async (isPumped) => {
    const spec = connectMessagingQuorum({ isPumped, writesBack: true })
    const { calls } = await runSchedule(spec, '- cut /, A write x 1, A write x 2, A write x 3, A write x 4, A write x 5')
    expect(calls.slice(1, 3)).toEqual(['A: write x := 1 at node 0', 'heal 0–1, 0–2, 1–2'])
    expect(calls.slice(-4)).toEqual([
      'A: write x := 5 at node 0',
      ...[0, 1, 2].map((node) => `auditor ${node}: read x at node ${node} -> 5`),
    ])
  })

  it('delivers messages before it lets a request time out', async () => {
    const base = connectMessagingQuorum({ isPumped: true, writesBack: false })
    const write: typeof base.write = (...args) => Promise.race([base.write(...args), sleep(1000, false)])
    expect((await runSchedule({ ...base, write }, 'A write x 1')).calls[0]).toBe('A: write x := 1 at node 0')
  })

  it.each([
    ['', ' -> 1'],
    [' &', ''],
    [' &0', ''],
    [' &1', ' -> 1'],
  ])('starts the step after "write%s" at the right moment', async (overlap, result) => {
    const write: typeof primary.write = (...args) => sleep(10).then(() => primary.write(...args))
    expect((await runSchedule({ ...primary, write }, `A write x 1${overlap}, B read x`)).calls[1]).toBe(`B: read x at node 0${result}`)
  })

  it('gives the overlapping writes of different clients equal timestamps, but not those of one client', async () => {
    const countTimes = async (steps: string): Promise<number> => {
      const times = new Set<number>()
      await runSchedule({ ...quorum, start: () => times.clear(), replicate: undefined, write: () => times.add(Date.now()) }, steps)
      return times.size
    }
    expect([await countTimes('A write x 1 &, B write x 2'), await countTimes('A write x 1 &, A write x 2')]).toEqual([1, 2])
  })

  it('restarts no node during a call in a random schedule', async () => {
    const steps = '- restart @1, A write x 1 &, - restart @2'
    const write = () => sleep(10)
    expect(await listReceived(`${steps}, B read x`, { write }, { isRandom: true })).toBe('restart 1, read 0 x B')
    expect(await listReceived(steps, { write })).toBe('restart 1, restart 2')
  })

  it('repeats the final reads once if they differ, after more replication', async () => {
    /** Node 2 learns the value only by a repair that its first read starts. */
    const connect = (repairs: boolean) => ({
      model: 'dynamo',
      start: () => [1, 1, null],
      write: () => {},
      read: (values: (number | null)[], node: number) => {
        if (repairs && node === 2) setTimeout(() => values.fill(1), 60_000)
        return values[node]
      },
    })
    for (const repairs of [true, false]) {
      const run = await runSchedule(connect(repairs), 'A write x 1')
      expect([run.failure, run.calls.length, run.findViolation('convergence') === null]).toEqual([null, 7, repairs])
    }
  })

  it('repeats the final reads more often on real time, because a node may be slow', async () => {
    const read = async (state: { reads: number }, node: number) => {
      await stat(import.meta.dirname)
      return node < 2 || ++state.reads > 3 ? 1 : null
    }
    const run = await runSchedule({ model: 'dynamo', start: () => ({ reads: 0 }), write: () => {}, read }, 'A write x 1')
    expect([run.calls.length, run.findViolation('convergence')]).toEqual([1 + 4 * 3, null])
  })

  it('accepts final reads that only one node answers, but fails if none does', async () => {
    const { calls, failure } = await runSchedule(connectPrimaryBackup('replicas refuse'), 'A write x 1')
    expect([failure, calls.length]).toEqual([null, 4])
    const read = (_: unknown, _node: number, key: string, { client }: ReplicaSession) => (key === 'y' && client !== 'A' ? refuse() : null)
    expect((await runSchedule({ ...quorum, read }, 'A read x, A read y')).failure).toContain('no node answered a read of y')
  })

  it('reports the loser of a conflict that returns after a deletion, unless the nodes had not exchanged their writes', async () => {
    const findLoss = async (spec: object, groups = '012/'): Promise<string | null> => {
      const steps = `- cut 12/, A write x 1, B write x 2 @1, - cut ${groups}, - settle x, C read x, C delete x 3`
      return (await runSchedule(spec, steps)).findViolation('no-lost-writes')
    }
    expect(await findLoss(connectRevisions('keeps losers'))).toContain(
      '"C: delete x at node 0" was acknowledged, but in the end node 0 returns 1',
    )
    expect(await findLoss(connectRevisions())).toBeNull()
    expect(await findLoss(connectRevisions(), '12/')).toBeNull()
  })

  it('fails if replication throws', async () => {
    expect((await runSchedule({ ...quorum, replicate: refuse }, 'A write x 1')).failure).toContain('replicate threw Error: busy')
  })
})
