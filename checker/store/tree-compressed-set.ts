/**
 * The default visited set: exact, in memory, and about 8 bytes per state.
 *
 * The words of a packed state are folded pairwise through tables that map (left, right) to an ID, and the root table assigns the state's
 * ID. This is the tree compression of Laarman, van de Pol & Weber (SPIN 2011), with packed leaves: most models need two or three words, so
 * a transition costs one or two table probes instead of one per tree node over all slots.
 */
import { PairTable } from '../../core/pair-table.ts'
import type { StateLayout } from './layout.ts'
import type { IndexedVisitedSet } from './visited-set.ts'

/** The initial capacity of a pair table. */
const initialCapacity = 64

export class TreeCompressedSet implements IndexedVisitedSet {
  layout: StateLayout
  readonly memoBytes = 0
  readonly isIndexed = true
  readonly isExternal = false
  readonly isCompiled = false
  readonly #reserve: (bytes: number) => void
  #tables: PairTable[]
  #fold: Int32Array

  constructor(layout: StateLayout, reserve: (bytes: number) => void) {
    this.#reserve = reserve
    this.layout = layout
    this.#tables = this.#emptyTables(initialCapacity)
    this.#fold = new Int32Array(2 * this.layout.words)
  }

  get size(): number {
    return this.#root.size
  }

  get bytes(): number {
    return this.#tables.reduce((sum, table) => sum + table.bytes, 0)
  }

  widen(): this {
    const { layout: old, size } = this
    const tables = this.#tables
    const fold = this.#fold
    const values = new Int32Array(old.wordOf.length)
    this.layout = old.wider()
    this.#tables = this.#emptyTables(Math.max(initialCapacity, size))
    this.#fold = new Int32Array(2 * this.layout.words)
    const words = new Int32Array(this.layout.words)
    for (let id = 0; id < size; id++) {
      unfold(tables, old.words, fold, id)
      old.unpack(fold, values, old.words)
      this.layout.pack(values, words)
      this.put(words)
    }
    return this
  }

  put(words: Int32Array): number {
    const { length } = words
    if (length === 2) return this.#root.put(words[0] as number, words[1] as number)
    const fold = this.#loadLeaves(words)
    for (let node = length - 1; node > 1; node--) {
      fold[node] = (this.#tables[node] as PairTable).put(fold[2 * node] as number, fold[2 * node + 1] as number)
    }
    return this.#root.put(fold[2] as number, fold[3] as number)
  }

  find(words: Int32Array): number {
    const { length } = words
    const fold = this.#loadLeaves(words)
    for (let node = length - 1; node > 0; node--) {
      const id = (this.#tables[node] as PairTable).find(fold[2 * node] as number, fold[2 * node + 1] as number)
      if (id < 0) return -1
      fold[node] = id
    }
    return fold[1] as number
  }

  get(id: number, words: Int32Array): void {
    const { length } = words
    if (length === 2) {
      const { pairs } = this.#root
      words[0] = pairs[2 * id] as number
      words[1] = pairs[2 * id + 1] as number
      return
    }
    unfold(this.#tables, length, this.#fold, id)
    for (let i = 0; i < length; i++) words[i] = this.#fold[length + i] as number
  }

  /** Copies the words to the leaves of the tree. For a few words, a loop is faster than calling `set`. */
  #loadLeaves(words: Int32Array): Int32Array {
    const fold = this.#fold
    for (let word = 0; word < words.length; word++) fold[words.length + word] = words[word] as number
    return fold
  }

  get #root(): PairTable {
    return this.#tables[1] as PairTable
  }

  /**
   * Creates the empty tables of the tree. The tree has heap order: nodes 1 to words - 1 are pair tables, and the next `words` nodes are the
   * leaves.
   */
  #emptyTables(capacity: number): PairTable[] {
    return Array.from({ length: this.layout.words }, (_, node) => new PairTable(node === 1 ? capacity : initialCapacity, this.#reserve))
  }
}

function unfold(tables: readonly PairTable[], leaves: number, fold: Int32Array, id: number): void {
  fold[1] = id
  for (let node = 1; node < leaves; node++) {
    const { pairs } = tables[node] as PairTable
    const at = fold[node] as number
    fold[2 * node] = pairs[2 * at] as number
    fold[2 * node + 1] = pairs[2 * at + 1] as number
  }
}
