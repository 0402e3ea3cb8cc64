/** Turns a user's in-process implementation into a `Target` by mapping model actions to function calls. */

import { type Json, type Model, type Simulation, type State, UserError } from '../../checker/index.ts'
import { memoize } from '../../core/collections.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { badHistoryOption } from '../../core/history-options.ts'
import { plain, sameJson } from '../../core/json.ts'
import { booleanRule, stringRule, validateOptions } from '../../core/options.ts'
import type { AdaptedTransition } from '../document/adapt-trace.ts'
import type { Replay } from '../document/replay.ts'
import { literal } from '../drawing/literal.ts'
import { removeTags } from '../drawing/tagged-values.ts'
import { listModelSteps, type ModelStep } from '../replay/correct-model.ts'
import type { Scenario } from '../replay/scenario.ts'
import { openInProcess, type Target } from '../replay/target.ts'
import { CallAdapter, type CalledSystem, callUserFunction } from './call-adapter.ts'
import { type CallStep, describeStep } from './call-step.ts'
import { predictCorrectValues } from './correct-values.ts'
import { findRequiredSteps } from './required-steps.ts'

/** A model step, as passed to `returns`. `before` and `after` have the same form as the states that the model's functions receive. */
export interface ImplementationStep<State> {
  readonly before: State
  readonly after: State
  /** The action's arguments: the `each` value, if any, then the `over` value. */
  readonly args: readonly Json[]
}

/** Performs a model action on the implementation. Receives the action's arguments. */
export type StepCall<System> = (system: System, ...args: readonly never[]) => unknown

/** The long form of a `StepCall`, with an expected result or custom arguments. */
export interface CallSpec<System, State> {
  /** Makes the call on the real system. */
  readonly do: StepCall<System>
  /** Computes the expected (awaited) return value of `do`. If omitted, the return value is not compared. */
  readonly returns?: (step: ImplementationStep<State>) => unknown
  /**
   * Maps the action's arguments to those of `do`. Defaults to the identity. Steps of one process that call the same function with the same
   * arguments are alternatives, and the implementation may behave like any of them.
   */
  readonly with?: (...args: readonly never[]) => readonly Json[]
}

/** Declares an action as an alternative outcome of the call made by the action named in `of`. */
export interface OutcomeSpec<State> {
  /** The action whose call can also have this outcome. */
  readonly of: string
  /** Computes the return value that the call has in this outcome. If omitted, it is not compared. */
  readonly returns?: (step: ImplementationStep<State>) => unknown
  /** Maps this action's arguments to those of the call. Defaults to the identity. */
  readonly with?: (...args: readonly never[]) => readonly Json[]
}

/** The argument of `implementation`: how to run each action of a model on the real system, and what to compare. */
export interface ImplementationSpec<System, State> {
  /** The name used in reports. */
  readonly name: string
  /** The model that the system implements. */
  readonly model: Model
  /** Creates a fresh system in the model's initial state. Called for each walk. */
  readonly start: (constants: Readonly<Record<string, number | boolean | string>>) => System | Promise<System>
  /** Maps every model action to a call, or to `null` if it requires none. A call receives the system and the action's arguments. */
  readonly actions: Readonly<Record<string, StepCall<System> | CallSpec<System, State> | OutcomeSpec<State> | null>>
  /** Projects the system and the model state to JSON values that must be equal after each step. */
  readonly see?: { readonly real: (system: System) => unknown; readonly model: (state: State) => unknown }
  /**
   * Returns true if an error means that the step was rejected without effect, such as a serialization failure. The walk then counts as
   * prevented. Any other error is a divergence, and so is the refusal to deliver a message that the model requires.
   */
  readonly isRefusal?: (error: unknown) => boolean
  /** Releases the system after a walk. */
  readonly stop?: (system: System) => void | Promise<void>
  /**
   * Gives the system real timers and clocks from the start. By default, time is virtual until the system uses a socket, a file or another
   * process. Set this if it reads a real clock in another way, or waits in a synchronous loop.
   */
  readonly realTime?: boolean
}

