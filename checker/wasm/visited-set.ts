/** Visited sets in WebAssembly memory: their base class, and the in-memory set, an array of packed states with a hash index of IDs. */

import { clamp } from '../../core/collections.ts'
import type { CompiledSymmetry } from '../reduction/symmetry/reduction.ts'
import type { EngineSettings } from '../settings.ts'
import type { StateLayout } from '../store/layout.ts'
import { TreeCompressedSet } from '../store/tree-compressed-set.ts'
import { copyStates, type IndexedVisitedSet, type VisitedSet } from '../store/visited-set.ts'
import {
  candidatesMax,
  capacity,
  createIndexedMemory,
  type IndexedMemoryLayout,
  loadMax,
  type MemoryLayout,
  type WasmMemory,
} from './memory.ts'
import { type HostCallbacks, type IndexOperations, instantiate, moduleFor, type SearchExports, webAssembly } from './module.ts'
import { WasmOrbits, withoutSymmetry } from './orbits.ts'

const indexEntriesMin = 2 ** 12
/** The maximum load factor while workers finish their rounds. */
const parallelLoadMax = 0.95
/** The memory budget for the index and sleep sets, per word of each state. It keeps a two-word state with its parent below 24 bytes. */
const bytesPerWord = 5.9
/** A margin that is subtracted from the memory budget, because the index grows one round early and parents are allocated in chunks. */
const reservedBytes = 2 ** 17
/** The smallest and largest factor by which the hash index grows. Between them, it grows as far as the memory budget allows. */
const growth = { least: 1.25, most: 2 }
/** The factor by which a resize leaves room for the sleep sets to grow. */
const sleepHeadroom = 1.15

export interface WasmSetOptions {
  readonly settings: EngineSettings
  readonly host: HostCallbacks
  readonly reserve: (bytes: number) => void
  /** Called before the transition cache becomes invalid, because the memory grows or states are repacked. */
  readonly forget: () => void
  /** Returns the workers that can rebuild this set's index in parallel, if any. */
  readonly helpers: (states: WasmMemorySet) => IndexOperations | null
  /** The number of round buffers for all workers together; 0 for a single thread. */
  readonly places: number
  /** Makes the set hold one state per orbit. It requires several workers. */
  readonly orbits?: CompiledSymmetry
}

/** A visited set whose states the WebAssembly loop can expand. */
export abstract class WasmVisitedSet<P extends MemoryLayout = MemoryLayout, E extends SearchExports = SearchExports> implements VisitedSet {
  layout: StateLayout
  readonly memory: WasmMemory<P>
  readonly module: E
  readonly settings: EngineSettings
  readonly isCompiled = true
  /** The peak memory of sleep sets. */
  sleepBytes = 0
  readonly #orbits: WasmOrbits | null

  constructor(layout: StateLayout, memory: WasmMemory<P>, module: E, orbits: WasmOrbits | null, settings: EngineSettings) {
    this.settings = settings
    this.layout = layout
    this.memory = memory
    this.module = module
    this.#orbits = orbits
    orbits?.install(module, memory)
  }

  abstract readonly isIndexed: boolean
  abstract readonly isExternal: boolean
  abstract readonly bytes: number
  /** The current memory budget for sleep sets. */
  abstract readonly sleepBytesMax: number
  /** The address of an arbitrary state. */
  abstract readonly anyState: number
  abstract get(id: number, words: Int32Array): void
  abstract copy(from: number, to: Int32Array): void
  abstract widen(): VisitedSet
  /** Ensures capacity for `count` more states. Returns false if that is impossible. */
  abstract makeRoom(count: number): boolean
  /** Grows the WebAssembly memory. Returns false if that is impossible. */
  abstract grow(): boolean
  /** Returns a JavaScript set with the same states and IDs. */
  abstract plain(): VisitedSet

  get size(): number {
    return this.module.size.value >>> 0
  }

  get memoBytes(): number {
    return this.memory.cacheBytes
  }

  get represented(): number {
    return this.#orbits === null ? this.size : this.module.represented.value
  }

  hasRoom(): boolean {
    return this.#orbits === null || this.layout.fits()
  }

  put(words: Int32Array): number {
    return this.module.add(this.#scratch(words)) >>> 0
  }

  find(words: Int32Array): number {
    return this.module.numberOf(this.#scratch(words))
  }

  /** Makes states from `from` on available for expansion. Returns the end of the available range, at most `to`. */
  reach(_from: number, to: number): number {
    return to
  }

  /** Checks the model's symmetry in the states that the last rounds expanded or pruned. It does nothing without symmetry reduction. */
  checkSymmetry(from: number, count: number): void {
    this.#orbits?.verify(this, from, count)
  }

  #scratch(words: Int32Array): number {
    const { round } = this.memory.places
    this.memory.words.set(words, round >>> 2)
    return round
  }
}

export function isCompiledSet(set: VisitedSet): set is WasmVisitedSet {
  return set.isCompiled
}

export class WasmMemorySet extends WasmVisitedSet<IndexedMemoryLayout> implements IndexedVisitedSet {
  readonly isIndexed = true
  readonly isExternal = false
  readonly #options: WasmSetOptions
  /** The number of states at which the index must grow. */
  room = 0
  #entries = 0
  /** The address of state 0. It lies behind the largest index of the initial memory, since untouched pages cost nothing. */
  #statesAddress: number
  /** Words per state. With symmetry reduction, each state is preceded by its canonical form. */
  readonly #stride: number

