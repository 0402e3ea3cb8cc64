/** Turns an implementation driver into a `Target`, by planning each model step as one line of the protocol. */
import { type Json, type Model, type Program, program, type Simulation, type State, type Transition } from '../../../checker/index.ts'
import { memoize } from '../../../core/collections.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { suggest } from '../../../core/names.ts'
import { plural } from '../../../core/text/quantities.ts'
import { type AdaptedTransition, isWalk } from '../../document/adapt-trace.ts'
import { findDecisiveSlots, type Replay, stepText } from '../../document/replay.ts'
import { type CallStep, describeStep } from '../../fuzz/call-step.ts'
import { assessMatchingRun } from '../../fuzz/matching-run.ts'
import { findRequiredSteps } from '../../fuzz/required-steps.ts'
import { correctStates, findCorrectDesigns } from '../../replay/correct-model.ts'
import type { HistoryFinding, Scenario } from '../../replay/scenario.ts'
import { type OpenTarget, openInProcess, type Target, type TargetOptions } from '../../replay/target.ts'
import type { DriverProcess } from '../driver-process.ts'
import type { JsonObject } from '../protocol.ts'
import { type ComparedVariables, createDriverStep, DriverAdapter } from './driver-adapter.ts'
import { describeDifference, type ExpectedValue, formatJson, matches } from './expected-value.ts'
import { encodeArguments, encodeConstants, encodeVariables, isPartOf, type ModelVariables, readVariables } from './model-view.ts'
import type { ImplementationInput } from './protocol.ts'

/** Returns the states in which the model without its bugs may be after a step. */
type CorrectOutcomes = () => readonly ModelVariables[]

export class DriverTarget implements Target {
  readonly name: string
  readonly about: string
  readonly models: readonly string[]
  readonly levels: readonly string[] = []
  readonly isImplementation = true
  readonly adapter: DriverAdapter
  readonly #model: Model
  /**
   * Caches the variables of each state. The search for another branch plans many paths with a common prefix, so states and the steps that
   * lead to them are cached.
   */
  readonly #variables: WeakMap<State, ModelVariables> = new WeakMap()
  readonly #steps: WeakMap<Transition, CallStep> = new WeakMap()
  readonly #starts: WeakMap<State, CallStep> = new WeakMap()

  /**
   * @param process remains the caller's to close
   * @throws UserError if the process is not an implementation driver
   */
  constructor(process: DriverProcess, model: Model) {
    this.adapter = new DriverAdapter(process)
    this.name = this.adapter.name
    this.about = `an implementation of ${model.name}`
    this.models = [model.name]
    this.#model = model
  }

  missing(): null {
    return null
  }

  /**
   * Validates the driver's actions against the model, and opens the target.
   * @throws UserError `bad-driver` if the driver's first line maps an action that the model does not have
   */
  async open(options: TargetOptions, _: Scenario, replayed: Replay): Promise<OpenTarget> {
    this.#validateActions(replayed.program)
    return openInProcess(this.name, options, () => this.adapter)
  }

