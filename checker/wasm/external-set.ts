/**
 * The WebAssembly visited set for states in an external log. Memory holds a window of the frontier, the most recently discovered states,
 * and a membership key for every state. With symmetry, the key is the canonical form. The set does not map keys to IDs; see `seek`.
 */

import type { KeptOrbits } from '../reduction/symmetry/reduction.ts'
import { KeptTable, type StateStore } from '../store/disk-set.ts'
import { KeptIndex } from '../store/fingerprint-index.ts'
import type { StateLayout } from '../store/layout.ts'
import { StateTable } from '../store/tree-compressed-set.ts'
import { copyStates, type VisitedSet } from '../store/visited-set.ts'
import { Buckets } from './compact-hash-set.ts'
import { LoopStates } from './compiled-states.ts'
import { ImageTables } from './image-tables.ts'
import { type KeptKeys, type KeyedLoop, type KeySet, KeysByIndex, KeysInBuckets } from './kept-keys.ts'
import { type KeptPlaces, keptMemory } from './memory.ts'
import { type EngineQuestions, instantiate, type KeptExports, type KeptQuestions, moduleFor, webAssembly } from './module.ts'
import { tuning } from './tuning.ts'

export interface KeptOptions {
  readonly store: StateStore
  /** Only on disk is the slower fingerprint index worth using for wide states. */
  readonly isOnDisk: boolean
  readonly orbits: KeptOrbits | null
  readonly questions: EngineQuestions
  readonly reserve: (bytes: number) => void
}

/** The range of IDs that is loaded for expansion, and the address of its first state. */
interface Reach {
  readonly from: number
  readonly to: number
  readonly address: number
}

const nothing: Reach = { from: 0, to: 0, address: 0 }

export class KeptStates extends LoopStates<KeptPlaces, KeptExports> {
  readonly isIndexed = false
  readonly isExternal = true
  readonly sleepBytesMax: number = Number.POSITIVE_INFINITY
  readonly #options: KeptOptions
  readonly #keys: KeptKeys
  #reach = nothing
  /** The first ID that is not in the log yet. */
  #first = 0
  #sought = -1
  #soughtWords: Int32Array = new Int32Array(0)

  private constructor(layout: StateLayout, { memory, module }: KeyedLoop, keys: KeptKeys, options: KeptOptions) {
    super(layout, memory, module)
    this.#options = options
    this.#keys = keys
    module.scratch.value = memory.places.round
    module.keys.value = memory.places.keys
    module.size.value = options.store.size
    module.beyond.value = options.orbits?.check ? memory.places.beyond : 0
    module.beyondEnd.value = memory.places.images
    this.#place()
    keys.begin(this)
  }

