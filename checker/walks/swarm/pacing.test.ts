import { describe, expect, it } from 'vitest'
import { chooseShare } from './pacing.ts'

/** Returns the walks' share of a search that is served by the cache, once it has found these levels and five million states. */
function chooseShareAfter(levels: readonly number[]): number {
  const progress = { distinct: 5_100_000, generated: 50_000_000, frontier: 1, depth: levels.length, seconds: 0, memoryBytes: 0 }
  const counted = { calls: 1000, recentCalls: 100, states: 5000 }
  return chooseShare({ progress, levels, counted, hasLiveness: false, isLast: false }, Number.POSITIVE_INFINITY)
}

describe('the walks beside a long search', () => {
  it('get a small share if its levels are about to peak', () => {
    // These are levels of two-phase commit with nine resource managers, which has 10 million states.
    expect(chooseShareAfter([33_828, 76_212, 152_694, 278_228, 464_642, 708_912, 980_772, 1_221_942])).toBeLessThan(0.2)
  })

  it.each<[string, number, (level: number) => number]>([
    ['linearly', 3000, (level) => level],
    ['as a cube', 65, (level) => level ** 3],
    ['exponentially', 21, (level) => 2 ** level],
  ])('get at least half of the work if its levels grow %s', (_, length, countStates) => {
    expect(chooseShareAfter(Array.from({ length }, (_, i) => countStates(i + 1)))).toBeGreaterThanOrEqual(1)
  })
})
