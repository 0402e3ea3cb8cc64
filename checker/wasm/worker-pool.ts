/**
 * Threads that take part in a search, see `assembly/together.ts`. They know only what the compiled loop has in its memory, and nothing of the model.
 */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { clock } from '../../core/clock.ts'
import { clamp } from '../../core/collections.ts'
import { inlineAsUsual } from '../../core/inlining.ts'
import { invariant } from '../../core/invariant.ts'
import type { SharedRun } from './backoff.ts'
import type { CompiledStates } from './compiled-states.ts'
import { candidatesMax, placeBytes } from './memory.ts'
import { type EngineQuestions, type IndexWork, instantiate, moduleFor, type SharedExports } from './module.ts'
import { tuning } from './tuning.ts'

const workersMax = 64
/** A thread takes about 20 MB. There is one at most for so much memory, so that they take little of it from the states. */
const bytesPerWorker = 2 ** 27
/** For more bytes of parts than these, there is no room in the place of a round. */
const partsMax = 2 ** 16
/** How often a thread looks for work before it looks at the clock: for about as long as a round takes. */
const looks = 2000
/**
 * For how many milliseconds a thread goes on looking before it sleeps, if each has a core. A virtual core that sleeps may take milliseconds to come back.
 * By then the others have run out of places and sleep, too, and so on in turn.
 */
const awakeMs = 20
/** Bytes that would have to move in more steps than these are moved by one thread. */
const movesMax = 16

/** How many of the threads that are asked for may take part in a search with so much memory. */
export function workersWithin(bytes: number, asked: number): number {
  return clamp(Math.floor(bytes / bytesPerWorker), 1, Math.min(asked, tuning.threadsMax, workersMax))
}

/** How many rounds each of so many threads can have at hand: all together `AT_HAND_MAX`, so that they go on for long while one has lost its core. */
export function placesEach(workers: number): number {
  return Math.floor(256 / workers)
}

const unknown = (): number => 0
const questions: EngineQuestions = {
  askSuccessors: unknown,
  askArguments: unknown,
  askOperation: unknown,
  askInside: unknown,
  askMayEnd: unknown,
  askCommute: unknown,
  askVerdict: unknown,
}

/** Plain text, so that it runs wherever the package was bundled into. */
const script = `
const { module, memory, names, variables, awake, flags } = require('node:worker_threads').workerData
if (flags !== null) require('node:v8').setFlagsFromString(flags)
const questions = Object.fromEntries(names.map((name) => [name, () => 0]))
const { exports } = new WebAssembly.Instance(module, { env: { memory }, questions })
for (const [name, value] of Object.entries(variables)) exports[name].value = value
const words = new Int32Array(memory.buffer)
const bell = exports.OTHERS_BELL.value / 4
try {
  for (let idle = 0, since = 0; ; idle++) {
    if (exports.work()) idle = 0
    if (idle === ${looks}) since = performance.now()
    if (idle < ${looks} || performance.now() - since < awake) continue
    const rung = Atomics.load(words, bell)
    Atomics.add(words, bell + 1, 1)
    if (!exports.work()) Atomics.wait(words, bell, rung)
    Atomics.sub(words, bell + 1, 1)
    idle = 0
  }
} catch {
  exports.fail()
}
`

/** States of one level. */
export interface SharedStretch {
  readonly from: number
  readonly to: number
  /** It ends where there are as many states, or room for no more than `spare`. */
  readonly sizeMax: number
  readonly spare: number
}

/** What some rounds have done. */
export interface RoundsReport {
  /** How many states they have expanded. */
  readonly expanded: number
  /** The first of the states that they have found, and the address of the parents of these. */
  readonly first: number
  readonly parentsAt: number
}

let teams = 0

export class Helpers implements IndexWork {
  readonly #states: CompiledStates
  readonly #places: CompiledStates['memory']['places']
  readonly #module: SharedExports
  /** Another instance, with which this thread works as the others do: they set the variables of theirs anew for each round, and cannot ask. */
  readonly #own: SharedExports
  readonly #threads: Worker[] = []
  readonly #start: (thread: number) => Worker
  #canStart = true
  #roundStates = tuning.roundStates
  readonly #awake: number
  /** For how many milliseconds this thread has had nothing to do. */
  #waited = 0

  /** @param workers how many threads there may be, this one among them */
  constructor(states: CompiledStates, workers: number) {
    const { memory, places } = states.memory
    const module = moduleFor(states.layout.words, 'shared') as object
    const common = { rounds: places.rounds, placesEach: placesEach(workers), team: ++teams }
    this.#states = states
    // Tests have more threads than cores.
    this.#awake = workers <= availableParallelism() ? awakeMs : 0
    this.#places = places
    this.#module = states.module as SharedExports
    this.#own = instantiate(module, memory, questions) as SharedExports
    for (const [name, value] of Object.entries(common) as [keyof typeof common, number][]) {
      this.#module[name].value = value
      this.#own[name].value = value
    }
    const { PLACE, CANDIDATES } = this.#module
    invariant(PLACE.value === placeBytes && CANDIDATES.value === candidatesMax, 'the memory has places of the right size')
    this.#start = (thread) => {
      const names = Object.keys(questions)
      const workerData = { module, memory, names, variables: { ...common, thread }, awake: this.#awake, flags: inlineAsUsual() }
      return new Worker(script, { eval: true, execArgv: [], workerData })
    }
  }

