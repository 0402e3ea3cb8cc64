/**
 * The WebAssembly visited set for states in an external log. Memory holds a window of the frontier, the most recently discovered states,
 * and a membership key for every state. With symmetry, the key is the canonical form. The set does not map keys to IDs.
 */

import type { CompiledSymmetry } from '../reduction/symmetry/reduction.ts'
import type { EngineSettings } from '../settings.ts'
import { DiskVisitedSet, type ExternalStateLog } from '../store/disk-set.ts'
import { FingerprintIndex } from '../store/fingerprint-index.ts'
import type { StateLayout } from '../store/layout.ts'
import { TreeCompressedSet } from '../store/tree-compressed-set.ts'
import { copyStates, type VisitedSet } from '../store/visited-set.ts'
import { CompactHashSet } from './compact-hash-set.ts'
import { CompactKeyBackend, type ExternalInstance, FingerprintKeyBackend, type KeyBackend, type KeySet } from './key-backends.ts'
import { createExternalMemory, type ExternalMemoryLayout } from './memory.ts'
import { type ExternalSearchExports, type HostCallbacks, instantiate, moduleFor, webAssembly } from './module.ts'
import { WasmOrbits, withoutSymmetry } from './orbits.ts'
import { WasmVisitedSet } from './visited-set.ts'

export interface ExternalSetOptions {
  readonly settings: EngineSettings
  readonly store: ExternalStateLog
  /** Whether the states are stored on disk. Only then is the slower fingerprint index worth using for wide states. */
  readonly isOnDisk: boolean
  readonly orbits: CompiledSymmetry | null
  readonly host: HostCallbacks
  readonly reserve: (bytes: number) => void
}

/** The range of IDs that is loaded for expansion, and the address of its first state. */
interface FrontierWindow {
  readonly from: number
  readonly to: number
  readonly address: number
}

const emptyWindow: FrontierWindow = { from: 0, to: 0, address: 0 }

export class WasmExternalSet extends WasmVisitedSet<ExternalMemoryLayout, ExternalSearchExports> {
  readonly isIndexed = false
  readonly isExternal = true
  readonly sleepBytesMax: number = Number.POSITIVE_INFINITY
  readonly #options: ExternalSetOptions
  readonly #keys: KeyBackend
  #window = emptyWindow
  /** The first ID that is not in the log yet. */
  #firstRecent = 0

  private constructor(
    layout: StateLayout,
    { memory, module }: ExternalInstance,
    keys: KeyBackend,
    orbits: WasmOrbits | null,
    options: ExternalSetOptions,
  ) {
    super(layout, memory, module, orbits, options.settings)
    this.#options = options
    this.#keys = keys
    module.scratch.value = memory.places.round
    module.keys.value = memory.places.keys
    module.size.value = options.store.size
    this.#resetBuffers()
    keys.begin(this)
  }

  /**
   * Creates a set of the states in the log, reusing the memory of `recycled`. Returns `null` if WebAssembly is unavailable, the states are
   * too wide, or the permutation tables too large.
   */
  static of(template: StateLayout, options: ExternalSetOptions, recycled: KeySet | null): WasmExternalSet | null {
    const { store, isOnDisk, orbits, reserve, settings } = options
    const tight = template.tight()
    const usesFingerprints =
      isOnDisk && (recycled instanceof FingerprintIndex || !CompactHashSet.isCompactEnough(tight, store.size, settings.bucketBytesMax))
    // Spare bits cost nothing in a fingerprint index, but they enlarge the permutation tables.
    const layout = usesFingerprints && orbits === null ? template.wider() : tight
    const code = moduleFor(layout.words, 'external')
    const compiled = orbits === null ? undefined : WasmOrbits.of(orbits, layout)
    if (webAssembly === undefined || code === null || compiled === null) return null
    if (!usesFingerprints && !CompactHashSet.supports(layout)) return null
    try {
      const memory = createExternalMemory(webAssembly, settings, layout.words, compiled?.tableBytes ?? 0)
      const keys = new (usesFingerprints ? FingerprintKeyBackend : CompactKeyBackend)(
        { layout, store, shardBuckets: settings.shardBuckets, isBySymmetry: orbits !== null, reserve },
        recycled,
      )
      const host = { ...options.host, ...keys.host, ...(compiled?.callbacksFor(memory) ?? withoutSymmetry) }
      const module = instantiate(code, memory.memory, host, keys.table) as ExternalSearchExports
      return new WasmExternalSet(layout, { memory, module }, keys, compiled ?? null, options)
    } catch (error) {
      if (error instanceof RangeError) return null
      throw error
    }
  }

