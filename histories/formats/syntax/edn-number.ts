/** Parses the number literals of EDN and Clojure. */
import type { Value } from '../../../properties/index.ts'

const decimalInteger = /^[+-]?(?:0|[1-9]\d*)N?$/
const otherInteger = /^([+-]?)(?:0[xX]([\da-fA-F]+)|0([0-7]+)|([1-9]\d?)[rR]([\da-zA-Z]+))N?$/
const decimal = /^[+-]?(?:0|[1-9]\d*)(?:\.\d*)?(?:[eE][+-]?\d+)?M?$/

/**
 * Parses a number token. Integers keep every digit, and a ratio such as `1/3` stays text. Returns null if the token is invalid or overflows
 * a double.
 */
export function parseEdnNumber(token: string): Value {
  if (decimalInteger.test(token)) return narrowInteger(BigInt(token.replace(/^\+|N$/g, '')))
  if (decimal.test(token)) {
    const value = Number(token.replace('M', ''))
    return Number.isFinite(value) ? value : null
  }
  if (/^[+-]?\d+\/\d+$/.test(token)) return token.replace('+', '')
  const [, sign, hex, octal, radix, digits = hex ?? octal ?? ''] = otherInteger.exec(token) ?? []
  const base = BigInt(radix ?? (octal === undefined ? 16 : 8))
  let value = 0n
  for (const digit of digits) {
    const weight = BigInt(Number.parseInt(digit, 36))
    if (weight >= base) return null
    value = value * base + weight
  }
  return digits === '' ? null : narrowInteger(sign === '-' ? -value : value)
}

function narrowInteger(value: bigint): number | bigint {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value
}
