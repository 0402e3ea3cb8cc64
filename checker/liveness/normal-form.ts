/**
 * Normalizes a temporal formula for the search: pushes negations to the predicates, simplifies, and splits the formula into cases.
 *
 * A tableau can be exponential in the size of its formula. Conjuncts made of `[]<>` and `<>[]`, such as fairness conditions, constrain only
 * the loop of a lasso, so each case lists them separately as acceptance conditions, whose cost is linear.
 *
 * A case is one disjunct of the normalized formula.
 */
import { memoize } from '../../core/collections.ts'
import { UserError } from '../../core/errors.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import type { StatePredicate, StepPredicate, TemporalFormula } from '../language/temporal.ts'

/** A formula in negation normal form. Equal formulas are the same object. */
export interface NormalFormula {
  readonly id: number
  /** The outermost operator. `fails` negates `holds`, and `never` negates `occurs`. */
  readonly kind: 'holds' | 'fails' | 'occurs' | 'never' | 'and' | 'or' | 'always' | 'eventually'
  /** An index into `NormalForm.states` for `holds` and `fails`, and into `NormalForm.steps` for `occurs` and `never`; otherwise -1. */
  readonly predicate: number
  readonly parts: readonly NormalFormula[]
  /** Whether the formula depends only on the first state. */
  readonly isState: boolean
  /** Whether no finite prefix affects the formula's truth. */
  readonly isLimit: boolean
}

/** A Streett condition. A loop satisfies it by visiting one of `states`, by taking one of `steps`, or by staying in `unless`. */
export interface AcceptanceCondition {
  readonly states: readonly NormalFormula[]
  /** Indexes into `NormalForm.steps`. */
  readonly steps: readonly number[]
  readonly unless: NormalFormula | null
}

/** One disjunct of a normalized formula. An execution satisfies it by meeting the requirements of all three fields. */
export interface FormulaCase {
  readonly conditions: readonly AcceptanceCondition[]
  /** The steps that the loop must not take, as indexes into `NormalForm.steps`. */
  readonly finiteSteps: readonly number[]
  /** The conjuncts that need a tableau. */
  readonly remainder: readonly NormalFormula[]
}

export interface NormalForm {
  readonly states: readonly StatePredicate[]
  readonly steps: readonly StepPredicate[]
  /** The cases whose disjunction is the formula. */
  readonly cases: readonly FormulaCase[]
}

/**
 * Converts a temporal formula to negation normal form, and splits it into cases.
 * @param label names the formula in errors
 * @throws UserError `bad-model` if the formula has too many cases
 */
export function normalize(formula: TemporalFormula, label: string): NormalForm {
  const [states, steps] = [new Map<StatePredicate, number>(), new Map<StepPredicate, number>()]
  const table = new FormulaTable()
  const convert = (one: TemporalFormula, isPositive: boolean): NormalFormula => {
    const same = isPositive ? positive : negative
    switch (one.kind) {
      case 'state':
        return table.intern(
          isPositive ? 'holds' : 'fails',
          [],
          getOrMake(states, one.test, () => states.size),
        )
      case 'occurs':
        return table.intern(
          isPositive ? 'occurs' : 'never',
          [],
          getOrMake(steps, one.test, () => steps.size),
        )
      case 'not':
        return (isPositive ? negative : positive)(one.body)
      case 'and':
      case 'or':
        return table.join(
          (one.kind === 'and') === isPositive ? 'and' : 'or',
          one.parts.map((part) => same(part)),
        )
      default:
        return table.quantify((one.kind === 'always') === isPositive ? 'always' : 'eventually', same(one.body))
    }
  }
  const positive = memoize((one: TemporalFormula): NormalFormula => convert(one, true))
  const negative = memoize((one: TemporalFormula): NormalFormula => convert(one, false))
  const cases = splitIntoCases(positive(formula), label)
  return { states: [...states.keys()], steps: [...steps.keys()], cases }
}

export function oversizedFormulaError(label: string, excess: string): UserError {
  return new UserError(
    'bad-model',
    `${label} is too large to check: its tableau has more than ${excess}; split it into several properties, or quantify over smaller sets`,
  )
}

const manyCases = 64
/** The number of cases above which a formula is rejected as too large. */
const maxCases = 4096

/** Creates simplified, interned formulas. */
class FormulaTable {
  readonly #formulas = new Map<string, NormalFormula>()

  intern(kind: NormalFormula['kind'], parts: readonly NormalFormula[], predicate = -1): NormalFormula {
    return getOrMake(this.#formulas, `${kind} ${predicate} ${parts.map(({ id }) => id).join()}`, () => {
      const isJunction = kind === 'and' || kind === 'or'
      const isState = kind === 'holds' || kind === 'fails' || (isJunction && parts.every((part) => part.isState))
      const isLimit = isJunction ? parts.every((part) => part.isLimit) : parts.some(kind === 'always' ? isEventuality : isInvariance)
      return { id: this.#formulas.size, kind, predicate, parts, isState, isLimit }
    })
  }

