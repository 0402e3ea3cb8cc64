/**
 * Reads the tagged JSON in which states and arguments hold JavaScript values. It needs no model, so it works on saved traces and in browsers.
 * A record with an unknown or malformed tag is ordinary data, because a cell may have any keys.
 */

import type { Json } from '../../core/json.ts'
import { hiddenPrefix, tags, unescapeKey } from '../../core/value-tags.ts'

export type JsonRecord = Readonly<Record<string, Json>>

export interface ParsedObject {
  readonly kind: 'record' | 'array' | 'set' | 'map'
  /** The name of the object's class, or '' for a built-in one. */
  readonly name: string
  /** The elements of a collection. For a map, each is `[key, value]`. */
  readonly elements: readonly Json[]
  /** The names and values of the object's properties, in the order of its keys. */
  readonly properties: readonly (readonly [string, Json])[]
}

/** The outermost level of a value. Its parts are still tagged. */
export type ParsedValue =
  | ParsedObject
  | { readonly kind: 'primitive'; readonly value: Exclude<Json, object> }
  | { readonly kind: 'literal' | 'date'; readonly text: string }
  /** A reference to an object that occurs elsewhere. `target` is `null` for a cycle in an argument or constant. */
  | { readonly kind: 'reference'; readonly target: readonly [path: string, field: string] | null }
  /** A constant, an argument, the value of a cell, or the data of the codec `name`. `occurrence` numbers equal values from 1. */
  | { readonly kind: 'wrapper'; readonly name: string; readonly value: Json; readonly occurrence: number }

/** The tag of a copy of a shared object, which holds the path of its first occurrence. Only drawings have it; see shared-objects.ts. */
export const aliasTag = '~alias'

const wrapperTags = [tags.cell, tags.constant, tags.argument, tags.codec]
const isString = (value: Json): boolean => typeof value === 'string'
const isStringList = (value: Json): boolean => Array.isArray(value) && value.every(isString)

const validators: ReadonlyMap<string, (value: Json) => boolean> = new Map<string, (value: Json) => boolean>([
  [tags.literal, isString],
  [aliasTag, isString],
  [tags.type, isString],
  [tags.integrity, isString],
  [tags.keys, isStringList],
  [tags.anchor, isStringList],
  [tags.array, Array.isArray],
  [tags.set, Array.isArray],
  [tags.map, (value) => Array.isArray(value) && value.every((entry) => Array.isArray(entry) && entry.length === 2)],
  [tags.date, (value) => value === null || isString(value)],
  [tags.reference, (value) => value === null || isStringList(value)],
  [tags.occurrence, Number.isInteger],
  ...wrapperTags.map((tag) => [tag, () => true] as const),
])

