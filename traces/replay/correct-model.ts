/**
 * Runs a trace's steps in the model with its bugs disabled, to predict how a correct system responds. Each step is applied twice: to the
 * trace's own state, and to the state that the correct model has reached independently. Message contents may differ in the latter, so
 * messages are matched by receiver, sender and kind.
 */
import { type Json, type Model, program, type Simulation, type State, simulation, type TraceStep } from '../../checker/index.ts'
import { sameJson } from '../../core/json.ts'
import { propertiesOf } from '../document/format.ts'
import type { Replay } from '../document/replay.ts'

/**
 * Returns the states that a correct system may be in after each step: the independently reached state, then the successor of the trace's
 * state if the step is enabled there. The model's slots must not depend on its bugs.
 */
export function correctStates(model: Model, { trace, states, program: { registry } }: Replay): readonly (readonly State[])[] {
  const { constants, steps } = trace
  const correct = simulation(program(model, { constants, bugs: [], properties: propertiesOf(trace) }))
  // Each program decodes states of the other, which may hold classes and constants that its own steps never store.
  correct.program.registry.peer = registry
  registry.peer = correct.program.registry
  let independent = states[0] ?? []
  return steps.map((step, i) => {
    const fromHere = take(correct, states[i] ?? [], step)
    independent = take(correct, independent, step) ?? takeSimilar(correct, independent, step) ?? independent
    return fromHere === null ? [independent] : [independent, fromHere]
  })
}

/** Returns the state after exactly this step, or null if the correct model lacks the action or refuses the step. */
function take(correct: Simulation, before: State, step: TraceStep): State | null {
  if (!correct.program.actions.some(({ name }) => name === step.action)) return null
  const taken = correct.take(before, step)
  return 'refused' in taken ? null : taken.after
}

/** Takes the first transition of the same action with the same `deliveryKey`, ignoring message contents. Returns null if there is none. */
function takeSimilar(correct: Simulation, before: State, { action, args }: TraceStep): State | null {
  const similar = correct.transitions(before).find((one) => one.action === action && sameJson(deliveryKey(one.args), deliveryKey(args)))
  return similar?.after ?? null
}

/** Returns a delivery's receiver, sender and message kind. */
function deliveryKey([to = null, envelope]: readonly Json[]): Json {
  const { from = null, message } = (envelope ?? {}) as { from?: Json; message?: { kind?: Json } }
  return [to, from, message?.kind ?? null]
}
