import type { Json } from '../../../checker/index.ts'
import type { Server } from '../../../models/raft/server.ts'
import type { ProtocolFamily } from '../family.ts'
import type { NodeDriver } from '../node-driver.ts'
import type { JsonObject } from '../protocol.ts'
import { raftModelNames } from './constants.ts'
import { createRaftGuide } from './guide.ts'
import { createRaftModel } from './model.ts'
import { memoryOf, type RaftCell, roleOf } from './node-state.ts'

export const raftFamily: ProtocolFamily = {
  name: 'raft',
  models: raftModelNames,
  createModel: createRaftModel,
  createGuide: createRaftGuide,
  listUnobservable,
  // Logs and commit indexes are left out, because no-op entries make them differ in correct libraries.
  compare: { model: projectServers, real: (nodes) => nodes.map(projectNode) },
}

function listUnobservable(driver: NodeDriver): string[] {
  const reports = (field: string): boolean => driver.hasReplied(({ state }) => Array.isArray(state[field]))
  const usesPreVote = driver.hasReplied(({ sent }) => sent.some(({ message }) => message.kind === 'preVote'))
  return [
    ...(reports('match') ? [] : ['matchGrows']),
    ...(reports('match') && reports('next') ? [] : ['nextBeyondMatch']),
    ...(usesPreVote ? [] : ['preVoteKeepsTerms']),
  ]
}

function projectServers(state: Readonly<Record<string, Json>>): Json {
  const servers = Object.entries(state).flatMap(([slot, value]) => (slot.startsWith('server[') ? [value as unknown as Server] : []))
  return servers.map(({ role, currentTerm, votedFor }) => ({ role: role.is, term: currentTerm, vote: votedFor }))
}

/** The model counts terms from 0, and a server remains a follower while it collects pre-votes. */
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
