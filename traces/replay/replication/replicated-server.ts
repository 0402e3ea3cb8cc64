/** The interface between `ReplicationGroup` and real primaries and replicas. Positions are log offsets in the system's own unit. */
import type { CompletedOperation, OperationResult } from '../../../servers/operation-result.ts'

/** The replication mode and client behaviour for a run. */
export interface ReplicationSettings {
  readonly servers: number
  /** The number of replicas that must acknowledge a write before it completes. 0 means asynchronous replication. */
  readonly acks: number
  /** Whether a replica acknowledges a write on receiving it or after applying it. */
  readonly acksAre: 'of receipt' | 'of execution'
  /** Whether a client treats a write as successful if it stops waiting with too few acknowledgements. */
  readonly ignoresTooFew: boolean
  /** Whether replicas apply received writes in a separate step. */
  readonly isRelayed: boolean
  /** Whether a read waits until `acks` replicas have the value that it read. */
  readonly readsWait: boolean
  /** Whether all reads go to the primary, regardless of the trace. */
  readonly readsAtPrimary: boolean
  /** Whether the old primary is stopped before a replica is promoted. */
  readonly fencesOldPrimary: boolean
  /** Whether each write also stores a nonce: a value that the server computes, and that differs between executions. */
  readonly isNondeterministic: boolean
}

export interface ReplicatedServer {
  readonly name: string
  readonly port: number
  readonly isUp: boolean
  /** The log position just after each write that this server accepted as primary, keyed by write ID. */
  readonly positions: ReadonlyMap<number, number>
  /** Appends a value to the log. Resolves when the write completes or the server reports it as blocked. */
  write(actor: string, id: number): Promise<OperationResult>
  /** Reads the last value in the log, or `emptyLogValue` if there is none. */
  read(actor: string): Promise<OperationResult>
  /** Returns the current outcome of the actor's blocked write. */
  answer(actor: string): Promise<OperationResult>
  /** Ends the actor's wait for acknowledgements early. */
  giveUp(actor: string): Promise<OperationResult>
  /** Returns the role that the server reports. */
  role(): Promise<'primary' | 'replica'>
  /** Returns the IDs of all applied writes, in order. */
  log(): Promise<readonly number[]>
  /** Returns the nonce of the last applied write, or null if it has none. */
  nonce(): Promise<string | null>
  /** Returns the position up to which this replica has received its primary's log. */
  receivedPosition(): Promise<number>
  /** Returns the position that this replica can currently acknowledge. */
  ackPosition(): Promise<number>
  /** Returns the position up to which this primary has received acknowledgements from `replica`. */
  positionAckedBy(replica: ReplicatedServer): Promise<number>
  /** Waits until this replica has applied all writes that it has received. */
  execute(): Promise<void>
  promote(): Promise<void>
  /**
   * Becomes a replica of the primary on `port`, restarting if necessary, and waits until it has caught up. Returns the operations that this
   * ended.
   */
  follow(port: number): Promise<readonly CompletedOperation[]>
  /** Kills the server and returns the outcomes of its blocked operations. */
  crash(): Promise<readonly CompletedOperation[]>
  /** Resets the server to an empty primary without restarting it, if the system supports that. */
  clear?(): Promise<void>
  /** Closes its connections and stops the server. */
  close(): Promise<void>
}

/** Starts the servers of one replicated product. */
export interface ReplicationSystem {
  /** The product name, which includes the version once a server has started. */
  readonly name: string
  /** Whether an old primary can become a replica of a new one. */
  readonly canDemote: boolean
  /** Starts a primary if `follows` is null. Otherwise starts a replica of the server on that port and waits until it has caught up. */
  start(name: string, follows: number | null): Promise<ReplicatedServer>
}

/** The last write that a server has applied, and the result of executing it there. */
export interface LastWrite {
  readonly id: number | undefined
  readonly result: string | number | null
}

/** Returns a label for each server's last write: its ID, with a prime for each earlier distinct result of the same write, as in `1'`. */
export function labelLastWrites(writes: readonly LastWrite[]): string[] {
  return writes.map(({ id, result }) => {
    const results = [...new Set(writes.filter((other) => other.id === id).map((other) => other.result))]
    return id === undefined ? emptyLogValue : `${id}${"'".repeat(results.indexOf(result))}`
  })
}

/** The result of reading an empty log. */
export const emptyLogValue = 'nothing'

export function serverName(id: number): string {
  return `server ${id}`
}

/** Returns the name of the fact that holds a server's role. */
export const roleFactName = (server: string): string => `${server}: role`
/** Returns the name of the fact that lists a server's writes. */
export const writesFactName = (server: string): string => `${server}: has`
