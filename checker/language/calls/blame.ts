/** Adds the name and source location of the responsible model function to errors. */

import { stripVTControlCharacters } from 'node:util'
import { isAssertionError, isUserError, thrownText, UserError } from '../../../core/errors.ts'
import { throwIfHalted } from '../../../core/halt.ts'
import { redact } from '../../../core/redact.ts'
import { kindOf } from '../actions.ts'
import { runModelCode } from './mistakes.ts'
import { modelLocation } from './source-location.ts'

/** The TLA+ terms for the functions of a model. */
const tlaTerms: readonly (readonly [RegExp, string])[] = [
  [/^(?:when|over|then) of /, ''],
  [/^boundary$/, 'CONSTRAINT'],
  [/^initially$/, 'the initial predicate'],
  [/^done$/, 'the deadlock check'],
  [/^fair steps /, 'fairness condition '],
]

const hints: readonly (readonly [RegExp, string])[] = [
  [/not extensible|read only property|Cannot delete property/, 'an object is frozen once it has been part of a state; change a copy'],
]

const maxAssertionLength = 300

/** Names a function of a model in an error, such as `when of action send of model raft`. Uses TLA+ terms for a specification. */
export function nameModelFunction(
  label: string,
  { model, tlc }: { readonly model: { readonly name: string }; readonly tlc: object | null },
): string {
  if (tlc === null) return `${label} of model ${model.name}`
  return tlaTerms.reduce((text, [pattern, term]) => text.replace(pattern, term), label)
}

/**
 * Like `blame`, but also prefixes the file, line and column in the model, and appends a hint for common mistakes.
 * @param missing describes a missing member that the function read, which may explain an `undefined`
 */
export function blameModel(error: unknown, where: string, missing: () => string | undefined = () => undefined): Error {
  const blamed = blame(error, where)
  if (!isUserError(blamed) || blamed.code === 'bad-driver') return blamed
  // A bad constant is the caller's mistake, so the model's line would mislead.
  const location = blamed.code === 'bad-constant' ? '' : modelLocation(error)
  const hint = /\b(undefined|NaN)\b|is not (a function|iterable)/.test(blamed.message)
    ? missing()
    : hints.find(([pattern]) => pattern.test(blamed.message))?.[1]
  return new UserError(blamed.code, `${location && `${location}: `}${blamed.message}${hint === undefined ? '' : `; ${hint}`}`)
}

/** Runs a function of a model's definition, and attributes its errors to `where`. */
export function runWithBlame<T>(where: string, run: () => T): T {
  try {
    return runModelCode(run)
  } catch (error) {
    throw blameModel(error, where)
  }
}

/**
 * Validates the result of `state`, `actions`, `properties` or `roles`. A common mistake is `() => { ... }` without parentheses, which
 * returns nothing.
 */
export function requireRecord<T>(given: T): T {
  const kind = kindOf(given)
  if (kind === 'an object') return given
  throw new UserError('bad-model', `it returned ${kind}; return a record, as in () => ({ ... })`)
}

/** Converts an error into a `UserError` that names the function `where`. */
export function blame(error: unknown, where: string): Error {
  throwIfHalted()
  // The other user errors come from functions that the model calls, such as `verify`, and count as its own exceptions.
  if (isUserError(error) && error.name === 'UserError') {
    const hasContext =
      error.code === 'model-threw' ||
      error.code === 'bad-driver' ||
      error.code === 'bad-constant' ||
      error.code === 'unknown-constant' ||
      error.code === 'unknown-bug' ||
      error.message.startsWith(where)
    return hasContext ? error : new UserError(error.code, `${where}: ${error.message}`)
  }
  return new UserError('model-threw', `${where} threw: ${summarizeException(error)}`)
}

/** Returns the first line of a message. For an assertion, joins the lines, because the values follow the first. */
export function summarizeException(error: unknown): string {
  const message = thrownText(error)
  if (!isAssertionError(error)) return message.split('\n')[0] as string
  // `assert(x)` quotes the file at the position in the compiled code, which is another expression in a TypeScript file.
  if (/^The expression evaluated to a falsy value|^\S+ == true$/.test(message)) return 'assertion failed'
  const joined = redact(stripVTControlCharacters(message)).replace(/\s+/g, ' ').trim()
  return joined.length > maxAssertionLength ? `${joined.slice(0, maxAssertionLength)}…` : joined
}
