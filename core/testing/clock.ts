import { onTestFinished } from 'vitest'
import { clock, type TimeSource } from '../clock.ts'

/**
 * Makes `now` and `poll` advance only when they are read, so that limits and durations do not depend on the machine's speed. The default
 * steps are roughly the real time between two reads, and add up without rounding errors.
 *
 * Child processes run the source text of this function, so it must not use any outer variable.
 */
export function installSteppingClock(target: TimeSource, nowStepMs: number = 1, pollStepMs: number = 1 / 64): void {
  let time = Math.ceil(target.now())
  target.now = () => (time += nowStepMs)
  target.poll = () => (time += pollStepMs)
}

/** Advances the clock by `stepMs` on every read until the current test ends, so that it reaches a time limit with less work. */
export function useSteppingClock(stepMs: number): void {
  installSteppingClock(clock, stepMs, stepMs)
  onTestFinished(() => installSteppingClock(clock))
}
