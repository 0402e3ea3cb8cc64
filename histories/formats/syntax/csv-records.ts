/** Splits CSV text into a header and rows of cells. */
import { createRequire } from 'node:module'
import { guessField } from '../rows/row-names.ts'
import { valueLengthMax } from './read-limits.ts'
import { quoted, type TextSource } from './text-source.ts'

export interface CsvHeader {
  /** The number of lines above the header. */
  readonly titleLines: number
  readonly delimiter: string
  /** The number of different fields that the header's names suggest. */
  readonly knownFields: number
}

/** The number of lines at the start of a file that are searched for the header. */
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

interface CsvRow {
  readonly cells: readonly string[]
  readonly line: number
}

export interface CsvFile {
  readonly names: readonly string[]
  /** The line of the header. */
  readonly line: number
  /**
   * The data rows, which are read lazily, without blank rows, comments and repeated headers. A row may lack unnamed cells at its end, or
   * have more empty ones.
   */
  readonly rows: Iterable<CsvRow>
}

/**
 * Reads the header of a CSV file, and returns its column names and a lazy sequence of its rows.
 * @param source positioned at the header
 */
export function openCsv(source: TextSource): CsvFile {
  const line = source.lineNumber + 1
  const head: string[] = []
  for (let next = source.nextLine(); next !== null; next = head.length < headerLinesMax ? source.nextLine() : null) head.push(next)
  const delimiter = findCsvHeader(head.join('\n'))?.delimiter
  if (delimiter === undefined) throw source.refuse(line, 1, 'found no header, expected names such as client,op,value,start,end; add them')
  const records = splitRecords(source, head, line, delimiter)
  let first = records.next()
  while (!first.done && isSkipped(first.value)) first = records.next()
  const { cells: header, line: headerLine } = first.value ?? { cells: [], line }
  const names = header.map((name, i) => name.replace(/^#\s*/, '') || `column ${i + 1}`)
  const seen = new Set<string>()
  const repeated = names.find((name) => seen.size === seen.add(name).size)
  if (repeated !== undefined) throw source.refuse(headerLine, 1, `found two columns named ${quoted(repeated)}; rename one of them`)
  const cellsMin = header.findLastIndex((name) => name !== '') + 1
  function* readRows(): Generator<CsvRow, void, undefined> {
    for (const row of records) {
      const { cells } = row
      if (isSkipped(row)) continue
      if (cells.length < cellsMin || cells.findLastIndex((cell) => cell !== '') >= names.length) {
        const remedy = cells.length < names.length ? 'complete or remove the row' : 'quote the cells that contain the separator'
        throw source.refuse(row.line, 1, `found a row of ${cells.length} cells, expected ${names.length} as in the header; ${remedy}`)
      }
      if (!header.every((name, i) => name === cells[i]?.replace('\ufeff', ''))) yield row
    }
  }
  return { names, line, rows: readRows() }
}

function isSkipped({ cells }: CsvRow): boolean {
  return cells.every((cell) => cell === '') || (cells.length === 1 && cells[0]?.startsWith('#') === true)
}

/** The number of lines of an unfinished record that are joined into one string. Short separate strings would need far more memory. */
const linesPerBlock = 4096
/** The length up to which a record's cells are not counted, because it cannot have too many. */
const uncountedLengthMax = 1 << 16

/**
 * Yields the cells of each record with its first line. Only records with quotes need the CSV parser.
 * @param head the first lines, which have been consumed from `source`
 */
function* splitRecords(
  source: TextSource,
  head: readonly string[],
  firstLine: number,
  delimiter: string,
): Generator<CsvRow, void, undefined> {
  let consumed = 0
  const nextLine = (): string | null => head[consumed++] ?? source.nextLine()
  for (let text = nextLine(); text !== null; text = nextLine()) {
    const line = firstLine + consumed - 1
    let cells = splitCells(text, line)
    if (cells === 'open') {
      const record = completeRecord(text, line)
      if (record !== null) cells = splitCells(record, line)
    }
    if (typeof cells === 'string')
      throw source.refuse(line, 1, 'found a quoted cell that does not end properly; close it, and double the quotes inside it')
    yield { cells, line }
  }

  function splitCells(record: string, line: number): string[] | 'open' | 'invalid' {
    source.requireRoom(record.length, record.length > uncountedLengthMax ? countDelimiters(record, delimiter) : 0, line)
    return record.includes('"') ? parseQuoted(record, delimiter) : record.split(delimiter).map((cell) => cell.trim())
  }

  /** Returns the record whose first line ends inside a quoted cell, or null if the file ends before the record does. */
  function completeRecord(first: string, line: number): string | null {
    const blocks: string[] = []
    let lines = [first]
    let { length } = first
    for (let next = nextLine(); next !== null; next = nextLine()) {
      length += next.length + 1
      source.requireRoom(length, 0, line)
      if (lines.length === linesPerBlock) {
        blocks.push(lines.join('\n'))
        lines = []
      }
      lines.push(next)
      // Each line starts inside a quoted cell, so it shows by itself whether the record ends.
      if (next.includes('"') && splitCells(`"${next}`, line) !== 'open') return [...blocks, ...lines].join('\n')
    }
    return null
  }
}

function countDelimiters(text: string, delimiter: string): number {
  let count = 0
  for (let at = text.indexOf(delimiter); at >= 0; at = text.indexOf(delimiter, at + 1)) count++
  return count
}

let csvParser: typeof import('csv-parse/sync') | undefined

/** Splits a record with quotes into its cells. Returns `open` if the text ends inside a quoted cell. */
function parseQuoted(record: string, delimiter: string): string[] | 'open' | 'invalid' {
  // The parser takes long to set up, so it gets only the records in which a quote is misplaced.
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
function splitSimplyQuoted(record: string, delimiter: string): string[] | 'open' | null {
  const cells: string[] = []
  for (let at = 0; at <= record.length; at++) {
    if (record[at] === '"') {
      let end = record.indexOf('"', at + 1)
      while (end >= 0 && record[end + 1] === '"') end = record.indexOf('"', end + 2)
      if (end < 0) return 'open'
      if ((record[end + 1] ?? delimiter) !== delimiter) return null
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
