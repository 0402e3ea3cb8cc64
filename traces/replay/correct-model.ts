/**
 * Runs a trace's steps in the model with its bugs disabled, to predict how a correct system responds. Each step is applied twice: to the
 * trace's own state, and to the state that the correct model has reached independently. Message contents may differ in the latter, so
 * messages are matched by receiver, sender and kind.
 */
import {
  check,
  isUserError,
  type Json,
  type Model,
  program,
  type Simulation,
  type State,
  simulation,
  type TraceStep,
  type Transition,
} from '../../checker/index.ts'
import { initialStateOf } from '../../checker/internal.ts'
import { sameJson } from '../../core/json.ts'
import { propertiesOf } from '../document/format.ts'
import { findClaim, type Replay } from '../document/replay.ts'

/** A step of a model, with the states around it. If the model cannot take the step, it changes nothing. */
export interface ModelStep extends Pick<Transition, 'after' | 'effects'> {
  readonly simulation: Simulation
  readonly before: State
}

export function listModelSteps({ simulation: sim, states, transitions }: DesignRun): ModelStep[] {
  return transitions.map(({ effects }, i) => ({ simulation: sim, before: states[i] ?? [], after: states[i + 1] ?? [], effects }))
}

/** Returns the states that a correct system may be in after each step; see `listCorrectSteps`. */
export function correctStates(model: Model, replayed: Replay): readonly (readonly State[])[] {
  return listCorrectSteps(model, replayed).map((steps) => steps.map(({ after }) => after))
}

/**
 * Returns the ways in which a correct system may take each step: from the independently reached state, and then from the trace's state if
 * the step is enabled there. The model's slots must not depend on its bugs.
 */
export function listCorrectSteps(model: Model, replayed: Replay): readonly (readonly ModelStep[])[] {
  const { trace, states, simulation: sim } = replayed
  const { registry } = replayed.program
  const { constants, steps } = trace
  const correct = simulation(program(model, { constants, bugs: [], properties: propertiesOf(trace) }))
  // Each program decodes states of the other, which may hold classes and constants that its own steps never store.
  correct.program.registry.peer = registry
  registry.peer = correct.program.registry
  let independent = states[0] ?? []
  return steps.map((step, i) => {
    const [before, here] = [independent, states[i] ?? []]
    const fromHere = findTransition(correct, here, step)
    const { after = before, effects = [] } = findTransition(correct, before, step) ?? takeSimilar(correct, before, step) ?? {}
    independent = after
    const alone = { simulation: sim, before, after, effects }
    return fromHere === null ? [alone] : [alone, { simulation: sim, before: here, after: fromHere.after, effects: fromHere.effects }]
  })
}

/** A trace's steps in another configuration of its model. */
export type DesignRun = Pick<Replay, 'simulation' | 'states' | 'transitions'>

/**
 * Returns the runs of the designs that take a counterexample's steps without violating its property. Each differs from the trace in one
 * flag or choice. This applies only to a trace without bugs, whose constants select the faulty design.
 */
export function findCorrectDesigns(model: Model, replayed: Replay): readonly DesignRun[] {
  const { trace } = replayed
  if (trace.bugs.length > 0 || (trace.kind !== 'always' && trace.kind !== 'step')) return []
  return mapDesigns(model, trace, (sim, initial) => {
    const run = runWithoutViolation(sim, initial, trace)
    return run === null || behavesAlike(run, replayed) ? [] : [run]
  })
}

/** The most states that are searched to show that a design is correct. */
const maxDesignStates = 200_000

