/**
 * A beam search for a linearization of puts, appends and reads whose values repeat. It applies an update only if that leads towards a read
 * that can come next, or if the update is about to return. In the second case the update is hidden: it takes effect just before a put.
 */
import type { Budget } from '../../../core/budget.ts'
import type { Operation } from '../../spec.ts'
import type { TextHistory, TextValue } from './appends-table.ts'
import { advanceNode, type BeamNode, Reserve, searchBeam } from './beam.ts'

interface TextState {
  /** The current text. It is `undefined` from an update that no read may see until the next put. */
  readonly text: TextValue | undefined
  /** The position at which the last put took effect. An update that was called earlier can be hidden before that put. */
  readonly putAt: number
  /** The updates hidden before an earlier put, as a linked list. */
  readonly hidden: HiddenUpdate | null
}

interface HiddenUpdate {
  readonly operation: Operation
  readonly rest: HiddenUpdate | null
}

/** The extra cost of a move that uses an indeterminate update, because those are scarce. */
const crashedPenalty = 2
/** The extra cost of abandoning a value that a pending read extends, because it is hard to rebuild. */
const abandonPenalty = 5

/** Returns a linearization of the updates and the reads with known results, or null if it finds none. */
export function searchAppends(history: TextHistory, budget: Budget | undefined): Operation[] | null {
  const reserve = new Reserve(
    history.updates.filter(({ completion }) => completion === 'info'),
    ({ f, input }) => nameKind(f === 'append', input as TextValue),
  )
  const found = searchBeam<TextState>(
    {
      state: { text: history.initial, putAt: Number.NEGATIVE_INFINITY, hidden: null },
      results: history.reads,
      updates: history.updates.filter(({ completion }) => completion === 'ok'),
      expand: (node) => listSuccessors(node, history, reserve),
      isSameState: (a, b) => a.text === b.text && a.putAt === b.putAt,
    },
    budget,
  )
  if (found === null) return null
  const isHidden = new Set<Operation>()
  for (let hidden = found.state.hidden; hidden !== null; hidden = hidden.rest) isHidden.add(hidden.operation)
  return [...placeHiddenUpdates(found.moves, isHidden), ...found.rest]
}

function nameKind(isAppend: boolean, value: TextValue): TextValue {
  return value === null ? null : `${isAppend ? '+' : '='}${value}`
}

function listSuccessors(node: BeamNode<TextState>, history: TextHistory, reserve: Reserve): BeamNode<TextState>[] {
  const { state, updates, results } = node
  const { text, putAt, hidden } = state
  const deadline = Math.min(updates.deadline, results.deadline)
  const ready = results.open.find((read) => read.output === text && read.call < deadline)
  if (ready) return [advanceNode(node, ready, state)]
  const suffixes = new Set<string>()
  const roots = new Set<TextValue>(history.puts.has(null) ? [null] : [])
  let penalty = 0
  for (const read of results.open) {
    const target = read.output as TextValue
    if (target === text) penalty = abandonPenalty
    if (target === null) continue
    for (const length of history.putLengths) roots.add(target.slice(0, length))
    if (text === undefined || !target.startsWith(text ?? '')) continue
    if (text) penalty = abandonPenalty
    const start = text?.length ?? 0
    for (const length of history.appendLengths) if (start + length <= target.length) suffixes.add(target.slice(start, start + length))
  }
  const successors: BeamNode<TextState>[] = []
  const apply = (isAppend: boolean, value: TextValue, next: TextState, cost: number): void => {
    const matches = ({ f, input, call }: Operation): boolean => input === value && (f === 'append') === isAppend && call < deadline
    const update = updates.open.find(matches)
    // The most urgent append is not always the best choice if it can be hidden and an equal one cannot.
    const exposed = isAppend && update && update.call < putAt && updates.open.find((other) => other.call > putAt && matches(other))
    if (exposed) successors.push(advanceNode(node, exposed, next, cost))
    const taken = update ? null : reserve.take(nameKind(isAppend, value), node.used, deadline)
    if (update) successors.push(advanceNode(node, update, next, cost))
    else if (taken) successors.push(advanceNode(node, taken.operation, next, cost + crashedPenalty, taken.used))
  }
  for (const suffix of suffixes) apply(true, suffix, { text: (text ?? '') + suffix, putAt, hidden }, 0)
  for (const root of roots) apply(false, root, { text: root, putAt: deadline, hidden }, penalty)
  const [urgent] = updates.open
  if (urgent === undefined || urgent.return > deadline) return successors
  if (urgent.call < putAt) successors.push(advanceNode(node, urgent, { text, putAt, hidden: { operation: urgent, rest: hidden } }))
  else successors.push(advanceNode(node, urgent, { text: undefined, putAt: urgent.f === 'append' ? putAt : deadline, hidden }, penalty))
  return successors
}

/** Moves each hidden update to just before the last visible put that precedes it. */
function placeHiddenUpdates(moves: readonly Operation[], hidden: ReadonlySet<Operation>): Operation[] {
  const order: Operation[] = []
  let chain: Operation[] = []
  for (const operation of moves) {
    const { f } = operation
    if (hidden.has(operation)) order.push(operation)
    else if (f === 'append' || f === 'get' || f === 'read') chain.push(operation)
    else {
      for (const earlier of chain) order.push(earlier)
      chain = [operation]
    }
  }
  return order.concat(chain)
}
