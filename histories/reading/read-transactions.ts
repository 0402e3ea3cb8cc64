/** Reads the transactions of a file of any known format into a table, while the file comes in: its events are not held. */
import { HistoryError } from '../../core/history-error.ts'
import { type OptionNames, optionsIn, requireOptions } from '../../core/history-options.ts'
import { equal, isList, showValue } from '../../core/value.ts'
import type { HistoryEvent, Transaction, TransactionTable, Value } from '../../properties/index.ts'
import { TableBuilder } from '../../properties/isolation/table/table-builder.ts'
import { transactionsOf } from '../../properties/isolation/table/transactions-of.ts'
import type { FormatName } from '../formats/formats.ts'
import { ReadNotes } from '../formats/read-notes.ts'
import type { SetAside } from '../formats/text-source.ts'
import { OrderError } from './event-order.ts'
import { describeUnusedReadOptions, historyName, openHistoryFiles, type ReadFileOptions, readFileOptionNames } from './history-files.ts'
import { placed } from './placed.ts'
import { type OpenHistory, openFile, type ReadOptions, readInOrder, readOptionNames } from './read.ts'
import type { Mended } from './repairs.ts'
import { findTieBounds, type TieBreaker } from './ties.ts'
import { watched } from './watched.ts'

/** Of what the transactions read and write: lists that they append to, or registers that they write. */
export type TransactionModel = 'list-append' | 'rw-register'

export interface ReadTransactionsOptions extends ReadFileOptions {
  /** Instead of what the first write is. */
  readonly model?: TransactionModel
  /** The value of registers before anything is written, besides null; instead of what the format means. */
  readonly initial?: Value
}

export const transactionOptionNames: OptionNames<ReadTransactionsOptions> = {
  ...readFileOptionNames,
  model: true,
  initial: true,
}

export interface ReadTransactions {
  readonly format: FormatName
  readonly model: TransactionModel
  readonly table: TransactionTable
  /** How many events of clients the file has, and how many of the nemesis and its like. */
  readonly events: number
  readonly annotations: number
  readonly setAside: SetAside | null
  readonly mended: Mended
  /** Complete sentences about fields that were ignored or are ambiguous, and about options that had no effect. */
  readonly warnings: readonly string[]
}

/**
 * Reads a whole file, also one packed by gzip; of a file that says no times, the table has none.
 * @param path of the file; errors call it by `options.file`, or by its path
 * @throws HistoryError that names the file, and the line or the event
 */
export function readTransactionsFile(path: string, options: ReadTransactionsOptions = {}): ReadTransactions {
  requireOptions('readTransactionsFile', options, transactionOptionNames)
  const { open, read } = readTransactionsWith(path, options, new ReadNotes())
  return { ...read, warnings: [...open.warnings, ...read.warnings] }
}

/** Like `readTransactionsFile`, but leaves fields and ambiguities to `notes`; the warnings are only those about options. */
export function readTransactionsWith(
  path: string,
  options: ReadTransactionsOptions,
  notes: ReadNotes,
): { readonly open: OpenHistory; readonly read: ReadTransactions } {
  const file = historyName(path, options)
  const attempt = (streams: boolean): ReturnType<typeof readTransactionsWith> & { readonly isExact: boolean } => {
    const open = openHistoryFiles(path, options, streams, notes)
    const read = transactionsIn(open, options, file, streams ? null : open.ties)
    const isExact = !open.ties.hasOpenTies && !open.found().needsIndexOrder
    return { open, read: { ...read, warnings: describeUnusedReadOptions(open, options) }, isExact }
  }
  try {
    const streamed = options.merge?.length ? null : attempt(true)
    if (streamed?.isExact) return streamed
  } catch (error) {
    // Only events that are held can be put in order.
    if (!(error instanceof OrderError)) throw error
  }
  return attempt(false)
}

/** The same of a history that comes in chunks. */
export function readTransactions(
  chunks: Iterable<Uint8Array>,
  options: Omit<ReadTransactionsOptions, 'onProgress' | 'merge'> & ReadOptions,
): ReadTransactions {
  requireOptions('readTransactions', options, transactionOptionNames)
  const open = openFile(chunks, { ...optionsIn(options, readOptionNames), file: options.file })
  const { history } = readInOrder(open, open.events)
  return transactionsIn({ ...open, events: history }, options, options.file, open.ties)
}

/** @param breaker given if the events may be held, so that transactions which touch at an open tie can be made concurrent */
function transactionsIn(open: OpenHistory, options: ReadTransactionsOptions, file: string, breaker: TieBreaker | null): ReadTransactions {
  let count = 0
  const events = ofOneObject(watched(open.events, () => count++))
  const initial = options.initial ?? open.reading.initial
  const builder = new TableBuilder(initial === undefined ? {} : { initial, explicitSetup: open.format === 'plume' })
  const model = new ModelEvidence(options.model)
  return placed(file, () => {
    const given = breaker === null ? events : [...events]
    const ties = breaker?.hasOpenTies ? findTieBounds(given as HistoryEvent<Value>[]) : null
    const at = (positions: Int32Array | undefined, event: number | null): number | null =>
      !open.timed || event === null ? null : (positions?.[event] ?? event)
    for (const transaction of transactionsOf(given)) {
      model.add(transaction)
      builder.add({ ...transaction, began: at(ties?.first, transaction.began), ended: at(ties?.last, transaction.ended) })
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

/** @throws HistoryError `history-operation` where transactions are of several objects, whose keys would be taken for the same */
function* ofOneObject(events: Iterable<HistoryEvent<Value>>): Generator<HistoryEvent<Value>> {
  let object: Value | undefined
  for (const event of events) {
    const { key } = event
    object ??= key
    if (key !== undefined && !equal(key, object as Value)) {
      const both = `${showValue(object as Value)} and ${showValue(key)}`
      throw new HistoryError(
        'history-operation',
        `event ${event.index}: transactions of the objects ${both} are in one history; give each a file of its own`,
      )
    }
    yield event
  }
}

/** Tells what the transactions are of, and that all are of the same. */
class ModelEvidence {
  readonly #named: TransactionModel | undefined
  #shown: TransactionModel | undefined
  #readsLists = false

  constructor(named: TransactionModel | undefined) {
    this.#named = named
  }

  get model(): TransactionModel {
    return this.#named ?? this.#shown ?? (this.#readsLists ? 'list-append' : 'rw-register')
  }

  /** @throws HistoryError `history-operation` */
  add({ steps, began }: Transaction): void {
    for (const { f, value } of steps) {
      if (f === 'read') {
        this.#readsLists ||= isList(value)
        continue
      }
      this.#shown ??= f === 'append' ? 'list-append' : 'rw-register'
      if ((f === 'append') !== (this.model === 'list-append')) throw this.#otherStep(f, began)
    }
  }

  #otherStep(f: 'append' | 'write', began: number | null): HistoryError {
    const step = f === 'append' ? 'an append' : 'a write'
    const other = f === 'append' ? 'list-append' : 'rw-register'
    const why =
      this.#named === undefined
        ? `but earlier operations are of ${this.model}; use one of the two in a history`
        : `but the model given is ${this.model}; use --model ${other}, or remove it`
    return new HistoryError('history-operation', `event ${began}: found ${step}, ${why}`)
  }
}
