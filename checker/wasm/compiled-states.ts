/** The states of a search in the memory of its compiled loop: packed words by number, and an index of numbers by hash. */
import { clamp } from '../../core/collections.ts'
import type { StateLayout } from '../store/layout.ts'
import { StateTable } from '../store/tree-compressed-set.ts'
import { copyStates, type IndexedVisitedSet, type VisitedSet } from '../store/visited-set.ts'
import { type CompiledMemory, candidatesMax, capacity, type IndexedPlaces, loadMax, memoryFor, type Places } from './memory.ts'
import { type EngineQuestions, type Exports, type IndexWork, instantiate, moduleFor, webAssembly } from './module.ts'

const smallestIndex = 2 ** 12
/** How full the index may get while threads finish their rounds. */
const fullest = 0.95
/** What index and sleep sets may take together, for each word of each state. With its parent, a state of two words stays below 24 bytes. */
const bytesPerWord = 5.9
/** Less this: the index grows a round early, and parents take their room in pieces. */
const aheadBytes = 2 ** 17
/** The index grows by as much as that allows, within these factors. */
const growth = { least: 1.25, most: 2 }
/** It leaves room for sleep sets to grow by this factor. */
const sleepToCome = 1.15

export interface CompiledOptions {
  readonly questions: EngineQuestions
  readonly reserve: (bytes: number) => void
  /** Is told when what is known of the model is no longer to be used: the memory grows, or states are packed in another way. */
  readonly forget: () => void
  /** The threads that make a larger index together, if there are any for this. */
  readonly helpers: (states: CompiledStates) => IndexWork | null
  /** How many rounds several threads can have at hand; 0 for one thread. */
  readonly places: number
}

/** The states of a search that the compiled loop takes part in. */
export abstract class LoopStates<P extends Places = Places, E extends Exports = Exports> implements VisitedSet {
  layout: StateLayout
  readonly memory: CompiledMemory<P>
  readonly module: E
  readonly isCompiled = true
  /** The most that sleep sets have taken so far. */
  sleepBytes = 0

  constructor(layout: StateLayout, memory: CompiledMemory<P>, module: E) {
    this.layout = layout
    this.memory = memory
    this.module = module
  }

  abstract readonly isIndexed: boolean
  abstract readonly isExternal: boolean
  abstract readonly bytes: number
  /** What sleep sets may take by now. */
  abstract readonly sleepBytesMax: number
  /** The address of one of the states. */
  abstract readonly anyState: number
  abstract get(id: number, words: Int32Array): void
  abstract copy(from: number, to: Int32Array): void
  abstract widen(): VisitedSet
  /** Makes room for more states. Returns whether there is any. */
  abstract makeRoom(count: number): boolean
  /** Moves to a larger memory. Returns whether there is one. */
  abstract grow(): boolean
  /** The same states without the loop. */
  abstract plain(): VisitedSet

  get size(): number {
    return this.module.size.value >>> 0
  }

  get memoBytes(): number {
    return this.memory.knownBytes
  }

  put(words: Int32Array): number {
    return this.module.add(this.#scratch(words)) >>> 0
  }

  find(words: Int32Array): number {
    return this.module.numberOf(this.#scratch(words))
  }

  /** Has some states at hand to be expanded. Returns the first after these. */
  reach(_from: number, to: number): number {
    return to
  }

  /** In a search by symmetry, checks that the model has it in the states that a round has just expanded, and in those that the boundary has cut off. */
  checkSymmetry(_from: number, _count: number): void {}

  #scratch(words: Int32Array): number {
    const { round } = this.memory.places
    this.memory.words.set(words, round >>> 2)
    return round
  }
}

export function isCompiledSet(set: VisitedSet): set is LoopStates {
  return set.isCompiled
}

export class CompiledStates extends LoopStates<IndexedPlaces> implements IndexedVisitedSet {
  readonly isIndexed = true
  readonly isExternal = false
  readonly #options: CompiledOptions
  /** For how many states there is room until the index has to grow. */
  room = 0
  #entries = 0
  /** The address of state 0. It leaves room for the largest index of the first memory, since what nobody has touched costs nothing. */
  #first: number

  private constructor(layout: StateLayout, memory: CompiledMemory<IndexedPlaces>, module: Exports, options: CompiledOptions) {
    super(layout, memory, module)
    this.#options = options
    this.#first = memory.places.index + 4 * memory.places.indexMax
    module.index.value = memory.places.index
    module.claimCount.value = options.places * candidatesMax
    module.scratch.value = memory.places.round
  }

