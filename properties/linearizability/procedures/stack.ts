/**
 * Checks the linearizability of a stack with distinct values in O(n log n), following Lee and Mathur (OOPSLA 2025).
 *
 * A value is certainly on the stack during its critical interval, from the first return to the last call among its operations (Abdulla et
 * al., LiMo, PLDI 2025). In any linearization, a bottom value is pushed and popped at positions that no critical interval covers, and is
 * observed on top at positions that only its own covers. Conversely, a value with such positions can be placed at the bottom and peeled off
 * without affecting the linearizability of the rest. If values remain but none can be peeled, they form a violation. An operation that
 * finds the stack empty needs a position that is uncovered before any peeling.
 *
 * Each position becomes free once and each operation is assigned a position once. One segment tree counts the intervals that cover each
 * position, and another finds the operations that contain a newly free position.
 */

import { joinWithAnd } from '../../../core/text/quantities.ts'
import { equal, showValue } from '../../../core/value.ts'
import { nameActor } from '../../operation-text.ts'
import type { DecisionProcedure, Operation } from '../../spec.ts'
import { type ContainerFailure, containerProcedure, describePresences, type Solution, type ValueLifetime } from './container.ts'
import { type ContainerTable, operationsOnValues } from './container-table.ts'
import type { ProcedureTransition } from './core.ts'
import { findMinimalCover } from './cover.ts'
import { PositionCounts, StabbingTree } from './interval-trees.ts'
import { at, FreePositions } from './positions.ts'
import { findBlockedValues } from './stack-conflict.ts'
import { linearizeStack, type StackPeeling } from './stack-order.ts'
import { describeInvocation, describeOutcome } from './wording.ts'

/** The procedure for `push`, `pop` and `peek`. The last two return null if the stack is empty. */
export const stackProcedure: DecisionProcedure = containerProcedure({
  noun: 'stack',
  name: 'stack by decrease and conquer (Lee & Mathur 2025)',
  roles: { push: 'insert', pop: 'remove', peek: 'observe' },
  step: (state, operation) => stackStep(state, operation),
  solve,
  explain,
})

const stackStep: ProcedureTransition = (state, operation) => {
  if (operation.f === 'push') return [[...state, operation.input]]
  if (operation.output !== undefined && !equal(operation.output, state.at(-1) ?? null)) return []
  return [operation.f === 'pop' ? state.slice(0, -1) : state]
}

function solve(table: ContainerTable): Solution {
  const emptyAt = findEmptyPositions(table)
  if (!('length' in emptyAt)) return emptyAt
  const peeling = peel(table)
  const taken = new Uint8Array(table.values.length)
  for (const value of peeling.values) taken[value] = 1
  const stuck = Int32Array.from(table.values.keys()).filter((value) => isCritical(table, value) && taken[value] === 0)
  if (stuck.length > 0) return { conflict: operationsOnValues(table, findBlockedValues(table, stuck)) }
  return { order: linearizeStack(table, peeling, emptyAt) }
}

function isCritical({ insertReturn, removeCall }: ContainerTable, value: number): boolean {
  return at(insertReturn, value) < at(removeCall, value)
}

function findEmptyPositions(table: ContainerTable): Int32Array | { conflict: Operation[] } {
  const { end, insertReturn: low, removeCall: high, empties } = table
  const free = new FreePositions(end + 1)
  for (let value = 0; value < low.length; value++) free.takeBetween(at(low, value), at(high, value))
  const emptyAt = empties.call.map((call) => free.atOrAfter(call))
  const none = emptyAt.findIndex((position, i) => position > at(empties.return, i))
  if (none < 0) return emptyAt
  const chain = findMinimalCover([at(empties.call, none), at(empties.return, none)], { low, high, end })
  return { conflict: [empties.operations[none] as Operation, ...operationsOnValues(table, chain)] }
}

