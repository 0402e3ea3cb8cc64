/** Reports a missing server or client library with installation instructions. */
import { UserError } from '../core/errors.ts'

/**
 * Returns `programs` if they are installed.
 *
 * @throws UserError `bad-option` with installation instructions if `programs` is null
 */
export function requireInstalled<T>(programs: T | null, remedy: string): T {
  if (programs === null) throw new UserError('bad-option', `the server is not installed; ${remedy}`)
  return programs
}
