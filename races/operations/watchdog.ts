/**
 * Ends the process if the code under test loops without yielding to the event loop, as it may once a race has damaged a linked list. No
 * timeout of the test can fire then, so only another thread can name the scenario and save the findings so far.
 */
import { Worker } from 'node:worker_threads'
import { visible } from '../../core/text/text.ts'
import { script } from './watchdog.embedded.ts'

export class LoopWatchdog {
  /** The number of the step whose code or microtasks are running, or 0. */
  readonly #runningStep: Int32Array = new Int32Array(new SharedArrayBuffer(4))
  readonly #worker: Worker = new Worker(script, { eval: true, execArgv: [], env: {}, workerData: this.#runningStep })
  #steps = 0

  /** Sets the lines that are printed if a step does not end. */
  describe(lines: readonly string[]): void {
    const title = 'checkRaces: an operation is in an endless loop, so the process is ended.'
    this.#worker.postMessage(`\n${[title, ...lines].map(visible).join('\n  ')}\n`)
  }

  /** Watches the rest of the current tick. Call it from a microtask, because `nextTick` then follows all other microtasks. */
  watchTick(): void {
    Atomics.store(this.#runningStep, 0, ++this.#steps)
    process.nextTick(Atomics.store, this.#runningStep, 0, 0)
  }

  async close(): Promise<void> {
    await this.#worker.terminate()
  }
}
