/**
 * Records the calls of concurrent clients as a history. Each call gets an invocation and a completion event with timestamps. A call with an
 * unknown outcome, such as a timeout, completes with `info`: it may have taken effect, may do so later, or never.
 */

import { badArgument, thrownText } from '../../core/errors.ts'
import { HistoryError } from '../../core/history-error.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { redact } from '../../core/redact.ts'
import type { Completion, History, HistoryEvent, Value } from '../../properties/index.ts'
import { classifyText } from '../../properties/outcome-fields.ts'
import { attachRecording, type FaultEvent } from '../../properties/recording.ts'
import type { Caller } from '../formats/process-lanes.ts'
import type { WrittenFormat } from '../formats/write.ts'
import { ProcessNames } from '../reading/process-names.ts'
import { ClientProcesses } from './client-processes.ts'
import { copyResult, plainCopy } from './plain-copy.ts'
import { startClock } from './recorder-clock.ts'
import { saveHistory } from './save-history.ts'
import { resolveTimeout, runOperation, TimeoutError } from './timeouts.ts'

/** The failed call that is passed to the `errors` option. */
export interface RecordedCall {
  readonly f: string
  readonly input: Value
  readonly key?: Value
}

/** The options of `recorder`. */
export interface RecorderOptions {
  /** Returns monotonic nanoseconds since any origin. Defaults to the monotonic clock of the process. */
  readonly clock?: () => number
  /** The timeout of each call, in milliseconds. By default there is none. */
  readonly timeMs?: number
  /** An alias of `timeMs`. */
  readonly timeoutMs?: number
  /**
   * Classifies an error: `fail` if the operation certainly had no effect, otherwise `info`. The default, `info`, is always safe, since a
   * connection may break after the request was sent. If a custom specification defines refusals of the operation, it checks a `fail` as one,
   * unless the error is about the connection, a timeout or a mistake such as an undefined function. Return `unsent` for any other failure
   * that says nothing about the object.
   */
  readonly errors?: (error: unknown, call: RecordedCall) => 'fail' | 'unsent' | 'info'
}

/** The settings of one recorded call. */
export interface CallOptions<T> {
  /** The object that the operation applies to, if the history has several. */
  readonly key?: Value
  /** The name of the server that the call is sent to, which timelines show. */
  readonly node?: string
  /** Marks a read that is made after the system has settled. `eventual` and `no-lost-writes` then check only the marked reads. */
  readonly final?: boolean
  /** Maps the result to the plain data that is recorded. By default the result itself is recorded. */
  readonly result?: (result: T) => unknown
  /** Overrides the recorder's timeout, in milliseconds. */
  readonly timeMs?: number
  /** An alias of `timeMs`. */
  readonly timeoutMs?: number
}

/** One client of the system under test. */
export interface RecordingClient {
  /**
   * Runs and records an operation, and resolves or rejects as `run` does. The call follows every call of this client that finished
   * before it began. Calls that overlap, as in `Promise.all`, are unordered.
   * @param input plain data; `undefined` is recorded as null
   * @throws TimeoutError if the timeout expires; a later result is ignored
   * @throws HistoryError `not-plain-data` for the input, before `run` is called. A result that is not plain data is recorded as opaque, and
   * fails the check only if the specification compares it
   */
  call<T>(f: string, input: unknown, run: () => T | PromiseLike<T>, options?: CallOptions<T>): Promise<T>
}

/** Collects the calls of its clients in one history. `recorder` creates it. */
export interface Recorder {
  /**
   * Creates a client. It keeps its session and its locks if its calls overlap or end in `info`. Such calls need further processes in
   * the history, whose invocations name the client in `clientProcess`.
   * @param process its ID in the history; the next free number by default
   * @throws RangeError if the ID is already in use
   */
  client(process?: number | string): RecordingClient
  /**
   * Notes that the test has just injected or ended a fault. Timelines show it, and it does not affect the verdict.
   * @param detail plain data, such as the name of a node
   * @example
   * record.fault('kill', 'n1')
   */
  fault(name: string, detail?: unknown): void
  /** The faults so far. */
  readonly faults: readonly FaultEvent[]
  /** The events so far. */
  readonly history: History
  /**
   * Writes the history atomically, creating its directory if needed.
   * @param format by default Jepsen's EDN if the path ends in `.edn`, otherwise Counterpoint's format
   */
  save(path: string, format?: WrittenFormat): void
}

/**
 * Records the calls of any number of concurrent clients.
 *
 * @example
 * const record = recorder({ timeMs: 1000 })
 * const client = record.client()
 * await client.call('write', 1, () => redis.set('x', 1))
 * await client.call('read', null, () => redis.get('x'))
 * verify(record.history, register)
 */
