import { redact } from './redact.ts'

/** The kind of mistake that a `HistoryError` reports. */
export type HistoryErrorCode =
  /** The file is not valid in its detected format. */
  | 'history-syntax'
  /** The events are impossible: two returns for one call, a return without a call, or time running backwards. */
  | 'history-events'
  /** An operation is not in the specification, or its argument has the wrong shape. */
  | 'history-operation'
  /** A value is not plain data. */
  | 'not-plain-data'
  /** The specification is inconsistent. */
  | 'specification'
  /** A model, level or option is unknown. */
  | 'option'

/** An error in the user's history, specification or options. Its one-line message gives the location, what was expected, and a fix. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError'
  readonly code: HistoryErrorCode
  /** The index of the invalid event, which a file reader can translate to a line number. */
  readonly event: number | undefined

  constructor(code: HistoryErrorCode, message: string, event?: number) {
    super(redact(message))
    this.code = code
    this.event = event
  }
}

/** Returns whether a thrown value reports a mistake in a history, a specification or the options of a check. */
export function isHistoryError(error: unknown): error is HistoryError {
  return error instanceof HistoryError
}
