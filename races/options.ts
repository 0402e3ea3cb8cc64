/** The options and the result of `checkRaces`. */

import { isRegExp } from 'node:util/types'
import type { SharedCheckResult } from '../core/caveats.ts'
import { acceptRule, rejectingSignalRule, type SharedCheckOptions, sharedOptionRules } from '../core/check-options.ts'
import { badOption } from '../core/errors.ts'
import { booleanRule, functionRule, type OptionRule, type OptionRules, validateOptions } from '../core/options.ts'
import type { RaceFaultKind, RaceFaults } from './scheduler/faults.ts'
import { parseReplay } from './search/replay-string.ts'

/** The calls that run concurrently, by name. Each receives what `setup` returned. */
export type RaceCalls<App> = Readonly<Record<string, (app: App) => unknown>>

/** The results of one run. It maps the name of each call to its return value, or to the error that it threw. */
export type RaceResults<Calls extends RaceCalls<never>> = { readonly [Name in keyof Calls]: Awaited<ReturnType<Calls[Name]>> | Error }

/** The options of `checkRaces`. */
export interface RaceOptions<App, Calls extends RaceCalls<App>> extends SharedCheckOptions {
  /**
   * Resets all state and returns the application. It runs before every schedule, so keep it quick, and create pools outside it. `DELETE` is
   * several times as fast as `TRUNCATE`.
   */
  readonly setup: () => App | Promise<App>
  /** The calls that run concurrently, by name: up to 5, or 26 with `check`. */
  readonly calls: Calls & RaceCalls<App>
  /**
   * Throws, or returns `false`, if the outcome of a schedule is wrong. By default, the results, the stored data and the outgoing effects
   * must equal those of some serial order. With `check`, the effects are still compared. An error or a 5xx status that no serial order
   * has is a race, unless `check` reads that call's result. A result is the call's value or its error.
   */
  readonly check?: (app: App, results: RaceResults<Calls>) => unknown
  /** Returns the data to compare with the serial orders, in place of all tables and keys. */
  readonly observe?: (app: App) => unknown
  /** Matches the effects that may be repeated or left out: a request by its method and path, such as `POST /search`, or a function by its name. */
  readonly harmless?: RegExp
  /**
   * The names of the gaps that do not fail the test, and the public hosts to which requests with unsafe methods, such as `POST`, may go. A
   * search repeats each request hundreds of times, so it refuses any other such request, and fails.
   */
  readonly accept?: readonly string[]
  /** How the results of the calls are judged. */
  readonly results?: {
    /**
     * Marks the errors and return values that mean "busy, try again", as the statuses 409, 423 and 429 do: an error class, or a synchronous
     * predicate that gets every result. A call that ends so must change nothing, and the others must behave as if it had not run.
     */
    // biome-ignore lint/suspicious/noExplicitAny: a predicate reads the fields of arbitrary errors
    readonly conflict?: ((result: any) => boolean) | (abstract new (...args: never[]) => Error)
    /** Whether to leave the results of successful calls out of the comparison. Data, effects, refusals and errors are still compared. */
    readonly ignore?: boolean
  }
  /**
   * The faults to inject, as an object or a list of names. After the retry and `recover`, the data and effects must equal those of a serial
   * order without faults.
   */
  readonly faults?: RaceFaults | readonly RaceFaultKind[]
  /** Whether to retry a call that a fault has broken. With `false`, the call must have happened entirely or not at all. */
  readonly retry?: boolean
  /** Runs after a crash, to discard the state in memory. If it returns an application, the retry and `recover` get that one. */
  readonly restart?: (app: App) => unknown
  /** Runs after the calls of every schedule, without faults, to finish pending work as an outbox relay does. */
  readonly recover?: (app: App) => unknown
  /** Releases what `setup` created. It runs after every schedule. */
  readonly teardown?: (app: App) => unknown
  /**
   * Runs only the schedule that this string, the `replay` of a `RaceError`, describes. If the string no longer fits the code, the whole
   * search runs, and the result has a warning that says so.
   */
  readonly replay?: string
  /**
   * The maximum number of schedules of the systematic search. Without this option, it runs at most 1,000, and a large one ends sooner,
   * leaving out schedules with several context switches within calls. The result's `untested` then says so. Each kind of sample, such as
   * random schedules, adds at most as many again.
   */
  readonly schedules?: number
  /** Rejects unless every schedule was covered and all I/O was controlled. */
  readonly requireExhaustive?: boolean
  /** The virtual milliseconds by which a timer may overtake other steps; 1,000 by default. */
  readonly latency?: number
  /**
   * The longest pause of a process to allow for, in milliseconds; 30,000 by default. A key to which a call gives a time to live of up to
   * this length may expire at any moment.
   */
  readonly maxPause?: number
  /**
   * Declares that the calls share only servers, and no memory, pool or connection. It makes searches much smaller. If it is untrue, races
   * can be missed or invented.
   */
  readonly separate?: boolean
  /** The path of an HTML file to which the report of a race is written. Nothing is written if no race is found. */
  readonly html?: string
}

