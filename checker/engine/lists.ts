/** The storage of successor lists. Such a list holds the steps that some actions can take from a state, with one entry per step. */
import { cacheUsage } from '../../core/cache-usage.ts'
import { extended } from '../../core/growing-array.ts'
import { Interner } from '../../core/interner.ts'

/** Offset of the write count within an entry. */
export const entryHead = 3

/** The value of `SuccessorEntry.failed` that marks a successor as outside the boundary. Such an entry has no writes. */
export const prunedEntry = -2
/** The value of `SuccessorEntry.failed` that marks a successor as inside the boundary. */
export const admittedEntry = -3

type Pairs = readonly (readonly [slot: number, id: number])[]

/** One successor, as the changes that an action instance makes to the state. */
export interface SuccessorEntry {
  readonly instance: number
  /** The outcome ID assigned by `Independence`. */
  readonly outcome: number
  readonly action: number
  /** Index of the violated step properties in `StepPropertyChecker.failures`, or -1. */
  readonly failed: number
  readonly writes: Pairs
  readonly operations: Pairs
}

/**
 * Stores successor lists in one flat array. A list or entry is identified by its offset in `data`.
 *
 *     list:  end offset, hit count, read set ID or -1 if the list is temporary, bitset of enabled actions, entries
 *     entry: instance, outcome, failure index or -1,
 *            write count, (slot, value ID)...,
 *            operation count, (slot, operation ID)...
 */
export class SuccessorLists {
  data: Int32Array = new Int32Array(1024)
  /** Length of a list's header, which is the offset of its first entry. */
  readonly header: number
  /** The number of lists that have been cached, including evicted ones. */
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

  /**
   * Starts a list that depends on `slots`, and returns its offset. Unless `cache` is set, the list is temporary and valid for one state.
   */
  begin(cache: boolean, slots: readonly number[]): number {
    const list = this.beginTemporary()
    if (cache) {
      this.#temporary.pop()
      this.data[list + 2] = this.#slotSets.id(slots)
      this.count++
    }
    return list
  }

  beginTemporary(): number {
    this.#ensureCapacity(this.header)
    const { data } = this
    const list = this.#end
    this.#end += this.header
    for (let at = list + 1; at < this.#end; at++) data[at] = 0
    data[list] = this.#end
    data[list + 2] = -1
    this.#temporary.push(list)
    return list
  }

  /** Appends an entry. `list` must be the most recently started list. */
  add(list: number, { instance, outcome, action, failed, writes, operations }: SuccessorEntry): void {
    this.#ensureCapacity(5 + 2 * (writes.length + operations.length))
    const { data } = this
    let end = this.#end
    data[end++] = instance
    data[end++] = outcome
    data[end++] = failed
    end = writePairs(data, writePairs(data, end, writes), operations)
    const word = list + 3 + (action >> 5)
    data[word] = (data[word] as number) | (1 << (action & 31))
    data[list] = end
    this.#end = end
  }

  isEmpty(list: number): boolean {
    return this.data[list] === list + this.header
  }

  isCached(list: number): boolean {
    return this.data[list + 2] !== -1
  }

  /** Frees the temporary lists at the end of the array. */
  discard(): void {
    const temporary = this.#temporary
    while (temporary.length > 0 && this.data[temporary[temporary.length - 1] as number] === this.#end) this.discardLast()
  }

  /** Frees the most recently started list, which must be temporary. */
  discardLast(): void {
    this.#end = this.#temporary.pop() as number
  }

  /** Frees all lists, with their hit counts. */
  clear(): void {
    this.data = new Int32Array(1024)
    this.#temporary.length = 0
    this.#end = 0
  }

  /** Yields the offset of every list, in creation order. */
  *all(): Generator<number> {
    for (let list = 0; list < this.#end; list = this.data[list] as number) yield list
  }

  hitCount(list: number): number {
    return this.data[list + 1] as number
  }

  /** Returns the slots that a cached list depends on. */
  slotsOf(list: number): readonly number[] {
    return this.#slotSets.value(this.data[list + 2] as number)
  }

  /** Returns the only slot that a cached list depends on, or -1 if the list is temporary or does not depend on exactly one. */
  onlySlotOf(list: number): number {
    if (!this.isCached(list)) return -1
    const slots = this.slotsOf(list)
    return slots.length === 1 ? (slots[0] as number) : -1
  }

  /** Returns the offsets of a list's entries. */
  positions(list: number): number[] {
    const found: number[] = []
    for (let at = list + this.header; at < (this.data[list] as number); at = this.entryEnd(at)) found.push(at)
    return found
  }

  instanceAt(at: number): number {
    return this.data[at] as number
  }

  outcomeAt(at: number): number {
    return this.data[at + 1] as number
  }

  /** Returns the entry's `failed` index, or -1 if it violates no step property. */
  failureAt(at: number): number {
    return this.data[at + 2] as number
  }

  /** Returns the offset just past the entry at `at`. */
  entryEnd(at: number): number {
    const { data } = this
    const operations = at + entryHead + 1 + 2 * (data[at + entryHead] as number)
    return operations + 1 + 2 * (data[operations] as number)
  }

  #ensureCapacity(needed: number): void {
    if (this.#end + needed <= this.data.length) return
    cacheUsage.bytes += this.bytes + 8 * needed
    this.data = extended(this.data, 2 * (this.data.length + needed))
  }
}

/** Writes the number of pairs and then the pairs, and returns the offset after them. */
function writePairs(data: Int32Array, from: number, pairs: Pairs): number {
  let at = from
  data[at++] = pairs.length
  for (let i = 0; i < pairs.length; i++) {
    const pair = pairs[i] as Pairs[number]
    data[at++] = pair[0]
    data[at++] = pair[1]
  }
  return at
}
