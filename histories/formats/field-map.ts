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
  'transaction',
  'affected',
] as const

export type RowField = (typeof rowFields)[number]

/** The entries that take one of a few words. A name that ends in a dot is followed by a code. */
const choices: ReadonlyMap<string, readonly string[]> = new Map([
  ['status.', ['ok', 'fail', 'info', 'refused']],
  ['type.', ['invoke', 'ok', 'fail', 'info']],
  ['failures', ['fail', 'info']],
  ['cells', ['text', 'numbers']],
  ['empty', ['null', 'text']],
])

const entryNames = [
  ...rowFields,
  'duration-ns',
  'duration-us',
  'duration-ms',
  'duration-s',
  'ignore',
  'rows',
  'f.',
  'flag.',
  'input.',
  ...choices.keys(),
]

/**
 * Validates the entries of `--map`.
 * @throws HistoryError `option` for an entry that would have no meaning
 */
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
  for (const entry of splitEntries(text)) {
    const at = codeEntry.test(entry) ? entry.lastIndexOf('=') : entry.indexOf('=')
    const [name, value] = at < 0 ? [entry.trim(), ''] : [entry.slice(0, at).trim(), entry.slice(at + 1).trim()]
    const before = map.get(name) ?? value
    if (before !== value && name !== 'ignore')
      throw new HistoryError('option', `--map: ${name} is both ${before} and ${value}; remove one of them`)
    map.set(name, before === value ? value : `${before}+${value}`)
  }
  const result = Object.fromEntries(map)
  validateFieldMap(result)
  return result
}

/** An entry whose name contains text from the file, and so any character. */
const codeEntry = /^\s*(?:f|status|type|flag)\./

/** Splits at the commas between entries, but not at those in a code or in the name of a column. */
function splitEntries(text: string): string[] {
  const entries: string[] = []
  for (const piece of text.split(',')) {
    const last = entries.at(-1)
    const isOpenCode = last !== undefined && codeEntry.test(last) && !last.includes('=')
    const isOpenStatus = last !== undefined && /^\s*status\./.test(last) && !/=\s*(?:ok|fail|info|refused)\s*$/.test(last)
    const startsEntry = codeEntry.test(piece) || entryNames.includes(piece.split('=')[0]?.trim().replace(/\..+/s, '.') ?? '')
    const continues = isOpenCode || (isOpenStatus && !startsEntry) || (!piece.includes('=') && !codeEntry.test(piece))
    if (last !== undefined && continues) entries[entries.length - 1] = `${last},${piece}`
    else entries.push(piece)
  }
  return entries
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

/** Returns the name that an entry refers to, which may differ in letter case. */
export function findName(names: readonly string[], wanted: string): string | undefined {
  return names.includes(wanted) ? wanted : names.find((name) => name.toLowerCase() === wanted.toLowerCase())
}

/** Returns the meaning that the map gives to a code, which may differ in letter case. */
export function findCode(map: FieldMap, field: 'f' | 'status' | 'type' | 'flag', code: string): string | undefined {
  const name = `${field}.${code}`
  for (const other in map) if (other.toLowerCase() === name.toLowerCase()) return map[name] ?? map[other]
  return undefined
}
