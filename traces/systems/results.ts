/** Interprets what the functions of a user's adapter return and throw. */
import { fileURLToPath } from 'node:url'
import { inspect } from 'node:util'
import { thrownText } from '../../core/errors.ts'
import { locateFrameFolders } from '../../core/package-folders.ts'
import { redact } from '../../core/redact.ts'
import { isRefusalValue } from '../../core/refusal.ts'
import { hasStatus } from '../../races/oracle/refusal.ts'
import type { OperationResult } from '../../servers/operation-result.ts'
import type { SystemSpec } from './contract.ts'

/** A refusal that the system expressed without throwing. */
export class RefusalError extends Error {
  override readonly name = 'refused'
}

/**
 * The names of the errors that are never refusals. They are compared by name, because a test runner may load the adapter in another
 * realm.
 */
const programmingErrors = ['TypeError', 'ReferenceError', 'SyntaxError', 'RangeError', 'AssertionError']
/** Errors of the environment, which say nothing about the schedule. */
const environmentCodes = ['EMFILE', 'ENOSPC', 'ENOMEM', 'ERR_MODULE_NOT_FOUND', 'MODULE_NOT_FOUND']
/**
 * The codes of connection errors, which leave an operation's outcome unknown. Only a replica set, whose nodes are cut off on purpose, is
 * expected to have them.
 */
const connectionCodes = ['ECONNRESET', 'ECONNREFUSED', 'EPIPE']

/** Converts the error of an operation to its outcome, which is definite if the error is a refusal. */
export function classifyError(error: unknown, spec: SystemSpec): OperationResult {
  const { name = 'thrown', code, message = String(error) } = Object(error) as Partial<NodeJS.ErrnoException>
  const isUnexpected = programmingErrors.includes(name) || environmentCodes.includes(code ?? '')
  const isDisconnected = ['transactions', 'chubby'].includes(spec.model) && connectionCodes.includes(code ?? '')
  const definite =
    error instanceof RefusalError || (!isUnexpected && (spec.isRefusal === undefined ? !isDisconnected : Boolean(spec.isRefusal(error))))
  const className = name === 'Error' ? (error as Error).constructor.name : name
  return { kind: 'error', code: String(code ?? className), message: redact(String(message)), definite }
}

/** Returns the error with which a run fails, with the location in the adapter. */
export function describeFailure(where: string, error: unknown): Error {
  const { name, stack } = Object(error) as Partial<Error>
  const location = error instanceof ResultError ? undefined : findUserFrame(stack ?? '')
  const problem = error instanceof ResultError ? error.message : `threw ${name === undefined ? '' : `${name}: `}${thrownText(error)}`
  return new Error(`${where} ${problem}${location === undefined ? '' : ` (${location})`}`, { cause: error })
}

/** Returns the file and line of the innermost frame outside Node and the virtual timers. */
function findUserFrame(stack: string): string | undefined {
  const folders = locateFrameFolders('scheduler').flatMap((url) => [url.href, fileURLToPath(url)])
  const frames = [...stack.matchAll(/^\s+at (?:.*\()?([^\s()]+:\d+):\d+\)?$/gm)].map(([, frame = '']) => frame)
  return frames.find((frame) => !['node:', ...folders].some((prefix) => frame.startsWith(prefix)))
}

/** A result of the adapter that the contract does not allow. */
export class ResultError extends TypeError {
  constructor(result: unknown, expected: string) {
    super(`returned ${formatResult(result)}; return ${expected}`)
  }
}

export function formatResult(result: unknown): string {
  return inspect(result, { depth: 0, breakLength: Number.POSITIVE_INFINITY, compact: true })
}

/** Converts the result of a read. A store may hand a number back as text, bytes or a bigint. */
export function parseValue(result: unknown): number | null {
  if (result === null || result === undefined) return null
  const value = ArrayBuffer.isView(result) ? new TextDecoder().decode(result as Uint8Array) : result
  if (typeof value !== 'object' && /^[1-9]\d*$/.test(String(value))) return Number(value)
  throw new ResultError(result, 'the number that was written, or null or undefined for a missing key')
}

/**
 * Checks the result of an operation for a refusal.
 * @throws RefusalError if an operation returned false, a refusal such as `{ error }`, or a response with a 5xx status
 */
export function requireAccepted(result: unknown): null {
  if (result === false || isRefusalValue(result) || hasStatus(result, 500)) throw new RefusalError(`returned ${formatResult(result)}`)
  return null
}
