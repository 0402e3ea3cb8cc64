/** Compares a running search's estimate of the total number of states with the declared sizes of the models. */
import { expect, it } from 'vitest'
import { type CheckOptions, explore, type Model, type Progress } from '../checker/index.ts'
import { withSettings } from '../checker/settings.ts'
import { createSteppingClock } from '../checker/testing/settings.ts'
import { models } from './index.ts'

/** Smaller searches finish before their progress matters. */
const [smallest, largest] = [5000, 40_000]

const sizedInstances = models.flatMap((model) =>
  model.instances.flatMap(({ expect: expected, distinct = 0, constants = {}, bugs = [] }) =>
    expected === 'holds' && distinct >= smallest && distinct <= largest ? [{ model, distinct, variant: { constants, bugs } }] : [],
  ),
)

/** Returns the first progress report with at least `states` states. */
function progressAt(states: number, model: Model, variant: CheckOptions): Progress | null {
  // With this clock, the search reports its progress every few hundred states. Each report computes an estimate, which takes time.
  const options = withSettings({ clock: createSteppingClock(10) }, { ...variant, checkPurity: false })
  for (const progress of explore(model, options)) if (progress.distinct >= states) return progress
  return null
}

it('halfway through a search, the estimated range contains the true size for 90% of the instances', () => {
  const wrong = sizedInstances.flatMap(({ model, distinct, variant }) => {
    const { least, most } = progressAt(distinct / 2, model, variant)?.expected ?? { least: 0, most: 0 }
    expect(most).toBeLessThanOrEqual(10 * least)
    return least <= distinct && distinct <= most ? [] : [`${model.name}: ${distinct} states, not ${least} to ${most}`]
  })
  expect(sizedInstances.length).toBeGreaterThan(40)
  expect(wrong.length, wrong.join('\n')).toBeLessThanOrEqual(sizedInstances.length / 10)
})
