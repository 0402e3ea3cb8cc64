/** Expands the front of a breadth-first search with the fastest `Expander` that applies, and owns the storage of the states that it finds. */
import { throwIfHalted } from '../../core/halt.ts'
import type { Expander } from '../engine/expander.ts'
import { type Search, StateIntArray } from '../search/search.ts'
import { ThreadExpander } from '../threads/thread-expander.ts'
import { limitWorkers } from '../wasm/worker-pool.ts'
import { CallCounter } from './call-counter.ts'
import { Checkpointer } from './checkpointer.ts'
import { JavaScriptExpander, TieredExpander } from './expanders.ts'
import type { Frontier } from './frontier.ts'
import { InferringExpander } from './inferring-expander.ts'
import { StoragePolicy } from './storage-policy.ts'

/** The workers of WebAssembly count as used only if they have shared at least this part of the states. */
const sharedShareMin = 0.05

export class BatchExpander {
  readonly parents: StateIntArray = new StateIntArray()
  readonly checkpointer: Checkpointer | undefined
  readonly storage: StoragePolicy
  readonly counted: CallCounter
  readonly #search: Search
  readonly #frontier: Frontier
  /** The counts of the checkpoint that the search continues. */
  readonly #earlier: { readonly generated: number; readonly terminal: number }
  readonly #local: JavaScriptExpander
  readonly #threaded: ThreadExpander | undefined
  readonly #tiered: Expander

  constructor(search: Search, frontier: Frontier) {
    const { space, findings, limits, caches, journal, workers = 1, startThread: start } = search
    const { parents } = this
    const currentDepth = (): number => frontier.levels.length
    this.#search = search
    this.#frontier = frontier
    this.#earlier = journal?.saved?.checkpoint ?? { generated: 0, terminal: 0 }
    this.checkpointer = journal && new Checkpointer(search, journal, parents)
    this.storage = new StoragePolicy(search, parents, this.checkpointer?.states ?? null, (found, state) =>
      findings.addStateFindings(found, currentDepth() + 1, { state }),
    )
    caches.dropCopy = () => this.storage.compiled?.dropCache()
    this.#local = new JavaScriptExpander(search, parents, currentDepth)
    this.counted = new CallCounter(space, frontier.earlier)
    const threadsMax = limitWorkers(limits.memoryMax, workers, space.machine.settings) - 1
    const mayDispatch = (): boolean => this.counted.isExtrapolating
    if (start && threadsMax > 0)
      this.#threaded = new ThreadExpander(search, { local: this.#local, parents, currentDepth, mayDispatch, start, threadsMax })
    this.#tiered = search.inference
      ? new InferringExpander(search, search.inference, this.#local)
      : new TieredExpander(search, this.storage, this.#threaded ?? this.#local, parents)
  }

  get generated(): number {
    return this.#earlier.generated + this.#tiered.generated
  }

  get terminal(): number {
    return this.#earlier.terminal + this.#tiered.terminal
  }

  /** The number of threads that have shared the work. */
  get workers(): number {
    const { workers, sharedStates } = this.storage.compiledCounts
    const { head, earlier } = this.#frontier
    return Math.max(this.#threaded?.workers ?? 1, sharedStates >= sharedShareMin * (head - earlier) ? workers : 1)
  }

  addInitial(state: ArrayLike<number>): void {
    this.#local.addInitial(state)
    this.#search.caches.trim()
  }

  /** Expands one or more states of the current level, until the search has `sizeMax` states. Returns their number. */
  expandNext(sizeMax: number): number {
    this.#search.caches.trim()
    this.counted.begin()
    const expanded = this.#tiered.expand(this.#frontier.head, this.#frontier.levelEnd, sizeMax)
    this.counted.end(this.storage.compiled !== null)
    // WebAssembly completes its round and returns, although a halt has left states unchecked.
    throwIfHalted()
    return expanded
  }

  restoreCheckpoint(): void {
    const { checkpointer, storage } = this
    const saved = this.#search.journal?.saved
    if (saved) checkpointer?.restore(saved, () => storage.resume(checkpointer.states.size))
  }

  saveCheckpoint(): void {
    if (this.checkpointer === undefined) return
    this.storage.compiled?.flushCounts()
    this.checkpointer.save({ ...this.#frontier.save(), generated: this.generated, terminal: this.terminal })
  }
}
