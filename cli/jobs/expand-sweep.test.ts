import { describe, expect, it } from 'vitest'
import { expandSweep, type SweepFlags } from './expand-sweep.ts'

const baseRequest = { model: 'raft', constants: { inFlight: '2' } }
const variants = (sweep: SweepFlags, more = {}) =>
  expandSweep({ ...baseRequest, ...more }, sweep).map(({ constants, seed }) => [...Object.values(constants ?? {}), seed ?? ''].join(' '))

describe('the checks of a sweep', () => {
  it('are all combinations of ranges, lists and seeds, the last changing fastest', () => {
    expect(variants({ sweep: ['servers=2..3', 'method=single, joint'] })).toEqual([
      '2 2 single ',
      '2 2 joint ',
      '2 3 single ',
      '2 3 joint ',
    ])
    expect(variants({ sweep: ['drift=-1..0'], seeds: '7..8' }, { strategy: 'pct' })).toEqual(['2 -1 7', '2 -1 8', '2 0 7', '2 0 8'])
    expect(variants({ sweep: ['a=1,1,2'] })).toEqual(['2 1 ', '2 2 '])
    expect(variants({ sweep: ['C={},{c1, c2}, {{a,b},{c}}'] })).toEqual(['2 {} ', '2 {c1, c2} ', '2 {{a,b},{c}} '])
  })

  it.each([
    [{ sweep: ['servers'] }, '--sweep servers: expected name=value, such as --sweep nodes=3..5'],
    [{ sweep: ['servers=3..'] }, '--sweep servers=3..: expected a range such as 3..5, or values such as 3,5'],
    [{ sweep: ['servers=1..1000000'] }, '--sweep servers=1..1000000: the range has more than 10000 values'],
    [{ sweep: ['a=1..200', 'b=1..200'] }, '--sweep and --seeds expand to 40000 checks; the maximum is 10000'],
    [{ sweep: ['inFlight=1..2'] }, 'constant inFlight is set by both --set and --sweep; remove one of them'],
    [{ seeds: '1..4' }, '--seeds applies only to random walks; add --strategy swarm, random, pct or simulate'],
  ])('are rejected for %o', (sweep, message) => {
    expect(() => expandSweep(baseRequest, sweep)).toThrow(message)
  })
})
