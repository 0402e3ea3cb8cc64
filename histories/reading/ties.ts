/**
 * Orders events with equal timestamps. Operations whose intervals touch are concurrent, except that each process keeps its own order.
 *
 * Within one timestamp, a process may return from one operation and call the next: a *handover*. All other calls go first and all other
 * returns last. If at most one process has a handover, this order is exact. If two do, no sequence of events makes both pairs
 * concurrent, and the tie is *open*: a violation is real only if every order of the handovers has one.
 */
import { groupBy } from '../../core/collections.ts'
import type { HistoryEvent } from '../../properties/index.ts'
import type { Ties } from '../formats/polylin.ts'

type TiedEvent = Pick<HistoryEvent, 'process' | 'clientProcess' | 'type' | 'time'>

interface SplitTie<E> {
  readonly leading: E[]
  /** Pairs of consecutive events of one process, in their original order. */
  readonly pairs: (readonly [E, E])[]
  readonly trailing: E[]
}

/**
 * Splits simultaneous events into those that go first, those that go last, and pairs of one process that go in between.
 * @param group events with one timestamp, each process in its own order
 */
function splitTie<E extends TiedEvent>(group: readonly E[], ties: Ties): SplitTie<E> {
  const split: SplitTie<E> = { leading: [], pairs: [], trailing: [] }
  const waiting = new Map<number | string, E>()
  for (const event of group) {
    const before = waiting.get(event.process)
    if ((event.type === 'invoke') !== (ties === 'concurrent')) waiting.set(event.process, event)
    else if (before === undefined) split.leading.push(event)
    else {
      split.pairs.push([before, event])
      waiting.delete(event.process)
    }
  }
  for (const event of waiting.values()) split.trailing.push(event)
  return split
}

function joinTie<E>({ leading, pairs, trailing }: SplitTie<E>): E[] {
  return [...leading, ...pairs.flat(), ...trailing]
}

function countProcesses(pairs: SplitTie<TiedEvent>['pairs']): number {
  return new Set(pairs.map(([{ process }]) => process)).size
}

/** Arranges the ties of one history, and remembers whether any of them remained open. */
export class TieBreaker {
  /** Whether two events had the same timestamp and nothing else to order them. */
  hasTies = false
  hasOpenTies = false
  readonly #ties: Ties
  /** Whether touching operations of one client are ordered. It is false for Porcupine, which treats even those as concurrent. */
  readonly ordersClients: boolean

  constructor(ties: Ties, ordersClients: boolean) {
    this.#ties = ties
    this.ordersClients = ordersClients
  }

  /** Forgets the ties seen so far, before the same events are arranged again. */
  reset(): void {
    this.hasTies = false
    this.hasOpenTies = false
  }

