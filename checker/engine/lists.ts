/**
 * Successor lists in one flat array; a list is known by its position. It reads
 *   where it ends, how often it was the answer, the slots that it depends on, and its actions, 32 to a word, then its entries:
 *   instance, outcome (see `Independence`), and the number of the failed step checks, or -1
 *   writes, then that many (slot, value id)
 *   operations, then that many (slot, operation id)
 */
import { extended } from '../../core/growing-array.ts'
import { Interner } from '../../core/interner.ts'

/** Where the writes of an entry start. */
export const entryHead = 3

type Pairs = readonly (readonly [slot: number, id: number])[]

export interface SuccessorEntry {
  readonly instance: number
  /** The number of what it does, see `Independence`. */
  readonly outcome: number
  readonly action: number
  /** The number of the step checks that failed, or -1. */
  readonly failed: number
  readonly writes: Pairs
  readonly operations: Pairs
}

export class SuccessorLists {
  data: Int32Array = new Int32Array(1024)
  /** Where the entries of a list start, counted from its position. */
  readonly header: number
  /** How many lists were made to be kept. */
  count = 0
  readonly #temporary: number[] = []
  readonly #slotSets: Interner<readonly number[]> = new Interner((slots) => slots.join())
  #end = 0

  constructor(actions: number) {
    this.header = 3 + Math.ceil(actions / 32)
  }

  get bytes(): number {
    return this.data.byteLength
  }

  /** Starts a list, which depends on these slots. One that is not kept is for one state only. */
  begin(keep: boolean, slots: readonly number[]): number {
    this.#makeRoom(this.header)
    const list = this.#end
    this.#end += this.header
    this.data.fill(0, list, this.#end)
    this.data[list] = this.#end
    if (keep) {
      this.data[list + 2] = this.#slotSets.id(slots)
      this.count++
    } else this.#temporary.push(list)
    return list
  }

  /** Adds an entry to the list that was begun last. */
  add(list: number, { instance, outcome, action, failed, writes, operations }: SuccessorEntry): void {
    this.#makeRoom(5 + 2 * (writes.length + operations.length))
    const { data } = this
    let end = this.#end
    data[end++] = instance
    data[end++] = outcome
    data[end++] = failed
    for (const part of [writes, operations]) {
      data[end++] = part.length
      for (const [slot, id] of part) {
        data[end++] = slot
        data[end++] = id
      }
    }
    const word = list + 3 + (action >> 5)
    data[word] = (data[word] as number) | (1 << (action & 31))
    data[list] = end
    this.#end = end
  }

  isEmpty(list: number): boolean {
    return this.data[list] === list + this.header
  }

  isKept(list: number): boolean {
    return this.#temporary.length === 0 || !this.#temporary.includes(list)
  }

  /** Forgets the lists at the end that are not to be kept. */
  discard(): void {
    for (let list = this.#temporary.at(-1); list !== undefined && this.data[list] === this.#end; list = this.#temporary.at(-1)) {
      this.#end = list
      this.#temporary.pop()
    }
  }

  /** All lists, in the order in which they were made. */
  *all(): Generator<number> {
    for (let list = 0; list < this.#end; list = this.data[list] as number) yield list
  }

  uses(list: number): number {
    return this.data[list + 1] as number
  }

  /** The slots that a list depends on, if it is kept. */
  slotsOf(list: number): readonly number[] {
    return this.#slotSets.value(this.data[list + 2] as number)
  }

  /** The slot that a list depends on, if it is kept and there is no other; else -1. */
  onlySlotOf(list: number): number {
    if (!this.isKept(list)) return -1
    const slots = this.slotsOf(list)
    return slots.length === 1 ? (slots[0] as number) : -1
  }

  /** The positions of a list's entries. */
  positions(list: number): number[] {
    const found: number[] = []
    for (let at = list + this.header; at < (this.data[list] as number); at = this.after(at)) found.push(at)
    return found
  }

  /** The instance of the entry at this position. */
  instanceAt(at: number): number {
    return this.data[at] as number
  }

  /** The number of what the entry at this position does, see `Independence`. */
  outcomeAt(at: number): number {
    return this.data[at + 1] as number
  }

  /** The number of the step checks that failed in the entry at this position, or -1. */
  failureAt(at: number): number {
    return this.data[at + 2] as number
  }

  /** Where the entry at this position ends. */
  after(at: number): number {
    const { data } = this
    const operations = at + entryHead + 1 + 2 * (data[at + entryHead] as number)
    return operations + 1 + 2 * (data[operations] as number)
  }

  #makeRoom(needed: number): void {
    if (this.#end + needed <= this.data.length) return
    this.data = extended(this.data, 2 * (this.data.length + needed))
  }
}
