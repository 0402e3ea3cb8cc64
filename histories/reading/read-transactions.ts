/** Reads transactions in any supported format into a table. Events are streamed unless they must be sorted. */
import { HistoryError } from '../../core/history-error.ts'
import { badHistoryOption, pickOptions } from '../../core/history-options.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import { equal, isList, showValue } from '../../core/value.ts'
import type { HistoryEvent, Transaction, TransactionTable, Value } from '../../properties/index.ts'
import { TableBuilder } from '../../properties/isolation/table/table-builder.ts'
import { transactionsOf } from '../../properties/isolation/table/transactions-of.ts'
import type { FormatName } from '../formats/formats.ts'
import { ReadNotes } from '../formats/read-notes.ts'
import type { SkippedLines } from '../formats/syntax/text-source.ts'
import { withErrorLocation } from './error-location.ts'
import { OrderError } from './event-order.ts'
import {
  describeUnusedReadOptions,
  type HistoryFiles,
  historyName,
  openHistoryFiles,
  type ReadFileOptions,
  readFileOptionNames,
} from './history-files.ts'
import { type OpenHistory, openFile, type ReadOptions, readInOrder, readOptionNames } from './read.ts'
import type { HistoryRepairs } from './repairs.ts'
import { tap } from './tap.ts'
import { findTieBounds, type TieBreaker } from './ties.ts'

/** The data type that transactions operate on: append-only lists or read-write registers. */
export type TransactionModel = 'list-append' | 'rw-register'

/** The options of `readTransactions` and `readTransactionsFile`. */
export interface ReadTransactionsOptions extends ReadFileOptions {
  /** Overrides the model, which is otherwise inferred from the first write. */
  readonly model?: TransactionModel
  /** The initial value of registers, in addition to null. Overrides the format's default. */
  readonly initial?: Value
}

export const transactionOptionNames: OptionRules<ReadTransactionsOptions> = {
  ...readFileOptionNames,
  model: true,
  initial: true,
}

/** A history of transactions that was read into a table, and how it was interpreted. */
export interface ReadTransactions {
  readonly format: FormatName
  readonly model: TransactionModel
  readonly table: TransactionTable
  /** The numbers of client events and of annotations, such as nemesis events. */
  readonly events: number
  readonly annotations: number
  readonly setAside: SkippedLines | null
  readonly mended: HistoryRepairs
  /** Complete sentences about fields that were ignored or are ambiguous, and about options that had no effect. */
  readonly warnings: readonly string[]
}

/**
 * Reads the transactions of a file, which may be gzipped. If the format has no times, neither does the table.
 * @param path the file to read; errors name it by `options.file` if that is set
 * @throws HistoryError that names the file, and the line or the event
 *
 * @example
 * const { table } = readTransactionsFile('history.edn')
 * verifyIsolation(table, { levels: ['serializable'] })
 */
export function readTransactionsFile(path: string, options: ReadTransactionsOptions = {}): ReadTransactions {
  validateOptions('readTransactionsFile', options, transactionOptionNames, badHistoryOption)
  const { open, read } = readTransactionsWith(path, options, new ReadNotes())
  return { ...read, warnings: [...open.warnings, ...read.warnings] }
}

/** Like `readTransactionsFile`, but leaves fields and ambiguities to `notes`; the warnings are only those about options. */
export function readTransactionsWith(
  path: string,
  options: ReadTransactionsOptions,
  notes: ReadNotes,
): { readonly open: HistoryFiles; readonly read: ReadTransactions; readonly isStreamed: boolean } {
  const file = historyName(path, options)
  const attempt = (streams: boolean): ReturnType<typeof readTransactionsWith> & { readonly isExact: boolean } => {
    const open = openHistoryFiles(path, options, streams, notes, false)
    const read = buildTransactionTable(open, options, file, streams ? null : open.ties)
    const isExact = !open.ties.hasOpenTies && !open.found().needsIndexOrder
    return { open, read: { ...read, warnings: describeUnusedReadOptions(open, options) }, isStreamed: streams, isExact }
  }
  try {
    const streamed = options.merge?.length ? null : attempt(true)
    if (streamed?.isExact) return streamed
  } catch (error) {
    // The file is unsorted, so read it again into memory.
    if (!(error instanceof OrderError)) throw error
  }
  return attempt(false)
}

