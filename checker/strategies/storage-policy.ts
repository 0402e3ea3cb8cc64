/**
 * Where a breadth-first search keeps its states. They begin in a table in JavaScript, and are handed to the compiled loop once that pays. With a journal
 * that can be read back, they leave the memory: at once for one thread, and for several when they have grown too many to share.
 */

import type { PerState, Search } from '../search/search.ts'
import { isKept } from '../store/disk-canonical-set.ts'
import { KeptTable } from '../store/disk-set.ts'
import { StateTable } from '../store/tree-compressed-set.ts'
import { type CompiledCheck, CompiledSearch } from '../wasm/compiled-search.ts'
import { KeptStates } from '../wasm/external-set.ts'
import { tuning } from '../wasm/tuning.ts'
import { workersWithin } from '../wasm/worker-pool.ts'
import { HeldStates } from './memory-block-store.ts'
import { StateBlocks } from './state-blocks.ts'

/** The words of a state for which `tuning.windowStates` is meant. */
const windowWords = 4
/** What each word of a state takes in memory at most, with its share of the index and of the parent. */
const bytesPerWord = 12

/** What compiled loops have done. */
type LoopCounts = Pick<CompiledSearch, 'generated' | 'terminal' | 'workers'>

export class StateKeeper {
  /** The compiled loop, once it has the states. */
  loop: CompiledSearch | null = null
  readonly #search: Search
  readonly #parents: PerState
  readonly #found: CompiledCheck['found']
  readonly #workers: number
  /** Stands in for a journal, since the compiled loop knows orbits only as it knows states that are kept elsewhere. */
  readonly #held: HeldStates | null
  /** The states in the journal, if they may leave the memory. */
  readonly #disk: StateBlocks | null
  readonly #isCompilable: boolean
  #isOnDisk = false
  /** Whether the compiled loop was offered the states where they are now. */
  #isOffered = false
  #ofEndedLoops: LoopCounts = { generated: 0, terminal: 0, workers: 1 }

  constructor(search: Search, parents: PerState, inJournal: StateBlocks | null, found: CompiledCheck['found']) {
    const { space, reduction, journal, limits } = search
    this.#search = search
    this.#parents = parents
    this.#found = found
    this.#workers = workersWithin(limits.memoryMax, search.workers ?? 1)
    this.#held = reduction?.orbits && journal === undefined ? new HeldStates() : null
    this.#disk = search.canSpill === true ? inJournal : null
    this.#isCompilable = reduction?.orbits ? (this.#disk ?? this.#held) !== null : space.table instanceof StateTable
  }

  /** Of states that are in memory, but not in the table. */
  get bytes(): number {
    return this.#held?.bytes ?? 0
  }

  get counts(): LoopCounts {
    const ended = this.#ofEndedLoops
    if (this.loop === null) return ended
    const { generated, terminal, workers } = this.loop
    return { generated: ended.generated + generated, terminal: ended.terminal + terminal, workers: Math.max(ended.workers, workers) }
  }

  /** Of a search that goes on from a journal with so many states: leaves them there, if they belong there. Returns whether it has. */
  resume(size: number): boolean {
    const { space } = this.#search
    this.#isOnDisk = this.#belongOnDisk(size * space.table.layout.wider().words)
    if (!this.#isOnDisk) return false
    if (this.#isCompilable && size >= tuning.from) this.loop = this.#compile()
    this.#isOffered = this.loop !== null
    this.#leave(size)
    return space.table.size > 0
  }

  /** Moves the states to where they belong by now. */
  adapt(): void {
    const { space } = this.#search
    const { size, layout } = space.table
    if (!this.#isOnDisk && this.#belongOnDisk(size * layout.words)) {
      this.endLoop()
      this.#isOnDisk = true
      this.#isOffered = false
    }
    if (this.#isCompilable && !this.#isOffered && CompiledSearch.pays(space)) {
      this.loop = this.#compile()
      this.#isOffered = true
    }
    if (this.#isOnDisk) this.#leave(size)
  }

  endLoop(): void {
    this.loop?.end()
    this.#ofEndedLoops = this.counts
    this.loop = null
  }

  /** One thread goes on alone there. Most of the memory is left to it, since nobody can tell when the system gets back what the threads had. */
  #belongOnDisk(words: number): boolean {
    if (this.#disk === null) return false
    return this.#workers === 1 || words * bytesPerWord >= Math.min(this.#search.limits.memoryMax / 4, tuning.sharedBytesMax)
  }

  #compile(): CompiledSearch | null {
    const { space, journal, reduction, limits } = this.#search
    const store = this.#isOnDisk ? this.#disk : this.#held && new StateBlocks(space, this.#parents, this.#held)
    const check: CompiledCheck = {
      ...this.#search,
      ...(store && { store }),
      isOnDisk: this.#isOnDisk,
      queue: journal?.store?.queue ?? null,
      orbits: reduction?.orbits ?? null,
      workers: this.#isOnDisk ? 1 : this.#workers,
      found: this.#found,
      discovered: (first, parents) => this.#parents.setAll(first, parents),
    }
    return CompiledSearch.of(check, limits.reserve)
  }

  /** Where the compiled loop does not see to it, has states stay in the journal once they take some room. */
  #leave(size: number): void {
    const { space, reduction, limits } = this.#search
    const { table } = space
    const store = this.#disk
    const fills = (states: number): boolean => states * table.layout.words >= windowWords * tuning.windowStates
    if (isKept(table) && fills(table.index.states.recent)) table.flush()
    if (isKept(table) || table instanceof KeptStates || !fills(size) || store === null) return
    store.flush()
    const layout = table.layout.wider()
    space.moveTo(reduction?.table(layout, store) ?? new KeptTable(layout, store, limits.reserve, null))
  }
}
