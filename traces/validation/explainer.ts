/** Runs single searches for a path that explains a log, each with its own constants and with the properties that the path must satisfy. */

import { type Finding, type Json, type Limit, type Model, type Program, program, simulation, type TraceStep } from '../../checker/index.ts'
import { enumerateInitialStates, limits, Machine, type SearchLimits, Space, type StateShape } from '../../checker/internal.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { constraintsOf, hiddenActions, requireArguments } from './constraints.ts'
import { type Failure, failureAt } from './failure.ts'
import type { LogEvent } from './log.ts'
import type { ExplainingStep, ExplanationOptions, SearchProgress } from './search.ts'
import { ExplanationSearch } from './search.ts'

export type BoundValues = Readonly<Record<string, number>>

export interface ExplainerOptions extends Pick<ExplanationOptions, 'maxHidden' | 'order'> {
  readonly constants: Readonly<Record<string, unknown>>
  readonly bugs: readonly string[]
  readonly properties: readonly string[] | undefined
  readonly hidden: readonly string[]
  readonly where: string
  readonly limits: Parameters<typeof limits>[0]
}

export interface Attempt {
  /** The bounds that are raised above their defaults. */
  readonly lifted: BoundValues
  /** Selects the violations that no path may contain. By default, properties are not evaluated. */
  readonly forbids?: (finding: Finding) => boolean
  /** The number of pairs at which the search stops with the limit `bounds`, unless the user's limit is lower. */
  readonly maxPairs?: number
}

/** The outcome of one search. */
export interface LogExplanation {
  readonly instance: Program
  readonly lifted: BoundValues
  /** The length of the longest prefix that some path explains. */
  readonly explained: number
  readonly pairs: number
  readonly limit: Limit | 'hidden' | 'bounds' | null
  /** The diagnosis of the first unexplained event, or null if all are explained. */
  readonly failure: Failure | null
  /** The initial state of a path that explains the prefix, by slot name. */
  readonly initial: Readonly<Record<string, Json>>
  readonly steps: readonly (TraceStep & Pick<ExplainingStep, 'event'>)[]
  /** Yields the violations of invariants and step properties in the initial state, and then those of each step. */
  checkPath(): Generator<readonly Finding[], void, void>
}

export class Explainer {
  readonly model: Model
  readonly events: readonly LogEvent[]
  readonly options: ExplainerOptions
  /** The limits on time and memory apply to all searches together. */
  readonly limits: SearchLimits
  /** The number of pairs that the finished searches have found. */
  pairs = 0

  constructor(model: Model, events: readonly LogEvent[], options: ExplainerOptions) {
    this.limits = limits(options.limits)
    // The log decides the workload and the faults, so the model must not derive its own.
    const { questions, ...spec } = model.spec
    this.model = questions === undefined ? model : { ...model, spec }
    this.events = events
    this.options = options
  }

  instantiate(lifted: BoundValues): Program {
    const { constants, bugs, properties } = this.options
    return program(this.model, { constants: { ...constants, ...lifted }, bugs, ...(properties && { properties }) })
  }

  /** @throws UserError if an event or a hidden action does not fit the model */
  *search({ lifted, forbids, maxPairs = Number.POSITIVE_INFINITY }: Attempt): Generator<SearchProgress, LogExplanation, void> {
    const { events, limits, options } = this
    const instance = this.instantiate(lifted)
    // An earlier search has checked all events, and a trial with larger bounds may reach only a few.
    const constraints = constraintsOf(instance, events, options.where, Number.isFinite(maxPairs))
    const hidden = hiddenActions(instance, options.hidden, options.where)
    const machine = new Machine(
      { ...instance, shape: withWholeSets(instance.shape), direct: null, boundary: null, properties: new Map() },
      { checkPurity: true, memoize: true },
    )
    const initial = machine.initialStates(limits.reserve)
    const limit = yield* enumerateInitialStates(instance, initial, limits, () => ({ explained: 0, pairs: 0, seconds: limits.seconds() }))
    const space = new Space(machine, limits.reserve)
    const check = createSafetyCheck(instance, space)
    const search = new ExplanationSearch(space, {
      ...options,
      constraints,
      hidden,
      limits: { ...limits, maxStates: Math.min(limits.maxStates, maxPairs) },
      ...(forbids && { admits: (before, after) => !check(before, after).some(forbids) }),
    })
    search.limit = limit
    yield* search.run(initial)
    requireArguments(instance, constraints, machine.actions.instances)
    this.pairs += search.pairs
    const { explained, pairs } = search
    const path = search.path()
    const taken = path.steps.filter((step) => step.instance >= 0)
    const constraint = constraints.at(explained)
    return {
      instance,
      lifted,
      explained,
      pairs,
      limit: constraint === undefined ? null : search.limit === 'states' && maxPairs < limits.maxStates ? 'bounds' : search.limit,
      failure: constraint === undefined ? null : failureAt(search, space, constraint, events[explained] as LogEvent),
      initial: machine.record(space.peek(path.initial)),
      steps: taken.map(({ instance: number, event }) => {
        const { action, args, process } = machine.actions.describeStep(number)
        return { action: instance.actions[action]?.name as string, args, process, event }
      }),
      *checkPath() {
        yield check(-1, path.initial)
        for (const [i, { state }] of taken.entries()) yield check(taken[i - 1]?.state ?? path.initial, state)
      },
    }
  }
}

/**
 * Returns a function that lists the violations of the step between two states of `space`, and of the state after it. `before` is -1 for an
 * initial state. A log is a finite prefix of a run, so it can show neither a deadlock nor a violation of liveness.
 */
function createSafetyCheck(instance: Program, space: Space): (before: number, after: number) => readonly Finding[] {
  const properties = new Map([...instance.properties].filter(([, { kind }]) => kind === 'always' || kind === 'step'))
  if (properties.size === 0) return () => []
  const hasStepProperties = [...properties.values()].some(({ kind }) => kind === 'step')
  const sim = simulation({ ...instance, properties, done: null })
  const decode = (state: number): Json[] => {
    const record = space.machine.record(space.peek(state))
    return instance.shape.slots.map(({ name }) => record[name] as Json)
  }
  const ofStates = new Map<number, readonly Finding[]>()
  return (before, after) => {
    const ofState = getOrMake(ofStates, after, () => sim.checkState(decode(after)))
    return before < 0 || !hasStepProperties ? ofState : [...sim.checkStep(decode(before), decode(after)), ...ofState]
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