  /** Starts threads until there are so many, this one among them. Whoever cannot start leaves the work to the others. Returns how many there are. */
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

  /** Where the memory has grown, they are of no use any more. */
  isFor(states: CompiledStates): boolean {
    return states === this.#states && states.memory.places === this.#places
  }

  isWorth(states: number): boolean {
    const { partsEnd, parts } = this.#module
    return states >= tuning.roundsMin * tuning.roundStates && partsEnd.value - parts.value <= partsMax
  }

  /**
   * Expands and stores states, as rounds of `expand` and `settle` would.
   * @param accept is told of some rounds at a time; tells whether to go on
   */
  explore({ from, to, sizeMax, spare }: SharedStretch, accept: (report: RoundsReport) => boolean): SharedRun {
    const module = this.#module
    const states = this.#states
    let reached = from
    let unreported = states.size
    let isBroken: boolean
    const started = clock.wall()
    this.#waited = 0
    this.#own.expanded.value = 0
    const report = (): void => {
      const [first, before] = [unreported, reached]
      unreported = states.size
      reached = module.reached.value >>> 0
      if (!accept({ expanded: reached - before, first, parentsAt: module.newParents.value })) module.shut()
    }
    const step = (): boolean => {
      if (module.numberNext() !== 0) return true
      if (module.acceptNext(unreported) === 0) return tuning.isFirstAtWork && this.#own.work() !== 0
      if (module.isReportDue() !== 0) report()
      return true
    }
    module.open(from, to, this.#roundStates, sizeMax, states.room - spare, states.roomMax)
    try {
      this.#until(module.isOver, step)
    } finally {
      module.shut()
      this.#until(module.isQuiet, step)
      isBroken = module.close() !== 0
      report()
    }
    // Smaller rounds may get through where states have very many successors.
    if (!isBroken) this.#roundStates = Math.min(Math.ceil(1.25 * this.#roundStates), tuning.roundStates)
    else if (module.isCrowded.value !== 0) this.#roundStates = Math.ceil(this.#roundStates / 2)
    const helped = 1 - Math.min(1, this.#own.expanded.value / Math.max(1, reached - from))
    return { from, reached, isBroken, helped, waited: this.#waited / (clock.wall() - started) }
  }

  move(to: number, from: number, bytes: number): void {
    const by = Math.abs(to - from)
    if (bytes > movesMax * by) this.#module.move(to, from, bytes)
    // From the end that they move towards, as many at a time as none of them is overwritten.
    else
      for (let done = 0; done < bytes; done += by) {
        const some = Math.min(by, bytes - done)
        const start = to < from ? done : bytes - done - some
        this.#module.openMoving(to + start, from + start, some)
        this.#finish()
      }
  }

  indexStates(): void {
    const module = this.#module
    const { size } = this.#states
    const batch = (this.#threads.length + 1) * Math.min(tuning.partitionsEach, module.placesEach.value) * module.PARTITION_STATES.value
    for (let from = 0; from < size; from += batch) {
      const to = Math.min(from + batch, size)
      module.openSorting(from, to)
      this.#finish()
      module.openEntering(from, to)
      this.#finish()
      module.closeBatch()
    }
  }

  end(): void {
    for (const thread of this.#threads) void thread.terminate()
  }

  #finish(): void {
    this.#until(this.#module.isOver, () => this.#own.work() !== 0)
    this.#module.shut()
  }

  /** Takes steps, and waits where there has been none to take for a while. */
  #until(isDone: () => number, step: () => boolean): void {
    const tryToGoOn = (): boolean => isDone() !== 0 || step()
    for (let idle = 0; isDone() === 0; idle++) {
      if (step()) idle = 0
      if (idle < looks) continue
      idle = 0
      this.#waitFor(tryToGoOn)
    }
  }

  /** Tries to go on for a while, and then sleeps until another thread has done something. */
  #waitFor(tryToGoOn: () => boolean): void {
    const started = clock.wall()
    for (let now = started; now - started < this.#awake; now = clock.wall()) {
      if (!tryToGoOn()) continue
      this.#waited += now - started
      return
    }
    const { words } = this.#states.memory
    const bell = this.#module.FIRST_BELL.value / 4
    const rung = Atomics.load(words, bell)
    Atomics.add(words, bell + 1, 1)
    try {
      if (!tryToGoOn()) {
        invariant(this.#module.hasFailed() === 0, 'the threads of a search finish their rounds')
        Atomics.wait(words, bell, rung)
      }
    } finally {
      Atomics.sub(words, bell + 1, 1)
    }
    this.#waited += clock.wall() - started
  }
}
