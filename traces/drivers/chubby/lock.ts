/** Real clients that take turns holding a lock and using the resource that it protects. Nodes: the clients, the master, the resource. */
import { z } from 'zod'
import { cells, ids, type Json, type Model, type PredicateResult } from '../../../checker/index.ts'
import { bookkeeping, defineCluster, type NodeCell } from '../cluster.ts'
import type { FaultBudgets, ProtocolFamily } from '../family.ts'
import type { Guide } from '../guide.ts'
import { createStagePolicy } from '../nearby/stage-policy.ts'
import type { NodeDriver } from '../node-driver.ts'
import { type NodeInput, requireVersion2 } from '../protocol.ts'
import { ample, type CheckContext } from '../simulation/preset.ts'
import { createLockGuide } from './guide.ts'
import {
  chubbyRequests,
  clockActions,
  clockConstants,
  listLeaseFaultBudgets,
  openSessions,
  requireRequests,
  sessionConstants,
} from './leases.ts'

/** The state that a node reports. A client, the master and the resource each report one of these fields. */
interface LockNodeState {
  /** Whether a client would tell its application that it holds the lock. */
  readonly holdsLock?: boolean
  /** The client that holds the lock according to the master. */
  readonly holder?: number | null
  /** The clients whose requests the resource has executed, in order. A restart may empty the list. */
  readonly served?: readonly number[]
}

interface LockMemory {
  /** The requests that a client has been given. */
  readonly requests: readonly string[]
  /** Whether a client has been given `acquire`, and has neither held the lock nor restarted since. */
  readonly isWaiting: boolean
  /** The clients that the resource has served, across its restarts. */
  readonly served: readonly number[]
  /** The successive holders that the master has reported. */
  readonly holders: readonly number[]
}

type LockCell = NodeCell<LockNodeState, LockMemory>
type LockNodes = { readonly node: ArrayLike<LockCell> }

export const lockFamily: ProtocolFamily = {
  name: 'chubby',
  models: ['chubby'],
  createModel: createLockModel,
  simulation: {
    runs: 250,
    configuration: ['clients', 'lease', 'grace', 'maxDrift', 'lockDelay', 'isHeld'],
    sizes: [{ clients: 2 }, { clients: 3 }],
    drawBudgets: ({ greeting }, random) => ({
      ticks: ample,
      failovers: ample,
      deaths: 1,
      drops: ample,
      timers: ample,
      ...(greeting.driver >= 2 && { reacquires: random.pick([1, ample]), uses: ample, restarts: random.pick([0, ample]) }),
    }),
    weights: { tick: [2, 6], acquire: [3], reacquire: [3], use: [1, 3], release: [0, 2], die: [0, 0, 1], timer: [1] },
    restarts: ['failover', 'restart'],
  },
  listFaultBudgets,
  // Four nodes combine few node states into many cluster states, which need no call to the driver.
  maxFaultStates: 500_000,
  explainUntested: (_, wasTaken) => (wasTaken('use') ? {} : { ordered: 'no client used the resource' }),
  listSparedEvents: () => ['repeated requests', 'restarts of clients or the resource'],
  createGuide: createLockGuide,
  createPolicy: (guide) => createStagePolicy(guide, { ticks: 3 }),
  compare: {
    model: (state) => ({ grants: (state['lock'] as { readonly generation: number }).generation, servedGrant: state['resource'] as Json }),
    real: (nodes) => {
      const [master, { served = [] }] = nodes.slice(-2) as unknown as [LockCell, LockCell]
      const { holders } = master[bookkeeping].memory
      // The model's sequencers number the grants from 1. A real service may number them differently.
      return { grants: holders.length, servedGrant: holders.indexOf(served.at(-1) ?? -1) + 1 }
    },
  },
}

