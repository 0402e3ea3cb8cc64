/**
 * What a function can read of the state: whole slots (probe i is slot i), or parts of one: the value at a path, the keys
 * at a path, or the answer of an accumulator's query. The smaller the parts that are recorded, the more states share an
 * outcome.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { GrowingArray } from '../../core/growing-array.ts'
import { canonicalKey, type Json } from '../../core/json.ts'
import { Occurrences } from '../../core/occurrences.ts'
import type { DraftChange } from './drafts.ts'
import { Sheet } from './int-matrix.ts'
import { TermPatch } from './patches.ts'
import { noTerm, type TermTable } from './terms.ts'

export type ReadPart =
  /** A primitive, or only the kind of value where it is an object or an array. */
  | { readonly kind: 'peek' | 'keys' | 'whole'; readonly path: readonly string[] }
  | Query
  /** Whether the slot has this value, or is already as changes to parts of it would leave it. */
  | { readonly kind: 'is'; readonly value: number }
  | { readonly kind: 'keeps'; readonly changes: readonly DraftChange[] }
  | Equality

/** Whether two places have equal values. Unlike other parts it spans two slots, so it is always read together with its mirror image. */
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

interface Probe {
  readonly slot: number
  readonly part: ReadPart | null
  /** By value id of the slot, a key that is equal for equal parts only. */
  readonly keyOf: (id: number, state: Int32Array) => number | string
  /** `null` where keys are small numbers, and found as quickly as they could be looked up. */
  readonly table: PartTable | null
}

/** What a part has held. Shared by the slots of a family. */
interface PartTable {
  /** In the row of a value id of the slot, the id of the part's value plus 1; 0 where it is not known yet, or too large for the sheet. */
  readonly sheet: Sheet
  readonly column: number
  /** By key. */
  readonly idOf: Map<number | string, number>
}

/** Parts of a value are read one after the other, so their ids stand side by side: as many as the processor fetches at once. */
const partsPerSheet = 64

export interface ProbeContext {
  readonly slots: number
  readonly domainOf: (slot: number) => number
  readonly terms: TermTable
  readonly termOf: (slot: number, id: number) => number
  /** Answers a query on a slot's value, by the id of the argument. */
  readonly answer: (slot: number, query: string, argument: number, value: number) => Json
  /** An earlier value of the slot for which the answer is the same, or -1 where none is known. */
  readonly sameBefore: (slot: number, value: number, query: Query) => number
}

export class Probes {
  readonly #context: ProbeContext
  readonly #probes: Probe[] = []
  /** What is needed of each probe most of the time, close together: its slot, the number of its sheet or -1, and its column. */
  readonly #places: GrowingArray = new GrowingArray(Int32Array)
  readonly #byKey: Map<string, number> = new Map()
  /** By hash. */
  readonly #kept: Map<number, readonly number[]> = new Map()
  readonly #seen: Occurrences = new Occurrences()
  /** By family and part. */
  readonly #shared: Map<string, Pick<Probe, 'keyOf' | 'table'>> = new Map()
  /** By family, the sheet that is being filled. */
  readonly #filling: Sheet[] = []
  readonly #sheets: Sheet[] = []

  constructor(context: ProbeContext) {
    this.#context = context
    for (let slot = 0; slot < context.slots; slot++) this.#add({ slot, part: null, keyOf: (id) => id, table: null })
  }

  get bytes(): number {
    return this.#sheets.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  slotOf(probe: number): number {
    return this.#places.array[3 * probe] as number
  }

  /** The slots of some probes, in the order in which they come first. */
  slotsOf(probes: readonly number[]): number[] {
    const slots: number[] = []
    const seen = this.#seen
    seen.clear()
    let last = -1
    for (const probe of probes) {
      const slot = this.slotOf(probe)
      if (slot !== last && seen.add(slot) === 1) slots.push(slot)
      last = slot
    }
    return slots
  }

  /** Each of some probes once, in the order in which they come first. */
  distinct(probes: readonly number[]): number[] {
    const seen = this.#seen
    seen.clear()
    return probes.filter((probe) => seen.add(probe) === 1)
  }

  /** A copy to keep. Most outcomes have read the same as others, only with other values, and share one. */
  kept(probes: readonly number[]): readonly number[] {
    let hash = 0
    for (const probe of probes) hash = Math.imul(hash ^ (hash >>> 15) ^ probe, 0x9e3779b1) + 1
    // Small enough for V8 to keep it as an integer.
    const known = this.#kept.get(hash >> 2)
    if (known?.length === probes.length && known.every((probe, i) => probe === probes[i])) return known
    const copy = [...probes]
    this.#kept.set(hash >> 2, copy)
    return copy
  }

  isWhole(probe: number): boolean {
    return probe < this.#context.slots
  }

  /** What a probe reads: a whole slot, or a part of it. */
  partOf(probe: number): { readonly slot: number; readonly part: ReadPart | null } {
    return this.#probes[probe] as Probe
  }

