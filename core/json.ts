/** Plain JSON data, the form in which states, messages and arguments are stored. */
import { current, isDraft } from 'immer'
import { type CanonicalKey, createCanonicalKey, isPlainContainer, isSorted } from './canonical-key.ts'
import { UserError } from './errors.ts'

/** Plain data, as JSON can represent it. */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json }

/** Returns the data behind an engine proxy, or `undefined` if the value is not one. */
export type Reveal = (value: object) => unknown

/** The canonical keys of the objects frozen here. An object in this map is valid and deeply frozen. */
const keyCache = new WeakMap<object, string>()

function notPlain(path: string, what: string): UserError {
  return new UserError(
    'not-plain-data',
    `${path} is ${what}; slots, their messages and arguments hold only JSON; use a plain field for other values`,
  )
}

/**
 * Returns the canonical key of plain data.
 * @throws UserError `not-plain-data`, naming the path inside the value
 */
export const canonicalKey: CanonicalKey = createCanonicalKey({ bigints: false, refuse: notPlain, known: keyCache })

/**
 * Normalizes a value: resolves immer drafts and engine proxies, sorts object keys, and deep-freezes the result.
 * @throws UserError `not-plain-data`
 */
export function plain(value: unknown, path = 'value', reveal?: Reveal): Json {
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value
  const data = revealed(value, path, reveal)
  return frozen(data, canonicalKey(data, path))
}

/** Resolves drafts and proxies and sorts object keys, without validating or freezing. */
export function revealed(value: unknown, path: string, reveal?: Reveal): unknown {
  return explainOverflow(() => resolve(value, reveal), value, path)
}

/** Deep-freezes validated data, and caches `key` as its canonical key. */
export function frozen(data: unknown, key: string): Json {
  if (typeof data === 'object' && data !== null) freezeDeep(data, key)
  return data as Json
}

/** Runs `compute`. If the stack overflows, lets `canonicalKey` throw an error that names the cyclic or overly deep path. */
function explainOverflow(compute: () => unknown, value: unknown, path: string): unknown {
  try {
    return compute()
  } catch (error) {
    if (error instanceof RangeError) canonicalKey(value, path)
    throw error
  }
}

/** Whether two values are equal as JSON data. `undefined` stands for an absent member, and equals only itself. */
export function sameJson(a: unknown, b: unknown): boolean {
  return a === b || (a !== undefined && b !== undefined && canonicalKey(a) === canonicalKey(b))
}

function resolve(value: unknown, reveal: Reveal | undefined): unknown {
  if (value === 0) return 0
  if (typeof value !== 'object' || value === null || keyCache.has(value)) return value
  if (isDraft(value)) return resolve(current(value), reveal)
  const revealed = reveal?.(value)
  if (revealed !== undefined) return revealed
  if (!isPlainContainer(value)) return value
  const source = value as Record<string, unknown>
  let copy: Record<string, unknown> | undefined
  for (const name of Object.keys(source)) {
    const member = resolve(source[name], reveal)
    if (Object.is(member, source[name])) continue
    copy ??= (Array.isArray(value) ? [...value] : { ...value }) as Record<string, unknown>
    copy[name] = member
  }
  return Array.isArray(value) ? (copy ?? value) : withSortedKeys((copy ?? source) as Record<string, unknown>)
}

/** Sorts an object's keys, so that equal values also look equal to a model that enumerates them. */
function withSortedKeys(value: Record<string, unknown>): Record<string, unknown> {
  const names = Object.keys(value)
  if (isSorted(names)) return value
  return Object.fromEntries(names.sort().map((name) => [name, value[name]]))
}

/** Freezes the members first, so that each key is built from their cached ones. */
function freezeDeep(value: object, key?: string): void {
  if (keyCache.has(value)) return
  for (const member of Object.values(value)) {
    if (typeof member === 'object' && member !== null) freezeDeep(member)
  }
  Object.freeze(value)
  keyCache.set(value, key ?? canonicalKey(value))
}
