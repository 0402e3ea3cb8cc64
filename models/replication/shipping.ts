/**
 * Log shipping. A replica pulls missing transactions in order over a FIFO connection, so a transaction in flight is simply one that it has
 * not pulled yet.
 */
import type { FamilyView } from '../../checker/index.ts'
import type { ReplicationBugs } from './bugs.ts'
import { hasEntry, type ReplicationEntry, type ReplicationServer, sourceOf, storedEntries } from './server.ts'
import type { ReplicationConstants } from './state.ts'

/** Returns the first transaction of its primary that a replica lacks, if both are up (MySQL: GTID auto-positioning). */
export function nextShipped(
  server: ReplicationServer,
  servers: FamilyView<ReplicationServer>,
  bug: ReplicationBugs,
): ReplicationEntry | undefined {
  const source = sourceOf(server, servers)
  if (source === undefined || !source.isUp || !server.isUp) return undefined
  const stored = storedEntries(server)
  if (bug('positions-are-counts')) return storedEntries(source)[stored.length]
  return storedEntries(source).find(({ id }) => !hasEntry(stored, id))
}

/**
 * Returns a transaction as executed on a replica. Row-based shipping copies the primary's value. Statement-based shipping re-executes the
 * statement, which gives the same value only if it is deterministic.
 */
export function executedBy(
  replica: number,
  entry: ReplicationEntry,
  shipping: ReplicationConstants['shipping'],
  bug: ReplicationBugs,
): ReplicationEntry {
  if (shipping === 'log' || !bug('non-deterministic-statement')) return entry
  return { ...entry, value: entry.value + 10 * replica }
}

/** Returns the ID of the transaction that wrote `value`, whichever server executed it. */
export function transactionOf(value: number): number {
  return value % 10
}

/** Returns how many replicas must have received a write (or, in `sync` mode, executed it) before it is acknowledged. */
export function acksNeeded({ mode, acks, servers }: Pick<ReplicationConstants, 'mode' | 'acks' | 'servers'>): number {
  return mode === 'async' ? 0 : mode === 'sync' ? servers - 1 : acks
}

/** Returns whether at least `acksNeeded` replicas of this primary have the transaction, or it waits for none since its promotion. */
export function isReplicated(
  primary: ReplicationServer,
  id: number,
  servers: FamilyView<ReplicationServer>,
  c: ReplicationConstants,
): boolean {
  if (!c.promotedWaits && primary.epoch > 0) return true
  const followers = servers.filter(({ role, epoch }) => role === 'replica' && epoch === primary.epoch)
  return followers.filter((replica) => hasEntry(c.mode === 'sync' ? replica.log : storedEntries(replica), id)).length >= acksNeeded(c)
}

/** A replica executes a transaction that it has received. */
export function execute({ log, queue }: ReplicationServer, id: number): void {
  const at = queue.findIndex((entry) => entry.id === id)
  log.push(...queue.splice(at, 1))
}
