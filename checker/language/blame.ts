/** Says where in a model an error comes from. */
import { isUserError, thrownText, UserError } from '../../core/errors.ts'
import { modelPlace } from './source-location.ts'

/**
 * As `blame`, for an error that a function of the model ended with: its file, line and column come first.
 * @param missing tells what the function asked for in vain, which may be why something is undefined
 */
export function blameModel(error: unknown, where: string, missing: () => string | undefined = () => undefined): Error {
  const blamed = blame(error, where)
  if (!isUserError(blamed)) return blamed
  // Constants are wrong where they are given, not where the model refuses them.
  const place = blamed.code === 'bad-constant' ? '' : modelPlace(error)
  const why = /\b(undefined|NaN)\b|is not (a function|iterable)/.test(blamed.message)
    ? missing()
    : /not extensible|read only property|Cannot delete property/.test(blamed.message)
      ? 'what has been part of a state cannot be changed outside it; change a copy'
      : undefined
  return new UserError(blamed.code, `${place && `${place}: `}${blamed.message}${why === undefined ? '' : `; ${why}`}`)
}

/** The model's own exception as one line that names the function; our errors get the place in front. */
export function blame(error: unknown, where: string): Error {
  if (isUserError(error)) {
    const placed =
      error.code === 'model-threw' ||
      error.code === 'bad-constant' ||
      error.code === 'unknown-constant' ||
      error.code === 'unknown-bug' ||
      error.message.startsWith(where)
    return placed ? error : new UserError(error.code, `${where}: ${error.message}`)
  }
  const message = thrownText(error)
  return new UserError('model-threw', `${where} threw: ${message.split('\n')[0]}`)
}
