/**
 * Trace validation: decides whether some path of a model could have produced the log of a real run. The result is either such a path, or
 * the longest explainable prefix with a diagnosis of the next event.
 *
 * The model's boundary and its default bounds are ignored, because they exist only to keep searches finite. Other constants still apply.
 */

import { type Limit, type Model, type ProgramOptions, UserError } from '../../checker/index.ts'
import { findIneffectiveOptions, iterateWithWrappers } from '../../checker/internal.ts'
import { finish } from '../../core/generators.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import { joinWithAnd } from '../../core/text/quantities.ts'
import type { TraceDocument } from '../document/format.ts'
import { noProperty, pathDocument } from '../document/path-document.ts'
import { Explainer, type LogExplanation } from './explainer.ts'
import type { Failure } from './failure.ts'
import { liftToNames, listSizes, searchWithLifting } from './lift-bounds.ts'
import type { LogEvent } from './log.ts'
import type { SearchProgress } from './search.ts'
import { judgeExplanation, type LogViolation, listFindings } from './violation.ts'

/** The options of `validate`. */
export interface ValidateOptions extends Pick<ProgramOptions, 'constants' | 'bugs'> {
  /**
   * The names of the invariants and step properties that the log must not violate. Defaults to all, or to none if a known bug is switched
   * on, because a violation is then expected. An empty list checks none.
   */
  readonly properties?: readonly string[]
  /** Actions that may occur before any event without being logged. `*` means all actions. Defaults to none. */
  readonly hidden?: readonly string[]
  /**
   * The maximum number of consecutive hidden steps. Unlimited by default. If more might have explained the log, the verdict is
   * `inconclusive`.
   */
  readonly maxHidden?: number
  /** The maximum number of (event, state) pairs in one search. Reaching this or the time or memory limit makes the verdict `inconclusive`. */
  readonly maxStates?: number
  /** The time limit, in milliseconds. Unlimited by default. */
  readonly timeMs?: number
  /** The memory limit, in bytes. The default and the maximum is 90% of the machine's memory. */
  readonly memoryBytes?: number
  /** Stops the search at the next progress report. */
  readonly signal?: AbortSignal
  /** The log's name in error messages. Defaults to `log`. */
  readonly where?: string
  /** The search order, for benchmarks. `deepest`, the default, extends the longest explained prefix first. */
  readonly order?: 'deepest' | 'shallowest'
}

const validateOptionNames: OptionRules<ValidateOptions> = {
  constants: true,
  bugs: true,
  properties: true,
  hidden: true,
  maxHidden: true,
  maxStates: true,
  timeMs: true,
  memoryBytes: true,
  signal: true,
  where: true,
  order: true,
}

/** The result of `validate`. */
export interface Validation {
  readonly model: string
  readonly constants: TraceDocument['constants']
  /** The constants marked `isBound` that were raised above their defaults for this log, with their values. */
  readonly lifted: Readonly<Record<string, number>>
  readonly bugs: readonly string[]
  /**
   * The verdict: `explained` if `trace` explains the log, `impossible` if no path does, `violated` if every path that does violates a
   * property, and `inconclusive` if a limit ended the search.
   */
  readonly verdict: 'explained' | 'impossible' | 'violated' | 'inconclusive'
  /**
   * The limit that ended the search, if any. `hidden` refers to `maxHidden`. `bounds` means that raising the bounds which the user did not
   * set allowed too many hidden steps.
   */
  readonly limit: Limit | 'hidden' | 'bounds' | null
  /** The number of events in the log. */
  readonly events: number
  /** The length of the longest prefix that some path explains. */
  readonly explained: number
  /** A path that explains that prefix. */
  readonly trace: TraceDocument
  /** The index of the log event that each step of `trace` explains, or null for a hidden step. */
  readonly stepEvents: readonly (number | null)[]
  /** The diagnosis of the first unexplained event, or null if all are explained. */
  readonly failure: Failure | null
  /** The violation in `trace`, or null. If the verdict is `inconclusive`, another path may explain the log without one. */
  readonly violation: LogViolation | null
  /** The number of (event, state) pairs that all searches found. */
  readonly pairs: number
  readonly seconds: number
  /** The scope of the verdict, as the cases that it does not cover. */
  readonly untested: readonly string[]
  /** A complete sentence for each option that had no effect. */
  readonly warnings: readonly string[]
}

