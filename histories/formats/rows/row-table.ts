/** A table of named columns, read from CSV or from JSON objects. row-layout.ts decides what the columns mean. */
import type { HistoryError } from '../../../core/history-error.ts'
import type { Value } from '../../../core/value.ts'
import type { TextSource } from '../syntax/text-source.ts'

/** The zero-based index of a row in its table. A table may have millions, so they are not objects. */
export type RowIndex = number

/** A JSON object or a CSV row, with its location. */
export interface FileRecord {
  readonly cells: { readonly [name: string]: Value }
  readonly line: number
  readonly column: number
}

export abstract class RowTable {
  readonly source: TextSource
  /** All rows in order. Lists of rows are typed arrays, because the heap grows to several times the size of what it holds. */
  readonly rows: Uint32Array
  /** The names of the top-level columns. */
  readonly names: readonly string[]
  /** The line to which errors about the columns refer. */
  readonly line: number
  /** Whether all cells are text, as in CSV. */
  abstract readonly isUntyped: boolean

  constructor(source: TextSource, size: number, names: readonly string[], line: number) {
    this.source = source
    this.rows = new Uint32Array(size).map((_, row) => row)
    this.names = names
    this.line = line
  }

  /** Returns the cell of a column or of a nested path such as `request.args.0`; undefined if it is absent. */
  abstract find(row: RowIndex, path: string): Value | undefined

  abstract lineOf(row: RowIndex): number

  abstract columnOf(row: RowIndex): number

  /** Like `find`, but returns null if the cell is absent, or if there is no path. */
  read(row: RowIndex, path: string | undefined): Value {
    return path === undefined ? null : (this.find(row, path) ?? null)
  }

  isFilled(row: RowIndex, path: string | undefined): boolean {
    return !isBlank(this.read(row, path))
  }

  /** Returns the cells of a column that are not blank. */
  listCells(path: string, rows: Uint32Array = this.rows): Value[] {
    return Array.from(rows, (row) => this.read(row, path)).filter((cell) => !isBlank(cell))
  }

  /** Returns the location of a row as `file:line`. */
  placeOf(row: RowIndex): string {
    return `${this.source.file}:${this.lineOf(row)}`
  }

  /** Creates an error at the location of a row. */
  refuse(row: RowIndex, message: string): HistoryError {
    return this.source.refuse(this.lineOf(row), this.columnOf(row), message)
  }
}

export function isBlank(cell: Value): boolean {
  return cell === null || cell === ''
}