  join(kind: 'and' | 'or', given: readonly NormalFormula[]): NormalFormula {
    const parts = [...new Set(given.flatMap((part) => (part.kind === kind ? part.parts : [part])))].sort((a, b) => a.id - b.id)
    const absorbing = parts.find((part) => part.kind === (kind === 'and' ? 'or' : 'and') && part.parts.length === 0)
    return absorbing ?? (parts.length === 1 ? (parts[0] as NormalFormula) : this.intern(kind, parts))
  }

  /** Applies `[]` or `<>`. The comments give the rules for `[]`; those for `<>` are their duals. */
  quantify(kind: 'always' | 'eventually', body: NormalFormula): NormalFormula {
    const [isSame, isDual] = kind === 'always' ? [isInvariance, isEventuality] : [isEventuality, isInvariance]
    const [distributive, other] = kind === 'always' ? (['and', 'or'] as const) : (['or', 'and'] as const)
    // [][]F = []F, and [][]<>F = []<>F.
    if (body.isLimit || isSame(body)) return body
    const quantifyParts = (): NormalFormula[] => body.parts.map((part) => this.quantify(kind, part))
    // [](F /\ G) = []F /\ []G.
    if (body.kind === distributive && !body.isState) return this.join(distributive, quantifyParts())
    // [](<>F \/ <>G) = []<>F \/ []<>G.
    if (body.kind === other && body.parts.every((part) => part.isLimit || isDual(part))) return this.join(other, quantifyParts())
    return this.intern(kind, [body])
  }
}

export function isEventuality({ kind }: NormalFormula): boolean {
  return kind === 'eventually' || kind === 'occurs'
}

function isInvariance({ kind }: NormalFormula): boolean {
  return kind === 'always' || kind === 'never'
}

/** Computes a disjunctive normal form. A disjunction stays whole if it is one acceptance condition, or if splitting it would expose none. */
function splitIntoCases(whole: NormalFormula, label: string): readonly FormulaCase[] {
  const empty: FormulaCase = { conditions: [], finiteSteps: [], remainder: [] }
  const requireCount = (count: number): void => {
    if (count > maxCases) throw oversizedFormulaError(label, `${maxCases} cases`)
  }
  const split = memoize((formula: NormalFormula): readonly FormulaCase[] => {
    const { kind, parts } = formula
    if (kind === 'or' && parts.length === 0) return []
    const condition = acceptanceConditionOf(formula)
    if (condition !== null) return [{ ...empty, conditions: [condition] }]
    if (kind === 'eventually' && parts[0]?.kind === 'never') return [{ ...empty, finiteSteps: [parts[0].predicate] }]
    if (kind === 'and')
      return parts.reduce<readonly FormulaCase[]>(
        (cases, part) => {
          // The first state decides a conjunct such as `P => WF(A)`, so many of them are cheaper in the tableau than as cases.
          const isDeferred = cases.length >= manyCases && part.kind === 'or' && part.parts.some(({ isState }) => isState)
          const choices = isDeferred ? [{ ...empty, remainder: [part] }] : split(part)
          requireCount(cases.length * choices.length)
          return cases.flatMap((one) => choices.map((other) => conjoin(one, other)))
        },
        [empty],
      )
    const cases = kind === 'or' && hasLimitPart(formula) ? parts.flatMap((part) => split(part)) : [{ ...empty, remainder: [formula] }]
    requireCount(cases.length)
    return cases
  })
  const hasLimitPart = memoize(
    ({ kind, parts, isLimit }: NormalFormula): boolean =>
      isLimit || ((kind === 'and' || kind === 'or') && parts.some((part) => hasLimitPart(part))),
  )
  return split(whole)
}

function conjoin(one: FormulaCase, other: FormulaCase): FormulaCase {
  return {
    conditions: [...one.conditions, ...other.conditions],
    finiteSteps: [...one.finiteSteps, ...other.finiteSteps],
    remainder: [...one.remainder, ...other.remainder],
  }
}

/** Recognizes a disjunction of any number of `[]<>P` and `[]<><<A>>`, and at most one `<>[]P`. */
function acceptanceConditionOf(formula: NormalFormula): AcceptanceCondition | null {
  const states: NormalFormula[] = []
  const steps: number[] = []
  let unless: NormalFormula | null = null
  for (const { kind, parts, isLimit } of formula.kind === 'or' ? formula.parts : [formula]) {
    const [inner] = parts
    const [body] = inner?.parts ?? []
    if (!isLimit) return null
    if (kind === 'always' && inner?.kind === 'occurs') steps.push(inner.predicate)
    else if (kind === 'always' && body?.isState) states.push(body)
    else if (kind === 'eventually' && body?.isState && unless === null) unless = body
    else return null
  }
  return { states, steps, unless }
}
