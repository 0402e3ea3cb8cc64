/** The memory of the compiled search: states and their index, what is known of the model, and sleep sets. */
import type { Memory, WebAssemblyApi } from './module.ts'
import { tuning } from './tuning.ts'

const page = 2 ** 16
/** All that WebAssembly can address, but for a page. */
const largest = 2 ** 32 - page

/** What stands where. What is known and the sleep sets move when the memory grows. */
export interface Places {
  /** What a round works with, see `assembly/places.ts`. */
  readonly round: number
  /** What is known of the model, and where that ends. */
  readonly known: number
  readonly knownEnd: number
  /** The sleep sets of the states that wait to be expanded, and where they must end. */
  readonly sleep: number
  readonly sleepEnd: number
}

export interface IndexedPlaces extends Places {
  /** The places in which several threads expand states, see `assembly/rounds.ts`. */
  readonly rounds: number
  /** The index, which the states follow, and the most entries that it can have. */
  readonly index: number
  readonly indexMax: number
}

/** Where the states themselves are kept elsewhere. */
export interface KeptPlaces extends Places {
  /** Those that are expanded next. */
  readonly states: number
  /** Those that were found last, and how many. */
  readonly found: number
  readonly foundMax: number
  /** Of a search by symmetry: the successors of a round that the boundary has cut off, and the tables of `image-tables.ts`. */
  readonly beyond: number
  readonly images: number
  /** What the successors of a round are known by (`assembly/keys.ts`), and states that are read to make them known. */
  readonly keys: number
  readonly read: number
}

export const roundBytes: number = 2 ** 19
/** Successors that a round has room for. */
export const candidatesMax: number = 2 ** 13
/** Of the place of a round of several threads. */
export const placeBytes: number = 2 ** 20
/** Before it is what threads tell each other, see `assembly/together.ts`. */
const round = 2 ** 11

/** Words that a processor may fetch at once: a line of its cache, or a pair of them. */
export const line = 32

/** Thrown where no more can be known of the model. */
export class KnownFull extends Error {}

/** How a memory is divided. */
export interface Division<P extends Places> {
  /** How many bytes it can have, step by step. */
  readonly sizes: readonly number[]
  readonly placesIn: (bytes: number) => P
  /** Other threads use it, too. */
  readonly isShared: boolean
}

export class CompiledMemory<P extends Places = Places> {
  readonly memory: Memory
  places: P
  /** Everything, as words; replaced when the memory grows. */
  words: Int32Array
  readonly #division: Division<P>
  #step: number
  /** Where what is known begins, ends, and must end. */
  #known: { readonly start: number; next: number; readonly end: number }

  /**
   * @param step of its sizes, to begin with
   * @throws RangeError where the machine has no room for it
   */
  constructor(api: WebAssemblyApi, division: Division<P>, step = 0) {
    this.#division = division
    this.#step = step
    const bytes = division.sizes[step] as number
    this.memory = new api.Memory({ initial: bytes / page, maximum: 2 ** 16, shared: division.isShared })
    this.words = new Int32Array(this.memory.buffer)
    this.places = division.placesIn(bytes)
    this.#known = { start: this.places.known, next: this.places.known, end: this.places.knownEnd }
  }

  /** How many bytes are in use for what is known of the model. */
  get knownBytes(): number {
    return this.#known.next - this.#known.start
  }

  /** Sleep sets are lost. Returns whether there was a larger memory. */
  grow(): boolean {
    const { sizes, placesIn } = this.#division
    const bytes = sizes[this.#step + 1]
    if (bytes === undefined) return false
    try {
      this.memory.grow((bytes - (sizes[this.#step] as number)) / page)
    } catch {
      return false
    }
    this.#step++
    this.words = new Int32Array(this.memory.buffer)
    this.places = placesIn(bytes)
    return true
  }

  /** Begins anew with what is known. */
  forget(): void {
    const { known, knownEnd } = this.places
    this.#known = { start: known, next: known, end: knownEnd }
  }

  /**
   * The address of so many words, which are 0.
   * @throws KnownFull
   */
  take(words: number): number {
    const address = this.#known.next
    const next = address + 4 * words
    if (next > this.#known.end) throw new KnownFull()
    this.#known.next = next
    this.words.fill(0, address >>> 2, next >>> 2)
    return address
  }

  /** As `take`, for words that one thread keeps writing: other threads would have to fetch whatever stands beside them anew each time. */
  takeApart(words: number): number {
    return this.take(words + 2 * line) + 4 * line
  }

  /** Writes a word that tells other threads that what it leads to is there. */
  publish(address: number, word: number): void {
    Atomics.store(this.words, address >>> 2, word)
  }
}

/** A memory for states and their index; `places` is how many rounds several threads can have at hand. */
export function memoryFor(api: WebAssemblyApi, wordsPerState: number, states: number, places: number): CompiledMemory<IndexedPlaces> {
  const others = places * placeBytes
  const sizes = tuning.memory.map((size) => Math.min(size + others, largest))
  const rounds = round + roundBytes
  const index = rounds + others
  // An eighth is for what is known of the model, and one for sleep sets.
  const placesIn = (bytes: number): IndexedPlaces => {
    const sleep = bytes - (bytes - others) / 8
    const known = sleep - (bytes - others) / 8
    const indexMax = 16 * Math.floor((known - index) / (4 + loadMax * 4 * wordsPerState) / 16)
    return { round, rounds, index, indexMax, known, knownEnd: sleep, sleep, sleepEnd: bytes }
  }
  const step = sizes.findIndex((size) => capacity(placesIn(size)) >= states)
  const division = { sizes, placesIn, isShared: places > 0 }
  return new CompiledMemory(api, division, step < 0 ? sizes.length - 1 : step)
}

/** States that may be found after it is time to write them elsewhere: those of a round, or those that one state of the model leads to. */
const moreStates = 2 ** 17

/** A memory for a search whose states are kept elsewhere. */
export function keptMemory(api: WebAssemblyApi, wordsPerState: number, imageBytes: number): CompiledMemory<KeptPlaces> {
  const bytesPerState = 4 * wordsPerState
  const placesIn = (bytes: number): KeptPlaces => {
    const states = round + roundBytes
    const found = states + tuning.windowStates * bytesPerState
    const foundMax = tuning.windowStates + moreStates
    const beyond = found + foundMax * bytesPerState
    const images = beyond + roundBytes
    const keys = images + imageBytes
    const read = keys + roundBytes
    const known = read + roundBytes
    const sleep = known + Math.floor((bytes - known) / 16) * 8
    return { round, states, found, foundMax, beyond, images, keys, read, known, knownEnd: sleep, sleep, sleepEnd: bytes }
  }
  return new CompiledMemory(api, { sizes: [tuning.memory.at(-1) as number], placesIn, isShared: false })
}

/** How full the index may be: beyond this, looking something up takes many steps. */
export const loadMax = 0.85

/** How many states there is room for. */
export function capacity({ indexMax }: IndexedPlaces): number {
  return Math.floor(loadMax * indexMax)
}
