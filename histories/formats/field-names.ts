/** Recognizes synonyms and typos of event fields. They never replace a field; they only improve the error if that field is missing. */
import { distance } from 'fastest-levenshtein'

export type Field = 'process' | 'type' | 'f' | 'value' | 'time' | 'key'

/** Synonyms, in lower case and without hyphens or underscores. */
const synonyms: Readonly<Record<Field, readonly string[]>> = {
  process: ['client', 'clientid', 'processid', 'pid', 'thread', 'worker'],
  type: ['kind', 'phase', 'status', 'event'],
  f: ['fn', 'func', 'function', 'op', 'operation', 'method', 'command', 'action'],
  value: ['val', 'v', 'arg', 'args', 'argument', 'input', 'result', 'res', 'ret', 'return', 'returned', 'output', 'response'],
  time: ['timestamp', 'ts', 't', 'timens', 'timems', 'timeus'],
  key: ['k'],
}

const suggestionCache = new Map<string, Field | null>()
/** Bounds the cache, in case every event has a new field name. */
const cacheLimit = 1000

/** Returns the standard field that a name probably stands for. Returns null if there is none, or the name is itself standard. */
export function suggestField(name: string): Field | null {
  const cached = suggestionCache.get(name)
  if (cached !== undefined) return cached
  const field = Object.hasOwn(synonyms, name) ? null : findSimilarField(name.toLowerCase().replace(/[-_]/g, ''))
  if (suggestionCache.size < cacheLimit) suggestionCache.set(name, field)
  return field
}

function findSimilarField(name: string): Field | null {
  const fields = Object.keys(synonyms) as Field[]
  return fields.find((field) => field === name || synonyms[field].includes(name)) ?? fields.find((field) => isTypo(name, field)) ?? null
}

/** Whether the name differs from the field by one edit or by two swapped letters. */
function isTypo(name: string, field: Field): boolean {
  if (field.length < 4) return false
  const letters = (text: string): string => [...text].sort().join('')
  return distance(name, field) <= (letters(name) === letters(field) ? 2 : 1)
}
