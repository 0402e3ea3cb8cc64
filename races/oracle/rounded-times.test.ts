import { expect, it, onTestFinished, vi } from 'vitest'
import { checkRaces, controlled } from '../../api/races.ts'
import { raceOf } from '../testing/outcomes.ts'
import { RaceOutcomePattern } from './outcome-pattern.ts'

const midnightMs = Date.UTC(2027, 2, 1)
const step = controlled(async () => {}, 'step')
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

/** Returns whether one value matches another, if their runs begin at some time before midnight and take 10 s. */
function matches(expected: string | number, actual: string | number, earlyMs: number) {
  const clock = { firstMs: midnightMs - earlyMs, lastMs: midnightMs - earlyMs + 10_000, virtualMs: 10_000 }
  const outcome = { results: { ann: expected }, state: {}, clock }
  return new RaceOutcomePattern(outcome, [outcome]).matches({ ...outcome, results: { ann: actual } })
}

it.each([
  ['2027-02-28 23:59', '2027-03-01 00:00', '2027-03-01 00:01'],
  ['due on 2027-03-14', 'due on 2027-03-15', 'due on 2027-03-16'],
  ['2027-02-28T23:00:00.000Z', '2027-03-01T00:00:00.000Z', '2027-03-01T01:00:00.000Z'],
  [midnightMs - 86_400_000, midnightMs, midnightMs + 86_400_000],
  ['23:59: 1 sold', '00:00: 1 sold', '00:00: 2 sold'],
  ['2/28/27, 11:59\u202fPM', '3/1/27, 12:00\u202fAM', '3/1/27, 12:00\u202fPM'],
  ['28.2.2027', '1.3.2027', '2.3.2027'],
  ['Sun Feb 28 2027', 'Mon Mar 01 2027', 'Tue Mar 02 2027'],
  ['28 February 2027', '1 March 2027', '1 April 2027'],
])('lets %s become %s only if the runs pass midnight, and never %s', (before, after, wrong) => {
  expect([matches(before, after, 5000), matches(after, before, 5000)]).toEqual([true, true])
  expect([matches(before, after, 30_000), matches(before, wrong, 5000)]).toEqual([false, false])
})

it('compares a date that is years from the clock literally', () => {
  expect(matches('2030-01-01', '2030-01-02', 5000)).toBe(false)
})

it('accepts calls that read a later minute in a serial order than if they overlap', { tags: 'slow' }, async () => {
  const call = () => sleep(60_000).then(() => new Date().toISOString().slice(11, 16))
  expect(await checkRaces({ setup: () => {}, calls: { ann: call, bob: call } })).toMatchObject({ exhausted: true })
})

it('finds a lost update of one day if the date is mocked at midnight', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: midnightMs })
  onTestFinished(() => void vi.useRealTimers())
  async function extend(plan: { until: string }) {
    const untilMs = Date.parse(plan.until)
    await step()
    plan.until = new Date(untilMs + 86_400_000).toISOString().slice(0, 10)
  }
  await raceOf(checkRaces({ setup: () => ({ until: '2027-03-05' }), calls: { ann: extend, bob: extend }, observe: (plan) => plan }))
})
