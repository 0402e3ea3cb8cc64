import { onTestFinished } from 'vitest'
import { clock } from '../clock.ts'

/** Advances the clock by `stepMs` on every read until the current test ends, so that time limits do not depend on the machine's speed. */
export function useSteppingClock(stepMs: number): void {
  const { now } = clock
  let time = now()
  clock.now = () => (time += stepMs)
  onTestFinished(() => {
    clock.now = now
  })
}
