/** Converts between the values and the texts of PostgreSQL. */

import { parseLosslessJson } from '../../core/lossless-json.ts'
import { redact } from '../../core/redact.ts'
import { formatValue } from '../../core/text/format-value.ts'

/** Returns the parser for the text of a PostgreSQL type, by its OID. It covers booleans, numbers and JSON, and arrays of simple values. */
export function findPostgresParser(type: number): (text: string) => unknown {
  if (type === 16) return (text) => text === 't'
  if ([21, 23, 700, 701].includes(type)) return Number
  if (type === 114 || type === 3802) return parseLosslessJson
  if (type !== 1007 && type !== 1009) return String
  const parseElement = (text: string): unknown => (type === 1007 ? Number(text) : text.replace(/^"|"$/g, '').replace(/\\(.)/g, '$1'))
  return (text) => (text.match(/"(?:[^"\\]|\\.)*"|[^{},]+/g) ?? []).map(parseElement)
}

/** Returns a statement as reports show it. */
export function fillParameters(sql: string, values: unknown): string {
  if (!Array.isArray(values)) return sql
  return sql.replace(/\$(\d+)/g, (placeholder, n) => (n <= values.length ? formatParameter(values[n - 1]) : placeholder))
}

/** Only the first bytes of a buffer are shown, and those may be a part of a secret. */
function formatParameter(value: unknown): string {
  const text = Buffer.isBuffer(value) ? value.toString() : ''
  return formatValue(redact(text) === text ? value : redact(text))
}
