/**
 * Runs a model function on ordinary objects, without tracking the parts that it reads.
 *
 * - An effect gets new copies of the cells that it reads. Each is compared with its term afterwards, and only changed nodes are hashed.
 * - Other functions share one copy of a cell for as long as they run on the same state. The copy is checked for writes after each call.
 * - This class reports no errors. It gives up instead, and the engine repeats the call with the tracker, which names the line.
 */

import { isPlainContainer } from '../../core/canonical-key.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { type Json, plain, type Reveal, revealed } from '../../core/json.ts'
import { PairMap } from '../../core/pair-map.ts'
import { ReusedList } from '../../core/reused-list.ts'
import type { CellPath } from '../language/calls/arguments.ts'
import { calls, rethrow, verifyAfterCall } from '../language/calls/call.ts'
import { View } from '../language/calls/view.ts'
import { type SlotAccess, shiftAccess, type TermAccess } from '../language/collections.ts'
import type { StateObject, StateShape } from '../language/state.ts'
import { noTerm, setMember, type TermTable } from '../values/terms.ts'
import { ReadOnlyCopy } from './read-only-copy.ts'
import { emptyEffect, type RecordedEffect } from './recorded-effect.ts'
import type { DirectAccess } from './state-access.ts'
import { StepCopier } from './step-copier.ts'
import { TermCopier } from './term-copier.ts'
import type { TrackedValues, Tracker } from './tracking.ts'

/**
 * Creates the direct access to the same values as `tracker`.
 * @param afterOffset for a step property, the number of the first slot that belongs to the state after the step
 */
export function createDirectAccess(values: TrackedValues, tracker: Tracker, afterOffset: number | null = null): DirectAccess {
  return new PlainAccess(values, tracker, afterOffset)
}

const needsTracker = new Error('the checker is restarting this function with access tracking; do not catch this error')

function giveUp(): never {
  return rethrow(needsTracker)
}

type SentObject = readonly [argument: unknown, term: number]

class PlainAccess implements DirectAccess {
  readonly isWatching: boolean = false
  readonly terms: TermAccess
  readonly #values: TrackedValues
  readonly #tracker: Tracker
  readonly #terms: TermTable
  readonly #copier: TermCopier
  readonly #stepCopier: StepCopier
  readonly #afterOffset: number | null
  #state: Int32Array = new Int32Array(0)
  #writing = false

  /** Counts runs. A cell has been read if its entry in `#readIn` is the current count. */
  #run = 0
  readonly #readIn: number[] = []
  /** Counts attempts, of which a run has several if it is rolled back. An entry of `#cells` is valid if `#cellIn` has the current count. */
  #attempt = 0
  readonly #cellIn: number[] = []
  readonly #cells: unknown[] = []

  /** The cells that the effect has assigned, or has received a copy of. */
  readonly #written: ReusedList<number> = new ReusedList()
  readonly #termWrites: ReusedList<readonly [slot: number, value: number]> = new ReusedList()
  #hasAssigned = false
  /** The objects in the effect's copies, and the same as a set that is filled on demand. */
  #parts: object[] = []
  #partSet: Set<object> | null = null
  readonly #operations: ReusedList<readonly [number, number]> = new ReusedList()
  /** The objects that were passed to operations, with their terms at that time. */
  readonly #sent: ReusedList<SentObject> = new ReusedList()
  /** Caches operation IDs. Each operation name has a map from a slot and an argument term to the ID. */
  readonly #operationIds: Map<string, PairMap> = new Map()
  /** Maps the term of a query's argument to its argument ID. */
  readonly #argumentIds: Map<number, number> = new Map()
  /**
   * Caches the primitive answers of queries, because a monitor's query may run a whole consistency check. Each query name has a map from a
   * slot and a value ID to the term of the answer.
   */
  readonly #answers: Map<string, PairMap> = new Map()

