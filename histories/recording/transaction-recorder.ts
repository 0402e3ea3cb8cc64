/**
 * Records the transactions of concurrent database clients as a Jepsen-style history for the isolation checker. A transaction with an
 * unknown outcome, such as a commit that timed out, completes with `info`: its writes may have taken effect, may do so later, or never. If
 * another transaction observes one of them, its reads are checked too.
 */

import { getOrMake } from '../../core/get-or-make.ts'
import { HistoryError } from '../../core/history-error.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { isList, showValue } from '../../core/value.ts'
import type { Completion, History, HistoryEvent, Value } from '../../properties/index.ts'
import { compilePredicate, type RowPredicate } from '../../properties/isolation/predicates/predicate.ts'
import { parseRows } from '../../properties/isolation/table/rows.ts'
import { attachRecording, type FaultEvent } from '../../properties/recording.ts'
import type { Caller } from '../formats/process-lanes.ts'
import type { WrittenFormat } from '../formats/write.ts'
import { ProcessNames } from '../reading/process-names.ts'
import { ClientProcesses } from './client-processes.ts'
import { plainCopy } from './plain-copy.ts'
import { createFault, describeError, isUnrelatedError } from './recorder.ts'
import { startClock } from './recorder-clock.ts'
import { saveCheckedHistory } from './save-history.ts'
import { resolveTimeout, runOperation, TimeoutError } from './timeouts.ts'

/** The options of `transactionRecorder`. */
export interface TransactionRecorderOptions {
  /** Returns monotonic nanoseconds since any origin. Defaults to the monotonic clock of the process. */
  readonly clock?: () => number
  /** The timeout of each transaction passed to `run`, in milliseconds. By default there is none. */
  readonly timeMs?: number
  /** An alias of `timeMs`. */
  readonly timeoutMs?: number
  /**
   * Returns whether an error proves that the transaction was rolled back, as a serialization failure does. By default no error does, which
   * is always safe, since a connection may break after the commit was sent.
   */
  readonly isAbort?: (error: unknown) => boolean
}

/**
 * A transaction that is being recorded. Values must be plain data; `undefined` is recorded as null. An unknown outcome is final, but later
 * writes are still recorded, because they may take effect.
 * @throws HistoryError from each method: `not-plain-data`, or `history-events` after a commit or an abort
 */
export interface RecordedTransaction {
  /** Records a read of a register's value or a whole list, and returns the value. Null means the initial state. */
  read<T>(key: Value, value: T): T
  /**
   * Records a query by its condition and all rows that it returned, as `[key, value]` pairs or a `Map`.
   * @throws HistoryError `history-operation` if the predicate or the rows are malformed
   * @example
   * t.scan(['field', 'room', ['=', 7]], rows.map(({ id, room }) => [id, { room }]))
   */
  scan(predicate: RowPredicate, rows: Iterable<readonly [key: Value, value: Value]>): void
  /**
   * Records an insert, an update or, with null, a delete. Call this before sending the statement, so that it is recorded even if no response
   * arrives.
   */
  write(key: Value, value: Value): void
  /** Records the addition of an element to the list at `key`. Like `write`, call it before sending the statement. */
  append(key: Value, value: Value): void
  /** Records that the transaction committed. Call it after the database has confirmed the commit. */
  commit(): void
  /** Records that the transaction aborted. Call it only if the transaction certainly had no effect; otherwise call `unknown`. */
  abort(): void
  /** Records that the transaction may or may not have committed, as after a timeout. */
  unknown(): void
  /** Whether no outcome has been recorded yet. */
  readonly isOpen: boolean
}

/** Collects the transactions of concurrent clients in one history. `transactionRecorder` creates it. */
export interface TransactionRecorder {
  /**
   * Begins a transaction. Call this before sending the first statement. In session order, it follows every transaction of its client
   * that committed before it began.
   * @param process the client's ID in the history; by default a new client
   */
  begin(process?: number | string): RecordedTransaction
  /**
   * Runs a transaction, and resolves or rejects as `body` does. Unless `body` records an outcome itself, the transaction is committed if it
   * returns, aborted if it throws an error that `isAbort` accepts, and otherwise unknown.
   * @throws TimeoutError if the timeout expires; the outcome is then unknown
   */
  run<T>(process: number | string, body: (transaction: RecordedTransaction) => T | PromiseLike<T>): Promise<T>
  /** Notes a fault, as `Recorder.fault` does. */
  fault(name: string, detail?: unknown): void
  /** The events so far. */
  readonly history: History<Value>
  /**
   * Writes the history atomically, creating its directory if needed.
   * @param format by default Jepsen's EDN if the path ends in `.edn`, otherwise Counterpoint's format
   */
  save(path: string, format?: WrittenFormat): void
}

/** One step of a transaction: `['r' | 'w' | 'append', key, value]`, or `['rp', predicate, rows]` for a predicate read. */
type RecordedStep = readonly ['r' | 'w' | 'append' | 'rp', Value, Value]

interface TransactionState extends Caller {
  readonly steps: RecordedStep[]
  outcome: Completion | 'open'
  /** The error that the body of `run` threw, as text. */
  error?: string
}

/** An event whose value is computed only when the history is read, since steps are added after the invocation. */
interface DeferredEvent {
  readonly attempt: TransactionState
  readonly type: HistoryEvent['type']
  readonly time: number
}

