/** Test helpers for histories given as text. */
import type { AcceptOptions } from '../../core/check-options.ts'
import { type HistoryEvent, isHistoryError } from '../../properties/index.ts'
import { type ReadHistory, type ReadOptions, readHistory } from '../reading/read.ts'

export function readText(text: string, options: Partial<ReadOptions> = {}): ReadHistory {
  return readHistory([Buffer.from(text)], { file: 'h', ...options })
}

/** Formats each event as a short string such as `0 invoke write 1`, with its key and time if it has them. */
export function summarizeEvents(history: readonly HistoryEvent[]): string[] {
  return history.map(({ process, type, f, value, key, time }) =>
    [
      process,
      type,
      f,
      JSON.stringify(value),
      ...(key === undefined ? [] : [`of ${JSON.stringify(key)}`]),
      ...(time === undefined ? [] : [`at ${time}`]),
    ].join(' '),
  )
}

/** Returns the code and message of the `HistoryError` that `read` throws, or `no error`. Other exceptions propagate. */
export function errorOf(read: () => unknown): string {
  try {
    read()
  } catch (error) {
    if (isHistoryError(error)) return `${error.code} ${error.message}`
    throw error
  }
  return 'no error'
}

/** Returns the options with the gap `unread-updates` accepted, for a history that is too short to test its updates. */
export function acceptUnread<Options extends object>(options: Options & AcceptOptions): Options & AcceptOptions {
  return { ...options, accept: ['unread-updates', ...(options.accept ?? [])] }
}
