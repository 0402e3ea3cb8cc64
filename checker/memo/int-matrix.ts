/** Integers by row and column, 0 where none was set. Rows come as they are needed, and each stands in one place in memory. */
import { extended } from '../../core/growing-array.ts'

export class Sheet {
  readonly #width: number
  readonly #largest: number
  #columns = 0
  #cells: Int32Array | Uint8Array

  constructor(make: Int32ArrayConstructor | Uint8ArrayConstructor, width: number) {
    this.#cells = new make(0)
    this.#largest = make === Uint8Array ? 0xff : 0x7fffffff
    this.#width = width
  }

  get isFull(): boolean {
    return this.#columns === this.#width
  }

  get bytes(): number {
    return this.#cells.byteLength
  }

  addColumn(): number {
    return this.#columns++
  }

  get(row: number, column: number): number {
    const at = this.#width * row + column
    return at < this.#cells.length ? (this.#cells[at] as number) : 0
  }

  /** What is too large for a cell is not kept. */
  set(row: number, column: number, value: number): void {
    if (value > this.#largest) return
    const at = this.#width * row + column
    if (at >= this.#cells.length) this.#cells = extended(this.#cells, 2 * this.#width * (row + 1))
    this.#cells[at] = value
  }
}
