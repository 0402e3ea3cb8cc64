/** The parts that the three Chubby families share: their requests, and the clocks that measure leases. */
import { ids, type StateView } from '../../../checker/index.ts'
import type { Constants } from '../../../checker/internal.ts'
import { bookkeeping, type ClusterAction, type ClusterLayout, type SendInput } from '../cluster.ts'
import type { FaultBudgets } from '../family.ts'
import type { NodeDriver } from '../node-driver.ts'
import type { NodeInput } from '../protocol.ts'
import type { CheckContext } from '../simulation/preset.ts'

/** The client requests of the Chubby families. One driver may serve all three families, so each accepts the requests of the others. */
export const chubbyRequests: readonly string[] = ['acquire', 'release', 'use', 'read', 'write']

/**
 * Checks that the driver accepts the requests that a check needs.
 * @throws UserError `bad-driver` if the driver lacks a request, because a check without it would pass vacuously
 */
export function requireRequests({ greeting, process }: NodeDriver, family: string, needed: readonly string[]): void {
  const missing = needed.find((f) => !greeting.requests.includes(f))
  if (missing !== undefined)
    process.fail({
      problem: `does not declare the request "${missing}", which ${family} needs`,
      remedy: `check that the model matches the driver, or implement and declare ${needed.join(', ')}`,
    })
}

export const clockConstants = {
  lease: { default: 2, min: 1, about: 'length of a lease, in ticks' },
  ticks: { default: 3, about: 'ticks of all clocks together' },
  drifts: { default: 0, about: 'ticks of one clock alone' },
  maxDrift: { default: 0, about: 'ticks by which nodes must assume that one clock can gain on another' },
  instantDelivery: { default: false, about: 'whether messages arrive before the next tick' },
} as const

export const sessionConstants = {
  grace: { default: 1, about: 'ticks that a client waits for the master after its lease expires' },
  failovers: { default: 0, about: 'restarts of the master' },
  restarts: { default: 0, about: 'restarts of the other nodes' },
  deaths: { default: 0, about: 'clients that stop forever' },
} as const

/** Returns the searches of lost messages and of clock drift. Each lasts until a lease can expire. */
export function listLeaseFaultBudgets({ greeting, constants, given }: CheckContext): FaultBudgets {
  const lease = Number(constants['lease'])
  const maxDrift = Number(given['maxDrift'] ?? (greeting.driver === 1 ? 0 : 1))
  return {
    // On an unordered network, a message that is never delivered is as good as lost.
    ...(greeting.network === 'fifo' && { drop: { ticks: lease, drops: 1 } }),
    ...(maxDrift > 0 && maxDrift < lease && { 'clock drift': { ticks: lease - 1, drifts: 1, maxDrift } }),
  }
}

/** A setup input that most nodes skip. Any setup delivers the messages sent on `start`, which opens the clients' sessions. */
export const openSessions: readonly [node: number, input: NodeInput] = [0, { do: 'timer', name: 'disk' }]

type AnyCluster = ClusterLayout<unknown, unknown>

interface ClockOptions<L extends AnyCluster> {
  readonly nodes: number
  /** The node to which the action `tick` is attributed. */
  readonly owner: number
  /** Returns whether a node is dead. A dead node's clock stops, and messages to it never arrive. */
  readonly isDead?: (s: StateView<L>, node: number) => boolean
  /** A node whose messages may be delayed even if `instantDelivery` is set. */
  readonly slowNode?: number
}

/** Returns the actions `tick`, which advances every clock that is offered as a timer in one step, and `runAhead`, which advances one. */
export function clockActions<L extends AnyCluster>(
  send: SendInput<L>,
  { instantDelivery }: Constants<typeof clockConstants>,
  { nodes, owner, isDead = () => false, slowNode }: ClockOptions<L>,
): Record<'tick' | 'runAhead', Required<Pick<ClusterAction<L>, 'when'>> & ClusterAction<L>> {
  const clusterOf = (s: unknown): StateView<AnyCluster> => s as StateView<AnyCluster>
  const mayPass = (s: StateView<L>): boolean =>
    !instantDelivery || ids(nodes).every((node) => node === slowNode || isDead(s, node) || clusterOf(s).net.pending(node).length === 0)
  return {
    tick: {
      budget: 'ticks',
      nodes: [owner],
      when: mayPass,
      then: (s) => {
        for (const node of ids(nodes))
          if (!isDead(s as StateView<L>, node) && clusterOf(s).node[node][bookkeeping].timers.includes('tick'))
            send(s, node, { do: 'timer', name: 'tick' })
      },
    },
    runAhead: { budget: 'drifts', timer: 'tick', when: (s, node) => !isDead(s, node) && mayPass(s) },
  }
}
