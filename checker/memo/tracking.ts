/**
 * Records the read set and the writes of one run of a model function. Cells are read through proxies, so only the parts that the function
 * touches are recorded. In `then`, cells are drafts whose changes become patches.
 *
 * Invariants:
 * - Everything that the function learns about the state is determined by the values of the recorded projections.
 * - Writes do not read: an assignment, a patch or an operation is valid for every state that agrees on the read set.
 * - The state vector is never modified, and proxies are valid only during their run.
 */

import { isPlainContainer } from '../../core/canonical-key.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { type Json, plain, type Reveal, revealed } from '../../core/json.ts'
import type { CellPath } from '../language/calls/arguments.ts'
import { calls, fail } from '../language/calls/call.ts'
import { probedByTools } from '../language/calls/strict-members.ts'
import { View } from '../language/calls/view.ts'
import type { DecodedAccess } from '../language/codecs.ts'
import type { SlotAccess, TermAccess } from '../language/collections.ts'
import { DecodedCells, isHiddenCell, storeOrEncode } from '../language/plain/decoded-cells.ts'
import type { FlatSlot } from '../language/state.ts'
import type { CellCodec } from '../values/cell-codec.ts'
import type { TermTable } from '../values/terms.ts'
import { AccessPath, noSlot } from './access-path.ts'
import { type DraftChange, type DraftChanges, Drafts } from './drafts.ts'
import { describeMissing, type MissingMember } from './missing-members.ts'
import type { Projections, Query } from './projections.ts'
import { type CoarseSlots, ReadSet } from './read-set.ts'
import { Reader, type ReaderReads } from './readers.ts'
import { emptyEffect, isSameEffect, patchOperation, type RecordedEffect } from './recorded-effect.ts'
import { StepIdentity, type StepPaths } from './step-identity.ts'

/** The value tables that the tracker uses. Values, arguments and operations are identified by integer IDs. */
export interface TrackedValues {
  readonly terms: TermTable
  readonly cellCodec: CellCodec
  /** Whether a term of a slot is the encoding of a value that is not JSON. */
  isEncoded(slot: number, term: number): boolean
  slotAt(slot: number): FlatSlot
  nameOf(slot: number): string
  valueOf(slot: number, id: number): Json
  intern(slot: number, value: unknown, reveal: Reveal): number
  /** Returns the value ID of a cell's term. Absent if the functions only read. */
  idOfTerm?(slot: number, term: number): number
  decoded(slot: number, id: number): unknown
  internDecoded(slot: number, value: unknown): number
  /** Returns the ID of an operation with its argument. */
  operation(slot: number, name: string, argument: Json): number
  /** Returns the value ID after an operation. */
  apply(slot: number, operation: number, value: number): number
  /** Returns the value ID after changes to parts of a cell. */
  changed(slot: number, value: number, changes: readonly DraftChange[]): number
  /** Whether an operation may change the result of a query. */
  affects(operation: number, query: Query): boolean
  argument(value: Json): number
  answer(slot: number, query: string, argument: number, value: number): Json
}

export class Tracker implements SlotAccess {
  /** Maps each field used in a `where` pattern to one of the slots that was queried with it. */
  readonly patterns: Map<string, number> = new Map()
  /** The first read of each missing member name, across all runs. */
  readonly missing: Map<string, MissingMember>
  readonly readSet: ReadSet
  readonly terms: TermAccess
  readonly #values: TrackedValues
  readonly #projections: Projections
  #state: Int32Array = new Int32Array(0)
  #writing = false
  #watching = false
  /** The values that were assigned to cells. */
  #assigned: Set<unknown> = new Set()
  /** Maps the slot of a cell to its current value, which is a draft, an assigned value or a decoded value. */
  #drafts: Map<number, unknown> = new Map()
  /** Maps the slot of a cell to the draft of its original value, even if the cell has since been assigned another value. */
  #opened: Map<number, object> = new Map()
  readonly #parts: Drafts
  /** Patch operation IDs, keyed by slot and by the key of their changes. */
  readonly #patches: Map<string, number> = new Map()
  #operations: (readonly [number, number])[] = []
  #wholeWrites: (readonly [slot: number, value: number])[] = []
  readonly #readerCallbacks: { run: number } & Omit<ReaderReads, 'run'>
  /** The readers of the current run, by slot. */
  #readers: Map<number, Reader> = new Map()
  /** Maps each argument or collection element to the reader that watches it, in a run that watches such objects. */
  #watchers: Map<object, Reader> = new Map()
  #stepIdentity: StepIdentity | null = null
  /** Whether the function tried to change an argument or an element in this run. Only a watching run detects it. */
  hasChangedConstant = false
  #decodedCells: DecodedCells | null = null