/**
 * Like `readTransactionsFile`, for a history given as chunks of bytes.
 *
 * @example
 * const { table } = readTransactions([Buffer.from('w(1,1,0,0)\nr(1,1,1,1)\n')], { file: 'example' })
 */
export function readTransactions(
  chunks: Iterable<Uint8Array>,
  options: Omit<ReadTransactionsOptions, 'onProgress' | 'merge'> & ReadOptions,
): ReadTransactions {
  validateOptions('readTransactions', options, transactionOptionNames, badHistoryOption)
  const open = openFile(chunks, { ...pickOptions(options, readOptionNames), file: options.file })
  const { history } = readInOrder(open, open.events)
  return buildTransactionTable({ ...open, events: history }, options, options.file, open.ties)
}

/**
 * Reads the events of an open history into a table of transactions.
 * @param breaker given if the events may be held, so that transactions which touch at an open tie can be made concurrent
 */
function buildTransactionTable(
  open: OpenHistory,
  options: ReadTransactionsOptions,
  file: string,
  breaker: TieBreaker | null,
): ReadTransactions {
  let count = 0
  const events = requireOneObject(tap(open.events, () => count++))
  const { initial = open.reading.initial } = options
  const builder = new TableBuilder(initial === undefined ? {} : { initial, explicitSetup: open.format === 'plume' })
  const model = new ModelEvidence(options.model)
  return withErrorLocation(file, () => {
    const given = breaker === null ? events : [...events]
    const ties = breaker?.hasOpenTies ? findTieBounds(given as HistoryEvent<Value>[]) : null
    const at = (positions: Int32Array | undefined, event: number | null): number | null =>
      !open.timed || event === null ? null : (positions?.[event] ?? event)
    for (const transaction of transactionsOf(given)) {
      model.add(transaction)
      const { began, ended } = transaction
      // Session order needs the positions of the events even if they do not show real time.
      const span = (ties !== null || open.mended.calls > 0) && { sessionSpan: { began, ended } }
      builder.add({ ...transaction, ...span, began: at(ties?.first, began), ended: at(ties?.last, ended) })
    }
    const { format, annotations, setAside, mended, warnings } = open
    return {
      format,
      model: model.model,
      table: builder.finish(),
      events: count,
      annotations: annotations.length,
      setAside,
      mended,
      warnings,
    }
  })
}

/**
 * Passes events through, and checks that they all concern one object.
 * @throws HistoryError `history-operation` if the transactions belong to several objects, whose keys would be confused
 */
function* requireOneObject(events: Iterable<HistoryEvent<Value>>): Generator<HistoryEvent<Value>> {
  let object: Value | undefined
  for (const event of events) {
    const { key } = event
    object ??= key
    if (key !== undefined && !equal(key, object as Value)) {
      const both = `${showValue(object as Value)} and ${showValue(key)}`
      throw new HistoryError(
        'history-operation',
        `event ${event.index}: the history mixes transactions on the objects ${both}; use a separate file for each object`,
      )
    }
    yield event
  }
}

/** Infers the transaction model, and checks that all transactions agree with it. */
class ModelEvidence {
  readonly #explicit: TransactionModel | undefined
  #inferred: TransactionModel | undefined
  #readsLists = false

  constructor(named: TransactionModel | undefined) {
    this.#explicit = named
  }

  get model(): TransactionModel {
    return this.#explicit ?? this.#inferred ?? (this.#readsLists ? 'list-append' : 'rw-register')
  }

  /**
   * Takes a transaction into account, and rejects a mix of appends and register writes.
   * @throws HistoryError `history-operation`
   */
  add({ steps, began }: Transaction): void {
    for (const { f, value } of steps) {
      if (f === 'read' || f === 'scan') {
        this.#readsLists ||= f === 'read' && isList(value)
        continue
      }
      this.#inferred ??= f === 'append' ? 'list-append' : 'rw-register'
      if ((f === 'append') !== (this.model === 'list-append')) throw this.#mixedModelError(f, began)
    }
  }

  #mixedModelError(f: 'append' | 'write', began: number | null): HistoryError {
    const step = f === 'append' ? 'an append' : 'a write'
    const other = f === 'append' ? 'list-append' : 'rw-register'
    const why =
      this.#explicit === undefined
        ? `but earlier operations belong to ${this.model}; a history cannot mix the two models`
        : `but the selected model is ${this.model}; use --model ${other}, or remove the option`
    return new HistoryError('history-operation', `event ${began}: found ${step}, ${why}`)
  }
}
