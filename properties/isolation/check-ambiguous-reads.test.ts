import { describe, expect, it } from 'vitest'
import type { IsolationLevel } from './level.ts'
import { tableOf } from './table/table-builder.ts'
import type { Transaction, TransactionOperation } from './table/transaction.ts'
import { simulateTransfers } from './testing/transfers.ts'
import { parseTransactions } from './testing/written-transactions.ts'
import { verifyIsolation } from './verify-isolation.ts'

/** Simulates a serial store whose keys are inserted and deleted in turn. Replies are delayed, so they end out of commit order. */
function simulateDeletions(count: number): Transaction[] {
  let seed = 1
  const random = (bound: number): number => {
    seed = (seed * 48271) % 2147483647
    return seed % bound
  }
  const store = new Map<number, number | null>()
  return Array.from({ length: count }, (_, i): Transaction => {
    const steps: TransactionOperation[] = []
    for (const key of new Set([random(8), random(8)])) {
      const value = store.get(key) ?? null
      steps.push({ f: 'read', key, value })
      if (random(3) > 0) continue
      store.set(key, value === null ? i : null)
      steps.push({ f: 'write', key, value: value === null ? i : null })
    }
    return { process: i % 5, status: 'committed', steps, began: 10 * i, ended: 10 * i + 1 + 10 * random(4) }
  })
}

const levels: IsolationLevel[] = ['snapshot-isolation', 'serializable', 'strict-serializable']

function verdictsOf(transactions: readonly Transaction[]): string[] {
  return verifyIsolation(tableOf(transactions), { levels }).levels.map(({ verdict }) => verdict)
}

describe('keys that are deleted several times', () => {
  it('satisfy the levels in a long history of a serial store', { tags: 'slow' }, () => {
    expect(verdictsOf(simulateDeletions(500))).toEqual(['holds', 'holds', 'holds'])
  })

  it('violate the levels if a read fits neither the initial state nor any deletion', { tags: 'slow' }, () => {
    const planted = parseTransactions(
      [
        'p1 9000-9001: w x 1',
        'p2 9002-9003: r x 1, w x nil, w y 1',
        'p3 9004-9005: r y 1, w x 2',
        'p4 9006-9007: r x 2, w x nil, w z 1',
        'p5 9008-9009: r z 1, w x 3, w u 1',
        'p6 9010-9011: r u 1, r x nil',
      ].join('\n'),
    )
    const valid = simulateDeletions(300)
    expect(verdictsOf([...valid, ...planted.slice(0, -1)])).toEqual(['holds', 'holds', 'holds'])
    expect(verdictsOf([...valid, ...planted])).toEqual(['violated', 'violated', 'violated'])
  })
})

describe('balances that repeat', () => {
  it.each([1, 2, 3])('satisfy the levels in a serializable bank, but not in one that loses updates (seed %i)', (seed) => {
    expect(verdictsOf(simulateTransfers({ count: 200, maxAmount: 1, seed }))).toEqual(['holds', 'holds', 'holds'])
    expect(verdictsOf(simulateTransfers({ count: 200, maxAmount: 1, seed, bug: 'lost-update' }))).toEqual([
      'violated',
      'violated',
      'violated',
    ])
  })

  it('reveal read skew if real time orders the writes', { tags: 'slow' }, () => {
    const { weakest } = verifyIsolation(tableOf(simulateTransfers({ count: 200, bug: 'read-skew' })), {
      levels: ['serializable'],
      versions: 'real-time',
    })
    expect(weakest).toEqual(['serializable'])
  })

  it('show the textbook lost update, in which both transactions write the same value', () => {
    const table = tableOf(parseTransactions('s0: w x 10\n s1: r x 10, w x 9\n s2: r x 10, w x 9\n s0: r x 9'))
    expect(verifyIsolation(table).levels[0]?.because).toMatchObject({ anomaly: { name: 'lost-update' } })
  })
})
