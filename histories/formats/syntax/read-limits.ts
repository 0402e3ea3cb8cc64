/** The limits on a single line or value of a history file. */
import { LimitReached } from '../../../core/budget.ts'
import { formatCount } from '../../../core/text/quantities.ts'

/** The most characters in one line or value. An array that encloses all events is read item by item, so it does not count as a value. */
export const valueLengthMax: number = 64 * 2 ** 20
/** The most elements in one line or value, at all levels of nesting together. */
export const elementsMax = 10_000_000
/** The most characters in a number. Converting digits to a bigint takes superlinear time and cannot be interrupted. */
export const numberLengthMax = 10_000
/** The maximum nesting depth of a value. Deeper nesting is rejected, so that recursion over a value cannot overflow the stack. */
export const nestingMax = 512

export const longNumberMessage: string = `found a number of more than ${formatCount(numberLengthMax)} characters; write it as a string`
export const deepNestingMessage: string = `found values nested more than ${nestingMax} levels deep, expected plain data; flatten the value`

/** Thrown if the time or memory limit stops the reading of a file. The file may be valid, so its verdict is unknown. */
export class ReadLimitReached extends LimitReached {
  /** @param location the file, line and column at which reading stopped */
  constructor(limit: 'time' | 'memory', location: string, remedy: string = `raise --${limit}`) {
    super(limit)
    this.message = `${location}: reading was stopped by the ${limit} limit; ${remedy}, or check part of the history`
  }
}
