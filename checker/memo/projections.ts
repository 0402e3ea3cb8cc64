/**
 * A read set lists the projections of a state that a result depends on. A projection is a whole slot or a part of one, such as the value at
 * a path, the keys at a path, or the result of a query. Smaller parts let more states share a cached result.
 *
 * Invariants:
 * - Projection `i` is the whole slot `i`, for every slot. Projections of parts follow, and IDs never change.
 * - A projection's value is a non-negative integer, which is equal in two states exactly if they agree on that part. As an exception,
 *   `peek` also separates the terms that are `isEncoded`.
 * - Except for `equals`, that value depends only on the value ID of the projection's slot, so it can be cached per family.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { GrowingArray } from '../../core/growing-array.ts'
import { canonicalKey, type Json } from '../../core/json.ts'
import { Occurrences } from '../../core/occurrences.ts'
import { createTreeTest, type TermTest } from '../values/term-search.ts'
import { noTerm, type TermTable } from '../values/terms.ts'
import type { DraftChange } from './drafts.ts'
import { IntMatrix } from './int-matrix.ts'
import { TermPatch } from './patches.ts'

export type ReadPart =
  /**
   * A read at a path within a slot. `peek` reads a primitive, or the kind of an object and the length of an array. `keys` reads its keys,
   * and `whole` all of it.
   */
  | { readonly kind: 'peek' | 'keys' | 'whole'; readonly path: readonly string[] }
  | Query
  /** A test of a whole slot. `is` tests whether the slot has a value ID, and `keeps` whether a patch would leave it unchanged. */
  | { readonly kind: 'is'; readonly value: number }
  | { readonly kind: 'keeps'; readonly changes: readonly DraftChange[] }
  /** Whether a slot of a plain field holds a tree; see `createTreeTest`. */
  | { readonly kind: 'tree' }
  | Equality

/** Whether two paths have equal values. Unlike other parts it spans two slots, so it is always read together with its mirror image. */
export interface Equality {
  readonly kind: 'equals'
  readonly path: readonly string[]
  readonly otherSlot: number
  readonly otherPath: readonly string[]
}

export interface Query {
  readonly kind: 'query'
  readonly name: string
  readonly argument: number
}

interface Projection {
  readonly slot: number
  readonly part: ReadPart | null
  /** Maps a value ID of the slot to a key that identifies the contents of the part. */
  readonly keyOf: (id: number, state: Int32Array) => number | string
  /** Caches the projection's values. `null` if the keys are small integers that are as cheap to compute as to look up. */
  readonly table: PartTable | null
}

/** The cached values of one projection, shared by the slots of a family. */
interface PartTable {
  /**
   * The matrix that stores the projection's values, with one row per value ID of the slot. An entry is the projection's value plus 1, or 0
   * if that is not computed yet or is too large to store.
   */
  readonly sheet: IntMatrix
  readonly column: number
  /** Maps each key to the projection's value. */
  readonly idOf: Map<number | string, number>
}

/**
 * The number of columns in a matrix of projection values. The parts of a value are read in sequence, so their entries share a row of one
 * cache line.
 */
const partsPerMatrix = 64

export interface ProjectionContext {
  readonly slots: number
  readonly domainOf: (slot: number) => number
  readonly terms: TermTable
  readonly termOf: (slot: number, id: number) => number
  /** Whether `peek` must tell a term from all others of its kind, because a function can, without reading its members. */
  readonly isEncoded: (slot: number, term: number) => boolean
  /** Evaluates a query. `argument` and `value` are IDs. */
  readonly answer: (slot: number, query: string, argument: number, value: number) => Json
  /** Returns an earlier value ID of the slot for which the query has the same result, or -1 if none is recorded. */
  readonly sameBefore: (slot: number, value: number, query: Query) => number
}

