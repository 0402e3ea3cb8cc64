/** The adapter interfaces for stores, replica sets and locks. Every function may return a promise. */
import type { IsolationLevel } from '../../properties/index.ts'

/** The fields that all kinds of system have. */
export interface CommonSystemSpec<Instance> {
  /** The name used in reports. */
  readonly name?: string
  /** Releases the instance after a schedule. The holders of a lock have released it, but operations may still be blocked. */
  readonly stop?: (instance: Instance) => unknown
  /**
   * Returns whether an error is the system's way to abort or refuse an operation. Any other error leaves the anomaly not run. By default
   * every error is a refusal, except a lost connection to a store or lock.
   * Programming errors, such as a `TypeError`, never are.
   */
  readonly isRefusal?: (error: unknown) => boolean
  /** The milliseconds after which a call counts as blocked, if the scheduler cannot control its client. Defaults to 100. */
  readonly blockedAfterMs?: number
}

/** A transactional store. It needs either `begin`, `commit` and `rollback`, or `transaction`. Any operation may block, or abort by throwing. */
export interface StoreSpec<Instance, Transaction> extends CommonSystemSpec<Instance> {
  /** The model whose anomalies and traces apply. */
  readonly model: 'transactions'
  /** The isolation level that the store claims. */
  readonly guarantee: IsolationLevel | readonly IsolationLevel[]
  /** Creates an empty store. Called for each schedule. */
  readonly start: () => Instance | PromiseLike<Instance>
  /** Starts a transaction. */
  readonly begin?: (store: Instance) => Transaction | PromiseLike<Transaction>
  /** Runs `body` in a transaction, which commits if `body` resolves and rolls back if it rejects. A retry counts as an abort. */
  readonly transaction?: (store: Instance, body: (transaction: Transaction) => Promise<void>) => unknown
  /** Returns the key's value, or null or undefined if it has none. */
  readonly read: (transaction: Transaction, key: string, store: Instance) => unknown
  /** Inserts or overwrites a key. */
  readonly write: (transaction: Transaction, key: string, value: number, store: Instance) => unknown
  /** Removes a key. */
  readonly delete?: (transaction: Transaction, key: string, store: Instance) => unknown
  /** Returns the `[key, value]` pairs from `first` to `last`, inclusive. */
  readonly scan?: (transaction: Transaction, first: string, last: string, store: Instance) => unknown
  /** Commits, or aborts by throwing or returning false. */
  readonly commit?: (transaction: Transaction, store: Instance) => unknown
  /** Rolls back. Also called after an operation has aborted. */
  readonly rollback?: (transaction: Transaction, store: Instance) => unknown
}

/** A guarantee of a replica set. `eventual` means both `convergence` and `no-lost-writes`, and `linearizable` implies all others. */
export type ReplicaGuarantee =
  | 'linearizable'
  | 'regular'
  | 'read-your-writes'
  | 'monotonic-reads'
  | 'monotonic-writes'
  | 'writes-follow-reads'
  | 'eventual'
  | 'no-lost-writes'
  | 'convergence'

/** One client's state, in which an adapter can keep a session token, a causal context or a connection. */
export interface ReplicaSession {
  /** The client's name. */
  readonly client: string
  // biome-ignore lint/suspicious/noExplicitAny: only the adapter knows what it stores
  [field: string]: any
}

/** A replicated key-value store whose nodes are numbered from 0. Set a hook to null if its fault does not apply. */
export interface ReplicaSetSpec<Instance> extends CommonSystemSpec<Instance> {
  /** The replication scheme. With `replication`, writes go to a primary, which is node 0 at first. With `dynamo`, they go to any node. */
  readonly model: 'replication' | 'dynamo'
  /** The guarantees that the system claims. */
  readonly guarantee: ReplicaGuarantee | readonly ReplicaGuarantee[]
  /** The number of nodes, at least 2. Defaults to that of the trace, or to 3 for the catalogue. */
  readonly nodes?: number
  /** Creates empty, connected nodes. Called for each schedule. */
  readonly start: (nodes: number) => Instance | PromiseLike<Instance>
  /** Returns the key's value, null or undefined if it has none, or an array of siblings. It may forward, wait, or refuse by throwing. */
  readonly read: (cluster: Instance, node: number, key: string, session: ReplicaSession) => unknown
  /** Returns once the write is acknowledged. If it throws or returns false, the write may or may not take effect. */
  readonly write: (cluster: Instance, node: number, key: string, value: number, session: ReplicaSession) => unknown
  /** Removes a key, and is acknowledged like a write. */
  readonly delete?: (cluster: Instance, node: number, key: string, session: ReplicaSession) => unknown
  /** Holds back or drops the traffic between two nodes, in both directions. `a` is less than `b`. */
  readonly cut?: ((cluster: Instance, a: number, b: number) => unknown) | null
  /** Undoes `cut`. */
  readonly heal?: ((cluster: Instance, a: number, b: number) => unknown) | null
  /** Runs replication or repair over the links that are not cut. Needed only if the system does not do so by itself. */
  readonly replicate?: (cluster: Instance) => unknown
  /**
   * Replaces the primary, if `model` is `replication`. If the system prefers another node to `candidate`, returns its number. It may
   * refuse.
   */
  readonly failover?: ((cluster: Instance, candidate: number) => unknown) | null
  /** Crashes a node, and starts it from its durable state. */
  readonly restart?: ((cluster: Instance, node: number) => unknown) | null
}

/** A guarantee of a lock. `fencing` adds that the resource never serves an earlier holder after a later one. */
export type LockGuarantee = 'mutual-exclusion' | 'fencing'

/** One lock. A token is whatever `acquire` returns. Set a hook to null if its fault does not apply. */
export interface LockSpec<Instance, Token> extends CommonSystemSpec<Instance> {
  /** The model whose anomalies and traces apply. */
  readonly model: 'chubby'
  /** The guarantee that the lock claims. */
  readonly guarantee: LockGuarantee | readonly LockGuarantee[]
  /** Creates a free lock, and the resource that it protects. Called for each schedule. */
  readonly start: () => Instance | PromiseLike<Instance>
  /** Takes the lock. If it is held, this waits, throws, or returns null or false. */
  readonly acquire: (lock: Instance, client: string) => Token | null | undefined | false | PromiseLike<Token | null | undefined | false>
  /** Releases the lock. The client may have lost it without knowing. */
  readonly release: (lock: Instance, client: string, token: Token) => unknown
  /** Extends the lease, or refuses by throwing or returning false. */
  readonly renew?: (lock: Instance, client: string, token: Token) => unknown
  /** Writes to the protected resource, which refuses by throwing or returning false. */
  readonly use?: (lock: Instance, client: string, token: Token) => unknown
  /** Lets the holder's lease run out without telling the holder, for example by sleeping, which takes virtual time. */
  readonly expire?: ((lock: Instance, client: string, token: Token) => unknown) | null
  /** Ends the lease of a client whose `acquire` is pending, but not that of the holder. Define it if waiters have leases too. */
  readonly expireWaiter?: (lock: Instance, client: string) => unknown
  /** Crashes the lock service, and starts it from its durable state. */
  readonly restart?: ((lock: Instance) => unknown) | null
}

/** The argument of `defineSystem`. `Handle` is the type of a store's transactions, or of a lock's tokens. */
export type SystemSpec<Instance = unknown, Handle = unknown> =
  | StoreSpec<Instance, Handle>
  | ReplicaSetSpec<Instance>
  | LockSpec<Instance, Handle>
