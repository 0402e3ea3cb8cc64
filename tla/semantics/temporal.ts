/** Translates any temporal formula of TLA+ into the checker's linear temporal logic. */
import { ltl, type StatePredicate, type StepPredicate, type TemporalFormula } from '../../checker/internal.ts'
import { TlaLevel } from '../resolve/levels.ts'
import { temporalInfixOperators } from '../syntax/lexicon.ts'
import type { Expression } from '../syntax/tree.ts'
import { constantBounds } from './alternatives.ts'
import { bindArguments, expandDefinition } from './calls.ts'
import { failure } from './code.ts'
import type { Compiler } from './expressions.ts'
import { fairnessPredicatesOf, maxSubformulas, type TemporalClaim } from './formulas.ts'
import type { Formula } from './scope.ts'

/** Compiles the parts of a temporal formula that contain no temporal operator. */
export interface PredicateCompiler {
  /**
   * Compiles a state predicate.
   * @param isInitial whether the predicate matters only in initial states, and must not be evaluated in others
   */
  readonly state: (formula: Formula, isInitial: boolean) => StatePredicate
  readonly step: (formula: Formula) => StepPredicate
}

const [truth, falsity] = [ltl.and([]), ltl.or([])]
const maxUnrolledDepth = 200

export class TemporalTranslator {
  readonly #compiler: Compiler
  readonly #predicates: PredicateCompiler
  #depth = 0
  #subformulas = 0

  constructor(compiler: Compiler, predicates: PredicateCompiler) {
    this.#compiler = compiler
    this.#predicates = predicates
  }

