/** Parses the JSON in stored data and messages. `JSON.parse` rounds long numbers, so that different outcomes would compare as equal. */

/** Matches a string or a number of a valid JSON text. */
const literals = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/gi
/** Matches somewhere in every number that a double cannot hold. */
const longNumber = /\d[\d.]{15}|\de[+-]?\d{2}/i

/**
 * Like `JSON.parse`, but a number that a double cannot hold stays text. So does every number beyond 2^53, which gives all IDs of a
 * generator the same type.
 */
export function parseLosslessJson(text: string): unknown {
  const value: unknown = JSON.parse(text)
  return longNumber.test(text) ? JSON.parse(text.replace(literals, quoteIfLossy)) : value
}

/** Returns the object or array that a text holds, so that its fields are compared one by one. Any other text stays as it is. */
export function parseIfJson(text: string): string | object {
  try {
    return /^[[{]/.test(text) ? (parseLosslessJson(text) as object) : text
  } catch {
    return text
  }
}

function quoteIfLossy(literal: string): string {
  if (literal.startsWith('"')) return literal
  const number = Math.abs(Number(literal))
  if (number <= Number.MAX_SAFE_INTEGER && extractDigits(String(number)) === extractDigits(literal)) return literal
  // The scale of a decimal depends on how it was computed.
  return `"${/^-?\d+\.\d+$/.test(literal) ? literal.replace(/\.?0+$/, '') : literal}"`
}

/** Returns the significant digits of a number. */
function extractDigits(number: string): string {
  return number.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '')
}
