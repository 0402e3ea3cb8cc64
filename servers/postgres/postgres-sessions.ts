/** SQL sessions for PostgreSQL. Blocked statements are detected with `pg_blocking_pids`. */
import type { Client, QueryArrayResult } from 'pg'
import type { Json } from '../../core/json.ts'
import type { OperationResult } from '../operation-result.ts'
import { type SqlConnection, type SqlRows, type SqlServer, SqlSessions } from '../sql/sql-sessions.ts'
import { awaitResponse, privateTimeoutMs } from '../timeout.ts'

interface SessionOptions {
  readonly timeoutMs?: number
  /** Whether a commit that waits for a synchronous standby counts as blocked. That is only right if the run controls the standbys. */
  readonly reportsStandbyWaits?: boolean
}

export class PostgresSessions extends SqlSessions {
  readonly #server: PostgresBackends

  private constructor(server: PostgresBackends, timeoutMs: number) {
    super(server, timeoutMs)
    this.#server = server
  }

  /**
   * Creates the sessions for a PostgreSQL server.
   * @param open Opens a new connection.
   */
  static async start(open: () => Promise<Client>, options: SessionOptions = {}): Promise<PostgresSessions> {
    const { timeoutMs = privateTimeoutMs, reportsStandbyWaits = false } = options
    return new PostgresSessions(new PostgresBackends(open, await open(), reportsStandbyWaits), timeoutMs)
  }

  /** Cancels an actor's blocked statement. Returns its outcome and the server's warnings since it was sent. */
  async cancel(actor: string): Promise<{ readonly outcome: OperationResult; readonly warnings: readonly string[] }> {
    const id = this.runningConnectionId(actor)
    await this.#server.cancel(id)
    // The backend briefly still appears blocked, so wait for the statement to finish.
    const { outcome } = await this.expire(actor)
    return { outcome, warnings: this.#server.warnings(id) }
  }
}

class PostgresBackends implements SqlServer {
  readonly #open: () => Promise<Client>
  /** A separate connection for inspecting the other backends. */
  readonly #monitor: Client
  readonly #warnings = new Map<number, string[]>()
  readonly #reportsStandbyWaits: boolean

  constructor(open: () => Promise<Client>, monitor: Client, reportsStandbyWaits: boolean) {
    this.#open = open
    this.#monitor = monitor
    this.#reportsStandbyWaits = reportsStandbyWaits
  }

  async connect(): Promise<SqlConnection> {
    const client = await this.#open()
    const id = (client as Client & { readonly processID: number }).processID
    client.on('notice', ({ message = '' }) => this.#warnings.get(id)?.push(message))
    return {
      id,
      run: (statement) => {
        this.#warnings.set(id, [])
        return client
          .query<Json[]>({ text: statement, rowMode: 'array' })
          .then((result): OperationResult => toOutcome(statement, result))
          .catch(toErrorOutcome)
      },
      close: () => closeClient(client),
    }
  }

  async waitsFor(pid: number, actors: ReadonlyMap<number, string>): Promise<string | null> {
    const { rows } = await this.#monitor.query<BackendActivity>(
      `select pid, state, wait_event_type as kind, wait_event as event, pg_catalog.pg_blocking_pids(pid) as by
       from pg_catalog.pg_stat_activity where pid in (${[pid, ...actors.keys()].join(', ')})`,
    )
    const row = rows.find((one) => one.pid === pid)
    if (row === undefined) return null
    if (row.event === 'SyncRep') return this.#reportsStandbyWaits ? 'a synchronous standby' : null
    if (row.kind !== 'Lock' || !isBlockedByIdleActor(pid, rows)) return null
    return `${row.by.map((by) => actors.get(by) ?? `process ${by}`).join(' and ')} (${row.event})`
  }

  async cancel(id: number): Promise<void> {
    await this.#monitor.query('select pg_cancel_backend($1)', [id])
  }

  /**
   * Runs a query on the monitor connection at read committed. If the server's default were serializable, the monitor's reads could
   * otherwise cause serialization failures in the actors' transactions.
   */
  async query(statement: string): Promise<SqlRows> {
    const text = `begin isolation level read committed; ${statement}; commit`
    const results = (await this.#monitor.query({ text, rowMode: 'array' })) as unknown as readonly QueryArrayResult<Json[]>[]
    return results.at(-2)?.rows ?? []
  }

  /** Returns the notices that a backend has sent since its latest statement began. */
  warnings(id: number): readonly string[] {
    return this.#warnings.get(id) ?? []
  }

  close(): Promise<void> {
    return closeClient(this.#monitor)
  }
}

/** Closes a connection, by force after one second. `end` waits for the server to close its side, which a suspended server never does. */
async function closeClient(client: Client): Promise<void> {
  await awaitResponse(client.end(), 1000).catch(() => client.connection.stream.destroy())
}

/** A row of `pg_stat_activity`. `by` lists the blocking process IDs. */
interface BackendActivity {
  readonly pid: number
  readonly state: string | null
  readonly kind: string | null
  readonly event: string | null
  readonly by: readonly number[]
}

/**
 * Tests whether `pid` transitively waits for an actor that is idle in a transaction. Other waits resolve without further steps: a deadlock,
 * a wait for a deadlock victim, or a wait for an unrelated process such as a backup.
 */
function isBlockedByIdleActor(pid: number, rows: readonly BackendActivity[]): boolean {
  const of = (one: number): BackendActivity | undefined => rows.find((row) => row.pid === one)
  const reached = new Set(of(pid)?.by)
  for (const next of reached) for (const other of of(next)?.by ?? []) reached.add(other)
  // With `track_activities` off, every state is `disabled`, but wait events are still reported.
  return [...reached]
    .map(of)
    .some((row) => row?.state === 'idle in transaction' || (row?.state === 'disabled' && row.event === 'ClientRead'))
}

/**
 * Converts a driver error to an outcome. Server errors are definite, because they abort the transaction. A lost connection is indefinite.
 */
function toErrorOutcome(error: unknown): OperationResult {
  const { code, message, severity } = error as { code?: string; message?: string; severity?: string }
  const definite = severity !== undefined
  return {
    kind: 'error',
    code: code ?? 'lost',
    message: message ?? String(error),
    definite,
    ...(definite && !conflictErrorCodes.test(code ?? '') && { isUnrelated: true }),
  }
}

/**
 * SQLSTATE codes caused by concurrency control: unique violation, aborted transaction, serialization failure, deadlock and lock timeout.
 * Other errors, such as a read-only server, are unrelated to isolation.
 */
const conflictErrorCodes = /^(?:23505|25P02|40001|40P01|55P03)$/

/** Converts a query result to an outcome whose value is the rows of the last statement. */
function toOutcome(statement: string, result: QueryArrayResult<Json[]> | readonly QueryArrayResult<Json[]>[]): OperationResult {
  const { rows, command } = lastOf(result)
  // COMMIT of an aborted transaction reports ROLLBACK instead of an error.
  if (statement === 'commit' && command === 'ROLLBACK')
    return { kind: 'error', code: '25P02', message: 'the transaction was rolled back', definite: true }
  return { kind: 'ok', value: rows }
}

function lastOf(result: QueryArrayResult<Json[]> | readonly QueryArrayResult<Json[]>[]): QueryArrayResult<Json[]> {
  return (Array.isArray(result) ? result.at(-1) : result) as QueryArrayResult<Json[]>
}
