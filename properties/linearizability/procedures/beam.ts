/**
 * A beam search for a linearization, for data types whose values repeat. Each type supplies moves that its results guide. The search is
 * incomplete, so its failure proves nothing.
 *
 * Two exchange arguments keep the number of moves small: of the equivalent operations that are available, the one that returns first may as
 * well go first, and an indeterminate operation may as well go last. The beam is narrow until all its configurations get stuck. It then
 * backs up and passes that point with a greater width.
 */
import type { Budget } from '../../../core/budget.ts'
import type { Value } from '../../../core/value.ts'
import type { Operation } from '../../spec.ts'

/** An immutable set of completed operations that are not linearized yet. */
export class Backlog {
  /** The operations that no other one in the backlog precedes in real time, in return order. */
  readonly open: readonly Operation[]
  /** The earliest return, or `Infinity` if the backlog is empty. */
  readonly deadline: number
  readonly #operations: readonly Operation[]
  readonly #next: number

  /** @param operations in invocation order. Those before `next` are either removed or in `open`, which the backlog takes over. */
  constructor(operations: readonly Operation[], next = 0, open: Operation[] = []) {
    let end = next
    for (; end < operations.length; end++) {
      const operation = operations[end] as Operation
      if (open.length > 0 && operation.call > (open[0] as Operation).return) break
      let i = open.length
      for (; i > 0 && (open[i - 1] as Operation).return > operation.return; i--) open[i] = open[i - 1] as Operation
      open[i] = operation
    }
    this.open = open
    this.deadline = open[0]?.return ?? Number.POSITIVE_INFINITY
    this.#operations = operations
    this.#next = end
  }

  /** Returns the backlog without an open operation. */
  without(operation: Operation): Backlog {
    const open = this.open.filter((other) => other !== operation)
    return new Backlog(this.#operations, this.#next, open)
  }
}

/** The indeterminate operations, grouped into kinds of equivalent ones. */
export class Reserve {
  readonly #kinds = new Map<Value, { readonly index: number; readonly operations: Operation[] }>()

  /** @param kindOf returns a primitive that is equal for equivalent operations */
  constructor(operations: readonly Operation[], kindOf: (operation: Operation) => Value) {
    for (const operation of operations) {
      const kind = this.#kinds.get(kindOf(operation))
      if (kind) kind.operations.push(operation)
      else this.#kinds.set(kindOf(operation), { index: this.#kinds.size, operations: [operation] })
    }
  }

  /** Returns the first unused operation of a kind if it was called before `deadline`, and the counts after its use. */
  take(name: Value, used: readonly number[], deadline: number): { operation: Operation; used: number[] } | null {
    const kind = this.#kinds.get(name)
    if (kind === undefined) return null
    const count = used[kind.index] ?? 0
    const operation = kind.operations[count]
    if (operation === undefined || operation.call > deadline) return null
    const after = used.slice()
    after[kind.index] = count + 1
    return { operation, used: after }
  }
}

/** A partial linearization. */
export interface BeamNode<S> {
  readonly state: S
  readonly updates: Backlog
  readonly results: Backlog
  /** The number of operations taken from the reserve, by kind. */
  readonly used: readonly number[]
  /** The sum of the penalties of the moves. The beam retains the cheapest nodes. */
  readonly cost: number
  /** The sum of the returns of the completed operations used. It breaks ties in favour of the most urgent operations. */
  readonly urgency: number
  /** A hash of the completed operations used. */
  readonly hash: number
  readonly trail: BeamTrail | null
}

interface BeamTrail {
  readonly before: BeamTrail | null
  readonly operation: Operation
}

/** The parts of a search that depend on the data type. */
export interface BeamProblem<S> {
  readonly state: S
  /** The completed operations in invocation order: those whose results guide the search, and the others. */
  readonly results: readonly Operation[]
  readonly updates: readonly Operation[]
  readonly expand: (node: BeamNode<S>) => readonly BeamNode<S>[]
  readonly isSameState: (a: S, b: S) => boolean
}

/** Returns the node that follows from using an operation, which is either open in a backlog or was taken from the reserve. */
export function advanceNode<S>(
  node: BeamNode<S>,
  operation: Operation,
  state: S,
  penalty = 0,
  used: readonly number[] = node.used,
): BeamNode<S> {
  const { updates, results } = node
  const isCompleted = operation.completion !== 'info'
  const isResult = isCompleted && results.open.includes(operation)
  const mixed = Math.imul(operation.id + 1, 0x9e3779b1)
  return {
    state,
    updates: isCompleted && !isResult ? updates.without(operation) : updates,
    results: isResult ? results.without(operation) : results,
    used,
    cost: node.cost + penalty,
    urgency: isCompleted ? node.urgency + operation.return : node.urgency,
    hash: isCompleted ? node.hash ^ (Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b) >> 2) : node.hash,
    trail: { before: node.trail, operation },
  }
}