/** The coverage of a search that found no race. */
export interface RaceSearchResult extends SharedCheckResult {
  /** The number of concurrent schedules that the systematic search ran. */
  readonly schedules: number
  /** The number of further schedules that were sampled: in lockstep, at random, pair by pair, and with calls that start in one tick. */
  readonly samples?: number
  /**
   * Whether they cover every schedule within `latency` and `maxPause`, all I/O was controlled, all writes were compared, every enabled
   * fault was injected, and no call left a timeout that never fired. If it is false, a race may remain.
   */
  readonly exhausted: boolean
  /**
   * The first part of a search whose calls use servers or files: the orders of their operations, with prompt replies. If these are
   * exhausted, a race can remain only through memory that the calls share. The other schedules also delay replies. Like
   * `exhausted`, the flag is also false if a part of the outcome was not compared.
   */
  readonly serverOrders?: { readonly schedules: number; readonly exhausted: boolean }
  /** The I/O whose order was not varied, such as `a socket to 127.0.0.1:27017`. */
  readonly uncontrolled: readonly string[]
  /** The assumptions and omissions of the search, as sentences. */
  readonly notes: readonly string[]
}

export type GivenRaceOptions = RaceOptions<unknown, RaceCalls<unknown>>

/** The options after `resolveRaceOptions`. */
export interface AnyRaceOptions extends GivenRaceOptions {
  readonly faults?: RaceFaults
}

/** The name under which `recover` runs as a call. */
export const recoveryName = 'recover'

/** The maximum number of concurrent calls. The serial oracle runs every order of the calls, and a replay string has one letter per call. */
const maxCalls = { withoutCheck: 5, withCheck: 26 }

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null
const durationRule: OptionRule = { expected: 'a number of at least 0', fits: (value) => typeof value === 'number' && value >= 0 }
const faultRule: OptionRule = {
  expected: 'true, false or a regular expression',
  fits: (value) => booleanRule.fits(value) || isRegExp(value),
}

