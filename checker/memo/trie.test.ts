import fc from 'fast-check'
import range from 'lodash/range.js'
import { describe, expect, it } from 'vitest'
import { cacheUsage } from '../../core/cache-usage.ts'
import { effort } from '../../core/testing/effort.ts'
import { Trie, wholeSlots } from './trie.ts'

const projections = 5
const ones = new Int32Array(projections).fill(1)
/** Both small and sparse values, to exercise indexed and hashed children. */
const value = fc.oneof(fc.nat({ max: 3 }), fc.nat({ max: 70 }), fc.nat({ max: 100_000 }))
const state = fc.array(value, { minLength: projections, maxLength: projections })

/** Returns the read order of a deterministic function: each projection depends on the values read so far. */
function pathOf(values: readonly number[], salt: number): number[] {
  const path: number[] = []
  let mixed = salt
  for (let at = mixed % projections; !path.includes(at) && path.length < 4; at = mixed % projections) {
    path.push(at)
    mixed = (mixed * 31 + (values[at] as number) + 7) % 1009
  }
  return path
}

describe('a trie', () => {
  it('agrees with a Map keyed by the values read, for each root', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat({ max: 2 }), state), { maxLength: 150 }), (calls) => {
        const trie = new Trie()
        const roots = [trie.root(), trie.root(), trie.root()]
        const naive = new Map<string, number>()
        let leaves = 0
        for (const [which, values] of calls) {
          const root = roots[which] as number
          const path = pathOf(values, which)
          const key = JSON.stringify([which, path, path.map((projection) => values[projection])])
          const found = trie.findBy(root, wholeSlots, Int32Array.from(values))
          expect(found).toBe(naive.get(key) ?? -1)
          expect(trie.find(root, Int32Array.from(values))).toBe(found)
          // Some paths are recorded again with another leaf.
          if (found < 0 || leaves % 3 === 0) {
            trie.record(root, path, wholeSlots, Int32Array.from(values), leaves)
            naive.set(key, leaves++)
          }
        }
      }),
      { numRuns: effort(300) },
    )
  })

  it('holds thousands of children under one node, in any insertion order', () => {
    for (const order of [(i: number) => i, (i: number) => 4999 - i, (i: number) => (i * 1009) % 5000, (i: number) => i * 40_000]) {
      const trie = new Trie()
      const root = trie.root()
      for (let i = 0; i < 5000; i++) trie.record(root, [0], wholeSlots, Int32Array.of(order(i)), i)
      for (let i = 0; i < 5000; i++) if (trie.find(root, Int32Array.of(order(i))) !== i) expect.fail(`leaf ${i} is lost`)
      expect(trie.find(root, Int32Array.of(200_000_001))).toBe(-1)
    }
  })

  it('caches a function with an empty read set', () => {
    const trie = new Trie()
    const root = trie.root()
    expect(trie.find(root, new Int32Array(0))).toBe(-1)
    trie.record(root, [], wholeSlots, new Int32Array(0), 7)
    expect(trie.find(root, new Int32Array(0))).toBe(7)
    trie.record(root, [], wholeSlots, new Int32Array(0), 8)
    expect(trie.find(root, new Int32Array(0))).toBe(8)
    expect(() => trie.record(root, [0], wholeSlots, ones, 1)).toThrow(expect.objectContaining({ code: 'impure' }))
  })

  it('keeps many trees apart, and reuses their roots after it has freed their nodes', () => {
    const trie = new Trie()
    const roots = range(100).map(() => trie.root())
    const { bytes } = trie
    const findAll = (): number[] => roots.flatMap((root) => range(4).map((value) => trie.find(root, Int32Array.of(value))))
    const [filled, refilled] = range(2).map(() => {
      for (const leaf of range(400)) trie.record(roots[leaf >> 2] as number, [0], wholeSlots, Int32Array.of(leaf % 4), leaf)
      expect(findAll()).toEqual(range(400))
      const used = trie.bytes
      trie.clear()
      expect([trie.bytes, new Set(findAll())]).toEqual([bytes, new Set([-1])])
      return used
    })
    // 64 nodes of four integers, 128 roots and the pool.
    expect([bytes, refilled]).toEqual([4 * (256 + 128 + 256), filled])
  })

  it('meters its nodes and leaves', () => {
    const trie = new Trie()
    const { bytes } = cacheUsage
    trie.record(trie.root(), [0, 1], wholeSlots, ones, 0)
    expect(cacheUsage.bytes - bytes).toBe(2 * 32 + 160)
  })

  it.each([
    ['dense', 1, 20],
    ['sparse', 1000, 140],
  ])('stores %s children compactly', (_, step, bytesPerChild) => {
    const trie = new Trie()
    const root = trie.root()
    for (const i of range(2000)) trie.record(root, [0], wholeSlots, Int32Array.of(i * step), i)
    expect(trie.bytes).toBeLessThan(2000 * bytesPerChild)
  })

  it('misses when only a prefix of the path matches', () => {
    const trie = new Trie()
    const root = trie.root()
    trie.record(root, [2, 0], wholeSlots, ones, 0)
    expect(trie.find(root, Int32Array.of(2, 0, 1))).toBe(-1)
    expect(trie.find(root, Int32Array.of(1, 9, 1))).toBe(0)
  })

  it('rejects a different, longer or shorter path after the same values as impure', () => {
    const trie = new Trie()
    const root = trie.root()
    trie.record(root, [0, 1], wholeSlots, ones, 0)
    expect(() => trie.record(root, [0, 2], wholeSlots, ones, 1)).toThrow('read a different part')
    expect(() => trie.record(root, [0], wholeSlots, ones, 1)).toThrow('read less')
    expect(() => trie.record(root, [], wholeSlots, ones, 1)).toThrow(expect.objectContaining({ code: 'impure' }))
    expect(() => trie.record(root, [0, 1, 2], wholeSlots, ones, 1)).toThrow('read')
  })
})
