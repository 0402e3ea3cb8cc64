/** Reads CSV, or JSON objects, as a table of named columns. row-layout.ts decides what the columns mean. */
import { createRequire } from 'node:module'
import { isList, isRecord, type Value } from '../../core/value.ts'
import { formatMapOption } from './field-map.ts'
import { arrayItems, JsonReader, jsonItems } from './json.ts'
import { valueLengthMax } from './read-limits.ts'
import type { ReadNotes } from './read-notes.ts'
import { guessField } from './row-names.ts'
import { quoted, type TextSource } from './text-source.ts'

export interface HistoryRow {
  readonly cells: { readonly [name: string]: Value }
  readonly line: number
  readonly column: number
}

export interface RowTable {
  readonly source: TextSource
  readonly rows: readonly HistoryRow[]
  /** The names of the top-level columns. */
  readonly names: readonly string[]
  /** Whether all cells are text, as in CSV. */
  readonly isUntyped: boolean
  /** The line to which errors about the columns refer. */
  readonly line: number
}

/** Returns the cell of a column or of a nested path such as `request.args.0`. Returns null if it is absent. */
export function readCell(row: HistoryRow, path: string): Value {
  return findCell(row, path) ?? null
}

/** Like `readCell`, but returns undefined if the cell is absent. */
export function findCell({ cells }: HistoryRow, path: string): Value | undefined {
  if (Object.hasOwn(cells, path)) return cells[path] as Value
  let value: Value = cells
  for (const step of path.split('.')) {
    if (!(isRecord(value) || isList(value)) || !Object.hasOwn(value, step)) return undefined
    value = (value as HistoryRow['cells'])[step] as Value
  }
  return value
}

export function isBlank(cell: Value): boolean {
  return cell === null || cell === ''
}

/** @param listName the member that holds the rows, if the file is one object with several lists */
export function readJsonTable(source: TextSource, listName: string | undefined, notes: ReadNotes): RowTable {
  const rows: HistoryRow[] = []
  for (const row of readJsonRows(source, listName, notes)) source.requireRoomForRows(rows.push(row), row.line)
  const names = new Set<string>()
  for (const { cells } of rows) for (const name in cells) names.add(name)
  return { source, rows, names: [...names], isUntyped: false, line: rows[0]?.line ?? 1 }
}

/** Yields the objects of an array or a sequence, or of a list inside the file's only object. */
export function* readJsonRows(source: TextSource, listName: string | undefined, notes: ReadNotes): Generator<HistoryRow, void, undefined> {
  const reader = new JsonReader(source)
  const mayBeWrapper = reader.code() === 123 && (listName !== undefined || startsLikeWrapper(source.text.slice(source.at)))
  if (!mayBeWrapper && listName !== undefined)
    throw source.refuse(1, 1, `${formatMapOption({ rows: listName })} applies only to a file that is one object; remove it`)
  if (mayBeWrapper) yield* readWrapper(reader, listName, notes)
  yield* jsonItems(source, 'operation', readRow)
}

function readRow(reader: JsonReader): HistoryRow {
  if (reader.code() !== 123) reader.unexpected('an operation such as {"op": "write", "value": 1, "start": 100, "end": 110}')
  return readItem(reader)
}

function readItem(reader: JsonReader): HistoryRow {
  const { source } = reader
  reader.code()
  const line = source.locate(source.at)
  const { column } = source
  return { cells: reader.value() as HistoryRow['cells'], line, column }
}

