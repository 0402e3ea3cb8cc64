/** The states of a search in the memory of its compiled loop: packed words by number, and an index of numbers by hash. */
import type { StateLayout } from '../layout.ts'
import { type States, StateTable } from '../state-table.ts'
import { type CompiledMemory, capacity, type IndexedPlaces, loadMax, memoryFor, type Places } from './memory.ts'
import { type EngineQuestions, type Exports, instantiate, moduleFor, webAssembly } from './module.ts'

const smallestIndex = 2 ** 12

export interface CompiledOptions {
  readonly questions: EngineQuestions
  readonly reserve: (bytes: number) => void
  /** Is told before the memory grows: what is known of the model may then be overwritten. */
  readonly growing: () => void
  /** Indexes the states anew with other threads. Returns whether there are any for this. */
  readonly indexTogether: (states: CompiledStates) => boolean
  /** How many rounds other threads work in, if any do. */
  readonly roundCount: number
}

/** The states of a search that the compiled loop takes part in. */
export abstract class LoopStates<P extends Places = Places, E extends Exports = Exports> implements States {
  readonly layout: StateLayout
  readonly memory: CompiledMemory<P>
  readonly module: E
  /** Of the largest level so far. */
  sleepBytes = 0

  constructor(layout: StateLayout, memory: CompiledMemory<P>, module: E) {
    this.layout = layout
    this.memory = memory
    this.module = module
  }

  abstract readonly bytes: number
  abstract get(id: number, words: Int32Array): void
  abstract copy(from: number, to: Int32Array): void
  abstract widen(): States
  /** Makes room for more states. Returns whether there is any. */
  abstract makeRoom(count: number): boolean
  /** Moves to a larger memory. Returns whether there is one. */
  abstract grow(): boolean
  /** The same states without the loop. */
  abstract plain(): States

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

  #scratch(words: Int32Array): number {
    const { round } = this.memory.places
    this.memory.words.set(words, round >>> 2)
    return round
  }
}

export class CompiledStates extends LoopStates<IndexedPlaces> {
  readonly #options: CompiledOptions
  #room = 0
  #indexed = smallestIndex

  private constructor(layout: StateLayout, memory: CompiledMemory<IndexedPlaces>, module: Exports, options: CompiledOptions) {
    super(layout, memory, module)
    this.#options = options
    this.#place()
  }

  /** The same states under the same numbers; `null` where they cannot be kept like this. */
  static of(states: States, layout: StateLayout, options: CompiledOptions): CompiledStates | null {
    const { words } = layout
    const module = moduleFor(words, options.roundCount > 0 ? 'shared' : 'alone')
    if (webAssembly === undefined || module === null) return null
    let made: CompiledStates
    try {
      const memory = memoryFor(webAssembly, words, 2 * states.size, options.roundCount)
      made = new CompiledStates(layout, memory, instantiate(module, memory.memory, options.questions), options)
    } catch (error) {
      if (error instanceof RangeError) return null
      throw error
    }
    copyStates(states, made)
    return made
  }

  /** With the sleep sets of two levels. */
  get bytes(): number {
    return 4 * (this.#indexed + this.layout.words * this.size) + 2 * this.sleepBytes
  }

  override put(words: Int32Array): number {
    // The limit on memory ends the search where this fails.
    if (!this.makeRoom(1)) this.#options.reserve(Number.POSITIVE_INFINITY)
    return super.put(words)
  }

  get(id: number, words: Int32Array): void {
    const from = (this.memory.places.states >>> 2) + id * words.length
    const { words: all } = this.memory
    for (let i = 0; i < words.length; i++) words[i] = all[from + i] as number
  }

  copy(from: number, to: Int32Array): void {
    const at = (this.memory.places.states >>> 2) + from * this.layout.words
    to.set(this.memory.words.subarray(at, at + to.length))
  }

  widen(): States {
    const layout = this.layout.wider()
    return CompiledStates.of(this, layout, this.#options) ?? this.plain(layout)
  }

  plain(layout: StateLayout = this.layout): StateTable {
    const table = new StateTable(layout, this.#options.reserve)
    copyStates(this, table)
    return table
  }

  makeRoom(count: number): boolean {
    const needed = this.size + count
    if (needed <= this.#room) return true
    while (needed > capacity(this.memory.places)) if (!this.grow()) return false
    while (needed > loadMax * this.#indexed) this.#indexed *= 2
    this.#options.reserve(4 * this.#indexed + 4 * this.layout.words * (loadMax * this.#indexed - this.size))
    this.#reindex()
    return true
  }

  grow(): boolean {
    this.#options.growing()
    if (!this.memory.grow()) return false
    this.#place()
    return true
  }

  #place(): void {
    const { states, index, round } = this.memory.places
    this.module.states.value = states
    this.module.index.value = index
    this.module.scratch.value = round
    this.#reindex()
  }

  #reindex(): void {
    const { module } = this
    module.indexMask.value = this.#indexed - 1
    if (!this.#options.indexTogether(this)) {
      module.clearIndex(0, this.#indexed)
      module.indexStates(0, this.size)
    }
    this.#room = Math.floor(loadMax * this.#indexed)
  }
}

/** Adds states to another table, from this number on. */
export function copyStates(from: States, to: States, first: number = 0): void {
  const before = new Int32Array(from.layout.words)
  const after = new Int32Array(to.layout.words)
  const values = new Int32Array(from.layout.wordOf.length)
  for (let id = first; id < from.size; id++) {
    from.get(id, before)
    from.layout.unpack(before, values)
    to.layout.pack(values, after)
    to.put(after)
  }
}
