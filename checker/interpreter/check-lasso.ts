/**
 * Verifies a lasso on plain states, directly from the definitions: the loop must close, be fair and violate the property. This code is
 * independent of the liveness search, so it serves as a check of that search's results.
 *
 * Source of the definitions: Lamport, Specifying Systems, 2002, chapter 8.
 */
import { memoize } from '../../core/collections.ts'
import { sameJson } from '../../core/json.ts'
import type { FairUnit, ProgramAction } from '../language/actions.ts'
import { fairUnit } from '../language/fairness.ts'
import { isLiveness, type LivenessProperty, type TemporalProperty } from '../language/properties.ts'
import type { TemporalFormula } from '../language/temporal.ts'
import type { TraceStep } from '../language/trace.ts'
import type { Finding, Simulation, State } from './simulation.ts'

/** A finite prefix followed by a loop that repeats forever. */
export interface LassoRun {
  /** The states along the lasso. There is one more state than there are `steps`. */
  readonly states: readonly State[]
  readonly steps: readonly Pick<TraceStep, 'action' | 'args'>[]
  /** The number of steps before the loop. Equals `steps.length` if the execution stutters in its last state. */
  readonly loop: number
}

/** Returns the violation that a lasso demonstrates, or the reason why it is not a valid counterexample. */
export function checkLasso(sim: Simulation, property: string, run: LassoRun): Finding | { readonly refused: string } {
  const definition = sim.program.properties.get(property)
  if (definition === undefined || !isLiveness(definition)) return { refused: `${property} is not a liveness property` }
  const { states, loop } = run
  if (!isSameState(states[loop], states.at(-1))) return { refused: `its last state differs from the state after step ${loop}` }
  const starved = fairnessViolation(sim, run)
  if (starved !== null) return { refused: `it is unfair: ${starved}` }
  const message =
    definition.kind === 'temporal'
      ? describeFalseFormula(sim, property, definition, run)
      : describeViolation(sim, property, definition, run)
  return message === null ? { refused: 'it satisfies the property' } : { property, kind: definition.kind, part: null, message }
}

function isSameState(a: State | undefined, b: State | undefined): boolean {
  return a !== undefined && b !== undefined && sameJson(a, b)
}

/** Describes a fairness condition that the lasso violates, or returns `null` if the lasso is fair. */
export function fairnessViolation(sim: Simulation, run: LassoRun): string | null {
  const { states, steps, loop } = run
  for (const [name, premise] of sim.program.premises) if (!satisfies(sim, name, premise, run)) return `it does not satisfy ${name}`
  const inLoop = states.slice(loop, Math.max(loop + 1, states.length - 1))
  const taken = new Set(
    steps.slice(loop).flatMap((step, i) => {
      const [before, after] = [states[loop + i] as State, states[loop + i + 1] as State]
      return isSameState(before, after) ? [] : unitsOf(sim, step, before, after).map(({ key }) => key)
    }),
  )
  const enabled = new Map<string, { readonly unit: FairUnit; times: number }>()
  for (const state of inLoop) {
    for (const unit of enabledUnits(sim, state)) {
      const known = enabled.get(unit.key) ?? { unit, times: 0 }
      known.times++
      enabled.set(unit.key, known)
    }
  }
  for (const { unit, times } of enabled.values()) {
    const { key, name, strength } = unit
    if (taken.has(key) || (strength === 'weak' && times < inLoop.length)) continue
    return `${name} is ${strength}ly fair and enabled ${times < inLoop.length ? 'infinitely often' : 'throughout the loop'}, but never taken`
  }
  const changes = states.slice(loop + 1).flatMap((after, i) => {
    const before = states[loop + i] as State
    return isSameState(before, after) ? [] : [[before, after] as const]
  })
  const other = sim.program.fairSteps.find(
    ({ name, strength, test }) => strength === 'last' && !changes.every(([before, after]) => sim.testStep(before, after, name, test)),
  )
  return other === undefined ? null : `${other.name} allows only finitely many other steps, but the loop takes one`
}

/** Returns the distinct fairness units that are enabled in a state. A condition's own `enabled` overrides the transitions. */
function enabledUnits(sim: Simulation, state: State): Iterable<FairUnit> {
  const explicit = sim.program.fairSteps.filter(({ enabled }) => enabled !== null)
  const units = sim.transitions(state).flatMap((step) => (isSameState(step.after, state) ? [] : unitsOf(sim, step, state, step.after)))
  const found = new Map(units.map((unit) => [unit.key, unit]))
  for (const { key, name, strength, enabled } of explicit) {
    if (strength !== 'last' && sim.test(state, name, enabled as LivenessProperty['check'])) found.set(key, { key, name, strength })
    else found.delete(key)
  }
  return found.values()
}

