/** The user's mapping from the columns and codes of a file to the fields of a history. */

import { HistoryError } from '../../core/history-error.ts'
import { suggest } from '../../core/names.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'

/**
 * The entries of `--map`: a field and its column or nested path, or a code and its meaning.
 *
 * @example
 * verifyFile('run.jsonl', { map: { start: 'timing.sent', end: 'timing.acked', 'f.0': 'get', 'f.1': 'put' } })
 */
export type FieldMap = Readonly<Record<string, string>>

export const rowFields = [
  'process',
  'f',
  'key',
  'value',
  'input',
  'output',
  'expected',
  'version',
  'read-version',
  'start',
  'end',
  'duration',
  'status',
  'error',
  'found',
  'type',
  'time',
] as const

export type RowField = (typeof rowFields)[number]

/** The entries that take one of a few words. A name that ends in a dot is followed by a code. */
const choices: ReadonlyMap<string, readonly string[]> = new Map([
  ['status.', ['ok', 'fail', 'info']],
  ['type.', ['invoke', 'ok', 'fail', 'info']],
  ['failures', ['fail', 'info']],
  ['cells', ['text', 'numbers']],
  ['empty', ['null', 'text']],
])

const entryNames = [...rowFields, 'duration-ns', 'duration-us', 'duration-ms', 'duration-s', 'ignore', 'f.', ...choices.keys()]

/** @throws HistoryError `option` for an entry that would have no meaning */
export function validateFieldMap(map: FieldMap): void {
  if (typeof map !== 'object' || map === null) throw new HistoryError('option', "map: expected an object such as { start: 'sent' }")
  for (const [name, value] of Object.entries(map)) {
    const kind = name.replace(/\..+/s, '.')
    const allowed = choices.get(kind)
    if (!entryNames.includes(kind)) {
      const names = entryNames.map((one) => (one.endsWith('.') ? `${one}CODE` : one))
      throw new HistoryError('option', `--map takes FIELD=COLUMN, but "${name}" is not a field${suggest(name, names)}`)
    }
    if (typeof value !== 'string' || value === '' || allowed?.includes(value) === false)
      throw new HistoryError(
        'option',
        `${formatMapOption({ [name]: String(value) })}: expected ${allowed?.join(' or ') ?? 'a name'} after the =`,
      )
  }
}

/** Parses one `--map` argument, and merges it with the previous ones. */
export function parseFieldMap(text: string, previous: FieldMap = {}): FieldMap {
  const map = new Map(Object.entries(previous))
  // A comma that no further entry follows belongs to a column's name.
  for (const entry of text.split(/,(?=[^,=]+=)/)) {
    const [name = '', ...rest] = entry.split('=').map((part) => part.trim())
    const value = rest.join('=')
    const before = map.get(name) ?? value
    if (before !== value && name !== 'ignore')
      throw new HistoryError('option', `--map: ${name} is both ${before} and ${value}; remove one of them`)
    map.set(name, before === value ? value : `${before}+${value}`)
  }
  const result = Object.fromEntries(map)
  validateFieldMap(result)
  return result
}

/** The inverse of `parseFieldMap`. */
export function formatFieldMap(map: FieldMap): string {
  return Object.entries(map)
    .map((entry) => entry.join('='))
    .join(',')
}

/** Formats entries as an option that can be pasted into a POSIX shell. */
export function formatMapOption(map: FieldMap): string {
  return `--map ${shellQuote(formatFieldMap(map))}`
}

/** Returns the meaning that the map gives to a code, which may differ in letter case. */
export function findCode(map: FieldMap, field: 'f' | 'status' | 'type', code: string): string | undefined {
  const name = `${field}.${code}`
  return map[name] ?? Object.entries(map).find(([other]) => other.toLowerCase() === name.toLowerCase())?.[1]
}