/** Whether the text has a list of objects before any member that names an operation. */
function startsLikeWrapper(text: string): boolean {
  const list = text.search(/:\s*\[\s*\{/)
  return list >= 0 && ![...text.slice(0, list).matchAll(/"(\w{1,40})"\s*:/g)].some(([, name = '']) => guessField(name) === 'f')
}

/** Reads the first object member by member. Returns the rows of its list, or the object itself if it turns out to be a row. */
function readWrapper(reader: JsonReader, listName: string | undefined, notes: ReadNotes): HistoryRow[] {
  const { source } = reader
  const [line, column] = [source.locate(source.at), source.column]
  const members = new Map<string, Value>()
  const lists = new Map<string, HistoryRow[]>()
  reader.take('{')
  do {
    if (reader.code() !== 34) reader.unexpected('a key in double quotes')
    const name = reader.value() as string
    if (members.has(name)) source.fail(source.at, `found ${quoted(name)} twice in one object; remove one`)
    if (!reader.take(':')) reader.unexpected(':')
    const items = reader.take('[') ? [...arrayItems(reader, 'operation', readItem)] : null
    members.set(name, items?.map(({ cells }) => cells) ?? reader.value())
    if (items !== null && items.length > 0 && items.every(({ cells }) => isRecord(cells))) lists.set(name, items)
  } while (reader.take(','))
  if (!reader.take('}')) reader.unexpected('} or ,')
  const isRow = reader.code() >= 0 || lists.size === 0 || [...members.keys()].some((name) => !lists.has(name) && guessField(name) === 'f')
  if (isRow && listName === undefined) return [{ cells: Object.fromEntries(members), line, column }]
  if (reader.code() >= 0) reader.unexpected('nothing after the object that holds the rows')
  const names = [...lists.keys()]
  const chosen = listName ?? (names.length === 1 ? names[0] : undefined)
  const rows = lists.get(chosen ?? '')
  if (rows === undefined) {
    const longest = names.toSorted((a, b) => (lists.get(b)?.length ?? 0) - (lists.get(a)?.length ?? 0))[0] ?? 'NAME'
    const found = names.length === 0 ? 'no list of objects' : `lists of objects in ${names.slice(0, 10).join(', ')}`
    throw source.refuse(line, column, `found ${found}; add ${formatMapOption({ rows: longest })} if that holds the operations`)
  }
  if (listName === undefined) for (const name of members.keys()) if (name !== chosen) notes.ignoreField(name)
  return rows
}

export interface CsvHeader {
  /** The number of lines above the header. */
  readonly titleLines: number
  readonly delimiter: string
  /** The number of different fields that the header's names suggest. */
  readonly knownFields: number
}

/** The header must be among this many lines. */
const headerLinesMax = 100

/** Finds the line of at least three names that looks most like a header. Returns null if there is none. */
export function findCsvHeader(head: string): CsvHeader | null {
  const lines = head.split('\n', headerLinesMax)
  let best: CsvHeader | null = null
  for (const [titleLines, line] of lines.entries())
    for (const delimiter of ['\t', ';', ',', '|']) {
      const cells = line.split(delimiter, 1000)
      const names = cells.map((cell) => cell.replaceAll('"', '').trim()).filter((name) => name !== '')
      if (names.length < 3 || !names.every((name) => name.length < 100 && /^[#_@$\s]*(?:\p{L}[^{}]*)?$/u.test(name))) continue
      const knownFields = new Set(names.flatMap((name) => guessField(name) ?? [])).size
      const next = lines.slice(titleLines + 1).find((below) => /\d/.test(below)) ?? ''
      if (knownFields < 3 && next.split(delimiter).length < cells.length) continue
      if (best === null || knownFields > best.knownFields) best = { titleLines, delimiter, knownFields }
    }
  return best
}

/** @param source positioned at the header */
export function readCsvTable(source: TextSource): RowTable {
  const line = source.lineNumber + 1
  const head: string[] = []
  for (let next = source.nextLine(); next !== null; next = head.length < headerLinesMax ? source.nextLine() : null) head.push(next)
  const delimiter = findCsvHeader(head.join('\n'))?.delimiter
  if (delimiter === undefined) throw source.refuse(line, 1, 'found no header, expected names such as client,op,value,start,end; add them')
  const rows: HistoryRow[] = []
  let header: readonly string[] | undefined
  let names: string[] = []
  let template: Record<string, Value> = {}
  /** For each column, its first distinct texts. Rows share them, since most columns have few. */
  let texts: Map<string, string>[] = []
  for (const { cells, line: at } of splitRecords(source, head, line, delimiter)) {
    if (cells.every((cell) => cell === '') || (cells.length === 1 && cells[0]?.startsWith('#'))) continue
    if (header === undefined) {
      header = cells
      names = cells.map((name, i) => name.replace(/^#\s*/, '') || `column ${i + 1}`)
      const seen = new Set<string>()
      const repeated = names.find((name) => seen.size === seen.add(name).size)
      if (repeated !== undefined) throw source.refuse(at, 1, `found two columns named ${quoted(repeated)}; rename one of them`)
      // Copies of a parsed object hold all of their properties inline.
      template = JSON.parse(JSON.stringify(Object.fromEntries(names.map((name) => [name, ''])))) as Record<string, Value>
      texts = names.map(() => new Map())
    } else if (cells.length < header.findLastIndex((name) => name !== '') + 1 || cells.slice(names.length).some((cell) => cell !== '')) {
      const remedy = cells.length < names.length ? 'complete or remove the row' : 'quote the cells that contain the separator'
      throw source.refuse(at, 1, `found a row of ${cells.length} cells, expected ${names.length} as in the header; ${remedy}`)
    } else if (!header.every((name, i) => name === cells[i]?.replace('\ufeff', ''))) {
      const record = { ...template }
      for (let i = 0; i < names.length; i++) record[names[i] as string] = intern(texts[i] as Map<string, string>, cells[i] ?? '')
      source.requireRoomForRows(rows.push({ cells: record, line: at, column: 1 }), at)
    }
  }
  return { source, rows, names, isUntyped: true, line }
}

const internedTextsMax = 4096

function intern(texts: Map<string, string>, text: string): string {
  const known = texts.get(text)
  if (known === undefined && texts.size < internedTextsMax) texts.set(text, text)
  return known ?? text
}

/**
 * Yields the cells of each record with its first line. Only records with quotes need the CSV parser.
 * @param head the first lines, which have been consumed from `source`
 */
function* splitRecords(
  source: TextSource,
  head: readonly string[],
  firstLine: number,
  delimiter: string,
): Generator<{ readonly cells: string[]; readonly line: number }, void, undefined> {
  let consumed = 0
  const nextLine = (): string | null => head[consumed++] ?? source.nextLine()
  for (let text = nextLine(); text !== null; text = nextLine()) {
    const line = firstLine + consumed - 1
    source.requireTime(line)
    if (!text.includes('"')) {
      yield { cells: text.split(delimiter).map((cell) => cell.trim()), line }
      continue
    }
    const unterminated = (): Error =>
      source.refuse(line, 1, 'found a quoted cell that does not end properly; close it, and double the quotes inside it')
    let record = text
    let cells = parseQuoted(record, delimiter)
    while (cells === 'open') {
      const next = nextLine()
      if (next === null || record.length > valueLengthMax) throw unterminated()
      source.requireTime(line)
      record += `\n${next}`
      // Only a quote that is not doubled can close the cell.
      if (next.replaceAll('""', '').includes('"')) cells = parseQuoted(record, delimiter)
    }
    if (cells === 'invalid') throw unterminated()
    yield { cells, line }
  }
}

let csvParser: typeof import('csv-parse/sync') | undefined

/** Returns `open` if the text ends inside a quoted cell. */
function parseQuoted(record: string, delimiter: string): string[] | 'open' | 'invalid' {
  // The parser takes long to set up, so it gets only the records in which a quote is misplaced or still open.
  const simple = splitSimplyQuoted(record, delimiter)
  if (simple !== null) return simple
  // Loaded here, so that the parser does not slow the start of commands that read no CSV.
  csvParser ??= createRequire(import.meta.url)('csv-parse/sync') as typeof import('csv-parse/sync')
  try {
    const options = { delimiter, record_delimiter: '\n', trim: true, relax_quotes: true, max_record_size: valueLengthMax }
    return csvParser.parse(record, options)[0] ?? []
  } catch (error) {
    if (!(error instanceof csvParser.CsvError)) throw error
    return error.code === 'CSV_QUOTE_NOT_CLOSED' ? 'open' : 'invalid'
  }
}

/** Splits a record whose cells either have no quote, or follow RFC 4180 exactly. Returns null for any other. */
function splitSimplyQuoted(record: string, delimiter: string): string[] | null {
  const cells: string[] = []
  for (let at = 0; at <= record.length; at++) {
    if (record[at] === '"') {
      let end = record.indexOf('"', at + 1)
      while (end >= 0 && record[end + 1] === '"') end = record.indexOf('"', end + 2)
      if (end < 0 || (record[end + 1] ?? delimiter) !== delimiter) return null
      cells.push(record.slice(at + 1, end).replaceAll('""', '"'))
      at = end + 1
    } else {
      const end = record.indexOf(delimiter, at)
      const cell = record.slice(at, end < 0 ? undefined : end)
      if (cell.includes('"')) return null
      cells.push(cell.trim())
      at += cell.length
    }
  }
  return cells
}
