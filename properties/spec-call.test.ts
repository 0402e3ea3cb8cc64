import { describe, expect, it } from 'vitest'
import { clock } from '../core/clock.ts'
import { defineSpec, type HistoryEvent, LinearizabilityStream, type Spec, verify } from './index.ts'

/** Returns a counter whose additions each take 2 ms of the test's clock, and the number of them so far. */
function createSlowCounter() {
  const calls = { count: 0 }
  const add = (total: number, amount: number) => {
    calls.count++
    clock.now()
    clock.now()
    return { state: total + amount }
  }
  return {
    calls,
    spec: defineSpec({ name: 'slow', initial: 0, operations: { add, read: (total) => ({ returns: total }) }, observers: ['read'] }),
  }
}

/** Returns sequential additions, followed by a read. */
function createHistory(additions: number, read: number, lastType: 'ok' | 'fail' = 'ok'): HistoryEvent[] {
  const calls = Array.from({ length: additions }, (_, i) => ({ f: 'add', value: 1, type: i === additions - 1 ? lastType : 'ok' }) as const)
  return [...calls, { f: 'read', value: read, type: 'ok' } as const].flatMap((call, i) => [
    { ...call, index: 2 * i, process: 0, type: 'invoke', value: call.f === 'add' ? 1 : null },
    { ...call, index: 2 * i + 1, process: 0 },
  ])
}

describe('a slow specification', () => {
  it.each([{ level: 'linearizable' }, { level: 'linearizable', algorithm: 'general' }, { level: 'sequential' }] as const)(
    'is stopped at the time limit with %j',
    (options) => {
      const { calls, spec } = createSlowCounter()
      expect(verify(createHistory(1000, 1000), spec, { ...options, timeMs: 100 }).decision).toMatchObject({
        verdict: 'unknown',
        limit: 'time',
      })
      expect(calls.count).toBeLessThan(60)
    },
  )

  it('is stopped at the time limit in a stream', () => {
    const { calls, spec } = createSlowCounter()
    const stream = new LinearizabilityStream(spec as unknown as Spec, { timeMs: 100 })
    for (const event of createHistory(400, 400)) stream.push(event)
    expect(stream.end()).toMatchObject({ verdict: 'unknown', limit: 'time' })
    expect(calls.count).toBeLessThan(60)
  })

  it('is stopped while it is asked whether a failure is a refusal', () => {
    const unlimited = createSlowCounter()
    const history = createHistory(300, 299, 'fail')
    expect(verify(history, unlimited.spec).verdict).toBe('holds')
    // The question is the last use of the specification that takes many calls.
    const timeMs = 2 * (unlimited.calls.count - 200)
    const { calls, spec } = createSlowCounter()
    expect(verify(history, spec, { timeMs }).decision).toMatchObject({ verdict: 'unknown', limit: 'time' })
    expect(calls.count).toBeLessThan(timeMs / 2 + 20)
  })

  it('keeps a violation if the time runs out while it is explained', () => {
    const history = createHistory(200, 7)
    const unexplained = createSlowCounter()
    verify(history, unexplained.spec, { evidence: 'any' })
    const timeMs = 3 * unexplained.calls.count
    const { calls, spec } = createSlowCounter()
    expect(verify(history, spec, { timeMs }).verdict).toBe('violated')
    expect(calls.count).toBeLessThan(timeMs / 2 + 20)
  })
})