export function recorder(options: RecorderOptions = {}): Recorder {
  validateOptions('recorder', options, { clock: true, timeMs: true, timeoutMs: true, errors: true }, badHistoryOption)
  const defaultTimeoutMs = resolveTimeout('recorder', options)
  const events: HistoryEvent[] = []
  const faults: FaultEvent[] = []
  const { read: clock, findOrigin } = startClock(options.clock)
  const names = new ProcessNames()
  const copyHistory = (): History => attachRecording([...events], { faults: [...faults], findOrigin })
  return {
    client: (process) => {
      if (process !== undefined && names.has(process)) throw badArgument(`process ${process} already exists`, RangeError)
      return clientOf(process === undefined ? names.allocate(undefined) : names.claim(process))
    },
    fault: (name, detail) => void faults.push(createFault(name, detail, events.length, clock())),
    faults,
    get history() {
      return copyHistory()
    },
    save: (path, format) => saveHistory(copyHistory(), path, format),
  }

  function clientOf(first: number | string): RecordingClient {
    const processes = new ClientProcesses(first, names)
    return {
      call: async (f, input, run, callOptions = {}) => {
        validateOptions(
          `call of ${f}`,
          callOptions,
          { key: true, node: true, final: true, result: true, timeMs: true, timeoutMs: true },
          badHistoryOption,
        )
        const timeoutMs = resolveTimeout(`call of ${f}`, callOptions) ?? defaultTimeoutMs
        const call = recordedCall(f, input, callOptions.key)
        const caller = processes.take()
        const { process } = caller
        const { final, node } = callOptions
        push(caller, 'invoke', call, call.input, { ...(final && { final: true }), ...(node !== undefined && { node: String(node) }) })
        const result = await runOperation(run, timeoutMs, f).catch((error: unknown) => {
          const outcome: unknown = classifyError(error, call, options)
          const hasFailed = outcome === 'fail' || outcome === 'unsent'
          const text = describeError(error)
          const isUnsent = hasFailed && (outcome === 'unsent' || isUnrelatedError(text))
          complete(process, hasFailed ? 'fail' : 'info', call, call.input, { error: text, ...(isUnsent && { observed: false }) })
          if (hasFailed || outcome === 'info') throw error
          throw new HistoryError(
            'option',
            `recorder: errors returned ${String(outcome)} for an error of ${f}; expected "fail", "unsent" or "info"`,
          )
        })
        try {
          const { result: resultOf = (value: unknown) => value } = callOptions
          complete(process, 'ok', call, copyResult(resultOf(result), f))
        } catch (error) {
          // The operation ran but its result cannot be recorded, so it is indeterminate regardless of `errors`.
          complete(process, 'info', call, call.input, { error: describeError(error) })
          throw error
        }
        return result
      },
    }

    function complete(process: number | string, type: Completion, call: RecordedCall, value: Value, fields: EventFields = {}): void {
      push({ process }, type, call, value, fields)
      if (type !== 'info') processes.release(process)
    }
  }

  function push(caller: Caller, type: HistoryEvent['type'], { f, input, key }: RecordedCall, value: Value, fields: EventFields): void {
    // A recorded result is never an echo. Only a number that equals its argument could be mistaken for one.
    const looksLikeEcho = type === 'ok' && typeof value === 'number' && value === input
    const optional = { ...(key !== undefined && { key }), ...(looksLikeEcho && { observed: true }), ...fields }
    events.push({ index: events.length, ...caller, type, f, value, ...optional, time: clock() })
  }
}

type EventFields = Pick<HistoryEvent, 'final' | 'observed' | 'error' | 'node'>

/** @throws TypeError if the fault has no name */
export function createFault(name: string, detail: unknown, index: number, time: number): FaultEvent {
  if (typeof name !== 'string' || name === '') throw badArgument("fault: expected a name, as in fault('kill', 'n1')")
  return { index, f: name, value: plainCopy(detail, `the detail of the fault ${name}`), time }
}

/** Returns the name and the first line of the message of an error, without the credentials of any URL, since the text is saved. */
export function describeError(error: unknown): string {
  const text = redact(thrownText(error).split('\n', 1).join()).slice(0, 200)
  return error instanceof Error && !text.startsWith(error.name) ? `${error.name}: ${text}` : text
}

/** Matches the errors that the runtime raises for a mistake in the test's own code, and that of `fetch` for any broken connection. */
const runtimeError = /^ReferenceError|^TypeError: (?:Cannot (?:read|set|destructure) |fetch failed|.* is not (?:a function|iterable))/

/**
 * Matches the errors of a node that cannot reach agreement with the others, whatever the state of the object. A leader or a follower alone
 * is not enough, because the object may be about those.
 */
const replicationError =
  /(?:not?|unknown|lost)[ _]?(?:the |a |known )?(?:leader|primary)|leader[ _]?(?:is )?(?:changed|unknown|not)|is a follower|quorum|majority/i

/** Whether the error is about the connection, the replication or the test, so that it cannot be the object's answer. */
export function isUnrelatedError(text: string): boolean {
  if (runtimeError.test(text) || replicationError.test(text)) return true
  const signal = classifyText(text)
  return signal === 'unavailable' || (signal === 'timeout' && /time|conn/i.test(text))
}

function recordedCall(f: string, input: unknown, key: Value | undefined): RecordedCall {
  return {
    f,
    input: plainCopy(input, `the input of ${f}`),
    ...(key === undefined ? {} : { key: plainCopy(key, `the key of ${f}`) }),
  }
}

function classifyError(error: unknown, call: RecordedCall, { errors }: RecorderOptions): unknown {
  if (error instanceof TimeoutError) return 'info'
  return errors?.(error, call) ?? 'info'
}
