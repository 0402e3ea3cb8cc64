/**
 * Session order and real-time order over the transactions that took effect. An indeterminate transaction has no end time, because it may
 * take effect at any later point (see `TransactionTable`).
 */
import { pushTo } from '../../../core/groups.ts'
import { rt, so } from '../edge.ts'
import type { Facts } from '../facts.ts'
import type { LevelOrder } from '../level.ts'
import type { TransactionTable } from '../table/transaction-table.ts'
import { type Groups, groupIndices } from './groups.ts'

/** Returns the mask of `so` and `rt` edges that an order adds. If the history has no times, real-time order reduces to session order. */
export function kindsOfOrder(order: LevelOrder, { table }: Facts): number {
  return (order === 'none' ? 0 : so) | (order === 'real-time' && table.hasTimes ? rt : 0)
}

/** Returns the position at which a transaction begins in its session. */
export function sessionStartOf({ sessionSpans }: TransactionTable, transaction: number): number {
  return sessionSpans === undefined ? transaction : (sessionSpans.began[transaction] as number)
}

function sessionEndOf({ sessionSpans }: TransactionTable, transaction: number): number {
  const end = sessionSpans === undefined ? transaction : (sessionSpans.ended[transaction] as number)
  return end === -1 ? Number.POSITIVE_INFINITY : end
}

/** Returns whether `transaction` precedes `other` in session order. Overlapping transactions of a client are unordered. */
export function isEarlierInSession({ table }: Facts, transaction: number, other: number): boolean {
  const session = table.session[transaction]
  return session !== -1 && session === table.session[other] && sessionEndOf(table, transaction) < sessionStartOf(table, other)
}

/**
 * Lists of items, such as the writes of each key, in which a transaction finds its nearest predecessors in session order. Items are numbers,
 * and must be added in the index order of their transactions. A list holds one session at a time, and one item of each transaction.
 */
export class SessionLists {
  readonly #table: TransactionTable
  /** The last item of each list, or -1 if it is empty. */
  readonly #last: Int32Array
  /** The predecessor of each item in its list, or -1. `#owner` has the item's transaction. */
  readonly #previous: Int32Array
  readonly #owner: Int32Array

  /**
   * @param lists the number of lists; defaults to the number of sessions
   * @param items the exclusive upper bound on item numbers; defaults to the number of transactions
   */
  constructor(table: TransactionTable, lists: number = table.sessions.length, items: number = table.count) {
    this.#table = table
    this.#last = new Int32Array(lists).fill(-1)
    this.#previous = new Int32Array(items)
    this.#owner = new Int32Array(items)
  }

