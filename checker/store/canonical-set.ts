/**
 * The visited set of a search that explores one state for all that are alike: the first that it met of each form. These are states that steps of
 * the model lead to, and so are the paths between them.
 */
import type { StateLayout } from './layout.ts'
import { StateTable } from './tree-compressed-set.ts'
import type { IndexedVisitedSet, StateList } from './visited-set.ts'

/** What states that are alike have in common. */
export interface Forms {
  readonly layout: StateLayout
  /** For how many states the form stands that was made last. */
  readonly size: number
  /** The form of a state, valid until the next call. */
  formOf(state: Int32Array): Int32Array
}

export class FormTable implements IndexedVisitedSet {
  /** For how many states the explored ones stand. */
  represented = 0
  readonly memoBytes = 0
  readonly isIndexed = true
  readonly isExternal: boolean = false
  readonly isCompiled = false
  readonly #forms: Forms
  readonly #states: StateList
  /** The forms of the states, under the same numbers. */
  readonly #known: StateList & Pick<IndexedVisitedSet, 'find'>
  readonly #values: Int32Array
  #form: Int32Array
  /** The words of the state whose form is packed. */
  #packed: Int32Array = new Int32Array(0)
  /** For how many states that form stands. The table of forms may make others before it is needed. */
  #alike = 0

  protected constructor(forms: Forms, states: StateList, known: StateList & Pick<IndexedVisitedSet, 'find'>) {
    this.#forms = forms
    this.#states = states
    this.#known = known
    this.#values = new Int32Array(states.layout.wordOf.length)
    this.#form = new Int32Array(known.layout.words)
  }

  static inMemory(forms: Forms, layout: StateLayout, reserve: (bytes: number) => void): FormTable {
    return new FormTable(forms, new StateTable(layout, reserve), new StateTable(forms.layout, reserve))
  }

  get layout(): StateLayout {
    return this.#states.layout
  }

  get size(): number {
    return this.#states.size
  }

  get bytes(): number {
    return this.#states.bytes + this.#known.bytes
  }

  /** The number of the form that the state with these words has. */
  put(words: Int32Array): number {
    this.#pack(words)
    const { size } = this.#known
    const form = this.#known.put(this.#form)
    if (this.#known.size > size) {
      this.#states.put(words)
      this.represented += this.#alike
    }
    return form
  }

  find(words: Int32Array): number {
    this.#pack(words)
    return this.#known.find(this.#form)
  }

  /** Writes the words of the state that stands for all of a form. */
  get(form: number, words: Int32Array): void {
    this.#states.get(form, words)
  }

  widen(): this {
    this.#states.widen()
    this.#packed = new Int32Array(0)
    return this
  }

  /** Packs the form of a state, whose values may be new: no state that was met needs to have them. */
  #pack(words: Int32Array): void {
    // Whoever has not found a state often puts it next.
    if (this.#isPacked(words)) return
    this.layout.unpack(words, this.#values)
    let form = this.#forms.formOf(this.#values)
    this.#alike = this.#forms.size
    if (!this.#known.layout.holds(form)) {
      // Widening may make other forms in its place.
      form = form.slice()
      this.#known.widen()
      this.#form = new Int32Array(this.#known.layout.words)
    }
    this.#known.layout.pack(form, this.#form)
    if (this.#packed.length !== words.length) this.#packed = new Int32Array(words.length)
    for (let word = 0; word < words.length; word++) this.#packed[word] = words[word] as number
  }

  #isPacked(words: Int32Array): boolean {
    const packed = this.#packed
    for (let word = 0; word < words.length; word++) if (words[word] !== packed[word]) return false
    return true
  }
}
