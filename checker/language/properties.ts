/**
 * What must be true of a model: in every state (`always`), in some state (`sometimes`), of every change of a cell
 * (`step`), or of every fair execution as a whole (`eventually`, `leadsTo`, `alwaysEventually`, `stabilizes`, `remains`).
 */
import { UserError } from '../../core/errors.ts'
import { kindOf, requireFunction } from './actions.ts'
import type { FamilySlot } from './slots.ts'
import type { Layout, StateObject, StateView } from './state.ts'

/** `true` where the property holds. A string says what is wrong in this very state; `false` leaves it at the property's own sentence. */
export type Judgement = boolean | string
export type Check<S> = (s: S) => Judgement

export type StepCheck<S> = (before: S, after: S) => Judgement

export interface PropertyBuilder<L extends Layout> {
  /** Holds in every reachable state. A record of checks makes a property of named parts; a failure says which part failed. */
  always(sentence: string, check: Check<StateView<L>> | Readonly<Record<string, Check<StateView<L>>>>): Property
  always(check: Check<StateView<L>> | Readonly<Record<string, Check<StateView<L>>>>): Property
  /** Holds in at least one reachable state. Guards against a model that never does anything interesting. */
  sometimes(sentence: string, check: (s: StateView<L>) => boolean): Property
  sometimes(check: (s: StateView<L>) => boolean): Property
  /**
   * Holds for every step that changes the state, `on.step(sentence, check)`; or for every change of the named cell, or of any cell of the named
   * family, `on.step(sentence, slot, check)`: TLA+'s `[][P]_cell`.
   */
  // One signature: an overloaded method could not be passed to functions that ask for one of the two.
  step<K extends StepKeys<L>>(
    sentence: string,
    slot: K | StepCheck<StateView<L>>,
    check?: (before: CellValue<L[K]>, after: CellValue<L[K]>) => Judgement,
  ): Property
  /** @deprecated use `step(sentence, check)` */
  everyStep(sentence: string, check: StepCheck<StateView<L>>): Property
  /** Every fair execution reaches such a state: `<>P`. */
  eventually(sentence: string, check: StateTest<L>): Property
  /** After every state that satisfies `from`, in that state or later, comes one that satisfies `to`: `P ~> Q`. */
  leadsTo(sentence: string, from: StateTest<L>, to: StateTest<L>): Property
  /** Every fair execution is in such a state, or takes such a step, again and again: `[]<>P`, and `[]<><<A>>_v` for steps. */
  alwaysEventually(sentence: string, check: StateTest<L>, step?: StepTest<L>): Property
  /** An execution that begins in a state that satisfies `from` never leaves those that satisfy the check: `P => []Q`. */
  remains(sentence: string, from: StateTest<L>, check: StateTest<L>): Property
  /** Every fair execution comes to stay in such states, from some moment on for ever, or takes such steps again and again: `<>[]P`. */
  stabilizes(sentence: string, check: StateTest<L>, step?: StepTest<L>): Property
}

type StateTest<L extends Layout> = (s: StateView<L>) => boolean
/** Of steps that change the state. */
type StepTest<L extends Layout> = (before: StateView<L>, after: StateView<L>) => boolean

type CellValue<S> = S extends { kind: 'cell'; alternatives: readonly (infer T)[] }
  ? T
  : S extends FamilySlot<infer V, unknown>
    ? V extends { readonly [index: number]: infer T }
      ? T
      : never
    : never
type StepKeys<L> = { [K in keyof L]: L[K] extends { kind: 'cell' | 'family' } ? K : never }[keyof L] & string

export interface StateProperty {
  readonly kind: 'always' | 'sometimes'
  readonly sentence: string
  /** Part name to check; the only part of an undivided property has the name ''. */
  readonly parts: Readonly<Record<string, (s: StateObject) => unknown>>
  /** Whether it is also about states beyond the boundary: one that violates it is kept. */
  readonly isOfExits?: boolean
}
export interface StepProperty {
  readonly kind: 'step'
  readonly sentence: string
  /** The cell or family whose changes it is about; `null`: the state as a whole. */
  readonly slot: string | null
  readonly check: (before: unknown, after: unknown) => unknown
  /** Whether it is also about steps that leave the boundary. */
  readonly isOfExits?: boolean
}
/** Properties of whole executions, decided on the graph of all states. */
export type LivenessKind = 'eventually' | 'leadsTo' | 'alwaysEventually' | 'stabilizes' | 'remains'
export interface LivenessProperty {
  readonly kind: LivenessKind
  readonly sentence: string
  /** Where a `leadsTo` begins to ask for `check`; for `eventually` and `remains`, how executions begin that it is about. `null`: any. */
  readonly from: ((s: StateObject) => unknown) | null
  readonly check: (s: StateObject) => unknown
  /** Steps that satisfy it when they are taken again and again; `null`: there are none. */
  readonly step: ((before: StateObject, after: StateObject) => unknown) | null
}
/** A property with its types erased. */
export type Property = (StateProperty | StepProperty | LivenessProperty) & {
  /** Of one of the properties that a formula was taken apart into, the name of the formula: whoever asks for that gets them all. */
  readonly partOf?: string
}
export type PropertyRecord = Readonly<Record<string, Property>>

