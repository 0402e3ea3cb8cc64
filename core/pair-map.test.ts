import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { PairMap } from './pair-map.ts'

const key = fc.oneof(fc.nat({ max: 5 }), fc.nat({ max: 300 }), fc.nat({ max: 2 ** 31 - 2 }))
const value = fc.integer({ min: 1 - 2 ** 31, max: 2 ** 31 - 1 })

describe('a pair map', () => {
  it('behaves like a Map, and returns `absent` for missing pairs', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(key, key, value), { maxLength: 300 }), fc.array(fc.tuple(key, key)), (entries, questions) => {
        const map = new PairMap()
        const naive = new Map<string, number>()
        for (const [left, right, value] of entries) {
          const pair = `${left} ${right}`
          if (naive.has(pair)) continue
          expect(map.get(left, right)).toBe(PairMap.absent)
          map.set(left, right, value)
          naive.set(pair, value)
        }
        expect(map.size).toBe(naive.size)
        for (const [left, right] of [...entries, ...questions])
          expect(map.get(left, right)).toBe(naive.get(`${left} ${right}`) ?? PairMap.absent)
      }),
    )
  })

  it('retains 100,000 entries while it grows', () => {
    const map = new PairMap()
    for (let i = 0; i < 100_000; i++) map.set(i % 317, i, i)
    for (let i = 0; i < 100_000; i++) if (map.get(i % 317, i) !== i) expect.fail(`entry ${i} is lost`)
    expect(map.get(1, 0)).toBe(PairMap.absent)
    expect(map.bytes).toBeGreaterThanOrEqual(90_000 * 12)
  })

  it('stores 0 as a value', () => {
    const map = new PairMap()
    map.set(0, 0, 0)
    expect(map.get(0, 0)).toBe(0)
  })
})
