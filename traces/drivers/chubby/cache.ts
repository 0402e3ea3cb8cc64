/**
 * Real clients that cache a file. Nodes: the clients, then the master. Writes go directly to the master, as if from a client without a
 * cache. The nth write stores the value n.
 */
import { z } from 'zod'
import { cell, cells, ids, type Model, monitor } from '../../../checker/index.ts'
import { history, register } from '../../../properties/index.ts'
import { bookkeeping, defineCluster, type NodeCell } from '../cluster.ts'
import type { ProtocolFamily } from '../family.ts'
import type { Guide } from '../guide.ts'
import { createStagePolicy } from '../nearby/stage-policy.ts'
import type { NodeDriver } from '../node-driver.ts'
import { requireVersion2 } from '../protocol.ts'
import { ample } from '../simulation/preset.ts'
import { createCacheGuide } from './guide.ts'
import {
  chubbyRequests,
  clockActions,
  clockConstants,
  listLeaseFaultBudgets,
  openSessions,
  requireRequests,
  sessionConstants,
} from './leases.ts'

interface CacheNodeState {
  /** The value in the last modification event that a client has passed to its application. */
  readonly notified?: number | null
}

/**
 * The state of a node in the cache model. Its memory is the newest value of which it has been notified, or 0. Events may arrive out of
 * order.
 */
type CacheCell = NodeCell<CacheNodeState, number>

/** The base of the request IDs of reads, which keeps them distinct from those of writes. */
const firstReadId = 100

export const cacheFamily: ProtocolFamily = {
  name: 'chubby-cache',
  models: ['chubby-cache'],
  createModel: createCacheModel,
  simulation: {
    runs: 500,
    configuration: ['clients', 'lease', 'grace', 'maxDrift', 'events'],
    sizes: [{ clients: 1 }, { clients: 2 }],
    drawBudgets: ({ greeting }, _, run) => ({
      reads: ample,
      writes: 5,
      ticks: ample,
      failovers: ample,
      deaths: 1,
      drops: ample,
      timers: ample,
      restarts: greeting.driver >= 2 && run % 2 === 1 ? ample : 0,
    }),
    weights: { tick: [1, 4], read: [4, 8], write: [1, 3], die: [0, 0, 0, 1], timer: [1] },
    restarts: ['failover', 'restart'],
  },
  listFaultBudgets: (context) => ({
    failover: { ticks: Number(context.constants['lease']), failovers: 1 },
    'dead client': { ticks: Number(context.constants['lease']) + 1, deaths: 1 },
    ...(context.greeting.driver >= 2 && { restart: { ticks: 1, restarts: 1 } }),
    ...listLeaseFaultBudgets(context),
  }),
  listSparedEvents: () => ['restarts of clients'],
  createGuide: createCacheGuide,
  createPolicy: (guide) => createStagePolicy(guide, { ticks: 2, reads: 1, writes: 1 }),
}

