/** Arbitrary-precision integers in canonical form: a number in the safe range and a bigint beyond it, so that `===` tests equality. */
import type { Value } from '../../../core/value.ts'

export type Integer = number | bigint

/** Returns a value as a canonical integer, or null if it is not an integer. */
export function integerOf(value: Value | undefined): Integer | null {
  if (typeof value === 'bigint') return normalize(value)
  if (typeof value !== 'number' || !Number.isInteger(value)) return null
  return Number.isSafeInteger(value) ? value : BigInt(value)
}

export function plus(a: Integer, b: Integer): Integer {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b
    if (Number.isSafeInteger(sum)) return sum
  }
  return normalize(BigInt(a) + BigInt(b))
}

export function minus(a: Integer, b: Integer): Integer {
  return plus(a, -b)
}

function normalize(value: bigint): Integer {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value
}
