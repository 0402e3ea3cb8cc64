import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import type { Value } from '../../core/value.ts'
import { sequenceOf, verdictOf } from '../testing/verdict-of.ts'
import { bank } from './index.ts'

const accounts = ['a', 'b'] as const

describe('a bank with unknown initial balances', () => {
  it.each([
    ['holds', 'transfer {"from":"a","to":"b","amount":4}; read = {"a":0,"b":4}'],
    ['holds', 'transfer {"from":"a","to":"b","amount":4}'],
    ['violated', 'transfer {"from":"a","to":"b","amount":4}; read = {"a":5,"b":3}'],
    [
      'violated',
      'transfer {"from":"a","to":"b","amount":4}; transfer {"from":"b","to":"a","amount":9}; read = {"a":5,"b":2}; read = {"a":5,"b":3}',
    ],
    ['holds', 'transfer {"from":"a","to":"b","amount":4} fails; transfer {"from":"a","to":"b","amount":3}; read = {"a":0,"b":3}'],
    ['violated', 'transfer {"from":"a","to":"b","amount":4} fails; transfer {"from":"a","to":"b","amount":4}'],
    ['violated', 'transfer {"from":"a","to":"b","amount":4} fails; read = {"a":4,"b":0}'],
  ])('%s: %s', (verdict, sequence) => {
    expect(verdictOf(bank, sequenceOf(sequence))).toBe(verdict)
  })

  it('gets the same verdict as trying every initial state', () => {
    const account = fc.constantFrom(...accounts)
    const transfer = fc
      .record({ from: account, to: account, amount: fc.nat({ max: 3 }), fails: fc.boolean() })
      .map(({ fails, ...input }) => `transfer ${JSON.stringify(input)}${fails ? ' fails' : ''}`)
    const read = fc.record({ a: fc.nat({ max: 4 }), b: fc.nat({ max: 4 }) }).map((balances) => `read = ${JSON.stringify(balances)}`)
    const seen = new Set<string>()
    fc.assert(
      fc.property(fc.array(transfer, { maxLength: 4 }), fc.option(read), (transfers, last) => {
        const sequence = sequenceOf([...transfers, ...(last === null ? [] : [last]), 'read ?'].join('; '))
        // No account needs more than the sum of all transfers.
        const starts = Array.from({ length: 17 * 17 }, (_, i): Value => ({ a: i % 17, b: Math.floor(i / 17) }))
        const expected = starts.some((start) => verdictOf(bank, sequence, start) === 'holds') ? 'holds' : 'violated'
        expect(`${verdictOf(bank, sequence)}: ${sequence}`).toBe(`${expected}: ${sequence}`)
        seen.add(expected)
      }),
      { numRuns: effort(100) },
    )
    expect([...seen].sort()).toEqual(['holds', 'violated'])
  })
})
