import { describe, expect, it } from 'vitest'
import { seeded } from '../../core/random.ts'
import { effort } from '../../core/testing/effort.ts'
import { withSchedulerRuntime } from '../scheduler/runtime.ts'
import type { SchedulingStrategy } from '../scheduler/types.ts'
import { ReplayStrategy, recordChoices } from './replay-string.ts'
import { searchSchedules } from './search.ts'
import { searchServerOrders } from './server-orders.ts'
import { listReferenceOutcomes } from './testing/interleaving-reference.ts'
import { generateProgram, type SimulatedProgram } from './testing/programs.ts'
import { footprintOf, simulateProgram } from './testing/simulate.ts'

const seed = Number(process.env['FUZZ_SEED'] ?? 1)
/** A larger program is compared only as far as its unreduced search gets. */
const maxSchedules = 300

/** Returns the outcomes of a search, each with the replay string of a schedule that has it. */
async function explore(program: SimulatedProgram, isReduced: boolean, declareFootprint = footprintOf) {
  const replays = new Map<string, string>()
  const result = await withSchedulerRuntime(() =>
    searchSchedules(
      async (strategy) => {
        const tokens: string[] = []
        replays.set(await simulateProgram(program, recordChoices(strategy, tokens), declareFootprint), tokens.join(''))
        return null
      },
      { isReduced, maxSchedules },
    ),
  )
  expect(result.diverged, JSON.stringify(program)).toBe(0)
  return { ...result, replays, outcomes: [...replays.keys()].sort() }
}

/** Returns random programs after a small one that the reduction shortens, since few random ones can be searched in full without it. */
function generatePrograms(count: number, areCallsSeparate: boolean, isSequential: boolean): SimulatedProgram[] {
  const random = seeded(seed)
  const small: SimulatedProgram = { calls: [[{ kind: 'set', key: 0 }], [{ kind: 'get', key: 1 }]], connections: [0, 1], areCallsSeparate }
  return [small, ...Array.from({ length: effort(count) }, () => generateProgram(random, areCallsSeparate, isSequential))]
}

describe.each([false, true])('the search of random programs (areCallsSeparate: %s)', (areCallsSeparate) => {
  it('finds the same outcomes with and without reduction, and repeats them from their replay strings', { tags: 'slow' }, async () => {
    let [complete, saved] = [0, 0]
    for (const program of generatePrograms(40, areCallsSeparate, false)) {
      const context = JSON.stringify(program)
      const reduced = await explore(program, true)
      await withSchedulerRuntime(async () => {
        for (const [outcome, replay] of reduced.replays) {
          const tokens: string[] = []
          const again = await simulateProgram(program, recordChoices(new ReplayStrategy(replay), tokens))
          expect([again, tokens.join('')], context).toEqual([outcome, replay])
        }
      })
      if (!reduced.isExhausted) continue
      const full = await explore(program, false)
      const missed = full.outcomes.filter((outcome) => !reduced.replays.has(outcome))
      expect(missed, context).toEqual([])
      if (!full.isExhausted) continue
      expect(reduced.outcomes, context).toEqual(full.outcomes)
      complete++
      saved += full.schedules - reduced.schedules
    }
    expect(complete).toBeGreaterThan(0)
    expect(saved).toBeGreaterThan(0)
  })

  it.each([false, true])('finds the outcomes of a brute-force interleaver (isReduced: %s)', { tags: 'slow' }, async (isReduced) => {
    let complete = 0
    for (const program of generatePrograms(isReduced ? 40 : 16, areCallsSeparate, true)) {
      const expected = [...listReferenceOutcomes(program)].sort()
      const { outcomes, isExhausted } = await explore(program, isReduced)
      expect(outcomes, JSON.stringify(program)).toEqual(isExhausted ? expected : expected.filter((one) => outcomes.includes(one)))
      complete += Number(isExhausted)
    }
    expect(complete).toBeGreaterThan(0)
  })
})

describe('the search of the orders at the server', () => {
  const listOutcomes = async (program: SimulatedProgram) => {
    const outcomes = new Set<string>()
    const attempt = async (strategy: SchedulingStrategy) => outcomes.add(await simulateProgram(program, strategy)) && null
    const { isExhausted } = await withSchedulerRuntime(() => searchServerOrders(attempt, { isReduced: true, maxSchedules: 5000 }))
    expect(isExhausted).toBe(true)
    return outcomes
  }

  it('finds the outcomes of a brute-force interleaver if the calls share no memory', { tags: 'slow' }, async () => {
    for (const program of generatePrograms(60, true, true))
      expect(await listOutcomes({ ...program, areCallsSeparate: false }), JSON.stringify(program)).toEqual(listReferenceOutcomes(program))
  })

  it('reorders operations that calls send on the same connection', async () => {
    const update = [{ kind: 'get', key: 0 } as const, { kind: 'set', key: 0 } as const]
    const program = { calls: [update, update], connections: [0, 0], areCallsSeparate: false }
    const full = await explore(program, true)
    expect([full.isExhausted, full.outcomes.length]).toEqual([true, 4])
    expect([...(await listOutcomes(program))].sort()).toEqual(full.outcomes)
  })
})

describe('the reduced search', () => {
  it('loses outcomes of random programs if a footprint declares a write as a read', async () => {
    const understate: typeof footprintOf = (request) => footprintOf(request.kind === 'set' ? { ...request, kind: 'get' } : request)
    const random = seeded(seed)
    let isCaught = false
    for (let count = 0; count < 100 && !isCaught; count++) {
      const program = generateProgram(random, true, true)
      const { outcomes, isExhausted } = await explore(program, true, understate)
      isCaught = isExhausted && outcomes.length < listReferenceOutcomes(program).size
    }
    expect(isCaught).toBe(true)
  })

  const get = (key: number) => ({ kind: 'get', key }) as const
  const set = (key: number) => ({ kind: 'set', key }) as const
  const [lock, unlock] = [{ kind: 'lock', lock: 0, key: 1 } as const, { kind: 'unlock', lock: 0 } as const]
  it.each<[string, SimulatedProgram['calls']]>([
    ['two calls set timers for the same moment', [[{ kind: 'timeout', ms: 10, request: get(0) }], [{ kind: 'sleep', ms: 10 }, set(0)]]],
    [
      'a long timeout expires before another call sets a short one',
      [[{ kind: 'timeout', ms: 10, request: set(0) }], [{ kind: 'timeout', ms: 20, request: get(0) }]],
    ],
    ['a waiter reads a key when it gets a lock', [[lock, unlock], [lock], [set(1)]]],
    [
      'a waiter has another request under way',
      [
        [lock, unlock],
        [{ kind: 'both', requests: [lock, get(0)] }, set(0)],
      ],
    ],
  ])('finds all outcomes of separate calls if %s', async (_, calls) => {
    const program = { calls, connections: [], areCallsSeparate: true }
    const full = await explore(program, false)
    expect(full.isExhausted).toBe(true)
    expect((await explore(program, true)).outcomes).toEqual(full.outcomes)
  })
})
