/** Holds the rows of a CSV file in four bytes per cell. */
import { openCsv } from '../syntax/csv-records.ts'
import type { TextSource } from '../syntax/text-source.ts'
import { type FileRecord, type RowIndex, RowTable } from './row-table.ts'

/** The number of rows in a block. Rows are stored in blocks, so that growing never copies them. */
const rowsPerBlock = 256
/** The most distinct texts of a column that its rows share. Most columns have few, or nearly as many as rows. */
const sharedTextsMax = 4096
/** An estimate of the memory for a string, apart from its characters. */
const bytesPerText = 48

interface PackedCells {
  /**
   * The rows, packed into blocks of integers. Each row is its line and then a code for each cell: a natural number stands for its digits,
   * and `~i` for `texts[i]`.
   */
  readonly blocks: readonly Int32Array[]
  readonly texts: readonly string[]
  readonly size: number
}

class CsvTable extends RowTable {
  readonly isUntyped = true
  readonly #cells: PackedCells
  /** The position of each column within a packed row. */
  readonly #offsets: ReadonlyMap<string, number>

  constructor(source: TextSource, names: readonly string[], line: number, cells: PackedCells) {
    super(source, cells.size, names, line)
    this.#cells = cells
    this.#offsets = new Map(names.map((name, i) => [name, i + 1]))
  }

  find(row: RowIndex, path: string): string | undefined {
    const offset = this.#offsets.get(path)
    if (offset === undefined) return undefined
    const code = this.#codeAt(row, offset)
    return code < 0 ? this.#cells.texts[~code] : String(code)
  }

  lineOf(row: RowIndex): number {
    return this.#codeAt(row, 0)
  }

  columnOf(): number {
    return 1
  }

  #codeAt(row: RowIndex, offset: number): number {
    const block = this.#cells.blocks[Math.floor(row / rowsPerBlock)] as Int32Array
    return block[(row % rowsPerBlock) * (this.names.length + 1) + offset] as number
  }
}

/**
 * Reads a whole CSV file into a table.
 * @param source positioned at the header
 */
export function readCsvTable(source: TextSource): RowTable {
  const { names, line: headerLine, rows } = openCsv(source)
  const width = names.length + 1
  const blocks: Int32Array[] = []
  const texts: string[] = []
  const sharedCodes = names.map(() => new Map<string, number>())
  const encode = (text: string, shared: Map<string, number>): number => {
    if (/^(?:0|[1-9]\d{0,8})$/.test(text)) return Number(text)
    const known = shared.get(text)
    if (known !== undefined) return known
    const code = ~(texts.push(text) - 1)
    if (shared.size < sharedTextsMax) shared.set(text, code)
    return code
  }
  let size = 0
  for (const { cells, line } of rows) {
    if (size % rowsPerBlock === 0) blocks.push(new Int32Array(rowsPerBlock * width))
    const block = blocks.at(-1) as Int32Array
    let at = (size++ % rowsPerBlock) * width
    block[at++] = line
    for (let i = 0; i < names.length; i++) block[at++] = encode(cells[i] ?? '', sharedCodes[i] as Map<string, number>)
    source.requireRoomForRows(size, Int32Array.BYTES_PER_ELEMENT * width * size + bytesPerText * texts.length, line)
  }
  return new CsvTable(source, names, headerLine, { blocks, texts, size })
}

/** Yields each row as an object, without holding the table. */
export function* readCsvRecords(source: TextSource): Generator<FileRecord, void, undefined> {
  const { names, rows } = openCsv(source)
  for (const { cells, line } of rows) yield { cells: Object.fromEntries(names.map((name, i) => [name, cells[i] ?? ''])), line, column: 1 }
}