  /** @param afterOffset for a step property, the number of the first slot that belongs to the state after the step */
  constructor(
    values: TrackedValues,
    projections: Projections,
    missing: Map<string, MissingMember> = new Map(),
    afterOffset: number | null = null,
  ) {
    this.readSet = new ReadSet(projections, afterOffset)
    this.missing = missing
    this.#values = values
    this.#projections = projections
    this.terms = {
      table: values.terms,
      get: (slot) => {
        this.readSet.addSlot(slot)
        return this.termOf(slot, this.#state[slot] as number)
      },
      peek: (slot) => this.termOf(slot, this.#state[slot] as number),
      set: (slot, term) => void this.#wholeWrites.push([slot, values.idOfTerm?.(slot, term) as number]),
    }
    this.#readerCallbacks = {
      run: 0,
      look: (kind, place) => this.readSet.addPath(kind, place),
      miss: (place, name, value) => this.#miss(place, name, value),
      open: (place, value) => this.#open(place, value),
      rejectWrite: (reader) => this.#rejectWrite(reader),
    }
    this.#parts = new Drafts(
      {
        peek: (place) => this.readSet.addPath('peek', place),
        wasPeeked: ({ peek }) => this.readSet.has(peek),
        keys: (place) => this.readSet.addPath('keys', place),
        whole: (place) => this.readSet.addPath('whole', place),
        missing: (place, name, value) => this.#miss(place, name, value),
      },
      values.terms,
    )
  }

  /**
   * Starts a run.
   * @param coarse the function's slots to track as a whole. If it grows during the run, the caller must repeat the run before caching its
   * result.
   * @param watching whether arguments and elements also get proxies, to detect missing members and writes in them
   */
  begin(state: Int32Array, coarse: CoarseSlots, watching: boolean = false): void {
    this.#state = state
    this.hasChangedConstant = false
    this.#watching = watching
    this.readSet.begin(state, coarse)
    this.rollBack()
  }

