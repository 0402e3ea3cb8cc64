/**
 * The thread that receives termination signals beside the main thread. It ends the process soon after a second signal, and some seconds
 * after SIGTERM or SIGHUP, whose senders do not try again. Each reaper then kills the child processes.
 */
import { writeSync } from 'node:fs'
import { createRequire } from 'node:module'
import { runInThisContext } from 'node:vm'
import { type MessagePort, parentPort, workerData } from 'node:worker_threads'
import { duplicateSignalMs, field, type Subscription } from './interrupt-state.ts'

/** The time in which the main thread can exit by itself after a second signal, which runs its exit listeners. */
const exitMs = 400
/** The time in which a command can print its result and clean up after SIGTERM or SIGHUP. */
const cleanupMs = 5000
const noticeMs = 1000

const shared = workerData as Int32Array
const port = parentPort as MessagePort
let firstSignalAt: number | null = null

function handleSignal(signal: NodeJS.Signals): void {
  if (signal !== 'SIGINT') setTimeout(quit, cleanupMs)
  if (firstSignalAt !== null) {
    if (performance.now() - firstSignalAt > duplicateSignalMs) setTimeout(quit, exitMs)
    return
  }
  firstSignalAt = performance.now()
  const count = Atomics.add(shared, field.received, 1) + 1
  port.postMessage(null)
  setTimeout(() => {
    if (Atomics.load(shared, field.noticed) < count) printNotice()
  }, noticeMs)
}

function printNotice(): void {
  try {
    writeSync(2, '\ninterrupted, but a function has not returned (press Ctrl-C again to quit)\n')
  } catch {
    // After SIGHUP, the terminal is gone.
  }
}

/** Ends the process by SIGINT, which a shell reports as status 130. */
function quit(): void {
  // After such a script, Node restores the default action of SIGINT, whatever listeners the main thread has.
  runInThisContext('', { breakOnSigint: true })
  process.kill(process.pid, 'SIGINT')
}

function acknowledge(count: number): void {
  Atomics.add(shared, field.applied, count)
  Atomics.notify(shared, field.applied)
}

// If this thread fails, the main thread must not wait for it.
process.on('exit', () => acknowledge(2 ** 30))

// libuv delivers signals to any thread, but Node installs these two hooks only in the main one.
const { startListeningIfSignal, stopListeningIfSignal } = createRequire(process.execPath)('internal/process/signal')
process.on('newListener', startListeningIfSignal).on('removeListener', stopListeningIfSignal)

port.on('message', ({ signal, isListening }: Subscription) => {
  if (isListening) process.on(signal, handleSignal)
  else {
    process.off(signal, handleSignal)
    // The next stage of the command gets a first Ctrl-C of its own.
    firstSignalAt = null
  }
  acknowledge(1)
})
