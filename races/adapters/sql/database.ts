/**
 * The interface that each SQL client adapter implements for the shared SQL scheduler.
 *
 * A *monitor* is the adapter's own connection to a database, through which it reads tables and lock waits. A connection's *identity* is the
 * role and the settings that decide which rows it sees.
 */
import type { IdGenerator, QualifiedName, SqlCatalog, SqlRelation } from './catalog.ts'
import type { TableName } from './statement.ts'

/** The state of one of the application's connections, as its server reports it. */
export interface SqlSessionSettings {
  /** The server's ID of the connection. */
  readonly id: number
  /** Tells servers behind one address apart. */
  readonly server: string
  readonly searchPath: readonly string[]
  /** The default isolation level, in the server's spelling. */
  readonly isolation: string
  /** Whether the connection's transactions are read-only by default, so that it stands for a replica. */
  readonly isReadOnly: boolean
  /** Whether the server itself is a replica. */
  readonly isStandby: boolean
}

/** The role and the settings that decide which rows and columns a connection sees, by name. */
export type SqlViewpoint = Readonly<Record<string, string>>

/** The part of a table that one identity sees. */
export interface TableSlice {
  readonly rows: object[]
  /** Whether row security applies. */
  readonly isFiltered: boolean
  readonly lacksColumns: boolean
}

/** The rows that a table has gained and lost. A row can be in both. */
export interface TableChanges {
  readonly added: readonly object[]
  readonly removed: readonly object[]
}

/**
 * Runs a text with the simple or text protocol, and resolves to the rows of each statement, by column name. It settles only when the
 * server is ready for the next request. An error has the server's `message`, and `code` (PostgreSQL) or `errno` (MySQL).
 *
 * PostgreSQL's values are those of `findPostgresParser`. MySQL's are numbers if that is exact, buffers if they are binary, and otherwise
 * strings. A text for MySQL has one statement.
 */
export type SqlQuery = (text: string) => Promise<object[][]>

/** A connection for the adapter's own queries. */
export interface SideConnection {
  /** See `SqlQuery`. `readsTables` says whether the text reads rows of the application. */
  readonly query: (text: string, readsTables?: boolean) => Promise<object[][]>
  /** Whether each query runs on some idle connection of the application, on which it must leave no setting and no transaction. */
  readonly isBorrowed: boolean
  close(): Promise<void>
}

/** One of the application's connections, as a client library or a protocol provides it. Its methods bypass the scheduler. */
export interface SqlClient {
  /** Identifies the database. All connections to the same database have the same key. */
  readonly databaseKey: string
  /** The connection's ID from the handshake. */
  readonly announcedId: number
  /** Runs one of the adapter's queries on this connection. The application must not see the exchange. */
  readonly query: SqlQuery
  /** Whether the latest reply, to the application or to `query`, reported an open or failed transaction. */
  isInTransaction(): boolean
  /** Whether a statement outside a transaction commits by itself. */
  isAutocommit(): boolean
  isClosed(): boolean
  /** Opens a further connection with the same parameters. */
  openSideConnection(): Promise<SideConnection>
  /** Removes what the adapter has attached to the connection. */
  dispose?(): void
}

/** The part of a client that the adapter's own queries need. */
export type SqlQuerier = Pick<SqlClient, 'query' | 'isInTransaction'>

/** The adapter's own queries on one of the application's connections. */
export interface SqlSession {
  /** Reads the session's settings from the server, and brings `SqlClient.isInTransaction` up to date. */
  readSettings(): Promise<SqlSessionSettings>
  /**
   * Reads the role and settings that determine which rows the connection can see.
   * @param settingNames see `SqlCatalog`
   */
  readIdentity(settingNames: readonly string[]): Promise<SqlViewpoint>
  /** Returns the temporary tables among the targets of a statement, and those that its code can write. Call `readSettings` first. */
  findTemporaryTables(targets: readonly TableName[], runsCode: boolean): Promise<QualifiedName[]>
  /** Runs a query of a monitor, and leaves the connection's transaction as it was, even if the query fails. */
  readonly queryAside: SqlQuery
  /** Returns how many writing statements the session has run, including those of triggers. Only MySQL counts them. */
  countWrites?(): Promise<number>
  control(action: 'begin' | 'commit' | 'rollback'): Promise<unknown>
  /** Finds out which session locks the connection already holds. Call it before a statement that can take one. */
  noteLocks(text: string): Promise<void>
  /** Releases the session locks that the statements passed to `noteLocks` have provably acquired. */
  releaseLocks(): Promise<void>
}

