import { createHmac, randomUUID } from 'node:crypto'
import timers from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { checkRaces, controlled, RaceError } from '../../api/races.ts'
import { elapsedMs } from '../../runtime/real-time.ts'
import { raceOf } from '../testing/outcomes.ts'

const step = controlled(async () => {}, 'step')

describe.each([
  ['Date.now', () => Date.now()],
  ['performance.now', () => performance.now()],
  ['process.hrtime', () => Number(process.hrtime.bigint()) / 1e6],
  ['process.uptime', () => 1000 * process.uptime()],
])('with %s', (_, now) => {
  function checkLease(leaseMs: number) {
    const workAfter = (delayMs: number) => async (app: { expiresMs: number; running: number; peak: number }) => {
      await timers.setTimeout(delayMs)
      if (now() < app.expiresMs) return
      app.expiresMs = now() + leaseMs
      app.peak = Math.max(app.peak, ++app.running)
      await timers.setTimeout(8000)
      app.running--
    }
    return checkRaces({
      setup: () => ({ expiresMs: 0, running: 0, peak: 0 }),
      calls: { first: workAfter(0), second: workAfter(6000) },
      check: ({ peak }) => peak === 1,
    })
  }

  it('finds a job that outlives its lease, and passes a longer lease', async () => {
    await expect(checkLease(5000)).rejects.toThrow(RaceError)
    expect(await checkLease(9000)).toMatchObject({ exhausted: true })
  })

  it('never goes back between setup, the calls, check and teardown', async () => {
    const sleep = async (readings: number[]) => {
      readings.push(now())
      await timers.setTimeout(60_000)
      readings.push(now())
    }
    await checkRaces({
      setup: () => [now()],
      calls: { a: sleep, b: sleep },
      check: (readings) => void readings.push(now()),
      teardown: (readings) => {
        readings.push(now())
        expect(readings).toEqual(readings.toSorted((a, b) => a - b))
      },
    })
  })
})

it('passes calls that use process.hrtime for unique names and return their duration', async () => {
  const save = async (names: Set<bigint>) => {
    const start = process.hrtime.bigint()
    await controlled(async () => void names.add(start))()
    return { tookMs: Number(process.hrtime.bigint() - start) / 1e6 }
  }
  const scenario = { setup: () => new Set<bigint>(), calls: { a: save, b: save } }
  expect(await checkRaces({ ...scenario, check: ({ size }) => size === 2 })).toMatchObject({ exhausted: true })
  expect(await checkRaces({ ...scenario, observe: ({ size }) => size })).toMatchObject({ exhausted: true })
})

