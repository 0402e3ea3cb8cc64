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

/**
 * Waits for the import of a client library. The clients are optional dependencies or peers, so an installation may lack them.
 *
 * @throws UserError `bad-option` with installation instructions if the package is missing; any other error of the import as it is
 */
export async function requireClient<T>(product: string, packageName: string, imported: Promise<T>): Promise<T> {
  try {
    return await imported
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code !== 'ERR_MODULE_NOT_FOUND' && code !== 'MODULE_NOT_FOUND') throw error
    throw new UserError('bad-option', `the ${product} client is not installed; run: npm install ${packageName}`)
  }
}
