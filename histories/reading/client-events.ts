/**
 * Validates raw events and converts them to history events. It checks fields and types, renumbers indexes, converts times and pairs each
 * completion with its invocation, so that later stages can assume a well-formed history.
 */
import { equal, isList, showValue } from '../../core/value.ts'
import type { Completion, HistoryError, HistoryEvent, Value } from '../../properties/index.ts'
import { type CallSummary, mayBeAnswer } from '../../properties/review/calls.ts'
import { formatMapOption } from '../formats/field-map.ts'
import type { Field } from '../formats/field-names.ts'
import type { EventSource, RawEvent } from '../formats/raw-event.ts'
import { missingKeyRemedy } from '../formats/read-notes.ts'
import { quoted, type TextSource } from '../formats/syntax/text-source.ts'
import { type HistoryClock, parseTimestamp } from '../formats/time-unit.ts'
import { withStepNames } from '../formats/write.ts'
import type { CompletionOutcomes, InterpretedCompletion } from './completion-outcomes.ts'
import { EventOrder } from './event-order.ts'
import { isNemesis, isTuple } from './independent.ts'
import { MissingValues } from './missing-values.ts'
import type { HistoryRepairs } from './repairs.ts'

type Mutable<T> = { -readonly [K in keyof T]: T[K] }
type EventType = HistoryEvent['type']

/** The state of a process and its most recent call. */
interface ClientState {
  state: 'open' | 'closed' | 'crashed'
  f: string
  key: Value | undefined
  input: Value
  /** The line numbers of the call and of its completion. */
  line: number
  endLine: number
  time: number
}

/** The number of clients above which idle ones are evicted, to bound memory. */
const evictionThreshold = 1 << 16

/** The most distinct errors that are counted, to bound memory. */
const maxErrors = 1000

export interface ClientEventOptions {
  /** Whether values are `[key value]` tuples. */
  readonly tuples: boolean
  /** Whether Counterpoint saved the file, so that a process that invokes operations is a client whatever its name. */
  readonly isSaved: boolean
  /** Whether the writer turned the step names of transactions into keywords, which is undone. */
  readonly hasKeywordSteps: boolean
  /** Whether operations with and without a key may be mixed. */
  readonly allowsMixedKeys: boolean
  /** Whether `--map` could read a field under another name. */
  readonly canMap: boolean
  readonly clock: HistoryClock
  /** The nanoseconds that are added to every time, to align a merged file with the others. */
  readonly offsetNs: number
  /** Whether a process that continues after an `info` gets a new ID. Otherwise that is an error. */
  readonly renumber: boolean
  /** Whether each event gets its `source`. */
  readonly keepsSources: boolean
  readonly mended: HistoryRepairs
  readonly outcomes: CompletionOutcomes
}

export class ClientEvents {
  /** Non-client events, such as those of the nemesis. Each has the index of the next client event. */
  readonly annotations: HistoryEvent[] = []
  readonly order: EventOrder
  readonly missing: MissingValues
  /** The first time as the file gives it. */
  firstTime: number | bigint | undefined
  readonly #source: TextSource
  readonly #options: ClientEventOptions
  readonly #clients = new Map<number | string, ClientState>()
  /** The current ID of each process that continued after an `info`, by its ID in the file. */
  readonly #renumbered = new Map<number | string, { readonly process: string; readonly times: number }>()
  /** Interned operation names, so that events do not retain the large strings that they were sliced from. */
  readonly #names = new Map<string, string>()
  readonly #errors = new Map<string, { readonly f: string; readonly error: string; count: number }>()
  #finished = 0
  #answered = 0
  #evictAt = evictionThreshold
  #index = 0
  /** Whether events have a process; undefined before the first event. */
  #hasProcesses: boolean | undefined
  #misnamedKey: Value | undefined
  /** Whether calls have a key; undefined before the first. */
  #hasKeys: boolean | undefined
  /** The current process of events that have none. */
  #implicitProcess = 0

