/**
 * Closures for the most frequent operators. V8 keeps type feedback per function literal, so it can inline an operator only into a closure
 * that serves no other.
 */
import { languageOperators } from '../library/language.ts'
import { naturals } from '../library/numbers.ts'
import type { SourcePlace } from '../syntax/tree.ts'
import { equal, integer, isIn, requireSafeInteger } from '../values/operators.ts'
import { addLocation, markAsTest } from './code.ts'
import type { OperandReader } from './inputs.ts'
import type { Binding, Evaluator } from './scope.ts'

type Test = () => boolean
type BinaryCompiler = (a: OperandReader, b: OperandReader, place: SourcePlace) => Evaluator

function compileEquality(expected: boolean): BinaryCompiler {
  return (a, b, place) =>
    markAsTest(() => {
      try {
        return equal(a.read(), b.read()) === expected
      } catch (error) {
        throw addLocation(error, place)
      }
    })
}

function compileElementTest(expected: boolean): BinaryCompiler {
  return (a, b, place) =>
    markAsTest(() => {
      try {
        return isIn(a.read(), b.read()) === expected
      } catch (error) {
        throw addLocation(error, place)
      }
    })
}

/**
 * Returns the compiler of an integer comparison. The arguments are the results for a left operand that is less than, equal to and greater
 * than the right one.
 */
function compileComparison(ifLess: boolean, ifEqual: boolean, ifGreater: boolean): BinaryCompiler {
  return (a, b, place) =>
    markAsTest(() => {
      try {
        const left = a.read()
        const right = b.read()
        const difference = integer(left) - integer(right)
        return difference < 0 ? ifLess : difference === 0 ? ifEqual : ifGreater
      } catch (error) {
        throw addLocation(error, place)
      }
    })
}

function compileSum(isSubtraction: boolean): BinaryCompiler {
  return (a, b, place) => () => {
    try {
      const left = a.read()
      const right = b.read()
      return requireSafeInteger(isSubtraction ? integer(left) - integer(right) : integer(left) + integer(right))
    } catch (error) {
      throw addLocation(error, place)
    }
  }
}

/** The compilers of built-in operators, by binding. They omit the checks of strict mode. */
export const binaryPrimitives: ReadonlyMap<Binding | undefined, BinaryCompiler> = new Map([
  [languageOperators['='], compileEquality(true)],
  [languageOperators['/='], compileEquality(false)],
  [languageOperators['\\in'], compileElementTest(true)],
  [languageOperators['\\notin'], compileElementTest(false)],
  [naturals.operators['<'], compileComparison(true, false, false)],
  [naturals.operators['<='], compileComparison(true, true, false)],
  [naturals.operators['>'], compileComparison(false, false, true)],
  [naturals.operators['>='], compileComparison(false, true, true)],
  [naturals.operators['+'], compileSum(false)],
  [naturals.operators['-'], compileSum(true)],
])

/** The compilers of the built-in operators that take tests, by binding. */
export const logicalPrimitives: ReadonlyMap<Binding | undefined, (a: Test, b: Test) => Test> = new Map([
  [languageOperators['~'], (a: Test, _b: Test) => () => !a()],
  [languageOperators['=>'], (a: Test, b: Test) => () => !a() || b()],
])

/** Compiles a conjunction or disjunction. */
export function compileJunction(tests: readonly Test[], isAnd: boolean): Evaluator {
  const [a, b] = tests as readonly [Test, Test]
  if (tests.length === 1) return markAsTest(a)
  if (tests.length === 2) return markAsTest(isAnd ? () => a() && b() : () => a() || b())
  return markAsTest(() => {
    for (let i = 0; i < tests.length; i++) if ((tests[i] as Test)() !== isAnd) return !isAnd
    return isAnd
  })
}
