/**
 * Receives Ctrl-C while the main thread is busy, which a signal listener cannot, because it needs the event loop.
 *
 * A worker sleeps inside `vm` scripts with `breakOnSigint`. While such a script runs, Node diverts SIGINT from the listeners of the process
 * to it, and aborts the innermost one. The scripts are nested, so that SIGINT stays diverted while the worker handles a signal.
 */
import { Worker } from 'node:worker_threads'

/** npx forwards a signal that the terminal has already sent to the whole process group. Signals within this interval count as one key press. */
export const duplicateSignalMs = 300

export interface InterruptWatch {
  /** Calls the listener for each key press that it has not received yet. */
  deliver(): void
  /** Returns SIGINT to the listeners of the process. */
  end(): void
}

/** Indexes into the shared array. `heard` becomes 1 when the main thread has received a key press, and `stop` when the watch ends. */
const field = { presses: 0, heard: 1, stop: 2, phase: 3 } as const
const phase = { starting: 0, watching: 1, ended: 2 } as const

// Source text instead of a file, so that the worker starts without a module loader.
const source = `
const { parentPort, workerData: shared } = require('node:worker_threads')
const { runInThisContext } = require('node:vm')
let firstPressAt = null
let mustQuit = false

function handleSignal() {
  if (firstPressAt !== null && performance.now() - firstPressAt <= ${duplicateSignalMs}) return
  firstPressAt ??= performance.now()
  const isRepeated = Atomics.add(shared, ${field.presses}, 1) > 0
  parentPort.postMessage(null)
  // The main thread gets a moment to exit by itself, which runs its exit listeners.
  if (isRepeated) mustQuit = Atomics.wait(shared, ${field.stop}, 0, 400) === 'timed-out'
  else if (Atomics.wait(shared, ${field.heard}, 0, 1000) === 'timed-out')
    require('node:fs').writeSync(2, '\\ninterrupted, but a function of the model has not returned (press Ctrl-C again to quit)\\n')
}

function watch(depth) {
  globalThis.sleep = () => {
    if (depth > 1) watch(depth - 1)
    if (!mustQuit) Atomics.wait(shared, ${field.stop}, 0)
  }
  try {
    runInThisContext('sleep()', { breakOnSigint: true })
  } catch (error) {
    if (error.code === 'ERR_SCRIPT_EXECUTION_INTERRUPTED') handleSignal()
  }
}

if (Atomics.compareExchange(shared, ${field.phase}, ${phase.starting}, ${phase.watching}) === ${phase.starting}) {
  watch(16)
  Atomics.store(shared, ${field.phase}, ${phase.ended})
  Atomics.notify(shared, ${field.phase})
  if (mustQuit) process.kill(process.pid, 'SIGINT')
}
`

/**
 * Calls `listener` for each Ctrl-C, from the event loop or from `deliver`. A second Ctrl-C ends the process even if neither runs. The
 * process's own SIGINT listeners receive only the signals that arrive while the worker is starting.
 */
export function watchInterrupts(listener: () => void): InterruptWatch {
  const shared = new Int32Array(new SharedArrayBuffer(4 * Object.keys(field).length))
  const raise = (flag: number): void => {
    Atomics.store(shared, flag, 1)
    Atomics.notify(shared, flag)
  }
  let delivered = 0
  const deliver = (): void => {
    while (delivered < Atomics.load(shared, field.presses)) {
      delivered++
      raise(field.heard)
      listener()
    }
  }
  const worker = new Worker(source, { eval: true, execArgv: [], workerData: shared, resourceLimits: { codeRangeSizeMb: 8 } })
  // If the worker cannot start, the listeners of the process keep receiving SIGINT.
  worker.on('message', deliver).on('error', () => {})
  worker.unref()
  return {
    deliver,
    end: () => {
      worker.off('message', deliver)
      raise(field.stop)
      raise(field.heard)
      if (Atomics.compareExchange(shared, field.phase, phase.starting, phase.ended) === phase.starting) return
      Atomics.wait(shared, field.phase, phase.watching, 1000)
      // Node has restored the default action, and installs its handler again only for a first listener.
      const listeners = process.rawListeners('SIGINT') as NodeJS.SignalsListener[]
      process.removeAllListeners('SIGINT')
      for (const other of listeners) process.on('SIGINT', other)
    },
  }
}
