/**
 * The state of one server: its executed transactions in order, and those stored but not yet executed. The register's value is that of the
 * last executed transaction.
 *
 * On a replica, `queue` is the relay log. On a primary, it holds writes that await acknowledgements before becoming visible (MySQL 8.0
 * manual, 19.4.10, AFTER_SYNC: in the binary log but not yet committed).
 */
import type { FamilyView, Id } from '../../checker/index.ts'
import type { Content } from '../parts/clients.ts'

/** A transaction. Its ID is the same on every server, even if its effect differs (MySQL: GTIDs). */
export interface ReplicationEntry {
  readonly id: number
  /** The value that the transaction wrote on this server. */
  readonly value: number
  /** The epoch of the primary that accepted the transaction. */
  readonly epoch: number
}

export interface ReplicationServer {
  /** The server's own view of its role. A deposed primary remains `primary` until it follows the new one. */
  role: 'primary' | 'replica'
  isUp: boolean
  /** The number of failovers that this server has observed. */
  epoch: number
  /** Executed transactions, which are visible to readers. */
  log: ReplicationEntry[]
  /** Transactions on disk but not yet executed. */
  queue: ReplicationEntry[]
}

type Servers = FamilyView<ReplicationServer>

/** Server 0 is the first primary. */
export function newServer(id: Id): ReplicationServer {
  return { role: id === 0 ? 'primary' : 'replica', isUp: true, epoch: 0, log: [], queue: [] }
}

/** Returns the value that a read at this server returns. */
export function visibleValue({ log }: ReplicationServer): Content {
  return log.at(-1)?.value ?? null
}

/** Returns all transactions on the server's disk, in order. */
export function storedEntries({ log, queue }: ReplicationServer): readonly ReplicationEntry[] {
  return [...log, ...queue]
}

export function hasEntry(entries: readonly ReplicationEntry[], id: number): boolean {
  return entries.some((entry) => entry.id === id)
}

/** Returns the primary of the replica's own epoch, even if a newer one exists. Returns undefined for a primary. */
export function sourceOf({ role, epoch }: ReplicationServer, servers: Servers): ReplicationServer | undefined {
  if (role === 'primary') return undefined
  return servers.find((other) => other.role === 'primary' && other.epoch === epoch)
}

/** Returns the primary with the highest epoch. */
export function currentPrimary(servers: Servers): ReplicationServer {
  return servers.filter(({ role }) => role === 'primary').reduce((server, other) => (other.epoch > server.epoch ? other : server))
}

/** Returns whether `server` is ahead of `other`: its last transaction has a later epoch, or the same epoch and a higher position. */
export function isMoreAdvanced(server: ReplicationServer, other: ReplicationServer): boolean {
  const [mine, its] = [storedEntries(server), storedEntries(other)]
  const [newest, itsNewest] = [mine.at(-1)?.epoch ?? -1, its.at(-1)?.epoch ?? -1]
  return newest > itsNewest || (newest === itsNewest && mine.length > its.length)
}
