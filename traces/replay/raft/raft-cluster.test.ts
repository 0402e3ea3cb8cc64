import { describe, expect, it } from 'vitest'
import type { RealStep } from '../adapter.ts'
import { RaftCluster } from './raft-cluster.ts'
import type { ObservedNode, RaftLibrary } from './raft-library.ts'

const initial = { role: 'follower', term: 0, votedFor: null, log: [], committed: 0 } as const
const follower = { server: 'server 1', ...initial }
const voter = { ...follower, term: 1, votedFor: 0 }
const candidate = { ...voter, server: 'server 0', role: 'candidate' }

/** A library whose nodes grant every vote. A proposal fails on server 0; on server 1, it changes the term of server 0 without a message. */
function createFakeLibrary(): RaftLibrary {
  const states: ObservedNode[] = []
  const update = (server: number, fields: Partial<ObservedNode>): void => {
    states[server] = { ...(states[server] as ObservedNode), ...fields }
  }
  return {
    name: 'fake',
    createStorage: () => null,
    start: (self, _servers, _storage, send) => {
      states[self] = { ...initial, requests: [] }
      return {
        fireElectionTimer: async () => {
          update(self, { role: 'candidate', term: 1, votedFor: self })
          send({ from: self, to: 1 - self, kind: 'requestVote', term: 1, granted: null, entries: 0, content: null })
        },
        fireHeartbeatTimer: async () => {},
        propose: async () => {
          if (self === 0) throw new Error('not the leader')
          update(0, { term: 9 })
        },
        receive: (packet) => async () => update(self, { term: packet.term, votedFor: packet.from }),
        observe: async () => states[self] as ObservedNode,
        crash: async () => {},
      }
    },
  }
}

/** Runs steps on two nodes, and returns the value or error code of each. */
async function runSteps(...steps: readonly RealStep[]): Promise<readonly unknown[]> {
  const cluster = new RaftCluster(createFakeLibrary(), 2)
  await cluster.setup()
  const results: unknown[] = []
  for (const step of steps) {
    const { outcome } = await cluster.step(step)
    results.push(outcome.kind === 'ok' ? outcome.value : outcome.kind === 'error' ? outcome.code : outcome.kind)
  }
  await cluster.teardown()
  return results
}

const timeout: RealStep = { kind: 'timer', node: 'server 0', timer: 'election' }
const propose = (node: string): RealStep => ({ kind: 'operation', actor: 'client', node, operation: 'request', argument: null })
const voteRequest = (kind: 'deliver' | 'drop' | 'duplicate' | 'begin' | 'finish'): RealStep => ({
  kind,
  from: 'server 0',
  to: 'server 1',
  message: { kind: 'requestVote', term: 1, lastLogIndex: 0, lastLogTerm: 0 },
})
const [deliver, begin, finish] = [voteRequest('deliver'), voteRequest('begin'), voteRequest('finish')]

describe('RaftCluster', () => {
  it('delivers a message once, unless it is dropped or duplicated', async () => {
    expect(await runSteps(timeout, deliver, deliver)).toEqual([candidate, voter, 'no-message'])
    expect(await runSteps(timeout, voteRequest('drop'), deliver)).toEqual([candidate, null, 'no-message'])
    expect(await runSteps(timeout, voteRequest('duplicate'), deliver, deliver)).toEqual([candidate, null, voter, voter])
  })

  it('finishes a suspended message once, unless the node restarts first', async () => {
    expect(await runSteps(timeout, begin, finish, finish)).toEqual([candidate, follower, voter, 'no-message'])
    const restart: RealStep = { kind: 'restart', node: 'server 1' }
    expect(await runSteps(timeout, begin, restart, finish)).toEqual([candidate, follower, follower, 'no-message'])
  })

  it('does not fire the heartbeat timer of a follower', async () => {
    expect(await runSteps({ kind: 'timer', node: 'server 1', timer: 'heartbeat' })).toEqual(['no-timer'])
  })

  it('reports other servers that change during a step', async () => {
    expect(await runSteps(propose('server 1'))).toEqual([{ ...follower, others: { 'server 0': { ...initial, term: 9 } } }])
  })

  it('reports an exception of a node as an error', async () => {
    expect(await runSteps(propose('server 0'))).toEqual(['threw'])
  })
})
