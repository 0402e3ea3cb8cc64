/**
 * The threads of the parallel WebAssembly search. A workspace is the memory for the results of one round.
 *
 * A round is a batch of states that is expanded by one thread. In a parallel phase, all threads share one task, such as expanding a range
 * of states or moving bytes. The coordinator is the thread that runs the search.
 */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { clamp } from '../../core/collections.ts'
import { inlineAsUsual } from '../../core/inlining.ts'
import { invariant } from '../../core/invariant.ts'
import type { EngineSettings } from '../settings.ts'
import type { PhaseStatistics } from './backoff.ts'
import { candidatesMax, workspaceBytes } from './memory.ts'
import {
  type HostCallbacks,
  type IndexOperations,
  instantiate,
  moduleFor,
  type ParallelSearchExports,
  type SymmetryCallbacks,
} from './module.ts'
import { script } from './search-worker.embedded.ts'
import type { SearchWorkerData } from './search-worker.program.ts'
import type { WasmMemorySet } from './visited-set.ts'

const workersMax = 64
/** Memory budget required per thread. A thread uses about 20 MB, so this leaves most of the budget for states. */
const bytesPerWorker = 2 ** 27
/** Maximum bytes of group descriptors. A workspace has no room for the lookup counters of more. */
const maxDescriptorBytes = 2 ** 16
/** Number of polls for work before a thread checks the clock. They take about as long as one round. */
const spinPolls = 2000
/**
 * Milliseconds that a thread spins before it sleeps, if every thread has a core. A sleeping virtual core can take milliseconds to wake. By
 * then the others have run out of workspaces and sleep too, and the stall repeats.
 */
const spinMs = 20
/** The most parallel phases for moving bytes between overlapping ranges. A move that would need more is done by one thread. */
const movesMax = 16

/** Limits the requested number of threads by the memory budget and the number of cores. */
export function limitWorkers(bytes: number, requested: number, { threadsMax }: EngineSettings): number {
  return clamp(Math.floor(bytes / bytesPerWorker), 1, Math.min(requested, threadsMax, workersMax))
}

/** Returns the workspaces per thread. They add up to at most `IN_FLIGHT_MAX`, enough to keep working while one thread is descheduled. */
export function placesEach(workers: number): number {
  return Math.floor(256 / workers)
}

const returnMiss = (): number => 0
const host: HostCallbacks & SymmetryCallbacks = {
  askSuccessors: returnMiss,
  askArguments: returnMiss,
  askOperation: returnMiss,
  askInside: returnMiss,
  askMayEnd: returnMiss,
  askCommute: returnMiss,
  askVerdict: returnMiss,
  askImages: returnMiss,
  askPruned: returnMiss,
}

/** A range [from, to) of states in one BFS level, to expand in parallel. */
export interface PhaseRange {
  readonly from: number
  readonly to: number
  /** The number of visited states at which the phase ends. It also ends when there is room for fewer than `spare` more. */
  readonly sizeMax: number
  readonly spare: number
}

/** Progress since the previous report. */
export interface RoundsReport {
  /** The number of states expanded. */
  readonly expanded: number
  /** ID of the first new state. `parentsAt` is the address of the new states' parent IDs. */
  readonly first: number
  readonly parentsAt: number
}

let poolCount = 0

/**
 * Starts the worker threads of a parallel BFS, and acts as their coordinator (see `assembly/parallel-bfs.ts` for the protocol). Workers
 * never load the model: they see only the shared memory, and all their host callbacks return 0.
 */
export class SearchWorkerPool implements IndexOperations {
  readonly #states: WasmMemorySet
  readonly #layout: WasmMemorySet['memory']['places']
  readonly #module: ParallelSearchExports
  /**
   * A second instance, through which the coordinator acts as a worker. Workers overwrite their globals each round and cannot call the host.
   */
  readonly #localWorker: ParallelSearchExports
  readonly #threads: Worker[] = []
  readonly #start: (thread: number) => Worker
  #canStart = true
  readonly #settings: EngineSettings
  #roundStates: number
  readonly #spinMs: number
  /** Milliseconds that the coordinator has been idle in this phase. */
  #waited = 0

