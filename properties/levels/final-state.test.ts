import { describe, expect, it } from 'vitest'
import { counter, type HistoryEvent, type Spec, set, type Value, verify } from '../index.ts'

type Call = readonly [f: string, value: Value, type?: 'info']

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i)

describe.each(['real-time', 'sequential'] as const)('eventual with %s versions', (versions) => {
  function check<S extends Value>(spec: Spec<S>, updates: readonly Call[], result: Value): string {
    const calls: Call[] = [...updates, ['read', result]]
    const history = calls.flatMap(([f, value, type], process): HistoryEvent[] => [
      { index: 2 * process, process, f, type: 'invoke', value: f === 'read' ? null : value },
      { index: 2 * process + 1, process, f, type: type ?? 'ok', value },
    ])
    return verify(history, spec, { level: 'eventual', versions, timeMs: 5000 }).verdict
  }

  it('decides a set with removals and many timeouts', () => {
    const updates = [
      ...range(40, 70).map((i): Call => ['add', i, 'info']),
      ...range(0, 40).map((i): Call => ['add', i]),
      ...range(0, 20).map((i): Call => ['remove', i]),
    ]
    expect(check(set, updates, range(20, 55))).toBe('holds')
    expect(check(set, updates, range(21, 55))).toBe('violated')
    expect(check(set, updates, range(20, 71))).toBe('violated')
    expect(check(set, updates, range(19, 55))).toBe(versions === 'sequential' ? 'holds' : 'violated')
  })

  it('finds one lost addition among many', () => {
    const updates = range(1, 101).map((i): Call => ['add', i])
    expect([5050, 5049].map((total) => check(counter, updates, total))).toEqual(['holds', 'violated'])
  })
})
