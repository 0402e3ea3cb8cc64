/**
 * Provides the embedded databases' part of a run's outcome. Every table is read before the first write and after the calls, which
 * also covers triggers and cascades.
 */
import { randomUUID } from 'node:crypto'
import { thrownText } from '../../../core/errors.ts'
import { recordInitialData } from '../../oracle/initial-data.ts'
import { type NewRows, newRowsByRun } from '../../oracle/outcome.ts'
import type { Run } from '../../scheduler/run.ts'
import { listChangedRows } from '../sql/changed-rows.ts'
import type { ParsedSql } from '../sql/statement.ts'

export type SqliteRow = Record<string, unknown>

/** Runs queries directly, without steps. */
export interface SqliteReader {
  query(sql: string): Promise<SqliteRow[]>
}

export interface SqliteConnection extends SqliteReader {
  isOpen(): boolean
  /** Opens another connection of the same client, for as long as `use` runs. */
  reopen<T>(file: string, use: (reader: SqliteReader) => Promise<T>): Promise<T>
}

export interface SyncSqliteConnection extends SqliteConnection {
  querySync(sql: string): SqliteRow[]
}

interface EmbeddedTable {
  readonly rows: readonly SqliteRow[]
  /** The `INTEGER PRIMARY KEY` column, whose value SQLite chooses unless an insert gives it. */
  readonly key: string | undefined
  readonly primaryKey: readonly string[]
  /** Maps each foreign key column to the table that it references. */
  readonly parents: ReadonlyMap<string, string>
}

/** The tables of a database by name, which for SQLite is in lowercase. */
export type EmbeddedTables = ReadonlyMap<string, EmbeddedTable>

interface WatchedDatabase {
  readonly product: string
  readonly read: () => Promise<EmbeddedTables>
  /** The path of the database. Empty if no other connection can open the database. */
  readonly file: string
  readonly initial: EmbeddedTables
}

export class ChangedTables {
  /** The files of each connection that may have written or locked. */
  readonly #connections: Map<SqliteConnection, string[]> = new Map()
  /** The connections that have changed rows, and whether each would wait for a lock. */
  readonly #writers: Map<SqliteConnection, boolean> = new Map()
  readonly #databases: WatchedDatabase[] = []
  readonly #inserts: Set<ParsedSql> = new Set()
  /** The labels of the tables that the first serial run changed. They are in every snapshot, so that a run without changes has an empty entry. */
  #regular: ReadonlySet<string> | undefined
  /** The labels of the tables that the concurrent first run changed. Unless `setup` resets them, later runs may leave them unchanged. */
  #changedAtFirst: readonly string[] = []

  beginRun(): void {
    this.#connections.clear()
    this.#writers.clear()
    this.#inserts.clear()
    this.#databases.length = 0
  }

