import { afterEach, beforeEach, expect, it, vi } from 'vitest'

beforeEach(() => {
  vi.useFakeTimers()
  // The modules under test are loaded after the fake timers, and without the stepping clock of our test setup.
  vi.resetModules()
})
afterEach(() => {
  vi.useRealTimers()
})

it('the clock advances with real time and ignores fake time', async () => {
  const { clock } = await import('../core/clock.ts')
  const started = [clock.now(), clock.wall()] as const
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5)
  const yearMs = 365 * 24 * 3600 * 1000
  vi.advanceTimersByTime(yearMs)
  for (const elapsed of [clock.now() - started[0], clock.wall() - started[1]]) {
    expect(elapsed).toBeGreaterThan(4)
    expect(elapsed).toBeLessThan(yearMs)
  }
})

it('yieldToEventLoop resolves after a chain of microtasks', async () => {
  const { yieldToEventLoop } = await import('../core/timers.ts')
  let steps = 0
  void (async () => {
    while (steps < 1000) steps = await Promise.resolve(steps + 1)
  })()
  await yieldToEventLoop()
  expect(steps).toBe(1000)
})

it('a real timer fires unless it is cancelled, and gets its turn in a loop that yields', async () => {
  const { startRealTimer, yieldToEventLoop } = await import('../core/timers.ts')
  const fired: string[] = []
  startRealTimer(1, () => fired.push('cancelled'))()
  startRealTimer(5, () => fired.push('running'))
  while (fired.length === 0) await yieldToEventLoop()
  expect(fired).toEqual(['running'])
})

it('a check reaches its time limit and reports progress', { tags: 'slow' }, async () => {
  const { cell, check, defineModel, explore } = await import('./index.ts')
  const endless = defineModel({
    name: 'endless',
    about: 'Counts forever',
    state: () => ({ n: cell(0) }),
    actions: (on) => ({ up: on.action({ then: (s) => void s.n++ }) }),
    properties: (on) => ({ positive: on.always((s) => s.n >= 0) }),
  })
  const maxStates = 2_000_000
  for (const strategy of ['bfs', 'dfs', 'random', 'pct'] as const)
    expect(check(endless, { strategy, timeMs: 20, maxStates }).limit, strategy).toBe('time')
  expect(explore(endless, { maxStates }).next().done).toBe(false)
})
