/**
 * Checks a FIFO queue whose values repeat. Enqueues and dequeues take effect in the same order of values, so a beam search pairs them up in
 * that order, and never has to guess the contents of the queue. A value that is dequeued more often than enqueued proves a violation.
 */
import type { Budget } from '../../../core/budget.ts'
import { sortBy } from '../../../core/collections.ts'
import { Interner } from '../../../core/interner.ts'
import { isList, shortKey, showValue, type Value } from '../../../core/value.ts'
import type { DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { advanceNode, type BeamNode, Reserve, searchBeam } from './beam.ts'
import { describeInvocation, describeOutcome } from './wording.ts'

export const repeatingQueueProcedure: DecisionProcedure = { name: 'enqueues paired with dequeues', judge: checkQueue }

/** The index of the value that each operation enqueued or dequeued, or one of the two constants below. */
type Items = ReadonlyMap<Operation, number>
const noItem = -1
const unknownItem = -2

function checkQueue(operations: readonly Operation[], initial: Value, budget?: Budget): MonitorDecision {
  if (!isList(initial) || initial.length > 0) return { verdict: 'inapplicable', reason: 'the queue must start empty' }
  const values = new Interner(shortKey)
  const items = new Map<Operation, number>()
  for (const operation of operations) {
    const { f, input, output, completion } = operation
    if (f === 'enqueue' && completion !== 'fail' && input !== null) items.set(operation, values.id(input))
    else if (f === 'dequeue' && completion === 'info') items.set(operation, unknownItem)
    else if (f === 'dequeue' && completion === 'ok' && output !== undefined)
      items.set(operation, output === null ? noItem : values.id(output))
    else return { verdict: 'inapplicable', reason: `the ${describeInvocation(operation)} is not a plain enqueue or dequeue` }
  }
  const enqueues = operations.filter(({ f }) => f === 'enqueue')
  const dequeues = operations.filter(({ f, completion }) => f === 'dequeue' && completion === 'ok')
  const violation = findSurplusDequeue(enqueues, dequeues, items)
  if (violation) return violation
  const reserve = new Reserve(
    operations.filter(({ completion }) => completion === 'info'),
    (operation) => items.get(operation) as number,
  )
  const found = searchBeam(
    {
      state: Number.NEGATIVE_INFINITY,
      results: dequeues,
      updates: enqueues.filter(({ completion }) => completion === 'ok'),
      expand: (node) => pairNextItem(node, items, reserve),
      isSameState: (a, b) => a === b,
    },
    budget,
  )
  if (found === null) return { verdict: 'inapplicable', reason: 'no pairing of enqueues and dequeues was found' }
  return { verdict: 'holds', order: interleave([...found.moves, ...found.rest]) }
}

function findSurplusDequeue(enqueues: readonly Operation[], dequeues: readonly Operation[], items: Items): MonitorDecision | null {
  const balance = new Map<number | undefined, number>()
  let called = 0
  for (const failing of sortBy(dequeues, (dequeue) => dequeue.return)) {
    for (let enqueue = enqueues[called]; enqueue !== undefined && enqueue.call < failing.return; enqueue = enqueues[++called])
      balance.set(items.get(enqueue), (balance.get(items.get(enqueue)) ?? 0) + 1)
    const item = items.get(failing)
    if (item === noItem) continue
    const left = balance.get(item) ?? 0
    balance.set(item, left - 1)
    if (left > 0) continue
    const inserted = enqueues.slice(0, called).filter((enqueue) => items.get(enqueue) === item)
    const removed = dequeues.filter((dequeue) => items.get(dequeue) === item && dequeue.return <= failing.return)
    const sentence =
      inserted.length === 0
        ? `unexpected item: the ${describeOutcome(failing)}, which had never been inserted`
        : `duplicate removal: the ${describeOutcome(failing)}, so ${showValue(failing.output)} was dequeued ${removed.length} times, but only ${inserted.length} of its enqueues had begun`
    return { verdict: 'violated', core: sortBy([...inserted, ...removed], ({ id }) => id), failing, sentence }
  }
  return null
}

/**
 * Returns the nodes that follow from an empty dequeue, or else from the enqueue and the dequeue of one item. A node's state is the latest
 * call among its dequeues. The queue can be empty only if no remaining enqueue returns before that call.
 */
function pairNextItem(node: BeamNode<number>, items: Items, reserve: Reserve): BeamNode<number>[] {
  const { state, updates, results } = node
  const deadline = Math.min(updates.deadline, results.deadline)
  const empty = state < deadline && results.open.find((dequeue) => dequeue.output === null && dequeue.call < deadline)
  if (empty) return [advanceNode(node, empty, state)]
  const successors: BeamNode<number>[] = []
  const pair = (enqueue: Operation, dequeue: Operation, penalty: number, used: readonly number[]): void => {
    successors.push(advanceNode(advanceNode(node, enqueue, state, penalty, used), dequeue, Math.max(state, dequeue.call)))
  }
  /**
   * Maps each item to the earliest call time among the dequeues tried for it. A dequeue that returns later is worth trying only if it was
   * called earlier.
   */
  const tried = new Map<number, number>()
  for (const dequeue of results.open) {
    const item = items.get(dequeue) as number
    const call = Math.max(dequeue.call, state, deadline)
    if (item === noItem || call >= (tried.get(item) ?? Number.POSITIVE_INFINITY)) continue
    tried.set(item, call)
    const enqueue = updates.open.find((other) => other.call < deadline && items.get(other) === item)
    const taken = enqueue ? null : reserve.take(item, node.used, deadline)
    if (enqueue) pair(enqueue, dequeue, 0, node.used)
    else if (taken) pair(taken.operation, dequeue, 1, taken.used)
  }
  // Only the most urgent enqueue can block another operation, so no other item needs to be lost now.
  const [urgent] = updates.open
  const taken = urgent && urgent.return < results.deadline ? reserve.take(unknownItem, node.used, results.deadline) : null
  if (urgent && taken) pair(urgent, taken.operation, 1, taken.used)
  return successors
}

/** Orders the operations by their earliest points that preserve the order of the enqueues, of the dequeues, and within each pair. */
function interleave(moves: readonly Operation[]): Operation[] {
  let enqueued = Number.NEGATIVE_INFINITY
  let dequeued = Number.NEGATIVE_INFINITY
  const points = moves.map((operation) => {
    if (operation.f === 'enqueue') {
      enqueued = Math.max(enqueued, operation.call)
      return { operation, point: enqueued }
    }
    dequeued = Math.max(dequeued, enqueued, operation.call)
    if (operation.completion === 'ok' && operation.output === null) enqueued = dequeued
    return { operation, point: dequeued }
  })
  return points.sort((a, b) => a.point - b.point).map(({ operation }) => operation)
}
