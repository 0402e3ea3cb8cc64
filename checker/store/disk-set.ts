/** The JavaScript visited set for states on disk: a fingerprint index in memory over an append-only log. */

import { FingerprintIndex } from './fingerprint-index.ts'
import type { StateLayout } from './layout.ts'
import type { Paging } from './page-cache.ts'
import { copyStates, type IndexedVisitedSet } from './visited-set.ts'

/** An append-only log of a search's states, in ID order. */
export interface ExternalStateLog {
  /** How readers should cache the log. */
  readonly paging: Paging
  /** The number of states written so far. */
  readonly size: number
  /** Appends all states discovered since the last flush. */
  flush(): void
  /** Reads consecutive states into `to`, packed with `layout`. Returns their number, which may be less than fits. */
  read(from: number, layout: StateLayout, to: Int32Array): number
}

export class DiskVisitedSet implements IndexedVisitedSet {
  layout: StateLayout
  readonly memoBytes = 0
  readonly isIndexed = true
  readonly isExternal = true
  readonly isCompiled = false
  index: FingerprintIndex
  readonly #store: ExternalStateLog
  readonly #reserve: (bytes: number) => void

  /** Starts with the states that are already in the log. Reuses the memory of `recycled`. */
  constructor(layout: StateLayout, store: ExternalStateLog, reserve: (bytes: number) => void, recycled: FingerprintIndex | null) {
    this.layout = layout
    this.#store = store
    this.#reserve = reserve
    this.index = new FingerprintIndex(layout.words, store.size, (from, to) => store.read(from, layout, to), store.paging, reserve, recycled)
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
    const wider = new DiskVisitedSet(this.layout.wider(), this.#store, this.#reserve, this.index)
    copyStates(this, wider, wider.size)
    this.layout = wider.layout
    this.index = wider.index
    return this
  }

  /** Evicts the recent states to the log. Every state must have its parent by then. */
  flush(): void {
    this.#store.flush()
    this.index.states.dropRecent()
  }
}

/** A FIFO queue of byte chunks in external storage. */
export interface ByteQueue {
  push(chunk: Uint8Array): void
  /** Moves the oldest chunk to the start of `to`, and returns its length. */
  shift(to: Uint8Array): number
  clear(): void
}