/** The widths of successive attempts to pass a point, and the number of moves by which each backs up. */
const attempts = [
  { width: 8, back: 16 },
  { width: 32, back: 48 },
  { width: 128, back: 128 },
  { width: 512, back: 256 },
] as const
/** The usual widths of successive searches. A narrow beam can waste indeterminate operations long before it gets stuck. */
const narrowWidths = [2, 16] as const
/** The base of the search's budget. It gives up after expanding this many nodes plus `stepsPerOperation` for each operation. */
const baseSteps = 200_000
const stepsPerOperation = 20

interface BeamSolution<S> {
  /** The operations in the order of the moves. */
  readonly moves: readonly Operation[]
  /** The completed updates that remain, in invocation order. */
  readonly rest: readonly Operation[]
  readonly state: S
}

/** Returns moves that explain all results, or null if the search gives up. */
export function searchBeam<S>(problem: BeamProblem<S>, budget: Budget | undefined): BeamSolution<S> | null {
  for (const width of narrowWidths) {
    const found = searchWithWidth(problem, width, budget)
    if (found) return found
  }
  return null
}

function searchWithWidth<S>(problem: BeamProblem<S>, narrowWidth: number, budget: Budget | undefined): BeamSolution<S> | null {
  const { state, updates, results, expand, isSameState } = problem
  let beam: readonly BeamNode<S>[] = [
    { state, updates: new Backlog(updates), results: new Backlog(results), used: [], cost: 0, urgency: 0, hash: 0, trail: null },
  ]
  /** The best nodes by depth, for the depths to which the search can back up. */
  const saved = new Map<number, readonly BeamNode<S>[]>()
  let steps = baseSteps + stepsPerOperation * (updates.length + results.length)
  let stuckAt = -1
  let attempt = -1
  for (let depth = 0; steps > 0; ) {
    if (depth % 16 === 0 && budget?.exhausted()) return null
    saved.set(depth, beam.slice(0, 16))
    saved.delete(depth - 1024)
    const successors: BeamNode<S>[] = []
    for (const node of beam) {
      if (node.results.open.length === 0) return listMoves(node, updates)
      for (const next of expand(node)) successors.push(next)
    }
    steps -= beam.length
    if (successors.length > 0) {
      if (++depth > stuckAt + 16) attempt = -1
      beam = selectBest(successors, Math.max(narrowWidth, attempts[attempt]?.width ?? 0), isSameState)
      continue
    }
    if (depth > stuckAt) {
      stuckAt = depth
      attempt = Math.min(attempt, 1)
    }
    const retry = attempts[++attempt]
    if (retry === undefined) return null
    depth = Math.max(0, depth - retry.back)
    beam = saved.get(depth) ?? []
  }
  return null
}

function selectBest<S>(nodes: BeamNode<S>[], width: number, isSameState: (a: S, b: S) => boolean): BeamNode<S>[] {
  if (nodes.length === 1) return nodes
  const best: BeamNode<S>[] = []
  const states = new Map<number, S[]>()
  for (const node of nodes.sort((a, b) => a.cost - b.cost || a.urgency - b.urgency)) {
    const seen = states.get(node.hash)
    if (seen?.some((state) => isSameState(state, node.state))) continue
    if (seen) seen.push(node.state)
    else states.set(node.hash, [node.state])
    if (best.push(node) === width) break
  }
  return best
}

function listMoves<S>({ trail, state }: BeamNode<S>, updates: readonly Operation[]): BeamSolution<S> {
  const moves: Operation[] = []
  for (let step = trail; step !== null; step = step.before) moves.push(step.operation)
  const used = new Set(moves)
  return { moves: moves.reverse(), rest: updates.filter((operation) => !used.has(operation)), state }
}
