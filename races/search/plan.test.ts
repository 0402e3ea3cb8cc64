import { describe, expect, it } from 'vitest'
import { everything } from '../scheduler/footprint.ts'
import type { SchedulingStrategy, StepChoice } from '../scheduler/types.ts'
import { describeRemainder, runSearchParts, type SearchPlan } from './plan.ts'

/** Searches calls with these numbers of conflicting steps, and returns each schedule as the indexes of its calls. */
async function search(lengths: number[], overrides: Partial<SearchPlan> = {}) {
  const orders: string[] = []
  async function attempt(strategy: SchedulingStrategy) {
    const trace: StepChoice[] = []
    for (;;) {
      const steps = lengths.flatMap((length, call): StepChoice[] => {
        const done = trace.flatMap((step, i) => (step.call === call ? [i] : []))
        const step = { ...everything, id: `${call}.${done.length}`, kind: 'send' as const, call, isDetached: false, causes: done.slice(-1) }
        return done.length < length ? [step] : []
      })
      if (steps.length === 0) break
      const last = trace.at(-1)?.call
      steps.sort((a, b) => Number(b.call === last) - Number(a.call === last))
      trace.push(steps[strategy.choose(steps, false)] as StepChoice)
    }
    orders.push(trace.map(({ call }) => call).join(''))
    return { trace, ticks: 0 }
  }
  const plan = { attempt, maxSchedules: 1000, isBounded: true, usesServers: true, areCallsSeparate: false, ...overrides }
  const parts = await runSearchParts({ ...plan, isOver: () => orders.length >= plan.maxSchedules })
  return { orders, parts, remainder: describeRemainder(parts, orders.length, 'schedules') }
}

/** Lists every schedule that switches away from an unfinished call at most `switches` times. */
function listBounded(remaining: number[], switches: number, last = -1): string[] {
  if (remaining.every((count) => count === 0)) return ['']
  return remaining.flatMap((count, call) => {
    const left = switches - Number(call !== last && (remaining[last] ?? 0) > 0)
    return count === 0 || left < 0 ? [] : listBounded(remaining.with(call, count - 1), left, call).map((rest) => call + rest)
  })
}

describe.each([
  ['servers', {}],
  ['separate calls', { areCallsSeparate: true }],
  ['no servers', { usesServers: false }],
])('a default search with %s', (_, overrides) => {
  it.each([[[12, 12]], [[5, 4, 6]]])('tries every single switch of calls with %j steps, and ends normally', async (lengths) => {
    const { orders, remainder } = await search(lengths, overrides)
    expect(listBounded(lengths, 1).filter((order) => !orders.includes(order))).toEqual([])
    expect(remainder).toEqual({ isNormal: true, sentence: expect.stringContaining('context switch') })
  })

  it('exhausts calls that have up to 200 schedules', async () => {
    expect((await search([18, 2], overrides)).parts.all).toMatchObject({ isExhausted: true, schedules: 190 })
  })
})

it('ends a large search of servers early, unless it is unbounded', async () => {
  expect((await search([12, 12])).orders.length).toBeLessThan(200)
  const { orders, remainder } = await search([12, 12], { isBounded: false })
  expect([orders.length, remainder.isNormal]).toEqual([1000, false])
})

it('does not end normally if the single switches exceed the budget', async () => {
  expect((await search([3, 3, 3, 3, 3])).remainder).toEqual({ isNormal: false, sentence: expect.stringContaining('stopped after 1,000') })
})
