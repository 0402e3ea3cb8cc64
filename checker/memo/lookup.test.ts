import range from 'lodash/range.js'
import { describe, expect, it, vi } from 'vitest'
import type { Json } from '../../core/json.ts'
import { seeded } from '../../core/random.ts'
import { defaultSettings, type EngineSettings } from '../settings.ts'
import { createProjections } from '../testing/projections.ts'
import { Lookup } from './lookup.ts'
import { Trie } from './trie.ts'

/** Creates a lookup over three cells that by default goes by parts after its first leaf. A state holds indexes into `values`. */
function createLookup(values: readonly Json[], settings: Partial<EngineSettings> = {}) {
  const [trie, projections] = [new Trie(), createProjections(values, { slots: 3 })]
  const lookup = new Lookup(trie, projections, () => values.length, { ...defaultSettings, partLookupFrom: 1, ...settings })
  return { lookup, trie, projections, part: projections.of(0, { kind: 'peek', path: ['a'] }) }
}

const bySlotsOnly = { partLookupFrom: Number.POSITIVE_INFINITY }

it('accepts a function that switches from reading a part to reading the whole slot', () => {
  const { lookup, part } = createLookup([{ a: 0 }, { a: 1 }, { a: 2 }])
  for (const [id, projection] of [part, part, 0].entries()) lookup.record([projection], Int32Array.of(id, 0), id)
  expect([0, 1, 2].map((id) => lookup.find(Int32Array.of(id, 0)))).toEqual([0, 1, 2])
})

it('shares a leaf only between states that agree on whether two paths are equal', () => {
  const { lookup, projections } = createLookup([
    { a: 0, b: 1 },
    { a: 1, b: 0 },
  ])
  const reads = [
    projections.of(0, { kind: 'equals', path: ['a'], otherSlot: 1, otherPath: ['b'] }),
    projections.of(1, { kind: 'equals', path: ['b'], otherSlot: 0, otherPath: ['a'] }),
  ]
  lookup.record(reads, Int32Array.of(0, 0), 0)
  lookup.record(reads, Int32Array.of(0, 1), 1)
  expect([lookup.find(Int32Array.of(1, 0)), lookup.find(Int32Array.of(1, 1))]).toEqual([1, -1])
})

it('finds exactly the recorded leaves while the slots get more values and a function reads more slots', () => {
  const values: Json[] = []
  const { lookup } = createLookup(values, bySlotsOnly)
  const known = new Map<string, number>()
  const random = seeded(1)
  const wrong: string[] = []
  for (const size of range(1, 70)) {
    values.push(size)
    lookup.adapt()
    for (const _ of range(60)) {
      const state = Int32Array.of(random(size), random(size), random(size))
      const reads = [2, 0, 1].slice(0, 1 + ((state[2] as number) % 3))
      const key = reads.map((slot) => state[slot]).join()
      for (const _ of range(2)) if (lookup.find(state) !== (known.get(key) ?? -1)) wrong.push(key)
      if (!known.has(key)) lookup.record(reads, state, known.set(key, known.size).size - 1)
    }
  }
  expect(wrong).toEqual([])
})

describe('the flat table', () => {
  it('serves a repeated state without the trie, until it is cleared', () => {
    const { lookup, trie } = createLookup(range(3), bySlotsOnly)
    const states = [Int32Array.of(0, 1, 2), Int32Array.of(0, 2, 1)]
    const findAll = (): number[] => states.map((state) => lookup.find(state))
    for (const [leaf, state] of states.entries()) {
      lookup.record([1, 2], state, leaf)
      lookup.find(state)
    }
    const find = vi.spyOn(trie, 'find')
    lookup.adapt()
    expect([findAll(), find.mock.calls]).toEqual([[0, 1], []])
    lookup.clear()
    trie.clear()
    expect(findAll()).toEqual([-1, -1])
  })

  it('is not allocated for a function that reads nothing', () => {
    const { lookup } = createLookup(range(3), bySlotsOnly)
    lookup.record([], Int32Array.of(0, 0, 0), 0)
    expect([lookup.bytes, lookup.find(Int32Array.of(1, 1, 1))]).toEqual([0, 0])
  })

  it('grows only when a slot outgrows its bits, and is dropped above 18 bits', () => {
    const values = range(3)
    const { lookup } = createLookup(values, bySlotsOnly)
    lookup.record([0, 1], Int32Array.of(0, 0, 0), 0)
    const entries = [3, 4, 5, 511, 513].map((size) => {
      values.length = size
      lookup.adapt()
      return lookup.bytes / Int32Array.BYTES_PER_ELEMENT
    })
    expect(entries).toEqual([2 ** 4, 2 ** 4, 2 ** 6, 2 ** 18, 0])
  })

  it('grows even if only one of its slots does', () => {
    const sizes = [1, 1]
    const lookup = new Lookup(new Trie(), createProjections([]), (slot) => sizes[slot] as number, defaultSettings)
    lookup.record([0, 1], Int32Array.of(0, 1), 7)
    sizes[0] = 3
    lookup.adapt()
    expect([lookup.find(Int32Array.of(0, 1)), lookup.find(Int32Array.of(2, 0))]).toEqual([7, -1])
  })
})

