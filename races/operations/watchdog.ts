/**
 * Ends the process if the code under test loops without yielding to the event loop, as it may once a race has damaged a linked list. No
 * timeout of the test can fire then, so only another thread can name the scenario and save the findings so far.
 */

import { readlinkSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { redact } from '../../core/redact.ts'
import { visible } from '../../core/text/text.ts'
import { script } from './watchdog.embedded.ts'
import type { WatchdogData } from './watchdog.program.ts'

export class LoopWatchdog {
  readonly #runningStep: Int32Array = new Int32Array(new SharedArrayBuffer(4))
  readonly #worker: Worker | undefined = startWatching(this.#runningStep)
  #steps = 0

  /** Sets the lines that are printed if a step does not end. */
  describe(lines: readonly string[]): void {
    const title = 'checkRaces: an operation is in an endless loop, so the process is ended.'
    this.#worker?.postMessage(redact(`\n${[title, ...lines].map(visible).join('\n  ')}\n`))
  }

  /** Watches the rest of the current tick. Call it from a microtask, because `nextTick` then follows all other microtasks. */
  watchTick(): void {
    Atomics.store(this.#runningStep, 0, ++this.#steps)
    process.nextTick(Atomics.store, this.#runningStep, 0, 0)
  }

  async close(): Promise<void> {
    await this.#worker?.terminate()
  }
}

/**
 * Starts the thread that watches this one. Only Linux tells the processor time of another thread. Elsewhere, the other threads of the
 * process would count while this one stands at a breakpoint, so nothing is watched if a debugger can attach.
 */
function startWatching(runningStep: Int32Array): Worker | undefined {
  const workerData: WatchdogData = { runningStep, statFile: findStatFile() }
  if (workerData.statFile === undefined && process.features.inspector && process.getBuiltinModule('node:inspector').url()) return undefined
  return new Worker(script, { eval: true, execArgv: [], env: {}, workerData })
}

function findStatFile(): string | undefined {
  try {
    return `/proc/${readlinkSync('/proc/thread-self')}/stat`
  } catch {
    return undefined
  }
}
