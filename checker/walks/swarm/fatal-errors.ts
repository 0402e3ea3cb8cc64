import { isUserError } from '../../../core/errors.ts'
import { throwIfHalted } from '../../../core/halt.ts'

/**
 * Rethrows an error that a walk must not swallow. Call it first in a `catch` that leaves a model's error for the engine to repeat. It
 * continues a halt, and rethrows the fault of a driver, which must not be called again and might not fail twice.
 */
export function rethrowIfFatal(error: unknown): void {
  throwIfHalted()
  if (isUserError(error) && error.code === 'bad-driver') throw error
}
