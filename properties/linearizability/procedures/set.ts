/**
 * Checks the linearizability of a set whose operations record their results, in O(n log n). Values may be inserted repeatedly.
 *
 * Each element is an independent object (Herlihy and Wing's locality; P-compositionality in Horn and Kroening, FORTE 2015) whose state is
 * one bit. Successful inserts and removes flip the bit alternately, and all other operations observe it. The only choice is which operation
 * makes the next flip, and when.
 *
 * The sweep is greedy: it flips only when a returning operation requires it, and uses the pending operation that returns first. An exchange
 * argument (ours) shows that this loses no linearization. Delaying a flip leaves more operations able to make it, and of two pending
 * operations, the one that returns first may as well go first. An indeterminate operation never returns, so it is used last, if at all.
 */

import { Heap } from '../../../core/heap.ts'
import { Interner } from '../../../core/interner.ts'
import { joinWithAnd } from '../../../core/text/quantities.ts'
import { equal, isList, shortKey, showValue, type Value } from '../../../core/value.ts'
import type { DecisionProcedure, MonitorDecision, Operation } from '../../spec.ts'
import { asIndeterminate, minimalSubset, type ProcedureTransition, reduceCore, withHelpers } from './core.ts'
import { at, compressPositions } from './positions.ts'
import { withObservers } from './unknown-observers.ts'
import { describeInvocation, describeOutcome, lastToReturn } from './wording.ts'

/** The procedure for `insert`, `remove` and `contains`, which return whether they inserted, removed or found the element. */
export const setProcedure: DecisionProcedure = { name: 'set by element, changes made as late as possible', judge: checkSet }

/** An operation's effect on its element: it sets the bit to `bit` if `changes` is true, and otherwise observes that value. */
interface ElementAction {
  readonly operation: Operation
  readonly element: number
  readonly bit: 0 | 1
  readonly changes: boolean
}

type SweepResult = { readonly order: readonly Operation[] } | { readonly failing: ElementAction }

function checkSet(operations: readonly Operation[], initial: Value): MonitorDecision {
  if (!isList(initial) || initial.length > 0)
    return { verdict: 'inapplicable', reason: `the set must start empty, but starts with ${showValue(initial)}` }
  const actions = actionsOf(operations)
  if (typeof actions === 'string') return { verdict: 'inapplicable', reason: actions }
  const swept = sweep(actions, 0)
  if ('order' in swept) {
    const unseen = operations.filter(({ f, completion, output }) => f === 'contains' && completion === 'ok' && output === undefined)
    return { verdict: 'holds', order: withObservers(swept.order, unseen) }
  }
  return buildViolation(actions, swept.failing)
}

function actionsOf(operations: readonly Operation[]): ElementAction[] | string {
  const elements = new Interner(shortKey)
  const actions: ElementAction[] = []
  for (const operation of operations) {
    const { f, output, completion } = operation
    if (f !== 'insert' && f !== 'remove' && f !== 'contains') return `${f} is not one of insert, remove, contains`
    if (completion === 'fail') return `the ${describeInvocation(operation)} was observed to fail`
    const isPending = completion === 'info'
    if (f === 'contains' && (isPending || output === undefined)) continue
    if (!isPending && typeof output !== 'boolean')
      return `the ${describeInvocation(operation)} returned ${showValue(output)}, which is neither true nor false`
    const changes = f !== 'contains' && (isPending || output === true)
    // An insert that returns false observes 1, and a remove that returns false observes 0.
    const bit = f === 'contains' ? output === true : f === 'insert'
    actions.push({ operation, element: elements.id(operation.input), bit: bit ? 1 : 0, changes })
  }
  return actions
}

/** Sweeps over the events of all elements at once. Returns a linearization, or the first action whose return cannot be satisfied. */
function sweep(actions: readonly ElementAction[], start: 0 | 1): SweepResult {
  const { end, finish, actionAt } = timeline(actions)
  const elements = actions.reduce((most, { element }) => Math.max(most, element + 1), 0)
  const bits = new Uint8Array(elements).fill(start)
  const done = new Uint8Array(actions.length)
  const order: Operation[] = []
  /** The pending actions that set an element's bit to a given value, earliest return first. The index is `2 * element + bit`. */
  const changers = Array.from({ length: 2 * elements }, () => new Heap(finish))
  const observers: number[][] = Array.from({ length: 2 * elements }, () => [])
  const linearize = (index: number): void => {
    done[index] = 1
    order.push((actions[index] as ElementAction).operation)
  }
  const change = (element: number): boolean => {
    const bit = 1 - at(bits, element)
    const slot = 2 * element + bit
    const index = changers[slot]?.pop() ?? -1
    if (index < 0) return false
    linearize(index)
    bits[element] = bit
    for (const observer of observers[slot] ?? []) linearize(observer)
    observers[slot] = []
    return true
  }
  for (let position = 0; position < end; position++) {
    const index = at(actionAt, position) >> 1
    const { element, bit, changes } = actions[index] as ElementAction
    if ((at(actionAt, position) & 1) === 0) {
      if (changes) changers[2 * element + bit]?.push(index)
      else if (at(bits, element) === bit) linearize(index)
      else observers[2 * element + bit]?.push(index)
    } else if (done[index] === 0) {
      if (changes && at(bits, element) === bit && !change(element)) return { failing: actions[index] as ElementAction }
      if (!change(element)) return { failing: actions[index] as ElementAction }
    }
  }
  return { order }
}

