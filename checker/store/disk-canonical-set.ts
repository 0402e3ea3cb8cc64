/**
 * A `CanonicalSet` whose representatives are in a `ExternalStateLog`. Canonical forms are not stored; they are recomputed from the representatives.
 */
import { type Canonicalizer, CanonicalSet } from './canonical-set.ts'
import { DiskVisitedSet, type ExternalStateLog } from './disk-set.ts'
import type { FingerprintIndex } from './fingerprint-index.ts'
import type { StateLayout } from './layout.ts'
import { type Paging, StatePageCache } from './page-cache.ts'
import { copyStates, type StateList, type VisitedSet } from './visited-set.ts'

export class DiskCanonicalSet extends CanonicalSet {
  override readonly isExternal = true
  readonly #states: DiskStateList
  readonly #formSet: DiskVisitedSet

  /** Starts with the states that are already in the log. */
  constructor(
    canonicalizer: Canonicalizer,
    layout: StateLayout,
    store: ExternalStateLog,
    reserve: (bytes: number) => void,
    recycled: FingerprintIndex | null,
  ) {
    const states = new DiskStateList(layout, store)
    const stored = new CanonicalFormLog(canonicalizer, states, store)
    // This must come first: canonicalizing may intern new values, and the layout below needs bits for them.
    const represented = stored.represented()
    const formSet = new DiskVisitedSet(canonicalizer.layout.wider(), stored, reserve, recycled)
    super(canonicalizer, states, formSet)
    this.#states = states
    this.#formSet = formSet
    this.represented = represented
  }

  get index(): FingerprintIndex {
    return this.#formSet.index
  }

  /** Evicts the recent states to the log. Every state must have its parent by then. */
  flush(): void {
    this.#formSet.flush()
    this.#states.pages.dropRecent()
  }
}

/**
 * Creates a set that starts with the states of `store`, or empty and in memory if there is no store.
 * @param recycled an index whose memory is reused
 */
export function createCanonicalSet(
  canonicalizer: Canonicalizer,
  layout: StateLayout,
  store: ExternalStateLog | null,
  reserve: (bytes: number) => void,
  recycled: FingerprintIndex | null = null,
): CanonicalSet {
  return store === null
    ? CanonicalSet.inMemory(canonicalizer, layout, reserve)
    : new DiskCanonicalSet(canonicalizer, layout, store, reserve, recycled)
}

/** Whether this is one of the JavaScript sets that are backed by a `ExternalStateLog`. */
export function isDiskSet(table: VisitedSet): table is DiskVisitedSet | DiskCanonicalSet {
  return table.isExternal && !table.isCompiled
}

class DiskStateList implements StateList {
  layout: StateLayout
  pages: StatePageCache
  readonly bytes = 0
  readonly #store: ExternalStateLog

  constructor(layout: StateLayout, store: ExternalStateLog) {
    this.layout = layout
    this.pages = new StatePageCache(layout.words, store.size, (from, to) => store.read(from, layout, to), store.paging)
    this.#store = store
  }

  get size(): number {
    return this.pages.size
  }

  put(words: Int32Array): number {
    return this.pages.add(words, 0)
  }

  get(id: number, words: Int32Array): void {
    this.pages.get(id, words)
  }

  widen(): this {
    const wider = new DiskStateList(this.layout.wider(), this.#store)
    copyStates(this, wider, wider.size)
    this.layout = wider.layout
    this.pages = wider.pages
    return this
  }
}

/** Presents a log of states as a log of their canonical forms. */
class CanonicalFormLog implements ExternalStateLog {
  readonly #canonicalizer: Canonicalizer
  readonly #states: StateList
  readonly #store: ExternalStateLog

  constructor(canonicalizer: Canonicalizer, states: StateList, store: ExternalStateLog) {
    this.#canonicalizer = canonicalizer
    this.#states = states
    this.#store = store
  }

  get paging(): Paging {
    return this.#store.paging
  }

  get size(): number {
    return this.#store.size
  }

  flush(): void {
    this.#store.flush()
  }

  read(from: number, layout: StateLayout, to: Int32Array): number {
    const count = Math.min(to.length / layout.words, this.size - from)
    const words = new Int32Array(layout.words)
    this.#forEachForm(from, count, (form, i) => {
      layout.pack(form, words)
      to.set(words, i * words.length)
    })
    return count
  }

  /** Returns the total class size of all logged states. */
  represented(): number {
    let states = 0
    this.#forEachForm(0, this.size, () => {
      states += this.#canonicalizer.size
    })
    return states
  }

  #forEachForm(from: number, count: number, visit: (form: Int32Array, i: number) => void): void {
    const { layout } = this.#states
    const [words, values] = [new Int32Array(layout.words), new Int32Array(layout.wordOf.length)]
    for (let i = 0; i < count; i++) {
      this.#states.get(from + i, words)
      layout.unpack(words, values)
      visit(this.#canonicalizer.canonicalize(values), i)
    }
  }
}