  constructor(source: TextSource, options: ClientEventOptions) {
    this.#source = source
    this.#options = options
    this.order = new EventOrder((raw, message) => this.#sequenceError(raw, message))
    this.missing = new MissingValues((raw, message) => this.#syntaxError(raw, message))
  }

  /**
   * Validates and converts an event. Returns null for an annotation.
   * @throws HistoryError `history-syntax` if it is malformed, `history-events` if it cannot follow the earlier events
   */
  accept(raw: RawEvent): HistoryEvent<Value> | null {
    const time = this.#timeOf(raw)
    if (isNemesis(raw.process) && !this.#options.isSaved) return this.#annotate(raw, 'nemesis', time)
    const type = this.#typeOf(raw)
    const process = this.#currentProcess(this.#processOf(raw, type), type)
    const client = this.#clients.get(process)
    if (type === 'info' && client === undefined && (typeof process === 'string' || process < 0)) return this.#annotate(raw, process, time)
    if (type === 'invoke' || type === 'ok') this.#requireName(raw, 'value')
    if (raw.misnamed?.key !== undefined) this.#requireKey(raw, raw.misnamed.key.value)
    const event = type === 'invoke' ? this.#acceptInvocation(raw, process, client) : this.#acceptCompletion(raw, type, process, client)
    if (this.#options.hasKeywordSteps && event.f === 'txn') event.value = withStepNames(event.value, '')
    if (raw.node !== undefined) event.node = raw.node
    if (time !== undefined) {
      const clock = this.#clients.get(process) as ClientState
      if (time < clock.time)
        throw this.#sequenceError(raw, `the time of process ${process} decreases by ${clock.time - time} ns; sort its events by time`)
      clock.time = time
      event.time = time
    }
    this.order.add(raw, time)
    return this.#options.keepsSources ? Object.assign(event, { source: this.#locate(raw) }) : event
  }

  #locate({ line, column, time = null, source }: RawEvent): EventSource {
    return { file: this.#source.file, line, column, time: time === null ? undefined : String(time), hasUnit: false, ...source }
  }

  #acceptInvocation(raw: RawEvent, process: number | string, client: ClientState | undefined): Mutable<HistoryEvent<Value>> {
    const { line } = raw
    const f = this.#operationName(raw)
    if (client !== undefined && client.state !== 'closed') throw this.#busyProcessError(raw, f, process, client)
    let key = raw.key
    let value = raw.value ?? null
    if (this.#options.tuples) {
      if (!isTuple(value))
        throw this.#tupleError(raw, `the value ${showValue(value, 40)}, expected a tuple [key value] as in earlier events`)
      key = value[0]
      value = value[1]
    }
    this.#hasKeys ??= key !== undefined
    if (this.#hasKeys !== (key !== undefined) && !this.#options.allowsMixedKeys)
      throw this.#syntaxError(raw, `found ${describeInconsistentField(!this.#hasKeys, 'key')}; ${missingKeyRemedy}`)
    if (client === undefined) {
      this.#clients.set(process, { state: 'open', f, key, input: value, line, endLine: 0, time: Number.NEGATIVE_INFINITY })
      if (this.#clients.size > this.#evictAt) this.#evictIdleClients()
    } else {
      client.state = 'open'
      client.f = f
      client.key = key
      client.input = value
      client.line = line
    }
    this.missing.addCall(process, f, raw)
    this.#options.outcomes.noteInvocation(f, value)
    const event: Mutable<HistoryEvent<Value>> = { index: this.#index++, process, type: 'invoke', f, value }
    const clientProcess = raw.clientProcess ?? (this.#implicitProcess > 0 ? 0 : undefined)
    if (clientProcess !== undefined) event.clientProcess = this.#parseProcess(raw, clientProcess, 'client process')
    if (raw.final === true) event.final = true
    if (key !== undefined) event.key = key
    return event
  }

  #acceptCompletion(
    raw: RawEvent,
    type: Completion,
    process: number | string,
    client: ClientState | undefined,
  ): Mutable<HistoryEvent<Value>> {
    if (client === undefined || client.state !== 'open') throw this.#unmatchedCompletionError(raw, type, process, client)
    const f = raw.f ?? client.f
    if (f !== client.f)
      throw this.#sequenceError(
        raw,
        `process ${process} completes ${name(f)} with ${type}, but its open operation is ${client.f} (line ${client.line}); a completion must have the same f as its invocation`,
      )
    let value = raw.value ?? null
    const { key } = client
    if (this.#options.tuples) {
      if (isTuple(value)) {
        if (!equal(key, value[0]))
          throw this.#tupleError(
            raw,
            `the key ${showValue(value[0], 40)}, expected ${showValue(key, 40)} as in its invocation (line ${client.line})`,
          )
        value = value[1]
      } else if (type === 'ok') {
        throw this.#tupleError(raw, `the value ${showValue(value, 40)}, expected a tuple [key value] as in earlier events`)
      }
    } else if (raw.key !== undefined && raw.key !== key && !equal(raw.key, key ?? null)) {
      throw this.#sequenceError(
        raw,
        `the ${f} of process ${process} returns with key ${showValue(raw.key, 40)}, expected ${key === undefined ? 'none' : showValue(key, 40)} as in its invocation (line ${client.line})`,
      )
    }
    const error = type === 'ok' ? undefined : this.#takeError(raw, client.f)
    this.#finished++
    const outcome: InterpretedCompletion = { type, value, observed: raw.observed }
    this.#options.outcomes.interpret(raw, client.f, client.input, outcome)
    this.missing.addCompletion(process, client.f, raw)
    client.state = outcome.type === 'info' ? 'crashed' : 'closed'
    client.endLine = raw.line
    const event: Mutable<HistoryEvent<Value>> = { index: this.#index++, process, type: outcome.type, f: client.f, value: outcome.value }
    if (key !== undefined) event.key = key
    if (outcome.observed !== undefined) event.observed = outcome.observed
    if (raw.final === true) event.final = true
    if (error !== undefined) event.error = error
    if (mayBeAnswer(event)) this.#answered++
    return event
  }

  /**
   * Counts the error of a completion. The error of a saved file is removed and returned, because the recorder has already applied it to the
   * type. That of any other file remains, to be interpreted.
   */
  #takeError(raw: RawEvent, f: string): string | undefined {
    const value = raw.others?.get('error') ?? null
    if (value === null) return undefined
    const error = typeof value === 'string' ? value.slice(0, 300) : showValue(value, 300)
    const counted = this.#errors.get(`${f} ${error}`)
    if (counted !== undefined) counted.count++
    else if (this.#errors.size < maxErrors) this.#errors.set(`${f} ${error}`, { f, error, count: 1 })
    if (!this.#options.isSaved || typeof value !== 'string') return undefined
    raw.others?.delete('error')
    if (raw.others?.size === 0) raw.others = undefined
    return value
  }

  /** The errors and the numbers of the calls so far. */
  get calls(): Pick<CallSummary, 'errors'> & NonNullable<CallSummary['recorded']> {
    return {
      errors: [...this.#errors.values()],
      finished: this.#finished,
      answered: this.#answered,
      pending: this.#index - 2 * this.#finished,
    }
  }

  #annotate(raw: RawEvent, process: number | string, time: number | undefined): null {
    const f = typeof raw.f === 'string' ? raw.f : ''
    const event: Mutable<HistoryEvent> = { index: this.#index, process, type: 'info', f, value: raw.value ?? null }
    if (time !== undefined) event.time = time
    this.annotations.push(event)
    return null
  }

  /** Returns the operation name of an invocation. Elle's own histories omit `f` for transactions. */
  #operationName(raw: RawEvent): string {
    const { f } = raw
    if (typeof f === 'string' && f !== '') return this.#intern(f)
    if (f === undefined && isTransaction(raw.value)) return 'txn'
    this.#requireName(raw, 'f')
    throw this.#syntaxError(
      raw,
      `found ${f === undefined ? 'an invocation without f' : `the f ${showValue(f, 40)}`}, expected the name of an operation such as read`,
    )
  }

  /** Whether no event has a process. All then belong to one client, which gets a new process after each crash. */
  get isOneClient(): boolean {
    return this.#hasProcesses === false
  }

  #intern(f: string): string {
    const known = this.#names.get(f)
    if (known === undefined) this.#names.set(f, f)
    return known ?? f
  }

  #typeOf(raw: RawEvent): EventType {
    const { type } = raw
    switch (type) {
      case 'invoke':
      case 'ok':
      case 'fail':
      case 'info':
        return type
      case undefined:
        this.#requireName(raw, 'type')
        throw this.#syntaxError(raw, 'found an event without a type, expected invoke, ok, fail or info')
      default:
        throw this.#syntaxError(raw, `found the type ${name(type)}, expected invoke, ok, fail or info`)
    }
  }

  #processOf(raw: RawEvent, type: EventType): number | string {
    this.#requireName(raw, 'process')
    const process = raw.process ?? undefined
    this.#hasProcesses ??= process !== undefined
    if (this.#hasProcesses !== (process !== undefined))
      throw this.#syntaxError(raw, `found ${describeInconsistentField(!this.#hasProcesses, 'process')}; add a process to every event`)
    return process === undefined ? this.#assignImplicitProcess(raw, type) : this.#parseProcess(raw, process, 'process')
  }

  #parseProcess(raw: RawEvent, process: Value, field: string): number | string {
    if (typeof process === 'string' && process !== '') return process
    if (typeof process === 'number' && Number.isInteger(process)) return process
    if (typeof process === 'bigint') return process.toString()
    throw this.#syntaxError(raw, `found the ${field} ${showValue(process, 40)}, expected an integer or a name`)
  }

  /** Returns the process for an event without one. Calls and completions must then alternate. */
  #assignImplicitProcess(raw: RawEvent, type: EventType): number {
    if (type !== 'invoke') return this.#implicitProcess
    const client = this.#clients.get(this.#implicitProcess)
    if (client?.state === 'open')
      throw this.#syntaxError(
        raw,
        `found an event without a process, invoked while the ${client.f} of line ${client.line} is open; add a process to every event`,
      )
    return client?.state === 'crashed' ? ++this.#implicitProcess : this.#implicitProcess
  }

  /** Returns the current ID of a process, renumbering it if needed: `3'2` is process 3 after its first `info`. */
  #currentProcess(named: number | string, type: EventType): number | string {
    const { process, times } = this.#renumbered.get(named) ?? { process: named, times: 1 }
    if (!this.#options.renumber || type !== 'invoke' || this.#clients.get(process)?.state !== 'crashed') return process
    const next = `${named}'${times + 1}`
    this.#renumbered.set(named, { process: next, times: times + 1 })
    this.#options.mended.renumbered++
    return next
  }

  #timeOf(raw: RawEvent): number | undefined {
    const time = raw.time ?? undefined
    if (time === undefined) return undefined
    const moment = parseTimestamp(time)
    this.firstTime ??= moment ?? undefined
    const read = moment === null ? null : this.#options.clock.read(moment, typeof time === 'string' && time.includes(':'))
    if (read !== null) return read + this.#options.offsetNs
    const expected =
      moment === null ? 'nanoseconds as a number, or a date such as 2026-12-01T10:00:00.123456Z' : 'the same format as in earlier events'
    throw this.#syntaxError(raw, `found the time ${showValue(time, 40)}, expected ${expected}; correct it`)
  }

  /**
   * Checks that a missing field is not merely misnamed.
   * @throws HistoryError if the event has the field only under a synonym or a typo
   */
  #requireName(raw: RawEvent, field: Field): void {
    const name = raw.misnamed?.[field]?.name
    if (name === undefined || raw[field] !== undefined) return
    const mapping = this.#options.canMap ? `, or add ${formatMapOption({ [field]: name })}` : ''
    throw this.#syntaxError(raw, `found the field ${quoted(name)}, but no ${field}; rename it to ${field}${mapping}`)
  }

  /** Rejects a field such as `k` once it has two values, because it then probably names the object. */
  #requireKey(raw: RawEvent, misnamed: Value): void {
    this.#misnamedKey ??= misnamed
    if (!this.#options.tuples && !equal(this.#misnamedKey, misnamed)) this.#requireName(raw, 'key')
  }

  /** Evicts idle clients. Some histories use a new process for every operation. */
  #evictIdleClients(): void {
    for (const [process, { state }] of this.#clients) if (state === 'closed') this.#clients.delete(process)
    this.#evictAt = Math.max(evictionThreshold, 2 * this.#clients.size)
  }

  #busyProcessError(raw: RawEvent, f: string, process: number | string, client: ClientState): Error {
    const problem =
      client.state === 'crashed'
        ? `ended in info; give the operation a new process, or add --renumber`
        : `is still open; put its completion before this event, or give this operation another process`
    return this.#sequenceError(raw, `process ${process} invokes ${f}, but its ${client.f} (line ${client.line}) ${problem}`)
  }

  #unmatchedCompletionError(raw: RawEvent, type: EventType, process: number | string, client: ClientState | undefined): Error {
    const what = raw.f === undefined ? `an operation with ${type}` : `${name(raw.f)} with ${type}`
    return this.#sequenceError(
      raw,
      client === undefined
        ? `process ${process} completes ${what}, but there is no matching invocation; add one before it, or remove this event`
        : `process ${process} completes ${what}, but its ${client.f} (line ${client.line}) has already completed (line ${client.endLine}); remove one of the two completions`,
    )
  }

  #tupleError(raw: RawEvent, found: string): Error {
    return this.#sequenceError(raw, `found ${found}; if these values are not tuples, add --no-independent`)
  }

  #syntaxError(raw: RawEvent, message: string): HistoryError {
    return this.#source.refuse(raw.line, raw.column, message)
  }

  #sequenceError(raw: RawEvent, message: string): HistoryError {
    return this.#source.refuse(raw.line, raw.column, message, 'history-events')
  }
}

/** Formats the value of an event's field, such as `f` or `type`, for an error message. */
function name(value: Value | undefined): string {
  return typeof value === 'string' ? quoted(value) : showValue(value, 40)
}

function describeInconsistentField(has: boolean, field: Field): string {
  return has ? `an event with a ${field}, but earlier events have none` : `an event without a ${field}, but earlier events have one`
}

function isTransaction(value: Value | undefined): boolean {
  return isList(value) && value.length > 0 && value.every((step) => isList(step))
}
