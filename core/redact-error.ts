/** Keeps secrets out of the errors with which a check rejects. A test runner prints their messages, stacks and causes. */
import { inspect, types } from 'node:util'
import { redact } from './redact.ts'

/** Redacts an error in place, so that it keeps its class and identity, and throws it. */
export function throwRedacted(error: unknown): never {
  redactText(error)
  if (error instanceof Error && redactCause(error.cause) !== error.cause) Reflect.deleteProperty(error, 'cause')
  throw error
}

/** Returns the cause of an error without the secrets in its text, or `undefined` if one of its other members holds a secret. */
export function redactCause(cause: unknown): unknown {
  if (typeof cause === 'string') return redact(cause)
  redactText(cause)
  const printed = inspect(cause, { depth: 6, maxStringLength: null, breakLength: Number.POSITIVE_INFINITY })
  return redact(printed) === printed ? cause : undefined
}

function redactText(error: unknown): void {
  if (!(error instanceof Error || types.isNativeError(error))) return
  for (const name of ['stack', 'message'] as const) {
    const text = String(error[name])
    if (redact(text) !== text) Reflect.defineProperty(error, name, { value: redact(text), configurable: true, writable: true })
  }
}
