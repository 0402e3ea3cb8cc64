/** Tests the search on fixed lists of steps. Without the scheduler, it can compare every class of equivalent schedules. */
import range from 'lodash/range.js'
import sortBy from 'lodash/sortBy.js'
import { describe, expect, it } from 'vitest'
import { type Random, seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { conflicts, everything, type Footprint } from '../scheduler/footprint.ts'
import type { RaceStepKind, SchedulingStrategy, StepChoice } from '../scheduler/types.ts'
import { type ScheduleSearchSettings, searchSchedules } from './search.ts'

type Calls = readonly (readonly StepChoice[])[]

const unlimited = { isReduced: true, maxSchedules: Number.POSITIVE_INFINITY }
const question = { ttlMs: 1, isWithinCall: false }

function createCalls(footprints: readonly (readonly Footprint[])[], kind: RaceStepKind = 'send'): Calls {
  return footprints.map((steps, call) =>
    steps.map((footprint, i) => ({ ...footprint, id: `${'abcd'[call]}${i}`, kind, call, isDetached: false, causes: [] })),
  )
}

function generateCalls(random: Random): Calls {
  const pickKeys = (): string[] => ['x/', 'y/', 'z/'].filter(() => random(4) === 0)
  const lengths = [
    [3, 3],
    [2, 2, 2],
    [1, 3, 2],
    [1, 2, 1, 2],
  ][random(4)] as number[]
  return createCalls(lengths.map((length) => range(length).map(() => ({ reads: pickKeys(), writes: pickKeys() }))))
}

function runCalls(calls: Calls, strategy: SchedulingStrategy): StepChoice[] {
  const trace: StepChoice[] = []
  for (;;) {
    const enabled = calls.flatMap((steps, call) => {
      const causes = trace.flatMap((step, i) => (step.call === call ? [i] : []))
      const next = steps[causes.length]
      return next === undefined ? [] : [{ ...next, causes }]
    })
    if (enabled.length === 0) return trace
    const steps = sortBy(enabled, ({ call }) => call !== trace.at(-1)?.call)
    trace.push(steps[strategy.choose(steps, false)] as StepChoice)
  }
}

function listInterleavings(calls: Calls): StepChoice[][] {
  const all = calls.flatMap(([first, ...rest], call) =>
    first ? listInterleavings(calls.with(call, rest)).map((tail) => [first, ...tail]) : [],
  )
  return all.length === 0 ? [[]] : all
}

async function explore(calls: Calls, settings: Partial<ScheduleSearchSettings> = {}) {
  const traces: StepChoice[][] = []
  const result = await searchSchedules(
    async (strategy) => {
      traces.push(runCalls(calls, strategy))
      return null
    },
    { ...unlimited, ...settings },
  )
  return { ...result, traces, orders: traces.map((trace) => trace.map(({ id }) => id[0]).join('')) }
}

/** Returns the distinct orders of conflicting steps. */
function listClasses(traces: Calls): string[] {
  const listPairs = (trace: readonly StepChoice[]): string[] =>
    trace.flatMap((step, i) => trace.slice(i + 1).flatMap((later) => (conflicts(step, later) ? [step.id + later.id] : [])))
  return [...new Set(traces.map((trace) => listPairs(trace).sort().join()))].sort()
}

it('runs every order of the conflicting steps of random calls, and few orders twice', { tags: 'slow' }, async () => {
  const random = seeded(Number(process.env['FUZZ_SEED'] ?? 2026))
  let [classes, total] = [0, 0]
  for (let run = 0; run < effort(200); run++) {
    const calls = generateCalls(random)
    const expected = listClasses(listInterleavings(calls))
    const { traces, schedules, isExhausted } = await explore(calls)
    expect([isExhausted, listClasses(traces)], JSON.stringify(calls)).toEqual([true, expected])
    classes += expected.length
    total += schedules
  }
  expect(total / classes).toBeLessThan(1.05)
})

describe('a search of two calls with two steps each', () => {
  const footprints = range(2).map(() => [everything, everything])
  const calls = createCalls(footprints)

  it('runs the schedules with the fewest preemptions first', async () => {
    expect((await explore(calls, { isReduced: false })).orders).toEqual(['aabb', 'bbaa', 'abba', 'baab', 'abab', 'baba'])
  })

  it.each([
    ['send', ['aabb', 'bbaa', 'abba', 'baab']],
    ['reply', ['aabb', 'bbaa']],
    ['timer', ['aabb', 'bbaa', 'abba']],
  ] as const)('skips the schedules of %s steps that cost more than one preemption', async (kind, expected) => {
    expect((await explore(createCalls(footprints, kind), { isReduced: false, maxCost: 2 })).orders).toEqual(expected)
  })

  it('is exhaustive only if no limit leaves a schedule out', async () => {
    expect(await explore(calls, { maxSchedules: 6 })).toMatchObject({ schedules: 6, isExhausted: true })
    expect(await explore(calls, { maxSchedules: 5 })).toMatchObject({ schedules: 5, isExhausted: false })
    expect(await explore(calls, { shouldStop: () => true })).toMatchObject({ schedules: 1, isExhausted: false })
  })

  it.each([
    ['offers other steps within its prefix', calls.slice(0, 1), true],
    ['offers other steps at the end of its prefix', calls.slice(0, 1), false],
    ['ends early', [], true],
  ])('is not exhaustive if a run %s', async (_, other, isReduced) => {
    let runs = 0
    const result = await searchSchedules(
      async (strategy) => {
        runCalls(++runs === 2 ? other : calls, strategy)
        return null
      },
      { ...unlimited, isReduced },
    )
    expect(result).toMatchObject({ diverged: 1, isExhausted: false })
  })

  it('combines every schedule with both answers to each question', async () => {
    const runs = new Set<string>()
    const result = await searchSchedules(async (strategy) => {
      runs.add([strategy.decide?.(question), runCalls(calls, strategy).map(({ id }) => id), strategy.decide?.(question)].join())
      return null
    }, unlimited)
    expect([runs.size, result.schedules, result.isExhausted]).toEqual([24, 24, true])
  })

  it('stops at a failure', async () => {
    const result = await searchSchedules(
      async (strategy) => (runCalls(calls, strategy)[1]?.id === 'b0' && strategy.decide?.(question) ? 'race' : null),
      unlimited,
    )
    expect(result).toMatchObject({ isExhausted: false, failure: 'race' })
  })
})
