/** The interface between `RegisterAdapter` and a real cluster that replicates a register. */
import type { Json } from '../../../checker/index.ts'
import type { LinkProxies } from '../../../servers/mesh.ts'

export interface RegisterNodes {
  /** The display name with version and level, such as `etcd 3.4.23, serializable reads`. */
  readonly name: string
  readonly mesh: LinkProxies
  /** Establishes the initial state: all servers are connected, server 0 leads and the register is unwritten. */
  ready(): Promise<void>
  /**
   * Switches to a fresh register and restores the initial state.
   *
   * @throws ServerError if the cluster cannot be restored
   */
  renew(): Promise<void>
  /** Returns the value that a server has applied locally, if the system exposes it. */
  applied?(server: number): Promise<Json>
  /** Makes a server the leader of those it can reach. */
  elect(server: number): Promise<void>
  /** Waits until a server has caught up with those it can reach. */
  catchUp(server: number): Promise<void>
  /** Waits until a server that was cut off from all others has reacted, if it does so without a timeout. */
  awaitIsolation?(server: number): Promise<void>
  /** Waits until a server follows its leader again after a partition. */
  rejoin(server: number): Promise<void>
  /**
   * Writes through a server on behalf of `actor`.
   *
   * @throws RefusedError if the server rejects the request
   */
  write(actor: string, server: number, value: Json, signal: AbortSignal): Promise<void>
  /**
   * Reads through a server. Returns null if the register was never written.
   *
   * @throws RefusedError if the server rejects the request
   */
  read(actor: string, server: number, signal: AbortSignal): Promise<Json>
  /** Returns whether a read may have to wait for other servers. */
  canReadBlock(hasPendingOperations: boolean): boolean
  /** Waits for the reply to a request that the server handles locally. */
  probe(server: number): Promise<void>
  /** Closes client connections. Idempotent. */
  close(): Promise<void>
}

/** An error response from a server. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError'
  readonly code: string

  constructor(code: string, message: string) {
    super(message)
    this.code = code
  }
}

/**
 * The size to which values are padded, so that a link's byte count shows when a log entry has crossed it. Other traffic in the meantime is
 * much smaller.
 */
export const entryBytes = 16_384

export function encodeEntry(value: Json): string {
  return JSON.stringify(value).padEnd(entryBytes)
}

export function decodeEntry(entry: string): Json {
  return JSON.parse(entry) as Json
}

/** Returns the name of the fact that holds a server's applied value. */
export const appliedFactName = (server: number): string => `server ${server}: has applied`
