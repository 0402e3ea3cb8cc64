import { isUserError, messageWithoutFix, UserError } from '../../../core/errors.ts'

/** The symmetry cannot be used, although a search without it may succeed. */
export class SymmetryError extends UserError {
  /** The text for the warning of a search that continues without symmetry. */
  readonly reason: string

  constructor(cause: UserError, reason: string = messageWithoutFix(cause)) {
    super(cause.code, cause.message)
    this.reason = reason
  }
}

/** Calls `run`, and converts its user errors to a `SymmetryError`. */
export function blameSymmetry<T>(run: () => T): T {
  try {
    return run()
  } catch (error) {
    throw isUserError(error) && !(error instanceof SymmetryError) ? new SymmetryError(error) : error
  }
}
