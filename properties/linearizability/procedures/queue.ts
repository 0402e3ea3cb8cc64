/**
 * Checks the linearizability of a FIFO queue with distinct values. It takes nearly linear time, or O(n log n) if positions are sparse.
 *
 * Value a must precede value b if a's enqueue returned before b's was called, or likewise for their dequeues. Repeatedly taking a value
 * with no remaining predecessor yields a valid order. It gets stuck only if two values must precede each other: one was enqueued first but
 * dequeued last.
 *
 * An empty dequeue needs a position at which no value is certainly present. Such a cut splits the history into segments. Each value lies
 * wholly in one segment, and the cut adds no conflict to the precedence relation.
 *
 * The patterns are those of Bouajjani, Emmi, Enea and Hamza (ICALP 2015). The order is built by decrease and conquer, as in Lee and Mathur
 * (OOPSLA 2025).
 */
import { equal, showValue } from '../../../core/value.ts'
import type { DecisionProcedure, Operation } from '../../spec.ts'
import { type ContainerFailure, containerProcedure, describePresences, type Solution, type ValueLifetime } from './container.ts'
import { type ContainerTable, operationsOnValues } from './container-table.ts'
import type { ProcedureTransition } from './core.ts'
import { findMinimalCover } from './cover.ts'
import { at, FreePositions, sortedIndexes } from './positions.ts'
import { describeInvocation, describeOutcome } from './wording.ts'

/** The procedure for `enqueue` and `dequeue`, which returns null if the queue is empty. */
export const queueProcedure: DecisionProcedure = containerProcedure({
  noun: 'queue',
  name: 'queue by decrease and conquer (Lee & Mathur 2025)',
  roles: { enqueue: 'insert', dequeue: 'remove' },
  step: (state, operation) => queueStep(state, operation),
  solve,
  explain,
})

const queueStep: ProcedureTransition = (state, operation) => {
  if (operation.f === 'enqueue') return [[...state, operation.input]]
  const [first = null, ...rest] = state
  return operation.output === undefined || equal(operation.output, first) ? [rest] : []
}

function solve(table: ContainerTable): Solution {
  const cuts = cutsOf(table)
  if (typeof cuts === 'number') return { conflict: neverEmptyConflict(table, cuts) }
  const order = removalOrder(table, cuts)
  return 'conflict' in order ? order : { order: linearization(table, cuts, order) }
}

/** The positions at which the queue is empty, which split the history into segments. */
interface Cuts {
  /** The cut positions, in ascending order. */
  readonly positions: readonly number[]
  /** The number of cuts before each position. A value's segment is this number at the call of its dequeue. */
  readonly before: Int32Array
  /** The index of each empty dequeue's cut. */
  readonly cutOfEmpty: Int32Array
}

/** Chooses the earliest possible cut for each empty dequeue. If one has none, returns that dequeue's index instead. */
function cutsOf({ end, insertReturn, removeCall, empties }: ContainerTable): Cuts | number {
  const free = new FreePositions(end + 1)
  for (let value = 0; value < insertReturn.length; value++) free.takeBetween(at(insertReturn, value), at(removeCall, value))
  const isCut = new Uint8Array(end + 1)
  const cutAt = new Int32Array(empties.operations.length)
  for (let i = 0; i < cutAt.length; i++) {
    const position = free.atOrAfter(at(empties.call, i))
    if (position > at(empties.return, i)) return i
    cutAt[i] = position
    isCut[position] = 1
  }
  const positions: number[] = []
  const before = new Int32Array(end + 1)
  for (let position = 0; position <= end; position++) {
    before[position] = positions.length
    if (isCut[position] === 1) positions.push(position)
  }
  return { positions, before, cutOfEmpty: cutAt.map((position) => at(before, position)) }
}

function neverEmptyConflict(table: ContainerTable, empty: number): Operation[] {
  const { end, insertReturn, removeCall, empties } = table
  const interval = [at(empties.call, empty), at(empties.return, empty)] as const
  const chain = findMinimalCover(interval, { low: insertReturn, high: removeCall, end })
  return [empties.operations[empty] as Operation, ...operationsOnValues(table, chain)]
}

interface RemovalOrder {
  /** The value indexes in FIFO order. */
  readonly values: Int32Array
  readonly segment: Int32Array
}

