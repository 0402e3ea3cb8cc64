/// <reference lib="es2024.sharedmemory" />
/**
 * Timers that keep running under fake timers. Those replace the global timer functions and the exports of `node:timers`,
 * possibly before this module is loaded, so saving a reference to `setTimeout` is not enough.
 */
import { MessageChannel } from 'node:worker_threads'

/** Resolves after the event loop has had a turn, like `setImmediate`. Pending microtasks run first. */
export function yieldToEventLoop(): Promise<void> {
  // A reused port would deliver up to a thousand messages in one turn, starving timers and signals.
  const { port1, port2 } = new MessageChannel()
  return new Promise((resolve) => {
    port1.once('message', () => {
      port1.close()
      resolve()
    })
    port2.postMessage(null)
  })
}

/**
 * Calls `callback` after `delayMs` of real time, like `setTimeout`, and keeps the process alive until then.
 * @returns a function that cancels the timer
 */
export function startRealTimer(delayMs: number, callback: () => void): () => void {
  const word = new Int32Array(new SharedArrayBuffer(4))
  // A pending `waitAsync` does not keep the event loop alive; a referenced port does.
  const { port1: keepAlive } = new MessageChannel()
  keepAlive.ref()
  let isCancelled = false
  void Promise.resolve(Atomics.waitAsync(word, 0, 0, Math.max(1, delayMs)).value).then(() => {
    keepAlive.close()
    if (!isCancelled) callback()
  })
  return () => {
    isCancelled = true
    Atomics.notify(word, 0)
  }
}
