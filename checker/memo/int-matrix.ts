/** A row-major matrix of integers with a fixed width. Rows are allocated on demand, and unset entries are 0. */
import { cacheUsage } from '../../core/cache-usage.ts'
import { extended } from '../../core/growing-array.ts'

export class IntMatrix {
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

  /** Frees all rows. The columns remain. */
  clear(): void {
    this.#cells = this.#cells.slice(0, 0)
  }

  addColumn(): number {
    return this.#columns++
  }

  get(row: number, column: number): number {
    const at = this.#width * row + column
    return at < this.#cells.length ? (this.#cells[at] as number) : 0
  }

  /** Ignores a value that is too large for the element type. */
  set(row: number, column: number, value: number): void {
    if (value > this.#largest) return
    const at = this.#width * row + column
    if (at >= this.#cells.length) {
      const before = this.bytes
      this.#cells = extended(this.#cells, 2 * this.#width * (row + 1))
      cacheUsage.bytes += this.bytes - before
    }
    this.#cells[at] = value
  }
}
