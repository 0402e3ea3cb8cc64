/** The tables that give the values of slots their IDs. */
import { cacheUsage } from '../../core/cache-usage.ts'
import { invariant } from '../../core/invariant.ts'
import type { Json, Reveal } from '../../core/json.ts'
import { PairMap } from '../../core/pair-map.ts'
import { tags } from '../../core/value-tags.ts'
import { blame } from '../language/calls/blame.ts'
import type { SetCodec } from '../language/codecs.ts'
import { type AccumulatorKind, isCollection } from '../language/collections.ts'
import type { ValueIds } from '../language/direct-evaluator.ts'
import { isPlainField, storeOrEncode } from '../language/plain/decoded-cells.ts'
import type { FlatSlot, StateShape } from '../language/state.ts'
import type { DraftChange } from '../memo/drafts.ts'
import { CollectionInterner, DecodedInterner, PlainInterner, TermInterner } from '../memo/interner.ts'
import { TermPatch } from '../memo/patches.ts'
import type { Query } from '../memo/projections.ts'
import { patchOperation } from '../memo/recorded-effect.ts'
import type { TrackedValues } from '../memo/tracking.ts'
import type { CellCodec } from '../values/cell-codec.ts'
import { noTerm, type TermKey, TermTable } from '../values/terms.ts'
import { affects, changesOf, type EngineOperation } from './operations.ts'

interface InternedOperation extends EngineOperation {
  readonly family: number
  /** Maps a value ID to the ID of the result. `where` names the slot in error messages. */
  readonly apply: (value: number, where: string) => number
}

type FamilyInterner = CollectionInterner | DecodedInterner | TermInterner

function createInterner(slot: FlatSlot['slot'], name: string, terms: TermTable, elements: PlainInterner): FamilyInterner {
  if (slot.codec !== undefined) return new DecodedInterner(slot.codec, terms)
  return slot.kind === 'accumulator' && isCollection(slot.type) ? new CollectionInterner(elements) : new TermInterner(terms, name)
}

/**
 * Interns slot values, arguments and operations as small integer IDs, and caches the result of applying each operation to each value. The
 * slots of one family share a space of value IDs.
 */
export class SlotValues implements TrackedValues, ValueIds {
  readonly terms: TermTable
  readonly cellCodec: CellCodec
  readonly #encodedKey: TermKey
  readonly families: readonly string[]
  /** The index in `families` of each slot's family. */
  readonly familyOf: readonly number[]
  /** The decoded values, indexed by slot and then by value ID. The list of a slot without a codec is empty. */
  readonly decodedValues: readonly (readonly unknown[])[]
  /** Whether new values may have been interned, so that the state layout may need more bits. */
  fresh = true
  readonly #slots: StateShape['slots']
  /** The interner of each family. */
  readonly #values: readonly FamilyInterner[]
  readonly #kinds: readonly (AccumulatorKind | null)[]
  readonly #arguments: PlainInterner = new PlainInterner()
  readonly #operations: InternedOperation[] = []
  readonly #operationIds: Map<string, number> = new Map()
  #resultCache: PairMap = new PairMap()
  readonly #collections: PairMap = new PairMap()
  readonly #members: (readonly number[])[] = []
  /**
   * The origin of each accumulator value: the operation that first produced it, and the value that the operation was applied to. It is
   * indexed by slot family and then by value ID.
   */
  readonly #origins: readonly (readonly [operation: number, before: number][])[]
  /** The number of values of each slot family at the last call of `needsMoreBits`, rounded up to a power of two. */
  readonly #capacities: number[] = []

  constructor({ slots }: StateShape, cellCodec: CellCodec, terms: TermTable = new TermTable()) {
    this.terms = terms
    this.#encodedKey = terms.key(tags.cell)
    this.cellCodec = cellCodec
    this.#slots = slots
    this.families = [...new Set(slots.map(({ family }) => family))]
    this.familyOf = slots.map(({ family }) => this.families.indexOf(family))
    this.#origins = this.families.map(() => [])
    const firstMembers = this.families.map((_, family) => (slots[this.familyOf.indexOf(family)] as FlatSlot).slot)
    this.#kinds = firstMembers.map((slot) => (slot.kind === 'accumulator' ? slot.type : null))
    this.#values = firstMembers.map((slot, family) => createInterner(slot, this.families[family] as string, this.terms, this.#arguments))
    this.decodedValues = slots.map((_, slot) => {
      const interner = this.#internerOf(slot)
      return interner instanceof DecodedInterner ? interner.values : []
    })
  }

