/** Reads and writes the contents of slots in each form that a state takes: plain data, a tracked state, and a vector of value IDs. */

import type { SlotAccess } from '../../checker/index.ts'
import type { DecodedAccess, KnownSet, SuccessorSink, ValueIds } from '../../checker/internal.ts'
import { type ListedSet, setInOrder, type TlaValue } from '../values/value.ts'
import { changedSet, decodeContent, decodeSet, encodeContent, type SlotContent, type Stored, uncheckedSetOf } from './slot-codecs.ts'

/** The state object that the checker passes to model functions, keyed by the names in `Storage.slots`. */
export type Cells = Record<string, unknown>

/** A variable that is stored as a set slot. */
export interface SetLayout {
  readonly slot: number
  /** The expected elements in order, each of which has a boolean slot in the engine. `null` if they are too many to enumerate. */
  readonly range: readonly TlaValue[] | null
  /** Maps each element of `range` to its index. */
  readonly indexes: ReadonlyMap<TlaValue, number>
}

/** Reads the slots of one state. The sets that it returns may have elements of different types. */
export interface SlotReader {
  content(slot: number): SlotContent
  has(set: SetLayout, element: TlaValue): boolean
  elements(set: SetLayout): ListedSet
  /** Returns the elements outside the set's range, which must not be `null`. */
  others(set: SetLayout): ListedSet
}

/** Reads and writes the slots of one state. A step writes each slot at most once, and does not read a slot after writing it. */
export interface SlotWriter extends SlotReader {
  put(slot: number, content: SlotContent): void
  changeSet(set: SetLayout, added: readonly TlaValue[], removed: readonly TlaValue[]): void
  /**
   * Replaces all elements of a set variable.
   * @param current the present value of the set, if it is known
   */
  replaceSet(set: SetLayout, value: ListedSet, current?: ListedSet): void
}

/** The slots of a state of plain data, or of the interpreter. */
export class EncodedSlots implements SlotWriter {
  readonly #cells: Cells
  readonly #names: readonly string[]

  constructor(cells: Cells, names: readonly string[]) {
    this.#cells = cells
    this.#names = names
  }

