/** Fields of events under other names. None is read as a field; where one is missing, the error says which name was found instead. */
import { distance } from 'fastest-levenshtein'

export type Field = 'process' | 'type' | 'f' | 'value' | 'time' | 'key'

/** In lower case, without hyphens and underscores. */
const otherNames: Readonly<Record<Field, readonly string[]>> = {
  process: ['client', 'clientid', 'processid', 'pid', 'thread', 'worker'],
  type: ['kind', 'phase', 'status', 'event'],
  f: ['fn', 'func', 'function', 'op', 'operation', 'method', 'command', 'action'],
  value: ['val', 'v', 'arg', 'args', 'argument', 'input', 'result', 'res', 'ret', 'return', 'returned', 'output', 'response'],
  time: ['timestamp', 'ts', 't', 'timens', 'timems', 'timeus'],
  key: ['k'],
}

const known = new Map<string, Field | null>()
/** Names are few; those of a file that has a new one in every event are not kept. */
const knownMax = 1000

/** The field that this name probably means; null for one that means none, or that is a field itself. */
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

/** One letter is wrong, missing or too much, or two have changed places. */
function isTypo(name: string, field: Field): boolean {
  if (field.length < 4) return false
  const letters = (text: string): string => [...text].sort().join('')
  return distance(name, field) <= (letters(name) === letters(field) ? 2 : 1)
}
