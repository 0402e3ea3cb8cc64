/**
 * Checks a counter that only grows. The values of the reads then fix their order, and the additions between two reads must sum to their
 * difference. A beam search chooses those additions. A read that is smaller than an earlier one allows proves a violation.
 */

import { firstWhere } from '../../../core/bisect.ts'
import type { Budget } from '../../../core/budget.ts'
import { sortBy } from '../../../core/collections.ts'
import { joinWithAnd } from '../../../core/text/quantities.ts'
import type { Value } from '../../../core/value.ts'
import type { Addition, DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { advanceNode, type BeamNode, Reserve, searchBeam } from './beam.ts'
import { describeInvocation, describeOutcome } from './wording.ts'

/** Creates the procedure for a counter whose `effect` reads and adds to the number `total`. */
export function counterProcedure(effect: Addition['effect']): DecisionProcedure {
  return {
    name: 'additions between increasing reads',
    judge: (operations, initial, budget) => checkCounter(operations, initial, effect, budget),
  }
}

type Amounts = ReadonlyMap<Operation, number>

function checkCounter(operations: readonly Operation[], initial: Value, effect: Addition['effect'], budget?: Budget): MonitorDecision {
  const reads: Operation[] = []
  const updates: Operation[] = []
  const crashed: Operation[] = []
  const amounts = new Map<Operation, number>()
  let magnitude = typeof initial === 'number' ? Math.abs(initial) : Number.NaN
  for (const operation of operations) {
    if (operation.completion === 'info' && operation.f === 'read') continue
    const found = operation.completion === 'fail' ? null : effect(operation)
    const amount = found?.adds?.total ?? -1
    if (found?.reads) reads.push(operation)
    else if (amount < 0) return { verdict: 'inapplicable', reason: `the ${describeInvocation(operation)} is not a plain increase or read` }
    else {
      const list = operation.completion === 'info' ? crashed : updates
      list.push(operation)
      amounts.set(operation, amount)
      magnitude += amount
    }
  }
  if (!Number.isSafeInteger(magnitude)) return { verdict: 'inapplicable', reason: 'the sums may not be exact' }
  const violation = findStaleRead(reads, updates, amounts)
  if (violation) return violation
  const order = findOrder(initial as number, reads, updates, crashed, amounts, budget)
  return order ? { verdict: 'holds', order } : { verdict: 'inapplicable', reason: 'no additions were found that explain the reads' }
}

/** Compares each read with the greatest one that precedes it, plus the additions that lie wholly between the two. */
function findStaleRead(reads: readonly Operation[], updates: readonly Operation[], amounts: Amounts): MonitorDecision | null {
  const byReturn = sortBy(reads, (read) => read.return)
  let greatest: Operation | undefined
  let returned = 0
  for (const failing of reads) {
    for (let read = byReturn[returned]; read !== undefined && read.return < failing.call; read = byReturn[++returned])
      if (greatest === undefined || (read.output as number) >= (greatest.output as number)) greatest = read
    if (greatest === undefined) continue
    const since = greatest.return
    const between: Operation[] = []
    let least = greatest.output as number
    let next = firstWhere(0, updates.length, (i) => (updates[i] as Operation).call > since)
    for (let update = updates[next]; update !== undefined && update.call < failing.call; update = updates[++next]) {
      if (least > (failing.output as number)) break
      if (update.return > failing.call || amounts.get(update) === 0) continue
      between.push(update)
      least += amounts.get(update) as number
    }
    if (least <= (failing.output as number)) continue
    const added = between.length === 0 ? '' : `, then ${joinWithAnd(between.map(describeInvocation))} completed`
    const sentence = `stale read: the ${describeOutcome(failing)}, but before it began the ${describeOutcome(greatest)}${added}, and no operation decreases the counter`
    return { verdict: 'violated', core: [greatest, ...between, failing], failing, sentence }
  }
  return null
}

/** The maximum number of distinct amounts of indeterminate additions that are tried in one move, besides the exact difference. */
const maxCrashedAmounts = 16

function findOrder(
  initial: number,
  reads: readonly Operation[],
  updates: readonly Operation[],
  crashed: readonly Operation[],
  amounts: Amounts,
  budget: Budget | undefined,
): Operation[] | null {
  const amountOf = (operation: Operation): number => amounts.get(operation) as number
  const reserve = new Reserve(crashed, amountOf)
  const crashedAmounts = [...new Set(crashed.map(amountOf))].filter((amount) => amount > 0).sort((a, b) => b - a)
  const expand = (node: BeamNode<number>): BeamNode<number>[] => {
    const total = node.state
    const deadline = Math.min(node.updates.deadline, node.results.deadline)
    let gap = Number.POSITIVE_INFINITY
    for (const read of node.results.open) {
      if (read.output === total && read.call < deadline) return [advanceNode(node, read, total)]
      gap = Math.min(gap, (read.output as number) - total)
    }
    const successors: BeamNode<number>[] = []
    const tried: number[] = []
    for (const update of node.updates.open) {
      const amount = amountOf(update)
      if (amount > gap || update.call > deadline || tried.includes(amount)) continue
      tried.push(amount)
      successors.push(advanceNode(node, update, total + amount))
    }
    let choices = 0
    const first = firstWhere(0, crashedAmounts.length, (i) => (crashedAmounts[i] as number) <= gap)
    for (let i = first; i < crashedAmounts.length && choices <= maxCrashedAmounts; i++) {
      const amount = crashedAmounts[i] as number
      const taken = tried.includes(amount) ? null : reserve.take(amount, node.used, deadline)
      if (taken === null) continue
      choices++
      successors.push(advanceNode(node, taken.operation, total + amount, 1, taken.used))
    }
    return successors
  }
  const found = searchBeam({ state: initial, results: reads, updates, expand, isSameState: (a, b) => a === b }, budget)
  return found && [...found.moves, ...found.rest]
}
