/**
 * Builds a stack's linearization from the order in which stack.ts peeled its values, outermost first. Each value is pushed at the last
 * position before its critical interval, and popped at the first position after it, among those that were free when it was peeled. The
 * resulting lifetimes nest: the endpoints of a value peeled earlier lie outside the critical interval of every later one, and are free
 * positions at which that one can stop.
 */
import { invariant } from '../../../core/invariant.ts'
import type { Operation } from '../../spec.ts'
import type { ContainerTable } from './container-table.ts'
import { at, FreePositions, indexGroups, sortedIndexes } from './positions.ts'

/** The result of peeling: the order of the values, and the positions that were free at each step. */
export interface StackPeeling {
  /** The values that have a critical interval, in the order in which they were peeled. */
  readonly values: readonly number[]
  /** The length of `freed` at the time that each value was peeled. */
  readonly freedBefore: readonly number[]
  /** The positions that no remaining critical interval covers, in the order in which they became free. */
  readonly freed: readonly number[]
  /** The position at which each observer saw its value on top, or -1 if the value has no critical interval. */
  readonly seenAt: Int32Array
}

/**
 * Returns the linearization. `emptyAt` holds the position of each operation that found the stack empty.
 * @throws Error if the lifetimes do not nest, which indicates an invalid peeling
 */
export function linearizeStack(table: ContainerTable, peeling: StackPeeling, emptyAt: Int32Array): Operation[] {
  const { end, insert, remove, insertReturn, removeCall, observers, observed, empties } = table
  const size = insert.length
  const { from, until } = computeLifetimes(table, peeling)
  // Clamp each observation to its value's lifetime. The lifetime could have extended to the original position, so this is valid.
  const seenAt = peeling.seenAt.map((position, i) => {
    const value = at(observed, i)
    return Math.min(Math.max(position, at(from, value)), at(until, value))
  })
  const byTime = sortedIndexes(
    seenAt.map((position) => Math.max(position, 0)),
    end,
  )
  const observersOf = indexGroups(
    byTime.map((i) => at(observed, i)),
    size,
  )
  const observerOf = (slot: number): number => at(byTime, slot)
  const nextObserver = new Int32Array(size)
  const order: Operation[] = []
  const observe = (value: number, position: number): void => {
    const valueObservers = observersOf(value)
    for (; at(nextObserver, value) < valueObservers.length; nextObserver[value] = at(nextObserver, value) + 1) {
      const i = observerOf(at(valueObservers, at(nextObserver, value)))
      if (at(seenAt, i) > position) return
      order.push(observers.operations[i] as Operation)
    }
  }
  const starts = startOrder(peeling.values, from, until, end)
  const moments = Int32Array.from(insert.keys()).filter((value) => at(insertReturn, value) >= at(removeCall, value))
  const momentOrder = sortedIndexes(
    moments.map((value) => at(removeCall, value)),
    end,
  ).map((i) => at(moments, i))
  const emptyOrder = sortedIndexes(emptyAt, end)
  const stack: number[] = []
  let start = 0
  let moment = 0
  let empty = 0
  for (let position = 0; position <= end; position++) {
    for (let top = stack.at(-1); top !== undefined && until[top] === position; top = stack.at(-1)) {
      observe(top, position)
      const removal = remove[top] as Operation | null
      if (removal !== null) order.push(removal)
      stack.pop()
    }
    const top = stack.at(-1)
    if (top !== undefined) observe(top, position)
    for (; moment < momentOrder.length && removeCall[at(momentOrder, moment)] === position; moment++) {
      const value = at(momentOrder, moment)
      order.push(insert[value] as Operation)
      for (const slot of observersOf(value)) order.push(observers.operations[observerOf(slot)] as Operation)
      order.push(remove[value] as Operation)
    }
    for (; empty < emptyOrder.length && emptyAt[at(emptyOrder, empty)] === position; empty++)
      order.push(empties.operations[at(emptyOrder, empty)] as Operation)
    for (; start < starts.length && from[at(starts, start)] === position; start++) {
      const value = at(starts, start)
      stack.push(value)
      order.push(insert[value] as Operation)
      observe(value, position)
    }
  }
  invariant(stack.length === 0, 'lifetimes on a stack nest, so each value is on top when its lifetime ends')
  return order
}

/** Computes each value's push and pop positions, undoing the peeling in reverse to recover the positions that were free for it. */
function computeLifetimes(
  { end, insertReturn, removeCall }: ContainerTable,
  peeling: StackPeeling,
): { from: Int32Array; until: Int32Array } {
  const from = new Int32Array(insertReturn.length)
  const until = new Int32Array(insertReturn.length)
  const free = new FreePositions(end + 1)
  const isFreed = new Uint8Array(end + 1)
  for (const position of peeling.freed) isFreed[position] = 1
  for (let position = 0; position <= end; position++) if (isFreed[position] === 0) free.take(position)
  let freed = peeling.freed.length
  for (let i = peeling.values.length - 1; i >= 0; i--) {
    const value = at(peeling.values, i)
    while (freed > at(peeling.freedBefore, i)) free.take(at(peeling.freed, --freed))
    from[value] = free.atOrBefore(at(insertReturn, value))
    until[value] = free.atOrAfter(at(removeCall, value))
  }
  return { from, until }
}

/** Sorts the values by push position. Ties go to the value that is popped later, then to the one that was peeled earlier. */
function startOrder(values: readonly number[], from: Int32Array, until: Int32Array, end: number): Int32Array {
  const byEnd = sortedIndexes(
    values.map((value) => end - at(until, value)),
    end,
  ).map((i) => at(values, i))
  return sortedIndexes(
    byEnd.map((value) => at(from, value)),
    end,
  ).map((i) => at(byEnd, i))
}
