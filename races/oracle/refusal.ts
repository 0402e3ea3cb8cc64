/** Tells a call that the application turns down on purpose from one that fails. */
import { inspect } from 'node:util'
import { isPromise } from 'node:util/types'
import { badOption } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { isRefusalValue } from '../../core/refusal.ts'
import type { AnyRaceOptions } from '../options.ts'
import { InjectedFault } from '../scheduler/faults.ts'
import { errorOf, isJsonObject, type RaceOutcome } from './outcome.ts'

/** The shortest prefix of a server's error message that is searched for. A shorter one could occur in any text. */
const minMessageLength = 8
/** The HTTP statuses that mean "busy, try again": Conflict, Locked and Too Many Requests. */
const conflictStatuses: readonly unknown[] = [409, 423, 429]

/** Whether the copy of a result says that the call was turned down: an error, a 4xx response, or an object such as `{ ok: false }`. */
export function isRejection(result: Json | undefined): boolean {
  return errorOf(result) !== undefined || isRefusalValue(result)
}

/** Whether the copy of a result says only that the call was received, as `{ status: 200, body: 'ok' }` does. */
export function isAcknowledgement(result: Json): boolean {
  if (isJsonObject(result)) return Object.values(result).every(isAcknowledgement)
  return result === null || /^(|true|20[0-4]|ok|success|done|accepted|received|queued|created)$/i.test(String(result))
}

/** Whether a result or an error is an HTTP response with at least this status, or holds one. */
export function hasStatus(value: unknown, minStatus: number): boolean {
  return listStatuses(value).some((code) => code >= minStatus)
}

/** Lists the calls that answer with a 5xx status, unless some call does so in a serial outcome too. */
export function listNewServerErrors(results: Readonly<Record<string, unknown>>, serial: readonly RaceOutcome[]): string[] {
  const failed = Object.keys(results).filter((name) => hasStatus(results[name], 500))
  const isUsual = failed.length > 0 && serial.some((other) => Object.values(other.results).some((result) => hasStatus(result, 500)))
  return isUsual ? [] : failed
}

/** Lists the HTTP statuses of a value, its own first. The errors of HTTP clients have one in `response`, and those of Boom in `output`. */
export function listStatuses(value: unknown): number[] {
  const { response, output } = Object(value)
  return [value, response, output]
    .map(Object)
    .flatMap(({ status, statusCode, httpStatus }) => [status, statusCode, httpStatus])
    .filter((code) => typeof code === 'number' && code >= 100 && code < 600)
}

/**
 * Whether a return value or an error means "busy, try again", by its status or by the user's mark.
 * @throws UserError `bad-option` if the mark is asynchronous
 */
export function isConflict(value: unknown, options: AnyRaceOptions): boolean {
  if (value instanceof InjectedFault) return false
  return conflictStatuses.includes(listStatuses(value)[0] ?? value) || isMarkedConflict(value, options)
}

/** Like `isConflict`, by the user's mark alone. */
export function isMarkedConflict(value: unknown, { results }: Pick<AnyRaceOptions, 'results'>): boolean {
  const mark = results?.conflict
  if (mark === undefined) return false
  if (Object.is(mark, Error) || mark.prototype instanceof Error || /^class\b/.test(String(mark))) return value instanceof mark
  try {
    const verdict = (mark as (result: unknown) => unknown)(value)
    if (!isPromise(verdict)) return Boolean(verdict)
    verdict.catch(() => {})
  } catch (error) {
    // A predicate that was written for errors also gets results such as `undefined`.
    if (Object(error).name === 'TypeError') return false
    throw error
  }
  throw badOption('checkRaces: results.conflict must be synchronous; read the body of a response in the call, and return it')
}

/** Whether a result is a 5xx response or an error of the language, which no application means as a refusal. */
export function isDefect(value: unknown): boolean {
  return hasStatus(value, 500) || value instanceof InjectedFault || isLanguageError(value)
}

export function isLanguageError(value: unknown): boolean {
  return /^(Type|Reference|Syntax)Error$/.test(String(Object(value).name))
}

/**
 * Whether a call has failed in a way that the application did not intend: with a 5xx status, an error of the language, or an error that a
 * server has sent and that nothing has handled.
 * @param copy the value as the outcome has it
 */
export function isFailure(value: unknown, copy: Json | undefined, serverErrors: readonly string[]): boolean {
  if (isDefect(value)) return true
  if (!isRejection(copy)) return false
  // MongoDB's driver also makes errors from replies that are not errors of the protocol.
  if (errorOf(copy) !== undefined && /^Mongo\w*Error$/.test(String(Object(value).name))) return true
  // Libraries wrap the error of a server, and quote its message in different ways.
  const text = errorOf(copy) === undefined ? JSON.stringify(copy) : inspect(value, { depth: 6 })
  const starts = serverErrors.map((message) => message.split(/["'`\n]/)[0] as string)
  return starts.some((start) => start.length >= minMessageLength && text.includes(start))
}