  plan(replayed: Replay): Scenario {
    const { trace, simulation: sim, states, transitions } = replayed
    const initial = states[0] as State
    // Lazy, because most plans are candidates for another branch, and are discarded.
    const withoutBugs = memoize(() => {
      const correct = trace.kind === 'path' || trace.bugs.length === 0 ? [] : correctStates(this.#model, replayed)
      const designs = findCorrectDesigns(this.#model, replayed)
      return transitions.map((_, i) => [
        ...(correct[i] ?? []).map((state) => this.#variablesOf(sim, state)),
        ...designs
          .map((design) => this.#variablesOf(design.simulation, design.states[i + 1] as State))
          .filter((variables) => this.adapter.variables.compared.every((name) => variables.has(name))),
      ])
    })
    const required = findRequiredSteps(this.#model, replayed)
    const steps = transitions.map((transition, i) => {
      const planStep = (): CallStep => ({
        ...this.#planStep(sim, states[i] as State, transition, i + 1, () => withoutBugs()[i] ?? []),
        ...required[i],
      })
      return trace.kind === 'path' ? getOrMake(this.#steps, transition, planStep) : planStep()
    })
    return {
      name: `${trace.property} of ${trace.model}`,
      steps: [getOrMake(this.#starts, initial, () => this.#planStart(sim, initial)), ...steps],
      history: () => [],
      judge: isWalk(replayed) ? null : () => this.#assess(replayed, withoutBugs()),
    }
  }

  /**
   * Ends a run, and returns what its result must say about the variables.
   * @throws UserError `bad-driver` if the driver has misbehaved at any time
   */
  conclude(): { readonly variables: ComparedVariables; readonly untested: readonly string[] } {
    const { process, variables } = this.adapter
    process.verify()
    const { notCompared } = variables
    const scope = `the variables that the driver does not report: ${notCompared.join(', ')}`
    return { variables, untested: notCompared.length === 0 ? [] : [scope] }
  }

  #variablesOf(sim: Simulation, state: State): ModelVariables {
    return getOrMake(this.#variables, state, () => readVariables(sim, state))
  }

  #planStart(sim: Simulation, initial: State): CallStep {
    const variables = this.#variablesOf(sim, initial)
    const input = { do: 'start', model: this.#model.name, constants: encodeConstants(sim), state: encodeVariables(variables) } as const
    return { step: createDriverStep('start', input), of: 0, hasCall: true, ...this.#expect('start', variables, variables, () => []) }
  }

  #planStep(sim: Simulation, before: State, transition: AdaptedTransition, of: number, withoutBugs: CorrectOutcomes): CallStep {
    const { action, after, disabled } = transition
    const args = encodeArguments(sim, before, transition)
    const input = this.#mapStep(action, args)
    const former = (disabled?.former ?? transition.former)?.[1]
    const isAsBefore = (observed: Json): boolean =>
      former === undefined || this.#describeDifference(this.#variablesOf(sim, former), observed as JsonObject) === null
    return {
      step: createDriverStep(input?.action ?? action, input),
      of,
      hasCall: input !== null,
      mayShareCall: (other) => this.#callOf(other.action) === this.#callOf(action),
      ...(disabled && input !== null && { isDeclined: (observed: Json) => !isAsBefore(observed) }),
      ...(!disabled && former !== undefined && { showsBug: isAsBefore }),
      ...this.#expect(describeStep({ ...transition, args }), this.#variablesOf(sim, before), this.#variablesOf(sim, after), withoutBugs),
    }
  }

  #callOf(action: string): string {
    const { actions } = this.adapter.greeting
    return (Object.hasOwn(actions, action) && actions[action]?.of) || action
  }

  /** Applies the `actions` of the driver's first line. Returns null if the step makes no call. */
  #mapStep(action: string, args: readonly Json[]): Extract<ImplementationInput, { do: 'step' }> | null {
    const { greeting, process } = this.adapter
    const mapping = Object.hasOwn(greeting.actions, action) ? greeting.actions[action] : undefined
    if (mapping === null) return null
    const beyond = mapping?.args?.find((position) => position >= args.length)
    if (beyond !== undefined)
      process.fail({
        problem: `asks for argument ${beyond} of ${stepText({ action, args })}, which has ${plural(args.length, 'argument')}`,
        remedy: 'list positions in "args", counting from 0',
      })
    return { do: 'step', action: mapping?.of ?? action, args: mapping?.args?.map((position) => args[position] as Json) ?? args }
  }

  #expect(
    text: string,
    before: ModelVariables,
    after: ModelVariables,
    withoutBugs: CorrectOutcomes,
  ): Pick<CallStep, 'text' | 'allowed' | 'compare' | 'show'> {
    return {
      text,
      allowed: [{ kind: 'ok', value: encodeVariables(after) }],
      compare: (observed) => {
        const difference = this.#describeDifference(after, observed as JsonObject)
        if (difference === null) return null
        const isCorrect = withoutBugs().some((variables) => this.#describeDifference(variables, observed as JsonObject) === null)
        return { verdict: isCorrect ? 'prevented' : 'diverged', reason: `${text}: ${difference}` }
      },
      // Whole states would not fit in a table, so only the variables that changed or should have changed are shown.
      show: (value) => {
        const state = value as JsonObject
        const isUnchanged = (name: string): boolean =>
          [before, after].every((variables) => matches(variables.get(name) as ExpectedValue, state[name] as Json))
        const shown = this.adapter.variables.compared.filter((name) => !isUnchanged(name))
        return shown.map((name) => `${name}=${formatJson(state[name] as Json)}`).join(' ') || (text === 'start' ? 'ok' : 'unchanged')
      },
    }
  }

  #describeDifference(expected: ModelVariables, observed: JsonObject): string | null {
    for (const name of this.adapter.variables.compared) {
      const difference = describeDifference(expected.get(name) as ExpectedValue, observed[name] as Json, name)
      if (difference !== null) return difference
    }
    return null
  }

  /** Decides whether a run that matched every step of a counterexample shows its violation in the variables that the driver reports. */
  #assess(replayed: Replay, withoutBugs: readonly (readonly ModelVariables[])[]): HistoryFinding {
    const { trace, simulation: sim, states } = replayed
    const { compared } = this.adapter.variables
    if (trace.bugs.length === 0) {
      const slots = findDecisiveSlots(replayed).map((slot) => sim.program.shape.slots[slot]?.name ?? '')
      const read = [...this.#variablesOf(sim, states.at(-1) as State).keys()].filter((name) => slots.some((slot) => isPartOf(slot, name)))
      return assessMatchingRun(trace, read.length === 0 || read.some((name) => compared.includes(name)), `report ${read.join(' and ')}`)
    }
    const differs = withoutBugs.some((candidates, i) => {
      const observed = encodeVariables(this.#variablesOf(sim, states[i + 1] as State))
      return candidates.some((variables) => this.#describeDifference(variables, observed) !== null)
    })
    return assessMatchingRun(trace, differs, 'report more variables')
  }

  #validateActions(instance: Program): void {
    const { greeting, process } = this.adapter
    const namesOf = ({ actions }: Program): string[] => actions.map(({ name }) => name)
    const names = namesOf(instance)
    // One driver serves every configuration of a model, so it may name an action that only the defaults or a known bug have.
    const existsElsewhere = (action: string): boolean =>
      [[], ...Object.keys(this.#model.bugs).map((bug) => [bug])].some((bugs) => namesOf(program(this.#model, { bugs })).includes(action))
    for (const [mapped, mapping] of Object.entries(greeting.actions)) {
      const unknown = [mapped, mapping?.of ?? mapped].find((action) => !names.includes(action) && !existsElsewhere(action))
      if (unknown !== undefined)
        process.fail({
          problem: `names "${unknown}" in its first line, which is not an action of ${this.#model.name}`,
          remedy: suggest(unknown, names).slice(2),
        })
    }
    if (names.length > 0 && names.every((action) => greeting.actions[action] === null))
      process.fail({ problem: 'maps every action to no call, so nothing can be tested', remedy: 'remove an action from "actions"' })
  }
}
