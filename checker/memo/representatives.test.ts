import range from 'lodash/range.js'
import { describe, expect, it, vi } from 'vitest'
import { defaultSettings, type EngineSettings } from '../settings.ts'
import { createProjections } from '../testing/projections.ts'
import { Representatives } from './representatives.ts'
import { Trie } from './trie.ts'

/** The value with the ID `n` is `{ a: n % 2, b: n % 3, n }`. There is one verdict cache for each number in `hits`. */
function createRepresentatives(thresholds: Partial<EngineSettings['representatives']> = {}, hits: readonly number[] = [0]) {
  const projections = createProjections(range(12).map((n) => ({ a: n % 2, b: n % 3, n })))
  const settings = { ...defaultSettings, representatives: { from: 1, foundByParts: 0, partsPerRead: 99, ...thresholds } }
  const representatives = new Representatives(projections, 2, settings, () => hits.map((foundByParts) => ({ foundByParts })))
  return {
    projections,
    representatives,
    read: (slot: number, name: string): number => projections.of(slot, { kind: 'peek', path: [name] }),
    /** Returns the representatives in one slot, for the states whose slots both hold one of the value IDs. */
    represent: (ids: readonly number[], slot = 0) => ids.map((id) => representatives.of(Int32Array.of(id, id))[slot]),
  }
}

describe('the representative of a value', () => {
  it('is the first value that agrees on all parts that were read in its slot', () => {
    const { representatives, read, represent } = createRepresentatives()
    representatives.add([read(0, 'a'), read(1, 'a')])
    representatives.add([read(0, 'b')])
    expect(represent([...range(12), ...range(12)])).toEqual(range(24).map((n) => n % 6))
    expect(represent(range(12), 1)).toEqual(range(12).map((n) => n % 2))
  })

  it('is the value itself if its slot was read whole or not at all, and the given state does not change', () => {
    for (const whole of [[], [1]]) {
      const { representatives, read } = createRepresentatives()
      representatives.add([read(0, 'a'), ...whole.flatMap((slot) => [read(slot, 'a'), slot])])
      const states = [Int32Array.of(1, 1), Int32Array.of(3, 3)]
      expect(states.map((state) => representatives.of(state).join())).toEqual(['1,1', '1,3'])
      expect(states.join(' ')).toBe('1,1 3,3')
    }
  })

  it('is computed once, even as more states pass or known parts are read again', () => {
    const { projections, representatives, read, represent } = createRepresentatives()
    representatives.add([read(0, 'a')])
    represent(range(12))
    const value = vi.spyOn(projections, 'value')
    representatives.add([read(0, 'a')])
    expect(represent(range(11, -1))).toEqual(range(11, -1).map((n) => n % 2))
    expect(value).not.toHaveBeenCalled()
  })

  it('is withdrawn when a new part is read', () => {
    const { representatives, read, represent } = createRepresentatives()
    representatives.add([read(0, 'a')])
    expect(represent([0, 2, 6])).toEqual([0, 0, 0])
    representatives.add([read(0, 'b')])
    expect(represent([0, 2, 6])).toEqual([0, 2, 0])
  })

  it('counts towards the memory until it is cleared', () => {
    const { representatives, read, represent } = createRepresentatives()
    representatives.add([read(0, 'a')])
    represent([4, 2])
    expect(representatives.bytes).toBe(new Trie().bytes + 10 * Int32Array.BYTES_PER_ELEMENT)
    representatives.clear()
    expect([representatives.bytes, ...represent([2, 4])]).toEqual([new Trie().bytes, 2, 2])
  })
})

describe('representatives are used', () => {
  it('from the first review, and after a withdrawal once the states have grown by a quarter', () => {
    const { representatives, read, represent } = createRepresentatives({ from: 8 })
    representatives.add([read(0, 'a')])
    expect(represent(range(12))).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 7, 8, 7])
    representatives.add([read(1, 'a')])
    expect(represent([0, 2, 4])).toEqual([0, 2, 2])
  })

  it.each([
    [[2, 3], true],
    [[2, 2], false],
  ])('only if the hits by parts, %j, reach half of 10 states', (hits, isUsed) => {
    const { representatives, read, represent } = createRepresentatives({ from: 10, foundByParts: 0.5 }, hits)
    representatives.add([read(0, 'a')])
    expect(represent([...range(10), 11]).at(-1)).toBe(isUsed ? 9 : 11)
  })

  it.each([
    [2, false],
    [3, true],
  ])('only if all parts are at most twice those that a state reads, with %i caches', (caches, isUsed) => {
    const { representatives, read, represent } = createRepresentatives({ partsPerRead: 2 }, range(caches))
    // Each verdict reads two of 12 parts.
    for (const i of range(6)) representatives.add([read(0, `x${i}`), read(0, `y${i}`)])
    expect(represent([0, 1])).toEqual([0, isUsed ? 0 : 1])
  })
})
