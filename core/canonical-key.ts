/**
 * Serializes plain data (null, booleans, finite numbers, strings, arrays and plain objects) to canonical keys. Two values have the same key
 * exactly when they are structurally equal, regardless of property order.
 */

export interface CanonicalKeyRules {
  /** Whether bigints are allowed. A bigint equals the number with the same value. */
  readonly bigints: boolean
  /** Creates the error for a value that is not plain data, from its path and a description. */
  readonly refuse: (path: string, what: string) => Error
  /** A cache of the keys of deeply frozen values. It is only read here. */
  readonly known?: WeakMap<object, string>
}

/** Returns the canonical key of a value. `path` names the value in error messages. */
export type CanonicalKey = (value: unknown, path?: string) => string

/** Creates a function that computes canonical keys under the given rules. */
export function createCanonicalKey({ bigints, refuse, known }: CanonicalKeyRules): CanonicalKey {
  function keyOf(value: unknown): string {
    switch (typeof value) {
      case 'string':
        return JSON.stringify(value)
      case 'number':
        return numberKey(value)
      case 'boolean':
        return value ? 'true' : 'false'
      case 'object':
        return value === null ? 'null' : (known?.get(value) ?? objectKey(value))
      case 'bigint':
        if (bigints) return value.toString()
        throw new NotPlainError()
      default:
        throw new NotPlainError()
    }
  }

  function objectKey(value: object): string {
    if (Array.isArray(value)) {
      let key = '['
      for (let i = 0; i < value.length; i++) key += `${i ? ',' : ''}${keyOf(value[i])}`
      return `${key}]`
    }
    if (!isPlainContainer(value) || Object.getOwnPropertySymbols(value).length > 0) throw new NotPlainError()
    const record = value as Record<string, unknown>
    let key = '{'
    for (const name of sortedKeys(record)) key += `${key === '{' ? '' : ','}${JSON.stringify(name)}:${keyOf(record[name])}`
    return `${key}}`
  }

  return (value, path = 'value') => {
    try {
      return keyOf(value)
    } catch (error) {
      // Look for the offending path or cycle only after a failure. Tracking them for every value would cost more than the keys.
      if (!(error instanceof NotPlainError || error instanceof RangeError)) throw error
      const invalid = findInvalidPart(value, path, bigints, new Set())
      throw invalid === null ? error : refuse(invalid.path, invalid.what)
    }
  }
}

function sortedKeys(value: object): string[] {
  const names = Object.keys(value)
  return isSorted(names) ? names : names.sort()
}

/** Returns whether `names` is sorted. Most objects' keys already are, and checking is faster than sorting. */
export function isSorted(names: readonly string[]): boolean {
  for (let i = 1; i < names.length; i++) if ((names[i - 1] as string) > (names[i] as string)) return false
  return true
}

/** Returns whether a value is an array or a plain object. */
export function isPlainContainer(value: object): boolean {
  if (Array.isArray(value)) return true
  const prototype = Object.getPrototypeOf(value) as object | null
  if (prototype === Object.prototype || prototype === null) return true
  // Accept plain objects from another realm. Test runners such as Jest give each file its own `Object`.
  return Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, 'isPrototypeOf')
}

class NotPlainError extends Error {}

function numberKey(value: number): string {
  if (Number.isSafeInteger(value)) return value === 0 ? '0' : String(value)
  if (!Number.isFinite(value)) throw new NotPlainError()
  // Write all digits, so that a number above 2^53 has the same key as the equal bigint.
  return Number.isInteger(value) ? BigInt(value).toString() : String(value)
}

interface InvalidPart {
  readonly path: string
  readonly what: string
}

const maxDepth = 1000

/** Returns the path and description of the first part of a value that is not plain data, or `null`. */
function findInvalidPart(value: unknown, path: string, bigints: boolean, ancestors: ReadonlySet<unknown>): InvalidPart | null {
  if (value === undefined) return { path, what: 'undefined (use null, or omit the key)' }
  if (typeof value === 'number') return Number.isFinite(value) ? null : { path, what: String(value) }
  if (typeof value === 'function' || typeof value === 'symbol' || (typeof value === 'bigint' && !bigints))
    return { path, what: `a ${typeof value}` }
  if (typeof value !== 'object' || value === null) return null
  if (ancestors.has(value) || ancestors.size > maxDepth) return { path, what: 'a value that contains itself, or is nested too deeply' }
  if (!isPlainContainer(value)) return { path, what: `a ${value.constructor?.name ?? 'class instance'}` }
  if (Object.getOwnPropertySymbols(value).length > 0) return { path, what: 'an object with symbol keys' }
  const nextAncestors = new Set(ancestors).add(value)
  const names = Array.isArray(value) ? [...value.keys()] : Object.keys(value).sort()
  for (const name of names) {
    const invalid = findInvalidPart(
      (value as Record<string, unknown>)[name],
      Array.isArray(value) ? `${path}[${name}]` : `${path}.${name}`,
      bigints,
      nextAncestors,
    )
    if (invalid !== null) return invalid
  }
  return null
}