/**
 * Creates a target for fuzzing or replay from an in-process implementation of a model.
 *
 * @throws UserError `bad-option` if the specification is inconsistent
 * @example
 * export default implementation<Lock, LockState>({
 *   name: 'my lock',
 *   model: lock,
 *   start: () => new Lock(),
 *   actions: { acquire: (lock, client: number) => lock.acquire(client), release: (lock, client: number) => lock.release(client) },
 *   see: { real: (lock) => lock.holder, model: (s) => s.holder },
 * })
 */
export function implementation<System, State>(spec: ImplementationSpec<System, State>): Target {
  validateOptions(
    'implementation',
    spec,
    { name: stringRule, model: true, start: true, actions: true, see: true, isRefusal: true, stop: true, realTime: booleanRule },
    badHistoryOption,
  )
  const missing = (['name', 'model', 'actions'] as const).find((option) => spec[option] === undefined)
  if (missing !== undefined) throw new UserError('bad-option', `implementation: the option "${missing}" is missing; add it`)
  const { name, model } = spec
  requireFunctions(name, { start: spec.start, isRefusal: spec.isRefusal, stop: spec.stop })
  if (spec.see !== undefined) {
    validateOptions(`${name}: see`, spec.see, { real: true, model: true }, badHistoryOption)
    requireFunctions(`${name}: see`, { real: spec.see.real, model: spec.see.model })
  }
  const actions = new Map(
    Object.entries(spec.actions).map(([action, given]) => [action, resolveAction(spec as UntypedSpec, action, given)]),
  )
  const walkSteps = new WeakMap<AdaptedTransition, CallStep>()
  return {
    name,
    about: `an implementation of ${model.name}`,
    models: [model.name],
    levels: [],
    isInProcess: true,
    isImplementation: true,
    isSilent: spec.see === undefined && [...actions.values()].every(({ returns }) => returns === null),
    missing: () => null,
    plan: (replay) => planOf(spec as UntypedSpec, actions, replay, walkSteps),
    open: async (options, _, { trace }) => ({
      ...openInProcess(name, options, () => {
        const { see, isRefusal, stop, realTime } = spec as UntypedSpec
        return new CallAdapter(name, {
          start: () => spec.start(trace.constants),
          calls: callsOf(actions),
          see: see?.real,
          isRefusal,
          stop,
          realTime,
        })
      }),
      warnings: options.level === undefined ? [] : [`--level has no effect: ${name} has no levels.`],
    }),
  }
}

/**
 * Tests structurally whether a value is a `Target`, so that handwritten targets and those from another copy of this package are accepted.
 */
export function isTarget(value: unknown): value is Target {
  const { name, models, plan, open } = (value ?? {}) as Partial<Target>
  return typeof name === 'string' && Array.isArray(models) && typeof plan === 'function' && typeof open === 'function'
}

type UntypedSpec = ImplementationSpec<unknown, unknown>

/** A normalized entry of `actions`. `call` is the name of the action whose function is called. */
interface ResolvedAction {
  readonly call: string
  readonly do: StepCall<unknown> | null
  readonly returns: ((step: ImplementationStep<unknown>) => unknown) | null
  readonly with: ((...args: readonly never[]) => readonly Json[]) | null
}

function resolveAction({ name, actions }: UntypedSpec, action: string, entry: unknown): ResolvedAction {
  if (entry === null) return { call: action, do: null, returns: null, with: null }
  if (typeof entry === 'function') return { call: action, do: entry as StepCall<unknown>, returns: null, with: null }
  const where = `${name}: action ${action}`
  validateOptions(where, entry as object, { do: true, of: true, returns: true, with: true }, badHistoryOption)
  const { do: perform, of, returns = null, with: args = null } = entry as Partial<CallSpec<unknown, unknown> & OutcomeSpec<unknown>>
  const { of: _, ...functions } = entry as object & { readonly of?: string }
  requireFunctions(where, functions)
  if (of === undefined) {
    if (perform !== undefined) return { call: action, do: perform, returns, with: args }
    throw new UserError('bad-option', `${name}: action ${action} has neither "do" nor "of"; add one of them`)
  }
  const called = actions[of]
  if (called === undefined || called === null || (typeof called === 'object' && !('do' in called)))
    throw new UserError('bad-option', `${name}: action ${action}: "of" refers to ${of}, which has no function; name an action that has one`)
  const isCompared = typeof called === 'object' && called.returns !== undefined
  if (isCompared !== (returns !== null))
    throw new UserError('bad-option', `${name}: only one of the actions ${of} and ${action} has "returns"; add it to both or neither`)
  return { call: of, do: null, returns, with: args }
}

