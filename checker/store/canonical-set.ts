/**
 * A visited set that stores one state per equivalence class, for symmetry and VIEW. Lookups use the canonical form, but the stored
 * representative is the first state reached. Paths between stored states are therefore real paths of the model.
 */
import type { StateLayout } from './layout.ts'
import { TreeCompressedSet } from './tree-compressed-set.ts'
import type { IndexedVisitedSet, StateList } from './visited-set.ts'

/** Maps each state to a canonical form that is equal for exactly the states of one equivalence class. */
export interface Canonicalizer {
  readonly layout: StateLayout
  /** The class size of the state that was canonicalized last. */
  readonly size: number
  /** Returns the canonical form, in a buffer that the next call overwrites. */
  canonicalize(state: Int32Array): Int32Array
}

export class CanonicalSet implements IndexedVisitedSet {
  represented = 0
  readonly memoBytes = 0
  readonly isIndexed = true
  readonly isExternal: boolean = false
  readonly isCompiled = false
  readonly #canonicalizer: Canonicalizer
  readonly #states: StateList
  /** The canonical forms, under the same IDs as their representatives. */
  readonly #formSet: StateList & Pick<IndexedVisitedSet, 'find'>
  readonly #values: Int32Array
  #form: Int32Array
  /** The state whose canonical form is in `#form`. */
  #lastState: Int32Array = new Int32Array(0)
  /** The size of the equivalence class of `#lastState`. It is saved because a lookup on disk may canonicalize other states. */
  #classSize = 0

  protected constructor(canonicalizer: Canonicalizer, states: StateList, formSet: StateList & Pick<IndexedVisitedSet, 'find'>) {
    this.#canonicalizer = canonicalizer
    this.#states = states
    this.#formSet = formSet
    this.#values = new Int32Array(states.layout.wordOf.length)
    this.#form = new Int32Array(formSet.layout.words)
  }

  static inMemory(canonicalizer: Canonicalizer, layout: StateLayout, reserve: (bytes: number) => void): CanonicalSet {
    return new CanonicalSet(canonicalizer, new TreeCompressedSet(layout, reserve), new TreeCompressedSet(canonicalizer.layout, reserve))
  }

  get layout(): StateLayout {
    return this.#states.layout
  }

  get size(): number {
    return this.#states.size
  }

  get bytes(): number {
    return this.#states.bytes + this.#formSet.bytes
  }

  put(words: Int32Array): number {
    this.#pack(words)
    const { size } = this.#formSet
    const form = this.#formSet.put(this.#form)
    if (this.#formSet.size > size) {
      this.#states.put(words)
      this.represented += this.#classSize
    }
    return form
  }

  find(words: Int32Array): number {
    this.#pack(words)
    return this.#formSet.find(this.#form)
  }

  /** Writes the representative of a class. */
  get(form: number, words: Int32Array): void {
    this.#states.get(form, words)
  }

  widen(): this {
    this.#states.widen()
    this.#lastState = new Int32Array(0)
    return this
  }

  /**
   * Packs the canonical form of a state into `#form`. The form may contain values that no visited state has, so its layout can need
   * widening.
   */
  #pack(words: Int32Array): void {
    // A failed `find` is usually followed by a `put` of the same state.
    if (this.#isPacked(words)) return
    this.layout.unpack(words, this.#values)
    let form = this.#canonicalizer.canonicalize(this.#values)
    this.#classSize = this.#canonicalizer.size
    if (!this.#formSet.layout.canPack(form)) {
      // Widening may canonicalize other states, which overwrites the buffer.
      form = form.slice()
      this.#formSet.widen()
      this.#form = new Int32Array(this.#formSet.layout.words)
    }
    this.#formSet.layout.pack(form, this.#form)
    if (this.#lastState.length !== words.length) this.#lastState = new Int32Array(words.length)
    for (let word = 0; word < words.length; word++) this.#lastState[word] = words[word] as number
  }

  #isPacked(words: Int32Array): boolean {
    const packed = this.#lastState
    for (let word = 0; word < words.length; word++) if (words[word] !== packed[word]) return false
    return true
  }
}
