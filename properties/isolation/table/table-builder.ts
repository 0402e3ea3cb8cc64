/** Converts between `Transaction` objects and the columnar `TransactionTable`. */

import { getOrMake } from '../../../core/get-or-make.ts'
import { GrowingArray } from '../../../core/growing-array.ts'
import { HistoryError } from '../../../core/history-error.ts'
import { badHistoryOption } from '../../../core/history-options.ts'
import { validateOptions } from '../../../core/options.ts'
import { isList, isRecord, showValue, type Value } from '../../../core/value.ts'
import { attachSource, getSource } from '../../recording.ts'
import { compilePredicate } from '../predicates/predicate.ts'
import { resolveReadSources } from './read-sources.ts'
import { requireTransaction } from './require-transaction.ts'
import { KeyNames, parseRows } from './rows.ts'
import { operationsOfTransaction } from './scans.ts'
import { ValueCodes } from './table-builder-codes.ts'
import { ListReads, nullRead } from './table-builder-lists.ts'
import { PairInterner } from './table-builder-pairs.ts'
import type { Transaction, TransactionOperation, TransactionStatus } from './transaction.ts'
import {
  aborted,
  appendStep,
  committed,
  initialVersion,
  isRecorded,
  type Lists,
  readListStep,
  readStep,
  type TableScan,
  type TransactionTable,
  unknownOutcome,
  unknownVersion,
  type Versions,
  writeStep,
} from './transaction-table.ts'

/** The options of `tableOf` and `TableBuilder`. */
export interface TransactionTableOptions {
  /** The initial value of every register. A read of null also counts as a read of the initial version. */
  readonly initial?: Value
  /** Whether a read of `initial` is attributed to a write of that value to the same key. Otherwise such a read is ambiguous. */
  readonly explicitSetup?: boolean
}

/** A placeholder version for a read of `initial`, until `finish` determines whether that value is also written. */
const initialValue = -3

/** Flags that record how a key has been accessed. */
const isWritten = 1
const isAppended = 2
const isReadAsList = 4
const isReadAsScalar = 8
/** The flag of a key that holds a list, as opposed to a register. `finish` sets it. */
const isListKey = 16

const statuses: readonly TransactionStatus[] = ['committed', 'aborted', 'unknown']

/**
 * Builds a table from transactions, which must be in session order within each session.
 *
 * @example
 * const steps = [{ f: 'write', key: 'x', value: 1 }] as const
 * const table = tableOf([{ process: 0, status: 'committed', steps, began: 0, ended: 1 }])
 */
export function tableOf(transactions: Iterable<Transaction>, options: TransactionTableOptions = {}): TransactionTable {
  const builder = new TableBuilder(options)
  for (const transaction of transactions) builder.add(transaction)
  return attachSource(builder.finish(), getSource(transactions))
}

/**
 * Returns a row of the table as an object. A read of a register's initial version has the value null, and a read of an empty list has `[]`.
 */
export function transactionOf(table: TransactionTable, transaction: number): Transaction {
  const session = table.session[transaction] as number
  const began = table.began[transaction] as number
  const ended = table.ended[transaction] as number
  const steps = operationsOfTransaction(table, transaction).map((one) =>
    typeof one === 'number' ? stepOf(table, one) : scanOf(table, one),
  )
  return {
    process: session === -1 ? null : (table.sessions[session] as number | string),
    status: statuses[table.status[transaction] as number] as TransactionStatus,
    steps,
    began: began === -1 || !isRecorded(table, transaction) ? null : began,
    ended: ended === -1 ? null : ended,
    ...sessionSpanOf(table, transaction),
    ...(transaction === table.initializer && { isInitial: true }),
  }
}

/** Returns the field that keeps a transaction's place in session order when it is copied to another table. */
export function sessionSpanOf({ sessionSpans }: TransactionTable, transaction: number): Pick<Transaction, 'sessionSpan'> {
  if (sessionSpans === undefined) return {}
  const [began = -1, ended = -1] = [sessionSpans.began[transaction], sessionSpans.ended[transaction]]
  return { sessionSpan: { began: began === -1 ? null : began, ended: ended === -1 ? null : ended } }
}

function scanOf(table: TransactionTable, { predicate, hasResult, rowsFrom, to }: TableScan): TransactionOperation {
  const reads = Array.from({ length: to - rowsFrom }, (_, i) => stepOf(table, rowsFrom + i))
  return { f: 'scan', key: predicate.source, value: hasResult ? reads.map(({ key, value }) => [key, value as Value]) : undefined }
}

