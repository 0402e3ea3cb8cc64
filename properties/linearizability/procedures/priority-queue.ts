/**
 * Checks the linearizability of a priority queue with distinct numbers in O(n log n).
 *
 * A value is certainly present from the first return to the last call among its operations. An operation that returns a value needs a
 * linearization point at which no higher-priority value is present. The sweep processes values from the highest priority down and gives
 * each operation the nearest such point. Invariant: the free positions are exactly those at which no processed value has to be present. The
 * history is therefore linearizable iff every operation finds a free position in its interval.
 *
 * The patterns are those of Bouajjani, Enea and Wang (CONCUR 2017); the sweep follows Lee and Mathur (OOPSLA 2025).
 */
import { equal, showValue, type Value } from '../../../core/value.ts'
import type { DecisionProcedure, Operation } from '../../spec.ts'
import { type ContainerFailure, containerProcedure, describePresences, type Solution, type ValueLifetime } from './container.ts'
import { type ContainerTable, operationsOnValues } from './container-table.ts'
import { findMinimalCover } from './cover.ts'
import { at, FreePositions, indexGroups, sortedIndexes } from './positions.ts'
import { describeOutcome } from './wording.ts'

export type Extreme = 'max' | 'min'

/** Creates a procedure for `insert`, `poll` and `peek`. The last two return the greatest (or least) value, or null if the queue is empty. */
export function priorityQueueProcedure(extreme: Extreme = 'max'): DecisionProcedure {
  const higher = extreme === 'max' ? (a: number | bigint, b: number | bigint) => a > b : (a: number | bigint, b: number | bigint) => a < b
  const sorted = (values: readonly Value[]): Value[] => [...values].sort((a, b) => (higher(a as number, b as number) ? -1 : 1))
  return containerProcedure({
    noun: 'priority queue',
    name: `priority queue (${extreme}) by sweeping from the ${extreme === 'max' ? 'greatest' : 'least'} value (Lee & Mathur 2025)`,
    roles: { insert: 'insert', poll: 'remove', peek: 'observe' },
    refuses: (values) => {
      const other = values.find((value) => typeof value !== 'number' && typeof value !== 'bigint')
      return other === undefined ? null : `${showValue(other)} is not a number`
    },
    step: (state, operation) => {
      if (operation.f === 'insert') return [sorted([...state, operation.input])]
      const [first = null, ...rest] = state
      if (operation.output !== undefined && !equal(operation.output, first)) return []
      return [operation.f === 'poll' ? rest : state]
    },
    solve: (table) => solve(table, sortByPriority(table.values as readonly (number | bigint)[], higher)),
    explain: (lifetimes) => explain(lifetimes, extreme, higher),
  })
}

/** Returns the value indexes from highest to lowest priority. */
function sortByPriority(values: readonly (number | bigint)[], higher: (a: number | bigint, b: number | bigint) => boolean): Int32Array {
  const indices = Int32Array.from(values.keys())
  if (!values.every((value) => typeof value === 'number'))
    return indices.sort((a, b) => (higher(values[a] as bigint, values[b] as bigint) ? -1 : 1))
  // Sorting plain numbers without a comparison function is several times faster.
  const sorted = Float64Array.from(values as readonly number[]).sort()
  const ranks = new Map<number, number>()
  for (let i = 0; i < sorted.length; i++) ranks.set(at(sorted, i), i)
  const last = sorted.length - 1
  const descending = higher(1, 0)
  for (const [index, value] of values.entries()) {
    const sortedRank = ranks.get(value as number) as number
    indices[descending ? last - sortedRank : sortedRank] = index
  }
  return indices
}

/** The linearization points that the sweep chose. */
interface LinearizationPoints {
  /** The point of each value's insertion. `until` is that of its removal, or `end` if it is never removed. */
  readonly from: Int32Array
  readonly until: Int32Array
  readonly ofObserver: Int32Array
  readonly ofEmpty: Int32Array
}

