import { expect, it } from 'vitest'
import { type CaveatSet, mergeCaveatSets, noCaveats, toWarnings } from './caveat.ts'

const unread: CaveatSet = { caveats: [{ kind: 'no-reads', text: 'unread' }], refuted: [] }
const read: CaveatSet = { caveats: [], refuted: ['no-reads'] }
const merge = (...sets: CaveatSet[]): string[] => toWarnings(sets.reduce(mergeCaveatSets).caveats)

it('a sample is vacuous unless some history refutes that, in any order', () => {
  expect(merge(unread, noCaveats, unread)).toEqual(['unread'])
  expect(merge(unread, read)).toEqual([])
  expect(merge(read, noCaveats, unread)).toEqual([])
})

it('a sample keeps one caveat for each kind and subject', () => {
  const ignore = (subject: string, text: string): CaveatSet => ({ caveats: [{ kind: 'ignored-results', subject, text }], refuted: [] })
  expect(merge(ignore('put', 'a'), read, ignore('put', 'b'), ignore('delete', 'c'))).toEqual(['a', 'c'])
})
