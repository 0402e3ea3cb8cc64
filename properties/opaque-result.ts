/**
 * Results that are not plain data, such as the function that releases a lock. A recorder does not know the specification, so it marks such
 * a result, and the check fails only if it needs the value.
 */
import { HistoryError } from '../core/history-error.ts'
import { isRecord, type Value } from '../core/value.ts'

/** The member that marks a recorded result as incomplete. It holds the reason. */
export const opaqueKey = '<opaque>'

export function isOpaque(result: Value | undefined): result is { readonly [opaqueKey]: string } {
  return isRecord(result) && opaqueKey in result
}

/**
 * Checks that a result was recorded in full.
 * @throws HistoryError `not-plain-data` if the recorder could not copy the result
 */
export function requireComparable(result: Value | undefined): void {
  if (!isOpaque(result)) return
  const remedy = 'return plain data, or convert it with the option `result` of `call`, as in { result: (reply) => reply.rowCount }'
  throw new HistoryError('not-plain-data', `${result[opaqueKey]}; ${remedy}`)
}