function hasMapOfRows({ f, value }: TransactionOperation): boolean {
  return f === 'scan' && isRecord(value)
}

function stepOf(
  { kind, keys, key: keyOfStep, version: versionOfStep, versions, lists }: TransactionTable,
  step: number,
): TransactionOperation {
  const key = keys[keyOfStep[step] as number] as Value
  const version = versionOfStep[step] as number
  switch (kind[step]) {
    case writeStep:
      return { f: 'write', key, value: versions.value(version) }
    case appendStep:
      return { f: 'append', key, value: versions.value(version) }
    case readListStep:
      return { f: 'read', key, value: Array.from(lists.elements(version), (element) => versions.value(element)) }
    default:
      return { f: 'read', key, value: version >= 0 ? versions.value(version) : version === unknownVersion ? undefined : null }
  }
}

/**
 * Builds a table incrementally. Transactions may be added in any order that preserves session order.
 *
 * @example
 * const builder = new TableBuilder()
 * for (const transaction of transactionsOf(events)) builder.add(transaction)
 * const result = verifyIsolation(builder.finish())
 */
export class TableBuilder {
  readonly #codes = new ValueCodes()
  readonly #initialCode: number | null
  readonly #explicitSetup: boolean
  readonly #sessions = new Map<number | string, number>()
  readonly #session = new GrowingArray(Int32Array)
  /** Three numbers for each transaction with a `sessionSpan`: its index, its start and its end. */
  readonly #spans = new GrowingArray(Int32Array)
  readonly #status = new GrowingArray(Uint8Array)
  readonly #began = new GrowingArray(Int32Array)
  readonly #ended = new GrowingArray(Int32Array)
  readonly #stepsFrom = new GrowingArray(Int32Array)
  readonly #kind = new GrowingArray(Uint8Array)
  readonly #key = new GrowingArray(Int32Array)
  readonly #version = new GrowingArray(Int32Array)
  /** Interns each key as the pair (0, value code). */
  readonly #keys = new PairInterner()
  readonly #keyFlags = new GrowingArray(Uint8Array)
  /** Interns each version as the pair (key, value code). */
  readonly #versions = new PairInterner()
  readonly #writer = new GrowingArray(Int32Array)
  readonly #writerTransaction = new GrowingArray(Int32Array)
  readonly #lists = new ListReads()
  /** Maps the first version of a register's value to all versions with that value, if there are several. */
  readonly #equalVersions = new Map<number, Set<number>>()
  readonly #scans: TableScan[] = []
  /** The transactions from the first one that has a map of rows. `finish` adds them, because any step may reveal the key behind a name. */
  readonly #deferred: Transaction[] = []
  readonly #keyNames = new KeyNames()
  #initializer: number | null = null
  #hasTimes = true

  constructor(options: TransactionTableOptions = {}) {
    validateOptions('TableBuilder', options, { initial: true, explicitSetup: true }, badHistoryOption)
    const { initial, explicitSetup = false } = options
    this.#explicitSetup = explicitSetup
    this.#initialCode = initial === undefined || initial === null ? null : this.#codes.codeOf(initial)
  }