  /** The same states under the same numbers; `null` where they cannot be kept like this. */
  static of(states: VisitedSet, layout: StateLayout, options: CompiledOptions): CompiledStates | null {
    const { words } = layout
    const module = moduleFor(words, options.places > 0 ? 'shared' : 'alone')
    if (webAssembly === undefined || module === null) return null
    let made: CompiledStates
    try {
      const memory = memoryFor(webAssembly, words, 2 * states.size, options.places)
      made = new CompiledStates(layout, memory, instantiate(module, memory.memory, options.questions), options)
    } catch (error) {
      if (error instanceof RangeError) return null
      throw error
    }
    made.makeRoom(states.size)
    copyStates(states, made)
    return made
  }

  get bytes(): number {
    return 4 * (this.#entries + this.layout.words * this.size) + this.sleepBytes
  }

  /** What the index leaves, also if it had to grow now. */
  get sleepBytesMax(): number {
    return this.#allowance - 4 * Math.max(this.#entries, Math.ceil((growth.least * this.size) / loadMax))
  }

  get #allowance(): number {
    return Math.floor(bytesPerWord * this.layout.words * this.size) - aheadBytes
  }

  /** How many states it can have, if it must. */
  get roomMax(): number {
    return Math.min(Math.floor(fullest * this.#entries), capacity(this.memory.places))
  }

  get anyState(): number {
    return this.#first
  }

  override put(words: Int32Array): number {
    // A known state needs no room: traces are still made after the memory has run out.
    const known = this.size < this.room ? -1 : this.find(words)
    if (known >= 0) return known
    // The limit on memory ends the search where this fails.
    if (!this.makeRoom(1)) this.#options.reserve(Number.POSITIVE_INFINITY)
    return super.put(words)
  }

  get(id: number, words: Int32Array): void {
    const from = (this.#first >>> 2) + id * words.length
    const { words: all } = this.memory
    for (let i = 0; i < words.length; i++) words[i] = all[from + i] as number
  }

  copy(from: number, to: Int32Array): void {
    const at = (this.#first >>> 2) + from * this.layout.words
    to.set(this.memory.words.subarray(at, at + to.length))
  }

  widen(): VisitedSet {
    const layout = this.layout.wider()
    if (layout.words !== this.layout.words) return CompiledStates.of(this, layout, this.#options) ?? this.plain(layout)
    this.#options.forget()
    const values = new Int32Array(layout.wordOf.length)
    const words = new Int32Array(layout.words)
    const { words: all } = this.memory
    for (let left = this.size, at = this.#first >>> 2; left > 0; left--, at += words.length) {
      this.layout.unpack(all, values, at)
      layout.pack(values, words)
      all.set(words, at)
    }
    this.layout = layout
    this.#reindex()
    return this
  }

  plain(layout: StateLayout = this.layout): StateTable {
    const table = new StateTable(layout, this.#options.reserve)
    copyStates(this, table)
    return table
  }

  makeRoom(count: number): boolean {
    const needed = this.size + count
    if (needed <= this.room) return true
    while (needed > capacity(this.memory.places)) if (!this.grow()) return false
    const allowed = clamp((this.#allowance - sleepToCome * this.sleepBytes) / 4, growth.least * this.#entries, growth.most * this.#entries)
    const wanted = Math.max(smallestIndex, allowed, (needed + 1) / loadMax)
    const entries = Math.min(16 * Math.ceil(wanted / 16), this.memory.places.indexMax)
    const room = Math.floor(loadMax * entries)
    this.#options.reserve(4 * (entries - this.#entries) + 4 * this.layout.words * (room - this.size))
    this.#entries = entries
    this.room = room
    this.#reindex()
    return true
  }

  grow(): boolean {
    this.#options.forget()
    return this.memory.grow()
  }

  /** Once the memory has grown, the states move on as far as the index needs, so that all memory that was ever touched is in use. */
  #reindex(): void {
    const { module, memory } = this
    const first = Math.max(this.#first, memory.places.index + 4 * this.#entries)
    const work = this.#options.helpers(this) ?? module
    if (first > this.#first) work.move(first, this.#first, 4 * this.layout.words * this.size)
    this.#first = first
    module.states.value = first
    module.entryCount.value = this.#entries
    work.indexStates()
  }
}
