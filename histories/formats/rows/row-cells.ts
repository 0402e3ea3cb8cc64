/** Gives types to the values of a CSV file. Different texts become different values, unless the user says that they are numbers. */
import type { Value } from '../../../core/value.ts'
import type { FieldMap } from '../field-map.ts'
import type { ReadNotes } from '../read-notes.ts'
import { parseJson } from '../syntax/json.ts'
import { quoted } from '../syntax/text-source.ts'
import type { RowIndex, RowTable } from './row-table.ts'

export const nullText: RegExp = /^(?:null|nil|<nil>|none|undefined|\\N)$/i

const booleanText = /^(?:true|false)$/i

/** Whether a cell spells null or a boolean. */
export function isKeyword(cell: Value): boolean {
  return typeof cell === 'string' && (nullText.test(cell) || booleanText.test(cell))
}

/** Parses a number in its shortest notation, which no other text shares. Returns any other text unchanged. */
export function parseCanonicalNumber(text: string): Value {
  // Converting digits to a bigint takes superlinear time.
  if (text.length > 1000) return text
  if (/^(?:0|-?[1-9]\d*)$/.test(text)) return Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text)
  return /^-?\d+\.\d+$/.test(text) && String(Number(text)) === text ? Number(text) : text
}

export interface CellContext {
  /** The keywords that updates write. They are never placeholders for null. */
  readonly written: ReadonlySet<Value>
  /** Whether the history concatenates strings, so that `12` may be `1` followed by `2`. */
  readonly appendsText: boolean
}

/** Returns a function that converts the cell of an argument or a result to a value. */
export function createCellParser(
  table: RowTable,
  map: FieldMap,
  notes: ReadNotes,
  { written, appendsText }: CellContext,
): (cell: Value, row: RowIndex) => Value {
  if (!table.isUntyped) return (cell) => cell
  const { initial } = notes.context
  const { cells = appendsText || typeof initial === 'string' ? 'text' : undefined, empty = initial === '' ? 'text' : 'null' } = map
  return (cell, row) => {
    if (typeof cell !== 'string') return cell
    if (cell === '') return empty === 'text' ? '' : null
    if (nullText.test(cell) && !written.has(cell)) return null
    if (booleanText.test(cell) && !(cells === 'text' && written.has(cell))) return cell.toLowerCase() === 'true'
    if (cells === 'text') return cell
    if (/^[[{]/.test(cell)) return parseCollection(cell)
    const value = parseCanonicalNumber(cell)
    if (typeof value !== 'string' || !numeral.test(cell)) return value
    const isNumber = cells === 'numbers' || raiseNumericCells(table, row, `the value ${quoted(cell)} is a number or text`, notes)
    return isNumber ? parseNumeral(cell) : cell
  }
}

/** Returns a function that reads a column of names, such as keys. Names such as `007` stay text, unless another spells the same number. */
export function createLabelReader(table: RowTable, path: string | undefined, map: FieldMap, notes: ReadNotes): (row: RowIndex) => Value {
  if (!table.isUntyped || path === undefined) return (row) => table.read(row, path)
  const textOf = (row: RowIndex): string => table.read(row, path) as string
  const labelOf = (row: RowIndex): Value => parseCanonicalNumber(textOf(row))
  const { cells } = map
  const unusual = cells === 'text' ? [] : table.rows.filter((row) => typeof labelOf(row) === 'string' && numeral.test(textOf(row)))
  if (unusual.length === 0) return labelOf
  const spellings = new Map(Array.from(unusual, (row) => [parseNumeral(textOf(row)), textOf(row)]))
  const numberOf = (row: RowIndex): Value => (numeral.test(textOf(row)) ? parseNumeral(textOf(row)) : labelOf(row))
  const clash = table.rows.find((row) => (spellings.get(numberOf(row)) ?? textOf(row)) !== textOf(row))
  if (clash === undefined) return labelOf
  const question = `${quoted(textOf(clash))} and ${quoted(spellings.get(numberOf(clash)) as string)} are the same ${path}`
  return cells === 'numbers' || raiseNumericCells(table, clash, question, notes) ? numberOf : labelOf
}

const numeral = /^[+-]?\d{1,200}(?:[.,]\d{1,200})?(?:e[+-]?\d\d?)?$/i

/** Parses a number in any notation that `numeral` matches. */
function parseNumeral(text: string): Value {
  const shortest = parseCanonicalNumber(text.replace(',', '.').replace(/^\+?0*(?=\d)|\.0+$/g, ''))
  return typeof shortest === 'string' ? Number(shortest) : shortest
}

/**
 * Records the ambiguity that differently spelled cells may be the same number, and returns whether this pass over the file must compare
 * cells as numbers.
 */
function raiseNumericCells(table: RowTable, row: RowIndex, question: string, notes: ReadNotes): boolean {
  return notes.raise('numeric cells', () => ({
    place: table.placeOf(row),
    question: `whether ${question}`,
    remedy: 'add --map cells=numbers or --map cells=text',
    threatens: 'both',
  }))
}

/** Parses a JSON list or object. Returns any other text unchanged. */
function parseCollection(text: string): Value {
  try {
    return parseJson(text, (_, message) => {
      throw new SyntaxError(message)
    })
  } catch (error) {
    if (error instanceof SyntaxError) return text
    throw error
  }
}
