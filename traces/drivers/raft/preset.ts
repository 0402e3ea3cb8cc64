import { fillRecord } from '../../../core/groups.ts'
import { ample, type Budgets, type CheckContext, type PresetCluster, type SimulationPreset } from '../simulation/preset.ts'
import { requestBudgets } from './constants.ts'
import { isLeading, type RaftCell } from './node-state.ts'

/** The most writes and reads in a simulated run. Every reply contains the node's log, so long logs are slow. */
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
  // Followers often refuse requests, and most bugs need long logs, so only every third run sends them any.
  drawBudgets: (context, _, run) => listBudgets(context, run % 3 === 2),
  // A walk does not wait for a leader, so most start with one, and all have few disturbances. It makes up for the runs' neglect of followers.
  drawWalkBudgets: (context, random, cluster) => {
    const budgets = listBudgets(context, cluster % 3 !== 2)
    const limit = (name: string, max: number): [string, number] => [name, Math.min(Number(budgets[name]), max)]
    return {
      ...budgets,
      ...Object.fromEntries([
        ...['writes', 'reads', 'heartbeats'].map((name) => limit(name, 8)),
        ...['compactions', 'restarts', 'drops', 'duplicates', 'timers'].map((name) => limit(name, random.pick([0, 1, 2]))),
      ]),
      // With an initial leader, a transfer must complete, which holds only within the small budgets of the main search.
      ...(random.chance(3 / 4) && budgets['transfers'] === 0
        ? { isElected: true, elections: random.pick([0, 1, 2, 3]) }
        : { elections: random.pick([2, 3, 4]) }),
      recoveries: 0,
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

/**
 * Returns the budgets of requests and faults for a simulated run.
 * @param asksFollowers whether followers get requests too, provided that the driver and the user allow it
 */
function listBudgets({ greeting, model, given }: CheckContext, asksFollowers: boolean): Budgets {
  const { driver: version, requests, network } = greeting
  const leaderOnly = Boolean(given['leaderOnly'] ?? (version === 1 || !asksFollowers))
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

/**
 * Fires one of the driver's own timers on each node, and then starts an election. Such timers are typically leases, during which a node
 * ignores candidates.
 */
function elect(cluster: PresetCluster, node: number): void {
  for (const other of cluster.nodes) cluster.take('timer', other)
  cluster.takeAnywhere('election', node)
}