  get bytes(): number {
    return this.terms.bytes + this.#resultCache.bytes + this.#collections.bytes
  }

  /** The number of distinct values in all families together. */
  get count(): number {
    return this.#values.reduce((sum, { size }) => sum + size, 0)
  }

  /** Returns the number of distinct values in each family, in the order of `families`. */
  sizes(): number[] {
    return this.#values.map(({ size }) => size)
  }

  /** Returns whether any family needs more bits for its IDs than at the previous call. */
  needsMoreBits(): boolean {
    let isOutgrown = false
    for (let family = 0; family < this.#values.length; family++) {
      const { size } = this.#values[family] as FamilyInterner
      if (size <= (this.#capacities[family] ?? 0)) continue
      this.#capacities[family] = 2 ** Math.ceil(Math.log2(size))
      isOutgrown = true
    }
    return isOutgrown
  }

  /** Returns the number of distinct values in a slot's family so far. */
  sizeOf(slot: number): number {
    return this.#internerOf(slot).size
  }

  /** Yields every interned slot value, message and argument. */
  *data(): Generator<Json, void, void> {
    for (const family of this.families.keys()) yield* this.valuesOf(family, 0)
    yield* this.#arguments.values
  }

  /** Yields a family's values with IDs of at least `from`. */
  *valuesOf(family: number, from: number): Generator<Json, void, void> {
    const values = this.#values[family] as FamilyInterner
    for (let id = from; id < values.size; id++) yield values.value(id)
  }

  slotAt(slot: number): FlatSlot {
    return this.#slots[slot] as FlatSlot
  }

  isEncoded(slot: number, term: number): boolean {
    return this.terms.member(term, this.#encodedKey) !== noTerm && !isPlainField(this.slotAt(slot))
  }

  nameOf(slot: number): string {
    return this.#slots[slot]?.name ?? ''
  }

  valueOf(slot: number, id: number): Json {
    return this.#internerOf(slot).value(id)
  }

  /** Whether a slot's values are stored as terms, so that `termOf` and `idOfTerm` convert nothing. */
  holdsTerms(slot: number): boolean {
    return this.#internerOf(slot) instanceof TermInterner
  }

  /** Returns the term ID of a cell's value. */
  termOf(slot: number, id: number): number {
    return this.#cellInternerOf(slot).termOf(id)
  }

  idOfTerm(slot: number, term: number): number {
    return this.#cellInternerOf(slot).idOfTerm(term)
  }

  intern(slot: number, value: unknown, reveal?: Reveal): number {
    const interner = this.#internerOf(slot)
    const name = this.nameOf(slot)
    if (this.slotAt(slot).slot.kind !== 'cell') return interner.idOf(value, name, reveal)
    return storeOrEncode(
      () => interner.idOf(value, name, reveal),
      () => interner.idOf(this.cellCodec.encode(value, name), name),
    )
  }

  /** Returns a value of a slot that has a codec, without converting it to plain data. */
  decoded(slot: number, id: number): unknown {
    return (this.decodedValues[slot] as readonly unknown[])[id]
  }

  /** The inverse of `decoded`. */
  internDecoded(slot: number, value: unknown): number {
    const interner = this.#internerOf(slot) as DecodedInterner
    const { size } = interner
    const id = interner.idOfDecoded(value)
    if (id === size) this.fresh = true
    return id
  }

  firstElementSlot(slot: number): number {
    return this.#slots[slot]?.firstElementSlot ?? -1
  }

  argument(value: unknown, path?: string, reveal?: Reveal): number {
    return this.#arguments.idOf(value, path, reveal)
  }

  argumentValue(id: number): Json {
    return this.#arguments.value(id)
  }

  operation(slot: number, name: string, given: Json): number {
    const family = this.familyOf[slot] as number
    const argument = this.argument(given)
    const key = `${family} ${name} ${argument}`
    const cached = this.#operationIds.get(key)
    if (cached !== undefined) return cached
    const value = this.argumentValue(argument)
    const kind = this.#kinds[family] ?? null
    const apply = this.#compileOperation(slot, name, value)
    this.#operationIds.set(key, this.#operations.length)
    this.#operations.push({ family, name, argument, given: value, kind, apply })
    return this.#operations.length - 1
  }

  operationAt(operation: number): EngineOperation {
    return this.#operations[operation] as EngineOperation
  }

  dropCaches(): void {
    this.#resultCache = new PairMap()
  }

  apply(slot: number, operation: number, value: number): number {
    const cached = this.#resultCache.get(operation, value)
    return cached >= 0 ? cached : this.#applyUncached(slot, operation, value)
  }

  changed(slot: number, value: number, changes: readonly DraftChange[]): number {
    return this.#cellInternerOf(slot).patched(value, new TermPatch(this.terms, changes))
  }

  answer(slot: number, query: string, argument: number, value: number): Json {
    const codec = query === 'has' ? this.#setCodecOf(slot) : undefined
    if (codec !== undefined) return codec.has(this.decoded(slot, value), this.argumentValue(argument))
    const answer = this.#kinds[this.familyOf[slot] as number]?.queries[query]
    invariant(answer !== undefined, `a handle must use only the queries of its kind, not ${query}`)
    return answer(this.valueOf(slot, value), this.argumentValue(argument))
  }

  /** Returns the distinct argument IDs of the elements that `query` selects from a collection value. */
  membersOf(slot: number, query: string, value: number): readonly number[] {
    const family = this.familyOf[slot] as number
    const cacheKey = 2 * family + (query === 'front' ? 1 : 0)
    const cached = this.#collections.get(cacheKey, value)
    if (cached >= 0) return this.#members[cached] as readonly number[]
    const members = this.#kinds[family]?.queries[query]?.(this.valueOf(slot, value), null) as readonly Json[]
    const ids = [...new Set(members.map((element) => this.argument(element)))]
    this.#collections.set(cacheKey, value, this.#members.length)
    this.#members.push(ids)
    return ids
  }

  /** Returns the value that this one was derived from, if the deriving operation cannot affect `query`. Otherwise returns -1. */
  sameBefore(slot: number, value: number, query: Query): number {
    const origin = this.#origins[this.familyOf[slot] as number]?.[value]
    if (origin === undefined) return -1
    const [operation, before] = origin
    return this.affects(operation, query) ? -1 : before
  }

  affects(operation: number, query: Query): boolean {
    return affects(this.operationAt(operation), query, (argument) => this.argumentValue(argument))
  }

  #internerOf(slot: number): FamilyInterner {
    return this.#values[this.familyOf[slot] as number] as FamilyInterner
  }

  #setCodecOf(at: number): SetCodec | undefined {
    const { slot } = this.#slots[at] as FlatSlot
    return slot.kind === 'accumulator' ? slot.codec : undefined
  }

  #cellInternerOf(slot: number): TermInterner {
    return this.#internerOf(slot) as TermInterner
  }

