import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { windowAround } from '../list-window.ts'
import { pngHeight, pngPart, pngScale, titleHeightMax } from './png-size.ts'

const sides = fc.integer({ min: 1, max: 5_000_000 })

describe('PNG sizing', () => {
  it('scales by 1 to 2 within browser limits, or rejects the picture', () => {
    fc.assert(
      fc.property(sides, sides, (width, height) => {
        const scale = pngScale({ width, height })
        expect(scale === null).toBe(width > 16_000 || height > 16_000 || width * height > 60_000_000)
        if (scale === null) return
        expect(scale).toBeGreaterThanOrEqual(1)
        expect(scale).toBeLessThanOrEqual(2)
        expect(Math.max(width, height) * scale).toBeLessThanOrEqual(16_001)
        expect(width * height * scale ** 2).toBeLessThanOrEqual(60_000_100)
      }),
    )
  })

  it('leaves room for the title above the largest exportable part', () => {
    fc.assert(
      fc.property(sides, sides, (width, height) => {
        const part = pngPart({ width, height })
        expect(part.width).toBeLessThanOrEqual(width)
        expect(part.height).toBeLessThanOrEqual(height)
        expect(pngScale({ width: part.width, height: part.height + titleHeightMax })).not.toBeNull()
        if (width <= 16_000) expect(pngScale({ width, height: pngHeight(width) + titleHeightMax })).not.toBeNull()
      }),
    )
  })
})

describe('a list window', () => {
  it('has the maximum size and is centred on the index unless it reaches an end', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 500 }), fc.nat(499), fc.integer({ min: 1, max: 500 }), (count, wanted, most) => {
        const at = Math.min(wanted, count - 1)
        const { from, to } = windowAround(count, at, most)
        expect(to - from + 1).toBe(Math.min(count, most))
        expect(from).toBeGreaterThanOrEqual(0)
        expect(to).toBeLessThan(count)
        expect(at).toBeGreaterThanOrEqual(from)
        expect(at).toBeLessThanOrEqual(to)
        if (from > 0 && to < count - 1) expect(Math.abs(at - from - (to - at))).toBeLessThanOrEqual(1)
      }),
    )
  })
})
