/** Types of the model's constants and state, shared by its modules. */
import type { FamilyDraft, FamilyView, Id, NetworkDraft, NetworkView } from '../../../checker/index.ts'
import type { Client, Content } from '../../parts/clients.ts'
import type { RaftAction } from '../actions.ts'
import type { RegisterCommand } from '../log.ts'
import type { CoreMessage } from '../messages.ts'
import type { Cluster, Server } from '../server.ts'

export interface RaftSetting {
  readonly cluster: Cluster
  readonly clients: number
  readonly writers: number
  readonly writes: number
  readonly readsEach: number
  readonly reads: 'log' | 'read-index' | 'lease' | 'local'
  readonly check: 'linearizability' | 'sessions'
  readonly electionTimeout: number
  /** Lease duration in ticks of the leader's clock, measured from when it sent the heartbeats. */
  readonly leaseTicks: number
  /** Whether servers filter duplicate commands. */
  readonly hasSessions: boolean
}

/** An AppendEntries without entries, as a message of its own. */
export interface Heartbeat {
  kind: 'heartbeat'
  term: number
  round: number
}

export interface HeartbeatResult {
  kind: 'heartbeatResult'
  term: number
  round: number
}

export type RaftClientMessage = CoreMessage | Heartbeat | HeartbeatResult

/** A leader's volatile state for serving reads without appending to its log (the dissertation, section 6.4). */
export interface LeaderReadState {
  /** Number of heartbeat rounds started. The last one may be in progress. */
  round: number
  /** The local ticks since the last round began, if leases are used. It is null once the round's replies can no longer yield a lease. */
  age: number | null
  /** The followers that have answered in this round, sorted. */
  answered: readonly Id[]
  /** The read that waits for this round to complete. */
  reader: { client: Id; serial: number } | null
  /** Local ticks remaining on the lease. */
  lease: number
}

/** The read state of a server that is not the leader, or has only just been elected. */
export const notLeading: LeaderReadState = { round: 0, age: null, answered: [], reader: null, lease: 0 }

export interface RaftState {
  readonly server: FamilyView<Server>
  readonly client: FamilyView<Client>
  readonly leading: FamilyView<LeaderReadState>
  readonly heard: FamilyView<number>
  readonly steady: FamilyView<number>
  readonly copies: Iterable<RegisterCommand>
  readonly net: NetworkView<RaftClientMessage>
  readonly retries: number
  readonly rounds: number
}

export interface RaftDraft {
  readonly server: FamilyDraft<Server>
  readonly client: FamilyDraft<Client>
  readonly leading: FamilyDraft<LeaderReadState>
  readonly heard: FamilyDraft<number>
  readonly steady: FamilyDraft<number>
  readonly copies: { add(command: RegisterCommand): void; remove(command: RegisterCommand): void }
  readonly net: NetworkDraft<RaftClientMessage>
  readonly ops: Watcher
  readonly sessions: Watcher
  retries: number
  rounds: number
}

/** A monitor of the register. */
interface Watcher {
  invoke(client: number, f: string, value: Content): void
  ok(client: number, value: Content): void
}

export type ClientsAction<E> = RaftAction<E, RaftState, RaftDraft>