  /** Discards the writes and the objects of the current run, so that the function can be called again. Its reads stay recorded. */
  rollBack(): void {
    this.#readerCallbacks.run++
    this.#writing = false
    this.#stepIdentity = null
    this.#decodedCells = null
    this.#operations = []
    if (this.#wholeWrites.length > 0) this.#wholeWrites = []
    // Allocates new tables instead of calling `clear`, after which V8 links the old table to the new one and retains the entries of all
    // runs. Most functions only read, so this is rare.
    if (this.#assigned.size > 0) this.#assigned = new Set()
    if (this.#drafts.size > 0) this.#drafts = new Map()
    if (this.#opened.size > 0) this.#opened = new Map()
    if (this.#readers.size > 0) this.#readers = new Map()
    if (this.#watchers.size > 0) this.#watchers = new Map()
    this.#parts.clear()
  }

  /** Returns the term of a cell's value. Records no read. */
  termOf(slot: number, id: number): number {
    return this.#projections.termOf(slot, id)
  }

  get isWatching(): boolean {
    return this.#watching
  }

  /** Allows writes for the rest of the run. */
  write(): void {
    this.#writing = true
  }

  /** The read set, as projection IDs in order of first read. */
  get reads(): readonly number[] {
    return this.readSet.projections
  }

  /** Returns the writes of the effect. Changes to parts of a cell that was not read whole become a patch operation. */
  finish(): RecordedEffect {
    const writes = this.#wholeWrites.filter(([slot, id]) => id !== this.#state[slot] || !this.readSet.has(slot))
    const operations = [...this.#operations]
    const altered: number[] = []
    for (const [slot, draft] of this.#drafts) {
      const name = this.#values.nameOf(slot)
      const before = this.#state[slot] as number
      const isInPlace = this.#opened.has(slot) && this.#opened.get(slot) === draft
      const changes = isInPlace
        ? storeOrEncode<DraftChanges | null>(
            () => this.#parts.changes(draft as object, name),
            () => null,
          )
        : null
      if (changes === null) {
        if (isInPlace) this.readSet.addSlot(slot)
        const id = this.#values.intern(slot, draft, this.reveal)
        if (id !== before || !this.readSet.has(slot)) writes.push([slot, id])
        continue
      }
      if (changes.all.length === 0) continue
      if (this.readSet.has(slot)) writes.push([slot, this.#values.changed(slot, before, changes.all)])
      else operations.push([slot, this.#patch(slot, changes)])
      if (changes.isEvident) altered.push(slot)
    }
    // Many results are cached, and copied arrays have no spare capacity.
    return { writes: writes.length === 0 ? emptyEffect.writes : [...writes], operations: [...operations], altered: [...altered] }
  }

  /** Whether the effect made any assignment or operation, even one that leaves the state unchanged. */
  get isTouched(): boolean {
    return (
      this.#assigned.size + this.#operations.length + this.#wholeWrites.length > 0 || this.#parts.isTouched || this.#decodedCells !== null
    )
  }

  /** Whether an object is a part of the state or was stored in it. */
  holds(value: object): boolean {
    return this.#assigned.has(value) || this.#parts.holds(value) || this.#decodedCells?.locate(value) !== undefined
  }

  /** Returns the data behind a proxy, and records a read of all of it. */
  readonly reveal: Reveal = (value) => {
    const view = View.of(value)
    if (view instanceof Reader && view.reads === this.#readerCallbacks) {
      view.requireCurrent()
      this.readSet.addPath('whole', view.place)
      return view.value
    }
    return (
      this.#parts.reveal(value) ??
      this.#decodedCells?.reveal(value, this.reveal) ??
      (view && revealed(view.snapshot(), 'value', this.reveal))
    )
  }

  /** Returns the position of an object that a read-only function got from a cell, or `undefined` for any other object. */
  readonly locate = (value: object): CellPath | undefined => {
    const view = View.of(value)
    return view instanceof Reader && view.place.slot !== noSlot ? view.place : this.#decodedCells?.locate(value)
  }

  /** Returns whether a slot has the same value before and after the step. Only step properties may call it. */
  readonly isUnchanged = (slot: number): boolean => {
    const { twinOf, areEqual } = this.readSet.step as StepPaths
    return areEqual(this.readSet.rootPathOf(slot), twinOf(this.readSet.rootPathOf(slot)))
  }

  /** Whether two effects lead to the same state from the current one. */
  isSameOutcome(one: RecordedEffect, other: RecordedEffect): boolean {
    if (isSameEffect(one, other)) return true
    const after = ({ writes, operations }: RecordedEffect, slot: number): number =>
      operations.reduce(
        (value, [at, operation]) => (at === slot ? this.#values.apply(slot, operation, value) : value),
        writes.find(([at]) => at === slot)?.[1] ?? (this.#state[slot] as number),
      )
    return [one.writes, one.operations, other.writes, other.operations].flat().every(([slot]) => {
      this.readSet.addSlot(slot)
      return after(one, slot) === after(other, slot)
    })
  }

  /** Returns the arguments to pass to the function. A watching run wraps them in proxies. */
  wrapArguments(args: readonly unknown[]): readonly unknown[] {
    return this.#watching
      ? args.map((argument) => (View.of(argument) ? argument : this.#wrapIfWatching(argument as Json, 'argument')))
      : args
  }

  readonly decoded: DecodedAccess = {
    get: (slot) => {
      this.readSet.addSlot(slot)
      return this.#values.decoded(slot, this.#state[slot] as number)
    },
    set: (slot, value) => {
      this.#requireWritable(slot, 'assigns')
      this.#wholeWrites.push([slot, this.#values.internDecoded(slot, value)])
    },
  }

  get(slot: number): unknown {
    if (this.#drafts.size > 0 && this.#drafts.has(slot)) return this.#drafts.get(slot)
    if (this.readSet.coarse.has(slot)) this.readSet.addSlot(slot)
    else this.readSet.addPath('peek', this.readSet.rootPathOf(slot))
    const known = this.#writing || this.#readers.size === 0 ? undefined : this.#readers.get(slot)
    if (known !== undefined) return known.proxy
    const value = this.#values.valueOf(slot, this.#state[slot] as number)
    if (typeof value !== 'object' || value === null) return value
    if (isHiddenCell(this.#values.slotAt(slot))) {
      this.readSet.addSlot(slot)
      return value
    }
    if (this.#values.isEncoded(slot, this.termOf(slot, this.#state[slot] as number))) return this.#decode(slot, value)
    if (calls.current?.isCloning) return this.#decode(slot, this.#values.cellCodec.encode(structuredClone(value), 'value'))
    return this.#writing ? this.#draft(slot, value) : this.#reader(slot, value)
  }

  set(slot: number, value: unknown): void {
    this.#requireWritable(slot, 'assigns')
    this.#assigned.add(value)
    const constant = this.#constantOf(value)
    this.#drafts.set(slot, constant === undefined ? value : this.#parts.adopt(constant))
  }

  operate(slot: number, operation: string, argument: unknown): void {
    this.#requireWritable(slot, `calls ${operation} on`)
    const given = plain(argument, `${this.#values.nameOf(slot)}.${operation}(...)`, this.reveal)
    this.#operations.push([slot, this.#values.operation(slot, operation, given)])
  }

  query(slot: number, query: string, argument: unknown): Json {
    const asked = plain(argument, `${this.#values.nameOf(slot)}.${query}(...)`, this.reveal)
    if (query === 'where') for (const name of Object.keys(asked as object)) this.patterns.set(name, slot)
    const given = this.#values.argument(asked)
    const before = this.#state[slot] as number
    const part: Query = { kind: 'query', name: query, argument: given }
    if (
      !this.readSet.coarse.has(slot) &&
      !this.#operations.some(([at, operation]) => at === slot && this.#values.affects(operation, part))
    ) {
      this.readSet.addQuery(slot, part)
      return this.#answer(slot, query, given, before)
    }
    this.readSet.addSlot(slot)
    let value = before
    for (const [at, operation] of this.#operations) if (at === slot) value = this.#values.apply(slot, operation, value)
    return this.#answer(slot, query, given, value)
  }

  #answer(slot: number, query: string, argument: number, value: number): Json {
    return this.#wrapIfWatching(this.#values.answer(slot, query, argument, value), this.#values.nameOf(slot))
  }

  #decode(slot: number, data: Json): unknown {
    this.readSet.addSlot(slot)
    const before = slot - (this.readSet.step?.offset ?? Number.POSITIVE_INFINITY)
    if (before >= 0 && this.isUnchanged(before)) return this.get(before)
    this.#decodedCells ??= new DecodedCells(this.#values.cellCodec)
    const value = this.#decodedCells.decode(slot, this.#values.nameOf(slot), data, this.#writing)
    this.#drafts.set(slot, value)
    return value
  }

  /**
   * Returns the data behind a frozen value, or `undefined` for any other. A cell that is assigned one gets a copy, which the effect may
   * change.
   */
  #constantOf(value: unknown): object | undefined {
    if (typeof value !== 'object' || value === null) return undefined
    const view = View.of(value)
    if (view === undefined) return Object.isFrozen(value) && isPlainContainer(value) ? value : undefined
    return view instanceof Reader && view.place.slot === noSlot ? view.value : undefined
  }

  #open(place: AccessPath, value: object): Reader {
    if (place.slot === noSlot) return getOrMake(this.#watchers, value, () => new Reader(this.#readerCallbacks, place, value))
    if (this.readSet.step === null) return new Reader(this.#readerCallbacks, place, value)
    this.#stepIdentity ??= new StepIdentity(this.readSet.step)
    return this.#stepIdentity.open(place, () => new Reader(this.#readerCallbacks, place, value))
  }

  #wrapIfWatching(value: Json, name: string): Json {
    return this.#watching && typeof value === 'object' && value !== null
      ? (this.#open(new AccessPath(noSlot, [name]), value).proxy as Json)
      : value
  }

  #miss({ slot, path }: AccessPath, name: string, value: object): void {
    if (this.missing.has(name) || probedByTools.includes(name)) return
    this.missing.set(name, describeMissing([...(slot === noSlot ? [] : [this.#values.nameOf(slot)]), ...path], name, value))
  }

  #draft(slot: number, value: object): object {
    const draft = this.#parts.open(this.readSet.rootPathOf(slot), value)
    this.#opened.set(slot, draft)
    this.#drafts.set(slot, draft)
    return draft
  }

  #reader(slot: number, value: object): unknown {
    const reader = this.#open(this.readSet.rootPathOf(slot), value)
    this.#readers.set(slot, reader)
    return reader.proxy
  }

  /** Returns the operation ID of a patch. Most patches recur, and are found by their key. */
  #patch(slot: number, { all, key }: DraftChanges): number {
    return getOrMake(this.#patches, `${slot} ${key}`, () => this.#values.operation(slot, patchOperation, all))
  }

  #requireWritable(slot: number, what: string): void {
    if (this.#writing) return
    fail('bad-operation', `${what} ${this.#values.nameOf(slot)}; only \`then\` may change the state`)
  }

  #rejectWrite({ place: { slot }, value }: Reader): never {
    this.hasChangedConstant ||= slot === noSlot && Object.isFrozen(value)
    if (slot === noSlot)
      fail('bad-operation', 'changes an argument or an element of a collection in place; change a copy, as in { ...x, field: value }')
    return fail('bad-operation', `changes ${this.#values.nameOf(slot)} in place; only \`then\` may change the state`)
  }
}
