/**
 * Threads that expand states ahead of a search and help to index them, see `assembly/ahead.ts`. They know only what the compiled loop has in its memory, and nothing of the
 * model.
 */
import { Worker } from 'node:worker_threads'
import type { CompiledStates } from './compiled-states.ts'
import { roundBytes } from './memory.ts'
import { type EngineQuestions, instantiate, moduleFor, type SharedExports } from './module.ts'
import { tuning } from './tuning.ts'

/** In how many rounds each thread can be ahead. */
export const roundsEach = 8
/** For more bytes of parts than these, there is no room in the place of a round. */
const partsMax = 2 ** 16
/** More threads would only wait for the one that stores. */
export const workersMax = 16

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

/** Words by which the threads wait for each other, see `assembly/ahead.ts`. */
const [begun, limit, ended] = [64, 65, 66]

/** Plain text, so that it runs wherever the package was bundled into. */
const script = `
const { module, memory, names, places } = require('node:worker_threads').workerData
const search = Object.fromEntries(names.map((name) => [name, () => 0]))
const { exports } = new WebAssembly.Instance(module, { env: { memory }, search })
for (const [name, value] of Object.entries(places)) exports[name].value = value
const words = new Int32Array(memory.buffer)
for (;;) {
  const before = Atomics.load(words, ${limit})
  if (exports.work()) Atomics.notify(words, ${ended})
  else Atomics.wait(words, ${limit}, before)
}
`

export class Helpers {
  readonly #states: CompiledStates
  readonly #places: CompiledStates['memory']['places']
  readonly #module: SharedExports
  /** Another instance, with which this thread works while it waits. */
  readonly #own: SharedExports
  readonly #threads: readonly Worker[]
  #isOpen = false

  constructor(states: CompiledStates, count: number) {
    const { memory } = states.memory
    const module = moduleFor(states.layout.words, 'shared') as object
    const places = {
      rounds: states.memory.places.rounds,
      roundBytes,
      roundCount: roundsEach * (count + 1),
      roundStates: tuning.roundStates,
    }
    this.#states = states
    this.#places = states.memory.places
    this.#module = states.module as SharedExports
    this.#own = instantiate(module, memory, questions) as SharedExports
    for (const [name, value] of Object.entries(places) as [keyof typeof places, number][]) {
      this.#module[name].value = value
      this.#own[name].value = value
    }
    const workerData = { module, memory, names: Object.keys(questions), places }
    this.#threads = Array.from({ length: count }, () => new Worker(script, { eval: true, execArgv: [], workerData }))
    // Whoever cannot start leaves the work to the others.
    for (const thread of this.#threads) thread.on('error', () => {}).unref()
  }

  /** Where the memory has grown, they are of no use any more. */
  isFor(states: CompiledStates): boolean {
    return states === this.#states && states.memory.places === this.#places
  }

  /** Makes the index anew. */
  index(): void {
    this.close()
    for (const isEmpty of [false, true]) {
      this.#module.openIndex(isEmpty)
      this.#isOpen = true
      Atomics.notify(this.#states.memory.words, limit)
      while (this.#own.work() !== 0);
      this.close()
    }
  }

  /** As `expand` of the module. */
  expand(from: number, to: number): number {
    const module = this.#module
    const { words } = this.#states.memory
    if (!this.#isOpen && this.#isWorth(to - from) && module.isQuiet() !== 0) {
      module.open(from, to)
      this.#isOpen = true
      Atomics.notify(words, limit)
    }
    while (this.#isOpen) {
      const isReady = module.isReady(from) !== 0
      // Waking a thread takes as long as several rounds, so it is woken for many.
      if ((words[limit] as number) - (words[begun] as number) >= roundsEach) Atomics.notify(words, limit)
      if (isReady) return module.take(from)
      // On a busy machine, the thread that is at it may have to wait for a processor. This one goes on alone until then.
      if (this.#own.work() === 0) this.#stop()
    }
    return module.expand(from, Math.min(to, from + tuning.roundStates))
  }

  /** Waits until none of them is at work, so that things may move in memory. */
  close(): void {
    this.#stop()
    const { words } = this.#states.memory
    while (true) {
      const before = Atomics.load(words, ended)
      if (this.#module.isQuiet() !== 0) return
      Atomics.wait(words, ended, before)
    }
  }

  end(): void {
    this.close()
    for (const thread of this.#threads) void thread.terminate()
  }

  #stop(): void {
    if (this.#isOpen) this.#module.close()
    this.#isOpen = false
  }

  #isWorth(states: number): boolean {
    const { partsEnd, parts } = this.#module
    return states >= tuning.roundsMin * tuning.roundStates && partsEnd.value - parts.value <= partsMax
  }
}
