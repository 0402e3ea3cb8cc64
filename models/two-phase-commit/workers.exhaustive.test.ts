import { expect, it } from 'vitest'
import { check } from '../../checker/index.ts'
import { withSettings } from '../../checker/settings.ts'
import { twoPhaseCommit } from './two-phase-commit.ts'

// The invariant of this model misses its cache in bursts, while other rounds are still waiting to be reported.
it('keeps the cache of the properties with two workers as it does with one', () => {
  const options = { constants: { resourceManagers: 9 }, strategy: 'bfs', maxStates: 1_000_000 } as const
  const alone = check(twoPhaseCommit, { ...options, workers: 1 })
  const parallel = { threadsMax: 2, isPaced: false, coordinatorExpands: false }
  const shared = check(twoPhaseCommit, withSettings(parallel, { ...options, workers: 2 }))
  expect(shared).toMatchObject({ workers: 2, distinct: alone.distinct })
  expect(shared.modelRuns).toBeLessThan(1.5 * alone.modelRuns)
})
