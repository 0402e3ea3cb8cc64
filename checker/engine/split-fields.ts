/**
 * Stores a plain field that starts as a short array or record, typically with one member per process, in one slot per member. A step then
 * depends only on the members that it uses, as with a family of cells.
 *
 * Invariant: a value is split exactly if it holds no shared object, and its encoding is a list of the initial length or a record with the
 * initial names. The field's own slot then holds `splitMarker`. Otherwise it holds the whole value, and the slots of the members hold `null`.
 * Another class, integrity or order of keys adds a tag to the names, so such a value is not split.
 *
 * Checkpoints store slots, so the choice of the fields that are split must not change.
 */
import { type Json, sameJson } from '../../core/json.ts'
import { containsTag, unescapeKey } from '../../core/value-tags.ts'
import { type SlotAccess, shiftAccess, type TermAccess } from '../language/collections.ts'
import type { FlatSlot } from '../language/state.ts'
import { createSharingTest, sharingTags, type TermTest } from '../values/term-search.ts'
import { noTerm, type TermTable } from '../values/terms.ts'
import type { ExpandedShape, SplitField } from './elements.ts'

const splitMarker: Json = { '~split': true }
const membersMax = 16

type Members = Readonly<Record<string, Json>>

/** Splits the plain fields that start as short arrays and, if `includesRecords` is set, those that start as short tables. */
export function splitFields(shape: ExpandedShape, includesRecords: boolean): ExpandedShape {
  const slots: FlatSlot[] = [...shape.slots]
  const splits = shape.slots.map((flat, at): SplitField | undefined => {
    const { slot } = flat
    if (slot.kind !== 'cell' || !slot.isPlain || slot.alternatives.length !== 1) return undefined
    const initial = slot.alternatives[0] as Members
    const isArray = Array.isArray(initial)
    const keys = listSeparableKeys(initial)
    if (keys.length < 2 || keys.length > membersMax || !(isArray || (includesRecords && isTable(initial)))) return undefined
    slots[at] = { ...flat, slot: { ...slot, alternatives: [splitMarker] } }
    const firstSlot = slots.length
    for (const [index, key] of keys.entries()) {
      const name = isArray ? `${flat.name}[${key}]` : `${flat.name}.${key}`
      slots.push({ ...flat, name, index, slot: { ...slot, alternatives: [initial[key]] } })
    }
    return { isArray, keys, firstSlot }
  })
  if (slots.length === shape.slots.length) return { ...shape, splits }

  return {
    ...adaptTerms(shape, (access) => new SplitTerms(access, splits)),
    slots,
    splits,
    gather: (slot, valueOf) => {
      const split = splits[slot]
      if (split === undefined || !sameJson(valueOf(slot), splitMarker)) return shape.gather(slot, valueOf)
      const entries = split.keys.map((key, i): [string, Json] => [key, valueOf(split.firstSlot + i)])
      return split.isArray ? entries.map(([, member]) => member) : Object.fromEntries(entries)
    },
    scatter: (values) => {
      const all = [...shape.scatter(values)]
      for (const [slot, split] of splits.entries()) {
        if (split === undefined) continue
        const value = all[slot] as Json
        const isSplit = Array.isArray(value) === split.isArray && sameJson(listSeparableKeys(value), split.keys)
        for (const [i, key] of split.keys.entries()) all[split.firstSlot + i] = isSplit ? ((value as Members)[key] as Json) : null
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

/** Lists the keys of an encoded value in the order of its term. Returns none for a primitive, or if the value holds a shared object. */
function listSeparableKeys(value: Json): string[] {
  if (typeof value !== 'object' || value === null || containsTag(value, sharingTags)) return []
  return Array.isArray(value) ? Object.keys(value) : Object.keys(value).sort()
}

/**
 * Whether an encoded record has no tags, and members of one type. Members of mixed types usually describe one process and are used together,
 * so splitting them would only widen the state.
 */
function isTable(record: Members): boolean {
  const types = new Set(Object.values(record).map((member) => typeof member))
  return types.size === 1 && Object.keys(record).every((name) => unescapeKey(name) === name)
}

class SplitTerms implements TermAccess {
  readonly table: TermTable
  readonly #access: TermAccess
  readonly #splits: readonly (SplitField | undefined)[]
  /** The terms of the keys of each split record, indexed by slot. */
  readonly #names: readonly (readonly number[] | undefined)[]
  readonly #marker: number
  readonly #null: number
  readonly #hasSharing: TermTest

  constructor(access: TermAccess, splits: readonly (SplitField | undefined)[]) {
    const { table } = access
    this.table = table
    this.#access = access
    this.#splits = splits
    this.#names = splits.map((split) => (split?.isArray === false ? split.keys.map((key) => table.ofPrimitive(key)) : undefined))
    this.#marker = table.of(splitMarker)
    this.#null = table.of(null)
    this.#hasSharing = createSharingTest(table)
  }

  get(slot: number): number {
    const term = this.#access.get(slot)
    return term === this.#marker ? this.#join(slot, this.#access.get) : term
  }

  openSplit(slot: number): number {
    const { peek } = this.#access
    return peek !== undefined && this.#access.get(slot) === this.#marker ? this.#join(slot, peek) : noTerm
  }

  readMember(slot: number, key: string): void {
    const { keys, firstSlot } = this.#splits[slot] as SplitField
    const index = keys.indexOf(key)
    if (index >= 0) this.#access.get(firstSlot + index)
  }

  set(slot: number, term: number): void {
    const split = this.#splits[slot]
    if (split === undefined) {
      this.#access.set(slot, term)
      return
    }
    const isSplit = this.#hasInitialKeys(slot, term) && !this.#hasSharing(term)
    // The whole value depends on the members that the effect has not used, too.
    if (!isSplit) this.get(slot)
    this.#update(slot, isSplit ? this.#marker : term)
    const stride = split.isArray ? 1 : 2
    for (let i = 0; i < split.keys.length; i++)
      this.#update(split.firstSlot + i, isSplit ? (this.table.words[term + stride * (i + 1)] as number) : this.#null)
  }

  #update(slot: number, term: number): void {
    const access = this.#access
    if (access.peek?.(slot) !== term && access.get(slot) !== term) access.set(slot, term)
  }

  #hasInitialKeys(slot: number, term: number): boolean {
    const { table } = this
    const names = this.#names[slot]
    if (names === undefined) return table.isList(term) && table.length(term) === this.#splits[slot]?.keys.length
    if (term < 0 || table.isList(term) || table.length(term) !== 2 * names.length) return false
    return names.findIndex((name, i) => name !== table.words[term + 1 + 2 * i]) < 0
  }

  #join(slot: number, termOf: (slot: number) => number): number {
    const { keys, firstSlot } = this.#splits[slot] as SplitField
    const names = this.#names[slot]
    const { stack } = this.table
    const from = stack.length
    for (let i = 0; i < keys.length; i++) {
      if (names !== undefined) stack.push(names[i] as number)
      stack.push(termOf(firstSlot + i))
    }
    return this.table.internTop(from, names === undefined ? 1 : 0)
  }
}
