import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { effort } from '../../core/testing/effort.ts'
import { isolationLevels } from './lattice.ts'
import { tableOf } from './table/table-builder.ts'
import type { Transaction } from './table/transaction.ts'
import { transactionsArb } from './testing/generate.ts'
import { verifyIsolation } from './verify-isolation.ts'

/** Coarsens the positions so that many are equal. */
function coarse(transactions: readonly Transaction[], grain: number): Transaction[] {
  return transactions.map((transaction) => {
    const began = Math.floor((transaction.began as number) / grain)
    const ended = transaction.ended === null ? null : Math.max(began + 1, Math.floor(transaction.ended / grain))
    return { ...transaction, began, ended }
  })
}

/** Breaks ties so that every start precedes the ends at the same position. */
function apart(transactions: readonly Transaction[]): Transaction[] {
  return transactions.map((transaction) => ({
    ...transaction,
    began: 2 * (transaction.began as number),
    ended: transaction.ended === null ? null : 2 * transaction.ended + 1,
  }))
}

describe('transactions whose start and end positions are equal', () => {
  it.each(['list', 'register'] as const)('are treated as concurrent at every level, for %s keys', (kind) => {
    const seen = { holds: 0, violated: 0, unknown: 0, inapplicable: 0 }
    fc.assert(
      fc.property(
        transactionsArb({ kind, transactionsMax: 6, keys: 2, ordersMax: 60, faults: true }),
        fc.integer({ min: 2, max: 5 }),
        fc.constantFrom({}, { versions: 'linearizable' } as const),
        (transactions, grain, assumed) => {
          const given = coarse(transactions, grain)
          const options = { levels: isolationLevels, ...(kind === 'list' ? {} : assumed) }
          const verdicts = (some: readonly Transaction[]): unknown =>
            verifyIsolation(tableOf(some), options).levels.map(({ level, verdict }) => `${level} ${verdict}`)
          for (const { verdict } of verifyIsolation(tableOf(given), options).levels) seen[verdict]++
          expect(verdicts(given)).toEqual(verdicts(apart(given)))
        },
      ),
      { numRuns: effort(150) },
    )
    expect(Math.min(seen.holds, seen.violated)).toBeGreaterThan(0)
  })
})
