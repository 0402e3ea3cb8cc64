/**
 * A brute-force reference for the levels of level.ts, which tries every version order. It handles about six transactions, and shares no
 * logic with the checker.
 */
import type { AnomalyName } from '../anomaly.ts'
import type { InferOptions } from '../inference/inference.ts'
import { type IsolationLevel, type LevelBase, type LevelMeaning, type LevelOrder, levelBases } from '../level.ts'
import type { Transaction } from '../table/transaction.ts'
import { assumedOrders } from './assumed-orders.ts'
import { meetsCondition } from './level-conditions.ts'
import { type Observations, observe } from './reference-observations.ts'
import { type Dependencies, dependencies, ordersOf, realTimeOrder, sessionOrder } from './reference-orders.ts'
import { type Relation, relation, union } from './reference-relations.ts'

export { referenceAnomalies } from './reference-anomalies.ts'

/** Every variant of every level. */
export const referenceVariants: ReadonlyMap<IsolationLevel, LevelMeaning> = variants()

/**
 * Returns, for each level, whether some version order satisfies it.
 * @param versions the assumption about registers, as in `InferOptions`
 */
export function referenceLevels(
  transactions: readonly Transaction[],
  versions?: InferOptions['versions'],
): Record<IsolationLevel, boolean> {
  const observed = observe(transactions)
  const assumed = versions && assumedOrders(observed, versions)
  const observations: Observations = assumed?.isRefuted
    ? { ...observed, anomalies: new Set([...observed.anomalies, 'cyclic-versions']) }
    : observed
  const session = sessionOrder(observations)
  const added: Readonly<Record<LevelOrder, Relation>> = {
    none: relation(transactions.length, () => false),
    session,
    'real-time': union(session, realTimeOrder(observations)),
  }
  const readable = [...referenceVariants].filter(([, { base }]) => hasValidReads(base, observations))
  const holding = new Set<IsolationLevel>()
  for (const orders of ordersOf(observations)) {
    if (assumed?.allow(orders) === false) continue
    const dependent = dependencies(observations, orders)
    const isUpdate = (t: number): boolean => observations.writes.some(({ transaction }) => transaction === t)
    const situation = { ...dependent, isUpdate, hasStaleRead: () => hasStaleRead(observations, dependent) }
    for (const [level, { base, order }] of readable)
      if (!holding.has(level) && (base === 'item-cut-isolation' || meetsCondition(base, { ...situation, O: added[order] })))
        holding.add(level)
    if (holding.size === readable.length) break
  }
  return Object.fromEntries([...referenceVariants.keys()].map((level) => [level, holding.has(level)])) as Record<IsolationLevel, boolean>
}

/** Returns whether the history is free of the non-cycle anomalies that the level forbids. */
function hasValidReads(base: LevelBase, { anomalies }: Observations): boolean {
  const uncommitted: readonly AnomalyName[] = ['duplicate-elements', 'cyclic-versions']
  const committed: readonly AnomalyName[] = [
    ...uncommitted,
    'G1a',
    'G1b',
    'thin-air-read',
    'future-read',
    'incompatible-order',
    'dirty-update',
  ]
  const forbidden: Partial<Record<LevelBase, readonly AnomalyName[]>> = {
    'item-cut-isolation': ['non-repeatable-read'],
    'read-uncommitted': uncommitted,
    'read-committed': committed,
  }
  return !(forbidden[base] ?? [...committed, 'internal']).some((name) => anomalies.has(name))
}

/** Returns whether a transaction reads from S and later reads a version that precedes S's write of that key. */
function hasStaleRead({ externalReads, source }: Observations, { unseenBy }: Dependencies): boolean {
  return externalReads.some((later) =>
    externalReads
      .filter((earlier) => earlier.transaction === later.transaction && earlier.step < later.step)
      .map((earlier) => source(earlier)?.transaction)
      .some((s) => s !== undefined && s !== later.transaction && unseenBy(later).some(({ transaction }) => transaction === s)),
  )
}

function variants(): ReadonlyMap<IsolationLevel, LevelMeaning> {
  const named = new Map<IsolationLevel, LevelMeaning>()
  for (const base of levelBases) {
    // Causal consistency always includes session order. Item cut isolation has no variants.
    named.set(base, { base, order: base === 'causal' ? 'session' : 'none' })
    if (base === 'item-cut-isolation') continue
    if (base !== 'causal') named.set(`strong-session-${base}`, { base, order: 'session' })
    named.set(base === 'serializable' ? 'strict-serializable' : `strong-${base}`, { base, order: 'real-time' })
  }
  return named
}
