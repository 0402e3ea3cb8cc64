/**
 * Reads the changes to a PostgreSQL table incrementally.
 *
 * Each version of a row has the ID of the transaction that wrote it, `xmin`. A row is *old* if that transaction had ended before the previous
 * reading. Old rows can vanish, but never change or appear. So a reading transfers only the other rows, and the number of old ones shows
 * whether they are all still there.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import { serializeRow } from './changed-rows.ts'
import type { SideConnection, TableChanges } from './database.ts'

interface RowVersion {
  readonly row: object
  readonly xmin: number
}

type FetchedRow = { readonly counterpoint_xmin: string }

export class PostgresRows {
  readonly #query: SideConnection['query']
  readonly #table: string
  readonly #key: readonly string[]
  /** The oldest transaction that was running when the previous reading began. It is `undefined` before the first. */
  #horizon: number | undefined
  #recent: RowVersion[] = []
  /** The old rows, by `xmin` and by key. The key spares the reload after an update. */
  readonly #byWriter: Map<number, Set<RowVersion>> = new Map()
  readonly #byKey: Map<string, RowVersion> = new Map()
  #oldCount = 0

  /**
   * @param table the quoted name of the table
   * @param key the columns of a unique key, if any
   */
  constructor(query: SideConnection['query'], table: string, key: readonly string[]) {
    this.#query = query
    this.#table = table
    this.#key = key
  }

  /** Returns the changes since the previous call. At first, all rows are new. A row may be both added and removed. */
  async readChanges(): Promise<TableChanges> {
    const isOld = this.#horizon === undefined ? 'false' : `age(xmin) > (select age('${this.#horizon}'::xid))`
    const text = `select txid_snapshot_xmin(txid_current_snapshot()) % 4294967296 as horizon, count(*)::int from ${this.#table};
      ${this.#selectRows(`not ${isOld}`)}`
    const [[{ horizon, count }], fetched] = (await this.#query(text, true)) as [[{ horizon: string; count: number }], FetchedRow[]]
    const fresh = fetched.map(toVersion)
    const updated = new Set(fresh.flatMap(({ row }) => this.#byKey.get(this.#identify(row)) ?? []))
    for (const version of updated) this.#removeOld(version)
    const [reloaded, replaced] = this.#oldCount + fresh.length === count ? [[], []] : await this.#reload(isOld)
    const removed = [...this.#recent, ...updated, ...replaced]
    this.#horizon = Number(horizon)
    this.#recent = []
    // Transaction IDs wrap around at 32 bits.
    for (const version of fresh)
      if (((version.xmin - this.#horizon) | 0) < 0) this.#addOld(version)
      else this.#recent.push(version)
    return { added: [...fresh, ...reloaded].map(({ row }) => row), removed: removed.map(({ row }) => row) }
  }

  /** Reads the old rows of each transaction of which some have vanished, and returns them together with those that they replace. */
  async #reload(isOld: string): Promise<[reloaded: RowVersion[], replaced: RowVersion[]]> {
    const text = `select xmin::text as id, count(*)::int from ${this.#table} where ${isOld} group by 1`
    const [groups] = (await this.#query(text, true)) as [{ id: string; count: number }[]]
    const counts = new Map(groups.map(({ id, count }) => [Number(id), count]))
    const stale = [...new Set([...this.#byWriter.keys(), ...counts.keys()])].filter((id) => this.#byWriter.get(id)?.size !== counts.get(id))
    const replaced = stale.flatMap((id) => [...(this.#byWriter.get(id) ?? [])])
    const [fetched] = (await this.#query(this.#selectRows(`xmin::text in (select unnest('{${stale}}'::text[]))`), true)) as [FetchedRow[]]
    const reloaded = fetched.map(toVersion)
    for (const version of replaced) this.#removeOld(version)
    for (const version of reloaded) this.#addOld(version)
    return [reloaded, replaced]
  }

  #selectRows(condition: string): string {
    return `select xmin::text as counterpoint_xmin, * from ${this.#table} where ${condition}`
  }

  /** Returns the text of a row's key, which is empty if it has none. */
  #identify(row: object): string {
    const values = this.#key.map((column) => Reflect.get(row, column))
    return values.length === 0 || values.includes(null) ? '' : serializeRow(values)
  }

  #addOld(version: RowVersion): void {
    getOrMake(this.#byWriter, version.xmin, () => new Set()).add(version)
    const key = this.#identify(version.row)
    if (key !== '') this.#byKey.set(key, version)
    this.#oldCount++
  }

  #removeOld(version: RowVersion): void {
    const siblings = this.#byWriter.get(version.xmin)
    if (siblings?.delete(version) && siblings.size === 0) this.#byWriter.delete(version.xmin)
    this.#byKey.delete(this.#identify(version.row))
    this.#oldCount--
  }
}

function toVersion({ counterpoint_xmin: xmin, ...row }: FetchedRow): RowVersion {
  return { row, xmin: Number(xmin) }
}
