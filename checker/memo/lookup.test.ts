import { expect, it } from 'vitest'
import type { Json } from '../../core/json.ts'
import { defaultSettings } from '../settings.ts'
import { TermTable } from '../values/terms.ts'
import { Lookup } from './lookup.ts'
import { Projections } from './projections.ts'
import { Trie } from './trie.ts'

/** Creates a lookup over two cells that goes by parts after its first leaf. A state holds indexes into `values`. */
function createLookup(values: readonly Json[]): { readonly lookup: Lookup; readonly projections: Projections } {
  const terms = new TermTable()
  const termOf = (_: number, id: number): number => terms.of(values[id])
  const projections = new Projections({
    slots: 2,
    domainOf: () => 0,
    terms,
    termOf,
    isEncoded: () => false,
    answer: () => null,
    sameBefore: () => -1,
  })
  return { projections, lookup: new Lookup(new Trie(), projections, () => values.length, { ...defaultSettings, partLookupFrom: 1 }) }
}

it('accepts a function that switches from reading a part to reading the whole slot', () => {
  const { lookup, projections } = createLookup([{ a: 0 }, { a: 1 }, { a: 2 }])
  const part = projections.of(0, { kind: 'peek', path: ['a'] })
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
