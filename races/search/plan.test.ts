import { describe, expect, it } from 'vitest'
import { everything } from '../scheduler/footprint.ts'
import type { SchedulingStrategy, StepChoice } from '../scheduler/types.ts'
import { describeRemainder, runSearchParts, type SearchPlan } from './plan.ts'

/** Searches calls with these numbers of conflicting steps, and returns each schedule as the indexes of its calls. */
async function search(lengths: number[], overrides: Partial<SearchPlan> = {}) {
  const orders: string[] = []
  const samples: string[] = []
  async function attempt(strategy: SchedulingStrategy, isSample: boolean) {
    const trace: StepChoice[] = []
    for (;;) {
      const steps = lengths.flatMap((length, call): StepChoice[] => {
        const done = trace.flatMap((step, i) => (step.call === call ? [i] : []))
        const kind = done.length === 0 ? 'start' : 'send'
        const step: StepChoice = { ...everything, id: `${call}.${done.length}`, kind, call, isDetached: false, causes: done.slice(-1) }
        return done.length < length ? [step] : []
      })
      if (steps.length === 0) break
      const last = trace.at(-1)?.call
      steps.sort((a, b) => Number(b.call === last) - Number(a.call === last))
      trace.push(steps[strategy.choose(steps, false)] as StepChoice)
    }
    ;(isSample ? samples : orders).push(trace.map(({ call }) => call).join(''))
    return { ticks: 0 }
  }
  const plan = { attempt, maxSchedules: 1000, maxSamples: 1000, isBounded: true, usesServers: true, areCallsSeparate: false, ...overrides }
  const parts = await runSearchParts({ ...plan, isOver: () => false })
  return { orders, samples, parts, remainder: describeRemainder(parts, orders.length, 'schedules') }
}

it('names only the events that a schedule could have had among those that remain', () => {
  const part = { hasRunCheapest: true } as never
  const { sentence } = describeRemainder(
    { all: part, singleSwitches: part, events: new Set(["a key's expiry"]), diverged: 0 },
    9,
    'schedules',
  )
  expect(sentence).toContain("and some with a switch and a key's expiry; set schedules")
})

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
  it.each([[[12, 12]], [[5, 4, 6]]])(
    'tries every single switch of calls with %j steps, and ends normally',
    { tags: 'slow' },
    async (lengths) => {
      const { orders, remainder } = await search(lengths, overrides)
      expect(listBounded(lengths, 1).filter((order) => !orders.includes(order))).toEqual([])
      expect(remainder).toEqual({ isNormal: true, sentence: expect.stringContaining('context switch') })
    },
  )

  it('exhausts calls that have up to 200 schedules', { tags: 'slow' }, async () => {
    expect((await search([18, 2], overrides)).parts.all).toMatchObject({ isExhausted: true, schedules: 190 })
  })
})

it('ends a large search of servers early, unless it is unbounded', { tags: 'slow' }, async () => {
  expect((await search([12, 12])).orders.length).toBeLessThan(200)
  const { orders, remainder } = await search([12, 12], { isBounded: false })
  expect([orders.length, remainder.isNormal]).toEqual([1000, false])
})

it('does not end normally if the single switches exceed the budget', { tags: 'slow' }, async () => {
  expect((await search([3, 3, 3, 3, 3])).remainder).toEqual({ isNormal: false, sentence: expect.stringContaining('stopped after 1,000') })
})

it('samples a large search in lockstep first, and a small one not at all', async () => {
  expect((await search([12, 12])).samples[0]).toBe('01'.repeat(12))
  expect((await search([3, 3])).samples).toEqual([])
})

it('runs every order of each pair of calls if a third call makes the search large', async () => {
  const { samples } = await search([4, 4, 4])
  for (const last of [0, 1, 2]) {
    const orders = listBounded([4, 4, 4].with(last, 0), 8).map((order) => order + String(last).repeat(4))
    expect(orders.filter((order) => !samples.includes(order))).toEqual([])
  }
})

it('stays exhaustive with a budget that has no room for the samples', async () => {
  const { parts, samples } = await search([5, 5], { maxSchedules: 252, isBounded: false, usesServers: false })
  expect([parts.all?.isExhausted, samples.length > 0]).toEqual([true, true])
})
