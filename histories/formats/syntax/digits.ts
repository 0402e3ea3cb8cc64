/** Formats a number so that it parses back exactly. `String` rounds integers beyond 2^53, and uses an exponent from 1e21. */
export function showDigits(value: number | bigint): string {
  if (typeof value === 'bigint' || Number.isSafeInteger(value) || !Number.isInteger(value)) return String(value)
  return BigInt(value).toString()
}
