/** Interners that map plain data to dense integer IDs. They accept the proxies that model functions return. */
import { Interner } from '../../core/interner.ts'
import { canonicalKey, frozen, type Json, type Reveal, revealed } from '../../core/json.ts'
import { tags } from '../../core/value-tags.ts'
import type { SlotCodec } from '../language/codecs.ts'
import { createDepthError, depthMax, requireShallow } from '../values/depth.ts'
import { noTerm, type TermTable } from '../values/terms.ts'
import type { TermPatch } from './patches.ts'

/** Interns arguments and elements. Retains the objects, because model functions receive them directly. */
export class PlainInterner extends Interner<Json> {
  /** The IDs of the retained objects. A collection is interned after each operation, and most of its elements are these. */
  readonly #idsOfObjects: Map<unknown, number> = new Map()

  constructor() {
    super((value) => canonicalKey(value))
  }

  /**
   * Interns a value and returns its ID.
   * @throws UserError `not-plain-data`, naming `path` and the offending member
   */
  idOf(value: unknown, path: string = 'value', reveal?: Reveal): number {
    const retained = typeof value === 'object' ? this.#idsOfObjects.get(value) : undefined
    if (retained !== undefined) return retained
    const data = revealed(value, path, reveal)
    const key = canonicalKey(data, path)
    // Most values are already interned, and freezing is slower than a lookup.
    const known = this.idForKey(key)
    if (known !== undefined) return known
    requireShallow(data as Json, key, path)
    const id = this.add(key, frozen(data, key))
    if (typeof data === 'object') this.#idsOfObjects.set(data, id)
    return id
  }
}

/** Interns bags, fifos and sets by the IDs of their elements, which makes a shorter key than their JSON text. */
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

  /**
   * Interns a collection and returns its ID.
   * @throws UserError `not-plain-data`, naming `path` and the offending member
   */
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

/** Interns the decoded values of slots that have a codec. */
export class DecodedInterner {
  /** The interned values, indexed by ID. */
  readonly values: unknown[] = []
  readonly #ids: Map<unknown, number> = new Map()
  readonly #codec: SlotCodec
  readonly #terms: TermTable

  constructor(codec: SlotCodec, terms: TermTable) {
    this.#codec = codec
    this.#terms = terms
  }

  get size(): number {
    return this.values.length
  }

  idOfDecoded(value: unknown): number {
    const known = this.#ids.get(value)
    if (known !== undefined) return known
    this.#ids.set(value, this.values.length)
    // Normalizes -0 to 0.
    return this.values.push(value === 0 ? 0 : value) - 1
  }

  idOf(value: unknown, path: string = 'value', reveal?: Reveal): number {
    return this.idOfDecoded(this.#codec.decode(revealed(value, path, reveal) as Json))
  }

  termOf(id: number): number {
    return this.#terms.of(this.value(id))
  }

  value(id: number): Json {
    return this.#codec.encode(this.values[id])
  }
}

/** Interns the values of cells and monitors as terms, so that parts of them can be read and patched without building objects. */
export class TermInterner {
  readonly #terms: TermTable
  readonly #name: string
  readonly #ids: Interner<number> = new Interner((term) => term)

  /** @param name the name of the slots whose values these are, for errors */
  constructor(terms: TermTable, name: string) {
    this.#terms = terms
    this.#name = name
  }

  get size(): number {
    return this.#ids.size
  }

  /**
   * Interns a value and returns its ID.
   * @throws UserError `not-plain-data`, naming `path` and the offending member
   */
  idOf(value: unknown, path?: string, reveal?: Reveal): number {
    return this.#idOfShallow(this.#terms.of(value, path, reveal))
  }

  /** Like `idOf`, but faster for a value that was derived from the one with the ID `origin`. */
  idOfDerived(value: unknown, origin: number, path: string): number {
    const term = this.#terms.ofSimilar(value, this.termOf(origin))
    return term === noTerm ? this.idOf(value, path) : this.#idOfShallow(term)
  }

  idOfTerm(term: number): number {
    return this.#ids.id(term)
  }

  /** Returns the ID of a value after a patch. */
  patched(id: number, patch: TermPatch): number {
    return this.#idOfShallow(patch.apply(this.termOf(id)))
  }

  termOf(id: number): number {
    return this.#ids.value(id)
  }

  value(id: number): Json {
    return this.#terms.value(this.termOf(id))
  }

  /** Refuses a value that is too deep for the code that recurses into it. The encoder has limited the depth of an encoded one. */
  #idOfShallow(term: number): number {
    const terms = this.#terms
    if (terms.depthOf(term) > depthMax && terms.member(term, terms.key(tags.cell)) === noTerm) throw createDepthError(this.#name)
    return this.#ids.id(term)
  }
}
