import { expect, it } from 'vitest'
import { defaultSettings } from '../settings.ts'
import { ParallelBackoff } from './backoff.ts'

const good = { from: 0, reached: 1000, wasInterrupted: false, helped: 0.5, waited: 0.1 }

/** Returns the length of the single-threaded pause, in states, after each run. */
function pausesAfter(...runs: Partial<typeof good>[]): number[] {
  const pace = new ParallelBackoff(defaultSettings)
  return runs.map((run) => {
    pace.recordPhase({ ...good, ...run })
    return Array.from({ length: 10_000 }).findIndex((_, states) => !pace.isPausedAt(good.reached + states))
  })
}

it('backs off exponentially while phases are interrupted, and resets after a complete one', () => {
  const broken = { wasInterrupted: true }
  expect(pausesAfter(good, broken, broken, broken, good, broken)).toEqual([0, 256, 768, 1792, 0, 256])
})

it('backs off when the coordinator waits longer than the workers save', () => {
  const slow = { helped: 0.2, waited: 0.4 }
  expect(pausesAfter(slow, slow, good)).toEqual([1256, 3768, 0])
})

it('does not back off when the workers have not started yet', () => {
  expect(pausesAfter({ helped: 0, waited: 0 })).toEqual([0])
})
