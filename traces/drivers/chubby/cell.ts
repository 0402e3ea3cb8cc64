/** Real replicas that elect a master with a lease, and optionally serve a register. The nth write stores the value n. */
import { z } from 'zod'
import { ids, type Json, type Model, monitor } from '../../../checker/index.ts'
import { defineCluster, type NodeCell } from '../cluster.ts'
import type { ProtocolFamily } from '../family.ts'
import type { Guide } from '../guide.ts'
import { createStagePolicy } from '../nearby/stage-policy.ts'
import type { NodeDriver } from '../node-driver.ts'
import type { NodeGreeting } from '../protocol.ts'
import { createRegisterMonitor } from '../register-monitor.ts'
import { ample } from '../simulation/preset.ts'
import { createCellGuide } from './guide.ts'
import { chubbyRequests, clockActions, clockConstants, listLeaseFaultBudgets, requireRequests } from './leases.ts'

interface CellNodeState {
  /** Whether the replica holds the master lease by its own clock. */
  readonly isMaster: boolean
}

/** The base of the request IDs of reads, which keeps them distinct from those of writes. */
const firstReadId = 100

export const cellFamily: ProtocolFamily = {
  name: 'chubby-cell',
  models: ['chubby-cell'],
  createModel: createCellModel,
  simulation: {
    runs: 500,
    configuration: ['replicas', 'lease', 'maxDrift'],
    sizes: [{ replicas: 3 }],
    drawBudgets: ({ greeting }, _, run) => ({
      candidates: 5,
      campaigns: ample,
      ticks: ample,
      restarts: ample,
      drops: ample,
      timers: ample,
      // The other runs spend all their calls on elections.
      ...(servesRegister(greeting) && run % 2 === 1 && { writes: 6, reads: ample }),
    }),
    weights: { tick: [1, 3], campaign: [1, 3], timer: [1], write: [2], read: [3] },
    restarts: ['restart'],
  },
  listFaultBudgets: (context) => ({ restart: { ticks: 0, restarts: 1 }, ...listLeaseFaultBudgets(context) }),
  explainUntested: (driver) => (driver.hasReplied(({ state }) => state['isMaster'] === true) ? {} : { oneMaster: 'no master was elected' }),
  listSparedEvents: ({ requests }, { reads }) => (requests.includes('read') && reads === 0 ? ['reads or writes by default'] : []),
  createGuide: createCellGuide,
  createPolicy: (guide) => createStagePolicy(guide, { ticks: 1, campaigns: 1, reads: 1, writes: 1 }),
  compare: {
    model: (state, { constants }) => ({
      masters: ids(Number(constants['replicas'])).filter((i) => {
        const { isUp, promised } = state[`server[${i}]`] as { readonly isUp: boolean; readonly promised: readonly number[] }
        return isUp && 2 * promised.filter((left) => left > 0).length > promised.length
      }),
    }),
    real: (nodes) => ({ masters: mastersOf(nodes) }),
  },
}

function createCellModel(driver: NodeDriver, guide: Guide | null): Model {
  return defineCluster(driver, guide, {
    family: 'chubby-cell',
    requests: chubbyRequests,
    constants: {
      replicas: { default: 3, min: 1, max: 5 },
      candidates: { default: 2, min: 1, max: 5, about: 'number of replicas whose timer "campaign" may fire' },
      campaigns: { default: 2, about: 'elections and lease renewals' },
      ...clockConstants,
      ticks: { ...clockConstants.ticks, default: 2 },
      restarts: { default: 0, about: 'restarts of replicas' },
      writes: { default: 0, max: firstReadId, about: 'number of writes' },
      reads: { default: 0, about: 'number of reads' },
    },
    nodeCount: (c) => c.replicas,
    config: ({ lease, maxDrift }) => ({ role: 'replica', lease, maxDrift }),
    stateSchema: (): z.ZodType<CellNodeState> => z.looseObject({ isMaster: z.boolean() }),
    remember: () => null,
    slots: (c) => {
      requireRequests(driver, 'chubby-cell', [...(c.writes > 0 ? ['write'] : []), ...(c.reads > 0 ? ['read'] : [])])
      return { clients: monitor(createRegisterMonitor(c.writes + c.reads)) }
    },
    actions: (send, c) => {
      const candidates = ids(Math.min(c.candidates, c.replicas))
      // Requests go to replicas that are not the master too, because it is their job to refuse.
      return {
        ...clockActions(send, c, { nodes: c.replicas, owner: 0 }),
        campaign: { budget: 'campaigns', nodes: candidates, timer: 'campaign' },
        restart: { budget: 'restarts', then: (s, node) => send(s, node, { do: 'restart' }) },
        write: {
          budget: 'writes',
          then: (s, node, _, id) => {
            s.clients.invoke(id, 'write', id)
            send(s, node, { do: 'request', id, f: 'write', value: id })
          },
        },
        read: {
          budget: 'reads',
          then: (s, node, _, count) => {
            s.clients.invoke(firstReadId + count, 'read')
            send(s, node, { do: 'request', id: firstReadId + count, f: 'read', value: null })
          },
        },
      }
    },
    onAnswer: (s, _, { id, value, outcome }) => (outcome === 'ok' ? s.clients.ok(id, value) : s.clients[outcome](id)),
    properties: (on, c) => {
      const masters = (s: { readonly node: ArrayLike<NodeCell<CellNodeState, null>> }): number[] =>
        ids(c.replicas).filter((i) => s.node[i]?.isMaster && s.node[i]?.failed === undefined)
      return {
        oneMaster: on.always('at most one replica is the master', (s) => {
          const all = masters(s)
          return all.length <= 1 || `replicas ${all.join(' and ')} are masters at the same time`
        }),
        ...((c.reads > 0 || servesRegister(driver.greeting)) && {
          linearizable: on.always('the database is linearizable', (s) => s.clients.linearizable),
        }),
        ...(guide === null && { elected: on.sometimes('there is a master', (s) => masters(s).length > 0) }),
      }
    },
  })
}

/**
 * Returns whether the replicas get reads and writes by default. A driver of version 1 may declare `read` and `write` for the cache alone,
 * so its replicas get them only if the user sets their budgets.
 */
function servesRegister({ driver: version, requests }: NodeGreeting): boolean {
  return version >= 2 && requests.includes('read') && requests.includes('write')
}

function mastersOf(nodes: readonly Readonly<Record<string, Json>>[]): number[] {
  return ids(nodes.length).filter((i) => nodes[i]?.['isMaster'])
}
