/** Builds the parts of a log entry that say what an operation asks for, and how it ends. */
import { types } from 'node:util'
import { formatValue } from '../../core/text/format-value.ts'
import { plural } from '../../core/text/quantities.ts'
import type { StepOperands, StepRequest, StepResult } from './types.ts'

/** The number of members that `collectOperands` reads, which bounds its cost for each step. */
const maxMembers = 100

export function createRequest(kind: StepRequest['kind'], names: readonly string[], isRead: boolean): StepRequest {
  return { kind, reads: isRead ? names : [], writes: isRead ? [] : names }
}

/**
 * Describes the call of a function whose data is unknown, from its name and its arguments.
 * @param text the call as reports show it, which stands for that data
 */
export function describeInvocation(name: string, args: readonly unknown[], text: string): StepRequest {
  const [first] = args
  // The function may change its arguments.
  const operands = collectOperands(args)
  const listOperands = (): StepOperands => ({ ...operands, keys: operands.values })
  const nameWords = (name.match(/[A-Z]?[a-z]+/g) ?? []).map((word) => word.toLowerCase())
  const isRead =
    nameWords.some((word) => /^(get|read|find|load|fetch|list|count|has|is|exists|select|search)$/.test(word)) ||
    (typeof first === 'string' && /^(select|get|read)\b/i.test(first))
  const control = nameWords.includes('commit') ? 'commit' : undefined
  return {
    kind: 'function',
    reads: [text],
    writes: isRead ? [] : [text],
    nameWords,
    control,
    listOperands,
    isInsert: /(^|\.)insert$/i.test(name),
  }
}

/** Describes a result that has data, such as rows. */
export function describeValue(value: unknown, result: string = formatValue(value)): StepResult {
  return {
    result,
    isEmpty: value === null || value === 0 || (Array.isArray(value) && value.length === 0),
    returned: collectOperands(value),
  }
}

/** Collects the names and values in some data, breadth first. The fields `id` and `_id` hold its keys. It runs no getter. */
export function collectOperands(data: unknown): StepOperands {
  const [names, values, keys]: [string[], string[], string[]] = [[], [], []]
  const members: [name: string, value: unknown][] = [['', data]]
  for (const [name, member] of members) {
    if (types.isProxy(member) || ArrayBuffer.isView(member)) continue
    const value: unknown = Object.getPrototypeOf(Object(member))?.constructor?.name === 'ObjectId' ? String(member) : member
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint') {
      values.push(String(value))
      if (name === 'id' || name === '_id') keys.push(String(value))
    } else if (typeof value === 'object' && value !== null)
      for (const field of Object.keys(value).slice(0, maxMembers - members.length)) {
        if (!Array.isArray(value)) names.push(field)
        members.push([field, Object.getOwnPropertyDescriptor(value, field)?.value])
      }
  }
  return { names, values, keys }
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
