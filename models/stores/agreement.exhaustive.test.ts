/**
 * The model `stores` is coarse. For every system in its tables, the detailed model of the same technique must reach the same
 * verdicts. Both sides are searched; neither is read from an expected table.
 */
import { describe, expect, it } from 'vitest'
import { check, type Model, type Variant } from '../../checker/index.ts'
import { getSearchVerdict } from '../../checker/testing/search-verdict.ts'
import { memoize } from '../../core/collections.ts'
import { dynamo, raftClients, replication, transactions } from '../index.ts'
import type { Settings } from './settings.ts'
import { stores } from './stores.ts'

type Constants = NonNullable<Variant['constants']>

const holds = memoize(
  (model: Model, property: string, constants: Constants, bugs: readonly string[] = []): boolean => {
    const verdict = getSearchVerdict(check(model, { constants, bugs, properties: [property], checkPurity: false }))
    expect(verdict).not.toBe('inconclusive')
    return verdict === 'holds'
  },
  (model, ...rest) => JSON.stringify([model.name, ...rest]),
)

const systems = Object.values(stores.tables).flatMap(({ rows }) =>
  Object.entries(rows).map(([name, { constants }]) => [name, constants as unknown as Settings] as const),
)
const leaderless = systems.filter(([, { failover }]) => failover === 'peers')
const led = systems.filter(([, { failover }]) => failover !== 'peers')

describe.each(leaderless)('%s agrees with the model dynamo', (_, system) => {
  const inStores = (property: string, constants: Constants): boolean => holds(stores, property, { ...system, ...constants })
  const quorums = { R: system.reads === 'quorum' ? 2 : 1, W: system.replication === 'both' ? 2 : 1 }

  it('on stale reads', () => {
    expect(inStores('linearizable', { workload: 'write-read' })).toBe(holds(dynamo, 'freshReads', { ...quorums, check: 'freshness' }))
  })

  it('on linearizability', () => {
    expect(inStores('linearizable', { workload: 'write-two-reads' })).toBe(holds(dynamo, 'linearizable', { ...quorums, readers: 2 }))
  })

  it('on concurrent updates', () => {
    const versions = system.control === 'mvcc' ? 'vector' : 'lww'
    // `durability` lets a write replace any that was acknowledged before it began. With W = 1, two writes never overlap.
    const updates = { nodes: 2, N: 2, R: 1, W: 2, versions, writers: 2, context: true, readers: 0, check: 'durability' }
    expect(inStores('noLostUpdate', { workload: 'two-updates' })).toBe(holds(dynamo, 'durability', updates))
  })

  it('on the loss of a node, with what it has in memory', () => {
    const isKept = inStores('durable', { workload: 'write', fault: 'crash', storage: 'memory' })
    expect(isKept).toBe(holds(dynamo, 'durability', { ...quorums, readers: 0, losses: 1, drops: 2, check: 'durability' }))
  })

  it('on availability during a partition, if no stand-in can be reached', () => {
    const isAvailable = inStores('available', { workload: 'write', fault: 'cut', sloppyQuorum: false })
    const ring = system.sloppyQuorum ? { nodes: 4, quorum: 'sloppy' } : {}
    expect(isAvailable).toBe(holds(dynamo, 'availability', { ...quorums, ...ring, partitions: 1, check: 'availability' }))
  })
})

describe.each(led)('%s agrees with the model', (_, system) => {
  const inStores = (property: string, constants: Constants): boolean => holds(stores, property, { ...system, ...constants })
  const detailed = {
    // Only a fenced leader hides a write until another server has it.
    mode: system.replication === 'both' ? (system.failover === 'fenced' ? 'semi-sync' : 'wait') : system.replication,
    reads: system.reads === 'leader' ? 'primary' : 'any-replica',
    failover: system.failover === 'alone' ? 'unfenced' : system.failover,
  }
  const inReplication = (guarantee: string, clients: string, more: Constants = {}): boolean =>
    holds(replication, guarantee, { ...detailed, check: guarantee, clients, ...more })

  it('replication on reads while nothing fails', () => {
    expect(inStores('linearizable', { workload: 'write-read' })).toBe(inReplication('readYourWrites', 'wr', { failover: 'none' }))
    expect(inStores('linearizable', { workload: 'write-two-reads' })).toBe(inReplication('linearizable', 'w r r', { failover: 'none' }))
  })

  it('replication on linearizability while a server is cut off', () => {
    expect(inStores('linearizable', { workload: 'write-two-reads', fault: 'cut' })).toBe(inReplication('linearizable', 'w r r'))
  })

  it('replication on the failure of a leader whose disk survives', () => {
    expect(inStores('durable', { workload: 'write', fault: 'crash', storage: 'synced' })).toBe(inReplication('durable', 'w'))
  })
})

const controls = { none: 'none', locks: 'two-phase-locking', mvcc: 'snapshot-first-committer-wins' }

it.each(Object.entries(controls))('the control %s loses updates exactly if %s does in the model transactions', (control, detailed) => {
  const isKept = holds(transactions, 'P4', { control: detailed, workload: 'lost-update', check: 'phenomena' })
  expect(holds(stores, 'noLostUpdate', { control, workload: 'two-updates' })).toBe(isKept)
})

it.each([
  ['all', 'two-phase-locking'],
  ['all', 'snapshot-first-committer-wins'],
  ['record', 'write-locks-short'],
])('the scope %s shows half of a change exactly if %s does in the model transactions', (scope, control) => {
  const isWhole = holds(transactions, 'isolated', { control, workload: 'dirty-read', check: 'snapshot-isolation' })
  expect(holds(stores, 'atomic', { scope, workload: 'two-records' })).toBe(isWhole)
})

it.each([
  ['a leader that confirms that it leads', { failover: 'fenced', reads: 'leader' }, 'read-index', []],
  ['a leader that may have been deposed', { failover: 'elected', reads: 'leader' }, 'read-index', ['stale-read-from-deposed-leader']],
  ['any server', { failover: 'fenced', reads: 'any' }, 'local', []],
])('reads at %s are linearizable exactly if they are in the model raft-clients', (_, settings, reads, bugs) => {
  const isLinearizable = holds(raftClients, 'linearizable', { reads, isElected: true }, bugs)
  expect(holds(stores, 'linearizable', { ...settings, replication: 'both', workload: 'write-two-reads', fault: 'cut' })).toBe(
    isLinearizable,
  )
})
