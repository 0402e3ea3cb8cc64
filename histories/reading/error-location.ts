import { HistoryError } from '../../core/history-error.ts'

/**
 * Calls `run`, and prefixes any `HistoryError` with the file name. If the error refers to an event, its line replaces the event index.
 * @param lineOf returns the line of an event, if it can be determined
 */
export function withErrorLocation<T>(file: string, run: () => T, lineOf?: (event: number) => number | undefined): T {
  try {
    return run()
  } catch (error) {
    if (!(error instanceof HistoryError) || error.message.startsWith(`${file}:`)) throw error
    const line = error.event === undefined ? undefined : lineOf?.(error.event)
    // Callers distinguish the subclasses.
    const SameError = error.constructor as typeof HistoryError
    if (line === undefined) throw new SameError(error.code, `${file}: ${error.message}`)
    throw new SameError(error.code, `${file}:${line}: ${error.message.replace(`event ${error.event}: `, '')}`)
  }
}
