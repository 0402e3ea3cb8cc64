/** Builds the parts of a log entry that say what an operation asks for, and how it ends. */
import { formatValue } from '../../core/text/format-value.ts'
import { plural } from '../../core/text/quantities.ts'
import type { StepRequest, StepResult } from './types.ts'

export function createRequest(kind: StepRequest['kind'], names: readonly string[], isRead: boolean): StepRequest {
  return { kind, reads: isRead ? names : [], writes: isRead ? [] : names }
}

/**
 * Describes the call of a function whose data is unknown, from its name and its first argument.
 * @param text the call as reports show it, which stands for that data
 */
export function describeInvocation(name: string, [first]: readonly unknown[], text: string): StepRequest {
  const nameWords = (name.match(/[A-Z]?[a-z]+/g) ?? []).map((word) => word.toLowerCase())
  const isRead =
    nameWords.some((word) => /^(get|read|find|load|fetch|list|count|has|is|exists|select|search)$/.test(word)) ||
    (typeof first === 'string' && /^(select|get|read)\b/i.test(first))
  const control = nameWords.includes('commit') ? 'commit' : undefined
  return { kind: 'function', reads: [text], writes: isRead ? [] : [text], nameWords, control, isInsert: /(^|\.)insert$/i.test(name) }
}

/** Describes a result that has data, such as rows. */
export function describeValue(value: unknown, result: string = formatValue(value)): StepResult {
  return { result, isEmpty: value === null || value === 0 || (Array.isArray(value) && value.length === 0) }
}

export function describeRowCount(rowCount: number): StepResult {
  return { result: plural(rowCount, 'row'), rowCount, isEmpty: rowCount === 0 }
}

/** Describes the response to an HTTP request, which has no status if the connection closed first. */
export function describeStatus(status: number | undefined): StepResult {
  return status === undefined ? { result: 'no response' } : { result: String(status), status }
}

export function describeError(error: string): StepResult {
  return { result: `error: ${error}`, error }
}
