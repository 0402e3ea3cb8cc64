/**
 * A Raft server: the "State" box of the paper's Figure 2 and the rules for changing term and role.
 *
 * Candidate and leader state is stored inside the role and discarded with it, so stale values do not multiply the states.
 */
import { type Id, ids, type Names, perId } from '../../checker/index.ts'
import type { RaftEntry, RaftLog } from './log.ts'

export interface Server {
  /** Persistent: the latest term that this server has seen. */
  currentTerm: number
  /** Persistent: the candidate that got this server's vote in the current term, if any. */
  votedFor: Id | null
  /** The sorted candidates whose vote has been decided but not yet recorded. Only the bug `vote-decided-in-two-steps` uses it. */
  deciding?: Id[]
  /** Persistent: the log entries. */
  log: RaftEntry[]
  /** Volatile: index of the highest entry known to be committed. */
  commitIndex: number
  /** Index of the highest entry applied to the state machine. Persistent, as the state machine is: a client may have seen its state. */
  lastApplied: number
  /** Volatile. */
  role: Follower | Candidate | Leader
}

export interface Follower {
  is: 'follower'
}

export interface Candidate {
  is: 'candidate'
  /** The servers that have granted their vote, sorted. */
  votes: Id[]
}

const entryNames: Names = { leader: 'id', configuration: { members: 'ids', old: 'ids' } }

/** The fields of a server that hold server IDs, for symmetry reduction. */
export const serverNames: Names = perId({
  votedFor: 'id',
  deciding: 'ids',
  log: entryNames,
  snapshot: { state: entryNames },
  role: { votes: 'ids', nextIndex: perId(), matchIndex: perId(), awaited: perId(), toldCommit: perId() },
})

/** The fields of a message that hold server IDs, for symmetry reduction. */
export const messageNames: Names = { entries: entryNames, snapshot: { state: entryNames } }

/** Each array is indexed by server ID. The leader's own elements track its log. */
export interface Leader {
  is: 'leader'
  /** Index of the next entry to send. */
  nextIndex: number[]
  /** Index of the highest entry known to be replicated. */
  matchIndex: number[]
  /** Whether the result of an AppendEntries is awaited. */
  awaited: boolean[]
  /** The commitIndex that the last AppendEntries carried. */
  toldCommit: number[]
}

/** The number of servers and the quorum rule. */
export interface Cluster {
  servers: number
  /** Returns whether `voters` form a quorum under the configuration in `log`. Stops iterating as soon as they do. */
  isQuorum(voters: Iterable<Id>, log: RaftLog): boolean
}

/** Returns a cluster with fixed membership, in which any majority is a quorum. */
export function fixedCluster(servers: number): Cluster {
  return { servers, isQuorum: (voters) => isMajority(voters, servers) }
}

function isMajority(voters: Iterable<Id>, total: number): boolean {
  let count = 0
  for (const _ of voters) if (2 * ++count > total) return true
  return false
}

/** The initial state of a server. */
export const newServer: Server = { currentTerm: 0, votedFor: null, log: [], commitIndex: 0, lastApplied: 0, role: { is: 'follower' } }

/** Crashes and restarts a server: resets its volatile state. */
export function restart(server: Server): void {
  server.commitIndex = newServer.commitIndex
  server.role = newServer.role
  delete server.deciding
}

/** Raises commitIndex to `index`. All servers 1: if commitIndex > lastApplied, apply the entries in between. */
export function commit(server: Server, index: number): void {
  if (index <= server.commitIndex) return
  server.commitIndex = index
  server.lastApplied = Math.max(server.lastApplied, index)
}

/** All servers 2: if an RPC request or response contains a term T > currentTerm, set currentTerm = T and convert to follower. */
export function observeTerm(server: Server, term: number): void {
  if (term <= server.currentTerm) return
  server.currentTerm = term
  server.votedFor = null
  delete server.deciding
  server.role = { is: 'follower' }
}

/** Candidates 1: on conversion to candidate, increment currentTerm and vote for self. */
export function becomeCandidate(server: Server, self: Id): void {
  server.currentTerm += 1
  server.votedFor = self
  delete server.deciding
  server.role = { is: 'candidate', votes: [self] }
}

/** Volatile state on leaders, reinitialized after election: nextIndex is the last log index + 1, matchIndex is 0. */
export function becomeLeader(server: Server, self: Id, servers: number): void {
  const { length } = server.log
  const list = <T>(own: T, other: T) => Array.from({ length: servers }, (_, id) => (id === self ? own : other))
  server.role = {
    is: 'leader',
    nextIndex: list(length + 1, length + 1),
    matchIndex: list(length, 0),
    awaited: list(false, false),
    toldCommit: list(0, 0),
  }
}

/**
 * Returns the state of server `id` after server 0 has won term 1 unanimously and all servers have applied `log`. Models use it as an
 * initial state to skip the first election.
 */
export function afterFirstElection(id: number, servers: number, log: readonly RaftEntry[] = []): Server {
  const { length } = log
  const server: Server = { ...newServer, currentTerm: 1, votedFor: 0, log: [...log], commitIndex: length, lastApplied: length }
  if (id !== 0) return server
  becomeLeader(server, 0, servers)
  const list = ids(servers).map(() => length)
  server.role = { ...asLeader(server), matchIndex: list, toldCommit: list }
  return server
}

export function asLeader({ role }: Server): Leader {
  if (role.is !== 'leader') throw new Error('the server is not a leader')
  return role
}
