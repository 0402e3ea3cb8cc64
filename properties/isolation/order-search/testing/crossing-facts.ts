/**
 * Generates facts whose version order is hard to find, using blind writes to few keys. Transactions read from lagging snapshots and are
 * occasionally stale, so some histories satisfy a level and others narrowly miss it.
 */
import fc from 'fast-check'
import type { Facts } from '../../facts.ts'
import { infer } from '../../inference/infer.ts'
import { tableOf } from '../../table/table-builder.ts'
import type { Transaction, TransactionOperation } from '../../table/transaction.ts'

export interface CrossingOptions {
  readonly transactions: number
  readonly keys: number
  readonly sessions: number
  /** The percentage of reads that return the version before the one in their snapshot. */
  readonly stalePercent: number
  /** The maximum age of a snapshot, in transactions. */
  readonly lag: number
}

/** Generates a register history with only blind writes. The result is deterministic for the options and seed. */
export function crossingFacts({ transactions, keys, sessions, stalePercent, lag }: CrossingOptions, seed: number): Facts {
  let state = seed * 2654435761 + 1
  const below = (bound: number): number => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return Math.floor((state / 2 ** 32) * bound)
  }
  const versions: { readonly value: number; readonly at: number }[][] = Array.from({ length: keys }, () => [])
  const all: Transaction[] = []
  for (let t = 0; t < transactions; t++) {
    const snapshot = t - below(lag + 1)
    const written = new Set<number>()
    const steps: TransactionOperation[] = []
    for (let i = 0; i < 3; i++) {
      const key = below(keys)
      if (written.has(key)) continue
      if (below(2) === 0) {
        written.add(key)
        steps.push({ f: 'write', key, value: t + 1 })
        continue
      }
      if (steps.some((step) => step.key === key)) continue
      const seen = (versions[key] as { value: number; at: number }[]).filter(({ at }) => at < snapshot)
      const back = below(100) < stalePercent ? 2 : 1
      steps.push({ f: 'read', key, value: seen.at(-back)?.value ?? null })
    }
    // Drop reads of keys that the transaction writes, because they would reveal the version order.
    const blind = steps.filter(({ f, key }) => f === 'write' || !written.has(key as number))
    for (const { f, key } of blind) if (f === 'write') versions[key as number]?.push({ value: t + 1, at: t })
    all.push({ process: t % sessions, status: 'committed', steps: blind, began: null, ended: null })
  }
  return infer(tableOf(all)).facts
}

export function arbitraryCrossing(transactionsMax: number): fc.Arbitrary<{ readonly options: CrossingOptions; readonly seed: number }> {
  return fc.record({
    options: fc.record({
      transactions: fc.integer({ min: 4, max: transactionsMax }),
      keys: fc.integer({ min: 2, max: 6 }),
      sessions: fc.integer({ min: 2, max: 8 }),
      stalePercent: fc.constantFrom(0, 5, 20),
      lag: fc.integer({ min: 0, max: 6 }),
    }),
    seed: fc.nat(1_000_000),
  })
}
