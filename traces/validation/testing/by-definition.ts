/**
 * A naive reference implementation of validation, which shares no code with the search. It tracks the set of all possible states after each
 * event.
 */
import { type Model, program, type State, simulation, type Transition } from '../../../checker/index.ts'
import { canonicalKey } from '../../../core/json.ts'

/** A log event for the random counter models. */
export interface ReferenceEvent {
  /** The action and, optionally, its rule number. Null for a state-only event. */
  readonly step: { readonly action: string; readonly rule: number | null } | null
  /** The counter values observed after the step. */
  readonly state: readonly (readonly [counter: number, value: number])[]
}

export interface ReferenceValidation {
  /** The length of the longest explainable prefix. */
  readonly explained: number
  /** The keys of the steps enabled before the first unexplained event. */
  readonly allowed: ReadonlySet<string>
  readonly states: number
}

/** @param maxHidden The maximum number of unlogged steps between events. */
export function validateByDefinition(
  model: Model,
  events: readonly ReferenceEvent[],
  hidden: readonly string[],
  maxHidden: number = Number.POSITIVE_INFINITY,
): ReferenceValidation {
  const sim = simulation(program(model))
  const closure = (from: ReadonlyMap<string, State>): Map<string, State> => {
    const all = new Map(from)
    let frontier: ReadonlyMap<string, State> = from
    for (let run = 0; run < maxHidden && frontier.size > 0; run++) {
      const next = new Map<string, State>()
      for (const state of frontier.values())
        for (const { action, after } of sim.transitions(state))
          if (hidden.includes(action) && !all.has(canonicalKey(after))) next.set(canonicalKey(after), after)
      for (const [key, state] of next) all.set(key, state)
      frontier = next
    }
    return all
  }
  let states = closure(keyed(sim.initialStates()))
  for (const [i, event] of events.entries()) {
    const after = [...states.values()].flatMap((state) =>
      event.step === null ? [state] : sim.transitions(state).flatMap((taken) => (matchesStep(event, taken) ? [taken.after] : [])),
    )
    const fitting = after.filter((state) => matchesState(event, state))
    if (fitting.length === 0) {
      const transitions = [...states.values()].flatMap((state) => sim.transitions(state))
      return { explained: i, allowed: new Set(transitions.map(({ action, args }) => canonicalKey([action, args]))), states: states.size }
    }
    states = i + 1 === events.length ? keyed(fitting) : closure(keyed(fitting))
  }
  return { explained: events.length, allowed: new Set(), states: states.size }
}

export function matchesStep({ step }: ReferenceEvent, { action, args }: Pick<Transition, 'action' | 'args'>): boolean {
  return step !== null && step.action === action && (step.rule === null || step.rule === args[0])
}

export function matchesState({ state: seen }: ReferenceEvent, state: State): boolean {
  return seen.every(([counter, value]) => state[counter] === value)
}

function keyed(states: readonly State[]): Map<string, State> {
  return new Map(states.map((state) => [canonicalKey(state), state]))
}
