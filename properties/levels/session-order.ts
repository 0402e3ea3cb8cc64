/**
 * Session order, also called program order: an operation follows every operation of its client that finished before it began. Overlapping
 * operations of a client are unordered, and an indeterminate operation precedes none.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { groupsOf } from '../../core/groups.ts'
import type { Operation } from '../spec.ts'

/** An operation, or a part of one, in the form that a checker gives it. */
interface SessionItem {
  readonly operation: Operation
}

/** Returns the position after which the calls of the same client follow the operation. */
function endOf(operation: Operation): number {
  return operation.completion === 'info' ? Number.POSITIVE_INFINITY : (operation.sessionReturn ?? operation.return)
}

export function precedesInSession(a: Operation, b: Operation): boolean {
  return a.process === b.process && endOf(a) < b.call
}

/** Whether session order relates any two of the operations, which must be in invocation order. */
export function hasSessionOrder(operations: readonly Operation[]): boolean {
  const firstEnds = new Map<Operation['process'], number>()
  return operations.some((operation) => {
    const firstEnd = firstEnds.get(operation.process) ?? Number.POSITIVE_INFINITY
    firstEnds.set(operation.process, Math.min(firstEnd, endOf(operation)))
    return firstEnd < operation.call
  })
}

/** Sorts items by their ends. Within a session, the predecessors of any operation are then a prefix. */
export function sortByEnd<T extends SessionItem>(items: readonly T[]): readonly T[] {
  const isSorted = items.every((item, i) => i === 0 || endOf((items[i - 1] as T).operation) <= endOf(item.operation))
  return isSorted ? items : items.toSorted((a, b) => endOf(a.operation) - endOf(b.operation) || 0)
}

/** The items of one session, in the order in which they finish. */
export class CompletionQueue<T extends SessionItem> {
  readonly #items: readonly T[]
  #taken = 0

  constructor(items: readonly T[]) {
    this.#items = sortByEnd(items)
  }

  /** Removes and returns the next item, if it precedes `later`. */
  takeBefore(later: SessionItem): T | undefined {
    const item = this.#items[this.#taken]
    if (item === undefined || endOf(item.operation) >= later.operation.call) return undefined
    this.#taken++
    return item
  }
}

/**
 * Gives each item of one session a single predecessor, whose ancestors, with itself, are exactly the `earlier` items that precede it. If
 * calls overlap, that is a *barrier*: a node that only joins others. Two batches of parallel calls would otherwise need an edge for each pair.
 * @param items the session, in invocation order
 * @param earlier those of the items that count as predecessors
 * @param createBarrier receives the parents of a barrier, the last of which finished last
 */
export function linkSession<T extends SessionItem, Earlier extends T, Barrier>(
  items: readonly T[],
  earlier: readonly Earlier[],
  createBarrier: (parents: readonly (Earlier | NoInfer<Barrier>)[]) => Barrier,
  link: (item: T, previous: Earlier | Barrier) => void,
): void {
  const queue = new CompletionQueue(earlier)
  let previous: Earlier | Barrier | undefined
  /** The latest end among the items that `previous` stands for. */
  let previousEnd = Number.NEGATIVE_INFINITY
  for (const item of items) {
    const first = queue.takeBefore(item)
    if (first !== undefined) {
      const parents = previous === undefined || first.operation.call > previousEnd ? [first] : [previous, first]
      for (let done = queue.takeBefore(item); done; done = queue.takeBefore(item)) parents.push(done)
      previousEnd = endOf((parents.at(-1) as Earlier).operation)
      previous = parents.length === 1 ? first : createBarrier(parents)
    }
    if (previous !== undefined) link(item, previous)
  }
}

interface IndexedItem extends SessionItem {
  readonly index: number
}

export function listSessions(operations: readonly Operation[]): Iterable<readonly IndexedItem[]> {
  const items = operations.map((operation, index) => ({ operation, index }))
  return groupsOf(items, ({ operation }) => operation.process).values()
}

/** Returns the most completed calls that one client had open at once. The operations must be in invocation order. */
export function countParallelCalls(operations: readonly Operation[]): number {
  let most = 0
  for (const session of listSessions(operations.filter(({ completion }) => completion !== 'info'))) {
    const queue = new CompletionQueue(session)
    most = Math.max(most, session.filter((item) => queue.takeBefore(item) === undefined).length)
  }
  return most
}

