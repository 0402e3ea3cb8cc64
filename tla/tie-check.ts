/**
 * Shows that the ties of CHOOSE are harmless in a state, without visiting its orbit.
 *
 * Evaluating a formula in a permuted state amounts to evaluating it in the state itself with another order of model values, which only
 * CHOOSE can see. Any order picks one element from each set of qualifying elements. So if every way of picking gives the same result, the
 * formula commutes with all permutations. A formula that meets no tie needs just one evaluation.
 */
import type { ValueIds } from '../checker/internal.ts'
import { getOrMake } from '../core/get-or-make.ts'
import { GeneratedSlot } from './codegen/generated-slot.ts'
import { type ChoicePicker, CodeGenerator } from './codegen/generator.ts'
import { giveUp } from './codegen/runtime.ts'
import type { Compiler } from './semantics/expressions.ts'
import type { Formula } from './semantics/scope.ts'
import type { Storage } from './semantics/store.ts'
import { VectorCursor } from './semantics/vector-cursor.ts'
import type { Subaction } from './subactions.ts'
import { areSame, type ListedSet, type Operand, type TlaValue } from './values/value.ts'

/** Evaluates a formula in a state, with `picker` deciding each CHOOSE. Returns a list of values that identifies the result. */
type Evaluation = (now: readonly TlaValue[], picker: ChoicePicker) => readonly TlaValue[]

/** The most ways of breaking ties that are evaluated. With more, comparing the orbit is faster. */
const evaluationsMax = 64

export class TieCheck {
  readonly #compiler: Compiler
  readonly #generator: CodeGenerator
  readonly #storage: Storage
  readonly #isMovable: (value: TlaValue) => boolean
  readonly #cursors: WeakMap<ValueIds, VectorCursor> = new WeakMap()

  /**
   * @param isMovable returns whether a value contains a permuted model value
   * @param isFixed returns whether every permutation maps a value to itself
   */
  constructor(compiler: Compiler, storage: Storage, isMovable: (value: TlaValue) => boolean, isFixed: (value: Operand) => boolean) {
    this.#compiler = compiler
    this.#generator = new CodeGenerator(compiler, isFixed)
    this.#storage = storage
    this.#isMovable = isMovable
  }

  createInvariantTest(formula: Formula, ids: ValueIds): (state: Int32Array) => boolean {
    return this.#createTest(ids, () => {
      const test = this.#generator.generateTest([formula], 'state')
      return test && ((now, picker) => [test(now, now, picker) as boolean])
    })
  }

  createActionTest(subactions: readonly Subaction[], ids: ValueIds): (state: Int32Array) => boolean {
    const tests = subactions.map(({ alternatives }) =>
      this.#createTest(ids, () => {
        const action = this.#generator.generateAction(alternatives)
        if (action === null) return null
        return (now, picker) => {
          const steps: TlaValue[] = []
          action(now, { assign: (variable, value) => steps.push(variable, value), emit: () => steps.push(-1) }, picker)
          return steps
        }
      }),
    )
    return (state) => tests.every((test) => test(state))
  }

  #createTest(ids: ValueIds, generate: () => Evaluation | null): (state: Int32Array) => boolean {
    const cursor = getOrMake(this.#cursors, ids, () => new VectorCursor(this.#storage, ids))
    const generated = new GeneratedSlot(generate)
    return (state) => {
      const evaluate = generated.take()
      try {
        return evaluate !== null && this.#agreesOnAllPicks(evaluate, cursor.load(state).values)
      } catch {
        generated.countFailure()
        return false
      }
    }
  }

  /** Explores the tree of picks depth first. */
  #agreesOnAllPicks(evaluate: Evaluation, now: readonly TlaValue[]): boolean {
    const picks: { readonly tied: ListedSet; index: number }[] = []
    const choose = (qualified: ListedSet): TlaValue => {
      const { elements } = qualified
      if (elements.length === 1) return elements[0] as TlaValue
      if (!this.#isMovable(qualified)) return this.#compiler.machine.rules.order.elementsOf(qualified)[0] ?? giveUp()
      const pick = picks.find(({ tied }) => tied === qualified) ?? picks[picks.push({ tied: qualified, index: 0 }) - 1]
      return elements[pick?.index as number] as TlaValue
    }
    // The picker is part of the memo keys, so each way of picking needs a new object.
    const expected = evaluate(now, { choose })
    for (let count = 1; count < evaluationsMax; count++) {
      let last = picks.at(-1)
      for (; last !== undefined && ++last.index === last.tied.elements.length; last = picks.at(-1)) picks.pop()
      if (last === undefined) return true
      if (!areSame(evaluate(now, { choose }), expected)) return false
    }
    return false
  }
}
