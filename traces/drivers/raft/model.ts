/** A cluster of real Raft nodes that replicates a register. */

import { cell, ids, type Model, monitor, UserError } from '../../../checker/index.ts'
import { linearizability } from '../../../models/parts/wording.ts'
import { defineCluster } from '../cluster.ts'
import type { Guide } from '../guide.ts'
import { type NodeDriver, unstartedNode } from '../node-driver.ts'
import type { NodeInput, NodeReply } from '../protocol.ts'
import { createRegisterMonitor } from '../register-monitor.ts'
import { declareConstants, requestBudgets, requireUsable } from './constants.ts'
import { isLeading, logOf, type RaftCell, type RaftNodeState, raftStateSchema, roleOf, updateMemory } from './node-state.ts'
import { declareNodeProperties, transferCompletes } from './properties.ts'
import { recoverCluster } from './recovery.ts'

/** The target of the leadership transfer. `disturbed` means that something else has happened, which may legitimately abort it. */
type TransferStatus = number | 'none' | 'disturbed'

export function createRaftModel(driver: NodeDriver, guide: Guide | null, model: string): Model {
  return defineCluster(driver, guide, {
    family: 'raft',
    requests: Object.keys(requestBudgets),
    constants: declareConstants(model, driver.greeting),
    nodeCount: (c) => {
      requireUsable(c, driver.greeting)
      return c.servers
    },
    config: (c) => ({ members: ids(c.servers - c.spares) }),
    stateSchema: () => raftStateSchema,
    remember: (before: RaftCell | null, after, input) => {
      if (before === null) requireCommitWithinLog(driver, after, input)
      return updateMemory(before, after, input)
    },
    // The heartbeats let a library replicate its no-op, and then announce that it is committed.
    setup: (c) => (c.isElected ? ['election', 'heartbeat', 'heartbeat'].map((name) => [0, { do: 'timer', name }] as const) : []),
    requireSetup: (nodes, c) => {
      const first = nodes[0] as RaftCell
      if (c.isElected && !isLeading(first) && nodes.every(({ failed }) => failed === undefined))
        throw new UserError(
          'bad-constant',
          `isElected=true, but node 0 is a ${roleOf(first)} after its election timer and all messages; step through the election with explore raft --driver`,
        )
    },
    slots: (c) => ({
      clients: monitor(createRegisterMonitor(c.writes + c.reads)),
      /** The number of writes so far. The nth write has the ID and the value n. */
      written: cell(0),
      transfer: cell<TransferStatus>('none'),
      /** The result of the action `stabilize`, once it has been taken. */
      recovery: cell<true | string | null>(null),
    }),
    internalSlots: ['written', 'transfer', 'recovery'],
    isOver: (s, c) => c.recoveries > 0 && s.recovery !== null,
    actions: (send, c) => {
      type Draft = Parameters<typeof send>[0]
      const when = (s: { readonly node: ArrayLike<RaftCell> }, node: number): boolean =>
        !c.leaderOnly || isLeading(s.node[node] as RaftCell)
      const disturb = (s: Draft, node: number, input: NodeInput): void => {
        if (c.transfers > 0) s.transfer = 'disturbed'
        send(s, node, input)
      }
      // A request disturbs only a transfer that has begun, or that may begin before a follower has forwarded the request.
      const request = (s: Draft, node: number, input: NodeInput): void =>
        (c.transfers > 0 && (s.transfer !== 'none' || !isLeading(s.node[node] as RaftCell)) ? disturb : send)(s, node, input)
      const memberSets = ids(2 ** c.servers - 1).map((bits) => ids(c.servers).filter((i) => ((bits + 1) >> i) & 1))
      const majorities = memberSets.filter(({ length }) => 2 * length > c.servers)
      return {
        election: { budget: 'elections', timer: 'election', then: (s, node) => disturb(s, node, { do: 'timer', name: 'election' }) },
        heartbeat: { budget: 'heartbeats', timer: 'heartbeat' },
        compact: { budget: 'compactions', timer: 'compact' },
        restart: { budget: 'restarts', then: (s, node) => disturb(s, node, { do: 'restart' }) },
        write: {
          budget: 'writes',
          when,
          then: (s, node, _, id) => {
            s.written = id
            s.clients.invoke(id, 'write', id)
            request(s, node, { do: 'request', id, f: 'write', value: id })
          },
        },
        retry: {
          budget: 'retries',
          over: (s) => ids(s.written, 1),
          when,
          then: (s, node, value) => request(s, node, { do: 'request', f: 'retry', value }),
        },
        read: {
          budget: 'reads',
          when,
          then: (s, node, _, count) => {
            const id = c.writes + count
            s.clients.invoke(id, 'read')
            request(s, node, { do: 'request', id, f: 'read', value: null })
          },
        },
        members: {
          budget: 'changes',
          over: () => memberSets,
          when,
          then: (s, node, value) => disturb(s, node, { do: 'request', f: 'members', value }),
        },
        stabilize: {
          budget: 'recoveries',
          over: (_, node) => majorities.filter(([first]) => first === node).map((connected) => ({ connected })),
          then: (s, _, { connected }: { readonly connected: readonly number[] }) => {
            const give = (node: number, input: NodeInput): NodeReply['sent'] => {
              const outbox: NodeReply['sent'][number][] = []
              send(s, node, input, outbox)
              return outbox
            }
            const acceptsWrites = driver.greeting.requests.includes('write')
            s.recovery = recoverCluster({ connected, acceptsWrites, give, cellOf: (node) => s.node[node] as RaftCell })
          },
        },
        transfer: {
          budget: 'transfers',
          over: (_, node) => ids(c.servers).filter((target) => target !== node),
          when,
          then: (s, node, target: number) => {
            s.transfer = s.transfer === 'none' ? target : 'disturbed'
            send(s, node, { do: 'request', f: 'transfer', value: target })
          },
        },
      }
    },
    onAnswer: (s, _, { id, value, outcome }, c) => {
      if (outcome === 'ok') s.clients.ok(id, id <= c.writes ? null : value)
      // A copy of a failed write may still take effect.
      else s.clients[c.retries > 0 ? 'info' : outcome](id)
    },
    properties: (on, c) => ({
      ...declareNodeProperties(on, c.servers),
      linearizable: on.always(linearizability, (s) => s.clients.linearizable),
      recovers: on.always('once faults stop, a connected majority commits a write', (s) => s.recovery ?? true),
      ...(c.transfers > 0 &&
        c.isElected &&
        c.drops === 0 && {
          transferCompletes: on.always(
            'the target of an undisturbed leadership transfer wins its election',
            (s) => typeof s.transfer !== 'number' || s.net.size > 0 || transferCompletes(s, c.servers, s.transfer),
          ),
        }),
    }),
  })
}

/** Rejects a driver whose new node has a commit index beyond its log, which means that the driver counts differently. */
function requireCommitWithinLog(driver: NodeDriver, after: RaftNodeState, input: NodeInput): void {
  const { length } = logOf(after)
  if (after.committed <= length) return
  driver.reject(
    driver.step(unstartedNode, input).id,
    `reported an invalid raft state: state.committed is ${after.committed}, but the log ends at index ${length}`,
    'report how many entries of the log are committed, and set "compacted" if the log omits its first entries',
  )
}