export function isRecord(value: Json | undefined): value is JsonRecord {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Whether a value itself has tags or escaped keys, regardless of its parts. */
export function isTagged(value: Json | undefined): boolean {
  if (!isRecord(value)) return false
  const special = Object.keys(value).filter((key) => key.startsWith('~'))
  return (
    special.length > 0 &&
    special.every((key) => unescapeKey(key) !== null || key.startsWith(hiddenPrefix) || validators.get(key)?.(value[key] as Json) === true)
  )
}

/** Returns the path of the object that a value is a copy of, or null if it is no copy. */
export function aliasOf(value: Json | undefined): string | null {
  return isRecord(value) && aliasTag in value && isTagged(value) ? (value[aliasTag] as string) : null
}

export function containsTags(value: Json): boolean {
  return typeof value === 'object' && value !== null && (isTagged(value) || Object.values(value).some(containsTags))
}

export function parseValue(value: Json): ParsedValue {
  if (typeof value !== 'object' || value === null) return { kind: 'primitive', value }
  if (!isRecord(value)) return { kind: 'array', name: '', elements: value, properties: [] }
  if (!isTagged(value)) return { kind: 'record', name: '', elements: [], properties: Object.entries(value) }
  if (tags.literal in value) return { kind: 'literal', text: value[tags.literal] as string }
  if (tags.date in value) return { kind: 'date', text: (value[tags.date] ?? 'invalid') as string }
  if (tags.reference in value) return { kind: 'reference', target: value[tags.reference] as [string, string] | null }
  const name = (value[tags.type] ?? '') as string
  const wrapper = wrapperTags.find((tag) => tag in value)
  if (wrapper !== undefined)
    return { kind: 'wrapper', name, value: value[wrapper] as Json, occurrence: Number(value[tags.occurrence] ?? 1) }
  const order = (value[tags.keys] ?? []) as readonly string[]
  const properties = Object.entries(value)
    .flatMap(([key, member]) => {
      const property = unescapeKey(key)
      return property === null ? [] : [[property, member] as const]
    })
    .sort(([one], [other]) => order.indexOf(one) - order.indexOf(other))
  const kind = (['array', 'set', 'map'] as const).find((one) => tags[one] in value)
  return { kind: kind ?? 'record', name, elements: kind === undefined ? [] : (value[tags[kind]] as readonly Json[]), properties }
}

/** Like `parseValue`, but returns the contents of wrappers. */
export function parseContents(value: Json): Exclude<ParsedValue, { kind: 'wrapper' }> {
  const parsed = parseValue(value)
  return parsed.kind === 'wrapper' ? parseContents(parsed.value) : parsed
}

/** Returns the properties of a record or class instance, and `null` for any other value. */
export function propertiesOf(value: Json | undefined): JsonRecord | null {
  if (!isTagged(value)) return isRecord(value) ? value : null
  const parsed = parseContents(value as Json)
  return parsed.kind === 'record' ? Object.fromEntries(parsed.properties) : null
}

/** Returns the object inside `within` that references with this path stand for. */
export function findAnchor(within: Json | undefined, path: string): Json | undefined {
  if (typeof within !== 'object' || within === null) return undefined
  if (isRecord(within) && (within[tags.anchor] as readonly Json[] | undefined)?.[0] === path) return within
  for (const member of Object.values(within)) {
    const found = findAnchor(member, path)
    if (found !== undefined) return found
  }
  return undefined
}

/** The most references that are replaced by copies of their targets. A graph with cycles has too many paths to unfold. */
const maxCopies = 1000

/** Replaces the references in a value of a state with copies of their objects, except those that close a cycle or exceed `maxCopies`. */
export function expandReferences(root: Json, state: readonly Json[]): Json {
  let copies = 0
  const expand = (value: Json, ancestors: readonly Json[]): Json => {
    if (!isRecord(value)) return Array.isArray(value) ? value.map((element) => expand(element, ancestors)) : value
    const parsed = parseValue(value)
    if (parsed.kind !== 'reference')
      return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, expand(member, [...ancestors, value])]))
    const target = parsed.target === null ? undefined : findAnchor(state, parsed.target[0])
    return target !== undefined && !ancestors.includes(target) && copies++ < maxCopies ? expand(target, ancestors) : value
  }
  return expand(root, [])
}

/**
 * Converts a value to the JSON that a program outside the checker would use: an instance becomes a record, a set or map an array,
 * `undefined` or a reference `null`, and any other value that JSON lacks a string.
 * @param convert is applied to the parts
 */
export function removeTags(value: Json, convert: (part: Json) => Json = (part) => removeTags(part)): Json {
  const parsed = parseContents(value)
  switch (parsed.kind) {
    case 'primitive':
      return parsed.value
    case 'literal':
      if (parsed.text === '-0') return 0
      return parsed.text === 'undefined' || parsed.text === 'empty' ? null : parsed.text.replace(/^(-?\d+)n$/, '$1')
    case 'date':
      return parsed.text
    case 'reference':
      return null
    case 'record':
      return Object.fromEntries(parsed.properties.map(([key, member]) => [key, convert(member)]))
    default:
      return parsed.elements.map((element) => convert(element))
  }
}
