import { isUserError, messageWithoutFix, UserError } from '../../../core/errors.ts'

/** The error for a symmetry that cannot be used. A search without it may still succeed. */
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
