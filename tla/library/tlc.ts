/** The modules TLC, TLCExt and Toolbox. */
import { orderDependent } from '../semantics/order-dependent.ts'
import { type Callable, plain } from '../semantics/scope.ts'
import { asSequence, elementsOf, infiniteSet, isTrue, materialize, mergeFunctions, permutations } from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import {
  functionOf,
  functionOn,
  type ListedSet,
  modelValue,
  type Operand,
  setOf,
  TlaAssertError,
  TlaEvaluationError,
  textOf,
} from '../values/value.ts'
import { asymmetric, type BuiltinModule, constant, createStubs, defineModule } from './module.ts'
import { asString, fingerprintOf, sortSequence } from './operands.ts'
import { randomElement } from './randomization.ts'

export const tlc: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    ':>': (a: Operand, b: Operand) => functionOf([[materialize(a), materialize(b)]]),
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
    Print: (_: Operand, value: Operand) => value,
    PrintT: (_: Operand) => true,
    TLCGet: asymmetric((key: Operand) => {
      if (key === '-Dtlc2.tool.impl.Tool.cdot') return 'true'
      throw new TlaEvaluationError(
        `TLCGet(${textOf(key)}) is not supported: a specification cannot read the progress of the search; use --max-depth to bound it`,
      )
    }),
    ...createStubs({ TLCSet: 2 }, 'store the value in a variable'),
  },
})

export const tlcExt: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    TLCModelValue: asymmetric((name: Operand) => modelValue(asString(name))),
    TLCNoOp: (value: Operand) => value,
    TLCFP: asymmetric((value: Operand) => fingerprintOf(textOf(materialize(value)))),
    ...createStubs({ Trace: 0, CounterExample: 0, ToTrace: 1 }, 'use --out to save a counterexample'),
    ...createStubs(
      {
        AssertEq: 2,
        AssertError: 2,
        TLCGetOrDefault: 2,
        TLCGetAndSet: [0, 2, 0, 0],
        TLCDefer: 1,
        PickSuccessor: 1,
        TLCCache: 2,
        TLCEvalDefinition: 1,
      },
      'remove it',
    ),
  },
})

export const toolbox: BuiltinModule = defineModule({
  overridesFile: true,
  operators: createStubs({ _TETrace: 0, _TEPosition: 0 }, "it exists only in the Toolbox's trace explorer, so use ALIAS instead"),
})
