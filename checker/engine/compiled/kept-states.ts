/**
 * The states of a search that are kept elsewhere, such as on a disk. In memory are those that are expanded next, those that were found last, and for each of
 * all states what tells that it is known (`buckets.ts`, `halves.ts`). In a search by symmetry, that is the form of its orbit.
 */
import type { StateLayout } from '../layout.ts'
import { type States, StateTable } from '../state-table.ts'
import type { Images } from '../symmetry/images.ts'
import type { SymmetryCheck } from '../symmetry/symmetry-check.ts'
import { Buckets, wordBitsOf } from './buckets.ts'
import { copyStates, LoopStates } from './compiled-states.ts'
import { Halves, type PairBits, pairWordBits } from './halves.ts'
import { ImageTables } from './image-tables.ts'
import { type CompiledMemory, type KeptPlaces, keptMemory } from './memory.ts'
import { type EngineQuestions, instantiate, type KeptExports, type KeptQuestions, moduleFor, webAssembly } from './module.ts'
import { tuning } from './tuning.ts'

/** Where the states are. */
export interface StateStore {
  /** How many states it has. */
  readonly size: number
  /** Adds all states that are new since the last time. */
  flush(): void
  /** Reads states from this one on, packed as the layout says, and as many as `to` has room for or fewer. Returns how many. */
  read(from: number, layout: StateLayout, to: Int32Array): number
}

/** Where one state is kept for all that are alike by symmetry. */
export interface KeptOrbits {
  readonly images: Images
  /** `null` where the model is known to be symmetric. */
  readonly check: SymmetryCheck | null
  /** An empty table that does the same without the loop. */
  plain(layout: StateLayout): States
}

export interface KeptOptions {
  readonly store: StateStore
  /** Only then is it worth the time to know states by their halves. */
  readonly isOnDisk: boolean
  readonly orbits: KeptOrbits | null
  readonly questions: EngineQuestions
  readonly reserve: (bytes: number) => void
}

/** The states at hand to be expanded. */
interface Reach {
  readonly from: number
  readonly to: number
  readonly address: number
}

const nothing: Reach = { from: 0, to: 0, address: 0 }

export class KeptStates extends LoopStates<KeptPlaces, KeptExports> {
  readonly sleepBytesMax: number = Number.POSITIVE_INFINITY
  readonly #options: KeptOptions
  readonly #buckets: Buckets
  readonly #halves: Halves
  #reach = nothing
  /** The first of those that were found last. */
  #first = 0
  #sought = -1
  #soughtWords: Int32Array = new Int32Array(0)

  private constructor(
    layout: StateLayout,
    memory: CompiledMemory<KeptPlaces>,
    module: KeptExports,
    buckets: Buckets,
    options: KeptOptions,
  ) {
    super(layout, memory, module)
    this.#options = options
    this.#buckets = buckets
    this.#halves = new Halves(layout, memory, module, (from, count) => this.#read(from, count))
    module.scratch.value = memory.places.round
    module.keys.value = memory.places.keys
    module.size.value = options.store.size
    module.beyond.value = options.orbits?.check ? memory.places.beyond : 0
    module.beyondEnd.value = memory.places.images
    this.#place()
    this.#enter(this.#areHalvesDue ? this.#halves.review(this.size) : null)
  }

  /** `null` where states with this layout cannot be told by so few bytes, or have too many images. */
  static of(layout: StateLayout, options: KeptOptions, before: Buckets | null = null): KeptStates | null {
    const module = moduleFor(layout.words, 'kept')
    const tables = options.orbits === null ? undefined : ImageTables.of(options.orbits.images, layout)
    if (webAssembly === undefined || module === null || tables === null || !Buckets.fit(layout)) return null
    try {
      const memory = keptMemory(webAssembly, layout.words, tables?.bytes ?? 0, options.isOnDisk)
      const buckets = new Buckets(layout, options.reserve, before)
      const questions: KeptQuestions = {
        ...options.questions,
        askImages: (piece, value, row) => tables?.fill(piece, value, memory.words, row),
      }
      const search = instantiate(module, memory.memory, questions, buckets.table) as KeptExports
      tables?.place(search, memory.words, memory.places.images)
      return new KeptStates(layout, memory, search, buckets, options)
    } catch (error) {
      if (error instanceof RangeError) return null
      throw error
    }
  }

  get bytes(): number {
    return this.#buckets.bytes + this.#halves.bytes + this.sleepBytes
  }

  get #areHalvesDue(): boolean {
    return this.#options.isOnDisk && this.#halves.isDue(this.size)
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

  /** Of the states that are known, this one has its number from now on where it is looked up; the others have any. */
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

  widen(): States {
    const layout = this.layout.tight()
    const wider = KeptStates.of(layout, this.#options, this.#buckets)
    if (wider === null) return this.plain(layout)
    copyStates(this, wider, wider.size)
    return wider
  }

  plain(layout: StateLayout = this.layout): States {
    const table = this.#options.orbits?.plain(layout) ?? new StateTable(layout, this.#options.reserve)
    copyStates(this, table)
    return table
  }

  /** To be called where the parents of all states are known. */
  makeRoom(): boolean {
    if (this.size - this.#first >= tuning.windowStates) {
      this.#options.store.flush()
      this.#place()
      if (this.#areHalvesDue) {
        const bits = this.#halves.review(this.size)
        if (bits !== null || this.#halves.isUsed) this.#enter(bits)
      }
    }
    this.#buckets.makeRoom(this.size + this.memory.places.foundMax)
    this.module.partCount.value = this.#buckets.parts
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

  /** Where the first of all states would be. */
  #baseOf({ from, address }: Pick<Reach, 'from' | 'address'>): number {
    return (address - 4 * this.layout.words * from) | 0
  }

  /** Begins anew with the states that are found from now on. */
  #place(): void {
    this.#first = this.size
    this.module.found.value = this.#baseOf({ from: this.#first, address: this.memory.places.found })
    this.#reach = nothing
  }

  /** Reads at most so many states to where those are that are expanded next. Returns how many. */
  #read(from: number, count: number): number {
    const at = this.memory.places.states >>> 2
    const window = this.memory.words.subarray(at, at + Math.min(tuning.windowStates, count) * this.layout.words)
    return this.#options.store.read(from, this.layout, window)
  }

  /** Makes all states known. Where there is no memory for that, they stay known as they were. */
  #enter(bits: PairBits): void {
    const { module, size } = this
    const { places } = this.memory
    this.#buckets.begin(size + places.foundMax, bits === null ? wordBitsOf(this.layout) : pairWordBits(bits))
    this.#halves.use(bits)
    module.partCount.value = this.#buckets.parts
    module.represented.value = 0
    for (let done = 0; done < size; ) {
      const some = this.#read(done, size - done)
      module.enterAll(places.states, some)
      done += some
    }
  }
}