type Erased = ((s: StateObject) => unknown) | Readonly<Record<string, (s: StateObject) => unknown>>

export const propertyBuilder: PropertyBuilder<Layout> = {
  always: (first: string | Erased, second?: Erased) => stateProperty('always', first, second),
  sometimes: (first: string | Erased, second?: Erased) => stateProperty('sometimes', first, second),
  step: (sentence, ofSlot, check) => stepProperty(sentence, typeof ofSlot === 'string' ? ofSlot : null, check ?? ofSlot),
  everyStep: (sentence, check) => stepProperty(sentence, null, check),
  eventually: (sentence, check) => livenessProperty('eventually', sentence, null, check),
  leadsTo: (sentence, from, to) => livenessProperty('leadsTo', sentence, from, to),
  alwaysEventually: (sentence, check, step) => livenessProperty('alwaysEventually', sentence, null, check, step),
  remains: (sentence, from, check) => livenessProperty('remains', sentence, from, check),
  stabilizes: (sentence, check, step) => livenessProperty('stabilizes', sentence, null, check, step),
}

export const livenessKinds: readonly LivenessKind[] = ['eventually', 'leadsTo', 'alwaysEventually', 'stabilizes', 'remains']

export function isLiveness(property: Property): property is LivenessProperty {
  return (livenessKinds as readonly string[]).includes(property.kind)
}

function stateProperty(kind: 'always' | 'sometimes', first: string | Erased, second: Erased | undefined): StateProperty {
  const sentence = typeof first === 'string' ? first : ''
  const check = typeof first === 'string' ? second : first
  const parts = typeof check === 'function' ? { '': check } : (check ?? {})
  requireChecks(kind, Object.values(parts), 'a sentence and then a function of the state, or a record of them')
  return { kind, sentence, parts }
}

function stepProperty(sentence: string, slot: string | null, check: unknown): StepProperty {
  requireChecks('step', [check], 'a sentence, a slot if it is about one, and then a function of what was before and after')
  return { kind: 'step', sentence, slot, check: check as StepProperty['check'] }
}

function livenessProperty(
  kind: LivenessKind,
  sentence: string,
  from: LivenessProperty['from'],
  check: LivenessProperty['check'],
  step: LivenessProperty['step'] | undefined = null,
): LivenessProperty {
  const hasTwo = kind === 'leadsTo' || kind === 'remains'
  const needed = `a sentence and then ${hasTwo ? 'two functions' : 'a function'} of the state`
  requireChecks(kind, hasTwo ? [from, check] : [check], needed)
  requireFunction(step, `the steps of on.${kind}`)
  return { kind, sentence, from, check, step }
}

function requireChecks(kind: keyof PropertyBuilder<Layout>, checks: readonly unknown[], needed: string): void {
  if (checks.some((check) => typeof check !== 'function')) throw new UserError('bad-model', `on.${kind} needs ${needed}`)
}

/** @throws UserError `bad-model` where a check answers anything but `true`, `false` or a sentence */
export function requireJudgement(answer: unknown, kind: Property['kind']): Judgement {
  if (typeof answer === 'boolean' || (typeof answer === 'string' && judged.includes(kind))) return answer
  const wanted = !judged.includes(kind) ? 'true or false' : 'true, false or a sentence that says what is wrong'
  throw new UserError('bad-model', `it returned ${kindOf(answer)}; return ${wanted}`)
}

/** What is wrong where a check did not return `true`, in a sentence. */
export function wrongText(judgement: Judgement, sentence: string): string {
  if (judgement === '') return `${falseText(sentence)} (the check returned an empty text; return true where nothing is wrong)`
  return typeof judgement === 'string' ? judgement : falseText(sentence)
}

/** The property's own sentence says what should be so. */
export function falseText(sentence: string): string {
  return sentence.endsWith(doesNotHold) ? sentence : `does not hold: ${sentence}`
}

/** How the sentence of a property that has none ends. */
export const doesNotHold = ' does not hold'

/** The kinds whose checks may say what is wrong. */
const judged: readonly Property['kind'][] = ['always', 'step']
