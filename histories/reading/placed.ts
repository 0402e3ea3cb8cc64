import { HistoryError } from '../../core/history-error.ts'

/**
 * Errors of the oracles name the event; people need the file as well, and its line.
 * @param lineOf the line of an event, where the reader can tell it
 */
export function placed<T>(file: string, run: () => T, lineOf?: (event: number) => number | undefined): T {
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
