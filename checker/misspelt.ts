/** Detects probable typos in field names. A model that only compares a missing field gets `undefined` and no error. */
import { createGap, type Gap } from '../core/gaps.ts'
import type { Json } from '../core/json.ts'
import { nearest } from '../core/names.ts'
import type { Machine } from './engine/machine.ts'
import { isField } from './memo/missing-members.ts'

/** A field that the model read, that no value has, and whose name is close to that of an existing field. */
export interface MisspeltField {
  readonly name: string
  readonly text: string
}

export function findMisspeltFields(machine: Machine): MisspeltField[] {
  return [...misspeltMembers(machine), ...misspeltPatterns(machine)]
}

export function toMisspellingGap({ name, text }: MisspeltField): Gap {
  return createGap('misspelt-field', { subject: name, cause: `A field may be misspelt: ${text}` })
}

/** Checks the fields of patterns such as `where({ kind: 'vote' })`, which silently skip elements that lack the field. */
function misspeltPatterns({ values, memo }: Machine): MisspeltField[] {
  const { patterns } = memo.tracker
  const unknown = new Set(patterns.keys())
  const names = new Set<string>()
  const collectFields = (value: Json): void => {
    if (typeof value !== 'object' || value === null) return
    for (const [name, member] of Object.entries(value)) {
      unknown.delete(name)
      names.add(name)
      collectFields(member)
    }
  }
  for (const family of values.families.keys())
    for (const value of values.valuesOf(family, 0)) {
      if (unknown.size === 0) return []
      collectFields(value)
    }
  return [...unknown].flatMap((name) => {
    const suggestion = isField(name) ? nearest(name, [...names].filter(isField)) : null
    return suggestion === null
      ? []
      : [{ name, text: `${values.nameOf(patterns.get(name) as number)} has no element with "${name}"; did you mean "${suggestion}"?` }]
  })
}

function misspeltMembers(machine: Machine): MisspeltField[] {
  const suspects = new Map([...machine.memo.tracker.missing].filter(([, { isNear }]) => isNear))
  const clear = (value: Json): void => {
    if (typeof value !== 'object' || value === null) return
    for (const [name, member] of Object.entries(value)) {
      suspects.delete(name)
      clear(member)
    }
  }
  for (const value of machine.values.data()) {
    if (suspects.size === 0) break
    clear(value)
  }
  return [...suspects].map(([name, { text }]) => ({ name, text }))
}
