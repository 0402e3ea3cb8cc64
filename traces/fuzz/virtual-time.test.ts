import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import Database from 'libsql'
import { afterEach, expect, it, vi } from 'vitest'
import { defineModel, type Model } from '../../checker/index.ts'
import { clock } from '../../core/clock.ts'
import { loadSavedClock } from '../../races/testing/saved-clock.ts'
import { type FuzzResult, fuzz } from './fuzz.ts'
import { type ImplementationSpec, implementation } from './implementation.ts'

const ticker: Model = defineModel({
  name: 'ticker',
  about: 'Counts periods',
  state: () => ({ ticks: 0 }),
  actions: (on) => ({ wait: on.action({ then: (s) => void s.ticks++ }) }),
  properties: () => ({}),
})

interface Ticker {
  ticks: number
  readonly timer: NodeJS.Timeout
}

const hourMs = 3_600_000
const savedSetTimeout = setTimeout

function startTicker(periodMs: number): Ticker {
  const system: Ticker = { ticks: 0, timer: setInterval(() => system.ticks++, periodMs) }
  return system
}

function fuzzTicker(changes: Partial<ImplementationSpec<Ticker, { ticks: number }>>): Promise<FuzzResult> {
  const target = implementation<Ticker, { ticks: number }>({
    name: 'ticker',
    model: ticker,
    start: () => startTicker(hourMs),
    actions: { wait: () => sleep(hourMs) },
    see: { real: ({ ticks }) => ticks, model: ({ ticks }) => ticks },
    stop: ({ timer }) => clearInterval(timer),
    ...changes,
  })
  return fuzz(ticker, target, { runs: 2, steps: 2 })
}

/** Returns an action that counts a period only if its sleep has taken real time. */
function sleepInRealTime(before: () => unknown = () => {}): (system: Ticker) => Promise<void> {
  return async (system) => {
    const startMs = clock.wall()
    const slept = sleep(20)
    await before()
    await slept
    if (clock.wall() - startMs >= 15) system.ticks++
  }
}

afterEach(() => void vi.useRealTimers())

it('skips the timers of code without real I/O, and removes its patches afterwards', async () => {
  expect(await fuzzTicker({})).toMatchObject({ verdict: 'conforms', runs: { conforming: 2 } })
  expect(setTimeout).toBe(savedSetTimeout)
})

it('advances the date with the timers', async () => {
  const wait = async (system: Ticker): Promise<void> => {
    const startMs = Date.now()
    await sleep(60_000)
    system.ticks += (Date.now() - startMs) / 60_000
  }
  expect((await fuzzTicker({ actions: { wait } })).verdict).toBe('conforms')
})

it.each([
  [20, 'conforms', []],
  [hourMs, 'inconclusive', [expect.stringMatching(/clock\.mjs:1 reads the real time/)]],
])('does not blame code that measures a sleep of %d ms with a saved clock function', { tags: 'slow' }, async (ms, verdict, causes) => {
  const read = await loadSavedClock('Date.now')
  const wait = async (system: Ticker): Promise<void> => {
    const startMs = read()
    await sleep(ms)
    if (read() - startMs >= ms / 2) system.ticks++
  }
  const result = await fuzzTicker({ start: () => startTicker(100 * hourMs), actions: { wait } })
  expect([result.verdict, result.gaps.flatMap(({ name, cause }) => (name === 'real-clock' ? cause : []))]).toEqual([verdict, causes])
})

it('reports an exception in a timer as the outcome of the step that waited', async () => {
  const fail = (): never => {
    throw new RangeError('overdue')
  }
  const { verdict, reason } = await fuzzTicker({ actions: { wait: () => new Promise(() => setTimeout(fail, 1000)) } })
  expect([verdict, reason]).toEqual(['diverged', expect.stringContaining('error RangeError: overdue')])
})

it('keeps real time for code that starts a server', async () => {
  let server: Server
  const start = async (): Promise<Ticker> => {
    server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    return startTicker(hourMs)
  }
  const stop = ({ timer }: Ticker): void => {
    clearInterval(timer)
    server.close()
  }
  expect((await fuzzTicker({ start, stop, actions: { wait: sleepInRealTime() } })).verdict).toBe('conforms')
})

it('hands pending timers over to real time when a call first uses a file', async () => {
  const wait = sleepInRealTime(() => rmSync(mkdtempSync(join(tmpdir(), 'counterpoint-')), { recursive: true }))
  expect((await fuzzTicker({ actions: { wait } })).verdict).toBe('conforms')
})

it('keeps real time if realTime is set', async () => {
  expect((await fuzzTicker({ realTime: true, actions: { wait: sleepInRealTime() } })).verdict).toBe('conforms')
})

it('does not let a virtual timeout overtake a timer function that was saved earlier', { tags: 'slow' }, async () => {
  const wait = async (system: Ticker): Promise<void> => {
    await new Promise((resolve) => savedSetTimeout(resolve, 110))
    system.ticks++
  }
  expect((await fuzzTicker({ actions: { wait } })).verdict).toBe('conforms')
})

it("leaves time to a test's fake timers", async () => {
  vi.useFakeTimers()
  expect((await fuzzTicker({ actions: { wait: () => vi.advanceTimersByTimeAsync(hourMs) } })).verdict).toBe('conforms')
})

it('leaves time to fake timers that the adapter installs and removes', async () => {
  const start = (): Ticker => vi.useFakeTimers() && startTicker(hourMs)
  const actions = { wait: () => vi.advanceTimersByTimeAsync(hourMs) }
  expect((await fuzzTicker({ start, actions, stop: () => void vi.useRealTimers() })).verdict).toBe('conforms')
  expect(setTimeout).toBe(savedSetTimeout)
})

it.each([
  ['select unixepoch()', []],
  ['select 1 where unixepoch() > 0', [{ name: 'real-clock' }]],
])("has a gap only if a statement compares with SQLite's clock after a sleep: %s", async (sql, gaps) => {
  const database = new Database(':memory:')
  const wait = async (): Promise<void> => {
    await sleep(hourMs)
    database.prepare(sql).all()
  }
  expect((await fuzzTicker({ actions: { wait } })).gaps).toMatchObject(gaps)
})
