/** Layout and allocation of the WebAssembly search's linear memory: states and their index, the transition cache, and sleep sets. */
import type { EngineSettings } from '../settings.ts'
import type { Memory, WebAssemblyApi } from './module.ts'

const page = 2 ** 16
/** The 32-bit address space, less one page. */
const maxMemoryBytes = 2 ** 32 - page

/** Byte offsets of the regions of linear memory. The transition cache and the sleep sets move when the memory grows. */
export interface MemoryLayout {
  /** The workspace for sequential rounds; see `assembly/layout.ts`. */
  readonly round: number
  /** The start of the tables for symmetry reduction. See `image-tables.ts`. */
  readonly images: number
  /** Start of the transition cache, which ends at `knownEnd`. */
  readonly known: number
  readonly knownEnd: number
  /** Start of the frontier's sleep sets, which end at `sleepEnd`. */
  readonly sleep: number
  readonly sleepEnd: number
}

/** The layout for a search that holds all states and their index in linear memory. */
export interface IndexedMemoryLayout extends MemoryLayout {
  /** The workspaces for parallel rounds; see `assembly/rounds.ts`. */
  readonly rounds: number
  /** Start of the hash index, which is followed by the states. `indexMax` is its maximum number of entries. */
  readonly index: number
  readonly indexMax: number
}

/** The layout for a search whose states are in external storage. */
export interface ExternalMemoryLayout extends MemoryLayout {
  /** The window of frontier states to expand next. */
  readonly states: number
  /** The buffer of new states not yet written out. `foundMax` is its capacity in states. */
  readonly found: number
  readonly foundMax: number
  /** The keys of a round's successors (`assembly/keys.ts`). `read` buffers stored states that are being added to the visited set. */
  readonly keys: number
  readonly read: number
}

/** Size of the sequential workspace. */
export const roundBytes: number = 2 ** 19
/** The maximum number of successors in a round. */
export const candidatesMax: number = 2 ** 13
/** Size of a parallel workspace. Must equal `PLACE` in `assembly/layout.ts`. */
export const workspaceBytes: number = 2 ** 20
/** The address of the workspace for sequential rounds. The 2 KB before it hold the control words of `assembly/parallel-bfs.ts`. */
const round = 2 ** 11

/** Words of padding that prevent false sharing: 128 bytes, since a CPU may fetch cache lines in pairs. */
export const paddingWords = 32

/** Thrown when the transition cache's region is exhausted. */
export class CacheFullError extends Error {}

/** The sizes that a memory can have, and its layout at each. */
export interface MemoryPlan<P extends MemoryLayout> {
  /** Sizes in bytes, in increasing order. */
  readonly sizes: readonly number[]
  readonly layoutFor: (bytes: number) => P
  /** Whether the memory is shared with worker threads. */
  readonly isShared: boolean
}

/** A WebAssembly memory, its current layout, and a bump allocator for the transition cache. */
export class WasmMemory<P extends MemoryLayout = MemoryLayout> {
  readonly memory: Memory
  places: P
  /** A view of the whole memory. It is replaced when the memory grows. */
  words: Int32Array
  readonly #plan: MemoryPlan<P>
  #step: number
  /** The allocator's region and its next free address. */
  #arena: { readonly start: number; next: number; readonly end: number }

  /**
   * @param step index of the initial size in `plan.sizes`
   * @throws RangeError if the memory cannot be allocated
   */
  constructor(api: WebAssemblyApi, plan: MemoryPlan<P>, step = 0) {
    this.#plan = plan
    this.#step = step
    const bytes = plan.sizes[step] as number
    this.memory = new api.Memory({ initial: bytes / page, maximum: 2 ** 16, shared: plan.isShared })
    this.words = new Int32Array(this.memory.buffer)
    this.places = plan.layoutFor(bytes)
    this.#arena = { start: this.places.known, next: this.places.known, end: this.places.knownEnd }
  }

  /** Bytes allocated to the transition cache. */
  get cacheBytes(): number {
    return this.#arena.next - this.#arena.start
  }