export const raceOptionRules: OptionRules<GivenRaceOptions> = {
  setup: true,
  calls: true,
  check: functionRule,
  observe: functionRule,
  harmless: { expected: 'a regular expression, as in /^POST \\/search/', fits: isRegExp },
  accept: acceptRule,
  results: { expected: 'an object, as in { ignore: true }', fits: (value) => isObject(value) && !Array.isArray(value) },
  faults: { expected: "an object or a list, as in { crash: true } or ['crash']", fits: isObject },
  retry: booleanRule,
  restart: functionRule,
  recover: functionRule,
  teardown: functionRule,
  replay: true,
  schedules: {
    expected: 'a positive integer or Infinity',
    fits: (value) => value === Number.POSITIVE_INFINITY || (Number.isInteger(value) && Number(value) > 0),
  },
  requireExhaustive: booleanRule,
  latency: durationRule,
  maxPause: durationRule,
  separate: booleanRule,
  html: { expected: "the path of a file, as in 'race.html'", fits: (value) => typeof value === 'string' && value !== '' },
  ...sharedOptionRules,
  signal: rejectingSignalRule,
}
export const resultRules: OptionRules<NonNullable<GivenRaceOptions['results']>> = {
  conflict: { ...functionRule, expected: "an error class or a function, as in (result) => result.code === 'BUSY'" },
  ignore: booleanRule,
}
const faultRules: OptionRules<RaceFaults> = { crash: faultRule, lostReply: faultRule, duplicate: faultRule, replicaLag: faultRule }

/**
 * Validates the options, and converts a list of faults to an object.
 * @throws UserError `bad-option`
 */
export function resolveRaceOptions(given: GivenRaceOptions): AnyRaceOptions {
  validateOptions('checkRaces', given, { ...raceOptionRules, operations: true } as typeof raceOptionRules)
  const { faults } = given
  const listed = Array.isArray(faults) && { faults: Object.fromEntries(faults.map((kind) => [kind, true])) }
  const options = { ...copyOptions(given, raceOptionRules), ...listed } as AnyRaceOptions
  validateOptions('checkRaces', options.results ?? {}, resultRules, badOption, 'results')
  validateOptions('checkRaces', options.faults ?? {}, faultRules, badOption, 'faults')
  validateCombination(options)
  return options
}

/** Copies the options. Inherited ones, such as the methods of a class, become own members, so that further copies keep them. */
export function copyOptions<T extends object>(given: T, rules: OptionRules<T>): T {
  return Object.fromEntries(Object.keys(rules).flatMap((name) => (name in given ? [[name, Reflect.get(given, name)]] : []))) as T
}

/** Rejects options that are missing or contradict each other. */
function validateCombination(options: AnyRaceOptions): void {
  const fail = (problem: string): never => {
    throw badOption(`checkRaces: ${problem}`)
  }
  const { setup, calls, check, observe, replay, faults = {}, restart, retry } = options
  if (typeof setup !== 'function') fail('setup must be a function that resets all state and returns the application')
  const entries = Object.entries(calls ?? {})
  if (entries.length === 0)
    fail('calls is empty; name the functions that run concurrently, as in { a: (app) => app.sell(), b: ... }, or give operations')
  for (const [name, call] of entries) if (typeof call !== 'function') fail(`calls.${name} must be a function, as in (app) => app.sell()`)
  const limit = check === undefined ? maxCalls.withoutCheck : maxCalls.withCheck - Number(options.recover !== undefined)
  if (entries.length > limit)
    fail(
      `${entries.length} calls are more than the ${limit} that are supported ${check ? 'with' : 'without'} check; most races need two or three`,
    )
  for (const [name, value] of Object.entries({ observe, 'results.ignore': options.results?.ignore }))
    if (check !== undefined && value) fail(`${name} is for the comparison with serial orders, which check replaces; remove one`)
  if (options.recover !== undefined && Object.hasOwn(calls, recoveryName))
    fail(`calls.${recoveryName} has the name of an option; rename it`)
  if (replay !== undefined && (typeof replay !== 'string' || !parseReplay(replay)))
    fail(`${JSON.stringify(replay)} is not a replay string; copy it from the report, as in replay: 'aabba'`)
  if (replay !== undefined && options.requireExhaustive)
    fail('replay runs one schedule, which cannot be exhaustive; remove requireExhaustive')
  if (restart !== undefined && !faults.crash) fail('restart runs after a crash; add faults: { crash: true }')
  if (retry !== undefined && !faults.crash && !faults.lostReply) fail('retry applies after a crash or a lost reply; add one to faults')
}