describe('time between steps', () => {
  const twice = <App>(setup: () => App, call: (app: App) => unknown) => ({ setup, calls: { a: call, b: call } })
  const createCounter = () => ({ count: 0 })

  function createDigest(isFixed: boolean) {
    const setup = () => ({ notices: [Date.now()], cursorMs: 0, mailed: 0 })
    type App = ReturnType<typeof setup>
    const readNotices = controlled(async (app: App) => app.notices.filter((ms) => ms > app.cursorMs))
    async function digest(app: App) {
      const notices = await readNotices(app)
      app.mailed += notices.length
      app.cursorMs = isFixed ? Math.max(app.cursorMs, ...notices) : Date.now()
    }
    const notify = controlled(async (app: App) => void app.notices.push(Date.now()))
    return { setup, calls: { digest, notify }, recover: digest, observe: (app: App) => app.mailed }
  }

  it.each([
    ['Date.now', () => Date.now()],
    ['performance.now', () => performance.now()],
  ])('advances %s in each step, but not within one', async (_, now) => {
    async function compare() {
      const [first, second] = [now(), now()]
      await step()
      return first === second && second < now()
    }
    const result = await checkRaces({ ...twice(createCounter, compare), check: (_app, { a, b }) => a && b })
    expect(result.exhausted).toBe(true)
  })

  it('tells a cursor that skips a notice from its fix', async () => {
    const { replay } = await raceOf(checkRaces(createDigest(false)))
    expect((await raceOf(checkRaces({ ...createDigest(false), replay }))).replay).toBe(replay)
    expect(await checkRaces(createDigest(true))).toMatchObject({ exhausted: true, warnings: [], untested: [] })
  })

  it('moves under a replay string', async () => {
    const read = async (dates: Set<number>) => step().then(() => dates.add(Date.now()))
    const options = twice(() => new Set<number>(), read)
    expect((await checkRaces({ ...options, replay: 'aaabbb', check: ({ size }) => size === 2 })).warnings).toEqual([])
  })

  it('never goes back from one schedule to the next', async () => {
    const dates: number[] = []
    async function read() {
      for (let i = 0; i < 2; i++) await step().then(() => dates.push(Date.now()))
    }
    await checkRaces({ ...twice(() => dates.push(Date.now()), read), check: () => true, replay: 'aaaaabbbbb' })
    expect(dates).toEqual(dates.toSorted((a, b) => a - b))
  })

  it('finds names that collide within a millisecond, and passes those with a random part', async () => {
    const search = (createName: () => string) =>
      checkRaces({
        ...twice(
          () => new Set<string>(),
          (names) => step().then(() => void names.add(createName())),
        ),
        observe: (names) => names,
      })
    expect((await raceOf(search(() => `order-${Date.now()}`))).message).toContain('may read the same time')
    expect((await search(() => `${Date.now().toString(36)}-${randomUUID()}`)).exhausted).toBe(true)
  })

  it('compares the level of a token bucket with a stopped clock', async () => {
    const search = (isAtomic: boolean) => {
      async function take(bucket: { tokens: number; filledMs?: number }) {
        const before = bucket.tokens
        await step()
        bucket.tokens = (isAtomic ? bucket.tokens : before) + (Date.now() - (bucket.filledMs ?? Date.now())) / 6000 - 1
        bucket.filledMs = Date.now()
      }
      return checkRaces({ ...twice(() => ({ tokens: 10 }), take), observe: ({ tokens }) => tokens })
    }
    expect((await raceOf(search(false))).message).toContain('observed = 9')
    expect(await search(true)).toMatchObject({ exhausted: true, warnings: [], untested: [] })
  })

  it('keeps moving beside a random fraction', async () => {
    let runs = 0
    const setup = () => ({ price: 1.25 + ((runs++ * 37) % 101), times: [] as number[] })
    const stamp = (shop: ReturnType<typeof setup>) => step().then(() => void shop.times.push(Date.now()))
    const observe = ({ price, times }: ReturnType<typeof setup>) => ({ price, count: times.length })
    expect((await checkRaces({ ...twice(setup, stamp), observe })).untested.join()).not.toContain('Time stood still')
  })

  it('passes measured durations and countdowns', async () => {
    async function login(app: { count: number; expiresMs?: number }) {
      const [startMs, startUptimeMs] = [Date.now(), performance.now()]
      await step()
      app.expiresMs ??= startMs + 60_000
      const expiresIn = Math.floor((app.expiresMs - startMs) / 1000)
      return { count: ++app.count, expiresIn, tookMs: Date.now() - startMs, elapsed: performance.now() - startUptimeMs }
    }
    expect(await checkRaces(twice(createCounter, login))).toMatchObject({ exhausted: true, warnings: [], untested: [] })
  })

  it('compares JSON Web Tokens by their claims', { tags: 'slow' }, async () => {
    const encode = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url')
    const search = (isAtomic: boolean) =>
      checkRaces(
        twice(createCounter, async (app) => {
          const before = app.count
          await timers.setTimeout(500)
          app.count = (isAtomic ? app.count : before) + 1
          const body = `${encode({ alg: 'HS256' })}.${encode({ version: app.count, iat: Math.floor(Date.now() / 1000) })}`
          return `Bearer ${body}.${createHmac('sha256', 'key').update(body).digest('base64url')}`
        }),
      )
    expect((await raceOf(search(false))).message).toContain('"version":2')
    expect(await search(true)).toMatchObject({ exhausted: true, warnings: [], untested: [] })
  })

  it('keeps the readings of a schedule within one second', { tags: 'slow' }, async () => {
    async function read(seconds: Set<number>) {
      for (let i = 0; i < 20; i++) await step().then(() => seconds.add(Math.floor(Date.now() / 1000)))
    }
    const options = { setup: () => new Set<number>(), calls: { read }, check: ({ size }: Set<number>) => size === 1 }
    for (const untilMs = elapsedMs() + 2100; elapsedMs() < untilMs; ) expect((await checkRaces(options)).exhausted).toBe(true)
  })
})
