/** Formats JSON values compactly, such as `requestVote{term: 1, log: [{term: 1}]}`. The output is for display and cannot be parsed back. */
import type { Json } from '../../core/json.ts'
import { clip, escapeInvisible } from '../../core/text/characters.ts'

/**
 * Formats a value on one line. Single words are not quoted, and an object's tag (see `tagOf`) precedes its braces.
 *
 * @param max The width at which the text is truncated with an ellipsis.
 */
export function literal(value: Json, max: number = Number.POSITIVE_INFINITY): string {
  return clip(formatValue(value), max)
}

/** Returns the name of an object's discriminant field: the first of `kind`, `type` and `is` whose value is a single word. */
export function tagOf(value: Readonly<Record<string, Json>>): string | undefined {
  return ['kind', 'type', 'is'].find((name) => Object.hasOwn(value, name) && isWord(value[name]))
}

/** Returns the value if it is a single word, its tag value if it is a tagged object, and null otherwise. */
export function wordOf(value: Json | undefined): string | null {
  if (isWord(value)) return value
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return null
  const variant = value as Readonly<Record<string, Json>>
  const tag = tagOf(variant)
  return tag === undefined ? null : (variant[tag] as string)
}

/** Returns a short label for a message: its word or tag, or else the first 40 columns of its text. */
export function kindOf(content: Json): string {
  return wordOf(content) ?? literal(content, 40)
}

const wordPattern = /^[\p{L}_][\p{L}\p{N}_-]*$/u
// Strings that must be quoted so that they are not mistaken for other values.
const reserved = new Set(['true', 'false', 'null'])

/** Matches TLA+ values, which are stored as strings in TLA+ notation: `"idle"`, `<<1, 2>>`, `{a, b}`, `[x |-> 1]`, `(a :> 1)`. */
const tlaValuePattern = /^(?:"[^"\\]*"|<<.*>>|\{.*\}|\[.* \|-> .*\]|\(.* :> .*\))$/su

function formatValue(value: Json): string {
  if (typeof value === 'string') return isWord(value) ? value : escapeInvisible(tlaValuePattern.test(value) ? value : JSON.stringify(value))
  if (typeof value !== 'object' || value === null) return String(value)
  if (Array.isArray(value)) return `[${value.map(formatValue).join(', ')}]`
  return formatRecord(value as Readonly<Record<string, Json>>)
}

function formatRecord(value: Readonly<Record<string, Json>>): string {
  const tag = tagOf(value)
  const members = Object.entries(value).filter(([name]) => name !== tag)
  const inside = members
    .map(([name, member]) => `${wordPattern.test(name) ? name : escapeInvisible(JSON.stringify(name))}: ${formatValue(member)}`)
    .join(', ')
  if (tag === undefined) return `{${inside}}`
  return members.length === 0 ? String(value[tag]) : `${value[tag]}{${inside}}`
}

function isWord(value: Json | undefined): value is string {
  return typeof value === 'string' && wordPattern.test(value) && !reserved.has(value)
}