  /**
   * Appends a transaction.
   * @throws HistoryError `history-events` if an element is appended twice to a key, a key is both written and
   * appended to, or a position is invalid; `history-operation` for an unknown step kind or status; `not-plain-data` for an unsupported
   * value
   */
  add(transaction: Transaction): void {
    requireTransaction(transaction, this.#status.length + this.#deferred.length)
    if (this.#deferred.length > 0 || transaction.isInitial || transaction.steps.some(hasMapOfRows)) this.#deferred.push(transaction)
    else this.#addTransaction(transaction)
  }

  #addTransaction({ process, status, steps, began, ended, sessionSpan, isInitial }: Transaction): void {
    if (began === null) this.#hasTimes = false
    const number = this.#status.length
    this.#session.push(process === null ? -1 : this.#sessionOf(process))
    this.#status.push(status === 'committed' ? committed : status === 'aborted' ? aborted : unknownOutcome)
    this.#began.push(began ?? -1)
    // An indeterminate transaction has no end, because it may take effect at any later time.
    this.#ended.push(status === 'unknown' ? -1 : (ended ?? -1))
    if (sessionSpan !== undefined)
      for (const field of [number, sessionSpan.began, status === 'unknown' ? null : sessionSpan.ended]) this.#spans.push(field ?? -1)
    this.#stepsFrom.push(this.#kind.length)
    if (isInitial && status === 'committed') this.#setInitializer(number)
    for (const { f, key, value } of steps) {
      if (f === 'read') this.#addRead(this.#keyOf(key), value)
      else if (f === 'scan') this.#addScan(key, value, number)
      else this.#addWrite(f, this.#keyOf(isInitial ? this.#keyNames.resolve(key, this.#describeTransaction(number)) : key), value, number)
    }
  }

  #addDeferred(): void {
    if (this.#deferred.length === 0) return
    for (let key = 0; key < this.#keys.count; key++) this.#keyNames.add(this.#keyValue(key))
    for (const { steps, isInitial } of this.#deferred)
      for (const { f, key, value } of steps) {
        if (f !== 'scan' && !(isInitial && typeof key === 'string')) this.#keyNames.add(key)
        if (f === 'scan' && isList(value)) for (const row of value) if (isList(row)) this.#keyNames.add(row[0] ?? null)
      }
    for (const transaction of this.#deferred) this.#addTransaction(transaction)
  }

  #setInitializer(transaction: number): void {
    if (this.#initializer !== null)
      throw new HistoryError(
        'history-events',
        `${this.#describeTransaction(transaction)} writes the initial rows again, after ${this.#describeTransaction(this.#initializer)}; merge them into one init`,
      )
    this.#initializer = transaction
  }

  #addScan(source: Value, rows: Value | undefined, transaction: number): void {
    const where = this.#describeTransaction(transaction)
    const predicate = compilePredicate(source, where)
    const from = this.#kind.length
    for (const [key, value] of rows === undefined ? [] : parseRows(rows, where)) {
      const keyNumber = this.#keyOf(isRecord(rows) ? this.#keyNames.resolve(key, where) : key)
      this.#flag(keyNumber, isReadAsScalar)
      this.#addRead(keyNumber, value)
    }
    this.#scans.push({ transaction, predicate, hasResult: rows !== undefined, from, rowsFrom: from, to: this.#kind.length })
  }

  /**
   * Checks that the keys can be treated as rows that are present or absent.
   * @throws HistoryError if scans or initial rows are combined with lists or an initial value, for which absence is not defined
   */
  #requireRows(): void {
    const transaction = this.#scans[0]?.transaction ?? this.#initializer
    if (transaction === null) return
    const what = `${this.#describeTransaction(transaction)} ${this.#scans.length > 0 ? 'has a scan' : 'writes the initial rows'}`
    if (this.#initialCode !== null)
      throw new HistoryError('option', `initial: ${what}, so keys start absent; remove the option, and write the rows in a transaction`)
    if (this.#keyFlags.array.some((flags) => (flags & isAppended) !== 0))
      throw new HistoryError('history-operation', `${what}, but the history appends to lists; write whole rows instead`)
  }

  /** Returns the table. The builder must not be used afterwards. */
  finish(): TransactionTable {
    this.#addDeferred()
    this.#requireRows()
    this.#stepsFrom.push(this.#kind.length)
    this.#markListKeys()
    this.#resolveRegisterReads()
    const lists = this.#buildLists()
    const count = this.#status.length
    const [began, ended] = [this.#began.take(), this.#ended.take()]
    const table: TransactionTable = {
      count,
      session: this.#session.take(),
      sessions: [...this.#sessions.keys()],
      status: this.#status.take(),
      began,
      ended,
      ...(this.#spans.length > 0 && { sessionSpans: this.#applySpans(began.slice(), ended.slice()) }),
      hasTimes: this.#hasTimes && count > 0,
      stepsFrom: this.#stepsFrom.take(),
      kind: this.#kind.take(),
      key: this.#key.take(),
      version: this.#version.take(),
      lists,
      keys: Array.from({ length: this.#keys.count }, (_, key) => this.#keyValue(key)),
      versions: this.#buildVersions(),
      ...(this.#scans.length > 0 && { scans: this.#scans }),
      ...(this.#initializer !== null && { initializer: this.#initializer }),
    }
    const sources = new Map<number, ReadonlySet<number>>()
    for (let step = 0; step < table.kind.length && this.#equalVersions.size > 0; step++) {
      const equalVersions = table.kind[step] === readStep ? this.#equalVersions.get(table.version[step] as number) : undefined
      if (equalVersions !== undefined) sources.set(step, equalVersions)
    }
    return { ...table, ambiguousReads: resolveReadSources(table, sources) }
  }

  /** Overwrites the positions of the transactions that have a `sessionSpan`. */
  #applySpans(began: Int32Array, ended: Int32Array): NonNullable<TransactionTable['sessionSpans']> {
    const spans = this.#spans.take()
    for (let i = 0; i < spans.length; i += 3) {
      began[spans[i] as number] = spans[i + 1] as number
      ended[spans[i] as number] = spans[i + 2] as number
    }
    return { began, ended }
  }

  #sessionOf(process: number | string): number {
    const known = this.#sessions.get(process)
    if (known !== undefined) return known
    const session = this.#sessions.size
    this.#sessions.set(process, session)
    return session
  }

  #keyOf(value: Value): number {
    const key = this.#keys.intern(0, this.#codes.codeOf(value))
    if (key === this.#keyFlags.length) this.#keyFlags.push(0)
    return key
  }

  #keyValue(key: number): Value {
    return this.#codes.value(this.#keys.right.array[key] as number)
  }

  #versionOf(key: number, code: number): number {
    const version = this.#versions.intern(key, code)
    if (version === this.#writer.length) {
      this.#writer.push(-1)
      this.#writerTransaction.push(-1)
    }
    return version
  }

  #addStep(kind: number, key: number, version: number): void {
    this.#kind.push(kind)
    this.#key.push(key)
    this.#version.push(version)
  }

  #addRead(key: number, value: Value | undefined): void {
    if (value === null) this.#addStep(readStep, key, initialVersion)
    else if (value === undefined) this.#addStep(readStep, key, unknownVersion)
    else if (isList(value)) {
      this.#flag(key, isReadAsList)
      this.#addStep(readListStep, key, this.#lists.add(key, value))
    } else {
      this.#flag(key, isReadAsScalar)
      const code = this.#codes.codeOf(value)
      this.#addStep(readStep, key, code === this.#initialCode ? initialValue : this.#versionOf(key, code))
    }
  }

  #addWrite(f: 'write' | 'append', key: number, value: Value, transaction: number): void {
    const flags = this.#flag(key, f === 'write' ? isWritten : isAppended)
    if ((flags & (isWritten | isAppended)) === (isWritten | isAppended)) throw this.#mixedKindsError(key, f, transaction)
    const code = this.#codes.codeOf(value)
    let version = this.#versionOf(key, code)
    if (this.#writer.array[version] !== -1) {
      if (f === 'append') throw this.#duplicateAppendError(version, transaction)
      version = this.#repeatVersion(version)
    }
    this.#writer.array[version] = this.#kind.length
    this.#writerTransaction.array[version] = transaction
    this.#addStep(f === 'write' ? writeStep : appendStep, key, version)
  }

  /** Returns a new version with the key and value of an earlier one. */
  #repeatVersion(first: number): number {
    const version = this.#versions.duplicate(first)
    this.#writer.push(-1)
    this.#writerTransaction.push(-1)
    this.#versionsEqualTo(first).add(version)
    return version
  }

  #versionsEqualTo(first: number): Set<number> {
    return getOrMake(this.#equalVersions, first, () => new Set([first]))
  }

  #flag(key: number, flag: number): number {
    const flags = (this.#keyFlags.array[key] as number) | flag
    this.#keyFlags.array[key] = flags
    return flags
  }

  #markListKeys(): void {
    for (let key = 0; key < this.#keys.count; key++) {
      const flags = this.#keyFlags.array[key] as number
      if (flags & isAppended || (flags & (isWritten | isReadAsList | isReadAsScalar)) === isReadAsList) this.#flag(key, isListKey)
    }
  }

  /** Resolves the register reads that could not be classified until all writes had been added. */
  #resolveRegisterReads(): void {
    const nullCode = this.#codes.codeOf(null)
    const kind = this.#kind.array
    const version = this.#version.array
    const flags = this.#keyFlags.array
    const count = this.#kind.length
    for (let step = 0; step < count; step++) {
      const key = this.#key.array[step] as number
      const isOfList = ((flags[key] as number) & isListKey) !== 0
      if (kind[step] === readStep) {
        const read = version[step] as number
        if (isOfList) {
          if (read >= 0 || read === initialValue) throw this.#notAListError(step)
        } else if (read === initialVersion) version[step] = this.#initialRead(step, nullCode)
        else if (read === initialValue) version[step] = this.#initialRead(step, this.#initialCode as number)
      } else if (kind[step] === readListStep && !isOfList) {
        const code = this.#codes.codeOf(this.#lists.elements(version[step] as number))
        kind[step] = readStep
        version[step] = code === this.#initialCode ? this.#initialRead(step, code) : this.#versionOf(key, code)
      }
    }
  }

  /**
   * Returns the version for a read of an initial value: that of a write of the same value if there is one, or else `initialVersion`.
   * In the former case, the initial version becomes a further source of that value.
   */
  #initialRead(step: number, code: number): number {
    const version = this.#versions.find(this.#key.array[step] as number, code)
    if (version < 0 || this.#writer.array[version] === -1) return initialVersion
    const isAborted = this.#status.array[this.#writerTransaction.array[version] as number] === aborted
    if (!this.#explicitSetup || code !== this.#initialCode || isAborted) this.#versionsEqualTo(version).add(initialVersion)
    return version
  }

  #buildLists(): Lists {
    const kind = this.#kind.array
    const version = this.#version.array
    const flags = this.#keyFlags.array
    const steps = this.#kind.length
    const keys = new GrowingArray(Int32Array)
    const reads = new GrowingArray(Int32Array)
    for (let step = 0; step < steps; step++) {
      const key = this.#key.array[step] as number
      const isNullRead = kind[step] === readStep && version[step] === initialVersion && ((flags[key] as number) & isListKey) !== 0
      if (kind[step] !== readListStep && !isNullRead) continue
      reads.push(isNullRead ? nullRead : (version[step] as number))
      kind[step] = readListStep
      version[step] = keys.length
      keys.push(key)
    }
    const versionOf = (key: number, value: Value): number => this.#versionOf(key, this.#codes.codeOf(value))
    return this.#lists.finish(keys.take(), reads.take(), this.#keys.count, versionOf)
  }

  #buildVersions(): Versions {
    const codes = this.#codes
    const { count } = this.#versions
    const codeOfVersion = this.#versions.right.take()
    return {
      count,
      key: this.#versions.left.take(),
      writer: this.#writer.take(),
      transaction: this.#writerTransaction.take(),
      value: (version) => codes.value(codeOfVersion[version] as number),
    }
  }

