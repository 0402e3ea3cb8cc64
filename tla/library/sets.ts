/** The modules FiniteSets, FiniteSetsExt, Folds and Quorum. */
import { orderDependent } from '../semantics/order-dependent.ts'
import { type Callable, plain } from '../semantics/scope.ts'
import {
  cardinalityOf,
  combinations,
  elementsOf,
  integer,
  isFinite,
  isIn,
  isTrue,
  materialize,
  membersOf,
  requireSafeInteger,
  setDifference,
  subsets,
  sumOf,
  unionOf,
} from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import { LazySet, type Operand, setOf, TlaEvaluationError, type TlaValue, textOf } from '../values/value.ts'
import { type BuiltinModule, defineModule } from './module.ts'
import { foldValues } from './operands.ts'

export const finiteSets: BuiltinModule = defineModule({
  overridesFile: true,
  operators: { Cardinality: cardinalityOf, IsFiniteSet: isFinite },
})

function mapThenFoldSet(step: Callable, start: Operand, map: Callable, choose: Callable, set: Operand): Operand {
  const chosen: TlaValue[] = []
  for (let rest = set; elementsOf(rest).length > 0; rest = setDifference(rest, setOf(chosen.slice(-1)))) {
    const next = materialize(choose(rest))
    if (!isIn(next, rest))
      throw new TlaEvaluationError(`MapThenFoldSet: the chosen value ${textOf(next)} is not an element of ${textOf(rest)}`)
    chosen.push(next)
  }
  // The first element chosen is folded in last.
  return chosen.reduceRight<Operand>((result, value) => step(map(value), result), start)
}

export const folds: BuiltinModule = defineModule({ operators: { MapThenFoldSet: plain(mapThenFoldSet, [2, 0, 1, 1, 0]) } })

function findExtremum(set: Operand, pick: (a: number, b: number) => number): TlaValue {
  const elements = elementsOf(set)
  if (elements.length === 0) throw new TlaEvaluationError('the empty set has neither a minimum nor a maximum')
  return elements.map(integer).reduce((a, b) => pick(a, b))
}

/** Returns all lists of `count` elements, each in the original order. */
function listCombinations(count: number, elements: readonly TlaValue[]): (readonly TlaValue[])[] {
  if (count <= 0) return count === 0 ? [[]] : []
  const firsts = elements.slice(0, Math.max(0, elements.length - count + 1))
  return firsts.flatMap((first, i) => listCombinations(count - 1, elements.slice(i + 1)).map((rest) => [first, ...rest]))
}

function subsetsOfSize(size: Operand, set: Operand): LazySet {
  const [k, elements, all] = [integer(size), elementsOf(set), subsets(set)]
  const count = (): number => {
    if (k < 0 || k > elements.length) return 0
    let ways = 1
    for (let i = 0; i < Math.min(k, elements.length - k); i++) ways = Math.round((ways * (elements.length - i)) / (i + 1))
    return ways
  }
  return new LazySet(
    `kSubset(${k}, ${textOf(set)})`,
    (value) => isIn(value, all) && elementsOf(value).length === k,
    () => listCombinations(k, elements).map((some) => setOf(some)),
    count,
  )
}

const sumSet = (set: Operand): number => sumOf(elementsOf(set))
const multiplySet = (set: Operand): number => elementsOf(set).reduce<number>((all, value) => requireSafeInteger(all * integer(value)), 1)

export const finiteSetsExt: BuiltinModule = defineModule({
  extends: ['Folds', 'Functions'],
  operators: {
    Max: (set: Operand) => findExtremum(set, Math.max),
    Min: (set: Operand) => findExtremum(set, Math.min),
    SumSet: sumSet,
    ProductSet: multiplySet,
    FlattenSet: (sets: Operand) => unionOf(membersOf(sets)),
    kSubset: subsetsOfSize,
    SymDiff: (a: Operand, b: Operand) => setOf([...elementsOf(setDifference(a, b)), ...elementsOf(setDifference(b, a))]),
    Choices: (sets: Operand) => setOf(combinations(elementsOf(sets).map(elementsOf)).map((choice) => setOf(choice))),
    FoldSet: orderDependent(
      (order: ValueOrder, step: Callable, start: Operand, set: Operand) => foldValues(step, start, order.elementsOf(set)),
      [2, 0, 0],
    ),
    ReduceSet: orderDependent(
      (order: ValueOrder, step: Callable, set: Operand, start: Operand) => foldValues(step, start, order.elementsOf(set)),
      [2, 0, 0],
    ),
    MapThenSumSet: plain((map: Callable, set: Operand) => sumOf(elementsOf(set).map((value) => map(value))), [1, 0]),
    Quantify: plain((set: Operand, test: Callable) => elementsOf(set).filter((value) => isTrue(test(value))).length, [0, 1]),
    ChooseUnique: plain(
      (set: Operand, test: Callable) => {
        const found = elementsOf(set).filter((value) => isTrue(test(value)))
        if (found.length !== 1) throw new TlaEvaluationError(`ChooseUnique found ${found.length} matching elements instead of 1`)
        return found[0] as TlaValue
      },
      [0, 1],
    ),
  },
  optional: { extends: ['Integers', 'FiniteSets'], operators: { Sum: sumSet, Product: multiplySet } },
})

/** Returns the nonempty families of subsets of `members` that intersect pairwise and are closed under supersets. */
function quorumSystems(members: Operand): LazySet {
  const all = subsets(subsets(members))
  const has = (system: TlaValue): boolean => {
    if (!isIn(system, all)) return false
    const quorums = elementsOf(system).map(elementsOf)
    return (
      quorums.length > 0 &&
      quorums.every((a) => quorums.every((b) => a.some((member) => b.includes(member)))) &&
      quorums.every((quorum) => elementsOf(members).every((member) => isIn(setOf([...quorum, member]), system)))
    )
  }
  const list = (): TlaValue[] => elementsOf(all).filter(has)
  return new LazySet(`QuorumSystem(${textOf(members)})`, has, list, () => list().length)
}

export const quorum: BuiltinModule = defineModule({ operators: { QuorumSystem: quorumSystems } })
