/**
 * Provides the tables' part of a run's outcome.
 *
 * The tables that the first run changes are in every snapshot. Any other table is in a snapshot only if that run has changed its rows.
 * So equal databases give equal snapshots, whichever schedules ran before, and tables that the calls never change are never read.
 */
import { sortBy } from '../../../core/collections.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import type { Run } from '../../scheduler/run.ts'
import { expiredValue } from '../adapter.ts'
import type { ConnectionView, ResolvedAccess } from './connection-view.ts'
import type { SqlDatabase } from './database.ts'
import { LargeTable, maxWholeRows, serializeRow } from './large-table.ts'
import type { ParsedSql } from './statement.ts'
import { identify, type StoredTable, type TableContents, TableReader } from './table-reader.ts'

export class StoredTables {
  readonly #reader: TableReader = new TableReader()
  /** The tables that every snapshot includes, keyed by label. It is `undefined` until the first snapshot. */
  #regular: Map<string, StoredTable> | undefined
  /** Maps the label of each table that has been read to its `LargeTable`, or to `null` if the table is small enough to store whole. */
  readonly #large: Map<string, LargeTable | null> = new Map()
  /** The labels that fit several tables of one run. */
  readonly #ambiguous: Set<string> = new Set()
  /** The tables that this run has used and changed, keyed by `identify(table)`. */
  readonly #used: Map<string, StoredTable> = new Map()
  readonly #changed: Map<string, StoredTable & { initialRows?: string }> = new Map()
  /** The tables whose writes the server has acknowledged in this run, keyed by `identify(table)`. */
  readonly #written: Set<string> = new Set()
  readonly #unseen: Set<string> = new Set()
  /** Whether calls create temporary tables. Their contents then depend on which connections a pool hands out. */
  #hasScratchTables = false

