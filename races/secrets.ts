/** Keeps secrets out of the errors with which a search rejects. A test runner prints their messages, stacks and causes. */
import { inspect } from 'node:util'
import { redact } from '../core/redact.ts'

/**
 * Redacts an error in place, so that it keeps its class and identity, and throws it. A cause with a secret is removed, since any of its
 * members may hold the secret.
 */
export function throwRedacted(error: unknown): never {
  if (error instanceof Error) {
    for (const name of ['stack', 'message'] as const) {
      const text = String(error[name])
      if (redact(text) !== text) Reflect.defineProperty(error, name, { value: redact(text), configurable: true, writable: true })
    }
    const cause = inspect(error.cause, { depth: 6, maxStringLength: null, breakLength: Number.POSITIVE_INFINITY })
    if (redact(cause) !== cause) Reflect.deleteProperty(error, 'cause')
  }
  throw error
}
