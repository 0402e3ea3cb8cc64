/**
 * Provides the tables' part of a run's outcome.
 *
 * The tables that the first run changes are in every snapshot. Any other table is in a snapshot only if that run has changed its rows.
 * So equal databases give equal snapshots, whichever schedules ran before, and tables that the calls never change are never read.
 */
import { sortBy } from '../../../core/collections.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import type { SqlAccess, SqlRelation } from './catalog.ts'
import type { SqlDatabase } from './database.ts'

interface StoredTable {
  readonly database: SqlDatabase
  readonly relation: SqlRelation
}

export class StoredTables {
  /** By label, the tables in every snapshot; `undefined` until the first one. */
  #regular: Map<string, StoredTable> | undefined
  /** The labels that fit several tables of one run. */
  readonly #ambiguous: Set<string> = new Set()
  /** The tables that this run has used and changed, by `identify`. */
  readonly #used: Map<string, StoredTable> = new Map()
  readonly #changed: Map<string, StoredTable & { initialRows?: string }> = new Map()

  beginRun(): void {
    this.#used.clear()
    this.#changed.clear()
  }

  /** Must finish before the statement is sent. No call can then hold a lock on a table that this reads. */
  async prepare(database: SqlDatabase, { used, changed }: SqlAccess): Promise<void> {
    for (const relation of used) {
      const table = { database, relation }
      if (this.#used.has(identify(table))) continue
      const taken = [...this.#used.values()].flatMap(listLabels)
      for (const label of listLabels(table)) if (taken.includes(label)) this.#ambiguous.add(label)
      this.#used.set(identify(table), table)
      // `setup` may create a new schema or database for every run.
      if (this.#regular?.has(this.#label(table))) this.#regular.set(this.#label(table), table)
    }
    const fresh = changed.map((relation) => ({ database, relation })).filter((table) => !this.#changed.has(identify(table)))
    for (const table of fresh) this.#changed.set(identify(table), table)
    const irregular = fresh.filter((table) => this.#regular?.has(this.#label(table)) === false)
    for (const [table, rows] of await readTables(irregular))
      this.#changed.set(identify(table), { ...table, initialRows: serializeRows(rows) })
  }

  async snapshot(): Promise<Record<string, unknown>> {
    const changed = [...this.#changed.values()].map((table) => [this.#label(table), table] as const)
    this.#regular ??= new Map(changed)
    const state: [string, unknown][] = []
    for (const [table, rows] of await readTables([...new Map([...this.#regular, ...changed]).values()])) {
      const initialRows = this.#changed.get(identify(table))?.initialRows
      if (initialRows === undefined || initialRows !== serializeRows(rows)) state.push([this.#label(table), new Set(rows)])
    }
    return Object.fromEntries(sortBy(state, ([label]) => label))
  }

  #label(table: StoredTable): string {
    return listLabels(table).find((label) => !this.#ambiguous.has(label)) as string
  }
}

/** Returns a table's possible names in a snapshot, the shortest first. The last is unique. */
function listLabels({ database, relation: { schema, name } }: StoredTable): string[] {
  return [`table ${name}`, `table ${schema}.${name}`, `table ${schema}.${name} in ${database.key}`]
}

function identify({ database, relation }: StoredTable): string {
  return JSON.stringify([database.key, relation.schema, relation.name])
}

/** Omits tables that no longer exist. */
async function readTables(tables: readonly StoredTable[]): Promise<[StoredTable, object[]][]> {
  const byDatabase = new Map<SqlDatabase, StoredTable[]>()
  for (const table of tables) getOrMake(byDatabase, table.database, () => []).push(table)
  const found: [StoredTable, object[]][] = []
  for (const [database, wanted] of byDatabase) {
    const { relations } = await database.loadCatalog()
    const present = wanted.filter(({ relation }) => relations.some((one) => one.name === relation.name && one.schema === relation.schema))
    if (present.length === 0) continue
    const contents = await database.use((monitor) => monitor.readTables(present.map(({ relation }) => relation)))
    for (const [i, table] of present.entries()) found.push([table, (contents[i] as object[]).map(encodeBinaryColumns)])
  }
  return found
}

/** A binary ID must be one value, and not an array of bytes, to be recognized. */
function encodeBinaryColumns(row: object): object {
  return Object.fromEntries(Object.entries(row).map(([column, value]) => [column, Buffer.isBuffer(value) ? value.toString('hex') : value]))
}

function serializeRows(rows: readonly object[]): string {
  const replacer = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? String(value) : value)
  return String(rows.map((row) => JSON.stringify(row, replacer)).sort())
}
