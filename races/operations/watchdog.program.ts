/** The thread of `LoopWatchdog`. Each message replaces the text that it prints. */
import { writeSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'

/** The processor time after which a step is endless. Real time would also pass at a breakpoint. */
const maxStepMicroseconds = 10_000_000

const runningStep = workerData as Int32Array
let report = ''
let watched = { step: 0, since: process.cpuUsage() }

parentPort?.on('message', (text: string) => {
  report = text
})

setInterval(() => {
  const step = Atomics.load(runningStep, 0)
  if (step === 0 || step !== watched.step) watched = { step, since: process.cpuUsage() }
  else if (process.cpuUsage(watched.since).user > maxStepMicroseconds) {
    writeSync(2, report)
    // A listener of any other signal would wait for the thread that loops.
    process.kill(process.pid, 'SIGKILL')
  }
}, 500)
