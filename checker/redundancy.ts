/** Finds the plain fields whose values often differ only in order or sharing, which multiplies the states unless a slot holds them. */
import { canonicalKey, type Json } from '../core/json.ts'
import { tags } from '../core/value-tags.ts'
import type { Machine } from './engine/machine.ts'
import { sorted } from './language/collections.ts'
import { isPlainField } from './language/plain/decoded-cells.ts'
import type { RedundantField } from './search/result.ts'

/** The maximum number of a field's values to compare. It is small, because every check pays for it. */
const valuesMax = 500
const factorMin = 1.2
const identityTags: readonly string[] = [tags.keys, tags.anchor, tags.integrity]

export function findRedundantFields({ given, values }: Machine): RedundantField[] {
  return given.shape.slots.flatMap((flat, at) => {
    if (!isPlainField(flat)) return []
    const all = Array.from({ length: Math.min(values.sizeOf(at), valuesMax) }, (_, id) => dropOrderAndSharing(values.valueOf(at, id)))
    const isList = all.every(Array.isArray)
    const distinct = new Set(all.map((value) => canonicalKey(isList ? sorted(value as Json[]) : value))).size
    const slot = isList && distinct < new Set(all.map((value) => canonicalKey(value))).size ? 'bag' : isSet(all[0]) ? 'set' : 'cell'
    return all.length >= factorMin * distinct ? [{ field: flat.name, values: all.length, distinct, slot }] : []
  })
}

function isSet(value: Json | undefined): boolean {
  return typeof value === 'object' && value !== null && tags.set in value
}

function dropOrderAndSharing(value: Json): Json {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(dropOrderAndSharing)
  const members = Object.entries(value).flatMap(([name, member]: [string, Json]): [string, Json][] => {
    if (identityTags.includes(name)) return []
    const inner = name === tags.reference ? null : dropOrderAndSharing(member)
    return [[name, name === tags.map || name === tags.set ? sorted(inner as Json[]) : inner]]
  })
  const record = Object.fromEntries(members)
  return record[tags.constant] ?? record[tags.array] ?? record
}