  of(slot: number, part: ReadPart): number {
    const what = Object.values(part)
      .map((value) => (typeof value === 'object' ? JSON.stringify(value) : value))
      .join(' ')
    const key = `${slot} ${what}`
    const known = this.#byKey.get(key)
    if (known !== undefined) return known
    const { keyOf, table } = getOrMake(this.#shared, `${this.#context.domainOf(slot)} ${what}`, () => ({
      keyOf: this.#keying(slot, part),
      table: this.#table(slot, part),
    }))
    const probe = this.#add({ slot, part, keyOf, table })
    this.#byKey.set(key, probe)
    return probe
  }

  /** The value id of a probe in a state: of the whole slot, or of the part. */
  value(probe: number, state: Int32Array): number {
    const places = this.#places.array
    const id = state[places[3 * probe] as number] as number
    const sheet = places[3 * probe + 1] as number
    const known = sheet < 0 ? 0 : (this.#sheets[sheet] as Sheet).get(id, places[3 * probe + 2] as number)
    if (known > 0) return known - 1
    const asked = this.#probes[probe] as Probe
    return asked.table === null ? (asked.keyOf(id, state) as number) : this.#find(asked, asked.table, id, state)
  }

  #add(probe: Probe): number {
    const { slot, table } = probe
    this.#places.push(slot)
    this.#places.push(table === null ? -1 : this.#sheets.lastIndexOf(table.sheet))
    this.#places.push(table?.column ?? 0)
    return this.#probes.push(probe) - 1
  }

  /** Looks at a value for the first time. Collections may be large, and few of the steps that change one matter to a query. */
  #find(probe: Probe, table: PartTable, value: number, state: Int32Array): number {
    const { slot, part } = probe
    if (part?.kind !== 'query') return numbered(probe, table, value, state)
    const { sheet, column } = table
    const alike: number[] = []
    let found = -1
    for (let id = value; found < 0; ) {
      const before = this.#context.sameBefore(slot, id, part)
      if (before < 0) found = numbered(probe, table, id, state)
      else {
        alike.push(id)
        found = sheet.get(before, column) - 1
        id = before
      }
    }
    for (const id of alike) sheet.set(id, column, found + 1)
    return found
  }

  #table(slot: number, { kind }: ReadPart): PartTable | null {
    if (kind === 'is' || kind === 'keeps' || kind === 'equals') return null
    const sheet = kind === 'query' ? new Sheet(Int32Array, 1) : this.#sheetFor(this.#context.domainOf(slot))
    const column = sheet.addColumn()
    if (column === 0) this.#sheets.push(sheet)
    return { sheet, column, idOf: new Map() }
  }

  #sheetFor(family: number): Sheet {
    if (this.#filling[family]?.isFull !== false) this.#filling[family] = new Sheet(Uint8Array, partsPerSheet)
    return this.#filling[family] as Sheet
  }

  #keying(slot: number, part: ReadPart): Probe['keyOf'] {
    const { answer, terms, termOf } = this.#context
    if (part.kind === 'query') return (id) => canonicalKey(answer(slot, part.name, part.argument, id))
    if (part.kind === 'is') return (id) => Number(id === part.value)
    if (part.kind === 'keeps') {
      const patch = new TermPatch(terms, part.changes)
      return (id) => Number(patch.keeps(termOf(slot, id)))
    }
    if (part.kind === 'equals') return this.#equality(slot, part)
    const { kind } = part
    const termAt = this.#termAt(slot, part.path)
    return (id) => {
      const term = termAt(id)
      if (kind === 'whole') return term
      if (term <= 0) return kind === 'peek' ? term : noTerm
      // Lists are known by their lengths, in odd numbers.
      if (terms.isList(term)) return 2 * terms.length(term) + 1
      return kind === 'peek' ? 2 : 2 * terms.names(term)
    }
  }

  #equality(slot: number, { path, otherSlot, otherPath }: Equality): Probe['keyOf'] {
    const { domainOf } = this.#context
    // Only cells have terms, but the slots of any family share their value ids.
    if (path.length + otherPath.length === 0 && domainOf(slot) === domainOf(otherSlot))
      return (id, state) => Number(id === state[otherSlot])
    const [one, other] = [this.#termAt(slot, path), this.#termAt(otherSlot, otherPath)]
    return (id, state) => Number(one(id) === other(state[otherSlot] as number))
  }

  /** Returns a function from a value id of a cell to the term at a path inside that value. */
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

/** The id of what a part holds in a value of its slot. */
function numbered({ keyOf }: Probe, { sheet, column, idOf }: PartTable, value: number, state: Int32Array): number {
  const key = keyOf(value, state)
  const id = idOf.get(key) ?? idOf.size
  if (id === idOf.size) idOf.set(key, id)
  sheet.set(value, column, id + 1)
  return id
}