/** Throws unless every value is a function. Only the options in `optional` may be undefined. */
function requireFunctions(where: string, values: Readonly<Record<string, unknown>>): void {
  const wrong = Object.entries(values).find(
    ([name, value]) => typeof value !== 'function' && !(optional.includes(name) && value === undefined),
  )
  if (wrong !== undefined) throw new UserError('bad-option', `${where}: ${wrong[0]} must be a function`)
}

const optional = ['isRefusal', 'stop']

function callsOf(actions: ReadonlyMap<string, ResolvedAction>): CalledSystem['calls'] {
  const called = [...actions].filter(([action, { call }]) => call === action)
  return new Map(called.map(([action, { do: perform, returns }]) => [action, { do: perform, isCompared: returns !== null }]))
}

type ResolvedActions = ReadonlyMap<string, ResolvedAction>

/** @param walkSteps caches the steps of walks, because the search for another branch plans many paths with a common prefix */
function planOf(spec: UntypedSpec, actions: ResolvedActions, replayed: Replay, walkSteps: WeakMap<AdaptedTransition, CallStep>): Scenario {
  const { trace } = replayed
  const transitions: readonly AdaptedTransition[] = replayed.transitions
  const modelSteps = listModelSteps(replayed)
  const predict = ({ simulation, before, after }: ModelStep, i: number, isDisabled = false): Json => {
    const { resolvedAction, args } = mapStep(spec, actions, transitions[i] as AdaptedTransition)
    const step = { before: viewAt(simulation, before), after: viewAt(simulation, after), args }
    // The model predicts no result for a call that it disables.
    return expectedValue(spec, isDisabled ? { ...resolvedAction, returns: null } : resolvedAction, step)
  }
  const predictOwn = memoize((i: number) => predict(modelSteps[i] as ModelStep, i, transitions[i]?.disabled !== undefined))
  const matchesTrace = (value: Json, i: number): boolean => sameJson(value, predictOwn(i))
  const { refusals, judge } = predictCorrectValues(spec.model, replayed, { predict, matchesTrace, see: spec.see?.model })
  const required = findRequiredSteps(spec.model, replayed)
  const steps = transitions.map((transition, i) => {
    const plan = (): CallStep => ({
      ...planCall(spec, actions, replayed.simulation, transition, predictOwn(i)),
      of: i + 1,
      refusals: (refusals[i] ?? []).map((other) => ({ kind: 'ok', value: other })),
      ...required[i],
    })
    return trace.kind === 'path' ? getOrMake(walkSteps, transition, plan) : plan()
  })
  return { name: `${trace.property} of ${trace.model}`, steps, history: () => [], judge }
}

function mapStep(
  { name, model }: UntypedSpec,
  actions: ResolvedActions,
  { action, args }: AdaptedTransition,
): { readonly resolvedAction: ResolvedAction; readonly args: readonly Json[] } {
  const resolvedAction = actions.get(action)
  if (resolvedAction !== undefined) return { resolvedAction, args: args.map((label) => removeTags(label)) as readonly Json[] }
  throw new UserError(
    'bad-option',
    `${name}: action ${action} of ${model.name} is missing; add it to "actions", as null if it needs no call`,
  )
}

