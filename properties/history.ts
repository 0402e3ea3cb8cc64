/**
 * A history as data: what the clients of a system saw, in the shape that Jepsen records. Each operation is invoked by a
 * process and completes at most once; one that ends in `info` may have happened, may happen later, or never.
 */
import { HistoryError } from '../core/history-error.ts'
import { showValue, type Value } from '../core/value.ts'
import { classifyField, isFailure } from './outcome-fields.ts'

/** The end of an operation: it happened, it did not, or nobody knows. */
export type Completion = 'ok' | 'fail' | 'info'

export interface HistoryEvent<V = unknown> {
  /** Position in the history, from 0. */
  readonly index: number
  /** The client. A process whose operation ended in `info` invokes nothing more. */
  readonly process: number | string
  readonly type: 'invoke' | Completion
  /** What was done, such as `read`, `write` or `cas`. */
  readonly f: string
  /** The argument, or the result once it is known. */
  readonly value: V
  /** The object that it is about, in histories of several independent ones. */
  readonly key?: Value
  /** Nanoseconds since the start of the run. */
  readonly time?: number
  /**
   * Whether a completion reports what the client observed of the object; if absent, the reading of the history decides. With `ok`, true
   * means that the value is a real result even if it is null or equals the argument. With `fail`, false means that the request never
   * reached the object.
   */
  readonly observed?: boolean
}

export type History<V = unknown> = readonly HistoryEvent<V>[]

/** An invocation with its completion; `null` while it is open, and forever after a crash. */
export interface HistoryOperation<V = unknown> {
  readonly invocation: HistoryEvent<V>
  readonly completion: HistoryEvent<V> | null
}

/**
 * Pairs invocations with their completions, in the order of invocation. A process has at most one open operation.
 * @throws HistoryError `history-events` for a completion without an invocation or after another, and for an invocation while
 * another is open, and for indexes that do not rise; names the event's index
 */
export function operations<V>(history: History<V>): HistoryOperation<V>[] {
  const found: { invocation: HistoryEvent<V>; completion: HistoryEvent<V> | null }[] = []
  const open = new Map<number | string, { invocation: HistoryEvent<V>; completion: HistoryEvent<V> | null }>()
  let last = -1
  for (const event of history) {
    if (!(event.index > last)) throw misplaced(event, `its index does not increase; number the events of a history from 0`)
    last = event.index
    requireEvent(event)
    const pending = open.get(event.process)
    if (event.type === 'invoke') {
      if (pending !== undefined)
        throw misplaced(event, `process ${event.process} invokes ${event.f} while its ${pending.invocation.f} is open`)
      const operation = { invocation: event, completion: null }
      open.set(event.process, operation)
      found.push(operation)
      continue
    }
    if (pending === undefined || pending.completion !== null)
      throw misplaced(event, `process ${event.process} completes ${event.f}, which it did not invoke`)
    pending.completion = event
    // After `info` the process stays occupied: the operation may still take effect.
    if (event.type !== 'info') open.delete(event.process)
  }
  return found
}

/**
 * Events that a program has made itself are read as strictly as those of files.
 * @throws HistoryError `history-events` for an unknown type, a result under another name, and an `ok` with a field that reports a failure
 */
export function requireEvent(event: HistoryEvent): void {
  const { type, value } = event
  if (!types.includes(type))
    throw misplaced(event, `its type is ${JSON.stringify(type)}; expected ${types.slice(0, -1).join(', ')} or info`)
  const other = value === undefined ? Object.keys(event).find((name) => results.test(name)) : undefined
  if (other !== undefined) throw misplaced(event, `it has no value, but ${JSON.stringify(other)}; rename that to value`)
  if (type !== 'ok') return
  for (const name in event) {
    if (isEventField(name)) continue
    const field = (event as unknown as Record<string, Value | undefined>)[name] ?? null
    const signal = classifyField(name, field)
    if (signal !== null && isFailure(signal)) throw misplaced(event, describeFailedOk(name, field))
  }
}

export function isEventField(name: string): boolean {
  return eventFields.has(name)
}

const eventFields: ReadonlySet<string> = new Set(['index', 'process', 'type', 'f', 'value', 'key', 'time', 'observed'])

export function describeFailedOk(name: string, value: Value): string {
  const remedy = 'use the type fail if the operation certainly had no effect, otherwise info'
  return `the type is ok, but the field ${JSON.stringify(name)} (${showValue(value, 40)}) reports a failure; ${remedy}`
}

const types = ['invoke', 'ok', 'fail', 'info']
const results = /^(result|output|returned?|response|ret|val)$/

function misplaced({ index }: HistoryEvent, what: string): HistoryError {
  return new HistoryError('history-events', `event ${index}: ${what}`)
}
