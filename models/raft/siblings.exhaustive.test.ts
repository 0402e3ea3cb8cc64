import { describe, expect, it } from 'vitest'
import { check, type Id, type Json, type Model, program } from '../../checker/index.ts'
import { referenceExplore } from '../../checker/testing/reference.ts'
import { raftClients } from './clients/raft-clients.ts'
import { registerAt } from './clients/session.ts'
import { raftLeadership } from './leadership/raft-leadership.ts'
import type { RaftEntry, RegisterCommand } from './log.ts'
import { configurationIndex, configurationOf, isConfigurationQuorum, nextMemberSets } from './membership/configurations.ts'
import { raftMembership } from './membership/raft-membership.ts'
import type { AppendEntries } from './messages.ts'
import { afterFirstElection } from './server.ts'
import { type CompactedServer, compact, handleInstallSnapshot, noSnapshot, uncompacted, withoutCovered } from './snapshots/compaction.ts'
import { raftSnapshots } from './snapshots/raft-snapshots.ts'

const abc = [0, 1, 2] as Id[]

describe('sessions', () => {
  const log = [write(0, 0, 1), write(1, 0, 2), write(0, 0, 1)]

  it('ignore a duplicate command', () => {
    expect(registerAt(log, 3, true)).toBe(2)
    expect(registerAt(log, 3, false)).toBe(1)
  })

  it("distinguish a client's next command from a duplicate of its previous one", () => {
    expect(registerAt([...log, write(0, 1, 3)], 4, true)).toBe(3)
    expect(registerAt([write(0, 0, 1), write(0, 1, 3), write(0, 0, 1)], 3, true)).toBe(3)
  })

  it('apply nothing beyond the index', () => {
    expect(registerAt(log, 0, true)).toBe(null)
    expect(registerAt(log, 1, true)).toBe(1)
  })
})

describe('configurations', () => {
  const initial = { members: abc, old: null }
  const joint = { members: [0] as Id[], old: abc }

  it('are the latest in the log, committed or not', () => {
    expect(configurationOf([entry(1)], initial)).toEqual(initial)
    const log = [entry(1), { ...entry(2), configuration: joint }, entry(3)]
    expect(configurationOf(log, initial)).toEqual(joint)
    expect([configurationIndex(log), configurationIndex([entry(1)])]).toEqual([2, 0])
  })

  it('need separate majorities of the old and new servers during joint consensus', () => {
    expect(isConfigurationQuorum([0, 1] as Id[], joint, false)).toBe(true)
    expect(isConfigurationQuorum([0] as Id[], joint, false)).toBe(false)
    expect(isConfigurationQuorum([1, 2] as Id[], joint, false)).toBe(false)
    expect(isConfigurationQuorum([1, 2] as Id[], joint, true)).toBe(true)
  })

  it('always have overlapping majorities if they differ in one server, but not otherwise', () => {
    const subsets = nextMemberSets(5, [], false)
    const meet = (one: Id[], other: Id[]) =>
      subsets
        .filter((who) => isConfigurationQuorum(who, { members: one, old: null }, false))
        .every((who) =>
          subsets
            .filter((others) => isConfigurationQuorum(others, { members: other, old: null }, false))
            .every((others) => who.some((id) => others.includes(id))),
        )
    for (const from of nextMemberSets(4, [], false)) for (const to of nextMemberSets(4, from, true)) expect(meet(from, to)).toBe(true)
    expect(meet(abc, [0] as Id[])).toBe(false)
  })
})

describe('compaction', () => {
  const server = (): CompactedServer => ({
    ...afterFirstElection(1, 3, [entry(1), entry(2)]),
    log: [entry(1), entry(2), entry(3)],
    snapshot: noSnapshot,
  })

  it('preserves the full log for property checks', () => {
    const compacted = server()
    compact(compacted, false)
    expect(compacted.log.map(({ term }) => term)).toEqual([0, 1, 1])
    expect(compacted.snapshot).toMatchObject({ lastIndex: 2, lastTerm: 1 })
    expect(uncompacted(compacted).log).toEqual(server().log)
  })

  it('strips the entries that the snapshot covers from a late AppendEntries', () => {
    const compacted = server()
    compact(compacted, false)
    const request: AppendEntries = {
      kind: 'appendEntries',
      term: 1,
      prevLogIndex: 0,
      prevLogTerm: 0,
      entries: server().log,
      leaderCommit: 0,
    }
    expect(withoutCovered(request, compacted.snapshot)).toMatchObject({ prevLogIndex: 2, prevLogTerm: 1, entries: [entry(3)] })
    expect(withoutCovered(request, noSnapshot)).toBe(request)
  })

  it('installs a snapshot and retains the entries that follow a matching last entry', () => {
    const leader = server()
    compact(leader, false)
    const request = { kind: 'installSnapshot', term: 1, snapshot: leader.snapshot } as const
    const [empty, longer] = [server(), server()]
    Object.assign(empty, { log: [], commitIndex: 0, lastApplied: 0 })
    Object.assign(longer, { commitIndex: 0, lastApplied: 0 })
    expect(handleInstallSnapshot(empty, request, false)).toMatchObject({ success: true, matchIndex: 2 })
    expect(uncompacted(empty).log).toEqual([entry(1), entry(2)])
    handleInstallSnapshot(longer, request, false)
    expect(uncompacted(longer).log).toEqual(server().log)
    expect(longer).toMatchObject({ commitIndex: 2, lastApplied: 2 })
  })
})

describe('the Raft extension models', () => {
  it.each<[Model, Record<string, Json>]>([
    [raftClients, { servers: 2, maxTerm: 1, reads: 'read-index' }],
    [raftClients, { servers: 2, maxTerm: 1, reads: 'lease', electionTimeout: 1 }],
    [raftMembership, { servers: 2, members: 1, changes: 2, method: 'joint', crashes: 1 }],
    [raftSnapshots, { servers: 2, maxTerm: 1, maxLog: 2 }],
    [raftLeadership, { cuts: 1, maxLog: 0, isElected: true }],
    [raftLeadership, { servers: 3, maxLog: 0, maxTerm: 1, isTimely: false }],
  ])('have as many states and steps as the reference explorer finds (%#)', (model, constants) => {
    const given = constants as Record<string, number>
    const { distinct, generated, depth } = check(model, { constants: given })
    expect(referenceExplore(program(model, { constants: given }))).toMatchObject({ distinct, generated, depth })
  })

  it('keep lease and ReadIndex reads linearizable, but not local or unconfirmed reads', () => {
    const verdict = (constants: Record<string, number | boolean | string>, bugs: string[] = []) =>
      check(raftClients, { constants: { isElected: true, ...constants }, bugs, properties: ['linearizable'] }).verdict
    expect(verdict({ reads: 'lease', servers: 2, electionTimeout: 1 })).toBe('holds')
    expect(verdict({ reads: 'read-index', servers: 2 })).toBe('holds')
    expect(verdict({ reads: 'read-index' }, ['stale-read-from-deposed-leader'])).toBe('violated')
    expect(verdict({ reads: 'local' })).toBe('violated')
  })
})

function entry(index: number): RaftEntry {
  return { term: 1, leader: 0, index }
}

function write(client: Id, serial: number, value: number): RaftEntry {
  const command: RegisterCommand = { f: 'write', client, serial, value }
  return { ...entry(1), command }
}
