/**
 * The two membership structures behind an external WebAssembly set (see `assembly/keys.ts`). The compact hash set stores the keys
 * themselves and is faster. The fingerprint index takes constant memory per key, however wide, but confirms matches by reading the log.
 */
import { invariant } from '../../core/invariant.ts'
import type { StateStore } from '../store/disk-set.ts'
import { KeptIndex } from '../store/fingerprint-index.ts'
import type { StateLayout } from '../store/layout.ts'
import { Buckets } from './compact-hash-set.ts'
import { type CompiledMemory, candidatesMax, type KeptPlaces, roundBytes } from './memory.ts'
import { type FunctionTable, functionTable, type KeptExports, type KeyQuestions } from './module.ts'

/** The WebAssembly instance that uses the keys. */
export interface KeyedLoop {
  readonly memory: CompiledMemory<KeptPlaces>
  readonly module: KeptExports
}

export interface KeysOptions {
  readonly layout: StateLayout
  readonly store: StateStore
  readonly isBySymmetry: boolean
  readonly reserve: (bytes: number) => void
}

/** Holds nearly all of the set's memory, which is reused when states are repacked. */
export type KeySet = Buckets | KeptIndex

export interface KeptKeys {
  readonly set: KeySet
  /** The imports for instantiating the module. */
  readonly table: FunctionTable
  readonly questions: KeyQuestions
  /** Inserts the keys of all logged states. If memory runs out, the recycled structure remains usable. */
  begin(loop: KeyedLoop): void
  /** Ensures capacity for all states that can be added before the next call. */
  makeRoom(loop: KeyedLoop): void
  /** Call after all states have been written to the log. */
  flushed(): void
}

function unasked(): never {
  invariant(false, 'the loop looks into buckets by itself')
}

export class KeysInBuckets implements KeptKeys {
  readonly questions: KeyQuestions = { askFetch: unasked, askKnown: unasked }
  readonly #options: KeysOptions
  readonly set: Buckets

  constructor(options: KeysOptions, before: KeySet | null) {
    this.#options = options
    this.set = new Buckets(options.layout, options.reserve, before instanceof Buckets ? before : null)
  }

  get table(): FunctionTable {
    return this.set.table
  }

  begin(loop: KeyedLoop): void {
    const { memory, module } = loop
    const { size } = this.#options.store
    this.set.begin(size + memory.places.foundMax)
    module.partCount.value = this.set.parts
    for (let done = 0; done < size; ) {
      const count = readInto(loop, this.#options, done, size - done)
      module.enterAll(memory.places.read, count)
      done += count
    }
  }

  makeRoom({ memory, module }: KeyedLoop): void {
    this.set.makeRoom((module.size.value >>> 0) + memory.places.foundMax)
    module.partCount.value = this.set.parts
  }

  flushed(): void {}
}

export class KeysByIndex implements KeptKeys {
  readonly table: FunctionTable = functionTable()
  readonly #options: KeysOptions
  #before: KeptIndex | null
  #index: KeptIndex | null = null
  #words: Int32Array = new Int32Array(0)

  constructor(options: KeysOptions, before: KeySet | null) {
    this.#options = options
    this.#before = before instanceof KeptIndex ? before : null
  }

  readonly questions: KeyQuestions = {
    askFetch: (keys, count, apart) => this.set.fetch(this.#words, keys >>> 2, count, apart >>> 2),
    askKnown: (key, isKept) => {
      const index = this.set
      const { size } = index
      return isKept ? index.put(this.#words, key >>> 2) < size : index.find(this.#words, key >>> 2) >= 0
    },
  }

  get set(): KeptIndex {
    invariant(this.#index !== null, 'keys are asked for after they have begun')
    return this.#index
  }

  begin(loop: KeyedLoop): void {
    const { memory, module } = loop
    const { layout, store, isBySymmetry, reserve } = this.#options
    /** Reads and canonicalizes states in place. Returns their number and their total orbit size. */
    const readForms = (from: number, count: number): readonly [number, number] => {
      const some = readInto(loop, this.#options, from, count)
      return [some, module.formAll(memory.places.read, some)]
    }
    const read = (from: number, to: Int32Array): number => {
      if (!isBySymmetry) return store.read(from, layout, to)
      const [count] = readForms(from, to.length / layout.words)
      const at = memory.places.read >>> 2
      to.set(memory.words.subarray(at, at + count * layout.words))
      return count
    }
    this.#index = new KeptIndex(layout.words, store.size, read, reserve, this.#before)
    this.#before = null
    this.#words = memory.words
    module.isIndexed.value = 1
    for (let done = 0; isBySymmetry && done < store.size; ) {
      const [count, states] = readForms(done, store.size - done)
      module.represented.value += states
      done += count
    }
  }

  /** Grow in advance, because running out of memory in the middle of a round would leave states without parents. */
  makeRoom(): void {
    this.set.makeRoom(this.set.size + candidatesMax)
  }

  flushed(): void {
    this.set.states.forgetRecent()
  }
}

/** Reads up to `count` states into the module's read buffer, and returns their number. */
function readInto({ memory }: KeyedLoop, { store, layout }: KeysOptions, from: number, count: number): number {
  const at = memory.places.read >>> 2
  const most = Math.floor(roundBytes / 4 / layout.words)
  return store.read(from, layout, memory.words.subarray(at, at + Math.min(count, most) * layout.words))
}
