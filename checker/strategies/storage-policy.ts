/**
 * Chooses the visited set of a search, and migrates it as the search grows. Every migration preserves state IDs.
 *
 * A search starts with an in-memory JavaScript set. Under BFS, the states move into WebAssembly memory once the search is large enough to repay
 * the start-up cost. If the plan allows spilling, older states stay in the journal: from the start with one worker, and with several
 * workers once they outgrow the shared memory. The only other replacement of a set is `VisitedSet.widen`, which keeps its location.
 */

import type { Space } from '../engine/space.ts'
import type { StateEquivalence } from '../language/model.ts'
import type { CompiledSymmetry, SymmetryReduction } from '../reduction/symmetry/reduction.ts'
import { ViewCanonicalizer } from '../reduction/view.ts'
import type { Search, StateIntArray } from '../search/search.ts'
import type { EngineSettings } from '../settings.ts'
import { createCanonicalSet, isDiskSet } from '../store/disk-canonical-set.ts'
import { DiskVisitedSet, type ExternalStateLog } from '../store/disk-set.ts'
import { StateLayout } from '../store/layout.ts'
import type { VisitedSet } from '../store/visited-set.ts'
import { WasmExpander, type WasmExpanderOptions } from '../wasm/expander.ts'
import { WasmExternalSet } from '../wasm/external-set.ts'
import { WasmMemorySet, type WasmSetOptions } from '../wasm/visited-set.ts'
import { limitWorkers } from '../wasm/worker-pool.ts'
import { MemoryBlockStore } from './memory-block-store.ts'
import { BlockStateLog } from './state-blocks.ts'

/** The state width, in words, that `settings.windowStates` assumes. */
const windowWords = 4
/** An upper bound on the memory per word of a state, including its share of the index and the parent pointer. */
const bytesPerWord = 12

type CompiledCounts = Pick<WasmExpander, 'generated' | 'terminal' | 'workers' | 'sharedStates'>

export class StoragePolicy {
  /** The WebAssembly expander, from the time it takes over the visited set until `stopCompiled`. */
  compiled: WasmExpander | null = null
  readonly #search: Search
  readonly #settings: EngineSettings
  readonly #parents: StateIntArray
  readonly #onFinding: WasmExpanderOptions['found']
  readonly #workers: number
  /** Replaces the journal in a symmetric search that has none: one thread supports symmetry only with an external set. */
  readonly #memoryStore: MemoryBlockStore | null
  /** The journal's states; `null` if spilling is not allowed. */
  readonly #disk: BlockStateLog | null
  readonly #isCompilable: boolean
  #isOnDisk = false
  /** Whether the switch to WebAssembly has been tried. It is tried once in memory and once on disk. */
  #hasTriedCompiling = false
  #stoppedCounts: CompiledCounts = { generated: 0, terminal: 0, workers: 1, sharedStates: 0 }

  /** Gives an empty space a canonicalizing set if the search uses symmetry or a VIEW. Otherwise the space keeps its default set. */
  static initialize(
    space: Space,
    symmetry: SymmetryReduction | null,
    view: StateEquivalence | null,
    reserve: (bytes: number) => void,
  ): void {
    const { machine, boundary, table } = space
    if (symmetry !== null) space.replaceVisitedSet(symmetry.createVisitedSet(table.layout))
    else if (view !== null)
      space.replaceVisitedSet(createCanonicalSet(new ViewCanonicalizer(machine, boundary, view), table.layout, null, reserve))
  }