function createCacheModel(driver: NodeDriver, guide: Guide | null): Model {
  requireRequests(driver, 'chubby-cache', ['read', 'write'])
  return defineCluster(driver, guide, {
    family: 'chubby-cache',
    requests: chubbyRequests,
    constants: {
      clients: { default: 1, min: 1, max: 4, about: 'number of reading clients' },
      reads: { default: 2, min: 1, about: 'reads by all clients together' },
      writes: { default: 1, max: firstReadId, about: 'number of writes' },
      ...clockConstants,
      ...sessionConstants,
      events: { default: false, about: 'whether clients are notified of modifications' },
    },
    nodeCount: (c) => {
      if (c.restarts > 0) requireVersion2(driver.greeting, `restarts=${c.restarts}`)
      return c.clients + 1
    },
    config: ({ clients, lease, maxDrift, grace, events }, node) => ({
      role: node < clients ? 'client' : 'master',
      master: clients,
      lease,
      maxDrift,
      grace,
      events,
    }),
    stateSchema: (c, node): z.ZodType<CacheNodeState> =>
      c.events && node < c.clients ? z.looseObject({ notified: z.int().positive().nullable() }) : z.looseObject({}),
    remember: (before: CacheCell | null, { notified }) =>
      Math.max(before?.[bookkeeping].memory ?? 0, typeof notified === 'number' ? notified : 0),
    setup: () => [openSessions],
    slots: (c) => ({
      isDead: cells(c.clients, false as boolean),
      /** The oldest value that each client's pending read may return according to the events, or `null` if it is not reading. */
      oldest: cells<number | null>(c.clients, null),
      /** The ID of each client's pending read, or `null` if it has none. */
      reading: cells<number | null>(c.clients, null),
      /** The ID of the write that the current master has not answered. */
      writing: cell<number | null>(null),
      hasRead: cell(false as boolean),
      /** Describes a read that returned an older value than an event had announced. */
      staleRead: cell<string | null>(null),
      clients: monitor(history(register)),
    }),
    internalSlots: ['oldest', 'reading', 'writing', 'hasRead', 'staleRead'],
    canReceive: (s, to, _, c) => to === c.clients || !s.isDead[to],
    actions: (send, c) => {
      const [clients, master] = [ids(c.clients), c.clients]
      return {
        ...clockActions(send, c, { nodes: c.clients + 1, owner: master, isDead: (s, node) => node !== master && s.isDead[node] === true }),
        read: {
          budget: 'reads',
          nodes: clients,
          when: (s, client) => !s.isDead[client] && s.oldest[client] === null,
          then: (s, client, _, count) => {
            s.oldest[client] = (s.node[client] as CacheCell)[bookkeeping].memory
            s.reading[client] = firstReadId + count
            s.clients.invoke(firstReadId + count, 'read')
            send(s, client, { do: 'request', id: firstReadId + count, f: 'read', value: null })
          },
        },
        write: {
          budget: 'writes',
          nodes: [master],
          when: (s) => s.writing === null,
          then: (s, _, __, id) => {
            s.writing = id
            s.clients.invoke(id, 'write', id)
            send(s, master, { do: 'request', id, f: 'write', value: id })
          },
        },
        failover: {
          budget: 'failovers',
          nodes: [master],
          then: (s) => {
            // An unanswered write stays pending in the history, because it may have taken effect.
            s.writing = null
            send(s, master, { do: 'restart' })
          },
        },
        restart: {
          budget: 'restarts',
          nodes: clients,
          when: (s, client) => !s.isDead[client],
          then: (s, client) => {
            const abandoned = s.reading[client] ?? null
            if (abandoned !== null) s.clients.fail(abandoned)
            s.reading[client] = null
            s.oldest[client] = null
            send(s, client, { do: 'restart' })
          },
        },
        die: {
          budget: 'deaths',
          nodes: clients,
          when: (s, client) => !s.isDead[client],
          then: (s, client) => {
            s.isDead[client] = true
          },
        },
      }
    },
    onAnswer: (s, node, { id, value, outcome }, c) => {
      // Nobody waits for a read that began before its client restarted.
      if (node < c.clients && s.reading[node] !== id) return
      if (outcome === 'ok') s.clients.ok(id, value)
      else s.clients[outcome](id)
      if (s.writing === id) s.writing = null
      if (node === c.clients) return
      const oldest = s.oldest[node] ?? 0
      s.oldest[node] = null
      s.reading[node] = null
      if (outcome !== 'ok') return
      s.hasRead = true
      if (Number(value) < oldest) s.staleRead = `client ${node} read ${JSON.stringify(value)} after it was notified of the value ${oldest}`
    },
    properties: (on, c) => ({
      linearizable: on.always('reads and writes of the file are linearizable', (s) => s.clients.linearizable),
      ...(c.events && {
        eventsAfter: on.always('a client that was notified of a write reads that value or a newer one', (s) => s.staleRead ?? true),
      }),
      ...(guide === null && { answered: on.sometimes('a read succeeds', (s) => s.hasRead) }),
    }),
  })
}
