import { describe, expect, it } from 'vitest'
import { checkCluster } from '../../api/cluster.ts'
import { replayOnTarget } from '../../api/drivers.ts'
import { type CheckOptions, check, type Model } from '../../checker/index.ts'
import type { Untyped } from '../../cluster/disk.ts'
import { chubby, chubbyCache, chubbyCell, dynamo, replication, transactions } from '../../models/index.ts'
import { keyValue, register } from '../../properties/index.ts'
import type { TraceDocument } from '../document/format.ts'
import {
  describeElectingStore,
  describeLeaseService,
  describeQuorumStore,
  describeRepairingStore,
  describeReplicaSet,
} from './testing/protocol-clusters.ts'

const loadEditable = async (protocol: string): Promise<Model> =>
  (await import(new URL(`../../examples/protocols/${protocol}-model.ts`, import.meta.url).href)).default
const [myChubby, myDynamo, myReplication] = [await loadEditable('chubby'), await loadEditable('dynamo'), await loadEditable('replication')]
const traces = new Map<string, TraceDocument>()

function findTrace(model: Model, bug: string, options: CheckOptions = {}): TraceDocument {
  const key = JSON.stringify([model.name, bug, options])
  const properties = [model.bugs[bug]?.violates as string]
  if (!traces.has(key))
    traces.set(key, check(model, { bugs: [bug], properties, strategy: 'bfs', ...options }).violations[0]?.trace as TraceDocument)
  return traces.get(key) as TraceDocument
}

/** A short time to settle makes a violation of `eventual` cheap to shrink. */
const replayBug = (model: Model, bug: string, nodes: object, options?: CheckOptions) =>
  replayOnTarget(model, findTrace(model, bug, options), { settleMs: 3000, ...nodes } as never)

const plantedBugs = [
  [dynamo, 'no-tombstones', describeQuorumStore],
  [dynamo, 'ties-unbroken', describeQuorumStore],
  [dynamo, 'buffered-writes', describeQuorumStore],
  [replication, 'semi-sync-timeout', describeReplicaSet],
  [replication, 'promotes-the-last', describeReplicaSet],
  [replication, 'fencing-assumed', describeReplicaSet],
  [chubby, 'lease-from-receipt', describeLeaseService],
  [chubby, 'no-sequencer-check', describeLeaseService],
  [myReplication, 'promotes-the-last', describeReplicaSet],
  [myChubby, 'no-sequencer-check', describeLeaseService],
] as const

describe.each(plantedBugs.map(([model, bug, describeNodes]) => [bug, model.name, model as Model, describeNodes] as const))(
  'the trace of %s of %s',
  (bug, _, model, describeNodes) => {
    it('leads to the violation on nodes that have the bug', async () => {
      const { verdict, foundBy, otherProperty } = await replayBug(model, bug, describeNodes(bug))
      expect([verdict, foundBy, otherProperty]).toEqual(['reproduced', 'trace', undefined])
    })

    it('is prevented by correct nodes, without a warning', async () => {
      const { verdict, reason, warnings } = await replayBug(model, bug, { ...describeNodes(), runs: 15 })
      expect([verdict, warnings], reason).toEqual(['prevented', undefined])
    })
  },
)

