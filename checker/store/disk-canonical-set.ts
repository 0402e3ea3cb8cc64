/**
 * A `CanonicalSet` whose representatives are in a `ExternalStateLog`. Canonical forms are not stored; they are recomputed from the representatives.
 */
import { type Forms, FormTable } from './canonical-set.ts'
import { KeptTable, type StateStore } from './disk-set.ts'
import type { KeptIndex } from './fingerprint-index.ts'
import type { StateLayout } from './layout.ts'
import { KeptPages } from './page-cache.ts'
import { copyStates, type StateList, type VisitedSet } from './visited-set.ts'

export class KeptFormTable extends FormTable {
  override readonly isExternal = true
  readonly #states: KeptList
  readonly #known: KeptTable

  /** Starts with the states that are already in the log. */
  constructor(forms: Forms, layout: StateLayout, store: StateStore, reserve: (bytes: number) => void, before: KeptIndex | null) {
    const states = new KeptList(layout, store)
    const stored = new StoredForms(forms, states, store)
    // This must come first: canonicalizing may intern new values, and the layout below needs bits for them.
    const represented = stored.represented()
    const known = new KeptTable(forms.layout.wider(), stored, reserve, before)
    super(forms, states, known)
    this.#states = states
    this.#known = known
    this.represented = represented
  }

  get index(): KeptIndex {
    return this.#known.index
  }

  /** Evicts the recent states to the log. Every state must have its parent by then. */
  flush(): void {
    this.#known.flush()
    this.#states.pages.forgetRecent()
  }
}

/** Whether this is one of the JavaScript sets that are backed by a `ExternalStateLog`. */
export function isKept(table: VisitedSet): table is KeptTable | KeptFormTable {
  return table.isExternal && !table.isCompiled
}

class KeptList implements StateList {
  layout: StateLayout
  pages: KeptPages
  readonly bytes = 0
  readonly #store: StateStore

  constructor(layout: StateLayout, store: StateStore) {
    this.layout = layout
    this.pages = new KeptPages(layout.words, store.size, (from, to) => store.read(from, layout, to))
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
    const wider = new KeptList(this.layout.wider(), this.#store)
    copyStates(this, wider, wider.size)
    this.layout = wider.layout
    this.pages = wider.pages
    return this
  }
}

/** Presents a log of states as a log of their canonical forms. */
class StoredForms implements StateStore {
  readonly #forms: Forms
  readonly #states: StateList
  readonly #store: StateStore

  constructor(forms: Forms, states: StateList, store: StateStore) {
    this.#forms = forms
    this.#states = states
    this.#store = store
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
    this.#each(from, count, (form, i) => {
      layout.pack(form, words)
      to.set(words, i * words.length)
    })
    return count
  }

  /** Returns the total class size of all logged states. */
  represented(): number {
    let states = 0
    this.#each(0, this.size, () => {
      states += this.#forms.size
    })
    return states
  }

  #each(from: number, count: number, take: (form: Int32Array, i: number) => void): void {
    const { layout } = this.#states
    const [words, values] = [new Int32Array(layout.words), new Int32Array(layout.wordOf.length)]
    for (let i = 0; i < count; i++) {
      this.#states.get(from + i, words)
      layout.unpack(words, values)
      take(this.#forms.formOf(values), i)
    }
  }
}