  get bytes(): number {
    return this.#keys.set.bytes + this.sleepBytes
  }

  get anyState(): number {
    return this.memory.places.states
  }

  override put(words: Int32Array): number {
    if (this.size - this.#firstRecent === this.memory.places.foundMax) this.#options.reserve(Number.POSITIVE_INFINITY)
    return super.put(words)
  }

  get(id: number, words: Int32Array): void {
    const at =
      id >= this.#firstRecent ? this.#recentOffset(id) : id >= this.#window.from && id < this.#window.to ? this.#windowOffset(id) : null
    if (at === null) this.#options.store.read(id, this.layout, words)
    else for (let i = 0; i < words.length; i++) words[i] = this.memory.words[at + i] as number
  }

  copy(from: number, to: Int32Array): void {
    const { layout } = this
    const spilledWords = Math.min(to.length, Math.max(0, this.#firstRecent - from) * layout.words)
    for (let done = 0; done < spilledWords; )
      done += layout.words * this.#options.store.read(from + done / layout.words, layout, to.subarray(done, spilledWords))
    const at = this.#recentOffset(Math.max(from, this.#firstRecent))
    to.set(this.memory.words.subarray(at, at + to.length - spilledWords), spilledWords)
  }

  widen(): VisitedSet {
    const wider = WasmExternalSet.of(this.layout, this.#options, this.#keys.set)
    if (wider === null) return this.plain(this.layout.wider())
    copyStates(this, wider, wider.size)
    return wider
  }

  plain(layout: StateLayout = this.layout): VisitedSet {
    const { orbits, isOnDisk, store, reserve } = this.#options
    const index = this.#keys.set instanceof FingerprintIndex ? this.#keys.set : null
    const table =
      orbits?.createVisitedSet(layout, isOnDisk ? store : null, index) ??
      (isOnDisk ? new DiskVisitedSet(layout, store, reserve, index) : new TreeCompressedSet(layout, reserve))
    copyStates(this, table, table.size)
    return table
  }

  /** Evicts the recent states once they fill a window. Every state must have its parent by then. */
  makeRoom(): boolean {
    if (this.size - this.#firstRecent >= this.settings.windowStates) {
      this.#options.store.flush()
      this.#resetBuffers()
      this.#keys.flushed()
    }
    this.#keys.makeRoom(this)
    return true
  }

  grow(): boolean {
    return false
  }

  override reach(from: number, to: number): number {
    const { places } = this.memory
    if (from < this.#window.from || from >= this.#window.to) {
      if (from >= this.#firstRecent) this.#window = { from: this.#firstRecent, to: Number.POSITIVE_INFINITY, address: places.found }
      else this.#window = { from, to: from + this.#loadWindow(from, Math.min(to, this.#firstRecent) - from), address: places.states }
      this.module.states.value = this.#baseOf(this.#window)
    }
    return Math.min(to, this.#window.to)
  }

  #recentOffset(id: number): number {
    return (this.memory.places.found >>> 2) + (id - this.#firstRecent) * this.layout.words
  }

  #windowOffset(id: number): number {
    return (this.#window.address >>> 2) + (id - this.#window.from) * this.layout.words
  }

  /** Returns the address that state 0 would have, so that WebAssembly can index the window by ID. */
  #baseOf({ from, address }: Pick<FrontierWindow, 'from' | 'address'>): number {
    return (address - 4 * this.layout.words * from) | 0
  }

  /** Empties the buffer of recent states and the frontier window. */
  #resetBuffers(): void {
    this.#firstRecent = this.size
    this.module.found.value = this.#baseOf({ from: this.#firstRecent, address: this.memory.places.found })
    this.#window = emptyWindow
  }

  /** Loads up to `count` states into the frontier window, and returns their number. */
  #loadWindow(from: number, count: number): number {
    const at = this.memory.places.states >>> 2
    const window = this.memory.words.subarray(at, at + Math.min(this.settings.windowStates, count) * this.layout.words)
    return this.#options.store.read(from, this.layout, window)
  }
}