/** Returns the indexes of the steps that a correct design cannot take, such as the deliveries of messages that only a bug sends. */
export function findAvoidableSteps(model: Model, { trace, transitions }: Replay): readonly number[] {
  return mapDesigns(model, trace, (sim, initial) => {
    let state = initial
    const taken = trace.steps.map((step) => {
      const transition = findTransition(sim, state, step)
      state = transition?.after ?? state
      return transition
    })
    if (trace.bugs.length > 0) return taken.flatMap((transition, i) => (transition === null ? [i] : []))
    // A flag may merely disable a step or change a message. It explains a missing message only if its design has taken all earlier steps,
    // as the code has, has sent something else on the way, and satisfies the property.
    const first = taken.indexOf(null)
    if (first === -1 || sameJson(listSent(taken.slice(0, first)), listSent(transitions.slice(0, first)))) return []
    const options = { constants: sim.program.constants, properties: propertiesOf(trace), maxStates: maxDesignStates }
    const { violations, limit } = check(model, options)
    return violations.length === 0 && limit === null ? [first] : []
  })
}

function listSent(transitions: readonly (Transition | null)[]): Json[] {
  return transitions.flatMap((one) => one?.effects ?? []).flatMap((effect) => (effect.kind === 'send' ? [effect.argument] : []))
}

/**
 * Calls `run` for each design that may be correct, and concatenates the results. If the trace has bugs, the only such design is the model
 * without them. Otherwise there is one for each other value of a flag or choice.
 */
function mapDesigns<T>(model: Model, trace: Replay['trace'], run: (sim: Simulation, initial: State) => readonly T[]): T[] {
  const variants = Object.entries(model.constants).flatMap(([name, declaration]) => {
    const current = trace.constants[name]
    const choices = typeof declaration === 'object' && 'oneOf' in declaration ? (declaration.oneOf ?? []) : []
    const others = typeof current === 'boolean' ? [!current] : choices.filter((choice) => choice !== current)
    return others.map((value) => ({ ...trace.constants, [name]: value }))
  })
  return (trace.bugs.length > 0 ? [trace.constants] : variants).flatMap((constants) => {
    try {
      const sim = simulation(program(model, { constants, properties: propertiesOf(trace) }))
      return run(sim, initialStateOf(sim, trace.initial) ?? sim.initialStates()[0] ?? [])
    } catch (error) {
      // The model may reject the combination, or lack the property in it.
      if (isUserError(error)) return []
      throw error
    }
  })
}

/** Tests whether two runs end with the same values in their common cells, as they do if a constant only weakens the property. */
function behavesAlike(one: DesignRun, other: DesignRun): boolean {
  const [mine = {}, theirs = {}] = [one, other].map(({ simulation: sim, states }) => sim.record(states.at(-1) ?? []))
  const cells = one.simulation.program.shape.slots.filter(({ name, slot }) => slot.kind === 'cell' && name in theirs)
  return cells.every(({ name }) => sameJson(mine[name], theirs[name]))
}

function runWithoutViolation(sim: Simulation, initial: State, trace: Replay['trace']): DesignRun | null {
  const states = [initial]
  const transitions: Transition[] = []
  for (const step of trace.steps) {
    const before = states.at(-1) as State
    const taken = findTransition(sim, before, step)
    if (taken === null || findClaim(sim, { property: trace.property, part: null }, before, taken.after) !== null) return null
    states.push(taken.after)
    transitions.push(taken)
  }
  return { simulation: sim, states, transitions }
}

/** Returns the transition of exactly this step, or null if the correct model lacks the action or refuses the step. */
function findTransition(correct: Simulation, before: State, step: TraceStep): Transition | null {
  if (!correct.program.actions.some(({ name }) => name === step.action)) return null
  const taken = correct.take(before, step)
  return 'refused' in taken ? null : taken
}

/** Takes the first transition of the same action with the same `deliveryKey`, ignoring message contents. Returns null if there is none. */
function takeSimilar(correct: Simulation, before: State, { action, args }: TraceStep): Transition | null {
  const similar = correct.transitions(before).find((one) => one.action === action && sameJson(deliveryKey(one.args), deliveryKey(args)))
  return similar ?? null
}

/** Returns a delivery's receiver, sender and message kind. */
function deliveryKey([to = null, envelope]: readonly Json[]): Json {
  const { from = null, message } = (envelope ?? {}) as { from?: Json; message?: { kind?: Json } }
  return [to, from, message?.kind ?? null]
}