describe('a lookup by parts', () => {
  /** More values than the flat table holds for two slots. Those with the same remainder modulo 4 agree on the part. */
  const values = range(5000).map((n) => ({ a: n % 4, n }))
  const stateOf = (id: number, other = 0): Int32Array => Int32Array.of(id, other, 0)

  it('serves only the leaves after the threshold, which are valid for their parts', () => {
    const { lookup, part } = createLookup(values, { partLookupFrom: 2 })
    const wentByParts = range(4).map((id) => {
      const { goesByParts } = lookup
      lookup.record([part, 1, part], stateOf(id), id)
      return goesByParts
    })
    expect(wentByParts).toEqual([false, false, true, true])
    expect(range(8).map((id) => lookup.find(stateOf(id)))).toEqual([0, 1, 2, 3, -1, -1, 2, 3])
    expect(lookup.foundByParts).toBe(2)
  })

  it('passes a hit on to the levels by whole slots, under all slots that it depends on', () => {
    const { lookup, part } = createLookup(values)
    for (const id of range(2)) lookup.record([part, 1], stateOf(id), id)
    lookup.record([part], stateOf(2), 2)
    const states = [stateOf(5), stateOf(5), stateOf(5, 1), stateOf(6), stateOf(6, 1)]
    expect([states.map((state) => lookup.find(state)), lookup.foundByParts]).toEqual([[1, 1, -1, 2, 2], 2])
  })

  it('starts again with the read order of a function that has changed it', () => {
    const { lookup, part } = createLookup(values)
    for (const id of range(2)) lookup.record([part], stateOf(id), id)
    lookup.record([0], stateOf(2), 2)
    expect(lookup.find(stateOf(5))).toBe(-1)
  })

  it('does not hide an internal error', () => {
    const { lookup, projections, part } = createLookup(values)
    lookup.record([part], stateOf(0), 0)
    vi.spyOn(projections, 'value').mockImplementationOnce(() => {
      throw new RangeError('no memory')
    })
    expect(() => lookup.record([part], stateOf(1), 1)).toThrow('no memory')
  })

  it.each([
    [1, 2],
    [2, 1],
  ])('replaces the levels by whole slots if they almost always miss: each state comes %i times', (repeats, hits) => {
    const { lookup, trie, part } = createLookup(values, { slotReviewMisses: 10 })
    for (const id of range(2)) lookup.record([part], stateOf(id), id)
    for (const n of range(1, 21)) for (const _ of range(repeats)) lookup.find(stateOf(4 * n + 1))
    const record = vi.spyOn(trie, 'record')
    lookup.record([part], stateOf(2), 2)
    const before = lookup.foundByParts
    expect([lookup.find(stateOf(6)), lookup.find(stateOf(6)), lookup.foundByParts - before]).toEqual([2, 2, hits])
    expect(record).toHaveBeenCalledTimes(repeats === 1 ? 1 : 3)
  })

  it.each([
    [[0, 1], true],
    [[0], false],
  ])('stays on only if it hits: for the parts %j', (parts, staysOn) => {
    const { lookup, part } = createLookup(values, { slotReviewMisses: 10 })
    for (const id of range(2)) lookup.record([part], stateOf(id), id)
    for (const n of range(2048)) for (const a of parts) lookup.find(stateOf(4 * (1 + (n % 1000)) + a))
    lookup.record([part], stateOf(2), 2)
    expect([lookup.goesByParts, lookup.find(stateOf(2)), lookup.find(stateOf(6))]).toEqual([staysOn, 2, staysOn ? 2 : -1])
  })
})
