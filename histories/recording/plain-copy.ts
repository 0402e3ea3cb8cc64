/** Snapshots values for a recorder, so that later mutations do not change the history. */
import { HistoryError } from '../../core/history-error.ts'
import { keyOf } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'

/**
 * Returns a deep copy of plain data; `undefined` becomes null.
 * @param what the name of the value in the error message
 * @throws HistoryError `not-plain-data`
 */
export function plainCopy(value: unknown, what: string): Value {
  if (value === undefined) return null
  try {
    keyOf(value, what)
  } catch (error) {
    if (error instanceof RangeError) throw new HistoryError('not-plain-data', `${what} is nested too deeply or has a circular reference`)
    throw error
  }
  return (typeof value === 'object' ? structuredClone(value) : value) as Value
}
