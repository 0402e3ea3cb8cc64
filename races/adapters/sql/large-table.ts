/** Represents a large table by its difference from a baseline that all runs share, so equal tables still have equal representations. */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { SqlRelation } from './catalog.ts'
import type { SqlDatabase, TableChanges } from './database.ts'

/** The most rows with which a table is stored whole in a snapshot. A table that has more when it is first read is a `LargeTable`. */
export const maxWholeRows = 1000

/** The only key of the object that stands for a row of the baseline that is gone. */
const deletedKey = '<deleted>'

/** A multiset of rows. It maps the text of each row to the row and its number of occurrences. */
type RowCounts = Map<string, { readonly row: object; count: number }>

export class LargeTable {
  /** The rows at the first read. */
  #baseline: readonly object[] | undefined
  /** The current rows minus the baseline. */
  readonly #difference: RowCounts = new Map()
  #follower: { readonly relation: SqlRelation; readonly readChanges: () => Promise<TableChanges> } | undefined

  get hasBaseline(): boolean {
    return this.#baseline !== undefined
  }

  /** Reads what has changed since the previous call, and returns the table's difference from the baseline. */
  follow(database: SqlDatabase, relation: SqlRelation): Promise<readonly object[]> {
    return database.use(async (monitor) => {
      const previous = this.#follower
      // Each change of the schema creates new relations.
      const follower = previous?.relation === relation ? previous : { relation, readChanges: monitor.followTable(relation) }
      this.#follower = undefined
      const changes = await follower.readChanges()
      const rows = follower === previous ? this.#apply(changes, relation) : this.replace(changes.added, relation)
      this.#follower = follower
      return rows
    })
  }

  /** Returns the representation of a table with these rows. */
  replace(rows: readonly object[], relation: Pick<SqlRelation, 'keys'>): readonly object[] {
    const baseline = this.#baseline
    this.#baseline ??= rows
    this.#follower = undefined
    this.#difference.clear()
    return baseline === undefined ? [] : this.#apply({ added: rows, removed: baseline }, relation)
  }

  #apply({ added, removed }: TableChanges, { keys: [key = ''] }: Pick<SqlRelation, 'keys'>): object[] {
    countRows(this.#difference, added, 1)
    countRows(this.#difference, removed, -1)
    const baseline = this.#baseline ?? []
    const [gained, lost] = [listRows(this.#difference, 1), listRows(this.#difference, -1)]
    // If `setup` regenerates all rows, the difference is larger than the table.
    if (gained.length > 0 && lost.length > baseline.length / 2)
      return listRows(countRows(new Map([...this.#difference].map(([text, entry]) => [text, { ...entry }])), baseline, 1), 1)
    // A new row with the same unique key implies that the old one is gone.
    const keys = new Set(gained.map((row) => Reflect.get(row, key) ?? row))
    return [...gained, ...lost.filter((row) => !keys.has(Reflect.get(row, key))).map((row) => ({ [deletedKey]: row }))]
  }
}

export function serializeRow(row: object): string {
  return JSON.stringify(row, (_, value: unknown) =>
    typeof value === 'bigint' || value === Infinity || value === -Infinity ? String(value) : value,
  )
}

function countRows(counts: RowCounts, rows: readonly object[], sign: 1 | -1): RowCounts {
  for (const row of rows) {
    const text = serializeRow(row)
    const entry = getOrMake(counts, text, () => ({ row, count: 0 }))
    entry.count += sign
    if (entry.count === 0) counts.delete(text)
  }
  return counts
}

/** Returns the rows whose counts have this sign. */
function listRows(counts: RowCounts, sign: 1 | -1): object[] {
  return [...counts.values()].flatMap(({ row, count }) => Array<object>(Math.max(0, sign * count)).fill(row))
}
