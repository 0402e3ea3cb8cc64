/** Tells a call that the application turns down on purpose from one that fails. */
import { inspect } from 'node:util'
import type { Json } from '../../core/json.ts'
import { InjectedFault } from '../scheduler/faults.ts'
import { errorOf, isJsonObject } from './outcome.ts'

/** The errors of the language, and those that MongoDB's driver makes from replies that are not errors of the protocol. */
const failureName = /^(Type|Reference|Syntax|Mongo\w*)Error$/
/** A shorter start of a server's message could occur in any text. */
const minMessageLength = 8

/** Whether the copy of a result says that the call was turned down: an error, a 4xx response, or an object such as `{ ok: false }`. */
export function isRejection(result: Json | undefined): boolean {
  if (!isJsonObject(result)) return false
  const { status, body, ok, success, error, errorCode } = result
  if (typeof status === 'number' && status >= 400) return status < 500
  return errorOf(result) !== undefined || ok === false || success === false || Boolean(error ?? errorCode) || isRejection(body)
}

/** Whether a result or an error is an HTTP response with at least this status, or holds one. */
export function hasStatus(value: unknown, minStatus: number): boolean {
  const { status, statusCode, response } = Object(value) as { status?: unknown; statusCode?: unknown; response?: { status?: unknown } }
  return [status, statusCode, response?.status].some((code) => typeof code === 'number' && code >= minStatus && code < 600)
}

/**
 * Whether a call has failed in a way that the application did not intend: with a 5xx status, an error of the language, or an error that a
 * server has sent and that nothing has handled.
 * @param copy the value as the outcome has it
 */
export function isFailure(value: unknown, copy: Json | undefined, serverErrors: readonly string[]): boolean {
  if (hasStatus(value, 500) || value instanceof InjectedFault) return true
  if (!isRejection(copy)) return false
  if (errorOf(copy) !== undefined && failureName.test(String(Object(value).name))) return true
  // Libraries wrap the error of a server, and quote its message in different ways.
  const text = errorOf(copy) === undefined ? JSON.stringify(copy) : inspect(value, { depth: 6 })
  const starts = serverErrors.map((message) => message.split(/["'`\n]/)[0] as string)
  return starts.some((start) => start.length >= minMessageLength && text.includes(start))
}
