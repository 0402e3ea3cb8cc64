/**
 * Computes the dependencies common to every version order of a small history, which are those that a reported cycle may use. An anomaly can
 * also be certain through different cycles in different orders; reference-anomalies.ts covers that.
 */
import type { InferOptions } from '../inference/inference.ts'
import type { Transaction } from '../table/transaction.ts'
import { assumedOrders } from './assumed-orders.ts'
import type { Kind } from './reference-anomalies.ts'
import { observe, type Read, type Write } from './reference-observations.ts'
import { dependencies, ordersOfKey, realTimeOrder, sessionOrder } from './reference-orders.ts'
import { has, type Relation, relation } from './reference-relations.ts'

export interface SharedDependency {
  readonly from: number
  readonly to: number
  readonly kind: Kind
  /** null for session and real-time edges. */
  readonly key: string | null
  /** Whether the edge leads to the next known write, not a later one (Adya 1999, section 3.1). Always true for wr, so and rt edges. */
  readonly isDirect: boolean
}

/**
 * Returns the dependencies that hold under every version order.
 * @param versions the assumption about registers, as in `InferOptions`
 */
export function sharedDependencies(transactions: readonly Transaction[], versions?: InferOptions['versions']): SharedDependency[] {
  const observations = observe(transactions)
  const assumed = versions && assumedOrders(observations, versions)
  const { externalReads, source, writes } = observations
  const found: SharedDependency[] = []
  const add = (kind: Kind, key: string | null, from: number, to: number, isDirect: boolean): void => {
    if (from !== to) found.push({ from, to, kind, key, isDirect })
  }
  for (const read of externalReads) {
    const writer = source(read)?.transaction
    if (writer !== undefined) add('wr', read.key, writer, read.transaction, true)
  }
  for (const key of new Set(writes.map((write) => write.key))) {
    const orders = [...ordersOfKey(observations, key)].filter((order) => assumed?.allow(new Map([[key, order]])) !== false)
    const ofKey = orders[0] ?? []
    const follows = (a: Write, b: Write): boolean => orders.every((order) => order.indexOf(a) < order.indexOf(b))
    for (const a of ofKey)
      for (const b of ofKey)
        if (follows(a, b)) add('ww', key, a.transaction, b.transaction, !ofKey.some((c) => follows(a, c) && follows(c, b)))
    const unseenInEach = orders.map((order) => dependencies(observations, new Map([[key, order]])).unseenBy)
    const unseen = (read: Read): readonly Write[] =>
      ofKey.filter((write) => write.transaction !== read.transaction && unseenInEach.every((unseenBy) => unseenBy(read).includes(write)))
    for (const read of externalReads.filter((one) => one.key === key)) {
      const missed = unseen(read)
      for (const write of missed) add('rw', key, read.transaction, write.transaction, !missed.some((other) => follows(other, write)))
    }
  }
  const pairs = (kind: Kind, r: Relation): void => {
    for (let s = 0; s < r.length; s++) for (let t = 0; t < r.length; t++) if (has(r, s, t)) add(kind, null, s, t, true)
  }
  pairs('so', sessionOrder(observations))
  pairs('rt', realTimeOrder(observations))
  return found
}

/** Groups the dependencies into one relation per kind. */
export function relationsOfKinds(size: number, shared: readonly SharedDependency[]): [Kind, Relation][] {
  return (['ww', 'wr', 'rw', 'so', 'rt'] as const).map((kind) => [
    kind,
    relation(size, (s, t) => shared.some((one) => one.kind === kind && one.from === s && one.to === t)),
  ])
}