export class Projections {
  /** The projections of step properties into the same values, which `clear` frees too. */
  readonly dependents: Projections[] = []
  readonly #context: ProjectionContext
  readonly #projections: Projection[] = []
  /** The hot fields of each projection, packed as triples: its slot, the index of its matrix or -1, and its column. */
  readonly #packed: GrowingArray = new GrowingArray(Int32Array)
  readonly #byKey: Map<string, number> = new Map()
  /** Interned read sets, by hash. */
  readonly #readSets: Map<number, readonly number[]> = new Map()
  readonly #seen: Occurrences = new Occurrences()
  /** The key functions and tables that projections share if they read the same part of slots in the same family. */
  readonly #shared: Map<string, Pick<Projection, 'keyOf' | 'table'>> = new Map()
  /** The matrix that receives the columns of new projections, indexed by slot family. */
  readonly #openMatrices: IntMatrix[] = []
  readonly #matrices: IntMatrix[] = []
  #isTree: TermTest | null = null

  constructor(context: ProjectionContext) {
    this.#context = context
    for (let slot = 0; slot < context.slots; slot++) this.#add({ slot, part: null, keyOf: (id) => id, table: null })
  }

  get bytes(): number {
    return this.#matrices.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  termOf(slot: number, id: number): number {
    return this.#context.termOf(slot, id)
  }

