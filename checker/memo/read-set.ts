/**
 * The read set of one run of a model function.
 *
 * Invariant: projections are recorded once, in order of first read. Once a slot is read whole, no parts of it are added.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { Occurrences } from '../../core/occurrences.ts'
import { AccessPath, noSlot } from './access-path.ts'
import type { Projections, Query } from './projections.ts'
import type { StepPaths } from './step-identity.ts'

type ReadKind = 'peek' | 'keys' | 'whole'

/** The slots that are tracked as a whole for a function. */
export interface CoarseSlots {
  has(slot: number): boolean
  add(slot: number): void
}

/** The most parts of one slot that are tracked separately. More would cost more than they save, so the whole slot is then tracked. */
const partsMax = 48

export class ReadSet {
  /** The projection IDs. The ID of a whole slot is its number. */
  projections: number[] = []
  /** The running function's set of slots to track as a whole, to which reads may add. */
  coarse: CoarseSlots = new Set()
  /** The access paths into the states before and after a step, or `null` unless the function is a step property. */
  readonly step: StepPaths | null
  readonly #table: Projections
  #state: Int32Array = new Int32Array(0)
  readonly #seen: Occurrences = new Occurrences()
  readonly #partsPerSlot: Occurrences = new Occurrences()
  readonly #rootPaths: AccessPath[] = []

  /** @param afterOffset for a step property, the number of the first slot that belongs to the state after the step */
  constructor(table: Projections, afterOffset: number | null) {
    this.#table = table
    this.step =
      afterOffset === null
        ? null
        : {
            offset: afterOffset,
            twinOf: (place) => this.#twinOf(place, afterOffset),
            areEqual: (one, other) => this.#areEqual(one, other),
          }
  }

  begin(state: Int32Array, coarse: CoarseSlots): void {
    this.#state = state
    this.coarse = coarse
    this.projections = []
    this.#seen.clear()
    this.#partsPerSlot.clear()
  }

  rootPathOf(slot: number): AccessPath {
    this.#rootPaths[slot] ??= new AccessPath(slot)
    return this.#rootPaths[slot]
  }

  addSlot(slot: number): void {
    if (this.#seen.has(slot)) return
    this.#seen.add(slot)
    this.projections.push(slot)
  }

  addPath(kind: ReadKind, place: AccessPath): void {
    const { slot } = place
    if (slot === noSlot || this.#seen.has(slot)) return
    if (place[kind] < 0) place[kind] = this.#table.of(slot, { kind, path: place.path })
    this.#addPart(slot, place[kind])
  }

  /** Returns whether the value of a slot is a tree (see `createTreeTest`), and records that read. */
  isTree(slot: number): boolean {
    const place = this.rootPathOf(slot)
    if (place.tree < 0) place.tree = this.#table.of(slot, { kind: 'tree' })
    this.#addPart(slot, place.tree)
    return this.#table.value(place.tree, this.#state) === 1
  }

  addQuery(slot: number, query: Query): void {
    this.#addPart(slot, this.#table.of(slot, query))
  }

  /**
   * Returns whether a projection is in the read set.
   * @param projection negative if it has no ID yet
   */
  has(projection: number): boolean {
    return projection >= 0 && this.#seen.has(projection)
  }

  #addPart(slot: number, projection: number): void {
    if (this.#seen.has(slot) || this.#seen.has(projection)) return
    this.#seen.add(projection)
    this.projections.push(projection)
    if (this.#partsPerSlot.add(slot) > partsMax) this.coarse.add(slot)
  }

  #twinOf(place: AccessPath, offset: number): AccessPath {
    place.twin ??= place.path.reduce((outer, name) => outer.member(name), this.rootPathOf((place.slot + offset) % (2 * offset)))
    return place.twin
  }

  #areEqual(one: AccessPath, other: AccessPath): boolean {
    this.#addPart(other.slot, this.#equalityProjection(other, one))
    const projection = this.#equalityProjection(one, other)
    this.#addPart(one.slot, projection)
    return this.#table.value(projection, this.#state) === 1
  }

  #equalityProjection(one: AccessPath, other: AccessPath): number {
    one.equalities ??= new Map()
    return getOrMake(one.equalities, other, () =>
      this.#table.of(one.slot, { kind: 'equals', path: one.path, otherSlot: other.slot, otherPath: other.path }),
    )
  }
}
