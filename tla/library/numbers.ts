/** The modules Naturals, Integers, Reals, RealTime, Bitwise, Combinatorics and DyadicRationals. */
import { infiniteSet, integer, integerSet, interval, naturalSet, requireSafeInteger } from '../values/operators.ts'
import { ModelValue, modelValue, type Operand, TlaEvaluationError, type TlaValue, textOf } from '../values/value.ts'
import { type BuiltinModule, constant, createStubs, defineModule } from './module.ts'
import { asNatural, recordOf, valueAt } from './operands.ts'

export function floorDivide(a: Operand, b: Operand): number {
  if (integer(b) === 0) throw new TlaEvaluationError(`${textOf(a)} is divided by 0`)
  return Math.floor(integer(a) / integer(b))
}

export function remainderOf(a: Operand, b: Operand): number {
  if (integer(b) < 0) throw new TlaEvaluationError(`${textOf(a)} % ${textOf(b)}: the divisor is negative`)
  return integer(a) - integer(b) * floorDivide(a, b)
}

export const naturals: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    Nat: constant(naturalSet),
    '+': (a: Operand, b: Operand) => requireSafeInteger(integer(a) + integer(b)),
    '-': (a: Operand, b: Operand) => requireSafeInteger(integer(a) - integer(b)),
    '*': (a: Operand, b: Operand) => requireSafeInteger(integer(a) * integer(b)),
    '^': (a: Operand, b: Operand) => {
      if (a === 0 && b === 0) throw new TlaEvaluationError('0^0 is not defined')
      return requireSafeInteger(integer(a) ** integer(b))
    },
    '\\div': floorDivide,
    '%': remainderOf,
    '<': (a: Operand, b: Operand) => integer(a) < integer(b),
    '>': (a: Operand, b: Operand) => integer(a) > integer(b),
    '<=': (a: Operand, b: Operand) => integer(a) <= integer(b),
    '>=': (a: Operand, b: Operand) => integer(a) >= integer(b),
    '..': (a: Operand, b: Operand) => interval(integer(a), integer(b)),
  },
})

export const integers: BuiltinModule = defineModule({
  overridesFile: true,
  extends: ['Naturals'],
  operators: {
    Int: constant(integerSet),
    '-.': (a: Operand) => -integer(a),
  },
})

export const reals: BuiltinModule = defineModule({
  overridesFile: true,
  extends: ['Integers'],
  operators: {
    Real: constant(infiniteSet('Real', (value) => typeof value === 'number' || isFraction(value), integerSet.structure)),
    '/': (a: Operand, b: Operand) => {
      const quotient = floorDivide(a, b)
      if (quotient * integer(b) === a) return quotient
      throw new TlaEvaluationError(`${textOf(a)} / ${textOf(b)} is not an integer, and only integers are supported; use \\div`)
    },
    ...createStubs({ Infinity: 0 }, 'replace it with a large number in the configuration'),
  },
})

/**
 * Represents a number that is not an integer, such as a timestamp in a log. It equals only the same number, and arithmetic on it is an
 * error. TLC truncates it instead, which would make 1.5 equal to 1.
 */
export function fractionOf(value: number): TlaValue {
  return modelValue(String(value))
}

export function isFraction(value: TlaValue): boolean {
  return value instanceof ModelValue && /^-?\d+(\.\d+|(\.\d+)?e-\d+)$/.test(value.name)
}

/** The formulas of chapter 9 of Specifying Systems. They cannot be checked, but a specification may name them. */
export const realTime: BuiltinModule = defineModule({
  extends: ['Reals'],
  source: String.raw`
VARIABLE now
RTnow(vars) ==
  LET Tick == UNCHANGED vars /\ now' \in {later \in Real : now < later}
  IN now \in Real /\ [][Tick]_now /\ \A limit \in Real : WF_now(Tick /\ limit < now')
RTBound(Step, vars, lower, upper) ==
  \EE waited :
    /\ waited = 0
    /\ [][waited' = IF ~<<Step>>_vars /\ (ENABLED <<Step>>_vars)' THEN waited + now' - now ELSE 0]_<<now, vars, waited>>
    /\ [][Step => lower <= waited]_vars
    /\ [](waited <= upper)
`,
})

const bitsOf = (value: Operand): bigint => BigInt(integer(value))

export const bitwise: BuiltinModule = defineModule({
  operators: {
    '&': (a: Operand, b: Operand) => Number(bitsOf(a) & bitsOf(b)),
    '|': (a: Operand, b: Operand) => Number(bitsOf(a) | bitsOf(b)),
    '^^': (a: Operand, b: Operand) => Number(bitsOf(a) ^ bitsOf(b)),
    // Inverts the bits up to the highest one that is set.
    Not: (a: Operand) => (asNatural(a) === 0 ? 0 : 2 ** integer(a).toString(2).length - 1 - integer(a)),
    shiftR: (a: Operand, count: Operand) => Number(BigInt(asNatural(a)) >> BigInt(asNatural(count))),
  },
})

export const combinatorics: BuiltinModule = defineModule({
  extends: ['Naturals'],
  source: String.raw`factorial[count \in Nat] == IF count < 2 THEN 1 ELSE factorial[count - 1] * count`,
  operators: {
    choose: (n: Operand, k: Operand) => {
      const [all, some] = [asNatural(n), asNatural(k)]
      if (some > all) return 0
      let ways = 1
      for (let i = 0; i < Math.min(some, all - some); i++)
        ways = requireSafeInteger(Number((BigInt(ways) * BigInt(all - i)) / BigInt(i + 1)))
      return ways
    },
  },
})

const greatestCommonDivisor = (a: number, b: number): number => (b === 0 ? Math.abs(a) : greatestCommonDivisor(b, a % b))
const termsOf = (fraction: Operand): [number, number] => [integer(valueAt(fraction, 'num')), integer(valueAt(fraction, 'den'))]

function reduceFraction(numerator: number, denominator: number): TlaValue {
  const divisor = greatestCommonDivisor(requireSafeInteger(numerator), requireSafeInteger(denominator))
  return recordOf({ num: floorDivide(numerator, divisor), den: floorDivide(denominator, divisor) })
}

export const dyadicRationals: BuiltinModule = defineModule({
  operators: {
    Zero: constant(reduceFraction(0, 1)),
    One: constant(reduceFraction(1, 1)),
    IsDyadicRational: (fraction: Operand) => /^10*$/.test(integer(valueAt(fraction, 'den')).toString(2)),
    Add: (p: Operand, q: Operand) => {
      const [[a, b], [c, d]] = [termsOf(p), termsOf(q)]
      if (a === 0 && b === 1) return q
      const common = Math.max(b, d)
      return reduceFraction(a * floorDivide(common, b) + c * floorDivide(common, d), common)
    },
    Half: (fraction: Operand) => {
      const [numerator, denominator] = termsOf(fraction)
      return reduceFraction(numerator, denominator * 2)
    },
    PrettyPrint: (fraction: Operand) => {
      const [numerator, denominator] = termsOf(fraction)
      return denominator === 1 && (numerator === 0 || numerator === 1) ? String(numerator) : `${numerator}/${denominator}`
    },
  },
})