  content(slot: number): SlotContent {
    return decodeContent(this.#cells[this.#names[slot] as string] as Stored)
  }

  has(set: SetLayout, element: TlaValue): boolean {
    return this.#handleOf(set).has(encodeContent(element))
  }

  elements(set: SetLayout): ListedSet {
    return decodeSet(this.#handleOf(set))
  }

  others(set: SetLayout): ListedSet {
    return decodeSet(this.#handleOf(set).others)
  }

  put(slot: number, content: SlotContent): void {
    this.#cells[this.#names[slot] as string] = encodeContent(content)
  }

  changeSet(set: SetLayout, added: readonly TlaValue[], removed: readonly TlaValue[]): void {
    const handle = this.#handleOf(set)
    for (const element of removed) handle.delete(encodeContent(element))
    for (const element of added) handle.add(encodeContent(element))
  }

  replaceSet(set: SetLayout, value: ListedSet): void {
    writeDifference(this, set, value)
  }

  #handleOf({ slot }: SetLayout): KnownSet<Stored> {
    return this.#cells[this.#names[slot] as string] as KnownSet<Stored>
  }
}

/** The slots as the engine has them: a set slot holds only the elements outside its range, and the others have boolean slots. */
abstract class EngineSlots implements SlotWriter {
  abstract content(slot: number): SlotContent
  abstract put(slot: number, content: SlotContent): void
  protected abstract firstElementSlot(slot: number): number
  /** Changes the set that is stored in a slot. */
  protected abstract changeSlot(slot: number, added: readonly TlaValue[], removed: readonly TlaValue[]): void

  has(set: SetLayout, element: TlaValue): boolean {
    const index = set.range === null ? undefined : set.indexes.get(element)
    return index === undefined ? this.others(set).has(element) : (this.content(this.firstElementSlot(set.slot) + index) as boolean)
  }

  elements(set: SetLayout): ListedSet {
    const { range } = set
    const others = this.others(set)
    if (range === null) return others
    const first = this.firstElementSlot(set.slot)
    const elements: TlaValue[] = []
    for (let i = 0; i < range.length; i++) if (this.content(first + i) === true) elements.push(range[i] as TlaValue)
    return others.elements.length === 0 ? setInOrder(elements) : uncheckedSetOf([...elements, ...others.elements])
  }

  others({ slot }: SetLayout): ListedSet {
    return this.content(slot) as ListedSet
  }

  changeSet(set: SetLayout, added: readonly TlaValue[], removed: readonly TlaValue[]): void {
    const present = removed.length === 0 ? removed : removed.filter((element) => this.has(set, element))
    const [addedOthers, removedOthers] = [this.#putElements(set, added, true), this.#putElements(set, present, false)]
    if (addedOthers.length + removedOthers.length > 0) this.changeSlot(set.slot, addedOthers, removedOthers)
  }

  replaceSet(set: SetLayout, value: ListedSet, current?: ListedSet): void {
    writeDifference(this, set, value, current)
  }

  /** Writes the slots of the elements that have one, and returns the other elements. */
  #putElements({ slot, range, indexes }: SetLayout, elements: readonly TlaValue[], isPresent: boolean): readonly TlaValue[] {
    if (range === null) return elements
    const others: TlaValue[] = []
    for (const element of elements) {
      const index = indexes.get(element)
      if (index === undefined) others.push(element)
      else this.put(this.firstElementSlot(slot) + index, isPresent)
    }
    return others
  }
}

/** The slots of a state whose reads the engine records. A set without a range is read and changed by element, which caches better. */
export class TrackedSlots extends EngineSlots {
  readonly #access: SlotAccess
  readonly #decoded: DecodedAccess

  constructor(access: SlotAccess, decoded: DecodedAccess) {
    super()
    this.#access = access
    this.#decoded = decoded
  }

  content(slot: number): SlotContent {
    return this.#decoded.get(slot) as SlotContent
  }

  put(slot: number, content: SlotContent): void {
    this.#decoded.set(slot, content)
  }

  override has(set: SetLayout, element: TlaValue): boolean {
    return set.range === null ? (this.#access.query(set.slot, 'has', encodeContent(element)) as boolean) : super.has(set, element)
  }

  protected firstElementSlot(slot: number): number {
    return this.#access.firstElementSlot?.(slot) as number
  }

  protected changeSlot(slot: number, added: readonly TlaValue[], removed: readonly TlaValue[]): void {
    for (const element of removed) this.#access.operate(slot, 'delete', encodeContent(element))
    for (const element of added) this.#access.operate(slot, 'add', encodeContent(element))
  }
}

const endOfSuccessor = -1

/** The slots of a vector of value IDs. Writes are buffered, because a sink may evaluate the specification again. */
export class VectorSlots extends EngineSlots {
  /** The slots that the last call of `load` changed. That call returns the number of valid entries. */
  readonly changed: Int32Array
  readonly #state: Int32Array
  readonly #values: ValueIds
  /** The decoded contents of the slots, indexed by slot and then by value ID. */
  readonly #contents: readonly (readonly unknown[])[]
  /** Pairs of slot and value ID, with `endOfSuccessor` after each successor. */
  readonly #writes: number[] = []
  #end = 0

  constructor(values: ValueIds) {
    super()
    this.#values = values
    this.#contents = values.decodedValues
    this.#state = new Int32Array(this.#contents.length).fill(-1)
    this.changed = new Int32Array(this.#contents.length)
  }

  /** Copies a vector, and returns the number of slots that differ from the previous one. `changed` then starts with those. */
  load(state: Int32Array): number {
    const own = this.#state
    let count = 0
    for (let slot = 0; slot < own.length; slot++) {
      if (own[slot] === state[slot]) continue
      own[slot] = state[slot] as number
      this.changed[count++] = slot
    }
    return count
  }

  content(slot: number): SlotContent {
    return (this.#contents[slot] as readonly SlotContent[])[this.#state[slot] as number] as SlotContent
  }

  put(slot: number, content: SlotContent): void {
    if (content === this.content(slot)) return
    this.#writes[this.#end++] = slot
    this.#writes[this.#end++] = this.#values.internDecoded(slot, content)
  }

  override replaceSet(set: SetLayout, value: ListedSet, current?: ListedSet): void {
    if (set.range === null) this.put(set.slot, value)
    else super.replaceSet(set, value, current)
  }

  discardWrites(): void {
    this.#end = 0
  }

  endSuccessor(): void {
    this.#writes[this.#end++] = endOfSuccessor
  }

  flush(sink: SuccessorSink): void {
    const writes = this.#writes
    for (let at = 0, end = this.#end; at < end; ) {
      const slot = writes[at++] as number
      if (slot === endOfSuccessor) sink.emit()
      else sink.write(slot, writes[at++] as number)
    }
  }

  protected firstElementSlot(slot: number): number {
    return this.#values.firstElementSlot(slot)
  }

  protected changeSlot(slot: number, added: readonly TlaValue[], removed: readonly TlaValue[]): void {
    this.put(slot, changedSet(this.content(slot) as ListedSet, added, removed))
  }
}

function writeDifference(slots: SlotWriter, set: SetLayout, after: ListedSet, before: ListedSet = slots.elements(set)): void {
  if (before === after) return
  const [added, removed]: [TlaValue[], TlaValue[]] = [[], []]
  // Both sets are sorted, so their common elements are in the same order.
  let at = 0
  for (const element of after.elements) {
    const found = before.elements[at] === element ? at : before.elements.indexOf(element, at)
    if (found < 0) added.push(element)
    else for (; at <= found; at++) if (at < found) removed.push(before.elements[at] as TlaValue)
  }
  for (; at < before.elements.length; at++) removed.push(before.elements[at] as TlaValue)
  slots.changeSet(set, added, removed)
}

/** Records the distinct reads of an evaluation, so that its result can be reused in any state that gives the same answers. */
export class RecordingReader implements SlotReader {
  readonly #slots: SlotReader
  /** The recorded reads, in order. Each is the number of a slot whose content was read, or a function that repeats the read. */
  readonly #questions: (number | ((slots: SlotReader) => unknown))[] = []
  readonly #answers: unknown[] = []
  readonly #contents: (SlotContent | undefined)[] = []
  /** The answers about each set, by slot, and then by element or by the symbol of the question. */
  readonly #sets: Map<TlaValue | symbol, unknown>[] = []

  constructor(slots: SlotReader) {
    this.#slots = slots
  }

  /** Repeats the reads in order, up to the first whose answer differs, and returns true if there is none. */
  matches(slots: SlotReader): boolean {
    return this.#questions.every((asked, i) => (typeof asked === 'number' ? slots.content(asked) : asked(slots)) === this.#answers[i])
  }

  content(slot: number): SlotContent {
    const known = this.#contents[slot]
    if (known !== undefined) return known
    const content = this.#slots.content(slot)
    this.#contents[slot] = content
    this.#questions.push(slot)
    this.#answers.push(content)
    return content
  }

  has(set: SetLayout, element: TlaValue): boolean {
    return this.#ask(set, element, (slots) => slots.has(set, element))
  }

  elements(set: SetLayout): ListedSet {
    return this.#ask(set, allElements, (slots) => slots.elements(set))
  }

  others(set: SetLayout): ListedSet {
    return this.#ask(set, otherElements, (slots) => slots.others(set))
  }

  #ask<T>({ slot }: SetLayout, key: TlaValue | symbol, question: (slots: SlotReader) => T): T {
    this.#sets[slot] ??= new Map()
    const known = this.#sets[slot].get(key)
    if (known !== undefined) return known as T
    const answer = question(this.#slots)
    this.#sets[slot].set(key, answer)
    this.#questions.push(question)
    this.#answers.push(answer)
    return answer
  }
}

const allElements = Symbol('elements')
const otherElements = Symbol('others')