/**
 * Searches for a path of the model that explains the events of a log, and that satisfies the model's invariants and step properties.
 *
 * @throws UserError if the model or options are invalid, or an event refers to an unknown action, argument or slot
 * @example
 * const { events } = readLog(readFileSync('run.jsonl', 'utf8'), 'run.jsonl')
 * const validation = validate(model, events, { hidden: ['timeout'] })
 * if (validation.verdict !== 'explained') console.log(showValidation(validation))
 */
export function validate(model: Model, events: readonly LogEvent[], options: ValidateOptions = {}): Validation {
  return finish(validating(model, events, options))
}

/** Incremental version of `validate`, which yields progress a few times a second. */
export function validating(
  model: Model,
  events: readonly LogEvent[],
  options: ValidateOptions = {},
): Generator<SearchProgress, Validation, void> {
  return iterateWithWrappers(explainLog(model, events, options))
}

function* explainLog(model: Model, events: readonly LogEvent[], options: ValidateOptions): Generator<SearchProgress, Validation, void> {
  validateOptions('validate', options, validateOptionNames, badHistoryOption)
  const { maxHidden = Number.POSITIVE_INFINITY, constants = {}, bugs = [] } = options
  if (maxHidden !== Number.POSITIVE_INFINITY && !(Number.isSafeInteger(maxHidden) && maxHidden >= 0))
    throw new UserError('bad-option', `maxHidden must be a non-negative integer, not ${maxHidden}`)
  const { properties, hidden = [], where = 'log', order = 'deepest' } = options
  const explainer = new Explainer(model, events, { constants, bugs, properties, hidden, maxHidden, where, order, limits: options })
  const found = yield* searchWithLifting(explainer, { lifted: liftToNames(explainer) })
  const expectsViolation = bugs.length > 0 && properties === undefined
  const { explanation, violation, limit } =
    found.failure === null && !expectsViolation && properties?.length !== 0
      ? yield* judgeExplanation(explainer, found)
      : { explanation: found, violation: null, limit: found.limit }
  const { instance, lifted, explained, failure, initial, steps } = explanation
  const verdict = limit !== null ? 'inconclusive' : failure !== null ? 'impossible' : violation !== null ? 'violated' : 'explained'
  const untested = verdict === 'explained' && expectsViolation ? [yield* describeExpectedViolations(explainer, found)] : []
  const unset = verdict === 'impossible' ? listSizes(explainer, found) : []
  if (unset.length > 0) untested.push(`larger values of ${joinWithAnd(unset)}; if the run had more, set the constants`)
  const prefix = failure === null ? `all ${events.length} events` : `the first ${explained} of ${events.length} events`
  return {
    model: model.name,
    constants: instance.constants,
    lifted,
    bugs: instance.bugs,
    verdict,
    limit,
    events: events.length,
    explained,
    trace: pathDocument(instance, { strategy: 'dfs', seed: null, ...noProperty, message: `explains ${prefix} of the log` }, initial, steps),
    stepEvents: steps.map(({ event }) => (event < 0 ? null : event)),
    failure,
    violation,
    pairs: explainer.pairs,
    seconds: explainer.limits.seconds(),
    untested,
    warnings: findIneffectiveOptions({ kind: 'validate', options }),
  }
}

/** Returns the entry of `untested` for a model with a known bug. It tells the author of a scenario whether any property rejects it. */
function* describeExpectedViolations(explainer: Explainer, explanation: LogExplanation): Generator<SearchProgress, string, void> {
  const { findings, limit } = yield* listFindings(explainer, explanation)
  const violated = joinWithAnd(findings.map(({ property }) => property)) || 'no invariant or step property'
  return `the properties, because a known bug is switched on${limit === null ? `; the path that was found violates ${violated}` : ''}`
}