/** Ranks the events. `actionAt` holds `2 * i` at the call of action i, and `2 * i + 1` at its return. */
function timeline(actions: readonly ElementAction[]): { end: number; finish: Float64Array; actionAt: Int32Array } {
  const call = Float64Array.from(actions, ({ operation }, i) => (operation.call < 0 ? i - actions.length : operation.call))
  const finish = Float64Array.from(actions, ({ operation }) =>
    operation.completion === 'info' ? Number.POSITIVE_INFINITY : operation.return,
  )
  const end = compressPositions(call, finish)
  const actionAt = new Int32Array(end)
  for (let i = 0; i < actions.length; i++) {
    actionAt[at(call, i)] = 2 * i
    if (at(finish, i) < end) actionAt[at(finish, i)] = 2 * i + 1
  }
  return { end, finish, actionAt }
}

/**
 * Builds a violation with a small core. It finds a short suffix of the element's history that is violated from either start state, and then
 * the fewest operations in it that are violated when all others are relaxed.
 */
function buildViolation(actions: readonly ElementAction[], failing: ElementAction): MonitorDecision {
  const elementActions = actions.filter(
    ({ element, operation }) => element === failing.element && operation.call < failing.operation.return,
  )
  for (const window of [lastWindow(elementActions), { since: 0, inside: elementActions, open: [] }]) {
    const { needed, rest } = minimizeWindow(window)
    const core = withHelpers(needed, rest, step)
    if (core !== null) return { verdict: 'violated', core, failing: lastToReturn(needed), sentence: explain(needed, core) }
  }
  const { needed, rest } = minimizeWindow(lastWindow(elementActions))
  const core = reduceCore([...needed, ...rest], step)
  const sentence = `no order of the operations on ${showValue(failing.operation.input)} explains that the ${joinWithAnd(core.map((operation) => describeOutcome(operation)))}`
  return { verdict: 'violated', core, failing: lastToReturn(core), sentence }
}

/** Splits a window into a minimal set of operations that is violated when all others are relaxed, and those others. */
function minimizeWindow({ since, inside, open }: Window): { needed: Operation[]; rest: Operation[] } {
  const starts: readonly (0 | 1)[] = since === 0 ? [0] : [0, 1]
  const needed = minimalSubset(inside, (subset) => {
    const chosen = new Set(subset)
    return isViolatedFrom(starts, inside, open, (action) => chosen.has(action))
  })
  const rest = [...inside, ...open].filter((action) => !needed.includes(action))
  return { needed: needed.map(({ operation }) => operation), rest: rest.map(({ operation }) => operation) }
}

/** A suffix of the actions on one element. */
interface Window {
  /** The index of the suffix's first action. */
  readonly since: number
  readonly inside: readonly ElementAction[]
  /** The actions called before the suffix that are still pending at its start. */
  readonly open: readonly ElementAction[]
}

function lastWindow(elementActions: readonly ElementAction[]): Window {
  const windowSince = (since: number): Window => {
    const from = elementActions[since]?.operation.call ?? 0
    return {
      since,
      inside: elementActions.slice(since),
      open: elementActions.slice(0, since).filter(({ operation }) => operation.return > from),
    }
  }
  let low = 0
  let high = elementActions.length
  // Invariant: the suffix from `low` is violated or is the whole history, and the suffix from `high` is not violated.
  while (high - low > 1) {
    const middle = (low + high) >>> 1
    const { inside, open } = windowSince(middle)
    if (isViolatedFrom([0, 1], inside, open, () => true)) low = middle
    else high = middle
  }
  // Extend the suffix back to an insert, so that the element can be present, or else to the start of the history.
  return windowSince(
    Math.max(
      0,
      elementActions.findLastIndex(({ bit, changes }, i) => i <= low && changes && bit === 1),
    ),
  )
}

/** Whether the actions are violated from every start state when the `open` actions and those not chosen are relaxed. */
function isViolatedFrom(
  starts: readonly (0 | 1)[],
  inside: readonly ElementAction[],
  open: readonly ElementAction[],
  isChosen: (action: ElementAction) => boolean,
): boolean {
  const relaxed = [...open, ...inside.filter((action) => !isChosen(action))].flatMap((action) => {
    if (action.operation.f === 'contains') return []
    return [{ ...action, operation: asIndeterminate(action.operation), changes: true }]
  })
  const all = [...relaxed, ...inside.filter(isChosen)].map((action) => ({ ...action, element: 0 }))
  return starts.every((start) => 'failing' in sweep(all, start))
}

/** The set's specification. The state lists the elements that are present. */
const step: ProcedureTransition = (state, { f, input, output }) => {
  const isIn = state.some((element) => equal(element, input))
  if (f === 'contains') return output === isIn || output === undefined ? [state] : []
  const succeeds = isIn === (f === 'remove')
  if (output !== undefined && output !== succeeds) return []
  return [!succeeds ? state : f === 'insert' ? [...state, input] : state.filter((element) => !equal(element, input))]
}

function explain(needed: readonly Operation[], core: readonly Operation[]): string {
  const last = lastToReturn(needed)
  const element = showValue(last.input)
  const others = needed.filter((operation) => operation !== last).map((operation) => `the ${describeOutcome(operation)}`)
  const helpers = core.filter((operation) => !needed.includes(operation) && operation.call < last.return)
  if (others.length === 0) return `the ${describeOutcome(last)}, but no operation that could have inserted ${element} had begun`
  const even = helpers.length === 0 ? '' : `, regardless of when the ${joinWithAnd(helpers.map(describeInvocation))} took effect`
  return `the ${describeOutcome(last)}, but ${joinWithAnd(others)}, and no other operation can have inserted or removed ${element} in between${even}`
}
