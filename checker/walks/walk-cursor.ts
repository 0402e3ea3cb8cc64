/** Tracks the position of a random walk. */
import { runUnhaltable } from '../../core/halt.ts'
import { Space } from '../engine/space.ts'
import type { RecordedWalk } from '../search/findings.ts'
import type { Search } from '../search/search.ts'
import { recordWalk, type WalkPath } from '../search/traces.ts'
import { createScratchMachine, MachineMeter, releaseModelValues } from './scratch.ts'

/** A path in the cursor's space. Most walks never become a trace, so the arguments of their steps need not be computed. */
export interface CursorPath extends WalkPath {
  /** The steps whose instance is undetermined: the index in the path, the state before it, and the index among that state's transitions. */
  readonly unnamed: { readonly step: number; readonly state: number; readonly index: number }[]
}

/**
 * The space in which `random` and `pct` compute successors. At first it is that of the search. Listing the successors of a state interns
 * the values of all of them, although a walk visits only one. If those values fill the machine, the cursor moves to scratch machines, and
 * copies only the visited states to the search.
 */
export class WalkCursor {
  space: Space
  readonly #search: Search
  #meter: MachineMeter
  /** Maps value IDs of the scratch machine to those of the search's machine. There is one map for each slot family. */
  #copies: Map<number, number>[] = []

  constructor(search: Search) {
    this.#search = search
    this.space = search.space
    // The first move waits longer, because the values of unvisited successors are missing from `misspelt` and `redundant` after it.
    this.#meter = new MachineMeter(search, 4)
  }

  get isScratch(): boolean {
    return this.space !== this.#search.space
  }

  /** Adds a state of `space` to the visited set of the search, and returns its ID there. */
  store(state: number): number {
    if (!this.isScratch) return state
    const from = this.space.machine.values
    const { space } = this.#search
    const { values: to, program } = space.machine
    const intern = (id: number, slot: number): number =>
      program.shape.slots[slot]?.slot.codec === undefined
        ? to.intern(slot, from.valueOf(slot, id))
        : to.internDecoded(slot, from.decoded(slot, id))
    const copy = (id: number, slot: number): number => {
      const copies = this.#copies[from.familyOf[slot] as number] as Map<number, number>
      const copied = copies.get(id) ?? intern(id, slot)
      copies.set(id, copied)
      return copied
    }
    return space.addUnchecked(this.space.peek(state).map(copy))
  }

  /** Determines the missing instances of a path, and records it. This changes the current state, and invalidates temporary lists. */
  record(path: CursorPath): RecordedWalk {
    const { space } = this
    const { lists } = space.machine.successors
    const nameSteps = (): void => {
      for (const { step, state, index } of path.unnamed.splice(0)) {
        space.load(state)
        lists.discard()
        path.instances[step] = lists.instanceAt(space.lists().flatMap((list) => lists.positions(list))[index] as number)
      }
    }
    // A limit must not discard a violation.
    runUnhaltable(nameSteps)
    return recordWalk(this, path)
  }

  /**
   * Moves to a new scratch machine if the current one is full, and returns whether it did. Call it only between walks.
   * @param generated the number of states visited so far
   */
  moveIfFull(generated: number): boolean {
    if (!this.#meter.isFull(this.space.machine, generated) || !(this.isScratch || this.#isWasteful())) return false
    this.close()
    releaseModelValues(this.#search)
    // Most values are new, so caches would rarely hit.
    this.space = new Space(createScratchMachine(this.#search, false), this.#search.limits.reserve)
    this.#copies = this.space.machine.values.families.map(() => new Map())
    this.#meter = new MachineMeter(this.#search)
    return true
  }

  /** Adds the statistics of the scratch machine to those of the search, and discards it. */
  close(): void {
    if (!this.isScratch) return
    const { enabled, taken, effective, prunedCount, machine } = this.space
    const { space } = this.#search
    this.space = space
    space.prunedCount += prunedCount
    for (const [action, count] of enabled.entries()) space.enabled[action] = (space.enabled[action] as number) + count
    for (const [action, count] of taken.entries()) space.taken[action] = (space.taken[action] as number) + count
    for (const action of effective) space.effective.add(action)
    const { missing } = space.machine.memo.tracker
    for (const [name, member] of machine.memo.tracker.missing) if (!missing.has(name)) missing.set(name, member)
    space.machine.memo.runs += machine.memo.runs
  }

  #isWasteful(): boolean {
    const { values, settings } = this.space.machine
    return values.count > settings.scratchValuesPerState * this.space.table.size
  }
}