  beginRun(): void {
    for (const collection of [this.#used, this.#changed, this.#written, this.#unseen]) collection.clear()
    this.#reader.beginRun()
  }

  /**
   * Records the tables that a statement uses and changes, and reads their initial rows if needed. It must finish before the statement is
   * sent, so that no call can hold a lock on a table that this method reads.
   */
  async prepare(view: ConnectionView, sql: ParsedSql, access: ResolvedAccess): Promise<void> {
    this.#hasScratchTables ||= access.createsTemporaryTable
    await this.#reader.prepare(view, sql, access)
    const [used, changed] = [[...access.used, ...access.changed], access.changed].map((relations) =>
      relations.map((relation) => ({ database: relation.isTemporary ? view : access.database, relation })),
    ) as [StoredTable[], StoredTable[]]
    for (const table of used) {
      if (this.#used.has(identify(table))) continue
      const taken = [...this.#used.values()].flatMap(listLabels)
      for (const label of listLabels(table)) if (taken.includes(label)) this.#ambiguous.add(label)
      this.#used.set(identify(table), table)
      // `setup` may create a new schema or database for every run.
      if (this.#regular?.has(this.#label(table))) this.#regular.set(this.#label(table), table)
    }
    const fresh = changed.filter((table) => !this.#changed.has(identify(table)))
    for (const table of fresh) this.#changed.set(identify(table), table)
    const isIrregular = (table: StoredTable): boolean => this.#regular?.has(this.#label(table)) === false
    const wanted = fresh.filter((table) => isIrregular(table) || this.#large.get(this.#label(table))?.hasBaseline === false)
    // A read within a call's transaction could fix its snapshot too early.
    for (const [table, { rows }] of await this.#read(wanted.filter(({ database }) => database !== view || view.isAvailable())))
      if (rows !== undefined && isIrregular(table)) this.#changed.set(identify(table), { ...table, initialRows: serializeRows(rows) })
  }

  /** Takes note of a statement that the server has acknowledged. */
  async acknowledge(view: ConnectionView, sql: ParsedSql, access: ResolvedAccess): Promise<void> {
    for (const relation of access.written) this.#written.add(identify({ database: view, relation }))
    for (const what of access.unseen) this.#unseen.add(what)
    // The statement may have chosen its own role or tenant.
    if (!sql.isControl && (sql.changesSession || access.setsConfiguration)) await this.#reader.noteIdentity(view, access, true)
  }

  /**
   * Returns the rows to compare, by table. The first snapshot of a search only finds the tables, and must not be compared: it has just
   * some rows of the large ones.
   */
  async snapshot(run: Run): Promise<Record<string, unknown>> {
    const changed = [...this.#changed.values()].map((table) => [this.#label(table), table] as const)
    const state: [string, unknown][] = []
    for (const [table, contents] of await this.#read([...new Map([...(this.#regular ?? []), ...changed]).values()])) {
      const { rows } = contents
      const isWritten = this.#written.has(identify(table))
      if (table.relation.isTemporary && this.#hasScratchTables) {
        if (isWritten && rows?.length !== 0)
          run.addUnseen(`temporary table ${table.relation.name}, which outlasts the call that creates it`)
        continue
      }
      if (isWritten && contents.unseen !== undefined) run.addUnseen(contents.unseen)
      const initialRows = this.#changed.get(identify(table))?.initialRows
      if (rows === undefined) state.push([this.#label(table), expiredValue])
      else if (initialRows === undefined || initialRows !== serializeRows(rows))
        state.push([this.#label(table), new Set(rows.map(encodeBinaryColumns))])
    }
    this.#regular ??= new Map(changed)
    for (const what of this.#unseen) run.addUnseen(what)
    return Object.fromEntries(sortBy(state, ([label]) => label))
  }

  #label(table: StoredTable): string {
    return listLabels(table).find((label) => !this.#ambiguous.has(label)) as string
  }

  /** Reads the rows of the tables, and omits tables that no longer exist. */
  async #read(tables: readonly StoredTable[]): Promise<[StoredTable, TableContents][]> {
    const found: [StoredTable, TableContents][] = []
    const batches = new Map<SqlDatabase, StoredTable[]>()
    const add = (table: StoredTable, contents: TableContents): void => {
      const { rows } = contents
      const large = rows && getOrMake(this.#large, this.#label(table), () => (rows.length > maxWholeRows ? new LargeTable() : null))
      found.push([table, large && this.#regular ? { ...contents, rows: large.replace(rows, table.relation) } : contents])
    }
    for (const table of tables) {
      const { database, relation } = table
      const large = this.#large.get(this.#label(table))
      if (!this.#reader.isPlain(table)) {
        const contents = await this.#reader.read(table)
        if (contents !== undefined) add(table, contents)
        continue
      }
      const current = (await database.loadCatalog()).find(relation)
      if (current === undefined) continue
      if (large) found.push([table, { rows: await large.follow(database, current) }])
      else getOrMake(batches, database, () => []).push(table)
    }
    for (const [database, batch] of batches) {
      const limit = this.#regular === undefined ? maxWholeRows + 1 : undefined
      const contents = await database.use((monitor) =>
        monitor.readTables(
          batch.map(({ relation }) => relation),
          limit,
        ),
      )
      for (const [i, table] of batch.entries()) add(table, { rows: contents[i] as object[] })
    }
    return found
  }
}

/** Returns a table's possible names in a snapshot, the shortest first. The last is unique. */
function listLabels({ database, relation: { schema, name } }: StoredTable): string[] {
  return [`table ${name}`, `table ${schema}.${name}`, `table ${schema}.${name} in ${database.key}`]
}

/** Converts the binary columns of a row to hexadecimal. A binary ID must be one value, and not an array of bytes, to be recognized. */
function encodeBinaryColumns(row: object): object {
  if (!Object.values(row).some(Buffer.isBuffer)) return row
  return Object.fromEntries(Object.entries(row).map(([column, value]) => [column, Buffer.isBuffer(value) ? value.toString('hex') : value]))
}

function serializeRows(rows: readonly object[]): string {
  return String(rows.map(serializeRow).sort())
}
