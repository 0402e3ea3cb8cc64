import { mock } from 'node:test'
import timers from 'node:timers/promises'
import fc from 'fast-check'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { linearizable } from '../../api/fast-check.ts'
import { checkRaces, controlled } from '../../api/races.ts'
import { counter } from '../../properties/index.ts'
import { raceOf } from '../testing/outcomes.ts'

const frozenMs = Date.parse('2024-03-01T12:00:00Z')
const dayMs = 86_400_000
const step = controlled(async () => {}, 'step')

const readDate = () => Date.parse(new Date().toISOString())

class FrozenDate extends Date {
  constructor(date: number | string = frozenMs) {
    super(date)
  }
}

const mocks: [string, () => unknown][] = [
  ['vi.setSystemTime', () => vi.setSystemTime(frozenMs)],
  ['fake timers for Date', () => vi.useFakeTimers({ toFake: ['Date'], now: frozenMs })],
  ['vi.spyOn', () => vi.spyOn(Date, 'now').mockReturnValue(frozenMs)],
  ['mock.method', () => mock.method(Date, 'now', () => frozenMs)],
  ['mock.timers', () => mock.timers.enable({ apis: ['Date'], now: frozenMs })],
  ['a subclass that inherits Date.now', () => vi.stubGlobal('Date', FrozenDate)],
]

function restoreDate(): void {
  vi.useRealTimers()
  vi.restoreAllMocks()
  vi.unstubAllGlobals()
  mock.reset()
}

afterEach(restoreDate)

const createCoupon = () => ({ uses: 0, expiresMs: Date.now() + dayMs })
type Coupon = ReturnType<typeof createCoupon>

const redeem = (isAtomic: boolean) => async (coupon: Coupon) => {
  const { uses } = coupon
  await timers.setTimeout(600)
  if ((isAtomic ? coupon.uses : uses) > 0 || coupon.expiresMs < readDate()) return { isRedeemed: false }
  coupon.uses++
  return { isRedeemed: true, at: new Date(), seconds: Math.floor(Date.now() / 1000) }
}

describe.each(mocks)('with %s', (_, freeze) => {
  describe.each(['a hook', 'setup'])('in %s', (place) => {
    function prepare<App>(create: () => App) {
      if (place === 'setup') return { setup: () => [freeze(), create()][1] as App, teardown: restoreDate }
      freeze()
      return { setup: create }
    }

    it('tells a race of calls from its fix', async () => {
      const scenario = prepare(createCoupon)
      await raceOf(checkRaces({ ...scenario, calls: { a: redeem(false), b: redeem(false) } }))
      const result = await checkRaces({ ...scenario, calls: { a: redeem(true), b: redeem(true) } })
      expect(result).toMatchObject({ exhausted: true, warnings: [], untested: [] })
    })

    it('tells a race of operations from its fix', async () => {
      const scenario = prepare(createCoupon)
      await raceOf(checkRaces({ ...scenario, operations: { redeem: redeem(false) }, schedules: 100 }))
      expect((await checkRaces({ ...scenario, operations: { redeem: redeem(true) }, schedules: 100 })).warnings).toEqual([])
    })

    it('advances the date from that of the mock, and leaves no patch behind', async () => {
      const scenario = prepare((): number[] => [])
      const before = [Date, Date.now]
      async function read(dates: number[]) {
        dates.push(Date.now())
        await timers.setTimeout(dayMs)
        dates.push(readDate())
      }
      const check = (dates: number[]) => {
        expect(dates).toEqual([frozenMs + 1, frozenMs + dayMs + 1])
        expect(Date.now()).toBeGreaterThan(frozenMs + dayMs)
      }
      await checkRaces({ ...scenario, calls: { read }, check })
      expect([Date, Date.now]).toEqual(before)
    })
  })

  it('gives the operations of a program that date', async () => {
    freeze()
    const days = new Set<number>()
    const system = () => ({ read: () => step().then(() => days.add(Math.round((readDate() - frozenMs) / dayMs)) && 0) })
    await fc.assert(linearizable(counter, { commands: { read: fc.constant(null) }, system }), { seed: 1, numRuns: 3 })
    expect([...days]).toEqual([0])
  })
})

it('finds a lost update of a date near the mocked one', async () => {
  vi.setSystemTime(frozenMs)
  async function extend(coupon: Coupon) {
    const { expiresMs } = coupon
    await step()
    coupon.expiresMs = expiresMs + dayMs
  }
  await raceOf(checkRaces({ setup: createCoupon, calls: { a: extend, b: extend }, observe: (coupon) => coupon }))
})

it('lets a hook remove fake timers for Date that setup has installed', async () => {
  const before = Date
  await checkRaces({ setup: () => void vi.useFakeTimers({ toFake: ['Date'], now: frozenMs }), calls: { step }, check: () => true })
  expect(Date.now()).toBe(frozenMs)
  vi.useRealTimers()
  expect(Date).toBe(before)
})

it('rejects fake timers that setup installs', async () => {
  const scenario = { setup: () => void vi.useFakeTimers(), teardown: restoreDate }
  await expect(checkRaces({ ...scenario, calls: { step } })).rejects.toThrow('fake only Date')
  await expect(checkRaces({ ...scenario, operations: { step: () => step() } })).rejects.toThrow('fake only Date')
})