function listFaultBudgets(context: CheckContext): FaultBudgets {
  // The time after which a silent holder's lock can go to another client. Unless the master restarts, it may first answer a
  // KeepAlive that it has kept waiting, which adds a tick.
  const ticks = Number(context.constants['lease']) + Number(context.constants['lockDelay'])
  return {
    failover: { ticks, failovers: 1 },
    'dead client': { ticks: ticks + 1, deaths: 1, instantDelivery: true },
    ...(context.greeting.driver >= 2 && {
      restart: { ticks: ticks + 1, restarts: 1 },
      'second acquire': { ticks, reacquires: 1, uses: 0 },
    }),
    ...listLeaseFaultBudgets(context),
  }
}

function createLockModel(driver: NodeDriver, guide: Guide | null): Model {
  requireRequests(driver, 'chubby', ['acquire', 'release', 'use'])
  const at = (s: LockNodes, node: number): LockCell => s.node[node] as LockCell
  const memoryOf = (s: LockNodes, node: number): LockMemory => at(s, node)[bookkeeping].memory
  return defineCluster(driver, guide, {
    family: 'chubby',
    requests: chubbyRequests,
    constants: {
      clients: { default: 2, min: 1, max: 4, about: 'number of clients' },
      reacquires: { default: 0, about: 'times that a client asks for the lock again' },
      uses: { default: 1, about: 'requests of each client to the resource' },
      ...clockConstants,
      ...sessionConstants,
      isHeld: { default: true, about: 'whether client 0 holds the lock in the initial state' },
      resource: { default: 'checks', oneOf: ['checks', 'trusts'], about: 'whether the resource checks sequencers' },
      lockDelay: { default: 0, about: "ticks for which the lock cannot be acquired after its holder's session ends" },
      latency: { default: 0, about: 'maximum ticks for a request to reach the resource; 0 for unbounded' },
    },
    nodeCount: (c) => {
      if (c.reacquires > 0) requireVersion2(driver.greeting, `reacquires=${c.reacquires}`)
      if (c.uses > 1) requireVersion2(driver.greeting, `uses=${c.uses}`)
      if (c.restarts > 0) requireVersion2(driver.greeting, `restarts=${c.restarts}`)
      return c.clients + 2
    },
    config: ({ clients, lease, maxDrift, grace, lockDelay, resource }, node) => ({
      role: node < clients ? 'client' : node === clients ? 'master' : 'resource',
      master: clients,
      resource: clients + 1,
      lease,
      maxDrift,
      grace,
      lockDelay,
      checksSequencers: resource === 'checks',
    }),
    stateSchema: (c, node): z.ZodType<LockNodeState> => {
      const client = z.int().nonnegative().lt(c.clients)
      if (node < c.clients) return z.looseObject({ holdsLock: z.boolean() })
      return node === c.clients ? z.looseObject({ holder: client.nullable() }) : z.looseObject({ served: z.array(client) })
    },
    remember,
    setup: (c) => [c.isHeld ? [0, { do: 'request', f: 'acquire', value: null }] : openSessions],
    slots: (c) => ({
      isDead: cells(c.clients, false as boolean),
      /** The ticks for which each client's requests to the resource have been in flight. They count only if `latency` bounds them. */
      delay: cells(c.clients, 0),
    }),
    internalSlots: ['delay'],
    canReceive: (s, to, _, c) => to >= c.clients || !s.isDead[to],
    actions: (send, c) => {
      type Draft = Parameters<typeof send>[0]
      type View = LockNodes & Pick<Draft, 'isDead' | 'delay'> & { readonly net: Pick<Draft['net'], 'pending'> }
      const [clients, master, resource] = [ids(c.clients), c.clients, c.clients + 1]
      const isInFlight = (s: Pick<View, 'net'>, client: number): boolean => s.net.pending(resource).some(({ from }) => from === client)
      const countGiven = (s: LockNodes, client: number, f: string): number => countOf(memoryOf(s, client).requests, f)
      const holds = (s: LockNodes, client: number): boolean =>
        at(s, client).holdsLock === true && memoryOf(s, client).requests.at(-1) !== 'release'
      const request = (f: string, isReady: (s: View, client: number) => boolean) => ({
        nodes: clients,
        when: (s: View, client: number) => !s.isDead[client] && isReady(s, client),
        then: (s: Draft, client: number) => send(s, client, { do: 'request', f, value: null }),
      })
      const { tick, runAhead } = clockActions(send, c, {
        nodes: c.clients + 2,
        owner: master,
        isDead: (s, node) => node < c.clients && s.isDead[node] === true,
        slowNode: resource,
      })
      return {
        tick: {
          ...tick,
          when: (s, ...rest) =>
            tick.when(s, ...rest) && (c.latency === 0 || clients.every((i) => s.delay[i] < c.latency || !isInFlight(s, i))),
          then: (s, ...rest) => {
            if (c.latency > 0) for (const i of clients) s.delay[i] = isInFlight(s, i) ? s.delay[i] + 1 : 0
            tick.then?.(s, ...rest)
          },
        },
        runAhead,
        acquire: request('acquire', (s, i) => countGiven(s, i, 'acquire') === 0),
        reacquire: {
          budget: 'reacquires',
          ...request('acquire', (s, i) => countGiven(s, i, 'acquire') > 0 && !memoryOf(s, i).isWaiting && !at(s, i).holdsLock),
        },
        ...(c.uses > 0 && { use: request('use', (s, i) => holds(s, i) && countGiven(s, i, 'use') < c.uses) }),
        // No lock-delay follows a release, so an application must first wait for its request to the resource.
        release: request(
          'release',
          (s, i) => holds(s, i) && !isInFlight(s, i) && countOf(memoryOf(s, resource).served, i) >= countGiven(s, i, 'use'),
        ),
        failover: { budget: 'failovers', nodes: [master], then: (s) => send(s, master, { do: 'restart' }) },
        restart: {
          budget: 'restarts',
          nodes: [...clients, resource],
          when: (s, node) => node === resource || !s.isDead[node],
          then: (s, node) => send(s, node, { do: 'restart' }),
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
    // Requests have no IDs, so there are no answers.
    onAnswer: () => {},
    properties: (on, c) => ({
      exclusive: on.always('at most one client holds the lock with an unexpired lease', (s) => {
        const holders = ids(c.clients).filter((i) => at(s, i).holdsLock && at(s, i).failed === undefined && !s.isDead[i])
        return holders.length <= 1 || `clients ${holders.join(' and ')} hold the lock at the same time`
      }),
      ordered: on.always('the resource never serves an earlier lock holder after a later one', (s) =>
        checkOrder(memoryOf(s, c.clients + 1).served, memoryOf(s, c.clients).holders),
      ),
      ...(guide === null &&
        c.uses > 0 && {
          used: on.sometimes('the resource serves a lock holder', (s) => (at(s, c.clients + 1).served ?? []).length > 0),
        }),
    }),
  })
}

function countOf<T>(items: readonly T[], item: T): number {
  return items.filter((other) => other === item).length
}

function remember(before: LockCell | null, after: LockNodeState, input: NodeInput): LockMemory {
  const { requests = [], holders = [], served = [], isWaiting = false } = before?.[bookkeeping].memory ?? {}
  const { holder, holdsLock } = after
  const isAsking = input.do === 'request' && input.f === 'acquire'
  // Other roles may report a field of this name with another meaning.
  const newlyServed = Array.isArray(after.served) ? after.served.slice(before?.served?.length) : []
  return {
    requests: input.do === 'request' ? [...requests, input.f] : requests,
    isWaiting: (isWaiting || isAsking) && !holdsLock && input.do !== 'restart',
    served: [...served, ...newlyServed],
    holders: typeof holder === 'number' && holder !== holders.at(-1) ? [...holders, holder] : holders,
  }
}

/** Checks that the resource served clients in the order in which the master granted them the lock. Sequencers are not trusted. */
function checkOrder(served: readonly number[], holders: readonly number[]): PredicateResult {
  let turn = 0
  for (const [i, client] of served.entries()) {
    if (!holders.includes(client)) return `the resource served client ${client}, which the master never reported as the holder`
    turn = holders.indexOf(client, turn)
    if (turn < 0) return `the resource served client ${client} after client ${served[i - 1]}, which acquired the lock later`
  }
  return true
}