  add(list: number, transaction: number, item: number = transaction): void {
    if (this.#table.session[transaction] === -1 || sessionEndOf(this.#table, transaction) === Number.POSITIVE_INFINITY) return
    const last = this.#lastOf(list, transaction)
    this.#previous[item] = last !== -1 && this.#owner[last] === transaction ? (this.#previous[last] as number) : last
    this.#owner[item] = transaction
    this.#last[list] = item
  }

  /**
   * Visits the items that precede a transaction with no other item in between, the latest first.
   * @param separates selects the items that count as being in between; defaults to all
   */
  visitNearest(list: number, transaction: number, visit: (item: number) => void, separates?: (item: number) => boolean): void {
    const start = sessionStartOf(this.#table, transaction)
    let latestStart = -1
    for (let item = this.#lastOf(list, transaction); item !== -1; item = this.#previous[item] as number) {
      const owner = this.#owner[item] as number
      const end = sessionEndOf(this.#table, owner)
      if (end < latestStart) return
      if (end >= start) continue
      visit(item)
      if (separates?.(item) !== false) latestStart = Math.max(latestStart, sessionStartOf(this.#table, owner))
    }
  }

  #lastOf(list: number, transaction: number): number {
    const { session } = this.#table
    const last = this.#last[list] as number
    return last !== -1 && session[this.#owner[last] as number] === session[transaction] ? last : -1
  }
}

/** Groups the transactions by session, in index order. */
export function sessionsOf({ table, happened }: Facts): Groups {
  return groupIndices(
    table.session.map((session, t) => (happened[t] === 1 ? session : -1)),
    table.sessions.length,
  )
}

/** Returns whether the transactions of a client may overlap. Session order then needs `Moments` to have linear size. */
export function mayOverlapInSessions({ table }: Facts): boolean {
  return table.sessionSpans !== undefined
}

/**
 * Visits the pairs of transactions that are neighbours in session order.
 * @param counts selects the transactions to consider; defaults to all
 */
export function visitSessionEdges(
  { table, happened }: Facts,
  visit: (from: number, to: number) => void,
  counts: (transaction: number) => boolean = () => true,
): void {
  const lists = new SessionLists(table)
  for (let t = 0; t < table.count; t++) {
    const session = table.session[t] as number
    if (session === -1 || happened[t] === 0 || !counts(t)) continue
    lists.visitNearest(session, t, (from) => visit(from, t))
    lists.add(session, t)
  }
}

/** Session order or real-time order. */
export type ClientOrderKind = typeof so | typeof rt

/**
 * Visits the starts and ends of transactions in order. A transaction precedes another exactly if both are on one *timeline*, and its end is
 * visited before the other's start. Real time is one timeline. Session order, which needs `sessionSpans`, has one for each session.
 */
function sweepTimelines(
  facts: Facts,
  kind: ClientOrderKind,
  visitEnd: (transaction: number, timeline: number) => void,
  visitStart: (transaction: number, timeline: number) => void,
): void {
  const { table } = facts
  const { began, ended } = (kind === so && table.sessionSpans) || table
  const report = (visit: typeof visitEnd, t: number): void => {
    const timeline = kind === so ? (table.session[t] as number) : 0
    if (timeline !== -1) visit(t, timeline)
  }
  const ends = byPosition(facts, ended)
  let done = 0
  for (const t of byPosition(facts, began)) {
    while (done < ends.length && (ended[ends[done] as number] as number) < (began[t] as number)) report(visitEnd, ends[done++] as number)
    report(visitStart, t)
  }
}

/** Links the transactions that `counts` selects into chains. Returns, per transaction, a distinct successor in its session, or -1. */
export function successorsInSessions(facts: Facts, counts?: (transaction: number) => boolean): Int32Array {
  if (mayOverlapInSessions(facts)) return successorsInTime(facts, so, counts)
  const next = new Int32Array(facts.table.count).fill(-1)
  const link = (from: number, to: number): void => {
    next[from] = to
  }
  visitSessionEdges(facts, link, counts)
  return next
}

/**
 * Links the transactions that `counts` selects into chains. Returns, per transaction, a distinct successor that began after it ended, or -1.
 * The number of chains on a timeline equals its peak number of concurrent transactions.
 */
export function successorsInTime(
  facts: Facts,
  kind: ClientOrderKind = rt,
  counts: (transaction: number) => boolean = () => true,
): Int32Array {
  const next = new Int32Array(facts.table.count).fill(-1)
  const free = new Map<number, number[]>()
  const release = (t: number, timeline: number): void => {
    if (counts(t)) pushTo(free, timeline, t)
  }
  sweepTimelines(facts, kind, release, (t, timeline) => {
    const previous = counts(t) ? free.get(timeline)?.pop() : undefined
    if (previous !== undefined) next[previous] = t
  })
  return next
}

/**
 * A linear-size encoding of a client order. A timeline gets a new moment when a transaction ends and another has begun since its previous
 * moment. A precedes B exactly if both have moments, and `afterEnd[A]` is `untilBegin[B]` or an earlier moment of the same timeline.
 */
export interface Moments {
  /** For each moment, the one before it on its timeline, or -1 if there is none. */
  readonly previous: readonly number[]
  /** The first moment after the end of each transaction, or -1 if there is none. */
  readonly afterEnd: Int32Array
  /** The last moment at or before the start of each transaction, or -1 if there is none. */
  readonly untilBegin: Int32Array
}

export function momentsOf(facts: Facts, kind: ClientOrderKind): Moments {
  const afterEnd = new Int32Array(facts.table.count).fill(-1)
  const untilBegin = afterEnd.slice()
  const previous: number[] = []
  /** The latest moment of each timeline, and the latest one at which a transaction has begun. */
  const latest = new Int32Array(kind === so ? facts.table.sessions.length : 1).fill(-1)
  const reached = latest.slice()
  const visitEnd = (t: number, timeline: number): void => {
    if (latest[timeline] === reached[timeline]) latest[timeline] = previous.push(latest[timeline] as number) - 1
    afterEnd[t] = latest[timeline] as number
  }
  sweepTimelines(facts, kind, visitEnd, (t, timeline) => {
    untilBegin[t] = reached[timeline] = latest[timeline] as number
  })
  return { previous, afterEnd, untilBegin }
}

/** Returns whether `transaction` ended before `other` began. */
export function endedBefore({ table }: Facts, transaction: number, other: number): boolean {
  const end = table.ended[transaction] as number
  return end !== -1 && end < (table.began[other] as number)
}

/** Returns the order in the mask `kinds` by which `transaction` precedes `other`, preferring `so` to `rt`, or 0 if there is none. */
export function orderBetween(facts: Facts, kinds: number, transaction: number, other: number): ClientOrderKind | 0 {
  if (kinds & so && isEarlierInSession(facts, transaction, other)) return so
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
