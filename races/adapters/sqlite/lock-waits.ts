/**
 * Replaces SQLite's busy handler, which sleeps in real time, for connections whose statements run in other threads. A statement that finds
 * its database locked is tried again after a transaction has ended, until its busy timeout has passed in virtual time.
 */
import type { OperationControl } from '../../scheduler/operation.ts'
import type { LockMonitor, Run, RunCall, ServerOperation } from '../../scheduler/run.ts'
import type { ParsedSql } from '../sql/statement.ts'
import { recordStatement } from '../test-transaction.ts'
import { readBusyTimeout, type SqliteConnection } from './changed-tables.ts'
import { writesSqlite } from './statements.ts'

interface OpenTransaction {
  readonly call: RunCall
  /**
   * Whether the transaction has read a table. SQLite lets no transaction that has read wait for the write lock, because the holder may be
   * waiting for that reader.
   */
  hasRead: boolean
}

export class SqliteLockWaits implements LockMonitor {
  readonly #transactions: Map<SqliteConnection, OpenTransaction> = new Map()
  /** Maps each operation that waits for a lock to a function that lets it try again. */
  readonly #waiting: Map<ServerOperation, () => void> = new Map()
  /** The latest run in which each connection was used. */
  readonly #runs: WeakMap<SqliteConnection, Run> = new WeakMap()

  async areAllBlocked(operations: readonly ServerOperation[]): Promise<boolean> {
    return operations.every((operation) => this.#waiting.has(operation))
  }

  /** Performs a statement, and follows the transactions that it begins or ends. */
  async execute<T>(connection: SqliteConnection, sql: ParsedSql, control: OperationControl, perform: () => Promise<T>): Promise<T> {
    const { call } = control.operation
    const isFirst = this.#runs.get(connection) !== call.run
    this.#runs.set(connection, call.run)
    recordStatement(call, connection, isFirst && (await isInTransaction(connection)))
    const result = await this.#retryWhileLocked(connection, sql, control, perform)
    const open = this.#transactions.get(connection)
    if (open !== undefined) open.hasRead ||= sql.tokens.includes('from')
    const last = sql.verbs.findLast(
      (verb) => /^(begin|commit|end|close)$/.test(verb) || (verb === 'rollback' && !sql.tokens.includes('to')),
    )
    if (last === 'begin') this.#transactions.set(connection, { call, hasRead: false })
    else if (last !== undefined) this.#forget(connection)
    return result
  }

  /** Rolls back the open transactions of one call, or of all. */
  async rollBack(only?: RunCall): Promise<void> {
    for (const [connection, { call }] of this.#transactions) {
      if ((only ?? call) !== call) continue
      // An error may have ended the transaction already.
      if (connection.isOpen()) await connection.query('rollback').catch(() => {})
      this.#forget(connection)
    }
  }

  #forget(connection: SqliteConnection): void {
    if (this.#transactions.delete(connection)) for (const retry of this.#waiting.values()) retry()
  }

  async #retryWhileLocked<T>(
    connection: SqliteConnection,
    sql: ParsedSql,
    control: OperationControl,
    perform: () => Promise<T>,
  ): Promise<T> {
    const isContended = (): boolean => [...this.#transactions.keys()].some((other) => other !== connection)
    if (!isContended() || !connection.isOpen() || sql.verbs[0] === 'close') return perform()
    const timeoutMs = await readBusyTimeout(connection)
    if (sql.tokens.includes('busy_timeout') || timeoutMs === 0) return perform()
    const open = this.#transactions.get(connection)
    const mayWait = !open?.hasRead || /^(commit|end)$/.test(sql.verbs[0] ?? '')
    // Several statements cannot be repeated once the first has run, so they wait beforehand.
    const isCompound = sql.verbs.length > 1
    while (isCompound && open === undefined && isContended() && (await this.#wait(control, timeoutMs)));
    for (;;) {
      await connection.query('pragma busy_timeout = 0')
      const attempt = perform()
      const isBusy = await attempt.then(
        () => false,
        (error: unknown) => Object(error).code === 'SQLITE_BUSY',
      )
      await connection.query(`pragma busy_timeout = ${timeoutMs}`)
      if (!isBusy || isCompound || !mayWait || !(await this.#wait(control, timeoutMs))) return attempt
    }
  }

  /** Resolves to false if the wait has timed out. */
  async #wait({ operation, pause }: OperationControl, timeoutMs: number): Promise<boolean> {
    const { call } = operation
    const { run } = call
    const isWoken = await new Promise<boolean>((resolve) => {
      const finish = (mayRetry: boolean) => (): void => {
        this.#waiting.delete(operation)
        run.removeStep(timer)
        resolve(mayRetry)
      }
      // Like the lock timeouts of servers, this one never overtakes a transaction that can still make progress.
      const dueMs = run.nowMs + Math.max(timeoutMs, run.settings.latencyMs + 1)
      const timer = run.addStep(call, { kind: 'timer', dueMs, footprint: () => writesSqlite, fire: finish(false) })
      this.#waiting.set(operation, finish(true))
      run.on('end', finish(false))
      if (run.phase !== 'running') finish(false)()
    })
    if (isWoken) await pause('tries again', () => writesSqlite)
    return isWoken
  }
}

/** The client does not expose the state of a connection, but SQLite refuses to set this pragma within a transaction, even to its value. */
async function isInTransaction(connection: SqliteConnection): Promise<boolean> {
  try {
    await connection.query(`pragma synchronous = ${(await connection.query('pragma synchronous'))[0]?.['synchronous']}`)
    return false
  } catch (error) {
    return /inside a transaction/.test(String(error))
  }
}