  /**
   * Translates a claim into the checker's linear temporal logic.
   * @throws UserError if the claim has a temporal quantifier, `-+->`, an action without a subscript, or a bound that is not constant
   */
  translateClaim(claim: TemporalClaim): TemporalFormula {
    const state = (formula: Formula): TemporalFormula => this.#translate(formula, false)
    switch (claim.kind) {
      case 'begins':
      case 'temporal':
        return this.#translate(claim, true)
      case 'from':
        return ltl.implies(this.#translate(claim.condition, true), this.translateClaim(claim.then))
      case 'always':
        return ltl.always(state(claim))
      case 'eventually':
        return ltl.eventually(state(claim))
      case 'stabilizes':
        return ltl.eventually(ltl.always(state(claim)))
      case 'alwaysEventually':
        return ltl.always(ltl.or([ltl.eventually(state(claim)), claim.steps === null ? falsity : this.#someStep(claim.steps)]))
      case 'leadsTo':
        return ltl.always(ltl.implies(state(claim.from), ltl.eventually(state(claim.to))))
      case 'steps':
        return this.#everyStep(claim)
      case 'last':
        return ltl.eventually(this.#everyStep(claim))
      case 'takes':
        return ltl.always(this.#someStep(claim))
      case 'fair':
        return this.#fairness(claim.strength, { ...claim, body: claim.steps })
    }
  }

  /**
   * Translates a formula and its subformulas.
   * @param isInitial whether no temporal operator encloses the formula
   */
  #translate(formula: Formula, isInitial: boolean): TemporalFormula {
    const { body: e, scope, fresh } = formula
    if (++this.#subformulas > maxSubformulas)
      throw failure(e.place, `this temporal formula expands to more than ${maxSubformulas} subformulas; quantify over smaller sets`)
    const level = this.#compiler.levelOf(e, scope)
    if (level < TlaLevel.action) return this.#statePredicate(formula, isInitial)
    if (level === TlaLevel.action) throw failure(e.place, misplacedAction)
    const at = (body: Expression): Formula => ({ body, scope, fresh })
    const translate = (body: Expression): TemporalFormula => this.#translate(at(body), isInitial)
    switch (e.kind) {
      case 'and':
      case 'or':
        return join(e.kind, e.parts, translate)
      case 'forall':
      case 'exists': {
        const bound = constantBounds(this.#compiler, e, scope, true)
        if (bound === null) throw failure(e.place, 'a quantifier around a temporal formula must range over a small constant set')
        return join(e.kind === 'forall' ? 'and' : 'or', bound, ({ inner }) =>
          this.#translate({ body: e.body, scope: inner, fresh }, isInitial),
        )
      }
      case 'let': {
        const inner = this.#compiler.define(e.definitions, scope)
        return this.#translate({ body: e.body, scope: inner.scope, fresh: [...fresh, ...inner.fresh] }, isInitial)
      }
      case 'if':
        return choose(
          translate(e.test),
          () => translate(e.then),
          () => translate(e.else),
        )
      case 'case': {
        // Without OTHER, evaluating the guards alone reports a state in which none is true.
        const guards: Expression = { ...e, arms: e.arms.map(([test]) => [test, { place: e.place, kind: 'literal', value: true }]) }
        const armsFrom = (i: number): TemporalFormula => {
          const [test, value] = e.arms[i] ?? []
          if (test === undefined || value === undefined)
            return e.other === null ? this.#statePredicate(at(guards), isInitial) : translate(e.other)
          return choose(
            translate(test),
            () => translate(value),
            () => armsFrom(i + 1),
          )
        }
        return armsFrom(0)
      }
      case 'always':
      case 'eventually':
        return this.#quantify(e.kind, at(e.body))
      case 'fair':
        return this.#fairness(e.strength, at({ place: e.place, kind: 'angle', action: e.action, variables: e.variables }))
      case 'hidden':
        throw failure(e.place, `${e.quantifier} cannot be checked; substitute an expression for the hidden variable with INSTANCE ... WITH`)
      case 'name':
        return this.#call(e, formula, isInitial)
      default:
        throw failure(e.place, 'a temporal formula cannot be part of this expression; combine temporal formulas with Boolean operators')
    }
  }

  #call(e: Extract<Expression, { kind: 'name' }>, { scope, fresh }: Formula, isInitial: boolean): TemporalFormula {
    const operand = (i: number, isFirst = isInitial): TemporalFormula =>
      this.#translate({ body: e.args[i] as Expression, scope, fresh }, isFirst)
    if (e.name === '~') return negate(operand(0))
    if (e.name === '=>') return join('or', [0, 1], (i) => (i === 0 ? negate(operand(0)) : operand(1)))
    if (e.name === '<=>') {
      const [left, right] = [operand(0), operand(1)]
      return choose(
        left,
        () => right,
        () => negate(right),
      )
    }
    if (e.name === '~>') return ltl.always(ltl.implies(operand(0, false), ltl.eventually(operand(1, false))))
    if (temporalInfixOperators.has(e.name)) throw failure(e.place, `${e.name} cannot be checked; state the assumption with =>`)
    const { binding } = this.#compiler.resolve(e, scope)
    if (binding.kind === 'expression') return this.#translate({ body: binding.body, scope: binding.scope, fresh }, isInitial)
    if (binding.kind !== 'operator') throw failure(e.place, 'this operator cannot take a temporal formula as an argument')
    if (this.#depth === maxUnrolledDepth)
      throw failure(
        e.place,
        `this temporal formula is nested more than ${maxUnrolledDepth} calls deep; end its recursion by a constant condition`,
      )
    const inner = bindArguments(this.#compiler, binding, e.args, scope, e.place)
    this.#depth++
    const body = this.#translate({ body: binding.body, scope: inner.scope, fresh: [...fresh, ...inner.fresh] }, isInitial)
    this.#depth--
    return body
  }

  /** Translates `[]F` or `<>F`, given F. */
  #quantify(kind: 'always' | 'eventually', formula: Formula): TemporalFormula {
    const open = expandDefinition(this.#compiler, formula)
    const { body } = open
    if (body.kind === (kind === 'always' ? 'box' : 'angle')) return kind === 'always' ? this.#everyStep(open) : this.#someStep(open)
    return ltl[kind](this.#translate(formula, false))
  }

  /** Evaluates a constant at once, so that a recursion can end and a guard can protect what follows it. */
  #statePredicate(formula: Formula, isInitial: boolean): TemporalFormula {
    const { level } = this.#compiler.code(formula.body, formula.scope, 'now')
    if (level === 0) return this.#compiler.formula(formula)() ? truth : falsity
    return ltl.state(this.#predicates.state(formula, isInitial))
  }

  #someStep(action: Formula): TemporalFormula {
    return ltl.occurs(this.#predicates.step(action))
  }

  #everyStep(action: Formula): TemporalFormula {
    const test = this.#predicates.step(action)
    return ltl.not(ltl.occurs((before, after) => !test(before, after)))
  }

  /** Translates `WF_v(A)` or `SF_v(A)`, given `<<A>>_v`. */
  #fairness(strength: 'weak' | 'strong', steps: Formula): TemporalFormula {
    const predicates = fairnessPredicatesOf(steps)
    const enabled = ltl.state(this.#predicates.state(predicates.enabled, false))
    const isOwed = strength === 'weak' ? ltl.eventually(ltl.always(enabled)) : ltl.always(ltl.eventually(enabled))
    return ltl.implies(isOwed, ltl.always(this.#someStep(predicates.takes)))
  }
}

const misplacedAction =
  'an action can occur in a temporal formula only as [][A]_v or <><<A>>_v; add the subscript and the temporal operator'

/** Translates the operands from left to right, and stops at a constant that decides the result. */
function join<T>(kind: 'and' | 'or', operands: readonly T[], translate: (operand: T) => TemporalFormula): TemporalFormula {
  const [neutral, absorbing] = kind === 'and' ? [truth, falsity] : [falsity, truth]
  const parts: TemporalFormula[] = []
  for (const operand of operands) {
    const part = translate(operand)
    if (part === absorbing) return part
    if (part !== neutral) parts.push(part)
  }
  return parts.length === 0 ? neutral : ltl[kind](parts)
}

function negate(formula: TemporalFormula): TemporalFormula {
  return formula === truth ? falsity : formula === falsity ? truth : ltl.not(formula)
}

/** Builds IF-THEN-ELSE. If the condition is constant, translates only the branch that it selects. */
function choose(test: TemporalFormula, then: () => TemporalFormula, otherwise: () => TemporalFormula): TemporalFormula {
  if (test === truth || test === falsity) return test === truth ? then() : otherwise()
  return ltl.or([ltl.and([test, then()]), ltl.and([ltl.not(test), otherwise()])])
}
