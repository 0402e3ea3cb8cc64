import { expect, it } from 'vitest'
import { createGap } from '../../core/gaps.ts'
import { mergeSampleCaveats, noCaveats, type SampleCaveats } from './sample.ts'

const unread = (cause: string): SampleCaveats => ({ ...noCaveats, gaps: [createGap('no-reads', { cause })] })
const read: SampleCaveats = { ...noCaveats, closed: ['no-reads'] }
const merge = (...samples: SampleCaveats[]): string[] => samples.reduce(mergeSampleCaveats).gaps.map(({ cause }) => cause)

it('a sample has a gap once, unless some history closes it, in any order', () => {
  expect(merge(unread('first'), noCaveats, unread('second'))).toEqual(['first'])
  expect(merge(unread('first'), read)).toEqual([])
  expect(merge(read, noCaveats, unread('first'))).toEqual([])
})
