import { types } from 'node:util'
import { redact } from '../core/redact.ts'

/** Test runners print the cause of an error too. An error keeps its identity, and loses only the secrets in its text. */
export function redactCause(cause: unknown): unknown {
  if (!types.isNativeError(cause)) return typeof cause === 'string' ? redact(cause) : cause
  for (const key of ['stack', 'message'] as const) if (typeof cause[key] === 'string') Reflect.set(cause, key, redact(cause[key]))
  return cause
}
