/**
 * The tableau of a conjunction of temporal formulas: a generalized Büchi automaton that accepts the executions which satisfy it.
 *
 * A node is the set of formulas that the rest of the execution must satisfy. Its successors follow from `[]F = F /\ next []F` and
 * `<>F = F \/ next <>F`. A run is accepting if no eventuality stays in its nodes forever. A successor that is a superset of another is
 * dropped, since the smaller one accepts every execution that it does.
 *
 * Successors are computed on demand for the truth values of an actual step, so only the part that the model can reach is built.
 *
 * Sources: Gerth, Peled, Vardi & Wolper, Simple on-the-fly automatic verification of linear temporal logic, PSTV 1995; Gastin & Oddoux,
 * Fast LTL to Büchi automata translation, CAV 2001.
 */
import { memoize } from '../../core/collections.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { poll } from '../../core/halt.ts'
import { isEventuality, type NormalFormula, oversizedFormulaError } from './normal-form.ts'

/** The truth values of the predicates on one step, by index. */
export interface StepValuation {
  /** Returns whether a state predicate holds in the state before the step. */
  readonly state: (predicate: number) => boolean
  /** Returns whether a step predicate holds. It is `null` if the step is unknown, in which case the step may satisfy any formula. */
  readonly step: ((predicate: number) => boolean) | null
}

/** A set of formulas, with one bit for each. */
type FormulaSet = bigint

/**
 * The tableau of a temporal formula: an automaton whose nodes are sets of subformulas that remain to be satisfied. Node 0 is the initial
 * node.
 */
export class Tableau {
  /** All subformulas. */
  readonly formulas: readonly NormalFormula[]
  readonly eventualities: readonly NormalFormula[]
  readonly #label: string
  readonly #bits: ReadonlyMap<NormalFormula, FormulaSet>
  readonly #nodes: (readonly NormalFormula[])[]
  readonly #nodeIds = new Map<FormulaSet, number>()

  /** @param label names the formula in errors */
  constructor(conjuncts: readonly NormalFormula[], label: string) {
    const formulas = new Set(conjuncts)
    for (const { parts } of formulas) for (const part of parts) formulas.add(part)
    this.formulas = [...formulas]
    this.eventualities = this.formulas.filter(isEventuality)
    this.#label = label
    this.#bits = new Map(this.formulas.map((formula, i) => [formula, 1n << BigInt(i)]))
    this.#nodes = []
    this.#intern(conjuncts.reduce((set, formula) => set | this.#bitOf(formula), 0n))
  }

  /** Returns the formulas that an execution must satisfy from a node on. */
  obligations(node: number): readonly NormalFormula[] {
    return this.#nodes[node] as readonly NormalFormula[]
  }

  /**
   * Returns the nodes that can follow `node` after a step.
   * @throws UserError `bad-model` if the tableau becomes too large
   */
  successors(node: number, { state, step }: StepValuation): number[] {
    poll(64)
    const expandAll = (parts: readonly NormalFormula[]): readonly FormulaSet[] => {
      const choices = parts.map((part) => expand(part)).sort((a, b) => a.length - b.length)
      return choices.reduce<readonly FormulaSet[]>(
        (sets, more) => this.#minimize(sets.flatMap((set) => more.map((one) => set | one))),
        [0n],
      )
    }
    const expand = memoize((formula: NormalFormula): readonly FormulaSet[] => {
      const { kind, predicate, parts } = formula
      const postponed = this.#bitOf(formula)
      switch (kind) {
        case 'holds':
        case 'fails':
          return state(predicate) === (kind === 'holds') ? [0n] : []
        case 'occurs':
          return step === null || step(predicate) ? [0n] : [postponed]
        case 'never':
          return step?.(predicate) ? [] : [postponed]
        case 'and':
          return expandAll(parts)
        case 'or':
          return this.#minimize(parts.flatMap((part) => expand(part)))
        case 'always':
          return expandAll(parts).map((set) => set | postponed)
        case 'eventually':
          return this.#minimize([...expandAll(parts), postponed])
      }
    })
    return expandAll(this.obligations(node)).map((set) => this.#intern(set))
  }

  #bitOf(formula: NormalFormula): FormulaSet {
    return this.#bits.get(formula) as FormulaSet
  }

  /** Removes every set that includes another. */
  #minimize(sets: readonly FormulaSet[]): FormulaSet[] {
    const minimal: FormulaSet[] = []
    // A subset is numerically smaller, so it comes first.
    for (const set of [...sets].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))) {
      if (!minimal.some((smaller) => (smaller & set) === smaller)) minimal.push(set)
      if (minimal.length > maxSuccessors) throw oversizedFormulaError(this.#label, `${maxSuccessors} branches at one step`)
    }
    return minimal
  }

  #intern(set: FormulaSet): number {
    return getOrMake(this.#nodeIds, set, () => {
      if (this.#nodes.length === maxNodes) throw oversizedFormulaError(this.#label, `${maxNodes} nodes`)
      return this.#nodes.push(this.formulas.filter((formula) => (set & this.#bitOf(formula)) !== 0n)) - 1
    })
  }
}

/** The limits on the branches of one step, and on all nodes. A formula that exceeds one is rejected. */
const maxSuccessors = 1024
const maxNodes = 65_536

/** Returns whether a formula holds for the execution that stutters forever in a state. For a state formula, that is its value there. */
export function holdsWhenStuttering({ kind, predicate, parts }: NormalFormula, state: StepValuation['state']): boolean {
  if (kind === 'holds' || kind === 'fails') return state(predicate) === (kind === 'holds')
  if (kind === 'occurs' || kind === 'never') return kind === 'never'
  const holds = (part: NormalFormula): boolean => holdsWhenStuttering(part, state)
  return kind === 'or' ? parts.some(holds) : parts.every(holds)
}
