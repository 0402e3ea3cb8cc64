/**
 * Tells a call that sleeps from one that waits for a job, so that a serial run lets a job overlap only the latter.
 *
 * A trial run starts the job as soon as the call waits for a timer. The timers that the call still fires are its sleeps. Later runs hold the
 * job back during those, and start it only if the call then waits for another timer, such as its next poll or a timeout.
 */
import type { StepChoice } from './types.ts'

/** Records which timers of each call are plain sleeps. Timer IDs depend on the schedule, so create one per serial order and variant. */
export class CallSleeps {
  /** The calls that have waited for a timer other than their sleeps, so that a job has overlapped them. */
  readonly waitingCalls: Set<number> = new Set()
  /** Maps each call's index to the IDs of those of its timers that are plain sleeps. */
  readonly #sleeps: Map<number, readonly string[]> = new Map()
  /** The first call of the current run whose sleeps are unknown. That run is then a trial. */
  #unknownCall: number | undefined

  /**
   * Returns the index of a timer that must fire before the jobs among `steps` start, or -1.
   * @param startedCall the call that started last
   */
  findSleep(steps: readonly StepChoice[], startedCall: number): number {
    const timer = steps.find(({ kind }) => kind === 'timer')
    if (timer === undefined || !steps.some(({ startsJob }) => startsJob)) return -1
    const call = timer.isDetached ? startedCall : timer.call
    const sleeps = this.#sleeps.get(call)
    // The timers of other work precede the call's own if they are due earlier.
    if (sleeps?.some((id) => timer.isDetached || id === timer.id)) return steps.indexOf(timer)
    if (sleeps === undefined) this.#unknownCall ??= call
    else if (this.#unknownCall === undefined) this.waitingCalls.add(call)
    return -1
  }

  /** Learns a call's sleeps if the run was a trial, and returns whether it was. Call it after each run, and discard a trial. */
  endRun(trace: readonly StepChoice[]): boolean {
    const tried = this.#unknownCall
    if (tried === undefined) return false
    this.#unknownCall = undefined
    const sleeps = trace.flatMap(({ id, kind, call, isDetached }) => (kind === 'timer' && call === tried && !isDetached ? [id] : []))
    this.#sleeps.set(tried, sleeps)
    return true
  }
}
