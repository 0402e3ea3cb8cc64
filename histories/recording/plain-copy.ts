/** Snapshots values for a recorder, so that later mutations do not change the history. */
import { types } from 'node:util'
import { HistoryError } from '../../core/history-error.ts'
import { isObject, isPlainObject } from '../../core/objects.ts'
import { keyOf } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'
import { opaqueKey, requireComparable } from '../../properties/opaque-result.ts'
import { isOutcomeField, reportsFailure } from '../../properties/outcome-fields.ts'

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
 * @throws HistoryError `not-plain-data` if the copy would hide a failure, which must not pass for an acknowledgement
 */
export function copyResult(result: unknown, f: string): Value {
  const what = `the result of ${f}`
  const whole = tryCopy(result, what)
  if (!(whole instanceof HistoryError)) return whole
  const opaque = { [opaqueKey]: whole.message }
  if (isObject(result) && hidesFailure(result)) requireComparable(opaque)
  if (!isObject(result) || !isPlainObject(result)) return opaque
  const members = Object.entries(result).filter(([, member]) => member !== undefined)
  return Object.fromEntries(
    members.map(([name, member]) => {
      const copy = tryCopy(member, `${what}.${name}`)
      return copy instanceof HistoryError ? [opaqueKey, copy.message] : [name, copy]
    }),
  )
}

/** Whether an opaque copy would lose an error, as in `{ data, error }`, or the failed status of an instance such as an HTTP response. */
function hidesFailure(result: object): boolean {
  const isError = (value: unknown): boolean => value instanceof Error || types.isNativeError(value)
  if (ArrayBuffer.isView(result)) return false
  if (isError(result) || Object.values(result).some(isError)) return true
  if (isPlainObject(result)) return false
  // The `ok` of a fetch response is inherited.
  return ['ok', ...Object.keys(result).filter(isOutcomeField)].some((name) => {
    const member = tryCopy(Reflect.get(result, name), name)
    return !(member instanceof HistoryError) && reportsFailure({ [name]: member })
  })
}

function tryCopy(value: unknown, what: string): Value | HistoryError {
  try {
    return plainCopy(value, what)
  } catch (error) {
    if (error instanceof HistoryError) return error
    throw error
  }
}
