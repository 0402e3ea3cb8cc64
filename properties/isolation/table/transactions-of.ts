/**
 * Parses transactions from Jepsen-style events. An event's value is a list of steps `[f key value]`, where f is r, read, w, write or
 * append, with or without a leading colon. `[f key]` is a read of null. Elle's `[rp predicate rows]` is a scan, and its
 * `[insert key value]` and `[delete key]` are writes. The value of an `init` operation has the initial rows.
 */
import { HistoryError } from '../../../core/history-error.ts'
import { equal, isList, isRecord, showValue, type Value } from '../../../core/value.ts'
import { type HistoryEvent, validateEvent } from '../../history.ts'
import { attachSource } from '../../recording.ts'
import { parseRows } from './rows.ts'
import type { Transaction, TransactionOperation } from './transaction.ts'

/**
 * Yields each transaction when it completes, and the unfinished ones at the end. Positions are event indices.
 *
 * - `ok`: committed, with the steps of the completion. A read of null means the initial value or the empty list.
 * - `fail`: aborted, with the steps of the invocation and unknown read results.
 * - `info` or no completion: indeterminate, with the steps of the invocation and any non-null read results of the `info` event. Null is not
 *   a result there, because Jepsen repeats the invocation.
 *
 * @throws HistoryError `history-events` for an impossible sequence of events, or `history-operation` for a value that is not a transaction.
 * The message includes the event's index.
 * @example
 * const transactions = transactionsOf([
 *   { index: 0, process: 0, type: 'invoke', f: 'txn', value: [['r', 'x', null]] },
 *   { index: 1, process: 0, type: 'ok', f: 'txn', value: [['r', 'x', 1]] },
 * ])
 */
export function transactionsOf(events: Iterable<HistoryEvent<Value>>): Generator<Transaction, void, undefined> {
  return attachSource(pairTransactions(events), events)
}

function* pairTransactions(events: Iterable<HistoryEvent<Value>>): Generator<Transaction, void, undefined> {
  const open = new Map<number | string, HistoryEvent<Value>>()
  const crashed = new Set<number | string>()
  for (const event of events) {
    validateEvent(event)
    const { process, type } = event
    const call = open.get(process)
    if (type === 'invoke') {
      if (call !== undefined)
        throw invalidEventError(
          event,
          `process ${process} begins a transaction while its transaction from event ${call.index} is still pending; use a different process`,
        )
      if (crashed.has(process))
        throw invalidEventError(event, `process ${process} begins a transaction after one that ended in info; use a new process`)
      open.set(process, event)
      continue
    }
    if (call === undefined)
      throw invalidEventError(
        event,
        `process ${process} completes a transaction that it did not invoke; add the invocation before it, or remove this event`,
      )
    open.delete(process)
    if (type === 'info') crashed.add(process)
    yield assignClient(call, type === 'ok' ? committedTransaction(call, event) : uncommittedTransaction(call, event))
  }
  for (const call of open.values()) yield assignClient(call, uncommittedTransaction(call, null))
}

/** Moves a transaction to the session of the client that its invocation names, where it may overlap others. */
function assignClient({ clientProcess }: HistoryEvent<Value>, transaction: Transaction): Transaction {
  if (clientProcess === undefined) return transaction
  return { ...transaction, process: clientProcess, sessionSpan: { began: transaction.began, ended: transaction.ended } }
}

function committedTransaction(call: HistoryEvent<Value>, event: HistoryEvent<Value>): Transaction {
  if (isInit(call)) return { ...uncommittedTransaction(call, null), status: 'committed', ended: event.index }
  const parts = partsOf(event)
  const steps: TransactionOperation[] = []
  for (const part of parts) steps.push(stepOf(event, part, true))
  if (call.value !== null) requireSameSteps(call, event, parts)
  return { process: event.process, status: 'committed', steps, began: call.index, ended: event.index }
}

/**
 * Builds an aborted or indeterminate transaction.
 * @param end the `fail` or `info` event, or null if there is none
 */
