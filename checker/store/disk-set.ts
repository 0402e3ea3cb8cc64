/** The states of a search that are kept elsewhere, such as on a disk, where the compiled loop takes no part. */
import { KeptIndex } from './fingerprint-index.ts'
import type { StateLayout } from './layout.ts'
import { copyStates, type IndexedVisitedSet } from './visited-set.ts'

/** Where the states are. */
export interface StateStore {
  /** How many states it has. */
  readonly size: number
  /** Adds all states that are new since the last time. */
  flush(): void
  /** Reads states from this one on, packed as the layout says, and as many as `to` has room for or fewer. Returns how many. */
  read(from: number, layout: StateLayout, to: Int32Array): number
}

export class KeptTable implements IndexedVisitedSet {
  layout: StateLayout
  readonly memoBytes = 0
  readonly isIndexed = true
  readonly isExternal = true
  readonly isCompiled = false
  index: KeptIndex
  readonly #store: StateStore
  readonly #reserve: (bytes: number) => void

  /** Has the states that the store has. */
  constructor(layout: StateLayout, store: StateStore, reserve: (bytes: number) => void, before: KeptIndex | null) {
    this.layout = layout
    this.#store = store
    this.#reserve = reserve
    this.index = new KeptIndex(layout.words, store.size, (from, to) => store.read(from, layout, to), reserve, before)
  }

  get size(): number {
    return this.index.size
  }

  get bytes(): number {
    return this.index.bytes
  }

  put(words: Int32Array): number {
    return this.index.put(words, 0)
  }

  find(words: Int32Array): number {
    return this.index.find(words, 0)
  }

  get(id: number, words: Int32Array): void {
    this.index.states.get(id, words)
  }

  copy(from: number, to: Int32Array): void {
    this.index.states.copy(from, to)
  }

  widen(): this {
    const wider = new KeptTable(this.layout.wider(), this.#store, this.#reserve, this.index)
    copyStates(this, wider, wider.size)
    this.layout = wider.layout
    this.index = wider.index
    return this
  }

  /** Has the latest states leave the memory. To be called where the parents of all states are known. */
  flush(): void {
    this.#store.flush()
    this.index.states.forgetRecent()
  }
}

/** Pieces of bytes that are kept elsewhere: first in, first out. */
export interface ByteQueue {
  push(piece: Uint8Array): void
  /** Takes the first piece, and writes it to the start of `to`. Returns its length. */
  shift(to: Uint8Array): number
  clear(): void
}
