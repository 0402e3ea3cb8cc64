/**
 * Stores a plain field that starts as a short array, typically with one element per process, in one slot per element. A step then depends
 * only on the elements that it uses, as with a family of cells.
 *
 * Invariant: a value is split exactly if it is an ordinary array of the initial length that holds no shared object. The field's own slot then
 * holds `splitMarker`. Otherwise it holds the whole value, and the slots of the elements hold `null`.
 *
 * A term is the integer ID of an interned value; see `TermTable`. An anchor marks the first occurrence of a shared object, and later
 * occurrences are references to it.
 */
import { extended } from '../../core/growing-array.ts'
import { type Json, sameJson } from '../../core/json.ts'
import { containsTag, tags } from '../../core/value-tags.ts'
import { type SlotAccess, shiftAccess, type TermAccess } from '../language/collections.ts'
import type { FlatSlot } from '../language/state.ts'
import { noTerm, type TermKey, type TermTable } from '../values/terms.ts'
import type { ExpandedShape } from './elements.ts'

const splitMarker: Json = { '~split': true }
const sharingTags: readonly string[] = [tags.anchor, tags.reference]
const lengthMax = 16

/** The slots that hold the elements of each split array, indexed by the slot of the array's field. */
type ElementSlots = readonly (readonly number[] | undefined)[]

export function splitArrays(shape: ExpandedShape): ExpandedShape {
  const slots: FlatSlot[] = [...shape.slots]
  const arrays: ElementSlots = shape.slots.map((flat, at) => {
    const { slot, name } = flat
    if (slot.kind !== 'cell' || !slot.isPlain || slot.alternatives.length !== 1) return undefined
    const initial = slot.alternatives[0] as Json
    if (!Array.isArray(initial) || initial.length < 2 || initial.length > lengthMax || hasSharing(initial)) return undefined
    slots[at] = { ...flat, slot: { ...slot, alternatives: [splitMarker] } }
    return initial.map(
      (value, index) => slots.push({ ...flat, name: `${name}[${index}]`, index, slot: { ...slot, alternatives: [value] } }) - 1,
    )
  })
  if (slots.length === shape.slots.length) return shape

  return {
    ...adaptTerms(shape, (access) => new SplitTerms(access, arrays)),
    slots,
    gather: (slot, valueOf) =>
      arrays[slot] && sameJson(valueOf(slot), splitMarker) ? arrays[slot].map(valueOf) : shape.gather(slot, valueOf),
    scatter: (values) => {
      const all = [...shape.scatter(values)]
      for (const [slot, elements] of arrays.entries()) {
        const value = all[slot] as Json
        const isSplit = Array.isArray(value) && value.length === elements?.length && !hasSharing(value)
        for (const [index, element] of elements?.entries() ?? []) all[element] = isSplit ? value[index] : null
        if (isSplit) all[slot] = splitMarker
      }
      return all
    },
  }
}

/** Returns a shape whose state objects reach the terms of plain fields through `adapt`. */
export function adaptTerms(shape: ExpandedShape, adapt: (access: TermAccess) => TermAccess): ExpandedShape {
  const accesses = new WeakMap<SlotAccess, SlotAccess>()
  const join = (access: SlotAccess): SlotAccess => accesses.get(access) ?? createAccess(access)
  const createAccess = (access: SlotAccess): SlotAccess => {
    const joined: SlotAccess = { ...shiftAccess(access, 0), terms: adapt(access.terms as TermAccess) }
    accesses.set(access, joined)
    return joined
  }
  return {
    ...shape,
    joinTerms: adapt,
    build: (access) => shape.build(join(access)),
    buildStep: (before, after, isUnchanged) => shape.buildStep(join(before), join(after), isUnchanged),
  }
}

function hasSharing(value: Json): boolean {
  return containsTag(value, sharingTags)
}

class SplitTerms implements TermAccess {
  readonly table: TermTable
  readonly #access: TermAccess
  readonly #arrays: ElementSlots
  readonly #marker: number
  readonly #null: number
  readonly #sharingKeys: readonly TermKey[]
  /** Caches `#hasSharing`, indexed by term: 1 if the term contains an anchor or a reference, -1 if not, and 0 if not yet computed. */
  #sharing: Int8Array = new Int8Array(0)

  constructor(access: TermAccess, arrays: ElementSlots) {
    this.table = access.table
    this.#access = access
    this.#arrays = arrays
    this.#marker = access.table.of(splitMarker)
    this.#null = access.table.of(null)
    this.#sharingKeys = sharingTags.map((tag) => access.table.key(tag))
  }

  get(slot: number): number {
    const term = this.#access.get(slot)
    return term === this.#marker ? this.#join(slot, this.#access.get) : term
  }

  openArray(slot: number): number {
    const { peek } = this.#access
    return peek !== undefined && this.#access.get(slot) === this.#marker ? this.#join(slot, peek) : noTerm
  }

  readElement(slot: number, index: number): void {
    const element = this.#arrays[slot]?.[index]
    if (element !== undefined) this.#access.get(element)
  }

  set(slot: number, term: number): void {
    const elements = this.#arrays[slot]
    if (elements === undefined) {
      this.#access.set(slot, term)
      return
    }
    const { table } = this
    const isSplit = table.isList(term) && table.length(term) === elements.length && !this.#hasSharing(term)
    // The whole value depends on the elements that the effect has not used, too.
    if (!isSplit) this.get(slot)
    this.#update(slot, isSplit ? this.#marker : term)
    for (let i = 0; i < elements.length; i++)
      this.#update(elements[i] as number, isSplit ? (table.words[term + 1 + i] as number) : this.#null)
  }

  #update(slot: number, term: number): void {
    const access = this.#access
    if (access.peek?.(slot) !== term && access.get(slot) !== term) access.set(slot, term)
  }

  /** Returns whether the term of a list or record contains an anchor or a reference. */
  #hasSharing(term: number): boolean {
    if (term >= this.#sharing.length) this.#sharing = extended(this.#sharing, 2 * term)
    if (this.#sharing[term] !== 0) return this.#sharing[term] === 1
    const { table } = this
    let isFound = this.#sharingKeys.findIndex((key) => table.member(term, key) !== noTerm) >= 0
    for (let i = 1; i <= table.length(term) && !isFound; i++) {
      const member = table.words[term + i] as number
      isFound = member > 0 && this.#hasSharing(member)
    }
    this.#sharing[term] = isFound ? 1 : -1
    return isFound
  }

  #join(slot: number, termOf: (slot: number) => number): number {
    const { stack } = this.table
    const from = stack.length
    for (const element of this.#arrays[slot] as readonly number[]) stack.push(termOf(element))
    return this.table.internTop(from, 1)
  }
}
