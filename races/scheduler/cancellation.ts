/**
 * Ends a search early, when its signal is aborted or the process is told to terminate.
 *
 * A test runner starts the next test as soon as it has aborted the signal, and that test may share connections and rows with the search.
 * So two things happen within the abort event: the current run is fenced, and the requests of all other code start to wait. They continue
 * when the search has ended its statements and transactions.
 */

import { settlesWithin, startRealTimer } from '../../core/timers.ts'
import { runOutside } from './context.ts'

const terminationSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
/** The real time for which an aborted search waits for a server. */
export const cleanupTimeoutMs = 10_000

export class SearchCancellation {
  readonly #controller: AbortController = new AbortController()
  readonly signal: AbortSignal = this.#controller.signal
  /** A promise that requests from outside the search must wait for. It exists from the abort until `close`. */
  barrier: Promise<void> | undefined
  readonly #requests: Set<Promise<unknown>> = new Set()
  /** What `close` does, in order. */
  readonly #finalizers: (() => void)[] = []

  /** @param source must not be aborted yet */
  constructor(source?: AbortSignal) {
    const abort = (): void => this.#abort(source?.reason)
    source?.addEventListener('abort', abort)
    this.#finalizers.push(() => source?.removeEventListener('abort', abort))
  }

  /** Registers a request of the search that a server may be executing. */
  track<T>(request: Promise<T>): Promise<T> {
    const forget = (): boolean => this.#requests.delete(request)
    this.#requests.add(request)
    request.then(forget, forget)
    return request
  }

  /** Waits for the registered requests. */
  async drain(): Promise<void> {
    await settlesWithin(Promise.allSettled(this.#requests), cleanupTimeoutMs)
  }

  /**
   * Makes a termination signal abort the search, and end the process only after `close`. An endless loop then ignores Ctrl-C, so call this
   * only if a server has state that it does not undo when its clients disconnect.
   * @param restore undoes as much as it can within one tick, in case other code ends the process
   */
  delayTermination(restore: () => void): void {
    let isTerminating = false
    const stopListening = (): void => {
      process.off('exit', restore)
      for (const name of terminationSignals) process.off(name, onSignal)
    }
    const onSignal = (name: NodeJS.Signals, number?: number): void => {
      // A test of the application's shutdown emits the event without a number.
      if (number === undefined || isTerminating) return
      this.#abort(new Error(`checkRaces was interrupted by ${name}`))
      restore()
      // Other listeners decide whether the process ends, and some of them only act if they are alone.
      if (process.listenerCount(name) > 1) return void process.off(name, onSignal)
      isTerminating = true
      const terminate = (): void => {
        stopListening()
        process.kill(process.pid, name)
      }
      this.#finalizers.push(startRealTimer(cleanupTimeoutMs, terminate), terminate)
    }
    process.on('exit', restore)
    for (const name of terminationSignals) process.prependListener(name, onSignal)
    this.#finalizers.push(stopListening)
  }

  close(): void {
    this.barrier = undefined
    for (const finalize of this.#finalizers.splice(0)) finalize()
  }

  #abort(reason: unknown): void {
    runOutside(() => {
      // One unresponsive server must not block the clients of all others.
      this.barrier ??= new Promise((resolve) => this.#finalizers.push(startRealTimer(3 * cleanupTimeoutMs, resolve), resolve))
      this.#controller.abort(reason)
    })
  }
}
