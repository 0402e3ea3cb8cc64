/** Parses the rows that a scan returned, or that the initial transaction wrote. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { HistoryError } from '../../../core/history-error.ts'
import { isList, isRecord, keyOf, showValue, type Value } from '../../../core/value.ts'

export type KeyedRow = readonly [key: Value, value: Value]

/**
 * Returns the rows of a map or of a list of pairs.
 * @param where the location of the rows, for error messages
 * @throws HistoryError `history-operation` for any other value, a repeated key, or a row without a value
 */
export function parseRows(rows: Value, where: string): readonly KeyedRow[] {
  const invalidError = (found: string, expected: string): HistoryError =>
    new HistoryError('history-operation', `${where}: found ${found}, expected ${expected}`)
  const pairs: Value = isRecord(rows) ? Object.entries(rows) : rows
  if (!isList(pairs) || !pairs.every((pair) => isList(pair) && pair.length === 2))
    throw invalidError(`the rows ${showValue(rows, 40)}`, 'a map from keys to values, or a list of [key value] pairs')
  const keys = new Set<string>()
  for (const [key, value] of pairs as readonly KeyedRow[]) {
    if (value === null) throw invalidError(`the row ${showValue(key, 40)} with the value null`, 'only rows that exist')
    if (keys.has(keyOf(key))) throw invalidError(`the row ${showValue(key, 40)} twice`, 'each key at most once')
    keys.add(keyOf(key))
  }
  return pairs as readonly KeyedRow[]
}

/** Recovers keys from the names that they have in a map. Those are strings, so `1` has become `"1"`, and `:x` has become `"x"`. */
export class KeyNames {
  /** Maps each name to the keys that have it. The inner map is keyed by `keyOf`. */
  readonly #keys = new Map<string, Map<string, Value>>()

  add(key: Value): void {
    for (const name of typeof key === 'string' ? [key, key.replace(/^:/, '')] : [keyOf(key)])
      getOrMake(this.#keys, name, () => new Map()).set(keyOf(key), key)
  }

  /**
   * Returns the key with a name, or the name itself if there is none.
   * @throws HistoryError `history-operation` if there are several
   */
  resolve(name: Value, where: string): Value {
    const keys = typeof name === 'string' ? [...(this.#keys.get(name)?.values() ?? [])] : []
    if (keys.length <= 1) return keys[0] ?? name
    throw new HistoryError(
      'history-operation',
      `${where}: the row ${showValue(name, 40)} may be any of the keys ${keys.map((key) => keyOf(key)).join(' and ')}; use keys of one type`,
    )
  }
}
