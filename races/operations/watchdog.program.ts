/** The thread of `LoopWatchdog`. Each message replaces the text that it prints. */
import { readFileSync, writeSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'

export interface WatchdogData {
  /** The number of the step whose code or microtasks are running, or 0. */
  readonly runningStep: Int32Array
  /** The file in `/proc` with the statistics of the watched thread. Without it, the time of all threads is counted. */
  readonly statFile: string | undefined
}

/** The processor time after which a step is endless. Real time would also pass at a breakpoint. */
const maxStepMs = 10_000

const { runningStep, statFile } = workerData as WatchdogData
let report = ''
let watched = { step: 0, sinceMs: 0 }

parentPort?.on('message', (text: string) => {
  report = text
})

setInterval(() => {
  const step = Atomics.load(runningStep, 0)
  if (step === 0) return
  if (step !== watched.step) watched = { step, sinceMs: readProcessorMs() }
  else if (readProcessorMs() - watched.sinceMs > maxStepMs) {
    writeSync(2, report)
    // A listener of any other signal would wait for the thread that loops.
    process.kill(process.pid, 'SIGKILL')
  }
}, 500)

function readProcessorMs(): number {
  if (statFile === undefined) return process.cpuUsage().user / 1000
  // The time in user mode is the twelfth field after the thread's name, in hundredths of a second; see proc(5).
  return (
    10 *
    Number(
      readFileSync(statFile, 'utf8')
        .replace(/^.*\) /s, '')
        .split(' ')[11],
    )
  )
}