function uncommittedTransaction(call: HistoryEvent<Value>, end: HistoryEvent<Value> | null): Transaction {
  const { process, index: began } = call
  if (isInit(call)) {
    const writes = parseRows(call.value, `event ${began}`).map(([key, value]): TransactionOperation => ({ f: 'write', key, value }))
    const outcome =
      end?.type === 'fail' ? ({ status: 'aborted', ended: end.index } as const) : ({ status: 'unknown', ended: null } as const)
    return { process, steps: writes, began, ...outcome, isInitial: true }
  }
  const steps = partsOf(call).map((part) => stepOf(call, part, false))
  if (end?.type === 'fail') return { process, status: 'aborted', steps, began, ended: end.index }
  const returned = isList(end?.value) ? end.value : []
  return { process, status: 'unknown', steps: steps.map((step, i) => withResult(step, returned[i])), began, ended: null }
}

/** Returns whether an event invokes `init` with rows. With a list of steps, `init` is an ordinary transaction. */
function isInit({ f, value }: HistoryEvent<Value>): boolean {
  return f === 'init' && (isRecord(value) || (isList(value) && value.every((row) => isList(row) && row.length === 2)))
}

/** Adds a result to a read or scan, if the corresponding step of the `info` event has the same key or predicate. */
function withResult(step: TransactionOperation, part: Value | undefined): TransactionOperation {
  if ((step.f !== 'read' && step.f !== 'scan') || !isList(part) || nameOf(part[0]) !== step.f || !same(part[1], step.key)) return step
  return { ...step, value: part[2] ?? undefined }
}

function partsOf(event: HistoryEvent<Value>): readonly Value[] {
  if (isList(event.value)) return event.value
  throw invalidValueError(event, showValue(event.value, 40), 'a transaction such as [[r x null] [w y 1]]')
}

function stepOf(event: HistoryEvent<Value>, part: Value, hasReturned: boolean): TransactionOperation {
  if (isList(part) && part.length <= 3) {
    const [f, key, value] = part
    const name = nameOf(f)
    if (key !== undefined && (name === 'read' || name === 'scan')) return { f: name, key, value: hasReturned ? (value ?? null) : undefined }
    if (key !== undefined && (f === 'delete' || f === ':delete') && (value ?? null) === null) return { f: 'write', key, value: null }
    if (key !== undefined && value !== undefined && name !== null) return { f: name, key, value }
  }
  throw invalidValueError(
    event,
    `the step ${showValue(part, 40)}`,
    '[r key value], [w key value], [append key value], [rp predicate rows], [insert key value] or [delete key]',
  )
}

function nameOf(f: Value | undefined): TransactionOperation['f'] | null {
  switch (f) {
    case 'r':
    case ':r':
    case 'read':
    case ':read':
      return 'read'
    case 'w':
    case ':w':
    case 'write':
    case ':write':
    case 'insert':
    case ':insert':
      return 'write'
    case 'append':
    case ':append':
      return 'append'
    case 'rp':
    case ':rp':
      return 'scan'
    default:
      return null
  }
}

/** Throws unless the completion has the same steps as the invocation, to catch logs that mix up two transactions. */
function requireSameSteps(call: HistoryEvent<Value>, event: HistoryEvent<Value>, parts: readonly Value[]): void {
  const called = partsOf(call)
  for (let i = 0; i < Math.max(called.length, parts.length); i++) {
    const before = called[i]
    const after = parts[i]
    if (isList(before) && isList(after)) {
      const isRead = nameOf(before[0]) === 'read' || nameOf(before[0]) === 'scan'
      if (before[0] === after[0] && same(before[1], after[1]) && (isRead || same(before[2], after[2]))) continue
    }
    throw invalidEventError(
      event,
      `the completion has ${i < parts.length ? `the step ${showValue(after, 40)}` : `${parts.length} steps`}, but the invocation (event ${call.index}) has ${i < called.length ? showValue(before, 40) : `only ${called.length}`}; both must have the same steps`,
    )
  }
}

function same(a: Value | undefined, b: Value | undefined): boolean {
  return a === b || equal(a ?? null, b ?? null)
}

function invalidValueError({ index }: HistoryEvent<Value>, found: string, expected: string): HistoryError {
  return new HistoryError('history-operation', `event ${index}: found ${found}, expected ${expected}`)
}

function invalidEventError({ index }: HistoryEvent<Value>, what: string): HistoryError {
  return new HistoryError('history-events', `event ${index}: ${what}`)
}
