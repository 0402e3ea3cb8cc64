import { describe, expect, it } from 'vitest'
import { anomaliesIn, extraOf, factsIn } from '../testing/format-inference.ts'

describe('registers that are assumed to be sequentially consistent', () => {
  const orders = (text: string): string[] => extraOf(factsIn(text, { versions: 'sequential' })).filter((edge) => edge.includes(' ww '))
  const wrong = (text: string): string[] => anomaliesIn(text, { versions: 'sequential' })

  it('order versions as each session writes and reads them', () => {
    expect(orders('s1: w x 1\n s1: r y nil\n s1: w x 2')).toEqual(['0 ww x 2'])
    expect(orders('s1: w x 1\n s2: w x 2\n s3: r x 1\n s3: r x 2')).toEqual(['0 ww x 1'])
    expect(orders('s1: w x 1\n s2: w x 2\n s1: r x 2')).toEqual(['0 ww x 1'])
    expect(orders('s1: w x 1\n s2: w x 2')).toEqual([])
    expect(orders('s1: w x 1\n s1: w y 2')).toEqual([])
  })

  it('order the version that a transaction reads before the one that it writes', () => {
    expect(orders('s1: w x 1\n s2: r x 1, w x 3, w x 2')).toEqual(['0 ww x 1'])
    expect(orders('s1: w x 1\n s2: w x 2, r x 2')).toEqual([])
  })

  it('get no duplicate edges, or edges implied within a session', () => {
    expect(orders('s1: w x 1\n s1: w x 2\n s1: w x 3\n s2: r x 1\n s2: r x 2')).toEqual(['0 ww x 1', '1 ww x 2'])
  })

  it('get no order from transactions without a session, or out of an indeterminate one', () => {
    expect(orders(': w x 1\n : w x 2')).toEqual([])
    expect(orders('s1: w x 1\n s1 unknown: w x 2\n s1: w x 3\n s2: r x 2')).toEqual(['0 ww x 1', '0 ww x 2'])
  })

  it('report cyclic versions when two sessions read in opposite orders', () => {
    const text = 's1: w x 1\n s2: w x 2\n s3: r x 1\n s3: r x 2\n s4: r x 2\n s4: r x 1\n s5: w y 1\n s5: w y 2'
    expect(wrong(text)).toEqual(['cyclic-versions x: 0 1 | 0.0 1.0'])
    expect(orders(text)).toEqual(['6 ww y 7'])
    expect(anomaliesIn(text)).toEqual([])
  })

  it('report a version cycle that spans three sessions', () => {
    const round = 's1: w x 1\n s2: w x 2\n s3: w x 3\n s4: r x 1\n s4: r x 2\n s5: r x 2\n s5: r x 3\n s6: r x 3\n s6: r x 1'
    expect(wrong(round)).toEqual(['cyclic-versions x: 0 1 2 | 0.0 1.0 2.0'])
  })

  it('report cyclic versions when a session reads the initial version after a write', () => {
    expect(wrong('s1: w x 1\n s1: r x nil')).toEqual(['cyclic-versions x: 0 1 | 0.0 1.0'])
    expect(wrong('s1: w x 1\n s2: r x nil')).toEqual([])
    expect(wrong('s1: r x nil\n s1: w x 1')).toEqual([])
  })

  it('get one rw edge from each other reader of a version to the next writer', () => {
    const extra = (text: string): string[] => extraOf(factsIn(text, { versions: 'sequential' }))
    expect(extra('s1: w x 1\n s1: w x 2\n s2: r x 1, r y nil, r x 1\n s3: r x 1')).toEqual(['0 ww x 1', '2 rw x 1', '3 rw x 1'])
    expect(extra('s1: w x 1\n s2: r x 1, w x 2')).toEqual(['0 ww x 1'])
    expect(extra('s1: r x nil\n s1: w x 1')).toEqual([])
  })

  it('do not include list keys', () => {
    expect(orders('s1: a x 1\n s1: a x 2')).toEqual([])
  })
})

describe('registers that are assumed to be linearizable', () => {
  const orders = (text: string): string[] => extraOf(factsIn(text, { versions: 'linearizable' })).filter((edge) => edge.includes(' ww '))
  const wrong = (text: string): string[] => anomaliesIn(text, { versions: 'linearizable' })

  it('order two writes only when one ended before the other began', () => {
    expect(orders('s1 0-1: w x 1\n s2 2-3: w x 2')).toEqual(['0 ww x 1'])
    expect(orders('s1 0-2: w x 1\n s2 1-3: w x 2')).toEqual([])
    expect(orders('s1 0-: w x 1\n s2 2-3: w x 2')).toEqual([])
    expect(orders('s1 0-1: w x 1\n s2 1-3: w x 2')).toEqual([])
    expect(orders('s1: w x 1\n s1: w x 2')).toEqual([])
  })

  it('order versions by the times of their reads too', () => {
    expect(orders('s1 0-9: w x 1\n s2 1-2: r x 1\n s3 3-8: w x 2')).toEqual(['0 ww x 2'])
    expect(orders('s1 0-1: w x 1\n s2 0-9: w x 2\n s3 2-3: r x 2')).toEqual(['0 ww x 1'])
  })

  it('get no transitively implied edges', () => {
    expect(orders('s1 0-1: w x 1\n s1 2-3: w x 2\n s1 4-5: w x 3\n s1 6-7: w x 4')).toEqual(['0 ww x 1', '1 ww x 2', '2 ww x 3'])
    expect(orders('s1 0-3: w x 1\n s2 1-2: w x 2\n s1 4-7: w x 3\n s2 5-6: w x 4\n s1 8-9: w x 5')).toEqual([
      '0 ww x 2',
      '0 ww x 3',
      '1 ww x 2',
      '1 ww x 3',
      '2 ww x 4',
      '3 ww x 4',
    ])
    expect(orders('s1 0-1: w x 1\n s2 0-5: w x 2\n s3 10-11: r x 1\n s4 12-13: w x 3')).toEqual(['0 ww x 3', '1 ww x 0'])
  })

  it('report cyclic versions when real time orders two versions both ways', () => {
    const text = 's1 0-1: w x 1\n s2 2-3: w x 2\n s3 4-5: r x 1\n s4 0-1: w y 1\n s4 2-3: w y 2'
    expect(wrong(text)).toEqual(['cyclic-versions x: 0 1 | 0.0 1.0'])
    expect(orders(text)).toEqual(['3 ww y 4'])
    expect(wrong('s1 0-1: w x 1\n s2 2-9: w x 2\n s3 4-5: r x 1')).toEqual([])
    expect(wrong('s1 0-1: w x 1\n s2 0-1: w x 2\n s3 4-5: r x 1\n s4 6-7: r x 2\n s5 8-9: r x 1')).toEqual([
      'cyclic-versions x: 0 1 | 0.0 1.0',
    ])
  })

  it('report cyclic versions when the initial version is read after another', () => {
    expect(wrong('s1 0-9: w x 1\n s2 1-2: r x 1\n s3 3-4: r x nil')).toEqual(['cyclic-versions x: 0 2 | 0.0 2.0'])
    expect(wrong('s1 0-9: w x 1\n s2 1-4: r x 1\n s3 3-5: r x nil')).toEqual([])
  })
})
