/** Recognizes synonyms and typos of event fields. They never replace a field; they only improve the error if that field is missing. */
import { distance } from 'fastest-levenshtein'

export type Field = 'process' | 'type' | 'f' | 'value' | 'time' | 'key'

/** Synonyms, in lower case and without hyphens or underscores. */
const otherNames: Readonly<Record<Field, readonly string[]>> = {
  process: ['client', 'clientid', 'processid', 'pid', 'thread', 'worker'],
  type: ['kind', 'phase', 'status', 'event'],
  f: ['fn', 'func', 'function', 'op', 'operation', 'method', 'command', 'action'],
  value: ['val', 'v', 'arg', 'args', 'argument', 'input', 'result', 'res', 'ret', 'return', 'returned', 'output', 'response'],
  time: ['timestamp', 'ts', 't', 'timens', 'timems', 'timeus'],
  key: ['k'],
}

const known = new Map<string, Field | null>()
/** Bounds the cache, in case every event has a new field name. */
const knownMax = 1000

/** Returns the standard field that a name probably stands for. Returns null if there is none, or the name is itself standard. */
export function fieldMeant(name: string): Field | null {
  const seen = known.get(name)
  if (seen !== undefined) return seen
  const meant = Object.hasOwn(otherNames, name) ? null : guessed(name.toLowerCase().replace(/[-_]/g, ''))
  if (known.size < knownMax) known.set(name, meant)
  return meant
}

function guessed(name: string): Field | null {
  const fields = Object.keys(otherNames) as Field[]
  return fields.find((field) => field === name || otherNames[field].includes(name)) ?? fields.find((field) => isTypo(name, field)) ?? null
}

/** Whether the name differs from the field by one edit or by two swapped letters. */
function isTypo(name: string, field: Field): boolean {
  if (field.length < 4) return false
  const letters = (text: string): string => [...text].sort().join('')
  return distance(name, field) <= (letters(name) === letters(field) ? 2 : 1)
}
