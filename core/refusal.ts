/** Recognizes the values with which a call turns down a request without throwing. */

/** The number of nested bodies that are examined. The limit ends the search in a cyclic object. */
const maxBodyDepth = 64

/**
 * Returns whether a returned value is a refusal: an object with a 4xx `status` or `statusCode`, an `ok` or `success` that is false, an
 * `error` or `errorCode`, or a `body` that is a refusal. It accepts any live object, consumes no stream and never throws.
 *
 * A 5xx response is a failure and not a refusal, even if its `ok` is false. The caller decides what that and a bare `false` mean.
 */
export function isRefusalValue(value: unknown): boolean {
  let current = value
  for (let depth = 0; depth <= maxBodyDepth && typeof current === 'object' && current !== null; depth++) {
    const [ownStatus, statusCode, ok, success, error, errorCode] = ['status', 'statusCode', 'ok', 'success', 'error', 'errorCode'].map(
      (name) => readField(current, name),
    )
    const status = ownStatus === undefined ? statusCode : ownStatus
    if (typeof status === 'number' && status >= 400) return status < 500
    const hasError = Boolean(error ?? errorCode)
    if (ok === false || success === false || hasError) return true
    current = readField(current, 'body')
  }
  return false
}

/** Returns a field of a record. A method, a getter that throws and a member of an array count as absent. */
function readField(record: unknown, name: string): unknown {
  try {
    const field: unknown = Array.isArray(record) ? undefined : Reflect.get(record as object, name)
    return typeof field === 'function' ? undefined : field
  } catch {
    return undefined
  }
}