function removalOrder(table: ContainerTable, cuts: Cuts): RemovalOrder | { conflict: Operation[] } {
  const { end, insertCall, insertReturn, removeCall, removeReturn } = table
  const size = insertCall.length
  const segment = removeCall.map((position) => at(cuts.before, position))
  const left = new Int32Array(cuts.positions.length + 1)
  for (let value = 0; value < size; value++) left[at(segment, value)] = at(left, at(segment, value)) + 1
  const ready: number[][] = Array.from(left, () => [])
  const placed = new Uint8Array(size)
  const marks = new Uint8Array(size)
  const mark = (value: number): void => {
    marks[value] = at(marks, value) + 1
    if (marks[value] === 2) ready[at(segment, value)]?.push(value)
  }
  // A value is ready when it has two marks: no remaining enqueue precedes its enqueue, and no remaining dequeue precedes its dequeue.
  const insertions = createMarker(insertCall, insertReturn, placed, end, mark)
  const removals = createMarker(removeCall, removeReturn, placed, end, mark)
  const values = new Int32Array(size)
  let current = 0
  for (let count = 0; count < size; count++) {
    insertions()
    removals()
    while (left[current] === 0) current++
    const value = ready[current]?.pop()
    if (value === undefined) return { conflict: findInversion(table, segment, placed, current) }
    values[count] = value
    placed[value] = 1
    left[current] = at(left, current) - 1
  }
  return { values, segment }
}

/** Returns a function that marks, once each, the values whose interval begins no later than the earliest end among the unplaced values. */
function createMarker(begin: Int32Array, finish: Int32Array, placed: Uint8Array, end: number, mark: (value: number) => void): () => void {
  const byBegin = sortedIndexes(begin, end)
  const byFinish = sortedIndexes(finish, end)
  let begun = 0
  let first = 0
  return () => {
    while (first < byFinish.length && placed[at(byFinish, first)] === 1) first++
    if (first === byFinish.length) return
    const deadline = at(finish, at(byFinish, first))
    for (; begun < byBegin.length && at(begin, at(byBegin, begun)) <= deadline; begun++) mark(at(byBegin, begun))
  }
}

/**
 * Returns the operations of two values that block each other: the segment's first remaining enqueue and first remaining dequeue to return.
 */
function findInversion(table: ContainerTable, segment: Int32Array, placed: Uint8Array, current: number): Operation[] {
  let a = -1
  let b = -1
  for (let value = 0; value < placed.length; value++) {
    if (placed[value] === 1 || segment[value] !== current) continue
    if (a < 0 || at(table.insertReturn, value) < at(table.insertReturn, a)) a = value
    if (b < 0 || at(table.removeReturn, value) < at(table.removeReturn, b)) b = value
  }
  return operationsOnValues(table, [a, b])
}

/** Merges the enqueues and dequeues of each segment, giving each the earliest point that preserves the FIFO order. */
function linearization(table: ContainerTable, cuts: Cuts, { values, segment }: RemovalOrder): Operation[] {
  const { insert, remove, insertCall, removeCall, empties } = table
  const emptiesByCut = sortedIndexes(cuts.cutOfEmpty, cuts.positions.length)
  const order: Operation[] = []
  let empty = 0
  let first = 0
  for (let current = 0; current <= cuts.positions.length; current++) {
    let last = first
    while (last < values.length && segment[at(values, last)] === current) last++
    let inserted = first
    let insertion = -1
    let removal = -1
    for (let i = first; i < last; i++) {
      const value = at(values, i)
      // Before this value's dequeue, emit its own enqueue and every other enqueue whose point is no later.
      removal = Math.max(removal, at(removeCall, value))
      for (; inserted < last; inserted++) {
        insertion = Math.max(insertion, at(insertCall, at(values, inserted)))
        if (inserted > i && insertion > removal) break
        removal = inserted <= i ? Math.max(removal, insertion) : removal
        order.push(insert[at(values, inserted)] as Operation)
      }
      const removed = remove[value] as Operation | null
      if (removed !== null) order.push(removed)
    }
    for (; empty < emptiesByCut.length && at(cuts.cutOfEmpty, at(emptiesByCut, empty)) === current; empty++)
      order.push(empties.operations[at(emptiesByCut, empty)] as Operation)
    first = last
  }
  return order
}

function explain(lifetimes: readonly ValueLifetime[]): ContainerFailure {
  for (const early of lifetimes) {
    for (const late of lifetimes) {
      if (late.remove === null || early.insert.return > late.insert.call) continue
      if (early.remove !== null && early.remove.return < late.remove.return) continue
      const fate =
        early.remove === null
          ? `, but ${showValue(early.value)} had not been dequeued`
          : ` before the ${describeInvocation(early.remove)} began, which returned ${showValue(early.value)}`
      const sentence = `FIFO order violated: the ${describeOutcome(late.remove)}${fate}, although ${describeInvocation(early.insert)} had completed before ${describeInvocation(late.insert)} began`
      return { sentence }
    }
  }
  return { sentence: `FIFO order violated: no order of these operations is legal; the queue held ${describePresences(lifetimes)}` }
}
