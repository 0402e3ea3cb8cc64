import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { shrink } from './shrink.ts'

describe('shrinking', () => {
  it('keeps exactly the units that the failure needs', () => {
    fc.assert(
      fc.property(fc.uniqueArray(fc.nat(59), { maxLength: 60 }), fc.uniqueArray(fc.nat(59), { maxLength: 6 }), (units, drawn) => {
        const needed = units.filter((unit) => drawn.includes(unit))
        const stillFails = (kept: readonly number[]): boolean => needed.every((one) => kept.includes(one))
        expect(shrink(units, stillFails, () => true)).toEqual({ kept: needed, isMinimal: true })
      }),
    )
  })

  it('returns a 1-minimal result even for a non-monotonic predicate', () => {
    fc.assert(
      fc.property(fc.array(fc.nat(9), { minLength: 1, maxLength: 40 }), fc.integer({ min: 1, max: 9 }), (units, divisor) => {
        const sum = (kept: readonly number[]): number => kept.reduce((total, unit) => total + unit, 0)
        const stillFails = (kept: readonly number[]): boolean => kept.length > 0 && sum(kept) % divisor === sum(units) % divisor
        const { kept, isMinimal } = shrink(units, stillFails, () => true)
        expect(isMinimal && stillFails(kept)).toBe(true)
        expect(kept.filter((_, i) => stillFails(kept.filter((_other, j) => j !== i)))).toEqual([])
      }),
    )
  })

  it('reports a non-minimal result when it runs out of time', () => {
    expect(
      shrink(
        [1, 2, 3],
        () => true,
        () => false,
      ),
    ).toEqual({ kept: [1, 2, 3], isMinimal: false })
  })
})
