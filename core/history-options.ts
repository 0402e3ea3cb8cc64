/** Options shared by the history checkers, and their rules. */
import type { Limits } from './budget.ts'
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
  /** The limits as one object. `limits.seconds` and `limits.megabytes` are aliases of `timeMs` and `memoryBytes`, in other units. */
  readonly limits?: Limits
}

const limitsRules: OptionRules<Limits> = { seconds: true, readSeconds: true, megabytes: true }
export const limitOptionRules: OptionRules<LimitOptions> = {
  timeMs: { ...limitRule, alias: { option: 'limits', member: 'seconds', unit: 1000 } },
  memoryBytes: { ...limitRule, alias: { option: 'limits', member: 'megabytes', unit: 2 ** 20 } },
  limits: { members: limitsRules },
}
export const readingRules: OptionRules<Reading> = {
  fail: ['did-not-happen', 'observed'],
  nil: ['value', 'unknown'],
  neverWritten: ['violation', 'ignored'],
  initial: true,
  deleted: ['null', 'initial'],
}

export const badHistoryOption = (message: string): HistoryError => new HistoryError('option', message)

/** Merges the limits and their aliases, which `validateOptions` has found to agree. */
export function resolveLimits({ timeMs, memoryBytes, limits }: LimitOptions): Limits {
  return {
    ...limits,
    ...(timeMs !== undefined && { seconds: timeMs / 1000 }),
    ...(memoryBytes !== undefined && { megabytes: memoryBytes / 2 ** 20 }),
  }
}

/** Returns the options with `spent` seconds deducted from the time limit, so that successive checks share one limit. */
export function withTimeLeft<T extends LimitOptions>(options: T, spent: number): T {
  const { seconds } = resolveLimits(options)
  if (seconds === undefined) return options
  const { timeMs: _, ...others } = options
  return { ...others, limits: { ...options.limits, seconds: Math.max(0, seconds - spent) } } as T
}

/** Returns the options that are listed in `names`, for passing to a function that accepts only those. */
export function pickOptions<T extends object, N extends keyof T>(options: T, names: Readonly<Record<N, unknown>>): Pick<T, N> {
  return Object.fromEntries(Object.entries(options).filter(([name]) => Object.hasOwn(names, name))) as Pick<T, N>
}