/** @param value the observation that the model predicts */
function planCall(
  spec: UntypedSpec,
  actions: ResolvedActions,
  sim: Simulation,
  transition: AdaptedTransition,
  value: Json,
): Omit<CallStep, 'of'> {
  const { action, process, disabled } = transition
  const { resolvedAction, args } = mapStep(spec, actions, transition)
  const argumentList = callUserFunction(
    `${spec.name}: "with" of ${action}`,
    () => resolvedAction.with?.(...(args as readonly never[])) ?? args,
  )
  const text = describeStep(transition)
  const hasSameCall = (other: Pick<AdaptedTransition, 'action'>): boolean => actions.get(other.action)?.call === resolvedAction.call
  // Without `with`, the process is an argument of the call.
  const mayBeAnonymous = [...actions.values()].some((other) => other.call === resolvedAction.call && other.with !== null)
  const hasCall = spec.actions[action] !== null
  const states = disabled?.former ?? transition.former
  const [former] = states
    ? tryExpectedValue(spec, resolvedAction, { before: viewAt(sim, states[0]), after: viewAt(sim, states[1]), args })
    : []
  const showsBug = (observed: Json): boolean => sameJson((observed as Observation).seen, (former as Observation).seen)
  return {
    step: {
      kind: 'operation',
      actor: process === null ? 'environment' : String(process),
      operation: resolvedAction.call,
      argument: plain(argumentList),
    },
    text,
    allowed: [{ kind: 'ok', value }],
    show: formatObservation,
    hasCall,
    mayShareCall: (other) => other.process === process && hasSameCall(other),
    ...(mayBeAnonymous && { mayShareAnonymousCall: hasSameCall }),
    ...(disabled && hasCall && expectNoEffect(text, value, former)),
    ...(!disabled && former !== undefined && !showsBug(value) && { showsBug }),
  }
}

/** The values that are compared after a call: its result if the action has `returns`, and the state if there is a `see`. */
type Observation = { readonly returned?: Json; readonly seen?: Json }

/**
 * Returns the comparisons for a call that the model disables. It must leave the state as in `expected`, and not answer as it did before.
 *
 * @param former The observation in the counterexample, if it is known.
 */
function expectNoEffect(text: string, expected: Json, former: Json | undefined): Pick<CallStep, 'compare' | 'isDeclined'> {
  return {
    compare: (observed) => {
      const { returned, seen } = observed as Observation
      const prefix = `${text}: observed ${formatObservation(observed)}`
      if (!sameJson(seen, (expected as Observation).seen))
        return { verdict: 'diverged', reason: `${prefix}, but the model predicts ${formatObservation(expected)}` }
      return returned !== undefined && sameJson(observed, former)
        ? { verdict: 'diverged', reason: `${prefix}, as in the counterexample` }
        : null
    },
    isDeclined: (observed) => former !== undefined && !sameJson(observed, former),
  }
}

/**
 * Returns the expected value as a list, which is empty if the user's functions throw. They need not be defined for steps that the model
 * never takes.
 */
function tryExpectedValue(spec: UntypedSpec, resolvedAction: ResolvedAction, step: ImplementationStep<unknown>): Json[] {
  try {
    return [expectedValue(spec, resolvedAction, step)]
  } catch {
    return []
  }
}

function viewAt(sim: Simulation, state: State | undefined): unknown {
  return sim.view(state ?? [])
}

/** Computes the expected result of a step from the user's `returns` and `see.model` functions. */
function expectedValue({ name, see }: UntypedSpec, { call, returns }: ResolvedAction, step: ImplementationStep<unknown>): Json {
  return {
    ...(returns !== null && { returned: callUserFunction(`${name}: "returns" of ${call}`, () => returns(step)) }),
    ...(see !== undefined && { seen: callUserFunction(`${name}: see.model`, () => see.model(step.after)) }),
  }
}

function formatObservation(value: unknown): string {
  const { returned, seen } = value as Observation
  const parts = [...(returned === undefined ? [] : [literal(returned)]), ...(seen === undefined ? [] : [`state ${literal(seen)}`])]
  return parts.join(', ') || 'ok'
}
