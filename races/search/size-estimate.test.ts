import { expect, it } from 'vitest'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { withSchedulerRuntime } from '../scheduler/runtime.ts'
import type { SchedulingStrategy, StepChoice } from '../scheduler/types.ts'
import { searchSchedules } from './search.ts'
import { SearchSizeEstimate } from './size-estimate.ts'
import { generateProgram, type SimulatedProgram } from './testing/programs.ts'
import { simulateProgram } from './testing/simulate.ts'

async function search(program: SimulatedProgram, maxSchedules: number) {
  const estimate = new SearchSizeEstimate(1000)
  const attempt = async (strategy: SchedulingStrategy) => {
    const trace: StepChoice[] = []
    const outcome = await simulateProgram(program, {
      choose: (steps, isTimerNear) => {
        const choice = strategy.choose(steps, isTimerNear)
        trace.push(steps[choice] as StepChoice)
        return choice
      },
      decide: (question) => strategy.decide?.(question) ?? false,
    })
    estimate.add(trace)
    // A deadlock ends the search, as it does in `checkRaces`.
    const [, haveFinished] = JSON.parse(outcome)
    return haveFinished.includes(false) ? 'deadlock' : null
  }
  const result = await withSchedulerRuntime(() => searchSchedules(attempt, { isReduced: true, maxSchedules }))
  return { ...result, estimate: estimate.schedules }
}

it('counts the interleavings of two readers from one run', async () => {
  const reads = Array.from({ length: 3 }, () => ({ kind: 'get', key: 0 }) as const)
  const program = { calls: [reads, reads], connections: [0, 1], areCallsSeparate: false }
  // Each call has a start and three replies, and 8 choose 4 is 70.
  expect((await search(program, 1)).estimate).toBe(70)
})

it('does not exceed the size of a complete search of random programs', { tags: 'slow' }, async () => {
  const random = seeded(1)
  let complete = 0
  for (let i = 0; i < effort(40); i++) {
    const program = generateProgram(random, false, false)
    const { isExhausted, schedules, estimate } = await search(program, 200)
    if (!isExhausted) continue
    complete++
    expect.soft(estimate, JSON.stringify(program)).toBeLessThanOrEqual(schedules)
  }
  expect(complete).toBeGreaterThan(5)
})