  #duplicateAppendError(version: number, transaction: number): HistoryError {
    const key = showValue(this.#keyValue(this.#versions.left.array[version] as number), 40)
    const value = showValue(this.#codes.value(this.#versions.right.array[version] as number), 40)
    const first = this.#writerTransaction.array[version] as number
    const by =
      first === transaction
        ? `twice by ${this.#describeTransaction(first)}`
        : `by ${this.#describeTransaction(first)} and again by ${this.#describeTransaction(transaction)}`
    return new HistoryError(
      'history-events',
      `${value} is appended to key ${key} ${by}; the elements of a list must be unique, because a read identifies each append by the value`,
    )
  }

  #mixedKindsError(key: number, f: 'write' | 'append', transaction: number): HistoryError {
    const [now, before] = f === 'write' ? ['writes', 'appended'] : ['appends', 'written']
    return new HistoryError(
      'history-events',
      `${this.#describeTransaction(transaction)} ${now} to key ${showValue(this.#keyValue(key), 40)}, which was already ${before} to; use separate keys for registers and lists`,
    )
  }

  #notAListError(step: number): HistoryError {
    let transaction = 0
    while ((this.#stepsFrom.array[transaction + 1] as number) <= step) transaction++
    const key = this.#key.array[step] as number
    const read = this.#version.array[step] as number
    const code = read === initialValue ? (this.#initialCode as number) : (this.#versions.right.array[read] as number)
    return new HistoryError(
      'history-events',
      `${this.#describeTransaction(transaction)} reads ${showValue(this.#codes.value(code), 40)} from key ${showValue(this.#keyValue(key), 40)}, expected a list, because the key is appended to`,
    )
  }

  #describeTransaction(transaction: number): string {
    const began = this.#began.array[transaction] as number
    return began === -1 ? `transaction ${transaction}` : `the transaction of event ${began}`
  }
}
