/**
 * Matches logged values against model values. An object pattern may omit fields, arrays must have the same length, and primitives must be
 * equal.
 */
import type { Json } from '../../checker/index.ts'
import { sameJson } from '../../core/json.ts'
import { findAnchor, isRecord, isTagged, parseContents, removeTags } from '../drawing/tagged-values.ts'

/** A difference between a logged value and the model's value. */
export interface Mismatch {
  /** The path to the difference, such as `.message.term` or `[0]`. Empty for the whole value. */
  readonly path: string
  readonly logged: Json
  /** The model's value at this path. It is absent if the model has none there. */
  readonly model?: Json
}

/** Returns the value of a plain field of the state, which holds an object that a reference stands for. */
export type FieldReader = (name: string) => Json | undefined

/** Returns the first difference between a pattern and a value, or null if they match. */
export function findMismatch(pattern: Json, value: Json | undefined, path = '', readField?: FieldReader): Mismatch | null {
  if (value === undefined) return { path, logged: pattern }
  // A log that was derived from a trace has the tags too.
  if (!isTagged(value) || isTagged(pattern)) return findJsonMismatch(pattern, value, path, readField)
  const target = followReference(value, readField)
  const compare = parseContents(target).kind === 'set' ? findUnorderedMismatch : findJsonMismatch
  const found = compare(pattern, toLoggedForm(target, pattern), path, readField)
  return found?.path === path ? { ...found, model: target } : found
}

function followReference(value: Json, readField: FieldReader | undefined): Json {
  const parsed = parseContents(value)
  if (parsed.kind !== 'reference' || parsed.target === null) return value
  const [path, field] = parsed.target
  return findAnchor(readField?.(field), path) ?? value
}

/** Removes the outermost tags of a value. A map may also be logged as a record, and a bigint as a number, so the pattern selects the form. */
function toLoggedForm(value: Json, pattern: Json): Json {
  const parsed = parseContents(value)
  if (parsed.kind === 'reference') return value
  if (parsed.kind === 'literal' && typeof pattern === 'number' && parsed.text === `${pattern}n`) return pattern
  if (parsed.kind !== 'map' || !isRecord(pattern)) return removeTags(value, (part) => part)
  return Object.fromEntries((parsed.elements as readonly (readonly [Json, Json])[]).filter(([key]) => typeof key !== 'object'))
}

function findJsonMismatch(pattern: Json, value: Json, path: string, readField?: FieldReader): Mismatch | null {
  if (Array.isArray(pattern)) {
    if (!Array.isArray(value) || value.length !== pattern.length) return { path, logged: pattern, model: value }
    return firstOf(pattern, (item, i) => findMismatch(item, value[i] as Json, `${path}[${i}]`, readField))
  }
  if (isRecord(pattern)) {
    if (!isRecord(value)) return { path, logged: pattern, model: value }
    return firstOf(Object.entries(pattern), ([name, member]) =>
      findMismatch(member, Object.hasOwn(value, name) ? value[name] : undefined, `${path}.${name}`, readField),
    )
  }
  return sameJson(pattern, value) ? null : { path, logged: pattern, model: value }
}

/** Like `findMismatch`, for a set or bag whose elements may be logged in any order. */
export function findUnorderedMismatch(pattern: Json, value: Json | undefined, path: string, readField?: FieldReader): Mismatch | null {
  const found = findMismatch(pattern, value, path, readField)
  return found !== null && Array.isArray(pattern) && Array.isArray(value) && hasPerfectMatching(pattern, value, readField) ? null : found
}

/**
 * Tests for a perfect matching between patterns and elements, using augmenting paths. A greedy assignment would not suffice, because a
 * partial pattern can match several elements.
 */
function hasPerfectMatching(patterns: readonly Json[], elements: readonly Json[], readField?: FieldReader): boolean {
  const patternOf = new Map<number, number>()
  const pair = (pattern: number, tried: Set<number>): boolean =>
    elements.some((element, i) => {
      if (tried.has(i) || findMismatch(patterns[pattern] as Json, element, '', readField) !== null) return false
      tried.add(i)
      const other = patternOf.get(i)
      if (other !== undefined && !pair(other, tried)) return false
      patternOf.set(i, pattern)
      return true
    })
  return patterns.length === elements.length && patterns.every((_, i) => pair(i, new Set()))
}

/** Returns the value at a path, or undefined if there is none. */
export function valueAt(value: Json, path: readonly (string | number)[], readField?: FieldReader): Json | undefined {
  let at: Json | undefined = value
  for (const key of path) {
    const isConverted: boolean = isTagged(at) && !String(key).startsWith('~')
    if (isConverted) at = toLoggedForm(followReference(at, readField), {})
    if (typeof key === 'number' && !(isConverted && isRecord(at))) at = Array.isArray(at) ? (at as readonly Json[])[key] : undefined
    else at = at !== undefined && isRecord(at) && Object.hasOwn(at, key) ? at[key] : undefined
    if (at === undefined) return undefined
  }
  return at
}

function firstOf<T>(items: readonly T[], f: (item: T, i: number) => Mismatch | null): Mismatch | null {
  for (const [i, item] of items.entries()) {
    const found = f(item, i)
    if (found !== null) return found
  }
  return null
}
