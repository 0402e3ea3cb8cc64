/** Snapshots values for a recorder, so that later mutations do not change the history. */
import { HistoryError } from '../../core/history-error.ts'
import { keyOf } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'
import { opaqueKey, requireComparable } from '../../properties/opaque-result.ts'
import { isObject, isPlainObject } from '../concurrent/plain-data.ts'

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

/**
 * Returns a copy of an operation's result without its undefined members. If it is not plain data, the copy is marked as opaque, and keeps
 * only the plain members of a record, which may report a refusal.
 * @throws HistoryError `not-plain-data` for an error or a failed HTTP response, which must not pass for an acknowledgement
 */
export function copyResult(result: unknown, f: string): Value {
  const what = `the result of ${f}`
  const whole = tryCopy(result, what)
  if (!(whole instanceof HistoryError)) return whole
  if (!isObject(result) || !isPlainObject(result)) {
    const opaque = { [opaqueKey]: whole.message }
    if (result instanceof Error || Object(result).ok === false) requireComparable(opaque)
    return opaque
  }
  const members = Object.entries(result).filter(([, member]) => member !== undefined)
  return Object.fromEntries(
    members.map(([name, member]) => {
      const copy = tryCopy(member, `${what}.${name}`)
      return copy instanceof HistoryError ? [opaqueKey, copy.message] : [name, copy]
    }),
  )
}

function tryCopy(value: unknown, what: string): Value | HistoryError {
  try {
    return plainCopy(value, what)
  } catch (error) {
    if (error instanceof HistoryError) return error
    throw error
  }
}
