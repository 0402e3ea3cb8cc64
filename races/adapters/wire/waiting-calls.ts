/**
 * Guesses whose request a client sends when a connection has become free. A pool does that in its handler for the previous reply, and so
 * in the context of the wrong call. It serves the call that has waited longest.
 */
import type { Run, RunCall } from '../../scheduler/run.ts'
import type { WireRequest } from './protocol.ts'

export class WaitingCalls {
  /** Maps the index of each started call to its latest attempt. The entries are ordered from least to most recently run. */
  readonly #attempts: Map<number, RunCall> = new Map()
  /** The requests that have a known call, but no step yet. */
  readonly #queued: Set<WireRequest> = new Set()

  beginRun(run: Run): void {
    this.#attempts.clear()
    // This is polled after every step.
    run.io.holdWhenever(() => {
      this.#attempts.delete(run.runningCall.index)
      this.#attempts.set(run.runningCall.index, run.runningCall)
      return false
    }, '')
  }

  /** Counts a request as queued until the returned function is called. */
  noteQueued(request: WireRequest): () => void {
    if (!request.followsReply) this.#queued.add(request)
    return () => this.#queued.delete(request)
  }

  /** Returns the call other than `current` that has had nothing to do for the longest time. */
  findLongest(current: RunCall): RunCall | undefined {
    const { run } = current
    const busy = [current.index, ...[...run.io.inFlight, ...this.#queued].map(({ call }) => call?.index)]
    return [...this.#attempts.values()].find(
      ({ index, outcome, hasCrashed }) =>
        index >= 0 &&
        outcome === undefined &&
        !hasCrashed &&
        !busy.includes(index) &&
        !run.hasPendingSteps(({ call }) => call.index === index),
    )
  }
}