  /** Frees the cached values of projections. They are recomputed to the same numbers, so other caches remain valid. */
  clear(): void {
    for (const projections of this.dependents) projections.clear()
    for (const matrix of this.#matrices) matrix.clear()
    this.#readSets.clear()
  }

  slotOf(projection: number): number {
    return this.#packed.array[3 * projection] as number
  }

  /** Returns the distinct slots of the projections, in order of first occurrence. */
  slotsOf(projections: readonly number[]): number[] {
    const slots: number[] = []
    const seen = this.#seen
    seen.clear()
    let last = -1
    for (const projection of projections) {
      const slot = this.slotOf(projection)
      if (slot !== last && seen.add(slot) === 1) slots.push(slot)
      last = slot
    }
    return slots
  }

  /** Returns the distinct projections, in order of first occurrence. */
  distinct(projections: readonly number[]): number[] {
    const seen = this.#seen
    seen.clear()
    return projections.filter((projection) => seen.add(projection) === 1)
  }

  /** Returns a copy of a read set for long-term storage. Most results have the same read set as others, and share the copy. */
  internReadSet(projections: readonly number[]): readonly number[] {
    let hash = 0
    for (const projection of projections) hash = Math.imul(hash ^ (hash >>> 15) ^ projection, 0x9e3779b1) + 1
    // The shift keeps the key within V8's small integers.
    const known = this.#readSets.get(hash >> 2)
    if (known?.length === projections.length && known.every((projection, i) => projection === projections[i])) return known
    const copy = [...projections]
    this.#readSets.set(hash >> 2, copy)
    return copy
  }

  isWhole(projection: number): boolean {
    return projection < this.#context.slots
  }

  /** Returns a projection's slot and part. The part is `null` for a whole slot. */
  partOf(projection: number): { readonly slot: number; readonly part: ReadPart | null } {
    return this.#projections[projection] as Projection
  }

  of(slot: number, part: ReadPart): number {
    const what = Object.values(part)
      .map((value) => (typeof value === 'object' ? JSON.stringify(value) : value))
      .join(' ')
    const key = `${slot} ${what}`
    const known = this.#byKey.get(key)
    if (known !== undefined) return known
    const { keyOf, table } = getOrMake(this.#shared, `${this.#context.domainOf(slot)} ${what}`, () => ({
      keyOf: this.#createKeyFunction(slot, part),
      table: this.#createTable(slot, part),
    }))
    const projection = this.#add({ slot, part, keyOf, table })
    this.#byKey.set(key, projection)
    return projection
  }

  /** Returns the value of a projection in a state. */
  value(projection: number, state: Int32Array): number {
    const places = this.#packed.array
    const id = state[places[3 * projection] as number] as number
    const sheet = places[3 * projection + 1] as number
    const known = sheet < 0 ? 0 : (this.#matrices[sheet] as IntMatrix).get(id, places[3 * projection + 2] as number)
    if (known > 0) return known - 1
    const asked = this.#projections[projection] as Projection
    return asked.table === null ? (asked.keyOf(id, state) as number) : this.#find(asked, asked.table, id, state)
  }

  #add(projection: Projection): number {
    const { slot, table } = projection
    this.#packed.push(slot)
    this.#packed.push(table === null ? -1 : this.#matrices.lastIndexOf(table.sheet))
    this.#packed.push(table?.column ?? 0)
    return this.#projections.push(projection) - 1
  }

  /**
   * Computes a projection's value on a cache miss. Collections can be large and most operations do not affect a given query, so a query
   * first walks back through the operations that produced the value.
   */
  #find(projection: Projection, table: PartTable, value: number, state: Int32Array): number {
    const { slot, part } = projection
    if (part?.kind !== 'query') return computeProjectionValue(projection, table, value, state)
    const { sheet, column } = table
    const alike: number[] = []
    let found = -1
    for (let id = value; found < 0; ) {
      const before = this.#context.sameBefore(slot, id, part)
      if (before < 0) found = computeProjectionValue(projection, table, id, state)
      else {
        alike.push(id)
        found = sheet.get(before, column) - 1
        id = before
      }
    }
    for (const id of alike) sheet.set(id, column, found + 1)
    return found
  }

  #createTable(slot: number, { kind }: ReadPart): PartTable | null {
    if (kind === 'is' || kind === 'keeps' || kind === 'equals' || kind === 'tree') return null
    const sheet = kind === 'query' ? new IntMatrix(Int32Array, 1) : this.#matrixFor(this.#context.domainOf(slot))
    const column = sheet.addColumn()
    if (column === 0) this.#matrices.push(sheet)
    return { sheet, column, idOf: new Map() }
  }

  #matrixFor(family: number): IntMatrix {
    if (this.#openMatrices[family]?.isFull !== false) this.#openMatrices[family] = new IntMatrix(Uint8Array, partsPerMatrix)
    return this.#openMatrices[family] as IntMatrix
  }

  #createKeyFunction(slot: number, part: ReadPart): Projection['keyOf'] {
    const { answer, terms, termOf, isEncoded } = this.#context
    if (part.kind === 'query') return (id) => canonicalKey(answer(slot, part.name, part.argument, id))
    if (part.kind === 'is') return (id) => Number(id === part.value)
    if (part.kind === 'keeps') {
      const patch = new TermPatch(terms, part.changes)
      return (id) => Number(patch.keeps(termOf(slot, id)))
    }
    if (part.kind === 'tree') {
      this.#isTree ??= createTreeTest(terms)
      const isTree = this.#isTree
      return (id) => Number(isTree(termOf(slot, id)))
    }
    if (part.kind === 'equals') return this.#equality(slot, part)
    const { kind } = part
    const termAt = this.#termAt(slot, part.path)
    return (id) => {
      const term = termAt(id)
      if (kind === 'whole') return term
      if (term <= 0) return kind === 'peek' ? term : noTerm
      if (kind === 'peek' && isEncoded(slot, term)) return String(term)
      // Lists are keyed by their length, as odd numbers. Records get even numbers.
      if (terms.isList(term)) return 2 * terms.length(term) + 1
      return kind === 'peek' ? 2 : 2 * terms.names(term)
    }
  }

  #equality(slot: number, { path, otherSlot, otherPath }: Equality): Projection['keyOf'] {
    const { domainOf } = this.#context
    // Only cells have terms, but the slots of any family share their value IDs.
    if (path.length + otherPath.length === 0 && domainOf(slot) === domainOf(otherSlot))
      return (id, state) => Number(id === state[otherSlot])
    const [one, other] = [this.#termAt(slot, path), this.#termAt(otherSlot, otherPath)]
    return (id, state) => Number(one(id) === other(state[otherSlot] as number))
  }

  /** Returns a function from a value ID of a cell to the term at a path inside that value. */
  #termAt(slot: number, names: readonly string[]): (id: number) => number {
    const { terms, termOf } = this.#context
    const path = names.map((name) => terms.key(name))
    return (id) => {
      let term = termOf(slot, id)
      for (const key of path) term = terms.member(term, key)
      return term
    }
  }
}

/** Computes and caches the value of a projection for a value ID of its slot. */
function computeProjectionValue({ keyOf }: Projection, { sheet, column, idOf }: PartTable, value: number, state: Int32Array): number {
  const key = keyOf(value, state)
  const id = idOf.get(key) ?? idOf.size
  if (id === idOf.size) idOf.set(key, id)
  sheet.set(value, column, id + 1)
  return id
}
