/**
 * The two membership structures behind an external WebAssembly set (see `assembly/keys.ts`). The compact hash set stores the keys
 * themselves and is faster. The fingerprint index takes constant memory per key, however wide, but confirms matches by reading the log.
 */
import { invariant } from '../../core/invariant.ts'
import type { ExternalStateLog } from '../store/disk-set.ts'
import { FingerprintIndex } from '../store/fingerprint-index.ts'
import type { StateLayout } from '../store/layout.ts'
import { CompactHashSet } from './compact-hash-set.ts'
import { candidatesMax, type ExternalMemoryLayout, roundBytes, type WasmMemory } from './memory.ts'
import { type ExternalSearchExports, type FunctionTable, functionTable, type VisitedSetCallbacks } from './module.ts'

/** The WebAssembly instance that uses the keys. */
export interface ExternalInstance {
  readonly memory: WasmMemory<ExternalMemoryLayout>
  readonly module: ExternalSearchExports
}

export interface KeyBackendOptions {
  readonly layout: StateLayout
  readonly store: ExternalStateLog
  readonly shardBuckets: number
  readonly isBySymmetry: boolean
  readonly reserve: (bytes: number) => void
}

/** Holds nearly all of the set's memory, which is reused when states are repacked. */
export type KeySet = CompactHashSet | FingerprintIndex

export interface KeyBackend {
  readonly set: KeySet
  /** The imports for instantiating the module. */
  readonly table: FunctionTable
  readonly host: VisitedSetCallbacks
  /** Inserts the keys of all logged states. If memory runs out, the recycled structure remains usable. */
  begin(instance: ExternalInstance): void
  /** Ensures capacity for all states that can be added before the next call. */
  makeRoom(instance: ExternalInstance): void
  /** Notifies the backend that all states have been written to the log. */
  flushed(): void
}

function unexpectedCallback(): never {
  invariant(false, 'the compiled search must probe buckets without a callback')
}

export class CompactKeyBackend implements KeyBackend {
  readonly host: VisitedSetCallbacks = { askFetch: unexpectedCallback, askKnown: unexpectedCallback }
  readonly #options: KeyBackendOptions
  readonly set: CompactHashSet

  constructor(options: KeyBackendOptions, recycled: KeySet | null) {
    this.#options = options
    this.set = new CompactHashSet(
      options.layout,
      options.shardBuckets,
      options.reserve,
      recycled instanceof CompactHashSet ? recycled : null,
    )
  }

  get table(): FunctionTable {
    return this.set.table
  }

  begin(instance: ExternalInstance): void {
    const { memory, module } = instance
    const { size } = this.#options.store
    this.set.begin(size + memory.places.foundMax)
    module.partCount.value = this.set.parts
    for (let done = 0; done < size; ) {
      const count = readInto(instance, this.#options, done, size - done)
      module.enterAll(memory.places.read, count)
      done += count
    }
  }

  makeRoom({ memory, module }: ExternalInstance): void {
    this.set.makeRoom((module.size.value >>> 0) + memory.places.foundMax)
    module.partCount.value = this.set.parts
  }

  flushed(): void {}
}

export class FingerprintKeyBackend implements KeyBackend {
  readonly table: FunctionTable = functionTable()
  readonly #options: KeyBackendOptions
  #recycled: FingerprintIndex | null
  #index: FingerprintIndex | null = null
  #words: Int32Array = new Int32Array(0)

  constructor(options: KeyBackendOptions, recycled: KeySet | null) {
    this.#options = options
    this.#recycled = recycled instanceof FingerprintIndex ? recycled : null
  }

  readonly host: VisitedSetCallbacks = {
    askFetch: (keys, count, stride) => this.set.prefetch(this.#words, keys >>> 2, count, stride >>> 2),
    askKnown: (key, shouldInsert) => {
      const index = this.set
      const { size } = index
      return shouldInsert ? index.put(this.#words, key >>> 2) < size : index.find(this.#words, key >>> 2) >= 0
    },
  }

  get set(): FingerprintIndex {
    invariant(this.#index !== null, 'the key index must be created before it is used')
    return this.#index
  }

  begin(instance: ExternalInstance): void {
    const { memory, module } = instance
    const { layout, store, isBySymmetry, reserve } = this.#options
    /** Reads and canonicalizes states in place. Returns their number and their total orbit size. */
    const readForms = (from: number, count: number): readonly [number, number] => {
      const readCount = readInto(instance, this.#options, from, count)
      return [readCount, module.formAll(memory.places.read, readCount)]
    }
    const read = (from: number, to: Int32Array): number => {
      if (!isBySymmetry) return store.read(from, layout, to)
      const [count] = readForms(from, to.length / layout.words)
      const at = memory.places.read >>> 2
      to.set(memory.words.subarray(at, at + count * layout.words))
      return count
    }
    this.#index = new FingerprintIndex(layout.words, store.size, read, store.paging, reserve, this.#recycled)
    this.#recycled = null
    this.#words = memory.words
    module.isIndexed.value = 1
    for (let done = 0; isBySymmetry && done < store.size; ) {
      const [count, states] = readForms(done, store.size - done)
      module.represented.value += states
      done += count
    }
  }

  /** Grows the set before a round, because running out of memory in the middle of one would leave states without parents. */
  makeRoom(): void {
    this.set.ensureCapacity(this.set.size + candidatesMax)
  }

  flushed(): void {
    this.set.states.dropRecent()
  }
}

/** Reads up to `count` states into the module's read buffer, and returns their number. */
function readInto({ memory }: ExternalInstance, { store, layout }: KeyBackendOptions, from: number, count: number): number {
  const at = memory.places.read >>> 2
  const most = Math.floor(roundBytes / 4 / layout.words)
  return store.read(from, layout, memory.words.subarray(at, at + Math.min(count, most) * layout.words))
}
