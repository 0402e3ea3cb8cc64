/**
 * Session order and real-time order over the transactions that took effect. An indeterminate transaction has no end time, because it may
 * take effect at any later point (see `TransactionTable`).
 */
import { rt, so } from '../edge.ts'
import type { Facts } from '../facts.ts'
import type { LevelOrder } from '../level.ts'
import { type Groups, groupIndices } from './groups.ts'

/** Returns the mask of `so` and `rt` edges that an order adds. If the history has no times, real-time order reduces to session order. */
export function kindsOfOrder(order: LevelOrder, { table }: Facts): number {
  return (order === 'none' ? 0 : so) | (order === 'real-time' && table.hasTimes ? rt : 0)
}

/** Groups the transactions by session, in session order. */
export function sessionsOf({ table, happened }: Facts): Groups {
  return groupIndices(
    table.session.map((session, t) => (happened[t] === 1 ? session : -1)),
    table.sessions.length,
  )
}

/**
 * Returns each transaction's predecessor in its session, or -1.
 * @param counts selects the transactions that can be predecessors; defaults to all
 */
export function previousInSession({ table, happened }: Facts, counts: (transaction: number) => boolean = () => true): Int32Array {
  const previous = new Int32Array(table.count).fill(-1)
  const last = new Int32Array(table.sessions.length).fill(-1)
  for (let t = 0; t < table.count; t++) {
    const session = table.session[t] as number
    if (session === -1 || happened[t] === 0) continue
    previous[t] = last[session] as number
    if (counts(t)) last[session] = t
  }
  return previous
}

/** Returns each transaction's successor in its session, or -1. */
export function successorsInSessions(facts: Facts): Int32Array {
  const next = new Int32Array(facts.table.count).fill(-1)
  for (const [t, previous] of previousInSession(facts).entries()) if (previous !== -1) next[previous] = t
  return next
}

/**
 * Links transactions into real-time chains. Returns, per transaction, a distinct successor that began after it ended, or -1. The number of
 * chains equals the peak number of concurrent transactions.
 */
export function successorsInTime(facts: Facts): Int32Array {
  const next = new Int32Array(facts.table.count).fill(-1)
  const ends = byPosition(facts, facts.table.ended)
  const free: number[] = []
  let done = 0
  for (const t of byPosition(facts, facts.table.began)) {
    while (done < ends.length && endedBefore(facts, ends[done] as number, t)) free.push(ends[done++] as number)
    const previous = free.pop()
    if (previous !== undefined) next[previous] = t
  }
  return next
}

/**
 * A linear-size encoding of real-time order. A new moment starts when a transaction begins and another has ended since the previous moment.
 * A precedes B exactly if both have moments and `afterEnd[A] <= untilBegin[B]`.
 */
export interface Moments {
  readonly count: number
  /** Per transaction: the first moment after its end, and the last moment at or before its start. -1 if there is none. */
  readonly afterEnd: Int32Array
  readonly untilBegin: Int32Array
}

export function momentsOf(facts: Facts): Moments {
  const { began, ended } = facts.table
  const afterEnd = new Int32Array(facts.table.count).fill(-1)
  const untilBegin = afterEnd.slice()
  const ends = byPosition(facts, ended)
  let done = 0
  let count = 0
  for (const t of byPosition(facts, began)) {
    const doneBefore = done
    while (done < ends.length && endedBefore(facts, ends[done] as number, t)) afterEnd[ends[done++] as number] = count
    if (done > doneBefore) count++
    untilBegin[t] = count - 1
  }
  return { count, afterEnd, untilBegin }
}

/** Returns whether `transaction` ended before `other` began. */
export function endedBefore({ table }: Facts, transaction: number, other: number): boolean {
  const end = table.ended[transaction] as number
  return end !== -1 && end < (table.began[other] as number)
}

/** Returns the order in the mask `kinds` by which `transaction` precedes `other`, preferring `so` to `rt`, or 0 if there is none. */
export function orderBetween(facts: Facts, kinds: number, transaction: number, other: number): typeof so | typeof rt | 0 {
  const { session } = facts.table
  if (kinds & so && transaction < other && session[transaction] !== -1 && session[transaction] === session[other]) return so
  return kinds & rt && endedBefore(facts, transaction, other) ? rt : 0
}

/** Returns the transactions that took effect and have a position (not -1), sorted by position. */
export function byPosition({ table, happened }: Facts, position: Int32Array): Int32Array {
  const { count } = table
  const known = position.map((at, t) => (happened[t] === 1 ? at : -1))
  let last = -1
  for (let t = 0; t < count; t++) if ((known[t] as number) > last) last = known[t] as number
  // Event indices are dense, so a counting sort is fastest. Timestamps are not.
  if (last < 16 * count) return groupIndices(known, last + 1).members
  // Sorting packed (position, transaction) numbers is faster than using a comparator, and exact for up to four million transactions.
  const ranks = Float64Array.from(known, (at, t) => at * count + t).filter((rank) => rank >= 0)
  return Int32Array.from(ranks.sort(), (rank) => rank % count)
}