  /**
   * The read-only copies of the cells of `#sharedState`, indexed by slot. A copy is valid only while its entry in `#sharedIn` equals
   * `#generation`.
   */
  readonly #shared: (ReadOnlyCopy | null)[] = []
  readonly #sharedIn: number[] = []
  #sharedState: Int32Array = new Int32Array(0)
  #generation = 0
  /** The read-only copies that this attempt has received. */
  readonly #lent: ReusedList<ReadOnlyCopy> = new ReusedList()
  /** Whether the shared copies were intact after their last use. A function that throws leaves this unknown. */
  #isVerified = true
  /** The layout of the state that a step property reads, or `null` if the property is about one cell. */
  #stepShape: StateShape | null = null
  readonly #after: SlotAccess

  constructor(values: TrackedValues, tracker: Tracker, afterOffset: number | null) {
    this.#values = values
    this.#tracker = tracker
    this.#terms = values.terms
    this.#copier = new TermCopier(values.terms)
    this.#stepCopier = new StepCopier(values.terms, this.#copier)
    this.#afterOffset = afterOffset
    this.terms = {
      table: values.terms,
      get: (slot) => this.#readTerm(slot),
      set: (slot, term) => this.#termWrites.push([slot, values.idOfTerm?.(slot, term) ?? giveUp()]),
    }
    this.#after = shiftAccess(this, afterOffset ?? 0)
  }