/** Peels off bottom values until no remaining value can be at the bottom. */
function peel(table: ContainerTable): StackPeeling {
  const { end, insertReturn, removeCall, observed } = table
  const size = insertReturn.length
  const seenAt = new Int32Array(observed.length)
  const values: number[] = []
  const freedBefore: number[] = []
  const freed: number[] = []
  const ready: number[] = []
  // Count the operations that still need a position. A value without a critical interval is pushed and popped at one point, and needs none.
  const missing = Int32Array.from({ length: size }, (_, value) => (isCritical(table, value) ? 2 : 0))
  for (const value of observed) if (isCritical(table, value)) missing[value] = at(missing, value) + 1
  const counts = new PositionCounts(insertReturn, removeCall, end + 1, observed.length > 0)
  const { around, onTop } = indexOperations(table)
  const assignPosition = (operation: number, position: number): void => {
    const value = operation < 2 * size ? operation % size : at(observed, operation - 2 * size)
    if (operation >= 2 * size) {
      if (at(seenAt, operation - 2 * size) > 0) return
      seenAt[operation - 2 * size] = position + 1
    }
    missing[value] = at(missing, value) - 1
    if (missing[value] === 0) ready.push(value)
  }
  for (;;) {
    const next = counts.next()
    if (next !== null && next.owner >= 0) {
      for (let i = onTop.take(next.owner, next.position); i >= 0; i = onTop.take(next.owner, next.position))
        assignPosition(2 * size + i, next.position)
    } else if (next !== null) {
      freed.push(next.position)
      for (let i = around.take(0, next.position); i >= 0; i = around.take(0, next.position)) assignPosition(i, next.position)
    } else {
      // Peel one value at a time, so that the positions that it frees are available to the next.
      const value = ready[values.length]
      if (value === undefined) break
      values.push(value)
      freedBefore.push(freed.length)
      counts.removeInterval(value)
    }
  }
  return { values, freedBefore, freed, seenAt: seenAt.map((position) => position - 1) }
}

/** Indexes the operations on values with a critical interval: all of them in `around`, and the observers by value in `onTop`. */
function indexOperations(table: ContainerTable): { around: StabbingTree; onTop: StabbingTree } {
  const { end, insertCall, insertReturn, removeCall, removeReturn, observers, observed } = table
  const size = insertCall.length
  const total = 2 * size + observed.length
  const group = new Int32Array(total)
  const begin = new Int32Array(total)
  const finish = new Int32Array(total)
  begin.set(insertCall)
  finish.set(insertReturn)
  begin.set(removeCall, size)
  finish.set(removeReturn, size)
  begin.set(observers.call, 2 * size)
  finish.set(observers.return, 2 * size)
  for (let i = 0; i < total; i++) if (!isCritical(table, i < 2 * size ? i % size : at(observed, i - 2 * size))) group[i] = -1
  const watched = {
    group: observed.map((value) => (isCritical(table, value) ? value : -1)),
    begin: observers.call,
    finish: observers.return,
  }
  return { around: new StabbingTree({ group, begin, finish }, 1, end), onTop: new StabbingTree(watched, size, end) }
}

function explain(lifetimes: readonly ValueLifetime[]): ContainerFailure {
  for (const below of lifetimes) {
    for (const above of lifetimes) {
      const found = [below.remove, ...below.observers].find(
        (o) => o !== null && o.call > above.insert.return && o.return < removalCallOf(above),
      )
      if (found === undefined || found === null || below.insert.return > above.insert.call) continue
      const fate = above.remove === null ? 'had not been popped' : `was popped only afterwards, by ${nameActor(above.remove)}`
      const sentence = `LIFO order violated: the ${describeOutcome(found)}, but ${showValue(above.value)} was above it: ${describeInvocation(above.insert)} began after ${describeInvocation(below.insert)} had completed, and completed before that ${found.f} began; ${showValue(above.value)} ${fate}`
      return { failing: found, sentence }
    }
  }
  const seen = lifetimes.flatMap(({ observers }) => observers.map((observer) => `the ${describeOutcome(observer)}`))
  const also = seen.length > 0 ? `, and ${joinWithAnd(seen)}` : ''
  return { sentence: `LIFO order violated: no order of these operations is legal; the stack held ${describePresences(lifetimes)}${also}` }
}

function removalCallOf({ remove }: ValueLifetime): number {
  return remove?.call ?? Number.POSITIVE_INFINITY
}
