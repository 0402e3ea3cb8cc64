/** Distinguishes histories of transactions from histories of single operations. */
import { requireOptions } from '../../core/history-options.ts'
import { isList } from '../../core/value.ts'
import type { Value } from '../../properties/index.ts'
import { fileChunks } from './file-chunks.ts'
import { openFile, type ReadOptions, readOptionNames, recognizeModel } from './read.ts'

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
  requireOptions('historyKind', options, readOptionNames)
  const file = options.file ?? path
  const model = recognizeModel(fileChunks(path, file), { ...options, file })
  if (model !== null) return model === 'rw-register' ? 'transactions' : 'operations'
  const { events } = openFile(fileChunks(path, file), { ...options, file })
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

/** Whether a value is a list of Elle's steps (`r`, `w`, `rp` and so on). Steps called `read` and `write` belong to Knossos's multi-register. */
export function isTransaction(value: Value): boolean {
  return (
    isList(value) && value.length > 0 && value.every((step) => isList(step) && /^:?(r|w|append|rp|insert|delete)$/.test(String(step[0])))
  )
}
