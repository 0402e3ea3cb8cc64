/** Lets a search limit the size of the values that it stores. */
import { TermTable } from '../values/terms.ts'

/** A term table that reports the length of each string, list and record before it interns it. */
export class MeteredTermTable extends TermTable {
  readonly #onIntern: (length: number) => void

  constructor(onIntern: (length: number) => void) {
    super()
    this.#onIntern = onIntern
  }

  override ofPrimitive(value: unknown): number {
    if (typeof value === 'string') this.#onIntern(value.length)
    return super.ofPrimitive(value)
  }

  override internTop(from: number, isList: number): number {
    this.#onIntern(this.stack.length - from)
    return super.internTop(from, isList)
  }
}
