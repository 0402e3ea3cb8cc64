export type ErrorCode =
  | 'unknown-constant'
  | 'bad-constant'
  | 'unknown-bug'
  | 'unknown-property'
  | 'unknown-action'
  | 'bad-option'
  | 'bad-model'
  | 'model-threw'
  | 'impure'
  | 'not-plain-data'
  | 'bad-operation'
  | 'bad-trace'
  | 'bad-log'
  | 'bad-file'
  /** Unlike the others, its message has further lines, which quote the exchange with the driver and its stderr. */
  | 'bad-driver'

/**
 * An error caused by the user's model, options or files. It has a stable `code` and a one-line message with the location and a fix. Unless
 * it is a `HistoryError`, anything else thrown is a bug in this package.
 */
export class UserError extends Error {
  readonly code: ErrorCode

  constructor(code: ErrorCode, message: string) {
    super(message)
    this.name = 'UserError'
    this.code = code
  }
}

/** Tests by name instead of class, to recognize errors from a second copy of this package that a model file may have loaded. */
export function isUserError(error: unknown): error is UserError {
  return error instanceof Error && error.name === 'UserError' && 'code' in error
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
