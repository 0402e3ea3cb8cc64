/** Distinguishes histories of transactions from histories of single operations. */
import { badHistoryOption } from '../../core/history-options.ts'
import { validateOptions } from '../../core/options.ts'
import { isList } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'
import { isRowFormat } from '../formats/formats.ts'
import { TextSource } from '../formats/syntax/text-source.ts'
import { fileChunks } from './file-chunks.ts'
import { openFile, type ReadOptions, readOptionNames, recognizeFile } from './read.ts'

export type HistoryKind = 'operations' | 'transactions'

/** The most events to inspect. The first ones may have no value. */
const eventsMax = 1000

/**
 * Detects from its first events whether a file holds transactions or single operations.
 * @param path the file to read; errors name it by `options.file` if that is set
 * @throws HistoryError if the file is not a history
 *
 * @example
 * const result = historyKind(path) === 'transactions' ? verifyTransactionsFile(path) : verifyFile(path)
 */
export function historyKind(path: string, options: Partial<ReadOptions> = {}): HistoryKind {
  validateOptions('historyKind', options, readOptionNames, badHistoryOption)
  const file = options.file ?? path
  const { format, model } = recognizeFile(fileChunks(path, file), { ...options, file })
  if (model !== null) return model === 'rw-register' ? 'transactions' : 'operations'
  if (isRowFormat(format) && options.map?.['transaction'] === undefined && !mayHoldTransactions(fileChunks(path, file), file))
    return 'operations'
  const { events, header, close } = openFile(fileChunks(path, file), { ...options, file }, { isStreamed: true })
  if (header?.model !== undefined) {
    close()
    return 'operations'
  }
  let seen = 0
  let isEmpty = false
  for (const { f, value } of events) {
    // Elle records the initial state before the transactions.
    if (f === 'init') continue
    if (isTransaction(value)) return 'transactions'
    // An empty list counts as a transaction only if no other value decides.
    const isNothing = isList(value) && value.length === 0
    isEmpty ||= isNothing
    if ((value !== null && !isNothing) || ++seen === eventsMax) return 'operations'
  }
  return isEmpty ? 'transactions' : 'operations'
}

/** The start of a transaction column's name, or of a list that is empty, holds lists, or continues in the next window. */
const transactionSign = /(?<![a-z\d])(?:transaction|tx|xid)|\[\s*(?:[[\]]|$)/i

/**
 * Returns whether a table may hold transactions. It searches the text, which is far cheaper than parsing it: its first event is known only
 * after all rows have been read.
 */
function mayHoldTransactions(chunks: Iterable<Uint8Array>, file: string): boolean {
  const source = new TextSource(chunks, file)
  try {
    while (!source.ended) {
      // Windows overlap, so that no name is split.
      source.at = Math.max(0, source.text.length - 'transaction'.length)
      source.fill()
      if (transactionSign.test(source.text)) return true
    }
    return false
  } finally {
    source.close()
  }
}

/** Whether a value is a list of Elle's steps (`r`, `w`, `rp` and so on). Steps called `read` and `write` belong to Knossos's multi-register. */
export function isTransaction(value: Value): boolean {
  return (
    isList(value) && value.length > 0 && value.every((step) => isList(step) && /^:?(r|w|append|rp|insert|delete)$/.test(String(step[0])))
  )
}
