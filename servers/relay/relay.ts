/**
 * The interface between a simulated node and the real database behind it.
 *
 * A *relay* executes the requests of the node's connections on the server, one at a time and while virtual time stands still. Each method
 * that returns a promise resolves only once the server is *quiet*: every request has its reply, or waits for another session or for a timer.
 * The replies are therefore a function of the order and the virtual times of the calls, and a run repeats exactly.
 *
 * No two such methods overlap. If one rejects, so does the whole check.
 */

import { badOption, type UserError } from '../../core/errors.ts'
import type { Gap } from '../../core/gaps.ts'
import { redactUrl } from '../../core/redact.ts'

/** The part of a relay that serves one node: the primary or a replica. */
export interface RelayNode {
  /** Begins a life of the node. */
  start(clock: RelayClock): Promise<void>
  /** Ends a life of the node, and its sessions, as a crash does. Committed data stays, unless the real server would lose it in any crash. */
  stop(): Promise<void>
  /** Creates the session of a new connection. It does no I/O. */
  accept(client: RelayClient): RelaySession
  /** Returns whether the result of `observe` may differ from the previous one. It is false if the user has given no `observe`. */
  isObservationStale(dateMs: number): boolean
  /** Returns the state that properties see. */
  observe(dateMs: number): Promise<unknown>
}

/** The relay of a primary. A *position* is a number of commits since `reset`, and stands for the data after the last of them. */
export interface Relay extends RelayNode {
  /** The port on which the primary and its replicas listen. */
  readonly port: number
  /** The replicas, in the order of `RelayOptions.replicas`. */
  readonly replicas: readonly RelayReplica[]
  /** The gap of the first request that may have read the server's real clock. */
  readonly clockGap?: Gap | undefined
  /**
   * Ends all sessions, and restores the data that `prepare` has left, which is position 0, on the primary and its replicas. `seed` determines
   * the random numbers of the next run.
   */
  reset(seed: number): Promise<void>
  /** Returns the commits since the last call, in order. There are none without a replica or `losesUnsyncedWrites`. It does no I/O. */
  takeCommits(): RelayCommit[]
  /**
   * Gives the stopped primary the data of an earlier position. That takes the next position, which `takeCommits` does not report, and every
   * replica moves there at once. The position is never below the result of an earlier call.
   * @returns the new position
   */
  rewind(position: number): Promise<number>
  /** Called after a run without a violation. It throws if the run has shown a mistake in the options. */
  reviewRun?(): Promise<void>
  /** Called before a search concludes or reports a violation, for what would cost too much after each run. */
  reviewCheck?(): Promise<void>
  /** Returns sentences for the warnings of the summary. It is called before `close`. */
  listWarnings?(): string[]
  /** Removes everything that the relay has created on the server. */
  close(): Promise<void>
}

/** A read-only node whose data is that of an earlier position of its primary. The position outlasts a crash. */
export interface RelayReplica extends RelayNode {
  /** It only rises within a run. The relay raises it by itself at a commit that a replica cannot lack, such as a change of the schema. */
  readonly position: number
  /** Returns the position that survives a failover to the replica, if that can be ahead of the one that it has applied. */
  getReceivedPosition?(): number
  /** Applies the commits up to a position, unless it has them. The primary learns of that at once, and answers the requests that wait for it. */
  apply(position: number): Promise<void>
}

/** A transaction, command or script that has changed the primary's data. */
export interface RelayCommit {
  readonly position: number
  /** The requests of the transaction, of which the last has committed it. */
  readonly requests: readonly RelayRequest[]
  /** The time after which the commit and all earlier ones survive a loss of power. It is 0 for a synchronous commit. */
  readonly syncDelayMs: number
}

/** The virtual time of one life of the node. */
export interface RelayClock {
  /** The date in milliseconds. It has a fraction. */
  readonly dateMs: number
  /** Whether a model chooses the events. Each of its steps is atomic, so a request must then take no time unless it waits. */
  readonly isSteered?: boolean
  /**
   * Starts a timer that a crash cancels, and returns a function that cancels it too. Under steering it may fire late.
   * @param text completes "timeout" in reports, as in `of a blocking command`
   * @param fire resolves once the server is quiet
   */
  startTimer(delayMs: number, text: string, fire: () => Promise<void>): () => void
}

/** The node's end of a connection. It sends once the server is quiet, connection by connection, so the real order of calls is irrelevant. */
export interface RelayClient {
  write(reply: RelayReply): void
  /** Closes the connection after the replies so far. `RelaySession.close` follows when the client has closed its end. */
  end(): void
}

export interface RelaySession<Request extends RelayRequest = RelayRequest> {
  /** Takes the client's bytes as it writes them, and returns the requests that they complete. It does no I/O. */
  split(bytes: Buffer): Request[]
  /** Executes a request that has arrived, or queues it behind one that waits. Requests arrive in order, but the last ones may be lost. */
  execute(request: Request): Promise<void>
  /** Ends the session, because its connection has closed. */
  close(): Promise<void>
}

export interface RelayRequest {
  /** Returns `undefined` if the request executes nothing, as a login does. Only runs with a log call this, and they do so at once. */
  describe(): RequestText | undefined
}

/** The texts of a request, each on one line. The pattern of a model's step may match either. */
export interface RequestText {
  /** The request with its arguments, as reports show it. */
  readonly shown: string
  /** The code that it executes, such as a statement with its placeholders, or the source of a script. */
  readonly code: string
  /** Whether the server lacks that code, so that no step matches the request. Reports still show it and its error. */
  readonly isUnknown?: boolean
}

export interface RelayReply {
  readonly bytes: Buffer
  /** The request that the bytes answer. A notification has none. */
  readonly request?: RelayRequest | undefined
  /** Returns `undefined` if reports omit the reply. The text must be the same in each execution of a run. */
  describe(): ReplyText | undefined
}

export interface ReplyText {
  readonly shown: string
  /** Whether the request has found nothing, as an idle poll does. */
  readonly isEmpty: boolean
}

/** The user's options for a relay, and the means to run the user's code. */
export interface RelayOptions<Prepare, Observe> {
  /** The beginning of error messages, such as `checkCluster: programs.db`. */
  readonly context: string
  /** The URL of the user's server. Without one, the relay starts a private server. */
  readonly url: string | undefined
  /** Ends the wait for a Redis database, or for the roles of PostgreSQL, that another check is using. */
  readonly signal?: AbortSignal | undefined
  readonly prepare: Prepare | undefined
  readonly observe: Observe | undefined
  /** The options of each replica. `host` is its name in the cluster. */
  readonly replicas: readonly { readonly context: string; readonly host: string; readonly observe: Observe | undefined }[]
  /** The primary's name in the cluster. */
  readonly host: string
  /** Whether a crash may lose the commits of their `syncDelayMs`, so that `rewind` must work even without a replica. */
  readonly losesUnsyncedWrites: boolean
  /** The date at which `prepare` runs, shortly before that at which every run begins. */
  readonly preparedAtMs: number
  /** Calls the user's `prepare` with that date and with seeded randomness, so that it stores the same data in every check. */
  runPrepare(body: () => unknown): Promise<void>
}

/** Returns the error for a server that has ended or become unreachable. `url` is `undefined` for a private server. */
export function createLossError(context: string, url: string | undefined): UserError {
  return badOption(
    url === undefined
      ? `${context}.server: the private server has ended during the check; see whether the machine has run out of memory or disk space`
      : `${context}.server: the connection to ${redactUrl(url)} was lost during the check; start the server again, and repeat the check`,
  )
}