  constructor(search: Search, parents: StateIntArray, journalStates: BlockStateLog | null, onFinding: WasmExpanderOptions['found']) {
    const { reduction, alikeBy, journal, limits } = search
    this.#search = search
    this.#settings = search.space.machine.settings
    this.#parents = parents
    this.#onFinding = onFinding
    this.#workers = limitWorkers(limits.memoryMax, search.workers ?? 1, this.#settings)
    this.#memoryStore = reduction?.orbits && journal === undefined && this.#workers === 1 ? new MemoryBlockStore() : null
    this.#disk = search.canSpill === true ? journalStates : null
    const hasStore = (this.#disk ?? this.#memoryStore) !== null
    this.#isCompilable = reduction === undefined ? alikeBy === undefined : reduction.orbits !== null && (hasStore || this.#workers > 1)
  }

  /** Memory used for states outside the visited set. */
  get bytes(): number {
    return this.#memoryStore?.bytes ?? 0
  }

  /** Totals over the current WebAssembly expander and all stopped ones. */
  get compiledCounts(): CompiledCounts {
    const stopped = this.#stoppedCounts
    if (this.compiled === null) return stopped
    const { generated, terminal, workers, sharedStates } = this.compiled
    return {
      generated: stopped.generated + generated,
      terminal: stopped.terminal + terminal,
      workers: Math.max(stopped.workers, workers),
      sharedStates: stopped.sharedStates + sharedStates,
    }
  }

  /**
   * Chooses the set for a search that resumes with `size` saved states.
   * @returns true if the states stay in the journal, false if the caller must load them
   */
  resume(size: number): boolean {
    const { space } = this.#search
    this.#isOnDisk = this.#shouldSpill(size * space.table.layout.wider().words)
    if (!this.#isOnDisk) return false
    if (this.#isCompilable && size >= this.#settings.wasmFrom) this.compiled = this.#compile()
    this.#hasTriedCompiling = this.compiled !== null
    this.#spillInJavaScript(size)
    return space.table.size > 0
  }

  /** Migrates the set if the search has outgrown it. Call between batches, when every state has its parent. */
  adapt(): void {
    const { space } = this.#search
    const { size, layout } = space.table
    if (!this.#isOnDisk && this.#shouldSpill(size * layout.words)) {
      this.stopCompiled()
      this.#isOnDisk = true
      this.#hasTriedCompiling = false
    }
    if (this.#isCompilable && !this.#hasTriedCompiling && WasmExpander.isWorthwhile(space)) {
      this.compiled = this.#compile()
      this.#hasTriedCompiling = true
    }
    if (this.#isOnDisk) this.#spillInJavaScript(size)
  }

  /** Stops the WebAssembly expander and its workers. The visited set remains usable. */
  stopCompiled(): void {
    this.compiled?.end()
    this.#stoppedCounts = this.compiledCounts
    this.compiled = null
  }

  /**
   * Returns whether the states should move to disk. That makes the search single-threaded, so a parallel search stays in memory until its
   * states take `sharedBytesMax` or a quarter of the memory limit. The share is that small because the workers' shared memory may not be
   * freed promptly.
   */
  #shouldSpill(totalWords: number): boolean {
    if (this.#disk === null) return false
    // Workers also store the canonical form of each state.
    const bytes = totalWords * (bytesPerWord + (this.#search.reduction === undefined ? 0 : 4))
    return this.#workers === 1 || bytes >= Math.min(this.#search.limits.memoryMax / 4, this.#settings.sharedBytesMax)
  }

  /** Moves the states into a WebAssembly set and returns its expander, or `null` if WebAssembly cannot handle this search. */
  #compile(): WasmExpander | null {
    const { space, checker, done, journal, limits } = this.#search
    if (!space.machine.memoizes || space.machine.obsolete !== null) return null
    const compiled = new WasmExpander({
      space,
      checker,
      done,
      queue: journal?.store?.queue ?? null,
      workers: this.#isOnDisk ? 1 : this.#workers,
      found: this.#onFinding,
      discovered: (first, parents) => this.#parents.setAll(first, parents),
      onFull: (set) => space.replaceVisitedSet(set.plain()),
    })
    const options = compiled.visitedSetOptions(limits.reserve)
    const store = this.#isOnDisk ? this.#disk : this.#memoryStore && new BlockStateLog(space, this.#parents, this.#memoryStore)
    const set = store === null ? this.#createCompiledSet(options) : this.#createExternalSet(store, options)
    if (set === null) return null
    space.replaceVisitedSet(set)
    return compiled
  }

  #createCompiledSet(options: WasmSetOptions): VisitedSet | null {
    const { table } = this.#search.space
    const orbits = this.#search.reduction?.orbits
    if (orbits) return WasmMemorySet.of(table, this.#layOutImages(orbits).tight(), { ...options, orbits })
    // Take all spare bits that need no extra word, because widening later discards the transition cache.
    const wider = table.layout.wider()
    return WasmMemorySet.of(table, wider.words > table.layout.words ? table.layout : wider, options)
  }

  #createExternalSet(store: ExternalStateLog, { host, reserve, settings }: WasmSetOptions): VisitedSet | null {
    const { space, reduction } = this.#search
    const { table } = space
    const orbits = reduction?.orbits ?? null
    const layout = orbits === null ? table.layout : this.#layOutImages(orbits)
    store.flush()
    return WasmExternalSet.of(
      layout,
      { host, reserve, settings, store, isOnDisk: this.#isOnDisk, orbits },
      isDiskSet(table) ? table.index : null,
    )
  }

  /** Returns a layout that can pack every image of a state. */
  #layOutImages({ images }: CompiledSymmetry): StateLayout {
    return new StateLayout({ familyOf: this.#search.space.machine.values.familyOf, sizes: () => images.sizes() })
  }

  /** Evicts states once they fill a window, switching to a disk-backed set first if necessary. An external WebAssembly set evicts its own. */
  #spillInJavaScript(size: number): void {
    const { space } = this.#search
    const { table } = space
    const store = this.#disk
    const fillsWindow = (states: number): boolean => states * table.layout.words >= windowWords * this.#settings.windowStates
    if (isDiskSet(table) && fillsWindow(table.index.states.recent)) table.flush()
    if (table.isExternal || !fillsWindow(size) || store === null) return
    store.flush()
    space.replaceVisitedSet(this.#createDiskSet(table.layout.wider(), store))
  }

  #createDiskSet(layout: StateLayout, store: ExternalStateLog): VisitedSet {
    const { space, reduction, alikeBy, limits } = this.#search
    const { machine, boundary } = space
    if (reduction !== undefined) return reduction.createVisitedSet(layout, store)
    const view = alikeBy === undefined ? null : machine.program.alikeBy
    if (view === null) return new DiskVisitedSet(layout, store, limits.reserve, null)
    return createCanonicalSet(new ViewCanonicalizer(machine, boundary, view), layout, store, limits.reserve)
  }
}
