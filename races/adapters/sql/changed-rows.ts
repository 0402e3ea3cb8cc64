/** Reduces a table to the rows that a run has changed, so that the rows of earlier runs and of other tests do not count. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { beforeKey, deletedKey } from '../adapter.ts'
import type { SqlRelation } from './catalog.ts'
import type { SqlDatabase, TableChanges } from './database.ts'

/** A multiset of rows. It maps the text of each row to the row and its number of occurrences. */
type RowCounts = Map<string, { readonly row: object; count: number }>

/**
 * Returns the inserted rows, the updated rows with their old versions under `beforeKey`, and each deleted row under `deletedKey`.
 * @param key the columns that identify a row. Without any, an update counts as a deletion and an insertion.
 */
export function listChangedRows(changes: TableChanges, key: readonly string[]): Set<object> {
  const difference = applyChanges(new Map(), changes)
  const identify = (row: object): unknown => {
    const values = key.map((column) => Reflect.get(row, column))
    return values.length === 0 || values.includes(null) ? row : serializeRow(values)
  }
  const lost = new Set(listRows(difference, -1))
  const lostByKey = new Map([...lost].map((row) => [identify(row), row]))
  const gained = listRows(difference, 1).map((row) => {
    const before = lostByKey.get(identify(row))
    return before !== undefined && lost.delete(before) ? { ...row, [beforeKey]: before } : row
  })
  return new Set([...gained, ...[...lost].map((row) => ({ [deletedKey]: row }))])
}

/** Reads the changes to a large table without transferring its other rows each time. */
export class TableFollower {
  /** The rows at the latest full reading, and the changes since then. */
  #baseline: readonly object[] = []
  readonly #difference: RowCounts = new Map()
  #source: { readonly relation: SqlRelation; readonly readChanges: () => Promise<TableChanges> } | undefined

  /** Returns the changes since the previous call. At first, all rows are new. */
  readChanges(database: SqlDatabase, relation: SqlRelation): Promise<TableChanges> {
    return database.use(async (monitor) => {
      const previous = this.#source
      // Each change of the schema creates new relations.
      const source = previous?.relation === relation ? previous : { relation, readChanges: monitor.followTable(relation) }
      this.#source = undefined
      const changes = await source.readChanges()
      this.#source = source
      if (source === previous) {
        applyChanges(this.#difference, changes)
        return changes
      }
      const removed = listRows(applyChanges(this.#difference, { added: this.#baseline, removed: [] }), 1)
      this.#baseline = changes.added
      this.#difference.clear()
      return { added: changes.added, removed }
    })
  }
}

export function serializeRow(row: object): string {
  return JSON.stringify(row, (_, value: unknown) =>
    typeof value === 'bigint' || value === Infinity || value === -Infinity ? String(value) : value,
  )
}

function applyChanges(counts: RowCounts, { added, removed }: TableChanges): RowCounts {
  const add = (row: object, sign: 1 | -1): void => {
    const text = serializeRow(row)
    const entry = getOrMake(counts, text, () => ({ row, count: 0 }))
    entry.count += sign
    if (entry.count === 0) counts.delete(text)
  }
  for (const row of added) add(row, 1)
  for (const row of removed) add(row, -1)
  return counts
}

/** Returns the rows whose counts have this sign. Each occurrence is a separate object, since a `Set` would merge equal rows otherwise. */
function listRows(counts: RowCounts, sign: 1 | -1): object[] {
  return [...counts.values()].flatMap(({ row, count }) => Array.from({ length: sign * count }, () => ({ ...row })))
}
