import type { Json } from '../../../checker/index.ts'
import { fillRecord } from '../../../core/groups.ts'
import type { Server } from '../../../models/raft/server.ts'
import type { FaultBudgets, ProtocolFamily } from '../family.ts'
import type { NodeDriver } from '../node-driver.ts'
import type { JsonObject } from '../protocol.ts'
import type { CheckContext } from '../simulation/preset.ts'
import { raftModelNames } from './constants.ts'
import { createRaftGuide } from './guide.ts'
import { createRaftModel } from './model.ts'
import { memoryOf, type RaftCell, type RaftNodeState, roleOf } from './node-state.ts'
import { raftPreset } from './preset.ts'
import { exercisingStates } from './properties.ts'
import { createRaftPolicy } from './runs.ts'

export const raftFamily: ProtocolFamily = {
  name: 'raft',
  models: raftModelNames,
  createModel: createRaftModel,
  createGuide: createRaftGuide,
  createPolicy: createRaftPolicy,
  listUnobservable,
  explainUntested,
  simulation: raftPreset,
  listFaultBudgets,
  listSparedEvents: ({ requests }) => (requests.length > 0 ? ['requests on followers'] : []),
  // Logs and commit indexes are left out, because no-op entries make them differ in correct libraries.
  compare: { model: projectServers, real: (nodes) => nodes.map(projectNode) },
}

/**
 * Returns a search for each kind of fault. Each search has two nodes, one leader and one write. Some libraries replicate only on a
 * heartbeat.
 */
function listFaultBudgets({ greeting, constants, given }: CheckContext): FaultBudgets {
  const { driver: version, network, requests } = greeting
  const elections = constants['isElected'] ? 0 : 1
  const base = { servers: 2, leaderOnly: true, elections, heartbeats: 1, writes: Number(requests.includes('write')), reads: 0, restarts: 0 }
  const asksFollowers = version >= 2 && requests.length > 0 && given['leaderOnly'] !== true
  // A transfer or a membership change takes the place of the read.
  const reads = Number(requests.includes('read') && !constants['transfers'] && !constants['changes'])
  return {
    restart: { ...base, restarts: 1 },
    // On an unordered network, a message that is never delivered is as good as lost.
    ...(network === 'fifo' && { drop: { ...base, drops: 1 } }),
    ...(network === 'unordered' && given['leaderOnly'] !== false && { duplicate: { ...base, duplicates: 1 } }),
    ...(asksFollowers && { 'request to a follower': { ...base, leaderOnly: false, reads } }),
  }
}

function listUnobservable(driver: NodeDriver): string[] {
  const usesPreVote = driver.hasReplied(({ sent }) => sent.some(({ message }) => message.kind === 'preVote'))
  const unshown = listUnmetStates(driver).flatMap(({ properties, reason }) => (reason === null ? properties : []))
  return [...unshown, ...(usesPreVote ? [] : ['preVoteKeepsTerms'])]
}

function explainUntested(driver: NodeDriver, wasTaken: (action: string) => boolean): Record<string, string> {
  const reasons = listUnmetStates(driver).flatMap(({ properties, reason }) => (reason === null ? [] : [fillRecord(properties, reason)]))
  return Object.assign(
    {},
    ...reasons,
    !wasTaken('stabilize') && { recovers: 'it needs recoveries=1' },
    !driver.hasReactedTo('timeoutNow') && { transferCompletes: 'no node campaigned on a message of the kind timeoutNow' },
  )
}

function listUnmetStates(driver: NodeDriver): typeof exercisingStates {
  return exercisingStates.filter(({ isMet }) => !driver.hasReplied(({ state }) => isMet(state as unknown as RaftNodeState)))
}

function projectServers(state: Readonly<Record<string, Json>>): Json {
  const servers = Object.entries(state).flatMap(([slot, value]) => (slot.startsWith('server[') ? [value as unknown as Server] : []))
  return servers.map(({ role, currentTerm, votedFor }) => ({ role: role.is, term: currentTerm, vote: votedFor }))
}

/**
 * Reduces a real node's state to the fields that are compared with the model. The model counts terms from 0, and a server remains a
 * follower while it collects pre-votes.
 */
function projectNode(cell: JsonObject): Json {
  const node = cell as unknown as RaftCell
  const { term, vote } = node
  const role = roleOf(node)
  return {
    role: role === 'leader' || role === 'candidate' ? role : 'follower',
    term: term - memoryOf(node).firstTerm,
    ...(vote !== undefined && { vote: vote === -1 ? null : vote }),
  }
}
