import { expect, it } from 'vitest'
import { Pace } from './backoff.ts'

const good = { from: 0, reached: 1000, isBroken: false, helped: 0.5, waited: 0.1 }

/** For how many states a search goes on alone after each of these runs. */
function pausesAfter(...runs: Partial<typeof good>[]): number[] {
  const pace = new Pace()
  return runs.map((run) => {
    pace.ended({ ...good, ...run })
    return Array.from({ length: 10_000 }).findIndex((_, states) => !pace.isPausedAt(good.reached + states))
  })
}

it('goes on alone for longer and longer where threads have to break off, until they get through', () => {
  const broken = { isBroken: true }
  expect(pausesAfter(good, broken, broken, broken, good, broken)).toEqual([0, 256, 768, 1792, 0, 256])
})

it('does so, too, where waiting for them takes longer than their part would', () => {
  const slow = { helped: 0.2, waited: 0.4 }
  expect(pausesAfter(slow, slow, good)).toEqual([1256, 3768, 0])
})

it('does not hold it against threads that they are not up yet', () => {
  expect(pausesAfter({ helped: 0, waited: 0 })).toEqual([0])
})
