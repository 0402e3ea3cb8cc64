/** The state and the messages of `chubby`. */
import type { FamilyView, Id, NetworkView } from '../../checker/index.ts'
import type { ClientView, SessionMessage, SessionState } from './sessions.ts'

/** A client's progress. In `holding` and `acted` it believes that it holds the lock, and may rely on that while its lease is valid. */
type LockClientPhase = 'idle' | 'asking' | 'holding' | 'acted' | 'done'

export interface Client extends ClientView {
  place: LockClientPhase
  /** The client's sequencer: the generation number of the lock that it holds. */
  generation: number
}

/** The lock's record in the database. */
export interface Lock {
  holder: Id | null
  /** Number of times the lock has been acquired. */
  generation: number
  /** Remaining lock-delay, in ticks of the master's clock. */
  delay: number
  /** Number of the latest grants that the replica lacks. It is absent if there are none, as always with `lockStorage=consensus`. */
  unreplicated?: number
}

/** Identifies a holder of the lock. */
export interface Grant {
  /** The holder's sequencer. */
  readonly generation: number
  /** The epoch that the holder knew when it acted. It is recorded only if sequencers can repeat, and only `ordered` reads it. */
  readonly epoch?: number
}

/** A request to the resource, with its sequencer. */
export interface Request extends Grant {
  /** Ticks until the request must arrive, if `latency` is bounded. */
  left: number
}

type LockRequest = { kind: 'acquire' | 'release'; epoch: number }
export type Message = SessionMessage | LockRequest | { kind: 'acquired'; generation: number } | { kind: 'refused'; ask: LockRequest }

export interface LockState extends SessionState {
  readonly client: FamilyView<Client>
  readonly lock: Lock
  readonly net: NetworkView<Message>
  readonly request: FamilyView<Request | null>
  readonly resource: number | Grant
}

/** Returns whether the client believes that it holds the lock. */
export function holdsLock({ place }: Client): boolean {
  return place === 'holding' || place === 'acted'
}

export function toGrant(served: number | Grant): Grant {
  return typeof served === 'number' ? { generation: served } : served
}