describe('a replay of a trace of Dynamo, replication or Chubby', () => {
  it('gives a replay string with which checkCluster repeats the run', async () => {
    const nodes = { ...describeQuorumStore('buffered-writes'), settleMs: 3000 }
    const { replay = '', report } = await replayBug(dynamo, 'buffered-writes', nodes)
    await expect(checkCluster({ ...nodes, replay, quiet: true })).rejects.toMatchObject({ message: report })
  })

  it('does not give a write the timestamp of one that its node has read', async () => {
    expect((await replayBug(dynamo, 'clock-truncated', { ...describeQuorumStore(), runs: 100 })).verdict).toBe('prevented')
  })

  it('accepts a trace of the editable Dynamo model', async () => {
    const trace = check(myDynamo, { constants: { R: 1, W: 1 }, properties: ['freshReads'] }).violations[0]?.trace as TraceDocument
    const store = describeQuorumStore()
    const calls = { ...store.calls, read: (node: { local(key: string): unknown }) => node.local('x') }
    const run = await replayOnTarget(myDynamo, trace, { ...store, calls, consistency: { spec: keyValue, levels: ['regular'] } } as never)
    expect([run.verdict, run.foundBy, run.otherProperty]).toEqual(['reproduced', 'trace', undefined])
  })

  it('finds an asynchronous read repair with every seed, although the second read must move to another node', async () => {
    const constants = { R: 2, W: 2, readRepair: 'async' }
    const trace = check(dynamo, { constants, properties: ['linearizable'], strategy: 'bfs' }).violations[0]?.trace as TraceDocument
    for (const seed of [1, 2, 3, 4, 5, 6]) {
      const run = await replayOnTarget(dynamo, trace, { ...describeRepairingStore('async-repair'), seed } as never)
      expect([run.verdict, run.foundBy]).toEqual(['reproduced', 'trace'])
    }
    expect((await replayOnTarget(dynamo, trace, { ...describeRepairingStore(), runs: 90 } as never)).verdict).toBe('prevented')
  })

  it('forces a late grant, so that a few runs find it with every seed', async () => {
    for (const seed of [1, 2, 3, 4]) {
      const run = await replayBug(chubby, 'lease-from-receipt', { ...describeLeaseService('lease-from-receipt'), runs: 1, seed })
      expect([run.verdict, run.foundBy]).toEqual(['reproduced', 'trace'])
    }
  })

  it('is inconclusive if no failover ever succeeds, unless that gap is accepted', async () => {
    const store = describeReplicaSet('fencing-assumed')
    const nodes = { ...store, calls: { ...store.calls, failover: () => {} }, runs: 12 } as never
    const replayWith = (accept: string[]) => replayOnTarget(replication, findTrace(replication, 'fencing-assumed'), nodes, { accept })
    const gap = { name: 'event-not-reached', cause: expect.stringContaining('after the primary was cut off') }
    expect(await replayWith([])).toMatchObject({ verdict: 'inconclusive', gaps: [gap] })
    expect(await replayWith([gap.name])).toMatchObject({ verdict: 'prevented', gaps: [{ ...gap, isAccepted: true }] })
  })

  it('finds a stale read with every seed if the nodes elect their first primary', async () => {
    for (const seed of [1, 2, 3, 4]) {
      const run = await replayBug(replication, 'fencing-assumed', { ...describeElectingStore('local-read'), seed })
      expect([run.verdict, run.foundBy]).toEqual(['reproduced', 'trace'])
    }
    const { verdict, reason } = await replayBug(replication, 'fencing-assumed', { ...describeElectingStore(), runs: 60 })
    expect(verdict, reason).toBe('prevented')
  })

  it('gives a replay string that repeats the first election', async () => {
    const nodes = { ...describeElectingStore('local-read'), settleMs: 3000 }
    const { replay = '', report } = await replayBug(replication, 'fencing-assumed', nodes)
    await expect(checkCluster({ ...nodes, replay, quiet: true })).rejects.toMatchObject({ message: report })
  })

  it('lets the primary play node 0, and not a replica that forwards writes to it', async () => {
    const writes = [0, 0, 0]
    const start = ({ id, send, onMessage }: Untyped) => {
      const waiting: (() => void)[] = []
      onMessage((message: string, from: number) => (message === 'write' ? send(from, 'done') : waiting.shift()?.()))
      return async () => {
        writes[id] = (writes[id] as number) + 1
        if (id === 2) return
        send(2, 'write')
        await new Promise<void>((resolve) => waiting.push(resolve))
      }
    }
    // The ordinary search writes everywhere, so only the runs near the trace are counted.
    let nearby: readonly number[] = []
    let runs = 0
    const beforeRun = (): void => {
      if (++runs === 30) nearby = [...writes]
    }
    const calls = { write: (write: () => Promise<void>) => write() }
    await replayBug(replication, 'semi-sync-timeout', { start, calls, beforeRun, always: { durable: () => true }, runs: 60 })
    expect(nearby.indexOf(Math.max(...nearby))).toBe(2)
  })

  it('is inconclusive if no node is the primary until a failover', async () => {
    const store = describeReplicaSet()
    const start = (context: Untyped) => {
      if (context.disk.get('state') === undefined) context.disk.set('state', { epoch: 0, primary: null, log: [] })
      return store.start?.(context)
    }
    const run = await replayBug(replication, 'fencing-assumed', { ...store, start, runs: 30 })
    expect([run.verdict, run.reason]).toEqual(['inconclusive', expect.stringContaining('no node accepted a write after the start')])
  })

  it('makes the ordinary search if no run can follow the trace', async () => {
    const replayWith = (bug?: string) => replayBug(dynamo, 'virtual-nodes-counted-twice', { ...describeQuorumStore(bug), runs: 100 })
    expect(await replayWith('no-tombstones')).toMatchObject({
      verdict: 'reproduced',
      foundBy: 'search',
      reason: expect.stringContaining('though no run could follow the trace'),
    })
    expect(await replayWith()).toMatchObject({ verdict: 'inconclusive', reason: expect.stringContaining('replay it on a node driver') })
  })

  it('says how long messages were held, and shows no argument that a lock ignores', async () => {
    const { report } = await replayBug(chubby, 'lease-from-receipt', describeLeaseService('lease-from-receipt'))
    expect(report).toMatch(/It takes \d calls and 0 faults, with messages held for up to [\d,]+ ms.*:\n.* acquire\(\) on node/)
  })

  it.each([
    ['nothing', async (client: Untyped) => void (await client.release())],
    ['true', (client: Untyped) => client.release().then(() => true)],
    ['before the master has answered', (client: Untyped) => void client.release().catch(() => {})],
  ])('judges a lease service correctly if release returns %s', async (_, run) => {
    const replayWith = (bug?: string) => {
      const nodes = describeLeaseService(bug)
      return replayBug(chubby, 'no-sequencer-check', { ...nodes, calls: { ...nodes.calls, release: { nodes: [1, 2], run } }, runs: 150 })
    }
    expect([(await replayWith()).verdict, (await replayWith('no-sequencer-check')).verdict]).toEqual(['prevented', 'reproduced'])
  })

  it('makes a write with the call put if there is no call write', async () => {
    const { calls: { write: put, read: get } = {}, ...nodes } = describeQuorumStore('ties-unbroken')
    const run = await replayBug(dynamo, 'ties-unbroken', { ...nodes, calls: { put, get } })
    expect([run.verdict, run.foundBy]).toEqual(['reproduced', 'trace'])
  })

  it('finds a forgotten promise with the trace of a cell', async () => {
    const { always, ...nodes } = describeLeaseService('promise-forgotten')
    const run = await replayBug(chubbyCell, 'promise-forgotten', { ...nodes, always: { oneMaster: always?.['exclusive'] } })
    expect([run.verdict, run.foundBy, run.otherProperty]).toEqual(['reproduced', 'trace', undefined])
  })

  it('finds a stale read with the trace of a cache', async () => {
    const store = describeReplicaSet()
    const calls = { write: { nodes: [0], run: store.calls?.['write'] }, read: { nodes: [1, 2], run: store.calls?.['read'] } }
    const run = await replayBug(chubbyCache, 'late-fill', { start: store.start, calls, linearizable: register })
    expect([run.verdict, run.foundBy, run.otherProperty]).toEqual(['reproduced', 'trace', undefined])
  })

  it('fires timers on time, and restarts and loses nothing, if the options allow no fault', async () => {
    const start = () => {
      const node = { lastMs: Date.now(), write: () => {} }
      setInterval(() => Object.assign(node, { lastMs: Date.now() }), 100)
      return node
    }
    const always = { onTime: (nodes: { lastMs: number }[]) => nodes.every(({ lastMs }) => Date.now() - lastMs < 150) }
    const replayWith = (faults: string[]) =>
      replayBug(replication, 'semi-sync-timeout', { start, calls: { write: () => {} }, always, faults, runs: 10 })
    expect([(await replayWith([])).verdict, (await replayWith(['pause'])).foundBy]).toEqual(['inconclusive', 'trace'])
  })

  const [store, replicas, leases] = [describeQuorumStore(), describeReplicaSet(), describeLeaseService()]
  const { delete: _, ...withoutDelete } = store.calls ?? {}
  const refuse = () => Promise.reject(new Error('not implemented'))
  it.each([
    ['a call is missing', dynamo, 'no-tombstones', { ...store, calls: withoutDelete }, /needs the call delete; add it/],
    [
      'a call never succeeds',
      dynamo,
      'no-tombstones',
      { ...store, calls: { ...store.calls, delete: refuse } },
      /delete never succeeded.*not impl/,
    ],
    ['unsynced writes are never lost', dynamo, 'buffered-writes', { ...store, loseUnsyncedWrites: undefined }, /set loseUnsyncedWrites/],
    ['nodes may not crash', dynamo, 'hint-deleted-when-sent', { ...store, loseUnsyncedWrites: false, faults: ['drop'] }, /allow no crash/],
    ['the level is not claimed', replication, 'applied-out-of-order', replicas, /monotonic-writes is not among/],
    [
      'a session would have to move',
      replication,
      'sticky-rerouted',
      { ...replicas, calls: { ...replicas.calls, failover: () => {} }, consistency: { spec: keyValue, levels: ['read-your-writes'] } },
      /each node is its own client/,
    ],
    ['no property reads the leases', chubby, 'lease-from-receipt', { ...leases, always: {} }, /not tested.*add always: { exclusive/],
    [
      'the property is vacuous',
      chubby,
      'lease-from-receipt',
      { ...leases, always: { exclusive: (nodes: { isHolder?: true }[]) => nodes.filter((node) => node.isHolder).length <= 1 } },
      /nothing that exclusive reads/,
    ],
  ])('is inconclusive if %s', async (_, model, bug, nodes, reason) => {
    const run = await replayBug(model as Model, bug, { ...nodes, runs: 30 })
    expect([run.verdict, run.reason]).toEqual(['inconclusive', expect.stringMatching(reason)])
  })

  it('is inconclusive if the trace needs clock skew, until the options allow it', async () => {
    const trace = check(dynamo, {
      constants: { nodes: 2, N: 2, versions: 'lww', skew: 2, check: 'durability' },
      properties: ['durability'],
    }).violations[0]?.trace as TraceDocument
    const replayWith = (options: object) => replayOnTarget(dynamo, trace, { ...store, runs: 10, ...options })
    expect([(await replayWith({})).reason, (await replayWith({ clockSkewMs: 1 })).reason]).toEqual([
      expect.stringContaining('set clockSkewMs'),
      expect.not.stringContaining('clockSkewMs'),
    ])
  })

  it('prints the option to add if the nodes have no property', async () => {
    await expect(replayBug(chubby, 'no-sequencer-check', { start: leases.start, calls: leases.calls })).rejects.toThrow(
      "add consistency: { spec: fencedLock, levels: ['linearizable'] }",
    )
  })

  it('refers a trace of transactions to defineSystem', async () => {
    await expect(replayBug(transactions, 'lock-released-before-commit', store)).rejects.toThrow('describe the store with defineSystem')
  })
})
