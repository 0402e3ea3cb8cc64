/**
 * Matches logged values against model values. An object pattern may omit fields, arrays must have the same length, and primitives must be
 * equal.
 */
import type { Json } from '../../checker/index.ts'
import { sameJson } from '../../core/json.ts'

/** A difference between a logged value and the model's value. */
export interface Mismatch {
  /** The path to the difference, such as `.message.term` or `[0]`. Empty for the whole value. */
  readonly path: string
  readonly logged: Json
  /** Absent if the model has no value at this path. */
  readonly model?: Json
}

/** Returns the first difference between a pattern and a value, or null if they match. */
export function findMismatch(pattern: Json, value: Json | undefined, path = ''): Mismatch | null {
  if (value === undefined) return { path, logged: pattern }
  if (Array.isArray(pattern)) {
    if (!Array.isArray(value) || value.length !== pattern.length) return { path, logged: pattern, model: value }
    return firstOf(pattern, (item, i) => findMismatch(item, value[i] as Json, `${path}[${i}]`))
  }
  if (isRecord(pattern)) {
    if (!isRecord(value)) return { path, logged: pattern, model: value }
    return firstOf(Object.entries(pattern), ([name, member]) =>
      findMismatch(member, Object.hasOwn(value, name) ? value[name] : undefined, `${path}.${name}`),
    )
  }
  return sameJson(pattern, value) ? null : { path, logged: pattern, model: value }
}

/** Like `findMismatch`, for a set or bag whose elements may be logged in any order. */
export function findUnorderedMismatch(pattern: Json, value: Json | undefined, path: string): Mismatch | null {
  const found = findMismatch(pattern, value, path)
  return found !== null && Array.isArray(pattern) && Array.isArray(value) && hasPerfectMatching(pattern, value) ? null : found
}

/**
 * Tests for a perfect matching between patterns and elements, using augmenting paths. A greedy assignment would not suffice, because a
 * partial pattern can match several elements.
 */
function hasPerfectMatching(patterns: readonly Json[], elements: readonly Json[]): boolean {
  const patternOf = new Map<number, number>()
  const pair = (pattern: number, tried: Set<number>): boolean =>
    elements.some((element, i) => {
      if (tried.has(i) || findMismatch(patterns[pattern] as Json, element) !== null) return false
      tried.add(i)
      const other = patternOf.get(i)
      if (other !== undefined && !pair(other, tried)) return false
      patternOf.set(i, pattern)
      return true
    })
  return patterns.length === elements.length && patterns.every((_, i) => pair(i, new Set()))
}

/** Returns the value at a path, or undefined if there is none. */
export function valueAt(value: Json, path: readonly (string | number)[]): Json | undefined {
  let at: Json | undefined = value
  for (const key of path) {
    if (typeof key === 'number') at = Array.isArray(at) ? (at as readonly Json[])[key] : undefined
    else at = at !== undefined && isRecord(at) && Object.hasOwn(at, key) ? at[key] : undefined
    if (at === undefined) return undefined
  }
  return at
}

export function isRecord(value: Json): value is { readonly [key: string]: Json } {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function firstOf<T>(items: readonly T[], f: (item: T, i: number) => Mismatch | null): Mismatch | null {
  for (const [i, item] of items.entries()) {
    const found = f(item, i)
    if (found !== null) return found
  }
  return null
}
