/** The interface that each lock backend implements, and helpers shared between backends. */
import type { OperationResult } from '../../../servers/operation-result.ts'

/** A leased lock together with the resource that it protects. */
export interface LockService {
  /** The display name with version and level, such as `etcd 3.4.23, fenced`. */
  readonly name: string
  ready(): Promise<void>
  /** Returns a fencing token greater than all earlier ones, or null if the lock is held. */
  acquire(client: string): Promise<number | null>
  /** Releases the lock if the client holds it, and returns whether it did. */
  release(client: string, token: number): Promise<boolean>
  /** Releases the lock without checking ownership, if the service supports that. */
  delete?(client: string): Promise<void>
  /** Extends the client's lease, and returns whether the client still holds the lock. */
  renew(client: string, token: number): Promise<boolean>
  /** Expires the holder's lease immediately. */
  expire(client: string, token: number): Promise<void>
  /** Writes to the resource. Returns the reason if the write is rejected, otherwise null. */
  use(client: string, token: number): Promise<string | null>
  /** Reads the stored state of the lock and the resource. */
  observe(): Promise<StoredLock>
  /** Resets the lock and the resource, leaving connections open. */
  clear(): Promise<void>
  /** Closes connections and removes everything that was created. Idempotent. */
  remove(): Promise<void>
}

export interface StoredLock {
  readonly holder: string | null
  /** The token of the last accepted `use`, or null if there was none. */
  readonly acted: number | null
}

/** Thrown by a `LockService` for a failure that should be reported as the step's outcome instead of aborting the run. */
export class LockFailure extends Error {
  override readonly name = 'LockFailure'
  readonly outcome: OperationResult

  constructor(outcome: OperationResult) {
    super(outcome.kind === 'error' ? outcome.message : outcome.kind)
    this.outcome = outcome
  }
}

export interface LockOptions {
  readonly level: string
  /** Whether the resource checks tokens. */
  readonly isFenced: boolean
  /** The prefix for the names of keys or nodes. */
  readonly root: string
  readonly keep?: boolean
}

/** Resolved `LockOptions`, including the key names of the lock and the resource. */
export class LockConfig {
  readonly lock: string
  readonly resource: string
  readonly isFenced: boolean
  readonly keepsData: boolean
  readonly #level: string

  constructor({ level, isFenced, root, keep = false }: LockOptions) {
    this.lock = `${root}lock`
    this.resource = `${root}resource`
    this.isFenced = isFenced
    this.keepsData = keep
    this.#level = level
  }

  /** Returns the display name for a server description such as `etcd 3.4.23`. */
  name(server: string): string {
    return `${server.trimEnd()}, ${this.#level}`
  }
}

/** Assigns a client to a server round-robin by the number in its name. A name without a number maps to server 0. */
export function serverIndexFor(client: string, servers: number, first = 0): number {
  const number = Number.parseInt(client.replace(/\D/g, ''), 10)
  return Number.isNaN(number) ? 0 : (number + first) % servers
}