/**
 * Splits operations, which must be in invocation order, into chains that session order orders totally. Returns their indexes. A client has
 * as many chains as it had calls open at once, and one more for each indeterminate operation.
 */
export function splitIntoChains(operations: readonly Operation[]): number[][] {
  const chainOf = new Array<number[]>(operations.length)
  for (const session of listSessions(operations)) {
    const queue = new CompletionQueue(session)
    for (const item of session) {
      const previous = item.operation.completion === 'info' ? undefined : queue.takeBefore(item)
      const chain = previous === undefined ? [] : (chainOf[previous.index] as number[])
      chain.push(item.index)
      chainOf[item.index] = chain
    }
  }
  return chainOf.filter((chain, index) => chain[0] === index)
}

/**
 * Returns the indexes of each operation's direct predecessors. The operations must be in invocation order. The indexes from
 * `operations.length` on are those of barriers; see `linkSession`.
 */
export function listPredecessors(operations: readonly Operation[]): (readonly number[])[] {
  const before = new Array<readonly number[]>(operations.length).fill([])
  type Indexed = Pick<IndexedItem, 'index'>
  const createBarrier = (parents: readonly Indexed[]): Indexed => ({ index: before.push(parents.map(({ index }) => index)) - 1 })
  for (const session of listSessions(operations))
    linkSession(session, session, createBarrier, ({ index }, previous) => {
      before[index] = [previous.index]
    })
  return before
}

/** A read at which a session saw an object take a value. `from` is an earlier read of another value, if there is one. */
export interface ValueChange<T> {
  readonly from: T | undefined
  readonly to: T
}

/**
 * Finds a value to which a session saw an object return too often, and returns the changes to that value, each of which follows the one
 * before. Of the reads that could be the next change, it takes the one that finishes first, which leaves most room for further changes.
 * @param reads the session's reads of one object, in invocation order
 * @param limitOf returns how often the object can have changed to the value of a read
 * @param isInitial whether a read returned the initial value, which needs no change at first
 */
export function findRevisit<T extends SessionItem & { readonly value: unknown }>(
  reads: readonly T[],
  limitOf: (read: T) => number,
  isInitial: (read: T) => boolean = () => false,
): readonly ValueChange<T>[] | undefined {
  if (reads.length < 3) return undefined
  const changesByValue = new Map<unknown, ValueChange<T>[]>()
  const pending = new Map<T, { readonly from: T | undefined; readonly count: number }>()
  /** The finished read with the latest invocation. */
  let latest: T | undefined
  /** The finished read with the latest invocation among those whose value differs from that of `latest`. */
  let latestOther: T | undefined
  const beginsAfter = (read: T, other: T | undefined): boolean => other === undefined || read.operation.call > other.operation.call
  const queue = new CompletionQueue(reads)
  for (const read of reads) {
    for (let done = queue.takeBefore(read); done; done = queue.takeBefore(read)) {
      const [change, changes] = [pending.get(done), changesByValue.get(done.value)]
      if (change !== undefined && change.count === changes?.length) changes.push({ from: change.from, to: done })
      pending.delete(done)
      if (beginsAfter(done, latest)) {
        if (done.value !== latest?.value) latestOther = latest
        latest = done
      } else if (done.value !== latest?.value && beginsAfter(done, latestOther)) latestOther = done
    }
    const from = latest?.value === read.value ? latestOther : latest
    const changes = getOrMake(changesByValue, read.value, () => [])
    const earlier = changes.at(-1)?.to
    if (earlier === undefined) {
      if (from !== undefined || !isInitial(read)) pending.set(read, { from, count: 0 })
    } else if (from !== undefined && precedesInSession(earlier.operation, from.operation)) {
      if (changes.length >= limitOf(read)) return [...changes, { from, to: read }]
      pending.set(read, { from, count: changes.length })
    }
  }
  return undefined
}

/** Returns the last three reads of a result of `findRevisit`: one of the value, one of another value, and one of the value again. */
export function listLastReturn<T>(changes: readonly ValueChange<T>[]): readonly [T, T, T] {
  const [earlier, last] = changes.slice(-2) as [ValueChange<T>, ValueChange<T>]
  return [earlier.to, last.from as T, last.to]
}
