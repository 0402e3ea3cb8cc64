/**
 * Formulas of linear temporal logic. There is no "next" operator, and a step predicate occurs only under "eventually", so no formula can
 * distinguish executions that differ only by stuttering.
 */
import type { StateObject } from './state.ts'

export type StatePredicate = (s: StateObject) => unknown
export type StepPredicate = (before: StateObject, after: StateObject) => unknown

/** A formula of temporal logic, which is true or false of an infinite execution. Subformulas may be shared. */
export type TemporalFormula =
  /** The first state satisfies `test`. */
  | { readonly kind: 'state'; readonly test: StatePredicate }
  /** Some step changes the state and satisfies `test`: `<><<A>>_vars`. */
  | { readonly kind: 'occurs'; readonly test: StepPredicate }
  | { readonly kind: 'not' | 'always' | 'eventually'; readonly body: TemporalFormula }
  /** A conjunction or disjunction. Without parts, `and` is true and `or` is false. */
  | { readonly kind: 'and' | 'or'; readonly parts: readonly TemporalFormula[] }

/** Constructors of formulas. */
export const ltl = {
  state: (test: StatePredicate): TemporalFormula => ({ kind: 'state', test }),
  occurs: (test: StepPredicate): TemporalFormula => ({ kind: 'occurs', test }),
  not: (body: TemporalFormula): TemporalFormula => ({ kind: 'not', body }),
  always: (body: TemporalFormula): TemporalFormula => ({ kind: 'always', body }),
  eventually: (body: TemporalFormula): TemporalFormula => ({ kind: 'eventually', body }),
  and: (parts: readonly TemporalFormula[]): TemporalFormula => ({ kind: 'and', parts }),
  or: (parts: readonly TemporalFormula[]): TemporalFormula => ({ kind: 'or', parts }),
  implies: (from: TemporalFormula, to: TemporalFormula): TemporalFormula => ({ kind: 'or', parts: [{ kind: 'not', body: from }, to] }),
}
