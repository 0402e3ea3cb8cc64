/**
 * Extends the queue procedure to indeterminate dequeues, which may have removed the items that no dequeue returned.
 *
 * Such a lost item is certainly present from the return of its enqueue until the call of the dequeue that removes it, and it causes a
 * violation only by being present. Matching the lost items in order of those returns with the indeterminate dequeues in call order
 * minimizes, at every position, the age of the oldest item present. So if any matching is linearizable, this one is.
 */

import { sortBy } from '../../../core/collections.ts'
import { joinWithAnd } from '../../../core/text/quantities.ts'
import { shortKey, showValue, type Value } from '../../../core/value.ts'
import type { DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { queueProcedure } from './queue.ts'
import { describeOutcome, lastToReturn } from './wording.ts'

/** The procedure for queues of distinct values, with or without indeterminate dequeues. */
export const queueWithTimeoutsProcedure: DecisionProcedure = { name: queueProcedure.name, judge: checkQueue }

function checkQueue(operations: readonly Operation[], initial: Value): MonitorDecision {
  const crashed = operations.filter(({ f, completion }) => f === 'dequeue' && completion === 'info')
  const lost = crashed.length === 0 ? [] : findLostItems(operations)
  // A null item cannot be told from an empty queue.
  if (lost.length === 0 || lost.some(({ input }) => input === null)) return queueProcedure.judge(operations, initial)
  const matched = new Map<Operation, Operation>()
  const originals = new Map<Operation, Operation>()
  for (const [i, dequeue] of crashed.slice(0, lost.length).entries()) {
    const completed: Operation = { ...dequeue, completion: 'ok', output: (lost[i] as Operation).input }
    matched.set(dequeue, completed)
    originals.set(completed, dequeue)
  }
  const unmatched = new Set(crashed.slice(lost.length))
  const decision = queueProcedure.judge(
    operations.filter((operation) => !unmatched.has(operation)).map((operation) => matched.get(operation) ?? operation),
    initial,
  )
  if (decision.verdict === 'inapplicable') return decision
  if (decision.verdict === 'holds') return { ...decision, order: decision.order.map((operation) => originals.get(operation) ?? operation) }
  const inCore = new Set(decision.core)
  const count = 1 + lost.findLastIndex((enqueue, i) => inCore.has(enqueue) || inCore.has(matched.get(crashed[i] as Operation) as Operation))
  if (count === 0) return decision
  // A violation that does not depend on the lost items has a smaller core.
  const direct = queueProcedure.judge(operations, initial)
  if (direct.verdict === 'violated') return direct
  const known = decision.core.filter((operation) => !originals.has(operation))
  const failing = lastToReturn(known.filter(({ f }) => f === 'dequeue'))
  const core = sortBy([...new Set([...known, ...lost.slice(0, count), ...crashed.slice(0, count)])], ({ id }) => id)
  const items = count <= 5 ? joinWithAnd(lost.slice(0, count).map(({ input }) => showValue(input))) : `${count} earlier items`
  const sentence = `lost item: the ${describeOutcome(failing)}, but no dequeue returned ${items}, and too few dequeues with unknown results began in time to have removed ${count === 1 ? 'it' : 'them'}`
  return { verdict: 'violated', core, failing, sentence }
}

/** Returns the completed enqueues whose values no dequeue returned, in return order. */
function findLostItems(operations: readonly Operation[]): Operation[] {
  const returned = new Set<unknown>()
  for (const { f, output } of operations) if (f === 'dequeue' && output !== undefined && output !== null) returned.add(shortKey(output))
  const lost = operations.filter(({ f, completion, input }) => f === 'enqueue' && completion === 'ok' && !returned.has(shortKey(input)))
  return sortBy(lost, (enqueue) => enqueue.return)
}
