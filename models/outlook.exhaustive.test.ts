/** What a search says of the states to come, held against every model of which the number of states is known. */
import { expect, it, vi } from 'vitest'
import { type CheckOptions, explore, type Model, type Progress } from '../checker/index.ts'
import { sampling } from '../checker/strategies/knuth-estimator.ts'
import { setForFile } from '../checker/testing/settings.ts'
import { clock } from '../core/clock.ts'
import { isThorough } from '../core/testing/effort.ts'
import { models } from './index.ts'

// As in a long search, which has the time for them.
setForFile(sampling, { after: 0, share: 1e6 })

/** Smaller searches end before anybody reads of their progress. */
const [smallest, largest] = [5000, isThorough ? 40_000 : 10_000]

const known = models.flatMap((model) =>
  model.instances.flatMap(({ expect: expected, distinct = 0, constants = {}, bugs = [] }) =>
    expected === 'holds' && distinct >= smallest && distinct <= largest ? [{ model, distinct, variant: { constants, bugs } }] : [],
  ),
)

/** The progress of a search at some of its states. */
function progressAt(states: number, model: Model, variant: CheckOptions): Progress | null {
  for (const progress of explore(model, { ...variant, checkPurity: false })) if (progress.distinct >= states) return progress
  return null
}

it('half way, the range of states to come holds the truth for nine instances of ten', () => {
  let time = 0
  // Progress is told of as often as can be.
  vi.spyOn(clock, 'wall').mockImplementation(() => (time += 1000))
  const wrong = known.flatMap(({ model, distinct, variant }) => {
    const { least, most } = progressAt(distinct / 2, model, variant)?.expected ?? { least: 0, most: 0 }
    expect(most).toBeLessThanOrEqual(10 * least)
    return least <= distinct && distinct <= most ? [] : [`${model.name}: ${distinct} states, not ${least} to ${most}`]
  })
  vi.restoreAllMocks()
  expect(known.length).toBeGreaterThan(isThorough ? 40 : 10)
  expect(wrong.length, wrong.join('\n')).toBeLessThanOrEqual(known.length / 10)
})