/** A statement that the server has not answered yet. */
export interface RunningStatement {
  /** The server's ID of the connection. */
  readonly id: number
  /** Returns the statement with its parameters filled in. */
  readonly text: () => string
  /** Makes the report show that the statement waited, although the monitor ends the wait within the same step. */
  readonly markBlocked: () => void
  /** Turns a cancellation error into the error that the application gets. The monitor sets it when it cancels the statement. */
  translateError?: (error: unknown) => unknown
}

/** The adapter's own connection to a database. */
export interface SqlMonitor {
  /** Returns the identity of the server to which the monitor is connected, in the form of `SqlSessionSettings.server`. */
  identifyServer(): Promise<string>
  readCatalog(): Promise<SqlCatalog>
  /** Returns the rows of each table, up to a limit. */
  readTables(tables: readonly SqlRelation[], limit?: number): Promise<object[][]>
  readTableAs(table: SqlRelation, identity: SqlViewpoint): Promise<TableSlice>
  /** Returns a function that reads the changes since its previous call, without transferring the other rows. At first, all rows are new. */
  followTable(table: SqlRelation): () => Promise<TableChanges>
  /** Returns the next ID of each generator, without consuming it. */
  readNextIds(generators: readonly IdGenerator[]): Promise<number[]>
  /** Returns the values in a column from `min` to `max`. */
  readStoredIds(table: SqlRelation, column: string, min: number, max: number): Promise<number[]>
  /** Discards the IDs from `next`, the generator's position, up to but excluding `target`. */
  skipIds(generator: IdGenerator, next: number, target: number): Promise<void>
  /**
   * Resolves to true if all of the statements wait for locks that only a further step can release; see `LockMonitor`.
   * @param statements in the order in which they were sent
   * @param holders the IDs of the application's other connections that can hold locks
   */
  areAllBlocked(statements: readonly RunningStatement[], holders: ReadonlySet<number>): Promise<boolean>
  cancel(id: number): Promise<void>
  close(): Promise<void>
}

/** A database that the calls use, with the adapter's connection to it and its cached schema. */
export class SqlDatabase {
  /** The cached schema. It is `undefined` until `loadCatalog` has finished, and after a change of the schema. */
  catalog: SqlCatalog | undefined
  /** Whether the monitor must not be opened again. */
  isDisposed = false
  readonly key: string
  readonly #open: () => Promise<SqlMonitor>
  #monitor: Promise<SqlMonitor> | undefined
  #queue: Promise<unknown> = Promise.resolve()

  constructor(key: string, open: () => Promise<SqlMonitor>) {
    this.key = key
    this.#open = open
  }

  /** Calls `body` with the monitor, which it opens if necessary, after all earlier uses have finished. */
  use<T>(body: (monitor: SqlMonitor) => Promise<T>): Promise<T> {
    const result = this.#queue.then(async () => {
      if (this.isDisposed) throw new Error('the search has ended')
      this.#monitor ??= this.#open()
      return body(await this.#monitor)
    })
    this.#queue = result.catch(() => {})
    return result
  }

  async loadCatalog(): Promise<SqlCatalog> {
    return this.catalog ?? this.use(async (monitor) => (this.catalog ??= await monitor.readCatalog()))
  }

  /** Closes the monitor until its next use. */
  async close(): Promise<void> {
    const monitor = this.#monitor
    this.#monitor = undefined
    await (await monitor?.catch(() => undefined))?.close()
  }
}
