import type { HistoryErrorCode } from './history-error.ts'
import { redact } from './redact.ts'

export type ErrorCode =
  | HistoryErrorCode
  | 'unknown-constant'
  | 'bad-constant'
  | 'unknown-bug'
  | 'unknown-property'
  | 'unknown-action'
  | 'bad-option'
  /** The code of a `TypeError` or `RangeError` for an argument. */
  | 'bad-argument'
  | 'bad-model'
  | 'model-threw'
  | 'impure'
  | 'not-plain-data'
  | 'bad-operation'
  | 'bad-trace'
  | 'bad-log'
  | 'bad-file'
  /** A driver has failed. Unlike other messages, this one has further lines, which quote the exchange with the driver and its stderr. */
  | 'bad-driver'

/** An error caused by the user's model, options or files. It has a stable `code` and a one-line message with the location and a fix. */
export class UserError extends Error {
  readonly code: ErrorCode

  constructor(code: ErrorCode, message: string) {
    super(redact(message))
    this.name = 'UserError'
    this.code = code
  }
}

/**
 * Returns whether a thrown value reports a mistake in the use of this package: a `UserError`, a `HistoryError`, or the `TypeError` or
 * `RangeError` for an invalid argument. A violation that a check has found is not such a mistake.
 */
export function isUserError(error: unknown): error is UserError {
  // Names also identify the errors of a second copy of this package, which a model file may have loaded.
  return error instanceof Error && 'code' in error && (/^(User|History)Error$/.test(error.name) || error.code === 'bad-argument')
}

/** Returns an error's message without the suggested fix, which follows the last semicolon. */
export function messageWithoutFix({ message }: UserError): string {
  return message.replace(/; [^;]*$/, '')
}

/** Returns the message of any thrown value. */
export function thrownText(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown)
}

export const badOption = (message: string): UserError => new UserError('bad-option', message)
export const badModel = (message: string): UserError => new UserError('bad-model', message)

/** Creates an error of a built-in class that `isUserError` recognizes. */
export function badArgument(message: string, errorClass: new (message: string) => Error = TypeError): Error {
  return Object.assign(new errorClass(message), { code: 'bad-argument' })
}

export function isStackOverflow(error: unknown): boolean {
  return error instanceof RangeError && error.message.includes('call stack')
}

/** Recognizes the errors of `node:assert`, Chai, Vitest and Jest. */
export function isAssertionError(error: unknown): boolean {
  const { name, matcherResult } = Object(error)
  return name === 'AssertionError' || matcherResult !== undefined
}
