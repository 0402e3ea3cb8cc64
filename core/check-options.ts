/** The options that `check`, `checkRaces`, `checkCluster`, `fuzz`, a system's `check`, `verify` and `checkDatabase` share. */
import { booleanRule, functionRule, limitRule, type OptionRule } from './options.ts'

/** The options of every check. */
export interface SharedCheckOptions {
  /** The time limit, in milliseconds of real time; unlimited by default. A check that reaches it is undecided, or passes with a warning. */
  readonly timeMs?: number
  /**
   * Stops the check. `checkRaces` and `checkCluster` then reject with the signal's reason, and the others are undecided. Pass the test's
   * signal, or a check that outlives the test's timeout goes on to overwrite the data of later tests.
   */
  readonly signal?: AbortSignal | undefined
  /** Whether the check throws instead of passing with a warning; false by default. */
  readonly failOnWarning?: boolean
  /** Called often with a line of text that says how far the check is. It replaces the progress that a long test prints. */
  readonly onProgress?: (text: string) => void
}

export const sharedOptionRules: Readonly<Record<keyof SharedCheckOptions, OptionRule>> = {
  timeMs: limitRule,
  signal: { expected: 'an AbortSignal', fits: (value) => value === null || 'aborted' in Object(value) },
  onProgress: { ...functionRule, fits: (value) => value === null || functionRule.fits(value) },
  failOnWarning: booleanRule,
}

/** The rule for the `signal` of a check that rejects with its reason, and so needs more than the member `aborted`. */
export const rejectingSignalRule: OptionRule = {
  ...sharedOptionRules.signal,
  fits: (value) => functionRule.fits(Object(value).throwIfAborted),
}

/** The option of the checks that can have gaps. */
export interface AcceptOptions {
  /** The names of the gaps that do not keep the check from passing, as its report prints them. The summary still names them. */
  readonly accept?: readonly string[]
}

export const acceptRule: OptionRule = {
  expected: 'a list of names, as the report prints them',
  fits: (value) => Array.isArray(value) && value.every((entry) => typeof entry === 'string'),
}
