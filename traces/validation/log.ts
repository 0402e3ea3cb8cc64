/**
 * Parses logs of real runs in JSON Lines format: an optional header, then one event per line in execution order. Blank lines and lines
 * starting with # are ignored. Events may be partial; only the fields present are checked against the model.
 */

import { z } from 'zod'
import { type Json, UserError } from '../../checker/index.ts'
import { deepDocumentMessage, findDeepPath } from '../../core/document-depth.ts'
import { thrownText } from '../../core/errors.ts'
import { suggest } from '../../core/names.ts'
import { normalizeText } from '../../io/text-file.ts'
import { migrateConstants } from '../../models/former-constants.ts'

/** A partial observation of one step of a real run. */
export interface LogEvent {
  /** The action's name. If omitted, the event only observes the state. */
  readonly action?: string
  /**
   * A prefix of the arguments, or arguments by name: `each` is the static one and `over` is drawn from the state. Objects may be partial.
   */
  readonly args?: readonly Json[] | { readonly each?: Json; readonly over?: Json }
  /** The process that acted, or null for the environment. */
  readonly process?: number | null
  /** Observed values after the step, keyed by path, such as `server[0].role`. Objects may be partial. */
  readonly state?: Readonly<Record<string, Json>>
  /** The 1-based line number in the log file. */
  readonly line?: number
}

/** The optional first line of a log, which configures its validation. */
export interface LogHeader {
  /** A model name, or the path of a model file relative to the log. */
  readonly model?: string
  readonly constants?: Readonly<Record<string, string | number | boolean>>
  readonly bugs?: readonly string[]
  /** Actions that may occur without being logged. `*` means all actions. */
  readonly hidden?: readonly string[]
  /** The maximum number of consecutive hidden steps. */
  readonly maxHidden?: number
}

/** The events that a real run logged, as `readLog` returns them. */
export interface Log {
  readonly header: LogHeader
  readonly events: readonly LogEvent[]
}

/**
 * Parses a log.
 *
 * @param where The log's name in error messages, usually its file name.
 * @throws UserError `bad-log` with the line number if the log is invalid
 */
export function readLog(text: string, where: string): Log {
  let header: LogHeader | null = null
  const events: LogEvent[] = []
  for (const [i, content] of normalizeText(text).split('\n').entries()) {
    if (/^\s*(#|$)/.test(content)) continue
    const location = `${where}:${i + 1}`
    const data = parseLine(content, location)
    if (!isHeader(data)) events.push({ ...parseWithSchema(eventSchema, data, location, eventKeys), line: i + 1 })
    else if (header === null && events.length === 0) header = parseWithSchema(headerSchema, data, location, Object.keys(headerSchema.shape))
    else throw badLogError(location, 'a header can only be the first line; remove it, or validate each run separately')
  }
  requireEvents(events, where)
  const { model, constants } = header ?? {}
  const migrated = model !== undefined && constants !== undefined && { constants: migrateConstants(model, constants, true) }
  return { header: { ...header, ...migrated }, events }
}

/** @throws UserError `bad-log` if there are no events */
export function requireEvents(events: readonly LogEvent[], where: string): void {
  if (events.length === 0) throw badLogError(where, 'no events; write one per line, such as {"action": "timeout", "args": [0]}')
}

/** @throws UserError `bad-log` if the event has an unknown field */
export function requireFields(event: object, location: string): void {
  const unknown = Object.keys(event).find((key) => key !== 'line' && !eventKeys.includes(key))
  if (unknown !== undefined) throw badLogError(location, unknownText(unknown, eventKeys))
}

function unknownText(key: string, keys: readonly string[]): string {
  return `unknown field "${key}"${suggest(key, keys)} (comments belong in "note")`
}

const json = z.custom<Json>((value) => value !== undefined)

const eventSchema = z
  .strictObject({
    action: z.string().exactOptional(),
    args: z.union([z.array(json), z.strictObject({ each: json.exactOptional(), over: json.exactOptional() })]).exactOptional(),
    process: z.int().nullable().exactOptional(),
    state: z.record(z.string(), json).exactOptional(),
    time: json.exactOptional(),
    note: json.exactOptional(),
  })
  .transform(({ time: _, note: __, ...event }): LogEvent => event)

const eventKeys = ['action', 'args', 'process', 'state', 'time', 'note']

const headerSchema = z.strictObject({
  model: z.string().exactOptional(),
  constants: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).exactOptional(),
  bugs: z.array(z.string()).exactOptional(),
  hidden: z.array(z.string()).exactOptional(),
  maxHidden: z.int().nonnegative().exactOptional(),
})

function isHeader(data: object): boolean {
  return (
    !Object.hasOwn(data, 'action') &&
    !Object.hasOwn(data, 'state') &&
    Object.keys(headerSchema.shape).some((key) => Object.hasOwn(data, key))
  )
}

function parseLine(content: string, location: string): object {
  if (/^\s*\[\s*(?:\{|$)/.test(content))
    throw badLogError(location, 'found a JSON array; write one event per line, without enclosing brackets or separating commas')
  let data: unknown
  try {
    data = JSON.parse(content)
  } catch (error) {
    const why = thrownText(error).replace(/\s+/g, ' ')
    throw badLogError(location, `not valid JSON (${why}); if the log is truncated here, remove the line`)
  }
  if (findDeepPath(data) !== null) throw badLogError(location, `${deepDocumentMessage}; flatten the value`)
  if (typeof data === 'object' && data !== null && !Array.isArray(data)) return data
  throw badLogError(location, 'not an event; write an object such as {"action": "timeout", "args": [0]}')
}

/**
 * Validates `data` against `schema`.
 * @param keys the valid keys, for the error about an unknown one. Passing `eventKeys` also rejects an event with no action and no state.
 * @throws UserError `bad-log` at `location`, for the first problem
 */
function parseWithSchema<T>(schema: z.ZodType<T>, data: object, location: string, keys: readonly string[]): T {
  const result = schema.safeParse(data)
  if (result.success) {
    if (keys === eventKeys && !Object.hasOwn(data, 'action') && !Object.hasOwn(data, 'state'))
      throw badLogError(location, 'empty event; give it an "action", a "state" or both')
    return result.data
  }
  const [issue] = result.error.issues
  if (issue?.code === 'unrecognized_keys' && issue.path.length === 0) {
    const [key = ''] = issue.keys
    throw badLogError(location, unknownText(key, keys))
  }
  if (issue?.path[0] === 'args')
    throw badLogError(location, 'args: expected a list, as in a trace, or an object with "each", "over" or both')
  const at = issue?.path.map(String).join('.') ?? ''
  throw badLogError(
    location,
    `${at === '' ? '' : `${at}: `}${issue?.message.replace(/^Invalid input: /, '').replace(/\s+/g, ' ') ?? 'invalid value'}`,
  )
}

function badLogError(location: string, what: string): UserError {
  return new UserError('bad-log', `${location}: ${what}`)
}
