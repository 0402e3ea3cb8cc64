import fc from 'fast-check'
import { expect, it } from 'vitest'
import { firstWhere } from './bisect.ts'

it('finds the first index that satisfies a monotonic predicate, in logarithmically many calls', () => {
  fc.assert(
    fc.property(fc.nat(1000), fc.nat(1000), fc.nat(2000), (from, count, first) => {
      let calls = 0
      const found = firstWhere(from, from + count, (index) => {
        calls++
        return index >= first
      })
      expect(found).toBe(Math.min(Math.max(first, from), from + count))
      expect(calls).toBeLessThanOrEqual(Math.ceil(Math.log2(count + 1)))
    }),
  )
})