  /** Grows to the next size, which discards the sleep sets. Returns false if there is none or the allocation fails. */
  grow(): boolean {
    const { sizes, layoutFor } = this.#plan
    const bytes = sizes[this.#step + 1]
    if (bytes === undefined) return false
    try {
      this.memory.grow((bytes - (sizes[this.#step] as number)) / page)
    } catch {
      return false
    }
    this.#step++
    this.words = new Int32Array(this.memory.buffer)
    this.places = layoutFor(bytes)
    return true
  }

  /** Frees the whole transition cache, and moves the allocator to the current layout's cache region. */
  clearCache(): void {
    const { known, knownEnd } = this.places
    this.#arena = { start: known, next: known, end: knownEnd }
  }

  /**
   * Allocates zeroed words in the transition cache, and returns their byte address.
   * @throws CacheFullError
   */
  allocate(words: number): number {
    const address = this.#arena.next
    const next = address + 4 * words
    if (next > this.#arena.end) throw new CacheFullError()
    this.#arena.next = next
    this.words.fill(0, address >>> 2, next >>> 2)
    return address
  }

  /** Allocates with padding on both sides, to prevent false sharing of words that one thread writes often. */
  allocatePadded(words: number): number {
    return this.allocate(words + 2 * paddingWords) + 4 * paddingWords
  }

  /** Stores a word atomically, so that threads that see it also see all earlier writes. */
  publish(address: number, word: number): void {
    Atomics.store(this.words, address >>> 2, word)
  }
}

/**
 * Creates the smallest memory that holds `states` states and their index, or else the largest. It is shared if `workspaces` is positive.
 */
export function createIndexedMemory(
  api: WebAssemblyApi,
  settings: EngineSettings,
  wordsPerState: number,
  states: number,
  workspaces: number,
  imageBytes: number = 0,
): WasmMemory<IndexedMemoryLayout> {
  const fixedBytes = workspaces * workspaceBytes + page * Math.ceil(imageBytes / page)
  const sizes = settings.memorySizes.map((size) => Math.min(size + fixedBytes, maxMemoryBytes))
  const rounds = round + roundBytes
  const images = rounds + workspaces * workspaceBytes
  const index = rounds + fixedBytes
  // The transition cache and the sleep sets each get an eighth.
  const layoutFor = (bytes: number): IndexedMemoryLayout => {
    const sleep = bytes - (bytes - fixedBytes) / 8
    const known = sleep - (bytes - fixedBytes) / 8
    const indexMax = 16 * Math.floor((known - index) / (4 + loadMax * 4 * wordsPerState) / 16)
    return { round, rounds, images, index, indexMax, known, knownEnd: sleep, sleep, sleepEnd: bytes }
  }
  const step = sizes.findIndex((size) => capacity(layoutFor(size)) >= states)
  const plan = { sizes, layoutFor, isShared: workspaces > 0 }
  return new WasmMemory(api, plan, step < 0 ? sizes.length - 1 : step)
}

/** Slack in the buffer of new states, for those found by one round or one JavaScript expansion after a flush is due. */
const slackStates = 2 ** 17

/** Creates the memory for a search whose states are in external storage. */
export function createExternalMemory(
  api: WebAssemblyApi,
  settings: EngineSettings,
  wordsPerState: number,
  imageBytes: number,
): WasmMemory<ExternalMemoryLayout> {
  const bytesPerState = 4 * wordsPerState
  const layoutFor = (bytes: number): ExternalMemoryLayout => {
    const states = round + roundBytes
    const found = states + settings.windowStates * bytesPerState
    const foundMax = settings.windowStates + slackStates
    const images = found + foundMax * bytesPerState
    const keys = images + imageBytes
    const read = keys + roundBytes
    const known = read + roundBytes
    const sleep = known + Math.floor((bytes - known) / 16) * 8
    return { round, states, found, foundMax, images, keys, read, known, knownEnd: sleep, sleep, sleepEnd: bytes }
  }
  return new WasmMemory(api, { sizes: [settings.memorySizes.at(-1) as number], layoutFor: layoutFor, isShared: false })
}

/** Maximum load factor of the index. Probe sequences get long above it. */
export const loadMax = 0.85

/** Returns the maximum number of states that a layout can hold. */
export function capacity({ indexMax }: IndexedMemoryLayout): number {
  return Math.floor(loadMax * indexMax)
}
