/** Options shared by the history checkers, and their rules. */
import type { BudgetLimits } from './budget.ts'
import { HistoryError } from './history-error.ts'
import { limitRule, type OptionRules } from './options.ts'
import type { Value } from './value.ts'

/** How to interpret the ambiguities of a recorded history. Each choice can change the verdict. */
export interface Reading {
  /** The meaning of `fail`: the operation had no effect, or it ran and failure was its result. Set it per operation name, or for all. */
  readonly fail?: FailReading | Readonly<Record<string, FailReading>>
  /**
   * The meaning of null as the result of a read-only operation: the value null, or an unknown result. With `'unknown'`, an operation
   * invoked with null takes its argument from its completion.
   */
  readonly nil?: 'value' | 'unknown'
  /** Whether reading a value that the history never writes is a violation. Use `'ignored'` for a partial history. */
  readonly neverWritten?: 'violation' | 'ignored'
  /** Overrides the specification's initial state. */
  readonly initial?: Value
  /** The value that a read of a deleted key of `key-value` returns: null (the default), or the initial value. */
  readonly deleted?: 'null' | 'initial'
}

/** What a `fail` event means: the operation had no effect, or it ran and failure was its result. */
export type FailReading = 'did-not-happen' | 'observed'

/** The limits of a history check, under the names that `check` uses. Reaching one gives the verdict `unknown`. */
export interface LimitOptions {
  /** The time limit, in milliseconds. Unlimited by default. */
  readonly timeMs?: number
  /** The memory limit, in bytes; 1 GiB by default. */
  readonly memoryBytes?: number
  /** The limits on a single phase of the check. */
  readonly limits?: Limits
}

/** The limits on a single phase of a history check. */
export interface Limits {
  /** The time limit for reading a file before it is checked, in seconds. By default, `timeMs` applies. */
  readonly readSeconds?: number
}

export const limitOptionRules: OptionRules<LimitOptions> = {
  timeMs: limitRule,
  memoryBytes: limitRule,
  limits: {
    expected: 'an object with only readSeconds (the other limits are the options timeMs and memoryBytes)',
    fits: (value) => typeof value === 'object' && value !== null && Object.keys(value).every((name) => name === 'readSeconds'),
  },
}
export const readingRules: OptionRules<Reading> = {
  fail: ['did-not-happen', 'observed'],
  nil: ['value', 'unknown'],
  neverWritten: ['violation', 'ignored'],
  initial: true,
  deleted: ['null', 'initial'],
}

export const badHistoryOption = (message: string): HistoryError => new HistoryError('option', message)

/** Converts the limits to the units of a `Budget`. */
export function resolveLimits({ timeMs, memoryBytes, limits }: LimitOptions): BudgetLimits {
  return {
    ...limits,
    ...(timeMs !== undefined && { seconds: timeMs / 1000 }),
    ...(memoryBytes !== undefined && { megabytes: memoryBytes / 2 ** 20 }),
  }
}

/** Returns the options with `spent` seconds deducted from the time limit, so that successive checks share one limit. */
export function withTimeLeft<T extends LimitOptions>(options: T, spent: number): T {
  // The result may be validated again, and a limit must be greater than 0.
  return options.timeMs === undefined ? options : { ...options, timeMs: Math.max(Number.MIN_VALUE, options.timeMs - 1000 * spent) }
}

/** Returns the options that are listed in `names`, for passing to a function that accepts only those. */
export function pickOptions<T extends object, N extends keyof T>(options: T, names: Readonly<Record<N, unknown>>): Pick<T, N> {
  return Object.fromEntries(Object.entries(options).filter(([name]) => Object.hasOwn(names, name))) as Pick<T, N>
}
