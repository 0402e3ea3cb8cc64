/** Asks the server whether a waiting request has left an effect that a rollback would not revert, and what it waits for; see "parked" in postgres-relay.ts. */
import type { Client } from 'pg'
import { isUserSchema } from './virtual-catalog.ts'

interface BackendState {
  readonly advisoryLocks: string
  /** The number of the backend's current transaction, if it has one. Each transaction of a backend gets the next number. */
  readonly transaction: number | null
  /** For each sequence, the call that gives it its present value. */
  readonly sequences: readonly string[]
}

/** Returns one row, with the number of the transaction in which it runs. */
export const transactionQuery =
  "select split_part(virtualtransaction, '/', 2) from counterpoint.locks where pid = real_pg_backend_pid() limit 1"

const stateQuery = `select
  array(select (classid, objid, objsubid, mode)::text from counterpoint.locks where pid = $1 and locktype = 'advisory' and granted order by 1)::text "advisoryLocks",
  (select split_part(virtualtransaction, '/', 2)::float8 from counterpoint.locks where pid = $1 limit 1) "transaction",
  array(select (select format('setval(%s, %s, %L)', seqrelid, coalesce(value, seqstart), value is not null) from pg_sequence_last_value(seqrelid) value)
    from pg_sequence join pg_class c on c.oid = seqrelid join pg_namespace n on n.oid = relnamespace where ${isUserSchema}
    and seqrelid not in (select relation from counterpoint.locks where locktype = 'relation' and mode !~ '^(Row|AccessShare)')) "sequences"`

/** The lock for which a backend waits. */
export interface AwaitedLock {
  /** Whether it is that of a row or an advisory lock. A statement asks for any other before it takes its snapshot. */
  readonly followsSnapshot: boolean
  /** The entries of `pg_locks` with which the blockers hold it or wait for it. */
  readonly claims: readonly string[]
}

const formatTag = (entry: string): string =>
  `(${['locktype', 'relation', 'page', 'tuple', 'virtualxid', 'transactionid', 'classid', 'objid', 'objsubid'].map((name) => `${entry}.${name}`)})::text`
const claim = `concat(${formatTag('held')}, held.virtualtransaction, held.mode, held.granted)`

export async function findAwaitedLock(control: Client, pid: number): Promise<AwaitedLock> {
  const query = `select bool_or(held.locktype in ('transactionid', 'tuple', 'advisory')) "followsSnapshot", array_agg(${claim}) claims
    from counterpoint.locks awaited join counterpoint.locks held on ${formatTag('awaited')} = ${formatTag('held')}
    where awaited.pid = $1 and not awaited.granted and held.pid = any (real_pg_blocking_pids($1))`
  return (await control.query<AwaitedLock>(query, [pid])).rows[0] as AwaitedLock
}

/** Returns whether nothing has changed that kept a backend from getting a lock. */
export async function isStillClaimed(control: Client, { claims }: AwaitedLock): Promise<boolean> {
  return (await control.query(`select array_agg(${claim}) @> $1 kept from counterpoint.locks held`, [claims])).rows[0].kept === true
}

/** The state of a backend before a request. No other backend may run until `revert`. */
export class UndoPoint {
  readonly #read: () => Promise<BackendState>
  readonly #control: Client
  #before!: BackendState

  constructor(control: Client, pid: number) {
    this.#control = control
    this.#read = async () => (await control.query<BackendState>(stateQuery, [pid])).rows[0] as BackendState
  }

  async save(): Promise<void> {
    this.#before = await this.#read()
  }

  /**
   * Sets the sequences back, and returns true, unless the request has committed something or has changed its advisory locks.
   * @param transaction the number of the transaction in which the request has begun, unless it cannot commit
   */
  async revert(transaction: number | undefined): Promise<boolean> {
    const now = await this.#read()
    if (now.advisoryLocks !== this.#before.advisoryLocks || (transaction ?? now.transaction) !== now.transaction) return false
    const isListed = (call: string): boolean => now.sequences.some((other) => other.startsWith(call.slice(0, call.indexOf(',') + 1)))
    await this.#control.query(`select ${this.#before.sequences.filter((call) => isListed(call) && !now.sequences.includes(call))}`)
    return true
  }
}