  arrange<E extends TiedEvent>(group: readonly E[]): readonly E[] {
    if (group.length < 2) return group
    this.hasTies = true
    const split = splitTie(group, this.#ties)
    if (this.#ties === 'concurrent' && countProcesses(split.pairs) > (this.ordersClients ? 1 : 0)) this.hasOpenTies = true
    return joinTie(split)
  }
}

/** Splits events into runs with the same timestamp. An event without one is a run of its own. */
export function* groupByTime<E extends TiedEvent>(events: Iterable<E>): Generator<E[], void, undefined> {
  let group: E[] = []
  for (const event of events) {
    if (group.length > 0 && (event.time === undefined || event.time !== group[0]?.time)) {
      yield group
      group = []
    }
    group.push(event)
  }
  if (group.length > 0) yield group
}

/**
 * Lets operations of one process overlap at open ties. This only removes constraints, so a violation in this order is real.
 * @param suspect the client whose order is most worth keeping; one process per tie keeps it if `ordersClients`
 */
export function* relaxTies<E extends TiedEvent>(
  events: Iterable<E>,
  ordersClients: boolean,
  suspect?: number | string,
): Generator<E, void, undefined> {
  for (const group of groupByTime(events)) {
    const { leading, pairs, trailing } = splitTie(group, 'concurrent')
    const kept = ordersClients
      ? (pairs.find(([, call]) => (call.clientProcess ?? call.process) === suspect) ?? pairs[0])?.[0].process
      : undefined
    const relaxed = pairs.filter(([{ process }]) => process !== kept)
    yield* joinTie({
      leading: [...leading, ...relaxed.map(([, call]) => call)],
      pairs: pairs.filter(([{ process }]) => process === kept),
      trailing: [...relaxed.map(([end]) => end), ...trailing],
    })
  }
}

/** Renumbers reordered events, and moves an operation that overlaps an earlier one of its process to a process of its own. */
export function* separateOverlaps<E extends HistoryEvent>(events: Iterable<E>): Generator<E, void, undefined> {
  /** Maps each process to the process names that its open operations were given, oldest first. */
  const open = new Map<number | string, (number | string)[]>()
  let index = 0
  for (const event of events) {
    const names = open.get(event.process) ?? []
    open.set(event.process, names)
    if (event.type === 'invoke') names.push(names.includes(event.process) ? `${event.process} at event ${index}` : event.process)
    const process = (event.type === 'invoke' ? names.at(-1) : names.shift()) as number | string
    yield { ...event, process, index: index++ }
  }
}

/** Bound the exact search over open ties: the orders that are tried, and the events in all of them together. */
const [ordersLimit, eventsLimit] = [2000, 200_000]

/** Yields the history with every order of its handovers, until a limit. Returns whether there are no further orders. */
export function* enumerateTieOrders<E extends TiedEvent>(history: readonly E[]): Generator<E[], boolean, undefined> {
  const limit = Math.min(ordersLimit, Math.floor(eventsLimit / history.length))
  const splits = Array.from(groupByTime(history), (group) => splitTie(group, 'concurrent'))
  // An order of one tie is the sequence of the processes that hand over; a process is its rank among them.
  const open = splits.flatMap((split) => {
    const queues = Object.values(groupBy(split.pairs, ([{ process }]) => `${typeof process} ${process}`))
    return queues.length > 1 ? [{ split, queues, order: queues.flatMap((queue, rank) => queue.map(() => rank)) }] : []
  })
  for (let tried = 0; tried < limit; tried++) {
    for (const { split, queues, order } of open) {
      const taken = queues.map(() => 0)
      for (const [i, rank] of order.entries()) split.pairs[i] = queues[rank]?.[(taken[rank] as number)++] as readonly [E, E]
    }
    yield splits.flatMap(joinTie)
    if (!open.some(({ order }) => advancePermutation(order))) return true
  }
  return false
}

/** Steps to the next permutation in lexicographic order. After the last one, resets to the first and returns false. */
function advancePermutation(order: number[]): boolean {
  const pivot = order.findLastIndex((rank, i) => rank < (order[i + 1] ?? -1))
  if (pivot >= 0) {
    const successor = order.findLastIndex((rank) => rank > (order[pivot] as number))
    ;[order[pivot], order[successor]] = [order[successor] as number, order[pivot] as number]
  }
  for (const [i, rank] of order
    .slice(pivot + 1)
    .reverse()
    .entries())
    order[pivot + 1 + i] = rank
  return pivot >= 0
}

/**
 * Decides a history with open ties that is violated in its present order.
 * @param check checks the events in another order
 * @returns `confirmed` if every order is violated, `open` if that could not be decided, otherwise the result of an order that is not
 */
export function settleOpenTies<E extends TiedEvent, R extends { readonly verdict: string }>(
  history: readonly E[],
  ordersClients: boolean,
  suspect: number | string | undefined,
  check: (events: readonly E[]) => R,
): R | 'confirmed' | 'open' {
  const relaxed = check([...relaxTies(history, ordersClients, suspect)])
  if (relaxed.verdict === 'violated') return 'confirmed'
  if (!ordersClients) return relaxed
  const orders = enumerateTieOrders(history)
  for (let next = orders.next(); ; next = orders.next()) {
    if (next.done) return next.value ? 'confirmed' : 'open'
    const result = check(next.value)
    if (result.verdict !== 'violated') return result
  }
}

export const openTiesReason =
  'some orders of the events with equal times are violations, and there are too many orders to try them all; record more precise times or an index'

/** Returns the positions of the first and the last event with the same time, for each event of a sorted history. */
export function findTieBounds(history: readonly TiedEvent[]): { readonly first: Int32Array; readonly last: Int32Array } {
  const [first, last] = [new Int32Array(history.length), new Int32Array(history.length)]
  let start = 0
  for (const { length } of groupByTime(history)) {
    first.fill(start, start, start + length)
    last.fill(start + length - 1, start, start + length)
    start += length
  }
  return { first, last }
}
