/** The interface to a CRDT library that provides a register and a counter. */

export interface Replica {
  write(value: number): void
  increment(): void
  /** Returns the register's value, or null if it was never written. */
  value(): number | null
  count(): number
  /** Encodes the replica's full state for `merge` on another replica. */
  encode(): Uint8Array
  merge(update: Uint8Array): void
}

export interface ReplicatedData {
  /** The library's name and version. */
  readonly name: string
  /** A description of how the counter is represented. */
  readonly counter: string
  makeReplica(self: number): Replica
}

export const replicaName = (replica: number): string => `replica ${replica}`

/** Returns the name of the fact that holds a replica's visible value. */
export const valueFactName = (replica: number): string => `${replicaName(replica)}: shows`