  /**
   * Creates a set of the states in the log, reusing the memory of `recycled`. Returns `null` if WebAssembly is unavailable, the states are
   * too wide, or the permutation tables too large.
   */
  static of(like: StateLayout, options: KeptOptions, before: KeySet | null): KeptStates | null {
    const { store, isOnDisk, orbits, reserve } = options
    const tight = like.tight()
    const isIndexed = isOnDisk && (before instanceof KeptIndex || !Buckets.areSmall(tight, store.size))
    // Spare bits cost nothing in a fingerprint index, but they enlarge the permutation tables.
    const layout = isIndexed && orbits === null ? like.wider() : tight
    const code = moduleFor(layout.words, 'kept')
    const tables = orbits === null ? undefined : ImageTables.of(orbits.images, layout)
    if (webAssembly === undefined || code === null || tables === null || !(isIndexed || Buckets.fit(layout))) return null
    try {
      const memory = keptMemory(webAssembly, layout.words, tables?.bytes ?? 0)
      const keys = new (isIndexed ? KeysByIndex : KeysInBuckets)({ layout, store, isBySymmetry: orbits !== null, reserve }, before)
      const questions: KeptQuestions = {
        ...options.questions,
        ...keys.questions,
        askImages: (piece, value, row) => tables?.fill(piece, value, memory.words, row),
      }
      const module = instantiate(code, memory.memory, questions, keys.table) as KeptExports
      tables?.place(module, memory.words, memory.places.images)
      return new KeptStates(layout, { memory, module }, keys, options)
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

  get represented(): number {
    return this.#options.orbits === null ? this.size : this.module.represented.value
  }

  hasRoom(): boolean {
    return this.#options.orbits === null || this.layout.fits()
  }

  override put(words: Int32Array): number {
    const { size } = this
    if (size - this.#first === this.memory.places.foundMax) this.#options.reserve(Number.POSITIVE_INFINITY)
    const id = super.put(words)
    return this.size === size && this.#isSought(words) ? this.#sought : id
  }

  override find(words: Int32Array): number {
    const id = super.find(words)
    return id >= 0 && this.#isSought(words) ? this.#sought : id
  }

  /** Makes `find` and `put` return the true ID of this state. For other visited states, the returned number only indicates membership. */
  seek(id: number): void {
    this.#sought = id
    this.#soughtWords = new Int32Array(this.layout.words)
    this.get(id, this.#soughtWords)
  }

  #isSought(words: Int32Array): boolean {
    return this.#sought >= 0 && words.every((word, i) => word === this.#soughtWords[i])
  }

  get(id: number, words: Int32Array): void {
    const at = id >= this.#first ? this.#foundAt(id) : id >= this.#reach.from && id < this.#reach.to ? this.#reachedAt(id) : null
    if (at === null) this.#options.store.read(id, this.layout, words)
    else for (let i = 0; i < words.length; i++) words[i] = this.memory.words[at + i] as number
  }

  copy(from: number, to: Int32Array): void {
    const at = this.#foundAt(from)
    to.set(this.memory.words.subarray(at, at + to.length))
  }

  widen(): VisitedSet {
    const wider = KeptStates.of(this.layout, this.#options, this.#keys.set)
    if (wider === null) return this.plain(this.layout.wider())
    copyStates(this, wider, wider.size)
    return wider
  }

  plain(layout: StateLayout = this.layout): VisitedSet {
    const { orbits, isOnDisk, store, reserve } = this.#options
    const index = this.#keys.set instanceof KeptIndex ? this.#keys.set : null
    const table =
      orbits?.table(layout, isOnDisk ? store : null, index) ??
      (isOnDisk ? new KeptTable(layout, store, reserve, index) : new StateTable(layout, reserve))
    copyStates(this, table, table.size)
    return table
  }

  /** Evicts the recent states once they fill a window. Every state must have its parent by then. */
  makeRoom(): boolean {
    if (this.size - this.#first >= tuning.windowStates) {
      this.#options.store.flush()
      this.#place()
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
    if (from < this.#reach.from || from >= this.#reach.to) {
      if (from >= this.#first) this.#reach = { from: this.#first, to: Number.POSITIVE_INFINITY, address: places.found }
      else this.#reach = { from, to: from + this.#read(from, Math.min(to, this.#first) - from), address: places.states }
      this.module.states.value = this.#baseOf(this.#reach)
    }
    return Math.min(to, this.#reach.to)
  }

  override checkSymmetry(from: number, count: number): void {
    const check = this.#options.orbits?.check
    if (!check) return
    const { layout, memory, module } = this
    const values = new Int32Array(layout.wordOf.length)
    for (let id = from; id < from + count; id++) {
      layout.unpack(memory.words, values, this.#reachedAt(id))
      check.check(values)
    }
    for (let at = memory.places.beyond; at < module.beyond.value; at += 4 * layout.words) {
      layout.unpack(memory.words, values, at >>> 2)
      check.checkCut(values)
    }
    module.beyond.value = memory.places.beyond
  }

  #foundAt(id: number): number {
    return (this.memory.places.found >>> 2) + (id - this.#first) * this.layout.words
  }

  #reachedAt(id: number): number {
    return (this.#reach.address >>> 2) + (id - this.#reach.from) * this.layout.words
  }

  /** Returns the address that state 0 would have, so that WebAssembly can index the window by ID. */
  #baseOf({ from, address }: Pick<Reach, 'from' | 'address'>): number {
    return (address - 4 * this.layout.words * from) | 0
  }

  /** Empties the buffer of recent states and the frontier window. */
  #place(): void {
    this.#first = this.size
    this.module.found.value = this.#baseOf({ from: this.#first, address: this.memory.places.found })
    this.#reach = nothing
  }

  /** Loads up to `count` states into the frontier window, and returns their number. */
  #read(from: number, count: number): number {
    const at = this.memory.places.states >>> 2
    const window = this.memory.words.subarray(at, at + Math.min(tuning.windowStates, count) * this.layout.words)
    return this.#options.store.read(from, this.layout, window)
  }
}
