/**
 * Histories in Jepsen's format: the invocations and completions that the clients of a system observed. Each operation is invoked by a
 * process and completes at most once. An operation that ends in `info` may take effect at any time after its invocation, or never.
 */
import { HistoryError } from '../core/history-error.ts'
import { showValue, type Value } from '../core/value.ts'
import { classifyField, isFailure } from './outcome-fields.ts'

/** The outcome of an operation: `ok` if it took effect, `fail` if it did not, `info` if that is indeterminate. */
export type Completion = 'ok' | 'fail' | 'info'

/** The invocation or the completion of an operation. */
export interface HistoryEvent<V = unknown> {
  /** Position in the history, from 0. */
  readonly index: number
  /** Pairs a completion with its invocation. A process has one open operation at a time, and invokes nothing more after an `info`. */
  readonly process: number | string
  /**
   * The process that identifies the client that made an invocation. It defaults to `process`. A client needs further processes for calls
   * that overlap or that follow an `info`, and this field gives those calls its session and its locks.
   */
  readonly clientProcess?: number | string
  readonly type: 'invoke' | Completion
  /** The name of the operation, such as `read`, `write` or `cas`. */
  readonly f: string
  /** The argument in an invocation; the result in a completion. */
  readonly value: V
  /** Identifies the object, if the history covers several independent objects. */
  readonly key?: Value
  /** The time of the event, in nanoseconds since the start of the run. */
  readonly time?: number
  /**
   * Whether a completion reports the client's observation of the object. If absent, the history's `Reading` decides. With `ok`, true means
   * that the value is a real result even if it is null or equals the argument. With `fail`, false means that the request never reached the
   * object.
   */
  readonly observed?: boolean
  /**
   * Marks the invocation of a read that was made after the system had time to converge, like Jepsen's `:final? true`. Once any read has this
   * field, even with the value false, only the reads for which it is true are final.
   */
  readonly final?: boolean
  /** The name and message of the error that ended a call in `fail` or `info`. It only explains a gap. */
  readonly error?: string
  /** The server that the call was sent to. It only labels the call in timelines. */
  readonly node?: number | string
}

/** The invocations and completions that clients observed, in the order in which they happened. */
export type History<V = unknown> = readonly HistoryEvent<V>[]

/** A history whose events need no `index`. If none has one, they are numbered in order. */
export type EventList<V = unknown> = readonly (Omit<HistoryEvent<V>, 'index'> & { readonly index?: number })[]

/**
 * Numbers the events if none has an index. A partly numbered list is returned as it is, for `operations` to reject.
 * @throws HistoryError `history-events` if an event is not an object
 */
export function numberEvents<V>(events: EventList<V>): History<V> {
  return hasIndexes(events) ? (events as History<V>) : events.map((event, index) => ({ ...event, index }))
}

/**
 * Whether any event has an index.
 * @throws HistoryError `history-events` if an event is not an object
 */
function hasIndexes(events: EventList): boolean {
  let found = false
  for (let i = 0; i < events.length; i++) {
    const event = events[i]
    if (typeof event !== 'object' || event === null)
      throw new HistoryError('history-events', `event ${i} is not an object; expected { process, type, f, value }`, i)
    found ||= event.index !== undefined
  }
  return found
}

/** An invocation and its completion, which is `null` if the history contains none. */
export interface HistoryOperation<V = unknown> {
  readonly invocation: HistoryEvent<V>
  readonly completion: HistoryEvent<V> | null
}

/**
 * Pairs invocations with their completions, in invocation order. A process has at most one pending operation.
 * @throws HistoryError `history-events`, with the event's index, if a completion has no pending invocation, a process invokes while its
 * previous operation is pending, or the indexes do not increase
 */
export function operations<V>(history: History<V>): HistoryOperation<V>[] {
  const pairing = new EventPairing<V>()
  for (const event of history) {
    pairing.requireNextIndex(event.index)
    validateEvent(event)
    pairing.add(event)
  }
  return pairing.pairs
}

/** Receives the events of a history while they are paired. */
export interface PairingListener {
  addInvocation(invocation: HistoryEvent): void
  addCompletion(invocation: HistoryEvent, completion: HistoryEvent): void
}

/**
 * Numbers, validates and pairs events in one pass. The pairs hold copies of one shape, so the code that reads them is fast however the
 * events were built. `otherFields` has the names of the fields that were not copied, because they have no meaning in a history.
 * @throws HistoryError as `numberEvents` and `operations` do
 */
