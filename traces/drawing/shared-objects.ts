/**
 * Draws the objects that occur more than once in a state. The encoding stores the first occurrence, and refers to it by its path. That
 * path changes when an array shifts, so drawings show copies instead, and diffs compare only their contents.
 */
import type { Json } from '../../core/json.ts'
import { containsTag, tags, unescapeKey } from '../../core/value-tags.ts'
import { aliasOf, aliasTag, findAnchor, isRecord, type JsonRecord, parseValue } from './tagged-values.ts'

/** Stands for a part that a copy omits. */
const ellipsis: Json = { [tags.literal]: '…' }

export function isOmitted(value: Json | undefined): boolean {
  return value !== undefined && isRecord(value) && value[tags.literal] === '…'
}

/** Replaces each reference with a copy of its object. If that object has references itself, which may form a cycle, the copy is shallow. */
export function copyReferents(value: Json, state: readonly Json[]): Json {
  if (!isRecord(value)) return Array.isArray(value) ? value.map((element) => copyReferents(element, state)) : value
  const parsed = parseValue(value)
  if (parsed.kind !== 'reference')
    return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, copyReferents(member, state)]))
  const [path = ''] = parsed.target ?? []
  const referent = findAnchor(state, path)
  if (!isRecord(referent)) return value
  const copy = containsTag(referent, [tags.reference]) ? omitNestedObjects(referent) : referent
  return { ...copy, [aliasTag]: path }
}

function omitNestedObjects(object: JsonRecord): JsonRecord {
  const omitObject = (part: Json): Json => (['primitive', 'literal'].includes(parseValue(part).kind) ? part : ellipsis)
  const omitInMember = (name: string, member: Json): Json => {
    if (name === tags.map) return (member as Json[][]).map((entry) => entry.map(omitObject))
    if (name === tags.array || name === tags.set) return (member as Json[]).map(omitObject)
    return name === tags.codec || unescapeKey(name) !== null ? omitObject(member) : member
  }
  return Object.fromEntries(Object.entries(object).map(([name, member]) => [name, omitInMember(name, member)]))
}

/** Removes the paths that `copyReferents` added, at any depth. */
export function removeAliases(value: Json): Json {
  if (!isRecord(value)) return Array.isArray(value) ? value.map(removeAliases) : value
  const isCopy = aliasOf(value) !== null
  const members = Object.entries(value).filter(([name]) => !isCopy || name !== aliasTag)
  const wrapped = value[tags.array] ?? value[tags.constant]
  if (isCopy && members.length === 1 && wrapped !== undefined) return removeAliases(wrapped)
  return Object.fromEntries(members.map(([name, member]) => [name, removeAliases(member)]))
}