  begin(state: Int32Array): void {
    while (this.#cells.length < state.length) {
      for (const counts of [this.#readIn, this.#cellIn, this.#sharedIn]) counts.push(-1)
      this.#cells.push(null)
      this.#shared.push(null)
    }
    this.#state = state
    this.#run++
    this.rollBack()
  }

  rollBack(): void {
    this.#attempt++
    this.#lent.length = 0
    if (!this.#writing) return
    this.#writing = false
    this.#hasAssigned = false
    this.#written.length = 0
    this.#termWrites.length = 0
    this.#operations.length = 0
    this.#sent.length = 0
    this.#parts = []
    this.#partSet = null
  }

  write(): void {
    this.#writing = true
  }

  stateOf(shape: StateShape): StateObject {
    return shape.build(this)
  }

  statesOfStep(shape: StateShape): readonly [StateObject, StateObject] {
    this.#stepShape = shape
    return shape.buildStep(this, this.#after, this.#isUnchanged)
  }

  wrapArguments(args: readonly unknown[]): readonly unknown[] {
    return args
  }

  get(slot: number): unknown {
    if (this.#cellIn[slot] === this.#attempt) return this.#cells[slot]
    const term = this.#readTerm(slot)
    if (term < 0) return this.#terms.primitives[~term]
    if (this.#values.isEncoded(slot, term)) giveUp()
    if (this.#writing) {
      this.#copier.created = this.#parts
      this.#written.push(slot)
      return this.#keep(slot, this.#copier.copy(term))
    }
    const offset = this.#afterOffset
    if (offset === null || slot < offset) return this.#keep(slot, this.#lend(this.#sharedCopy(slot, term)))
    if (this.#isUnchanged(slot - offset)) return this.#keep(slot, this.get(slot - offset))
    this.#copyChangedCells(offset)
    return this.#cells[slot]
  }

  set(slot: number, value: unknown): void {
    if (!this.#writing) giveUp()
    this.#hasAssigned = true
    if (this.#cellIn[slot] !== this.#attempt) this.#written.push(slot)
    const isConstant = typeof value === 'object' && value !== null && Object.isFrozen(value) && !this.#isPart(value) && !View.of(value)
    this.#keep(slot, isConstant ? this.#adopt(value) : value)
  }

  operate(slot: number, operation: string, argument: unknown): void {
    if (!this.#writing) giveUp()
    const frozen = this.#terms.ofFrozen(argument)
    const term = frozen || this.#encode(argument, noTerm)
    const key = term < 0 ? -2 * term - 1 : 2 * term
    const known = getOrMake(this.#operationIds, operation, createPairMap)
    let id = known.get(slot, key)
    if (id < 0) {
      id = this.#values.operation(slot, operation, plain(argument, 'value', this.reveal))
      known.set(slot, key, id)
    }
    if (term > 0 && frozen === noTerm) this.#sent.push([argument, term])
    this.#operations.push([slot, id])
  }

  query(slot: number, query: string, argument: unknown): Json {
    const term = this.#encode(argument, noTerm)
    let id = this.#argumentIds.get(term)
    if (id === undefined) {
      id = this.#values.argument(plain(argument, 'value', this.reveal))
      this.#argumentIds.set(term, id)
    }
    if (query === 'where') for (const name in argument as object) this.#tracker.patterns.set(name, slot)
    let value = this.#state[slot] as number
    for (let i = 0; i < this.#operations.length; i++) {
      const operation = this.#operations.items[i] as readonly [number, number]
      if (operation[0] === slot) value = this.#values.apply(slot, operation[1], value)
    }
    if (argument !== null || query === 'size') return this.#values.answer(slot, query, id, value)
    const answers = getOrMake(this.#answers, query, createPairMap)
    const known = answers.get(slot, value)
    if (known !== PairMap.absent) return this.#terms.primitives[~known] as Json
    const answer = this.#values.answer(slot, query, id, value)
    const answerTerm = typeof answer === 'object' ? noTerm : this.#terms.ofSimilar(answer, noTerm)
    if (answerTerm !== noTerm) answers.set(slot, value, answerTerm)
    return answer
  }

  finish(): RecordedEffect {
    if (!this.#writing) return emptyEffect
    // The tracker freezes a message when it is sent, so a later change is an error.
    for (let i = 0; i < this.#sent.length; i++) {
      const sent = this.#sent.items[i] as SentObject
      if (this.#encode(sent[0], sent[1]) !== sent[1]) giveUp()
    }
    const writes = this.#termWrites.toArray()
    for (let i = 0; i < this.#written.length; i++) {
      const slot = this.#written.items[i] as number
      const id = this.#state[slot] as number
      const before = this.#tracker.termOf(slot, id)
      const after = this.#encode(this.#cells[slot], before)
      if (after !== before) writes.push([slot, this.#values.idOfTerm?.(slot, after) ?? giveUp()])
      else if (this.#readIn[slot] !== this.#run) writes.push([slot, id])
    }
    const operations = this.#operations.length === 0 ? emptyEffect.operations : this.#operations.toArray()
    return { writes, operations, altered: emptyEffect.altered }
  }

  /**
   * Whether the effect has assigned a cell or applied an operation. Changes in place are missed, which can only cause an error, after which
   * the tracker repeats the call.
   */
  get isTouched(): boolean {
    return this.#hasAssigned || this.#operations.length > 0
  }

  holds(value: object): boolean {
    return this.#written.toArray().some((slot) => this.#cells[slot] === value) || this.#isPart(value)
  }

  /** Replaces a part of a cell by frozen data, so that the caller does not freeze or retain the part itself. */
  readonly reveal: Reveal = (value) => {
    if (this.#writing ? this.#isPart(value) : this.locate(value) !== undefined) return this.#terms.value(this.#encode(value, noTerm))
    const view = View.of(value)
    return view && revealed(view.snapshot(), 'value', this.reveal)
  }

  readonly locate = (value: object): CellPath | undefined => {
    for (let i = 0; i < this.#lent.length; i++) {
      const place = (this.#lent.items[i] as ReadOnlyCopy).locate(value)
      if (place !== undefined) return place
    }
    return undefined
  }

  readonly #verify = (): void => {
    for (let i = 0; i < this.#lent.length; i++) if (!(this.#lent.items[i] as ReadOnlyCopy).isIntact) giveUp()
    this.#isVerified = true
  }

  readonly #isUnchanged = (slot: number): boolean => this.#state[slot] === this.#state[slot + (this.#afterOffset as number)]

  #readTerm(slot: number): number {
    this.#readIn[slot] = this.#run
    return this.#tracker.termOf(slot, this.#state[slot] as number)
  }

  #keep(slot: number, value: unknown): unknown {
    this.#cellIn[slot] = this.#attempt
    this.#cells[slot] = value
    return value
  }

  #encode(value: unknown, similar: number): number {
    const term = this.#terms.ofSimilar(value, similar)
    return term === noTerm ? giveUp() : term
  }

  #isPart(value: object): boolean {
    this.#partSet ??= new Set()
    for (let i = this.#partSet.size; i < this.#parts.length; i++) this.#partSet.add(this.#parts[i] as object)
    return this.#partSet.has(value)
  }

  /** Returns a copy of a frozen value, which the effect may change. */
  #adopt(value: unknown): unknown {
    if (typeof value !== 'object' || value === null || !isPlainContainer(value)) return value
    const copy = (Array.isArray(value) ? [...value] : { ...value }) as Record<string, unknown>
    for (const name of Object.keys(copy)) if (typeof copy[name] === 'object') setMember(copy, name, this.#adopt(copy[name]))
    this.#parts.push(copy)
    return copy
  }

  #sharedCopy(slot: number, term: number): ReadOnlyCopy {
    if (this.#lent.length === 0) this.#dropOutdatedCopies()
    if (this.#sharedIn[slot] !== this.#generation) {
      const created: object[] = []
      this.#copier.created = created
      this.#shared[slot] = new ReadOnlyCopy(slot, this.#copier.copy(term), created)
      this.#sharedIn[slot] = this.#generation
    }
    return this.#shared[slot] as ReadOnlyCopy
  }

  /**
   * Invalidates the shared read-only copies if the state has changed, or if they were not verified. Another state gets other objects even
   * for equal cells, so a cache in the model that is keyed by one never answers for another state.
   */
  #dropOutdatedCopies(): void {
    const state = this.#state
    const length = this.#afterOffset ?? state.length
    if (this.#sharedState.length !== length) this.#sharedState = new Int32Array(length).fill(-1)
    const shared = this.#sharedState
    let slot = 0
    while (slot < length && shared[slot] === state[slot]) slot++
    if (slot < length || !this.#isVerified) this.#generation++
    for (; slot < length; slot++) shared[slot] = state[slot] as number
  }

  #lend(copy: ReadOnlyCopy): object {
    if (calls.current === null) giveUp()
    if (this.#lent.length === 0) verifyAfterCall(this.#verify)
    this.#isVerified = false
    this.#lent.push(copy)
    return copy.value
  }

  /** Decodes all cells that a step changes, because an object may have moved from one to another. */
  #copyChangedCells(offset: number): void {
    const state = this.#state
    const changed: number[] = []
    this.#stepCopier.begin()
    for (let slot = 0; slot < offset; slot++) {
      if (state[slot] === state[slot + offset] || this.#stepShape?.slots[slot]?.slot.kind === 'accumulator') continue
      if (this.#values.isEncoded(slot, this.#readTerm(slot + offset))) giveUp()
      changed.push(slot)
      this.#stepCopier.displace(this.get(slot), this.#readTerm(slot), this.#readTerm(slot + offset))
    }
    for (const slot of changed) {
      const before = this.get(slot)
      const created: object[] = []
      this.#copier.created = created
      const after = this.#stepCopier.copy(before, this.#readTerm(slot), this.#readTerm(slot + offset))
      this.#keep(slot + offset, after)
      if (created.length === 0) continue
      if (this.#lent.length === 0) this.#dropOutdatedCopies()
      this.#lend(new ReadOnlyCopy(slot + offset, after as object, created))
    }
  }
}

function createPairMap(): PairMap {
  return new PairMap()
}
