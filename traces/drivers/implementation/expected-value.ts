/** The values of a model as a driver sees them: their JSON form, and the comparison with the JSON that a driver reports. */
import { canonicalKey, type Json, sameJson } from '../../../core/json.ts'
import { clip } from '../../../core/text/text.ts'
import { containsTags, parseContents, removeTags } from '../../drawing/tagged-values.ts'
import type { JsonObject } from '../protocol.ts'

/** A value with the structure that decides which JSON values match it. */
export type ExpectedValue =
  /** Matches only equal JSON. */
  | { readonly kind: 'exact'; readonly json: Json }
  /** A family of slots. */
  | { readonly kind: 'list'; readonly elements: readonly ExpectedValue[] }
  /** A set or bag, which matches an array in any order. */
  | { readonly kind: 'unordered'; readonly elements: readonly ExpectedValue[] }
  | TlaFunction

/** A TLA+ function, record or sequence. It matches an object, or an array if its domain is 1..n or 0..n. */
interface TlaFunction {
  readonly kind: 'function'
  /** Whether the value is a JavaScript object or `Map`, which never matches an array. */
  readonly isObject?: true
  /** The function's arguments and values, in the order of the domain. */
  readonly entries: readonly (readonly [key: ExpectedValue, value: ExpectedValue])[]
}

export function exactValue(json: Json): ExpectedValue {
  return { kind: 'exact', json }
}

/** Decodes a TLA+ value from the Informal Trace Format, which unlike TLC's JSON format distinguishes sets from sequences. */
export function decodeItf(itf: unknown): ExpectedValue {
  if (typeof itf !== 'object' || itf === null) return exactValue(itf as Json)
  if (Array.isArray(itf)) return { kind: 'function', entries: itf.map((element, i) => [exactValue(i + 1), decodeItf(element)]) }
  if ('#bigint' in itf) return exactValue(Number(itf['#bigint']))
  if ('#set' in itf) return { kind: 'unordered', elements: (itf['#set'] as unknown[]).map(decodeItf) }
  const entries = '#map' in itf ? (itf['#map'] as [unknown, unknown][]) : Object.entries(itf)
  return { kind: 'function', entries: entries.map(([key, value]) => [decodeItf(key), decodeItf(value)]) }
}

/** Decodes a JavaScript value from its tagged JSON. */
export function decodeTagged(json: Json): ExpectedValue {
  if (!containsTags(json)) return exactValue(json)
  const parsed = parseContents(json)
  if (!('elements' in parsed)) return exactValue(removeTags(json))
  const { kind, elements, properties } = parsed
  if (kind === 'array' || kind === 'set') return { kind: kind === 'set' ? 'unordered' : 'list', elements: elements.map(decodeTagged) }
  const entries = kind === 'map' ? (elements as readonly (readonly [Json, Json])[]) : properties
  return { kind: 'function', isObject: true, entries: entries.map(([key, value]) => [decodeTagged(key), decodeTagged(value)]) }
}

/** Returns the form in which a value is sent to a driver. */
export function encodeJson(value: ExpectedValue): Json {
  if (value.kind === 'exact') return value.json
  if (value.kind !== 'function') return value.elements.map(encodeJson)
  if (isIndexedFrom(1, value)) return value.entries.map(([, element]) => encodeJson(element))
  return Object.fromEntries(value.entries.map(([key, element]) => [encodeKey(key), encodeJson(element)]))
}

function encodeKey(key: ExpectedValue): string {
  const json = encodeJson(key)
  return typeof json === 'string' ? json : JSON.stringify(json)
}

function isIndexedFrom(first: number, { entries, isObject }: TlaFunction): boolean {
  return !isObject && entries.every(([key], i) => key.kind === 'exact' && key.json === first + i)
}

/**
 * Describes the first difference between an observed value and the model's, or returns null if they match.
 * @param path the name of the value. Paths below it index the observed JSON, so arrays count from 0.
 */
