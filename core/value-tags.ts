/**
 * The encoding of JavaScript values as JSON, in which states and traces hold plain fields. JSON data stands for itself. Anything else is
 * a record with tags, which are members whose names start with `~`. The properties of an object stay beside its tags.
 */
import type { Json } from './json.ts'

export const tags = {
  /** A primitive that JSON lacks, as source text such as `undefined` or `12n`. `empty` is a hole in an array, and `state` the state object. */
  literal: '~literal',
  /** The order of the keys other than array indexes. Absent if it is their order in the initial state or, failing that, sorted. */
  keys: '~keys',
  /** The name of a class or codec. */
  type: '~type',
  /** An `Integrity` other than the default. */
  integrity: '~integrity',
  /** The elements of an array that has other tags or properties. */
  array: '~array',
  /** The entries of a `Map`, as a list of `[key, value]`. */
  map: '~map',
  set: '~set',
  /** The time of a `Date` as ISO 8601 text, or `null` for an invalid date. */
  date: '~date',
  /** The data that a codec returned. */
  codec: '~data',
  /** Marks the first occurrence of an object that has several: its path, followed by the other fields that refer to it. */
  anchor: '~anchor',
  /** Marks a later occurrence of a shared object, by the path and the field of its first. In a summary, the value is `null`. */
  reference: '~ref',
  /** The summary of an object, function or symbol that exists outside the state. */
  constant: '~constant',
  /** A number, from 2 on, that tells apart distinct constants or arguments with equal values. */
  occurrence: '~occurrence',
  /** The summary of an argument that has an `occurrence`. */
  argument: '~argument',
  /** Wraps the value of a cell if that value is not JSON. The wrapper has no other member. */
  cell: '~js',
} as const

export type Integrity = 'extensible' | 'non-extensible' | 'sealed' | 'frozen'

/** Precedes the index of a symbol key or non-enumerable key among the special properties of its type. */
export const hiddenPrefix = '~@'

export function escapeKey(key: string): string {
  return key.startsWith('~') ? `~${key}` : key
}

/** Returns the property that a member stands for, or `null` if it is a tag or a symbol. */
export function unescapeKey(name: string): string | null {
  if (!name.startsWith('~')) return name
  return name.startsWith('~~') ? name.slice(1) : null
}

/** Returns the member that a tag names, or `undefined` if the value does not have the tag. */
export function findTag(value: Json, tag: string): Json | undefined {
  return typeof value === 'object' && value !== null ? (value as Readonly<Record<string, Json>>)[tag] : undefined
}

/** Whether an encoding has one of these tags at any depth. */
export function containsTag(value: Json, wanted: readonly string[]): boolean {
  if (typeof value !== 'object' || value === null) return false
  return Object.entries(value).some(([name, member]: [string, Json]) => wanted.includes(name) || containsTag(member, wanted))
}

/** The stand-in for a hole in an array. `stateRoot` likewise stands for the state object. */
export const arrayHole: unique symbol = Symbol('empty')
export const stateRoot: unique symbol = Symbol('state')

/** Whether JSON represents a primitive exactly. */
export function isJsonPrimitive(value: unknown): value is Exclude<Json, object> {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
  return value === null || typeof value === 'string' || typeof value === 'boolean'
}

export function formatLiteral(value: unknown): string {
  if (typeof value === 'symbol') return value.description as string
  if (typeof value === 'bigint') return `${value}n`
  return Object.is(value, -0) ? '-0' : String(value)
}

export function parseLiteral(text: string): unknown {
  if (text === 'undefined') return undefined
  return (
    [arrayHole, stateRoot].find(({ description }) => description === text) ??
    (text.endsWith('n') ? BigInt(text.slice(0, -1)) : Number(text))
  )
}
