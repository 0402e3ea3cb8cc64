import { fillRecord } from '../../../core/groups.ts'
import { ample, type PresetCluster, type SimulationPreset } from '../simulation/preset.ts'
import { requestBudgets } from './constants.ts'
import { isLeading, type RaftCell } from './node-state.ts'

/** Every reply contains the node's log, so long logs are slow. */
const clientBudgets = { write: 16, read: ample }
/** The further requests that each bundled model is about. */
const requestsByModel: Readonly<Record<string, object>> = {
  'raft-clients': { retry: 3 },
  'raft-leadership': { transfer: 3 },
  'raft-membership': { members: 3 },
}

export const raftPreset: SimulationPreset = {
  runs: 1000,
  configuration: ['servers', 'leaderOnly'],
  sizes: [2, 2, 3, 3, 3, 3, 3, 3, 4, 5].map((servers) => ({ servers })),
  drawBudgets: ({ greeting, model, given }, _, run) => {
    const { driver: version, requests, network } = greeting
    // Followers often refuse requests, and most bugs need long logs, so only every third run sends them any.
    const leaderOnly = Boolean(given['leaderOnly'] ?? (version === 1 || run % 3 !== 2))
    const wanted: Readonly<Record<string, number>> = { ...clientBudgets, ...requestsByModel[model] }
    const ofRequests = Object.fromEntries(
      Object.entries(requestBudgets).map(([f, name]) => [name, requests.includes(f) ? (wanted[f] ?? 0) : 0]),
    )
    return {
      ...fillRecord(['elections', 'heartbeats', 'compactions', 'restarts', 'drops', 'timers'], ample),
      ...ofRequests,
      isElected: false,
      leaderOnly,
      // Raft tolerates duplicates of its own messages, but a forwarded write that arrives twice is rightly applied twice.
      duplicates: network === 'fifo' || !leaderOnly ? 0 : ample,
      // Drivers report neither their voters nor a transfer in progress, either of which can rightly keep a write from committing.
      recoveries: ofRequests['changes'] || ofRequests['transfers'] ? 0 : 1,
    }
  },
  weights: {
    election: [1, 2, 5],
    heartbeat: [2, 6],
    write: [3, 6],
    read: [0, 2, 6],
    compact: [0, 3, 8],
    timer: [0, 1],
    retry: [0, 2],
    transfer: [1, 2],
    members: [1, 2],
  },
  call: makeCall,
  restarts: ['restart'],
  finish: 'stabilize',
}

function makeCall(cluster: PresetCluster, action: string, node: number): void {
  if (action === 'election') {
    elect(cluster, node)
    return
  }
  const lacksLeader = action in requestBudgets && !cluster.listLiveCells().some((cell) => isLeading(cell as unknown as RaftCell))
  const isServed = cluster.takeAnywhere(action, node) && !lacksLeader
  // A cluster without a leader soon times out.
  if (!isServed && !cluster.isBusy && !cluster.takeAnywhere('heartbeat', node)) elect(cluster, node)
}

/** A driver's own timers are typically leases, during which a node ignores candidates. */
function elect(cluster: PresetCluster, node: number): void {
  for (const other of cluster.nodes) cluster.take('timer', other)
  cluster.takeAnywhere('election', node)
}
