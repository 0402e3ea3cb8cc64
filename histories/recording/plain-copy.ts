/** Copies of values as histories keep them: what the program does with the value afterwards must not change what was recorded. */
import { HistoryError } from '../../core/history-error.ts'
import { keyOf } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'

/**
 * A copy of plain data; `undefined` becomes null.
 * @param what the value's name in the error
 * @throws HistoryError `not-plain-data`
 */
export function plainCopy(value: unknown, what: string): Value {
  if (value === undefined) return null
  try {
    keyOf(value, what)
  } catch (error) {
    if (error instanceof RangeError) throw new HistoryError('not-plain-data', `${what} is nested too deeply, or contains itself`)
    throw error
  }
  return (typeof value === 'object' ? structuredClone(value) : value) as Value
}