  private constructor(
    layout: StateLayout,
    memory: WasmMemory<IndexedMemoryLayout>,
    module: SearchExports,
    orbits: WasmOrbits | null,
    options: WasmSetOptions,
  ) {
    super(layout, memory, module, orbits, options.settings)
    this.#stride = (orbits === null ? 1 : 2) * layout.words
    this.#options = options
    this.#statesAddress = memory.places.index + 4 * memory.places.indexMax
    module.index.value = memory.places.index
    module.claimCount.value = options.places * candidatesMax
    module.scratch.value = memory.places.round
  }

  /**
   * Copies a set into WebAssembly memory, keeping its IDs. Returns `null` if WebAssembly is unavailable, or the states are too wide or too
   * many.
   */
  static of(states: VisitedSet, layout: StateLayout, options: WasmSetOptions): WasmMemorySet | null {
    const module = moduleFor(layout.words, options.places > 0 ? 'shared' : 'sequential')
    const orbits = options.orbits && WasmOrbits.of(options.orbits, layout)
    if (webAssembly === undefined || module === null || orbits === null) return null
    let set: WasmMemorySet
    try {
      const memory = createIndexedMemory(
        webAssembly,
        options.settings,
        (orbits ? 2 : 1) * layout.words,
        2 * states.size,
        options.places,
        orbits?.tableBytes,
      )
      const host = { ...options.host, ...(orbits?.callbacksFor(memory) ?? withoutSymmetry) }
      set = new WasmMemorySet(layout, memory, instantiate(module, memory.memory, host), orbits ?? null, options)
    } catch (error) {
      if (error instanceof RangeError) return null
      throw error
    }
    set.makeRoom(states.size)
    copyStates(states, set)
    return set
  }

  get bytes(): number {
    return 4 * (this.#entries + this.#stride * this.size) + this.sleepBytes
  }

  /** The bytes available for sleep sets: what remains of the memory budget after the index has grown by its smallest step. */
  get sleepBytesMax(): number {
    return this.#budgetBytes - 4 * Math.max(this.#entries, Math.ceil((growth.least * this.size) / loadMax))
  }

  get #budgetBytes(): number {
    return Math.floor(bytesPerWord * this.layout.words * this.size) - reservedBytes
  }

  /** The hard capacity without a resize. */
  get roomMax(): number {
    return Math.min(Math.floor(parallelLoadMax * this.#entries), capacity(this.memory.places))
  }

  get anyState(): number {
    return this.#statesAddress
  }

  override put(words: Int32Array): number {
    // Do not grow for a visited state: traces must still be built after memory has run out.
    const existing = this.size < this.room ? -1 : this.find(words)
    if (existing >= 0) return existing
    // Reserving an infinite amount throws, which ends the search at the memory limit.
    if (!this.makeRoom(1)) this.#options.reserve(Number.POSITIVE_INFINITY)
    return super.put(words)
  }

  get(id: number, words: Int32Array): void {
    const from = (this.#statesAddress >>> 2) + (id + 1) * this.#stride - words.length
    const { words: all } = this.memory
    for (let i = 0; i < words.length; i++) words[i] = all[from + i] as number
  }

  copy(from: number, to: Int32Array): void {
    const { words } = this.layout
    const at = (this.#statesAddress >>> 2) + from * this.#stride
    if (this.#stride === words) to.set(this.memory.words.subarray(at, at + to.length))
    else for (let i = 0; i < to.length; i++) to[i] = this.memory.words[at + i + words * (Math.floor(i / words) + 1)] as number
  }

  widen(): VisitedSet {
    const layout = this.layout.wider()
    // The image tables and the canonical forms depend on the layout, so orbits cannot be repacked in place.
    if (this.#options.orbits) return WasmMemorySet.of(this, layout.tight(), this.#options) ?? this.plain(layout)
    if (layout.words !== this.layout.words) return WasmMemorySet.of(this, layout, this.#options) ?? this.plain(layout)
    this.#options.forget()
    const values = new Int32Array(layout.wordOf.length)
    const words = new Int32Array(layout.words)
    const { words: all } = this.memory
    for (let left = this.size, at = this.#statesAddress >>> 2; left > 0; left--, at += words.length) {
      this.layout.unpack(all, values, at)
      layout.pack(values, words)
      all.set(words, at)
    }
    this.layout = layout
    this.#reindex()
    return this
  }

  plain(layout: StateLayout = this.layout): VisitedSet {
    const table = this.#options.orbits?.createVisitedSet(layout, null, null) ?? new TreeCompressedSet(layout, this.#options.reserve)
    copyStates(this, table)
    return table
  }

  makeRoom(count: number): boolean {
    const needed = this.size + count
    if (needed <= this.room) return true
    while (needed > capacity(this.memory.places)) if (!this.grow()) return false
    const allowed = clamp(
      (this.#budgetBytes - sleepHeadroom * this.sleepBytes) / 4,
      growth.least * this.#entries,
      growth.most * this.#entries,
    )
    const wanted = Math.max(indexEntriesMin, allowed, (needed + 1) / loadMax)
    const entries = Math.min(16 * Math.ceil(wanted / 16), this.memory.places.indexMax)
    const room = Math.floor(loadMax * entries)
    this.#options.reserve(4 * (entries - this.#entries) + 4 * this.#stride * (room - this.size))
    this.#entries = entries
    this.room = room
    this.#reindex()
    return true
  }

  grow(): boolean {
    this.#options.forget()
    return this.memory.grow()
  }

  /** Rebuilds the index. If it has outgrown its area, the states move up only as far as necessary, so that no touched page is wasted. */
  #reindex(): void {
    const { module, memory } = this
    const first = Math.max(this.#statesAddress, memory.places.index + 4 * this.#entries)
    const work = this.#options.helpers(this) ?? module
    if (first > this.#statesAddress) work.move(first, this.#statesAddress, 4 * this.#stride * this.size)
    this.#statesAddress = first
    module.states.value = first
    module.entryCount.value = this.#entries
    work.indexStates()
  }
}
