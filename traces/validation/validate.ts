/**
 * Trace validation: decides whether some path of a model could have produced the log of a real run. The result is either such a path, or
 * the longest explainable prefix with a diagnosis of the next event.
 *
 * The model's boundary is ignored, because it exists only to keep searches finite. Constants still apply.
 */

import type { Limit } from '../../checker/index.ts'
import { type Model, type ProgramOptions, program, type TraceStep, UserError } from '../../checker/index.ts'
import type { StateShape } from '../../checker/internal.ts'
import { enumerateInitialStates, findIneffectiveOptions, iterateWithWrappers, limits, Machine, Space } from '../../checker/internal.ts'
import { finish } from '../../core/generators.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { type OptionRules, validateOptions } from '../../core/options.ts'
import type { TraceDocument } from '../document/format.ts'
import { noProperty, pathDocument } from '../document/path-document.ts'
import { constraintsOf, hiddenActions, requireArguments } from './constraints.ts'
import { type Failure, failureAt } from './failure.ts'
import type { LogEvent } from './log.ts'
import { type ExplainingStep, ExplanationSearch, type SearchProgress } from './search.ts'

/** The options of `validate`. */
export interface ValidateOptions extends Pick<ProgramOptions, 'constants' | 'bugs'> {
  /** Actions that may occur before any event without being logged. `*` means all actions. Defaults to none. */
  readonly hidden?: readonly string[]
  /**
   * The maximum number of consecutive hidden steps. Unlimited by default. If more might have explained the log, the verdict is
   * `inconclusive`.
   */
  readonly maxHidden?: number
  /** The maximum number of (event, state) pairs. Reaching this or the time or memory limit makes the verdict `inconclusive`. */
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
  readonly bugs: readonly string[]
  /** The verdict: `explained` if `trace` explains the log, `impossible` if no path does, and `inconclusive` if a limit ended the search. */
  readonly verdict: 'explained' | 'impossible' | 'inconclusive'
  /** The limit that ended the search, if any. `hidden` refers to `maxHidden`. */
  readonly limit: Limit | 'hidden' | null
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
  /** The number of (event, state) pairs found. */
  readonly pairs: number
  readonly seconds: number
  /** A complete sentence for each option that had no effect. */
  readonly warnings: readonly string[]
}

/**
 * Searches for a path of the model that explains the events of a log.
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
  const bounds = limits(options)
  // The log decides the workload and the faults, so the model must not derive its own.
  const { questions: _, ...spec } = model.spec
  const instance = program(model.spec.questions === undefined ? model : { ...model, spec }, { constants, bugs })
  const where = options.where ?? 'log'
  const constraints = constraintsOf(instance, events, where)
  const hidden = hiddenActions(instance, options.hidden ?? [], where)
  const machine = new Machine(
    { ...instance, shape: withWholeSets(instance.shape), direct: null, boundary: null, properties: new Map() },
    { checkPurity: true, memoize: true },
  )
  const initial = machine.initialStates(bounds.reserve)
  const limit = yield* enumerateInitialStates(instance, initial, bounds, () => ({ explained: 0, pairs: 0, seconds: bounds.seconds() }))
  const space = new Space(machine, bounds.reserve)
  const search = new ExplanationSearch(space, { constraints, hidden, maxHidden, limits: bounds, order: options.order ?? 'deepest' })
  search.limit = limit
  yield* search.run(initial)
  requireArguments(instance, constraints, machine.actions.instances)
  const isExplained = search.explained === events.length
  const { initial: first, steps } = search.path()
  const stepOf = ({ instance: number }: ExplainingStep): TraceStep[] => {
    const found = machine.actions.instances[number]
    return found === undefined ? [] : [{ action: instance.actions[found.action]?.name as string, args: found.args, process: found.process }]
  }
  const taken = steps.filter((step) => step.instance >= 0)
  const constraint = constraints[search.explained]
  const explained = isExplained ? `all ${events.length} events` : `the first ${search.explained} of ${events.length} events`
  return {
    model: model.name,
    constants: instance.constants,
    bugs: instance.bugs,
    verdict: isExplained ? 'explained' : search.limit === null ? 'impossible' : 'inconclusive',
    limit: isExplained ? null : search.limit,
    events: events.length,
    explained: search.explained,
    trace: pathDocument(
      instance,
      { strategy: 'dfs', seed: null, ...noProperty, message: `explains ${explained} of the log` },
      machine.record(space.peek(first)),
      taken.flatMap(stepOf),
    ),
    stepEvents: taken.map(({ event }) => (event < 0 ? null : event)),
    failure: constraint === undefined ? null : failureAt(search, space, constraint, events[search.explained] as LogEvent),
    pairs: search.pairs,
    seconds: bounds.seconds(),
    warnings: findIneffectiveOptions({ kind: 'validate', options }),
  }
}

/** Stores each set as one value instead of per element, because a logged set is compared as a whole. */
function withWholeSets(shape: StateShape): StateShape {
  const slots = shape.slots.map((flat) => {
    if (flat.slot.kind === 'cell') return flat
    const { among: _, ...slot } = flat.slot
    return { ...flat, slot }
  })
  return { ...shape, slots }
}
