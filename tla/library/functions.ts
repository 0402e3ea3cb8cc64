/** The module Functions. */
import { orderDependent } from '../semantics/order-dependent.ts'
import { type Callable, plain } from '../semantics/scope.ts'
import { asFunction, elementsOf, equal, functionsFrom, isIn, isTrue, materialize, sumOf } from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import { functionOf, type Operand, setOf, TlaEvaluationError, type TlaValue } from '../values/value.ts'
import { type BuiltinModule, defineModule } from './module.ts'
import { foldValues, valueAt } from './operands.ts'

const argumentsOf = (f: Operand): readonly TlaValue[] => asFunction(f).domain.elements
const valuesAt = (f: Operand, domain: readonly TlaValue[]): TlaValue[] => domain.map((x) => valueAt(f, x))
const restrict = (f: Operand, domain: readonly TlaValue[]): TlaValue => functionOf(domain.map((x) => [x, valueAt(f, x)]))
const restrictBy = (f: Operand, test: (argument: TlaValue) => Operand): TlaValue =>
  restrict(
    f,
    argumentsOf(f).filter((x) => isTrue(test(x))),
  )
const isInjective = (f: Operand): boolean => new Set(asFunction(f).values).size === asFunction(f).values.length
const isOnto = (f: Operand, set: Operand): boolean => elementsOf(set).every((element) => asFunction(f).values.includes(element))
const filterFunctions = (from: Operand, to: Operand, test: (f: TlaValue) => boolean): TlaValue =>
  setOf(elementsOf(functionsFrom(from, to)).filter(test))

/** Maps each element of `to` to its first preimage in `from`, or to the first element of `from` if it is not in the range of `f`. */
function invert(order: ValueOrder, f: Operand, from: Operand, to: Operand): TlaValue {
  const [candidates, range] = [order.elementsOf(from), new Set(asFunction(f).values)]
  const preimages = new Map(
    candidates
      .filter((x) => asFunction(f).indexOf(x) >= 0)
      .map((x) => [valueAt(f, x), x] as const)
      .reverse(),
  )
  return functionOf(
    elementsOf(to).map((value) => {
      const found = range.has(value) ? preimages.get(value) : candidates[0]
      if (found === undefined) throw new TlaEvaluationError('Inverse found no preimage in the given set')
      return [value, found]
    }),
  )
}

const foldOnSet = (order: ValueOrder, step: Callable, start: Operand, f: Operand, set: Operand): Operand =>
  foldValues(step, start, valuesAt(f, order.elementsOf(set)))

export const functions: BuiltinModule = defineModule({
  operators: {
    Range: (f: Operand) => setOf(asFunction(f).values),
    Restrict: (f: Operand, set: Operand) => restrict(f, elementsOf(set)),
    RestrictDomain: plain(restrictBy, [0, 1]),
    RestrictValues: plain((f: Operand, test: Callable) => restrictBy(f, (x) => test(valueAt(f, x))), [0, 1]),
    IsRestriction: (narrow: Operand, wide: Operand) =>
      argumentsOf(narrow).every((x) => isIn(x, asFunction(wide).domain)) &&
      argumentsOf(narrow).every((x) => equal(valueAt(narrow, x), valueAt(wide, x))),
    Pointwise: plain(
      (f: Operand, g: Operand, join: Callable) =>
        functionOf(argumentsOf(f).map((x) => [x, materialize(join(valueAt(f, x), valueAt(g, x)))])),
      [0, 0, 2],
    ),
    Inverse: orderDependent(invert),
    AntiFunction: orderDependent((order: ValueOrder, f: Operand) => invert(order, f, asFunction(f).domain, setOf(asFunction(f).values))),
    IsInjective: isInjective,
    Injection: (from: Operand, to: Operand) => filterFunctions(from, to, isInjective),
    Surjection: (from: Operand, to: Operand) => filterFunctions(from, to, (f) => isOnto(f, to)),
    Bijection: (from: Operand, to: Operand) => filterFunctions(from, to, (f) => isInjective(f) && isOnto(f, to)),
    ExistsInjection: (from: Operand, to: Operand) => elementsOf(from).length <= elementsOf(to).length,
    // A function into the empty set exists only if its domain is empty.
    ExistsSurjection: (from: Operand, to: Operand) =>
      elementsOf(to).length === 0 ? elementsOf(from).length === 0 : elementsOf(from).length >= elementsOf(to).length,
    ExistsBijection: (from: Operand, to: Operand) => elementsOf(from).length === elementsOf(to).length,
    FoldFunction: orderDependent(
      (order: ValueOrder, step: Callable, start: Operand, f: Operand) => foldOnSet(order, step, start, f, asFunction(f).domain),
      [2, 0, 0],
    ),
    FoldFunctionOnSet: orderDependent(foldOnSet, [2, 0, 0, 0]),
  },
  optional: {
    extends: ['Integers', 'Folds'],
    operators: {
      SumFunction: (f: Operand) => sumOf(asFunction(f).values),
      SumFunctionOnSet: (f: Operand, set: Operand) => sumOf(valuesAt(f, elementsOf(set))),
    },
  },
})
