/** The interface to an in-process Raft library, whose messages, timers and storage the replay controls. */
import type { Json } from '../../../checker/index.ts'
import type { SystemFacts } from '../../document/recorded-run.ts'

/** The part of a node's state that is compared with the model. */
export type NodeState = {
  readonly role: 'follower' | 'candidate' | 'leader'
  readonly term: number
  readonly votedFor: number | null
  /** The terms of the log's client entries. No-op entries are omitted, because the model has none. */
  readonly log: readonly number[]
  /** The number of client entries that the node considers committed. */
  readonly committed: number
}

export type ObservedNode = NodeState & {
  /** The request ID of each entry in `log`, which distinguishes entries of the same term. */
  readonly requests: readonly number[]
}

/** A library's message, with the fields that identify the corresponding message of the model. */
export interface Packet {
  readonly from: number
  readonly to: number
  /** The type of the message. A `rejection` is a negative response that does not specify the kind of its request. */
  readonly kind: 'requestVote' | 'requestVoteResult' | 'appendEntries' | 'appendEntriesResult' | 'rejection' | 'other'
  readonly term: number
  /** Whether a response is positive. Null for a request. */
  readonly granted: boolean | null
  /** The number of client entries in an AppendEntries request. */
  readonly entries: number
  /** The message in the library's format. */
  readonly content: unknown
}

/** A running node. Each promise resolves when the node is idle. */
export interface RaftNode {
  /** Starts an election. Never called on a leader. */
  fireElectionTimer(): Promise<void>
  /** Sends heartbeats, which include the commit index. Called only on a leader. */
  fireHeartbeatTimer(): Promise<void>
  /** Submits a client request. Rejects if the node refuses it. */
  propose(request: number): Promise<void>
  /** Handles a message up to the node's first storage access. The returned function completes the handling. */
  receive(packet: Packet): () => Promise<void>
  observe(): Promise<ObservedNode>
  /** Stops the node without notifying its peers. Its storage survives. */
  crash(): Promise<void>
}

export interface RaftLibrary {
  /** The package's name and version. */
  readonly name: string
  /** Returns empty storage for one node. */
  createStorage(servers: number): unknown
  /** Starts a node that recovers from `storage` and passes its outgoing messages to `send`. */
  start(self: number, servers: number, storage: unknown, send: (packet: Packet) => void): RaftNode
}

export const serverName = (server: number): string => `server ${server}`

/** The address by which a library knows a server. */
export const addressOf = (server: number): string => `node-${server}`

export const parseAddress = (address: string): number => Number(address.slice('node-'.length))

/** The command in a client entry. */
export interface EntryCommand {
  readonly request: number
}

const factLabels = { role: 'role', term: 'term', votedFor: 'vote', log: 'log', committed: 'committed', requests: 'requests' } as const

/** Converts a server's state to facts such as `server 1: term`. */
export function toFacts(server: number, state: NodeState | ObservedNode): SystemFacts {
  const fields = Object.entries(state) as [keyof ObservedNode, Json][]
  return Object.fromEntries(fields.map(([field, value]) => [`${serverName(server)}: ${factLabels[field]}`, value]))
}

/** The inverse of `toFacts`. Returns null if the server was not observed. */
export function fromFacts(server: number, facts: SystemFacts): ObservedNode | null {
  const fields = Object.entries(factLabels).map(([field, label]) => [field, facts[`${serverName(server)}: ${label}`]])
  return fields.some(([, value]) => value === undefined) ? null : (Object.fromEntries(fields) as ObservedNode)
}