  /**
   * Starts to track the changes of a connection. It must finish before a statement that can write or lock is sent, so that no call holds a
   * lock on a database that this method reads.
   */
  async prepare(run: Run, connection: SqliteConnection, sql: ParsedSql): Promise<void> {
    this.#noteStatement(run, sql)
    await reportFailure(run, 'SQLite', async () => {
      if (!this.#connections.has(connection))
        for (const { read, file } of this.#addConnection(connection, await connection.query('pragma database_list')))
          await this.watch(run, 'SQLite', read, file)
      if (sql.changesRows && !this.#writers.has(connection)) await this.#addWriter(run, connection)
    })
  }

  /** Like `prepare`, for a synchronous client. `sql` is `undefined` if the client does not reveal it. */
  prepareSync(run: Run, connection: SyncSqliteConnection, sql: ParsedSql | undefined): void {
    if (sql !== undefined) this.#noteStatement(run, sql)
    if (this.#connections.has(connection)) return
    try {
      for (const { read, file, schema } of this.#addConnection(connection, connection.querySync('pragma database_list'))) {
        const queries = queryTables(schema)
        let step = queries.next()
        while (!step.done) step = queries.next(connection.querySync(step.value))
        this.#databases.push({ product: 'SQLite', read, file, initial: step.value })
      }
    } catch (error) {
      run.addUnseen(describeFailure('SQLite', error))
    }
  }

  /** Reads a database now, and again for the snapshot. */
  async watch(run: Run, product: string, read: () => Promise<EmbeddedTables>, file = ''): Promise<void> {
    await reportFailure(run, product, async () => void this.#databases.push({ product, read, file, initial: await read() }))
  }

  async snapshot(run: Run): Promise<Record<string, unknown>> {
    const state: Record<string, unknown> = {}
    const labels = new Set<string>()
    for (const { product, read, initial } of this.#databases)
      await reportFailure(run, product, async () => {
        const current = await read()
        const newRows = this.#findNewRows(initial, current)
        newRowsByRun.set(run, new Map([...(newRowsByRun.get(run) ?? []), ...newRows]))
        for (const name of new Set([...initial.keys(), ...current.keys()])) {
          let label = `table ${name}`
          for (let i = 2; labels.has(label); i++) label = `table ${name} (${i})`
          labels.add(label)
          const [before, after] = [initial.get(name)?.rows ?? [], current.get(name)]
          recordInitialData(run, label, before)
          const changes = after && listChangedRows({ added: replaceKeys(name, after, newRows), removed: before }, after.primaryKey)
          if (changes?.size !== 0 || this.#regular?.has(label)) state[label] = changes ?? '<dropped>'
        }
      })
    if (run.settings.isFirstUse) this.#changedAtFirst = Object.keys(state)
    else this.#regular ??= new Set([...this.#changedAtFirst, ...Object.keys(state)])
    return state
  }

  #noteStatement(run: Run, sql: ParsedSql): void {
    if (sql.changesRows) this.#inserts.add(sql)
    if (sql.verbs.includes('attach')) run.addUnseen('a SQLite database that a call attaches')
  }

  /**
   * Records the files of a connection, and returns its databases that are not watched yet.
   * @param list the result of `pragma database_list`
   */
  #addConnection(
    connection: SqliteConnection,
    list: readonly SqliteRow[],
  ): (Pick<WatchedDatabase, 'read' | 'file'> & { schema: string })[] {
    const databases = list.map((row) => {
      const [schema, file] = [String(row['name']), String(row['file'])]
      const read = async (): Promise<EmbeddedTables> => {
        if (connection.isOpen()) return readTables(connection, schema)
        return file === '' ? new Map() : connection.reopen(file, (reader) => readTables(reader, 'main'))
      }
      return { read, file, schema }
    })
    this.#connections.set(
      connection,
      databases.flatMap(({ file }) => file || []),
    )
    return databases.filter(({ file }) => file === '' || !this.#databases.some((database) => database.file === file))
  }

  /**
   * Records that a connection is about to change rows. If two connections write to one file and either lacks a busy timeout, it reports
   * their writes as uncontrolled I/O: the search runs statements one at a time, but in separate threads or processes they can overlap and
   * fail.
   */
  async #addWriter(run: Run, connection: SqliteConnection): Promise<void> {
    const waits = (await readBusyTimeout(connection)) > 0
    const files = this.#connections.get(connection) ?? []
    for (const [other, otherWaits] of this.#writers)
      if (!(waits && otherWaits) && this.#connections.get(other)?.some((file) => files.includes(file)))
        run.addUncontrolled('writes to one SQLite file by connections without a busy timeout, which fail with SQLITE_BUSY if they overlap')
    this.#writers.set(connection, waits)
  }

  /**
   * Returns the rows whose keys SQLite chose in this run, each with a random token. The oracle recognizes IDs by their differing between
   * runs, and a row ID cannot be skipped without inserting a row.
   */
  #findNewRows(initial: EmbeddedTables, current: EmbeddedTables): NewRows {
    const tables = [...current].flatMap(([name, { rows, key }]) => {
      if (key === undefined || [...this.#inserts].some((sql) => givesKey(sql, name, key))) return []
      const known = new Set(initial.get(name)?.rows.map((row) => row[key]))
      const ids = rows.flatMap((row) => (known.has(row[key]) ? [] : String(row[key]))).sort((a, b) => Number(a) - Number(b))
      return [[name, new Map(ids.map((id, rank) => [id, { rank, token: randomUUID() }]))] as const]
    })
    return new Map(tables)
  }
}

/** Returns the milliseconds for which a connection waits for a lock. */
export async function readBusyTimeout(reader: SqliteReader): Promise<number> {
  return Number((await reader.query('pragma busy_timeout'))[0]?.['timeout'])
}

async function reportFailure(run: Run, product: string, read: () => Promise<void>): Promise<void> {
  await read().catch((error: unknown) => run.addUnseen(describeFailure(product, error)))
}

function describeFailure(product: string, error: unknown): string {
  return `a ${product} database that cannot be read (${thrownText(error)})`
}

async function readTables(reader: SqliteReader, schema: string): Promise<EmbeddedTables> {
  const queries = queryTables(schema)
  let step = queries.next()
  while (!step.done) step = queries.next(await reader.query(step.value))
  return step.value
}

/**
 * Yields the queries that read the tables of a schema, and receives their rows. Leaves out the shadow tables of virtual tables, whose layout
 * depends on the order of writes.
 */
function* queryTables(schema: string): Generator<string, EmbeddedTables, SqliteRow[]> {
  const quote = (text: string, mark: string): string => mark + text.replaceAll(mark, mark + mark) + mark
  const from = 'from pragma_table_list t'
  const where = `where t.schema = ${quote(schema, "'")} and t.type in ('table', 'virtual') and t.name not like 'sqlite\\_%' escape '\\'`
  const keys = yield `select t.name, case when count(c.name) = 1 and lower(c.type) = 'integer' and not t.wr then c.name end as key,
       json_group_array(c.name) filter (where c.pk) as columns,
       (select json_group_array(name) from pragma_table_xinfo(t.name, t.schema) where hidden <> 1) as names
     ${from} left join pragma_table_info(t.name, t.schema) c on c.pk > 0 ${where} group by t.name`
  const references =
    yield `select t.name, f."from" as child, lower(f."table") as parent ${from}, pragma_foreign_key_list(t.name, t.schema) f ${where}`
  const tables = new Map<string, EmbeddedTable>()
  for (const { name, key, columns, names } of keys) {
    // Clients round or refuse an integer beyond 2^53.
    const values = (JSON.parse(String(names)) as string[])
      .map((column) => quote(column, '"'))
      .map(
        (column) =>
          `iif(typeof(${column}) = 'integer' and abs(${column} + 0.0) > ${Number.MAX_SAFE_INTEGER}, ${column} || '', ${column}) as ${column}`,
      )
    const rows = yield `select ${values} from ${quote(schema, '"')}.${quote(String(name), '"')}`
    const parents = references.flatMap((one) => (one['name'] === name ? [[String(one['child']), String(one['parent'])] as const] : []))
    tables.set(String(name).toLowerCase(), {
      rows: rows.map((row) => mapColumns(row, encodeBlob)),
      key: typeof key === 'string' ? key : undefined,
      primaryKey: JSON.parse(String(columns)) as string[],
      parents: new Map(parents),
    })
  }
  return tables
}

/** Whether a statement may choose the key of a table's row. ORMs leave the choice to SQLite by giving `NULL`. */
function givesKey({ targets, tokens }: ParsedSql, table: string, key: string): boolean {
  const at = tokens.findIndex((token, i) => token === table && /^(into|\.)$/.test(tokens[i - 1] ?? ''))
  if (at < 0 || tokens[at + 1] === 'default') return targets.length === 0
  const columns = tokens[at + 1] === '(' ? tokens.slice(at + 2, tokens.indexOf(')', at)) : [key.toLowerCase()]
  const position = columns.indexOf(key.toLowerCase())
  return position >= 0 && tokens[tokens.indexOf('values', at) + 2 + position] !== 'null'
}

function replaceKeys(name: string, { rows, key, parents }: EmbeddedTable, newRows: NewRows): SqliteRow[] {
  const replace = (value: unknown, column: string): unknown =>
    newRows.get(parents.get(column) ?? (column === key ? name : ''))?.get(String(value))?.token ?? value
  return rows.map((row) => mapColumns(row, replace))
}

function mapColumns(row: SqliteRow, convert: (value: unknown, column: string) => unknown): SqliteRow {
  return Object.fromEntries(Object.entries(row).map(([column, value]) => [column, convert(value, column)]))
}

function encodeBlob(value: unknown): unknown {
  return typeof value === 'object' && value !== null ? Buffer.from(value as ArrayBuffer).toString('hex') : value
}
