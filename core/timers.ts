/// <reference lib="es2024.sharedmemory" />
/**
 * Timers that keep running under fake timers. Those replace the global timer functions and the exports of `node:timers`,
 * possibly before this module is loaded, so saving a reference to `setTimeout` is not enough.
 */
import timers from 'node:timers'
import { MessageChannel } from 'node:worker_threads'

/** The timers as they were when this module was loaded, before any search replaced them. */
export const realTimers: typeof timers = { ...timers }

/**
 * Whether `realTimers` are the runtime's own. They are not if a test installed fake timers before this module was loaded. The timers of Bun
 * and Deno have no known source text, so there they only need to lack the marks of fake ones: a `clock` property, or other names.
 */
export const areTimersNative: boolean =
  'bun' in process.versions || 'deno' in process.versions
    ? (['setImmediate', 'setTimeout'] as const).every((name) => realTimers[name].name === name && !('clock' in realTimers[name]))
    : String(realTimers.setImmediate).includes('new Immediate') && String(realTimers.setTimeout).includes('new Timeout')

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
  if (areTimersNative) {
    // A longer delay would overflow, and the timer would fire at once.
    const timer = realTimers.setTimeout(callback, Math.min(delayMs, 2 ** 31 - 1))
    return () => realTimers.clearTimeout(timer)
  }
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

/**
 * Resolves to whether a promise is fulfilled or rejected within `timeoutMs`. It never rejects, and does not cancel the work.
 * @param startTimer measures the time; by default, real time
 */
export function settlesWithin(
  promise: PromiseLike<unknown>,
  timeoutMs: number,
  startTimer: typeof startRealTimer = startRealTimer,
): Promise<boolean> {
  return new Promise((resolve) => {
    const cancel = startTimer(timeoutMs, () => resolve(false))
    const finish = (): void => {
      cancel()
      resolve(true)
    }
    promise.then(finish, finish)
  })
}
