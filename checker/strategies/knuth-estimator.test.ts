import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { clock } from '../../core/clock.ts'
import { type CheckOptions, cell, cells, check, defineModel, explore, ids, type Model } from '../index.ts'
import { setForTest } from '../testing/settings.ts'
import { KnuthEstimator, sampling } from './knuth-estimator.ts'

beforeEach(() => {
  let time = 0
  // Makes every progress report due.
  vi.spyOn(clock, 'wall').mockImplementation(() => (time += 1000))
})
afterEach(() => {
  vi.restoreAllMocks()
})

const always = { after: 0, share: 1e6 }

const counters = (count: number, most: number, inStep = (_sum: number) => {}, sumMax = Number.POSITIVE_INFINITY): Model =>
  defineModel({
    name: 'counters',
    about: 'Counters that go up',
    state: () => ({ counters: cells(count, 0) }),
    actions: (on) => ({
      count: on.action({
        each: ids(count),
        when: (s, i) => s.counters[i] < most,
        then: (s, i) => {
          inStep(s.counters.reduce((sum, one) => sum + one))
          s.counters[i] += 1
        },
      }),
    }),
    properties: (is) => ({ small: is.always((s) => s.counters.reduce((sum, one) => sum + one) <= sumMax) }),
  })

/** The distinct estimates of a search, in order. */
function estimates(model: Model, options: CheckOptions): (number | null)[] {
  const total = vi.spyOn(KnuthEstimator.prototype, 'total')
  for (const _ of explore(model, options));
  return [...new Set(total.mock.results.map(({ value }) => value))]
}

it('estimates the number of states within a factor of three', () => {
  setForTest(sampling, always)
  const ratios = estimates(counters(5, 6), {}).flatMap((total) => (total === null ? [] : [total / 7 ** 5]))
  expect(ratios.length).toBeGreaterThan(10)
  expect(ratios.filter((ratio) => ratio < 1 / 3 || ratio > 3)).toEqual([])
})

it('gives no estimate if paths do not end, or the model throws beyond the limits of the search', () => {
  setForTest(sampling, always)
  expect(estimates(counters(1, 10_000), { maxStates: 300 })).toEqual([null])
  const broken = (sum: number): void => {
    if (sum === 13) throw new Error('broken')
  }
  expect(estimates(counters(5, 6, broken), { maxStates: 2000 })).toEqual([null])
})

it('does not run the model past a violation or past maxDepth', () => {
  setForTest(sampling, always)
  const sums: number[] = []
  const note = (sum: number): void => void sums.push(sum)
  expect(estimates(counters(5, 6, note, 12), {}).length).toBeGreaterThan(1)
  estimates(counters(5, 6, note), { maxDepth: 13 })
  expect(Math.max(...sums)).toBe(12)
})

it('abandons paths whose values grow exponentially', () => {
  setForTest(sampling, always)
  let longest = 0
  const swelling = defineModel({
    name: 'swelling',
    about: 'Counters, and a text that doubles with each of their last steps',
    state: () => ({ counters: cells(5, 0), text: cell('x') }),
    actions: (on) => ({
      count: on.action({
        each: ids(5),
        when: (s, i) => s.counters[i] < 6,
        then: (s, i) => {
          s.counters[i] += 1
          if (s.counters.reduce((sum, one) => sum + one) > 13) s.text += s.text
          longest = Math.max(longest, s.text.length)
        },
      }),
    }),
    properties: (is) => ({ named: is.always((s) => s.text !== '') }),
  })
  estimates(swelling, { maxStates: 2000 })
  expect(longest).toBe(1024)
})

it('does not change the result of the check', () => {
  const result = () => ({ ...check(counters(5, 6), { maxStates: 5000 }), seconds: 0, statesPerSecond: 0, memoryBytes: 0 })
  setForTest(sampling, { after: Number.POSITIVE_INFINITY })
  const without = result()
  Object.assign(sampling, always)
  expect(result()).toEqual(without)
})