function solve(table: ContainerTable, highestFirst: Int32Array): Solution {
  const { end, insertReturn, removeCall, removeReturn, observers, observed, empties } = table
  const size = insertReturn.length
  const free = new FreePositions(end + 1)
  const from = new Int32Array(size)
  const until = new Int32Array(size)
  const ofObserver = new Int32Array(observed.length)
  const ofEmpty = new Int32Array(empties.operations.length)
  const observersOf = indexGroups(observed, size)
  for (let rank = 0; rank < size; rank++) {
    const value = at(highestFirst, rank)
    const valueObservers = observersOf(value)
    let low = at(insertReturn, value)
    let high = free.atOrAfter(at(removeCall, value))
    if (high > at(removeReturn, value)) return { conflict: conflictWithHigher(table, highestFirst, rank, removeCall, removeReturn, value) }
    for (const i of valueObservers) {
      const first = free.atOrAfter(at(observers.call, i))
      if (first > at(observers.return, i))
        return { conflict: conflictWithHigher(table, highestFirst, rank, observers.call, observers.return, i) }
      high = Math.max(high, first)
      low = Math.min(low, free.atOrBefore(at(observers.return, i)))
    }
    // If the value need not be present over an interval, all its operations share one point.
    from[value] = Math.min(low, high)
    until[value] = high
    for (const i of valueObservers) ofObserver[i] = low >= high ? high : free.atOrAfter(Math.max(at(observers.call, i), low))
    if (low < high) free.takeBetween(low, high)
  }
  for (let i = 0; i < ofEmpty.length; i++) {
    ofEmpty[i] = free.atOrAfter(at(empties.call, i))
    if (at(ofEmpty, i) > at(empties.return, i))
      return { conflict: conflictWithHigher(table, highestFirst, size, empties.call, empties.return, i) }
  }
  return { order: linearization(table, highestFirst, { from, until, ofObserver, ofEmpty }) }
}

/** Returns the conflict for an operation that returned the value of `rank` (or nothing) while higher values were present throughout. */
function conflictWithHigher(
  table: ContainerTable,
  highestFirst: Int32Array,
  rank: number,
  call: Int32Array,
  ret: Int32Array,
  i: number,
): Operation[] {
  const { end, insertReturn, removeCall } = table
  const isHigher = new Uint8Array(insertReturn.length)
  for (let higher = 0; higher < rank; higher++) isHigher[at(highestFirst, higher)] = 1
  const chain = findMinimalCover([at(call, i), at(ret, i)], { low: insertReturn, high: removeCall, end }, (value) => isHigher[value] === 1)
  const values = rank < isHigher.length ? [at(highestFirst, rank), ...chain] : chain
  const found = operationsOnValues(table, values)
  return rank < isHigher.length ? found : [table.empties.operations[i] as Operation, ...found]
}

/**
 * Orders the operations by their points. Within one position: first the values that end there or exist only there, highest first; then the
 * operations that find the queue empty; then the values that begin there, lowest first.
 */
function linearization(
  table: ContainerTable,
  highestFirst: Int32Array,
  { from, until, ofObserver, ofEmpty }: LinearizationPoints,
): Operation[] {
  const { end, insert, remove, observers, observed, empties } = table
  const all: Operation[] = []
  const keys: number[] = []
  const put = (operation: Operation | null, position: number, phase: number): void => {
    if (operation === null) return
    all.push(operation)
    keys.push(3 * position + phase)
  }
  const observersOf = indexGroups(observed, from.length)
  const begins = (value: number, position: number): boolean => at(from, value) === position && at(until, value) > position
  for (let rank = 0; rank < from.length; rank++) {
    const value = at(highestFirst, rank)
    if (!begins(value, at(from, value))) put(insert[value] as Operation, at(from, value), 0)
    for (const i of observersOf(value))
      if (!begins(value, at(ofObserver, i))) put(observers.operations[i] as Operation, at(ofObserver, i), 0)
    put(remove[value] as Operation | null, at(until, value), 0)
  }
  for (const [i, operation] of empties.operations.entries()) put(operation, at(ofEmpty, i), 1)
  for (let rank = from.length - 1; rank >= 0; rank--) {
    const value = at(highestFirst, rank)
    if (begins(value, at(from, value))) put(insert[value] as Operation, at(from, value), 2)
    for (const i of observersOf(value))
      if (begins(value, at(ofObserver, i))) put(observers.operations[i] as Operation, at(ofObserver, i), 2)
  }
  return Array.from(sortedIndexes(keys, 3 * end + 2), (i) => all[i] as Operation)
}

function explain(
  lifetimes: readonly ValueLifetime[],
  extreme: Extreme,
  higher: (a: number | bigint, b: number | bigint) => boolean,
): ContainerFailure {
  const number = (lifetime: ValueLifetime): number => lifetime.value as number
  const [lowest, ...others] = [...lifetimes].sort((a, b) => (higher(number(a), number(b)) ? 1 : -1))
  const failing = [lowest?.remove ?? null, ...(lowest?.observers ?? [])].find((operation) => operation !== null)
  const more = extreme === 'max' ? 'greater' : 'smaller'
  if (failing === undefined)
    return { sentence: `no order of these operations returns the ${extreme === 'max' ? 'greatest' : 'least'} value first` }
  return {
    failing,
    sentence: `priority order violated: the ${describeOutcome(failing)}, but the queue held a ${more} value throughout that call: ${describePresences(others)}`,
  }
}
