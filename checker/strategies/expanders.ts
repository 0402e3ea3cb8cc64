/** The JavaScript `Expander`, and the one that combines it with WebAssembly. `WasmExpander` is the WebAssembly expander, serial and parallel. */
import { CrossCheck } from '../engine/cross-check.ts'
import type { Expander } from '../engine/expander.ts'
import { checkDeadlock, recordStepViolations, type Search, type StateIntArray } from '../search/search.ts'
import type { StoragePolicy } from './storage-policy.ts'

/**
 * Expands any state in JavaScript, running model code on cache misses. That can be slow, so each batch is one state, and limits are checked
 * in between.
 */
export class JavaScriptExpander implements Expander {
  generated = 0
  terminal = 0
  readonly #search: Search
  readonly #parents: StateIntArray
  readonly #currentDepth: () => number

  /** @param currentDepth returns the level that is being expanded; initial states have level 1 */
  constructor(search: Search, parents: StateIntArray, currentDepth: () => number) {
    this.#search = search
    this.#parents = parents
    this.#currentDepth = currentDepth
  }

  addInitial(values: ArrayLike<number>): void {
    const { space } = this.#search
    const firstNew = space.table.size
    const id = space.add(values)
    this.generated++
    if (id >= firstNew) this.#discover(id, -1, 1)
  }

  expand(from: number): number {
    const search = this.#search
    const { space, reduction } = search
    const depth = this.#currentDepth()
    space.load(from)
    const firstNew = space.table.size
    let count: number | null = null
    try {
      count = space.expand(true, false)
      reduction?.checkExpanded()
      if (count === 0) {
        this.terminal++
        checkDeadlock(search, space.values, depth, { state: from })
      }
      if (space.failed.length > 0) recordStepViolations(search, depth + 1, from)
      for (let state = firstNew; state < space.table.size; state++) this.#discover(state, from, depth + 1)
    } catch (error) {
      // A limit can end an expansion after it has added successors. They are reachable, so they are kept and counted.
      for (let state = firstNew; state < space.table.size; state++) this.#parents.set(state, from)
      throw error
    } finally {
      this.generated += count ?? space.table.size - firstNew
    }
    return 1
  }

  /** Adds the successors that a state has gained since it was expanded, because the filter of the space has changed. */
  expandAgain(from: number): void {
    const search = this.#search
    const { space } = search
    const [firstNew, { prunedCount }] = [space.table.size, space]
    space.load(from)
    try {
      space.expand(false, false)
      search.reduction?.checkExpanded()
    } finally {
      space.prunedCount = prunedCount
      for (let state = firstNew; state < space.table.size; state++) this.#parents.set(state, from)
    }
    for (let state = firstNew; state < space.table.size; state++) this.#discover(state, from, this.#currentDepth() + 1)
  }

  #discover(state: number, parent: number, depth: number): void {
    const { space, checker, findings } = this.#search
    this.#parents.set(state, parent)
    const found = checker.check(space.peek(state))
    if (found.length > 0) findings.addStateFindings(found, depth, { state })
  }
}

/** Uses WebAssembly when the storage policy provides it, and JavaScript for each state that WebAssembly declines. Never returns 0. */
export class TieredExpander implements Expander {
  readonly #search: Search
  readonly #storage: StoragePolicy
  readonly #fallback: Expander
  readonly #crossCheck: CrossCheck

  constructor(search: Search, storage: StoragePolicy, fallback: Expander, parents: StateIntArray) {
    this.#search = search
    this.#storage = storage
    this.#fallback = fallback
    this.#crossCheck = new CrossCheck(search.space, search.checker, (state) => parents.get(state))
  }

  get generated(): number {
    return this.#fallback.generated + this.#storage.compiledCounts.generated
  }

  get terminal(): number {
    return this.#fallback.terminal + this.#storage.compiledCounts.terminal
  }

  expand(from: number, levelEnd: number, sizeMax: number): number {
    this.#crossCheck.begin()
    const expanded = this.#expandBatch(from, levelEnd, sizeMax)
    this.#crossCheck.end(from, expanded)
    return expanded
  }

  #expandBatch(from: number, levelEnd: number, sizeMax: number): number {
    const { space } = this.#search
    const sizeBefore = space.table.size
    this.#storage.adapt()
    const { compiled } = this.#storage
    const expanded = compiled?.expand(from, levelEnd, sizeMax) ?? 0
    if (expanded > 0) return expanded
    this.#fallback.expand(from, from + 1, sizeMax)
    compiled?.skip(from, space.table.size - sizeBefore)
    return 1
  }
}
