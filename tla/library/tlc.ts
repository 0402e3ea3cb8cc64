/** The modules TLC, TLCExt, _Possible and Toolbox. */
import { possibleOperators, tlcExtRuntimeOperators, tlcRuntimeOperators } from '../runtime/operators.ts'
import { orderDependent } from '../semantics/order-dependent.ts'
import { type Callable, plain } from '../semantics/scope.ts'
import { asSequence, elementsOf, infiniteSet, isTrue, materialize, mergeFunctions, permutations } from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import { functionOn, type ListedSet, modelValue, type Operand, setOf, TlaAssertError, textOf } from '../values/value.ts'
import { asymmetric, type BuiltinModule, constant, createStubs, defineModule } from './module.ts'
import { asString, fingerprintOf, sortSequence } from './operands.ts'
import { randomElement } from './randomization.ts'

export const tlc: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    ':>': (a: Operand, b: Operand) => functionOn(setOf([materialize(a)]), [materialize(b)]),
    '@@': mergeFunctions,
    Assert: (test: Operand, message: Operand) => {
      if (isTrue(test)) return true
      throw new TlaAssertError(`Assert failed: ${textOf(message)}`)
    },
    Permutations: (set: Operand) => setOf(permutations(elementsOf(set)).map((values) => functionOn(materialize(set) as ListedSet, values))),
    SortSeq: plain((s: Operand, before: Callable) => sortSequence(asSequence(s), before), [0, 2]),
    ToString: orderDependent((order: ValueOrder, value: Operand) => order.textOf(value)),
    TLCEval: (value: Operand) => materialize(value),
    RandomElement: randomElement,
    Any: constant(infiniteSet('ANY', () => true)),
    // The start of the process, in seconds. A running clock would make cached and recomputed results differ.
    JavaTime: () => Math.floor(performance.timeOrigin / 1000),
    ...tlcRuntimeOperators,
  },
})

export const tlcExt: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    TLCModelValue: asymmetric((name: Operand) => modelValue(asString(name))),
    TLCNoOp: (value: Operand) => value,
    TLCFP: asymmetric((value: Operand) => fingerprintOf(textOf(materialize(value)))),
    ...tlcExtRuntimeOperators,
  },
})

export const possible: BuiltinModule = defineModule({ overridesFile: true, operators: possibleOperators })

export const toolbox: BuiltinModule = defineModule({
  overridesFile: true,
  operators: createStubs({ _TETrace: 0, _TEPosition: 0 }, "it exists only in the Toolbox's trace explorer, so use ALIAS instead"),
})
