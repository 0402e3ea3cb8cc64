/** The modules Bags and BagsExt. A bag is a function from its elements to their positive counts. */
import { orderDependent } from '../semantics/order-dependent.ts'
import { type Callable, plain } from '../semantics/scope.ts'
import { asFunction, combinations, elementsOf, integer, materialize, requireSafeInteger, sumOf } from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import { FunctionValue, functionOf, type Operand, sequence, setOf, type TlaValue } from '../values/value.ts'
import { type BuiltinModule, constant, defineModule } from './module.ts'

type Count = readonly [element: TlaValue, count: number]

/** Adds up the counts of each element, and drops the elements whose total is not positive. */
export function bagOf(counts: readonly Count[]): TlaValue {
  const totals = new Map<TlaValue, number>()
  for (const [element, count] of counts) totals.set(element, requireSafeInteger((totals.get(element) ?? 0) + count))
  return functionOf([...totals].filter(([, total]) => total > 0))
}

function countsOf(bag: Operand): Count[] {
  const { domain, values } = asFunction(bag)
  return domain.elements.map((element, i) => [element, integer(values[i] as TlaValue)])
}

function countCopies(element: Operand, bag: Operand): number {
  const index = asFunction(bag).indexOf(materialize(element))
  return index < 0 ? 0 : integer(asFunction(bag).values[index] as TlaValue)
}

const addCopies = (bag: Operand, element: Operand, count: number): TlaValue => bagOf([...countsOf(bag), [materialize(element), count]])

export const bags: BuiltinModule = defineModule({
  overridesFile: true,
  extends: ['TLC'],
  operators: {
    EmptyBag: constant(sequence([])),
    IsABag: (operand: Operand) => {
      const bag = materialize(operand)
      return bag instanceof FunctionValue && bag.values.every((count) => typeof count === 'number' && count > 0)
    },
    BagToSet: (bag: Operand) => asFunction(bag).domain,
    SetToBag: (set: Operand) => functionOf(elementsOf(set).map((element) => [element, 1])),
    BagIn: (element: Operand, bag: Operand) => countCopies(element, bag) > 0,
    CopiesIn: countCopies,
    BagCardinality: (bag: Operand) => sumOf(asFunction(bag).values),
    '(+)': (a: Operand, b: Operand) => bagOf([...countsOf(a), ...countsOf(b)]),
    '(-)': (a: Operand, b: Operand) => bagOf(countsOf(a).map(([element, count]) => [element, count - countCopies(element, b)])),
    '\\sqsubseteq': (a: Operand, b: Operand) => countsOf(a).every(([element, count]) => count <= countCopies(element, b)),
    BagUnion: (all: Operand) => bagOf(elementsOf(all).flatMap(countsOf)),
    SubBag: (bag: Operand) => {
      const counts = countsOf(bag)
      const choices = combinations(counts.map(([, count]) => Array.from({ length: count + 1 }, (_, i) => i)))
      return setOf(choices.map((choice) => bagOf(counts.map(([element], i) => [element, choice[i] as number]))))
    },
    BagOfAll: plain(
      (map: Callable, bag: Operand) => bagOf(countsOf(bag).map(([element, count]) => [materialize(map(element)), count])),
      [1, 0],
    ),
  },
})

/** Applies `step` to the accumulator and `value`, `count` times. */
function foldCopies(step: Callable, start: Operand, value: Operand, count: Operand): Operand {
  let result = start
  for (let left = integer(count); left > 0; left--) result = step(result, value)
  return result
}

export const bagsExt: BuiltinModule = defineModule({
  operators: {
    BagAdd: (bag: Operand, element: Operand) => addCopies(bag, element, 1),
    BagRemove: (bag: Operand, element: Operand) => addCopies(bag, element, -1),
    BagRemoveAll: (bag: Operand, element: Operand) => addCopies(bag, element, -countCopies(element, bag)),
    SumBag: (bag: Operand) => sumOf(countsOf(bag).map(([element, count]) => integer(element) * count)),
    ProductBag: (bag: Operand) =>
      countCopies(0, bag) > 0
        ? 0
        : countsOf(bag).reduce((product, [element, count]) => requireSafeInteger(product * integer(element) ** count), 1),
    FoldBag: orderDependent(
      (order: ValueOrder, step: Callable, start: Operand, bag: Operand) =>
        order.entriesOf(bag).reduce<Operand>((result, [element, count]) => foldCopies(step, result, element, count), start),
      [2, 0, 0],
    ),
    // As in the module's definition, the copies of each element are folded from `start` on their own, and `choose` is not used.
    MapThenFoldBag: orderDependent(
      (order: ValueOrder, step: Callable, start: Operand, map: Callable, _choose: Callable, bag: Operand) =>
        order
          .entriesOf(bag)
          .reduceRight<Operand>((result, [element, count]) => step(foldCopies(step, start, map(element), count), result), start),
      [2, 0, 1, 1, 0],
    ),
  },
})
