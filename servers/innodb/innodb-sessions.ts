/** SQL sessions for MariaDB and MySQL. Blocked statements are detected through InnoDB's lock wait information. */
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Connection } from 'mysql2/promise'
import type { Json } from '../../core/json.ts'
import type { OperationResult } from '../operation-result.ts'
import { type SqlConnection, type SqlRows, type SqlServer, SqlSessions } from '../sql/sql-sessions.ts'
import { awaitResponse } from '../timeout.ts'

/**
 * The suffix of COMMIT and ROLLBACK that overrides the server's `completion_type`, which can make COMMIT start a new transaction or close
 * the connection.
 */
export const plainEnd = 'and no chain no release'

/**
 * Creates a session manager with a separate connection for monitoring lock waits.
 *
 * @param open Opens a new connection.
 * @param options With `detectsWaits: false`, no statement is reported as blocked, and the user needs no global privilege.
 * @throws Error if the user lacks the privilege to see lock waits
 */
export async function innodbSessions(
  open: () => Promise<Connection>,
  timeoutMs: number,
  { detectsWaits = true }: { readonly detectsWaits?: boolean } = {},
): Promise<SqlSessions> {
  const monitor = await open()
  const waitCheck = detectsWaits ? chooseWaitCheck(monitor) : Promise.resolve(async () => false)
  const isWaiting = await awaitResponse(waitCheck, timeoutMs).catch(async (error: unknown) => {
    await closeConnection(monitor)
    throw error
  })
  const server: SqlServer = {
    connect: async () => connectionOf(await open()),
    waitsFor: async (thread) => {
      if (!(await isWaiting(monitor, thread))) return null
      // Check twice, because a request that causes a deadlock can appear to wait briefly before it is aborted.
      await sleep(2)
      return (await isWaiting(monitor, thread)) ? 'a lock' : null
    },
    query: async (statement) => {
      // With autocommit off, the monitor's other queries leave a transaction open, in which the level cannot be set.
      const begin = `rollback ${plainEnd}; set transaction isolation level read committed; start transaction`
      const [result] = await monitor.query(`${begin}; ${statement}; commit ${plainEnd}`)
      return lastRows(result as unknown as Json) as SqlRows
    },
    close: () => closeConnection(monitor),
  }
  return new SqlSessions(server, timeoutMs)
}

function connectionOf(connection: Connection): SqlConnection {
  return {
    id: connection.threadId,
    run: (statement) =>
      connection
        .query(statement)
        .then(([result]): OperationResult => ({ kind: 'ok', value: lastRows(result as unknown as Json) }))
        .catch(toErrorOutcome),
    close: () => closeConnection(connection),
  }
}

/**
 * Closes gracefully if the connection is idle, so that the server does not log an aborted connection. `destroy` alone only half-closes the
 * socket.
 */
async function closeConnection(connection: Connection): Promise<void> {
  await awaitResponse(connection.end(), 50).catch(() => connection.destroy())
  ;(connection as unknown as { connection: { stream: Socket } }).connection.stream.destroy()
}

const accessDenied = 1227

async function chooseWaitCheck(monitor: Connection): Promise<typeof isWaitingInStatus> {
  if ((await firstRow(monitor, hasLockWaits))?.[0] === 1) return isWaitingInMysql
  try {
    await isWaitingInStatus(monitor, 0)
  } catch (error) {
    if ((error as { errno?: number }).errno !== accessDenied) throw error
    throw new Error('the user needs the PROCESS privilege to see which statements wait for locks; run: GRANT PROCESS ON *.* TO the user')
  }
  return isWaitingInStatus
}

async function firstRow(monitor: Connection, statement: string): Promise<readonly Json[] | undefined> {
  const [rows] = await monitor.query(statement)
  return (rows as unknown as readonly (readonly Json[])[])[0]
}

/** A query that returns 1 if MySQL's `data_lock_waits` table exists, is enabled and is readable. */
const hasLockWaits = `select count(*) from information_schema.tables
  where table_schema = 'performance_schema' and table_name = 'data_lock_waits' and @@performance_schema`

async function isWaitingInMysql(monitor: Connection, thread: number): Promise<boolean> {
  const [rows] = await monitor.query(`
    select requesting_thread_id = (select thread_id from performance_schema.threads where processlist_id = ${thread}),
      requesting_engine_transaction_id, blocking_engine_transaction_id
    from performance_schema.data_lock_waits`)
  return isBlockedByActiveTransaction(rows as unknown as readonly LockWait[])
}

/** An edge of the wait-for graph. The first element is 1 if the waiting transaction belongs to the thread being checked. */
type LockWait = readonly [isIts: 0 | 1, transaction: number, waitsFor: number]

/**
 * Tests whether the queried thread transitively waits for a transaction that is not itself waiting. A pure cycle does not count: it is a
 * deadlock that MySQL has not detected yet.
 */
export function isBlockedByActiveTransaction(waits: readonly LockWait[]): boolean {
  const reached = new Set(waits.flatMap(([isIts, , waitsFor]) => (isIts === 1 ? [waitsFor] : [])))
  const next = (of: number): readonly number[] => waits.flatMap(([, transaction, waitsFor]) => (transaction === of ? [waitsFor] : []))
  for (const one of reached) for (const other of next(one)) reached.add(other)
  return [...reached].some((one) => next(one).length === 0)
}

async function isWaitingInStatus(monitor: Connection, thread: number): Promise<boolean> {
  return isWaitingIn(String((await firstRow(monitor, 'show engine innodb status'))?.[2] ?? ''), thread)
}

/**
 * Tests whether the output of SHOW ENGINE INNODB STATUS lists a thread as waiting for a lock. Only the transaction list is searched,
 * because the deadlock report above it describes finished transactions in the same terms. MySQL's list omits read-only transactions.
 */
export function isWaitingIn(text: string, thread: number): boolean {
  const [, list = ''] = text.split('LIST OF TRANSACTIONS FOR EACH SESSION:')
  const threadPattern = new RegExp(`(?:MariaDB|MySQL) thread id ${thread},`)
  return list.split('---TRANSACTION').some((transaction) => transaction.includes('LOCK WAIT') && threadPattern.test(transaction))
}

/**
 * Converts a driver error to an outcome. Server errors are definite, because the statement (and usually the transaction) was rolled back. A
 * lost connection is indefinite.
 */
function toErrorOutcome(error: unknown): OperationResult {
  const { errno, message, fatal } = error as { errno?: number; message?: string; fatal?: boolean }
  const definite = errno !== undefined && errno > 0 && fatal !== true
  return {
    kind: 'error',
    code: String(errno ?? 'lost'),
    message: message ?? String(error),
    definite,
    ...(definite && !conflictErrorCodes.has(errno) && { isUnrelated: true }),
  }
}

/**
 * Error codes caused by concurrency control: record changed since last read, duplicate key, lock wait timeout and deadlock. Other codes are
 * unrelated to the trace.
 */
const conflictErrorCodes: ReadonlySet<number> = new Set([1020, 1062, 1205, 1213])

/** Returns the rows of the last statement that produced a result set. */
function lastRows(result: Json): Json {
  if (!Array.isArray(result)) return []
  const isRows = (one: Json): boolean => Array.isArray(one) && one.every((row) => Array.isArray(row))
  // mysql2 returns an object for a statement without a result set, and an array of results for multiple statements.
  const several = result.some((one) => !Array.isArray(one) || (one.length > 0 && Array.isArray(one[0])))
  if (!several) return result
  return result.findLast(isRows) ?? []
}