export function describeDifference(expected: ExpectedValue, observed: Json, path: string): string | null {
  const whole = (): string => `${path} is ${formatJson(observed)}, but the model predicts ${formatJson(encodeJson(expected))}`
  if (expected.kind === 'exact') {
    const { json } = expected
    if (sameJson(json, observed)) return null
    if (isArray(json) && isArray(observed)) return describeElements(json.map(exactValue), observed, path, whole)
    if (!isObject(json) || !isObject(observed)) return whole()
    const fields = Object.entries(json).map(([name, field]) => [exactValue(name), exactValue(field)] as const)
    return describeEntries(fields, observed, path)
  }
  if (expected.kind === 'function') {
    if (isObject(observed)) return describeEntries(expected.entries, observed, path)
    if (!isArray(observed) || !(isIndexedFrom(1, expected) || isIndexedFrom(0, expected))) return whole()
    const elements = expected.entries.map(([, element]) => element)
    return describeElements(elements, observed, path, whole)
  }
  if (!isArray(observed)) return whole()
  return expected.kind === 'list'
    ? describeElements(expected.elements, observed, path, whole)
    : describeUnordered(expected.elements, observed, path)
}

function describeElements(expected: readonly ExpectedValue[], observed: readonly Json[], path: string, whole: () => string): string | null {
  if (expected.length !== observed.length) return `${whole()} (length ${observed.length} instead of ${expected.length})`
  for (const [i, element] of expected.entries()) {
    const difference = describeDifference(element, observed[i] as Json, `${path}[${i}]`)
    if (difference !== null) return difference
  }
  return null
}

function describeUnordered(expected: readonly ExpectedValue[], observed: readonly Json[], path: string): string | null {
  const surplus = observed.map((json) => ({ json, key: canonicalKey(json) }))
  const missing = expected.filter((element) => {
    // Comparing keys is much faster, and fails only if the element contains a set or function in another form.
    const key = canonicalKey(encodeJson(element))
    const equal = surplus.findIndex((candidate) => candidate.key === key)
    const index = equal >= 0 ? equal : surplus.findIndex(({ json }) => matches(element, json))
    if (index >= 0) surplus.splice(index, 1)
    return index < 0
  })
  const problems = [
    ...surplus.slice(0, 1).map(({ json }) => `has the extra element ${formatJson(json)}`),
    ...missing.slice(0, 1).map((element) => `lacks the model's element ${formatJson(encodeJson(element))}`),
  ]
  return problems.length === 0 ? null : `${path} ${problems.join(' and ')}`
}

function describeEntries(expected: TlaFunction['entries'], observed: JsonObject, path: string): string | null {
  const surplus = new Set(Object.keys(observed))
  const pathOf = (name: string): string => (/^[A-Za-z_]\w*$/.test(name) ? `${path}.${name}` : `${path}[${JSON.stringify(name)}]`)
  for (const [key, value] of expected) {
    const usual = encodeKey(key)
    // The JSON text of a tuple, set or record depends on the driver's spacing and order.
    const name = surplus.has(usual) || key.kind === 'exact' ? usual : [...surplus].find((text) => matches(key, parseKey(text)))
    if (name === undefined || !surplus.delete(name))
      return `${pathOf(usual)} is missing, but the model predicts ${formatJson(encodeJson(value))}`
    const difference = describeDifference(value, observed[name] as Json, pathOf(name))
    if (difference !== null) return difference
  }
  const [extra] = surplus
  return extra === undefined ? null : `${pathOf(extra)} is ${formatJson(observed[extra] as Json)}, but the model has no such key`
}

function parseKey(text: string): Json {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

export function matches(expected: ExpectedValue, observed: Json): boolean {
  return describeDifference(expected, observed, '') === null
}

const maxValueWidth = 80

export function formatJson(value: Json): string {
  return clip(JSON.stringify(value), maxValueWidth)
}

function isArray(value: Json): value is readonly Json[] {
  return Array.isArray(value)
}

function isObject(value: Json): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