/**
 * Records the transactions of any number of concurrent clients.
 *
 * @example
 * const record = transactionRecorder({ isAbort: (error) => error instanceof DatabaseError && error.code === '40001' })
 * await record.run('client 1', async (t) => {
 *   await db.query('begin')
 *   const seats = t.read('seats', await db.list('seats'))
 *   t.append('seats', 'client 1')
 *   await db.push('seats', 'client 1')
 *   await db.query('commit')
 * })
 */
export function transactionRecorder(options: TransactionRecorderOptions = {}): TransactionRecorder {
  validateOptions('transactionRecorder', options, { clock: true, timeMs: true, timeoutMs: true, isAbort: true }, badHistoryOption)
  const timeoutMs = resolveTimeout('transactionRecorder', options)
  const { read: clock, findOrigin } = startClock(options.clock)
  const moments: DeferredEvent[] = []
  const faults: FaultEvent[] = []
  const copyHistory = (): History<Value> => attachRecording(moments.map(eventOf), { faults: [...faults], findOrigin })
  const names = new ProcessNames()
  const clients = new Map<string, ClientProcesses>()
  return {
    begin: (process) => begin(process).transaction,
    run: async (process, body) => {
      const { transaction, attempt } = begin(process)
      try {
        const result = await runOperation(() => body(transaction), timeoutMs, 'a transaction')
        if (transaction.isOpen) transaction.commit()
        return result
      } catch (error) {
        attempt.error = describeError(error)
        if (transaction.isOpen) transaction[provesAbort(error, options) ? 'abort' : 'unknown']()
        throw error
      }
    },
    fault: (name, detail) => void faults.push(createFault(name, detail, moments.length, clock())),
    get history() {
      return copyHistory()
    },
    save: (path, format) => saveCheckedHistory(copyHistory(), path, { reading: {}, versions: 'real-time' }, format),
  }

  function begin(client?: number | string): { readonly transaction: RecordedTransaction; readonly attempt: TransactionState } {
    const processes = processesOf(client)
    const attempt: TransactionState = { ...processes.take(), steps: [], outcome: 'open' }
    moments.push({ attempt, type: 'invoke', time: clock() })
    const transaction: RecordedTransaction = {
      read: (key, value) => {
        record('r', key, value)
        return value
      },
      scan: (predicate, rows) => {
        requireNotEnded(attempt)
        const source = plainCopy(predicate, 'the predicate of scan')
        compilePredicate(source, 'scan')
        const pairs = plainCopy(Symbol.iterator in Object(rows) ? [...rows] : rows, 'the rows of scan')
        // A query's result object must not be mistaken for a map of rows.
        if (!isList(pairs))
          throw new HistoryError('history-operation', `scan: found the rows ${showValue(pairs, 40)}, expected [key, value] pairs or a Map`)
        attempt.steps.push(['rp', source, parseRows(pairs, 'scan')])
      },
      write: (key, value) => record('w', key, value),
      append: (key, value) => record('append', key, value),
      commit: () => end('ok'),
      abort: () => end('fail'),
      unknown: () => end('info'),
      get isOpen() {
        return attempt.outcome === 'open'
      },
    }
    return { transaction, attempt }

    function record(f: RecordedStep[0], key: unknown, value: unknown): void {
      requireNotEnded(attempt)
      attempt.steps.push([f, plainCopy(key, `the key of ${f}`), plainCopy(value, `the value of ${f}`)])
    }

    function end(outcome: Completion): void {
      requireNotEnded(attempt)
      if (attempt.outcome === 'info') return
      attempt.outcome = outcome
      moments.push({ attempt, type: outcome, time: clock() })
      if (outcome !== 'info') processes.release(attempt.process)
    }
  }

  function processesOf(client: number | string | undefined): ClientProcesses {
    if (client === undefined) return new ClientProcesses(names.allocate(undefined), names)
    // This ID may already have been allocated to another client.
    return getOrMake(
      clients,
      String(client),
      () => new ClientProcesses(names.has(client) ? names.allocate(client) : names.claim(client), names),
    )
  }
}

function eventOf({ attempt: { process, clientProcess, steps, error }, type, time }: DeferredEvent, index: number): HistoryEvent<Value> {
  // Read results appear only in the completion of a transaction that may have committed.
  const value =
    type === 'ok' || type === 'info'
      ? [...steps]
      : steps.map((step) => (step[0] === 'r' || step[0] === 'rp' ? [step[0], step[1], null] : step))
  return {
    index,
    process,
    ...(type === 'invoke' && clientProcess !== undefined && { clientProcess }),
    type,
    f: 'txn',
    value,
    time,
    ...((type === 'fail' || type === 'info') && error !== undefined && { error }),
    ...(type === 'fail' && error !== undefined && isUnrelatedError(error) && { observed: false }),
  }
}

function requireNotEnded({ process, outcome }: TransactionState): void {
  if (outcome === 'ok' || outcome === 'fail')
    throw new HistoryError(
      'history-events',
      `a transaction of process ${process} was used after it was ${outcome === 'ok' ? 'committed' : 'aborted'}; begin a new transaction`,
    )
}

function provesAbort(error: unknown, { isAbort }: TransactionRecorderOptions): boolean {
  // After a timeout or a recording error, the transaction may have committed regardless of `isAbort`.
  if (error instanceof TimeoutError || error instanceof HistoryError) return false
  const answer: unknown = isAbort?.(error)
  // An async `isAbort` returns a promise, which is truthy but proves nothing.
  return Boolean(answer) && typeof (answer as Partial<PromiseLike<unknown>>).then !== 'function'
}
