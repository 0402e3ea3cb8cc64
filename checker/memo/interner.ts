/** Numbers plain data: whatever a model's function returns, as what it stands for. */
import { Interner } from '../../core/interner.ts'
import { canonicalKey, frozen, type Json, type Reveal, revealed } from '../../core/json.ts'
import type { TermPatch } from './patches.ts'
import type { TermTable } from './terms.ts'

/** Keeps the objects: for arguments, elements and the values of accumulators, which functions get as they are. */
export class PlainInterner extends Interner<Json> {
  constructor() {
    super((value) => canonicalKey(value))
  }

  /** @throws UserError `not-plain-data`, naming `path` and what is inside */
  idOf(value: unknown, path: string = 'value', reveal?: Reveal): number {
    const data = revealed(value, path, reveal)
    const key = canonicalKey(data, path)
    // Most values are known, and freezing them takes longer than finding them.
    return this.known(key) ?? this.add(key, frozen(data, key))
  }
}

/** Knows bags, fifos and sets by the numbers of their elements: a text of all that is in one takes longer to make and to look up. */
export class CollectionInterner {
  readonly #elements: PlainInterner
  readonly #ids: Map<string, number> = new Map()
  readonly #values: Json[] = []

  /** @param elements shared by all collections and arguments, so that an element is the same object wherever it appears */
  constructor(elements: PlainInterner) {
    this.#elements = elements
  }

  get size(): number {
    return this.#values.length
  }

  /** @throws UserError `not-plain-data`, naming `path` and what is inside of the element */
  idOf(elements: unknown, path?: string, reveal?: Reveal): number {
    const numbers: number[] = []
    for (const element of elements as readonly unknown[]) numbers.push(this.#elements.idOf(element, path, reveal))
    const key = numbers.join()
    const known = this.#ids.get(key)
    if (known !== undefined) return known
    this.#ids.set(key, this.size)
    return this.#values.push(Object.freeze(numbers.map((number) => this.#elements.value(number)))) - 1
  }

  value(id: number): Json {
    return this.#values[id] as Json
  }
}

/** Keeps terms: for the values of cells, of which functions read and change parts. */
export class TermInterner {
  readonly #terms: TermTable
  readonly #ids: Interner<number> = new Interner((term) => term)

  constructor(terms: TermTable) {
    this.#terms = terms
  }

  get size(): number {
    return this.#ids.size
  }

  /** @throws UserError `not-plain-data`, naming `path` and what is inside */
  idOf(value: unknown, path?: string, reveal?: Reveal): number {
    return this.#ids.id(this.#terms.of(value, path, reveal))
  }

  /** The id of a value after a patch. */
  patched(id: number, patch: TermPatch): number {
    return this.#ids.id(patch.apply(this.termOf(id)))
  }

  termOf(id: number): number {
    return this.#ids.value(id)
  }

  value(id: number): Json {
    return this.#terms.value(this.termOf(id))
  }
}
