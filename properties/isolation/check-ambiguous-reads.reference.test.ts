import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { isolationLevels } from './lattice.ts'
import { type TransactionTableOptions, tableOf } from './table/table-builder.ts'
import type { Transaction } from './table/transaction.ts'
import { transactionsArb } from './testing/generate.ts'
import { referenceLevels } from './testing/reference.ts'
import { listUnambiguousReadings } from './testing/unambiguous-readings.ts'
import { parseTransactions } from './testing/written-transactions.ts'
import { decideIsolation } from './verify-isolation.ts'

const runs = effort(300)

describe('registers that are rewritten with an earlier value', () => {
  const verdicts = (text: string, options?: TransactionTableOptions, neverWritten: 'violation' | 'ignored' = 'violation'): string[] =>
    decideIsolation(tableOf(parseTransactions(text), options), {
      neverWritten,
      levels: ['serializable', 'strong-session-serializable', 'strict-serializable'],
    }).levels.map(({ verdict }) => verdict)

  it('attribute an ambiguous read to whichever version satisfies the level', () => {
    const deleted = 's1 0-1: r x nil, w x 5\n s2 2-3: r x 5, w x nil\n s3 4-5: r x nil'
    expect(verdicts(deleted)).toEqual(['holds', 'holds', 'holds'])
    expect(verdicts(deleted.replaceAll('nil', '0'), { initial: 0 })).toEqual(['holds', 'holds', 'holds'])
    expect(verdicts(deleted.replaceAll(/\d-\d/g, ''))).toEqual(['holds', 'holds', 'inapplicable'])
  })

  it.each(['violation', 'ignored'] as const)(
    'may be read before that write began, unless client order forbids it (neverWritten: %s)',
    (neverWritten) => {
      const reversed = 's1 0-1: w x 1, r y nil\n s2 2-3: w y nil, r x nil'
      expect(verdicts(reversed, {}, neverWritten)).toEqual(['holds', 'holds', 'violated'])
      expect(verdicts(reversed.replace('s2', 's1'), {}, neverWritten)).toEqual(['holds', 'violated', 'violated'])
    },
  )

  it('violate a level when neither version satisfies it', () => {
    expect(verdicts('s1 0-1: w x 5\n s1 2-3: w x nil\n s1 4-5: w x 6\n s2 6-7: r x nil')).toEqual(['holds', 'holds', 'violated'])
    expect(verdicts('s1 0-1: w x 5\n s1 2-3: w x nil\n s1 4-5: w x 6\n s1 6-7: r x nil')).toEqual(['holds', 'violated', 'violated'])
  })

  it.each(['the initial value', 'another value'])('satisfy exactly the levels that some assignment satisfies, if %s repeats', (kind) => {
    const seen = { holds: 0, violated: 0, several: 0 }
    const histories = transactionsArb({ kind: 'register', transactionsMax: 5, keys: 2, ordersMax: 30, faults: true })
    fc.assert(
      fc.property(histories, fc.constantFrom(null, 0), fc.subarray([1, 2, 3, 4], { minLength: 1 }), (transactions, initial, values) => {
        const repeated = kind === 'the initial value' ? initial : 1
        const given = transactions.map((transaction): Transaction => {
          const steps = transaction.steps.map((step) => (values.includes(step.value as number) ? { ...step, value: repeated } : step))
          return { ...transaction, steps }
        })
        const all = given.flatMap(({ steps }) => steps)
        const sources = all
          .filter(({ f, value }) => f === 'read' && (value === null || value === repeated))
          .map((read) => 1 + all.filter(({ f, key, value }) => f === 'write' && key === read.key && value === read.value).length)
        fc.pre(sources.reduce((product, count) => product * count, 1) <= 36)
        const readings = listUnambiguousReadings(given, initial)
        fc.pre(given.some(({ status, steps }) => status === 'committed' && steps.some(({ f }) => f === 'write')))
        const expected = readings.map((reading) => referenceLevels(reading))
        const { levels } = decideIsolation(tableOf(given, { initial }), { levels: isolationLevels })
        for (const { level, verdict } of levels) {
          if (verdict === 'inapplicable') continue
          const holding = expected.filter((each) => each[level]).length
          expect(`${level} ${verdict}`).toBe(`${level} ${holding > 0 ? 'holds' : 'violated'}`)
          seen[holding > 0 ? 'holds' : 'violated']++
          if (holding > 0 && holding < readings.length) seen.several++
        }
      }),
      { numRuns: runs },
    )
    expect(Object.values(seen).every((count) => count > runs / 10)).toBe(true)
  })
})
