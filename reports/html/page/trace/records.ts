/** Recognizes an array of similar records, such as a log, which reads best as a table. */
import type { Json } from '../../../../core/json.ts'
import { parseContents, propertiesOf } from '../../../../traces/drawing/tagged-values.ts'

export interface RecordTable {
  readonly keys: readonly string[]
  /** The records' values, in the order of `keys`. */
  readonly rows: readonly (readonly (Json | undefined)[])[]
}

/** More columns do not fit beside the diagram. */
const maxColumns = 8

/** Returns the table of a non-empty array in which each record has at least half of all keys, and null for any other value. */
export function tabulateRecords(value: Json | undefined): RecordTable | null {
  const parsed = parseContents(value ?? null)
  if (parsed.kind !== 'array') return null
  const records = parsed.elements.map((element) => new Map(Object.entries(propertiesOf(element) ?? {})))
  const keys = [...new Set(records.flatMap((record) => [...record.keys()]))]
  if (keys.length === 0 || keys.length > maxColumns || records.some((record) => 2 * record.size < keys.length)) return null
  return { keys, rows: records.map((record) => keys.map((key) => record.get(key))) }
}
