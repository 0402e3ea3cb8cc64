/** The state of one PGlite database during a search, and the adapter's own queries on it. */

import { createGap } from '../../../core/gaps.ts'
import { findPostgresParser } from '../../../servers/wire/postgres-values.ts'
import { createEndedError } from '../../scheduler/fence.ts'
import type { OperationControl } from '../../scheduler/operation.ts'
import type { LockMonitor, Run, RunCall, ServerOperation } from '../../scheduler/run.ts'
import type { SqlRelation } from '../sql/catalog.ts'
import { SqlDatabase } from '../sql/database.ts'
import { borrowMonitor } from '../sql/dialects.ts'
import type { GeneratedIds } from '../sql/generated-ids.ts'
import { notificationDelivery, SentNotifications } from '../sql/notifications.ts'
import { PostgresSession } from '../sql/postgres-session.ts'
import type { ParsedSql } from '../sql/statement.ts'
import type { ChangedTables, EmbeddedTables, SqliteRow } from './changed-tables.ts'

export interface PgliteResult {
  readonly rows: object[]
  readonly fields: readonly unknown[]
  readonly affectedRows?: number
}

/** A database or a transaction. */
export interface PgliteHandle {
  readonly closed: boolean
  exec(sql: string, options?: object): Promise<PgliteResult[]>
}

/** The members of a PGlite database that the adapter uses. */
export interface Pglite extends PgliteHandle {
  /** The parsers of column values, by the OID of their type. */
  readonly parsers: object
  isInTransaction(): boolean
}

interface OpenTransaction {
  readonly call: RunCall
  /** The object on which the transaction's statements are run. After a plain `BEGIN`, it is the database itself. */
  readonly handle: PgliteHandle
  readonly rollBack: () => Promise<unknown>
}

const queuedGap = createGap('one-connection', {
  cause: 'A call waited for the transaction of another, since PGlite has one connection, whereas a PostgreSQL server lets them overlap.',
  remedy: 'If you deploy on a server, run this test on one.',
})

/** The single connection of a PGlite database, which makes statements wait while another transaction is open. Use it outside any call. */
export class PgliteConnection implements LockMonitor {
  readonly pglite: Pglite
  readonly database: SqlDatabase
  readonly notifications: SentNotifications = new SentNotifications(this)
  /** The transaction that a call has begun. All other statements wait for its end. */
  transaction: OpenTransaction | undefined
  /** Maps each waiting operation to a function that resumes it, in order of arrival. */
  readonly #waiting: Map<ServerOperation, () => void> = new Map()

  /** @param key tells it from the other databases of the search */
  constructor(pglite: Pglite, key: string) {
    this.pglite = pglite
    this.database = new SqlDatabase(key, async () => borrowMonitor('postgres', new PostgresSession(this)))
  }

  /** Runs the adapter's own statements, inside the open transaction if there is one; see `SqlQuery`. */
  async query(text: string): Promise<object[][]> {
    const parsers = Object.fromEntries(Object.keys(this.pglite.parsers).map((type) => [type, findPostgresParser(Number(type))]))
    const results = await (this.transaction?.handle ?? this.pglite).exec(text, { parsers })
    return results.map(({ rows }) => rows)
  }

  isInTransaction(): boolean {
    return !this.pglite.closed && this.pglite.isInTransaction()
  }

  async areAllBlocked(operations: readonly ServerOperation[]): Promise<boolean> {
    return operations.every((operation) => this.#waiting.has(operation))
  }

  /** Records the initial rows and IDs. Must finish before the first statement of a run, since even a query can write through a function. */
  async beginRun(run: Run, tables: ChangedTables, ids: GeneratedIds): Promise<void> {
    await tables.watch(run, 'PGlite', () => this.#readTables(run))
    const relations = await this.#listTables()
    await ids.prepare(run, this.database, { used: relations, filled: relations })
    const [channels = []] = await this.query('select pg_listening_channels()')
    if (channels.length > 0) run.addUncontrolled(notificationDelivery)
  }

  /** Whether a server could let another call commit between the reads and writes of this statement or its transaction. */
  hidesOverlap(sql: ParsedSql, text: string): boolean {
    if (this.transaction !== undefined || sql.verbs.length > 1 || (sql.changesRows && sql.tokens.includes('select'))) return true
    const { catalog } = this.database
    const schemas = new Set(catalog?.relations.map(({ schema }) => schema))
    return catalog?.analyze(sql, [...schemas], () => text).runsCode ?? false
  }

  /** Performs a statement once no other transaction is open, and follows the transaction that it begins or ends. */
  async execute<T>(handle: PgliteHandle, { operation }: OperationControl, perform: () => Promise<T>): Promise<T> {
    const { call } = operation
    const open = this.transaction
    if (open !== undefined && handle === this.pglite && (open.handle !== handle || open.call !== call)) {
      if (open.call.index !== call.index) call.run.addGap(queuedGap)
      await new Promise<void>((resolve) => this.#waiting.set(operation, resolve))
    }
    const wasInTransaction = this.isInTransaction()
    try {
      if (call.run.phase !== 'running') throw createEndedError()
      return await perform()
    } finally {
      if (!wasInTransaction && this.isInTransaction()) this.transaction ??= { call, handle, rollBack: () => handle.exec('rollback') }
      if (this.transaction?.handle === this.pglite && !this.isInTransaction()) this.transaction = undefined
      if (this.transaction === undefined) await this.#handOver()
    }
  }

  /** Rolls back the open transaction, if it belongs to this call or none is given. */
  async rollBack(only?: RunCall): Promise<void> {
    const open = this.transaction
    if (open === undefined || (only ?? open.call) !== open.call) return
    await open.rollBack().catch(() => {})
    this.transaction = undefined
    await this.#handOver()
  }

  /** Lets the operation that has waited longest go on. */
  async #handOver(): Promise<void> {
    if (!this.isInTransaction()) await this.notifications.endTransaction()
    const [next] = this.#waiting
    if (next === undefined) return
    const [operation, proceed] = next
    this.#waiting.delete(operation)
    proceed()
  }

  async #listTables(): Promise<SqlRelation[]> {
    return (await this.database.loadCatalog()).relations.filter(({ isStored }) => isStored)
  }

  async #readTables(run: Run): Promise<EmbeddedTables> {
    const relations = await this.#listTables()
    const contents = await this.database.use((monitor) => monitor.readTables(relations))
    return new Map(
      relations.map(({ schema, name, isRestricted, primaryKey }, i) => {
        if (isRestricted) run.addUnseen(`the rows of table ${name} that the current role cannot see`)
        const table = { rows: contents[i] as SqliteRow[], key: undefined, primaryKey, parents: new Map<string, string>() }
        // `setup` may create a new schema for every run.
        const isAmbiguous = relations.some((other) => other.name === name && other.schema !== schema)
        return [isAmbiguous ? `${schema}.${name}` : name, table]
      }),
    )
  }
}