export function pairEvents(
  events: EventList,
  listener: PairingListener,
): { readonly pairs: readonly HistoryOperation[]; readonly otherFields: ReadonlySet<string> } {
  const isNumbered = hasIndexes(events)
  const pairing = new EventPairing()
  const otherFields = new Set<string>()
  for (let position = 0; position < events.length; position++) {
    const given = events[position] as HistoryEvent
    const index = isNumbered ? given.index : position
    pairing.requireNextIndex(index)
    validateEvent(given, index, otherFields)
    const event = copyEvent(given, index)
    const invocation = pairing.add(event)
    if (event === invocation) listener.addInvocation(event)
    else listener.addCompletion(invocation, event)
  }
  return { pairs: pairing.pairs, otherFields }
}

function copyEvent(
  { process, clientProcess, type, f, value, key, time, observed, final, error, node }: HistoryEvent,
  index: number,
): HistoryEvent {
  const copy: Record<keyof HistoryEvent, unknown> = {
    index,
    process,
    clientProcess,
    type,
    f,
    value,
    key,
    time,
    observed,
    final,
    error,
    node,
  }
  return copy as HistoryEvent
}

/** The operations of a history whose events arrive in order. Its methods throw the errors of `operations`. */
class EventPairing<V> {
  readonly pairs: HistoryOperation<V>[] = []
  /** The latest operation of each process. */
  readonly #latest = new Map<number | string, { readonly invocation: HistoryEvent<V>; completion: HistoryEvent<V> | null }>()
  #lastIndex = -1

  requireNextIndex(index: number | undefined): void {
    const last = this.#lastIndex
    if (index === undefined)
      throw new HistoryError(
        'history-events',
        `${last < 0 ? 'the first event' : `the event after event ${last}`} has no index; ` +
          'number the events, as in events.map((event, index) => ({ ...event, index }))',
      )
    if (!(index > last))
      throw eventError(index, 'its index is not greater than the previous one; number the events in increasing order from 0')
    this.#lastIndex = index
  }

  /** Adds an event, and returns the invocation of its operation. */
  add(event: HistoryEvent<V>): HistoryEvent<V> {
    const { index, process, f } = event
    const latest = this.#latest.get(process)
    if (event.type !== 'invoke') {
      if (latest === undefined || latest.completion !== null)
        throw eventError(index, `process ${process} completes ${f}, which it did not invoke`)
      latest.completion = event
      return latest.invocation
    }
    // After `info` the process stays occupied: the operation may still take effect.
    if (latest !== undefined && (latest.completion === null || latest.completion.type === 'info'))
      throw eventError(index, `process ${process} invokes ${f} while its ${latest.invocation.f} is still pending`)
    const operation = { invocation: event, completion: null }
    this.#latest.set(process, operation)
    this.pairs.push(operation)
    return event
  }
}

/**
 * Validates an event that was built in code as strictly as one read from a file.
 * @param index the number by which errors name the event
 * @param otherFields receives the names of the fields that have no meaning in a history
 * @throws HistoryError `history-events` if the type is unknown, the result is in a field other than `value`, or an `ok` event has a field
 * that reports a failure
 */
export function validateEvent(event: HistoryEvent, index: number = event.index, otherFields?: Set<string>): void {
  const { type, value } = event
  if (type !== 'invoke' && type !== 'ok' && type !== 'fail' && type !== 'info')
    throw eventError(index, `its type is ${JSON.stringify(type)}; expected invoke, ok, fail or info`)
  const other = value === undefined ? Object.keys(event).find(isResultField) : undefined
  if (other !== undefined) throw eventError(index, `it has the field ${JSON.stringify(other)} but no value; rename the field to value`)
  for (const name in event) {
    if (isEventField(name) || (name === 'error' && type !== 'ok')) continue
    otherFields?.add(name)
    if (type !== 'ok') continue
    const field = (event as unknown as Record<string, Value | undefined>)[name] ?? null
    const signal = classifyField(name, field)
    if (signal !== null && isFailure(signal)) throw eventError(index, describeFailedOk(name, field))
  }
}

export function isEventField(name: string): boolean {
  // This runs for every field of every event, and a switch is several times as fast as a set.
  switch (name) {
    case 'index':
    case 'process':
    case 'type':
    case 'f':
    case 'value':
    case 'key':
    case 'time':
    case 'clientProcess':
    case 'observed':
    case 'final':
    case 'node':
      return true
    default:
      return false
  }
}

export function describeFailedOk(name: string, value: Value): string {
  const remedy = 'use the type fail if the operation certainly had no effect, otherwise info'
  return `the type is ok, but the field ${JSON.stringify(name)} (${showValue(value, 40)}) reports a failure; ${remedy}`
}

function isResultField(name: string): boolean {
  return !isEventField(name) && /^(result|output|returned?|response|ret|val)$/.test(name)
}

function eventError(index: number, problem: string): HistoryError {
  return new HistoryError('history-events', `event ${index}: ${problem}`)
}