/** Returns the weak and strong fairness units that a step belongs to. */
export function unitsOf(
  sim: Simulation,
  { action, args }: Pick<TraceStep, 'action' | 'args'>,
  before: State,
  after: State,
): readonly FairUnit[] {
  const { actions, fairSteps } = sim.program
  const own = fairUnit(actions.find(({ name }) => name === action) as ProgramAction, args)
  const others = fairSteps.filter(({ name, test }) => sim.testStep(before, after, name, test))
  return [
    ...(own === null ? [] : [own]),
    ...others.flatMap(({ key, name, strength }) => (strength === 'last' ? [] : [{ key, name, strength }])),
  ]
}

/** Describes how the lasso violates the property, or returns `null` if it satisfies it. */
function describeViolation(
  sim: Simulation,
  property: string,
  { kind, from, check, step }: LivenessProperty,
  { states, loop }: LassoRun,
): string | null {
  const takes = (before: State, after: State): boolean =>
    step !== null && !isSameState(before, after) && sim.testStep(before, after, property, step)
  if (states.slice(loop + 1).some((after, i) => takes(states[loop + i] as State, after))) return null
  const good = states.map((state) => sim.test(state, property, check))
  const last = good.lastIndexOf(true)
  const stays = good.slice(loop).every((satisfied) => !satisfied)
  const begins = from === null || sim.test(states[0] as State, property, from)
  if (!begins && (kind === 'eventually' || kind === 'remains')) return null
  switch (kind) {
    case 'remains': {
      const lapse = good.indexOf(false)
      return lapse < 0 ? null : `false ${describePosition(lapse)}`
    }
    case 'eventually':
      return last < 0 ? 'no state of this execution satisfies it' : null
    case 'leadsTo': {
      const triggered = states.findIndex((state, i) => i > last && from !== null && sim.test(state, property, from))
      return stays && triggered >= 0 ? `triggered ${describePosition(triggered)}, never satisfied afterwards` : null
    }
    case 'alwaysEventually':
      return stays ? (last < 0 ? 'never true in this execution' : `last true ${describePosition(last)}`) : null
    case 'stabilizes': {
      const lapse = good.indexOf(false, loop)
      if (lapse < 0) return null
      return good.indexOf(true, loop) < 0
        ? `false ${describePosition(last + 1)} and in every later state`
        : `false infinitely often, first ${describePosition(lapse)}`
    }
  }
}

function describeFalseFormula(sim: Simulation, property: string, { formula }: TemporalProperty, run: LassoRun): string | null {
  return satisfies(sim, property, formula, run) ? null : 'false for this execution'
}

/** Evaluates a temporal formula on a lasso. `name` appears in errors. */
function satisfies(sim: Simulation, name: string, whole: TemporalFormula, { states, loop }: LassoRun): boolean {
  // From a position inside the loop, the whole loop lies ahead.
  const liesAhead = (values: readonly boolean[], wanted: boolean): boolean[] => {
    const last = values.lastIndexOf(wanted)
    return states.map((_, i) => last >= Math.min(i, loop))
  }
  const valuesOf = memoize((formula: TemporalFormula): readonly boolean[] => {
    switch (formula.kind) {
      case 'state':
        return states.map((state) => sim.test(state, name, formula.test))
      case 'occurs': {
        const takes = (before: State, after: State): boolean =>
          !isSameState(before, after) && sim.testStep(before, after, name, formula.test)
        return liesAhead(
          states.slice(1).map((after, i) => takes(states[i] as State, after)),
          true,
        )
      }
      case 'not':
        return valuesOf(formula.body).map((value) => !value)
      case 'and':
        return states.map((_, i) => formula.parts.every((part) => valuesOf(part)[i]))
      case 'or':
        return states.map((_, i) => formula.parts.some((part) => valuesOf(part)[i]))
      case 'always':
        return liesAhead(valuesOf(formula.body), false).map((fails) => !fails)
      case 'eventually':
        return liesAhead(valuesOf(formula.body), true)
    }
  })
  return valuesOf(whole)[0] === true
}

function describePosition(step: number): string {
  return step === 0 ? 'initially' : `after step ${step}`
}
