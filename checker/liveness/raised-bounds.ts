/**
 * Repeats an execution in another instance of its model, such as one with a higher bound. The steps are taken again from the start, because
 * a bound may be kept in the state as a remaining budget.
 */
import { isUserError } from '../../core/errors.ts'
import { type Json, sameJson } from '../../core/json.ts'
import type { LassoRun } from '../interpreter/check-lasso.ts'
import { initialStateOf, type Simulation, type State, simulation } from '../interpreter/simulation.ts'
import type { ProgramAction } from '../language/actions.ts'
import { initialValues, type Program, program } from '../language/program.ts'
import { isSearchSlot } from '../language/search-hooks.ts'

/** An execution together with the interpreter of its states. */
export interface InterpretedRun extends LassoRun {
  readonly sim: Simulation
}

/** An execution in an instance with other constants. */
export interface RepeatedRun extends InterpretedRun {
  /** Whether the constants have enlarged the initial state, as one more place in a log does. */
  readonly isEnlarged: boolean
}

/**
 * Returns the names of the constants that only limit the search. TLA+ cannot declare those, so the numbers with names such as `MaxTerm`
 * count there.
 */
export function listBounds({ model, constants, tlc, shape }: Program): string[] {
  // The steps of such a specification depend on a whole search, which would have to run again.
  if (shape.slots.some(({ name }) => isSearchSlot(name))) return []
  return Object.entries(model.constants).flatMap(([name, declaration]) => {
    const isDeclared = typeof declaration === 'object' && 'isBound' in declaration && declaration.isBound === true
    const isConventional = tlc !== null && typeof constants[name] === 'number' && /max|limit|bound/i.test(name)
    return isDeclared || isConventional ? [name] : []
  })
}

/**
 * Repeats an execution under the model's fairness assumptions, with new values for some bounds. A value may exceed the declared `max`.
 * Returns `null` if the model rejects the values, if they add processes, or if the execution has no counterpart.
 */
export function repeatRun(run: InterpretedRun, bounds: Readonly<Record<string, number>>): RepeatedRun | null {
  const original = run.sim.program
  const { model, bugs } = original
  return ignoreRejection(() => {
    const redeclared = { ...model, constants: { ...model.constants, ...bounds } }
    const sim = simulation(program(redeclared, { bugs, constants: { ...original.constants, ...bounds } }))
    const initial = findInitialState(sim, run)
    if (initial === null) return null
    const isEnlarged = countValues(initial) > countValues(run.states[0])
    // One more process always has something to do, and it changes quorums and rings. That is another system, not a longer execution.
    if (isEnlarged && original.tlc === null && countInstances(sim.program) > countInstances(original)) return null
    const states = takeSteps(sim, initial, run)
    if (states.length > run.steps.length) return { ...run, sim, states, isEnlarged }
    // A step such as giving up is possible only at the bound. The original states still show which guards the bound makes false.
    const listSlots = ({ shape }: Program): string[] => shape.slots.map(({ name }) => name)
    const hasAction = ({ action }: LassoRun['steps'][number]): boolean => sim.program.actions.some(({ name }) => name === action)
    if (isEnlarged || !sameJson(listSlots(original), listSlots(sim.program)) || !run.steps.every(hasAction)) return null
    sim.program.registry.peer = original.registry
    return { ...run, sim, isEnlarged }
  })
}

/**
 * Returns the first action of an execution that is not possible with a bound at zero. Returns `null` if there is none, if the model rejects
 * that value, or if it also takes instances from another action, as a bound on the number of processes does.
 */
export function findBoundedAction(run: InterpretedRun, bound: string): string | null {
  const { model, bugs, constants, actions } = run.sim.program
  return ignoreRejection(() => {
    const sim = simulation(program(model, { bugs, constants: { ...constants, [bound]: 0 } }))
    const initial = findInitialState(sim, run)
    const action = initial && (run.steps[takeSteps(sim, initial, run).length - 1]?.action ?? null)
    const hasShrunk = ({ name, each }: ProgramAction): boolean => actions.some((one) => one.name === name && one.each.length > each.length)
    return sim.program.actions.some((other) => other.name !== action && hasShrunk(other)) ? null : action
  })
}

/**
 * Returns the result of `compute`, or `null` if the model fails in it. A model need not work beyond its bounds, and such a failure must not
 * hide a counterexample.
 */
export function ignoreRejection<T>(compute: () => T): T | null {
  try {
    return compute()
  } catch (error) {
    if (isUserError(error)) return null
    throw error
  }
}

/** Returns the counterpart of an execution's initial state. A slot that cannot keep its value takes the alternative at the same position. */
export function findInitialState(sim: Simulation, run: InterpretedRun): State | null {
  const original = run.sim.program
  const before = run.sim.record(run.states[0] as State)
  const values = sim.program.shape.slots.map((slot): [string, Json] => {
    const alternatives = initialValues(sim.program, slot)
    const counterpart = original.shape.slots.find(({ name }) => name === slot.name)
    if (counterpart === undefined) return [slot.name, alternatives[0] ?? null]
    const isSame = (value: Json): boolean => sameJson(value, before[slot.name])
    const position = (alternatives.some(isSame) ? alternatives : initialValues(original, counterpart)).findIndex(isSame)
    return [slot.name, alternatives[position] ?? null]
  })
  return initialStateOf(sim, Object.fromEntries(values))
}

/** Returns the initial state and the state after each step, up to the first step that is not enabled. */
function takeSteps(sim: Simulation, initial: State, { steps }: LassoRun): State[] {
  const states = [initial]
  for (const step of steps) {
    const taken = sim.take(states.at(-1) as State, step)
    if ('refused' in taken) break
    states.push(taken.after)
  }
  return states
}

/** Counts a JSON value and all values nested in it. */
export function countValues(value: unknown): number {
  return typeof value === 'object' && value !== null ? Object.values(value).reduce<number>((sum, part) => sum + countValues(part), 1) : 1
}

/** Counts the elements of `each` of all actions. */
function countInstances({ actions }: Program): number {
  return actions.reduce((sum, { each }) => sum + each.length, 0)
}