  /** @param workers the maximum number of threads, including the coordinator */
  constructor(states: WasmMemorySet, workers: number) {
    const { memory, places } = states.memory
    const module = moduleFor(states.layout.words, 'shared') as object
    const common = { rounds: places.rounds, placesEach: placesEach(workers), team: ++poolCount }
    this.#states = states
    this.#settings = states.settings
    this.#roundStates = states.settings.roundStates
    // Do not spin if there are more threads than cores, as in tests.
    this.#spinMs = workers <= availableParallelism() ? spinMs : 0
    this.#layout = places
    this.#module = states.module as ParallelSearchExports
    this.#localWorker = instantiate(module, memory, host) as ParallelSearchExports
    for (const [name, value] of Object.entries(common) as [keyof typeof common, number][]) {
      this.#module[name].value = value
      this.#localWorker[name].value = value
    }
    const { PLACE, CANDIDATES } = this.#module
    invariant(PLACE.value === workspaceBytes && CANDIDATES.value === candidatesMax, 'the workspace size must match the WebAssembly module')
    this.#start = (thread) => {
      const workerData: SearchWorkerData = {
        module,
        memory,
        callbacks: Object.keys(host),
        globals: { ...common, thread },
        spinPolls,
        spinMs: this.#spinMs,
        v8Flags: inlineAsUsual(),
      }
      return new Worker(script, { eval: true, execArgv: [], workerData })
    }
  }

  /** Starts workers until there are `workers` threads, including the coordinator, and returns the count. Start-up failures are ignored. */
  growTo(workers: number): number {
    try {
      while (this.#canStart && this.#threads.length + 1 < workers) {
        const thread = this.#start(this.#threads.length + 1)
        thread.on('error', () => {}).unref()
        this.#threads.push(thread)
      }
    } catch {
      this.#canStart = false
    }
    return this.#threads.length + 1
  }

  /** Returns whether the pool is still valid for `states`. Growing the memory invalidates it. */
  isFor(states: WasmMemorySet): boolean {
    return states === this.#states && states.memory.places === this.#layout
  }

  isWorthwhile(states: number): boolean {
    const { partsEnd, parts } = this.#module
    return states >= this.#settings.roundsMin * this.#settings.roundStates && partsEnd.value - parts.value <= maxDescriptorBytes
  }

  /**
   * Runs one parallel phase, with the same result as sequential calls to `expand` and `settle`.
   * @param accept called with each batch of accepted rounds; returns false to end the phase
   */
  explore({ from, to, sizeMax, spare }: PhaseRange, accept: (report: RoundsReport) => boolean): PhaseStatistics {
    const module = this.#module
    const states = this.#states
    let reached = from
    let unreported = states.size
    let isBroken: boolean
    const started = this.#settings.clock.wall()
    this.#waited = 0
    this.#localWorker.expanded.value = 0
    const report = (): void => {
      const [first, before] = [unreported, reached]
      unreported = states.size
      reached = module.reached.value >>> 0
      if (!accept({ expanded: reached - before, first, parentsAt: module.newParents.value })) module.shut()
    }
    const step = (): boolean => {
      if (module.numberNext() !== 0) return true
      if (module.acceptNext(unreported) === 0) return this.#settings.coordinatorExpands && this.#localWorker.work() !== 0
      if (module.isReportDue() !== 0) report()
      return true
    }
    module.open(from, to, this.#roundStates, sizeMax, states.room - spare, states.roomMax)
    try {
      this.#runUntil(module.isOver, step)
    } finally {
      module.shut()
      this.#runUntil(module.isQuiet, step)
      isBroken = module.close() !== 0
      report()
    }
    // Halve the round size when a workspace overflows, as it does if states have many successors, and grow it back gradually.
    if (!isBroken) this.#roundStates = Math.min(Math.ceil(1.25 * this.#roundStates), this.#settings.roundStates)
    else if (module.isCrowded.value !== 0) this.#roundStates = Math.ceil(this.#roundStates / 2)
    const helped = 1 - Math.min(1, this.#localWorker.expanded.value / Math.max(1, reached - from))
    return { from, reached, wasInterrupted: isBroken, helped, waited: this.#waited / (this.#settings.clock.wall() - started) }
  }

  move(to: number, from: number, bytes: number): void {
    const distance = Math.abs(to - from)
    if (bytes > movesMax * distance) this.#module.move(to, from, bytes)
    // Copy in non-overlapping chunks, starting at the end nearest the destination.
    else
      for (let done = 0; done < bytes; done += distance) {
        const chunkBytes = Math.min(distance, bytes - done)
        const start = to < from ? done : bytes - done - chunkBytes
        this.#module.openMoving(to + start, from + start, chunkBytes)
        this.#finishPhase()
      }
  }

  indexStates(): void {
    const module = this.#module
    const { size } = this.#states
    const batch =
      (this.#threads.length + 1) * Math.min(this.#settings.partitionsEach, module.placesEach.value) * module.PARTITION_STATES.value
    for (let from = 0; from < size; from += batch) {
      const to = Math.min(from + batch, size)
      module.openSorting(from, to)
      this.#finishPhase()
      module.openEntering(from, to)
      this.#finishPhase()
      module.closeBatch()
    }
  }

  end(): void {
    for (const thread of this.#threads) void thread.terminate()
  }

  #finishPhase(): void {
    this.#runUntil(this.#module.isOver, () => this.#localWorker.work() !== 0)
    this.#module.shut()
  }

  /** Calls `step` until `isDone`, and blocks when it has made no progress for `spinPolls` calls. */
  #runUntil(isDone: () => number, step: () => boolean): void {
    const tryProgress = (): boolean => isDone() !== 0 || step()
    for (let idle = 0; isDone() === 0; idle++) {
      if (step()) idle = 0
      if (idle < spinPolls) continue
      idle = 0
      this.#waitFor(tryProgress)
    }
  }

  /** Spins on `tryProgress` for up to `#spinMs`, then sleeps until a worker wakes the coordinator. */
  #waitFor(tryProgress: () => boolean): void {
    const started = this.#settings.clock.wall()
    for (let now = started; now - started < this.#spinMs; now = this.#settings.clock.wall()) {
      if (!tryProgress()) continue
      this.#waited += now - started
      return
    }
    const { words } = this.#states.memory
    const futex = this.#module.FIRST_BELL.value / 4
    const sequence = Atomics.load(words, futex)
    Atomics.add(words, futex + 1, 1)
    try {
      if (!tryProgress()) {
        invariant(this.#module.hasFailed() === 0, 'a search worker failed during a round')
        Atomics.wait(words, futex, sequence)
      }
    } finally {
      Atomics.sub(words, futex + 1, 1)
    }
    this.#waited += this.#settings.clock.wall() - started
  }
}