  #compileOperation(slot: number, name: string, given: Json): InternedOperation['apply'] {
    if (name === patchOperation) {
      const patch = new TermPatch(this.terms, changesOf(given))
      return (value) => this.#cellInternerOf(slot).patched(value, patch)
    }
    const codec = this.#setCodecOf(slot)
    if (codec !== undefined) return (value) => this.internDecoded(slot, codec.apply(this.decoded(slot, value), name, given))
    const operation = this.#kinds[this.familyOf[slot] as number]?.operations[name]
    invariant(operation !== undefined, `a handle must use only the operations of its kind, not ${name}`)
    const interner = this.#internerOf(slot)
    return (value, where) => {
      const result = operation(interner.value(value), given)
      return interner instanceof TermInterner ? interner.idOfDerived(result, value, where) : interner.idOf(result, where)
    }
  }

  #applyUncached(slot: number, operation: number, value: number): number {
    const { family, kind, apply } = this.#operations[operation] as InternedOperation
    const name = this.nameOf(slot)
    const oldSize = this.sizeOf(slot)
    let result: number
    try {
      result = apply(value, name)
    } catch (error) {
      throw blame(error, name)
    }
    this.#resultCache.set(operation, value, result)
    cacheUsage.bytes += 32
    if (kind !== null && result >= oldSize) (this.#origins[family] as [number, number][])[result] = [operation, value]
    this.fresh = true
    return result
  }
}
