import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Budget, LimitReached, withinLimits } from './budget.ts'
import { MemoryGauge } from './memory-gauge.ts'

describe('a budget', () => {
  it('throws from spend only after many steps, and only when the time is up', () => {
    expect(withinLimits(() => new Budget({ seconds: 0 }).spend(1))).toEqual({ value: undefined })
    expect(withinLimits(() => new Budget({ seconds: 0 }).spend(1 << 21))).toEqual({ limit: 'time' })
    expect(withinLimits(() => new Budget({ seconds: 60 }).spend(1 << 21))).toEqual({ value: undefined })
  })

  it('reaches the memory limit for good once the heap is nearly full', () => {
    const freeBytes = vi.spyOn(MemoryGauge.prototype, 'freeBytes').mockReturnValue(-1)
    onTestFinished(() => freeBytes.mockRestore())
    const budget = new Budget()
    // The clock of the tests advances with each read, and the heap is measured only now and then.
    const limits = Array.from({ length: 100 }, () => budget.exhausted())
    expect([limits.at(-1), freeBytes.mock.calls.length]).toEqual(['memory', 1])
    expect(withinLimits(() => budget.requireTime())).toEqual({ limit: 'memory' })
  })

  it('accumulates small step counts until a clock check is due', () => {
    const budget = new Budget({ seconds: 0 })
    const work = (): void => {
      for (let i = 0; i < 1 << 21; i++) budget.spend(1)
    }
    expect(withinLimits(work)).toEqual({ limit: 'time' })
  })

  it('rejects an allocation above the memory limit', () => {
    const budget = new Budget({ megabytes: 1 })
    expect(withinLimits(() => budget.requireBytes(2 ** 20))).toEqual({ value: undefined })
    expect(withinLimits(() => budget.requireBytes(2 ** 20 + 1))).toEqual({ limit: 'memory' })
  })

  it('calls its callback on every clock check, including those of sub-budgets', () => {
    let checks = 0
    const budget = new Budget({}, () => checks++)
    budget.part(0.5, 1).exhausted()
    budget.requireTime()
    expect(checks).toBe(2)
  })

  it('reports runtime allocation failures and stack overflows as the memory limit, and rethrows other errors', () => {
    expect(withinLimits(() => new Int32Array(2 ** 40))).toEqual({ limit: 'memory' })
    expect(withinLimits(() => 'a'.repeat(2 ** 30))).toEqual({ limit: 'memory' })
    expect(
      withinLimits(function endless(): number {
        return 1 + endless()
      }),
    ).toEqual({ limit: 'memory' })
    expect(withinLimits(() => 'value')).toEqual({ value: 'value' })
    expect(() =>
      withinLimits(() => {
        throw new TypeError('a defect')
      }),
    ).toThrow('a defect')
    expect(new LimitReached('time').message).toBe('the time limit was reached')
  })
})
