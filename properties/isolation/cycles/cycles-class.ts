/**
 * Classifies dependency cycles (Adya 1999; Elle, VLDB 2020). Every cycle has exactly one class, determined by its number of rw edges,
 * whether two of them are adjacent, whether it has a wr edge, and whether it has real-time or session edges.
 *
 * For searching, a class is expressed as a finite automaton over edge kinds, which starts at an edge that every cycle of the class has.
 */
import type { CycleName, CycleStep, CycleVariant } from '../anomaly.ts'
import { rt, rw, so, wr, ww } from '../edge.ts'
import { through } from './cyclic-subgraph.ts'

export type CycleClassName = `${CycleName}${CycleVariant}`

/** Returns the class of a cycle: for example, `G-single` for wr rw and `G2-item-realtime` for rw rw rt. */
export function classOfCycle(cycle: readonly CycleStep[]): CycleClassName {
  let kinds = 0
  let antiDependencies = 0
  let adjacent = false
  for (const [i, { kind }] of cycle.entries()) {
    kinds |= kind
    if (kind !== rw) continue
    antiDependencies++
    if (cycle.at(i - 1)?.kind === rw) adjacent = true
  }
  const variant: CycleVariant = kinds & rt ? '-realtime' : kinds & so ? '-session' : ''
  if (antiDependencies === 0) return `${kinds & wr ? 'G1c' : 'G0'}${variant}`
  if (antiDependencies === 1) return `G-single${variant}`
  return `${adjacent ? 'G2-item' : 'G-nonadjacent'}${variant}`
}

/** Constrains an edge's key: unconstrained, equal to the first edge's, different from the first edge's, or equal to the previous edge's. */
export type KeyRule = 'any' | 'first' | 'other' | 'previous'

/** A deterministic automaton that accepts the edge sequences of one cycle class or pattern. */
export interface CycleAutomaton {
  /** A mask of the kinds that the first edge may have. */
  readonly first: number
  /** Returns the state after a first edge of this kind. */
  start(kind: number): number
  readonly states: number
  /** The transition table, indexed by `transition(state, kind)`. -1 rejects the edge. */
  readonly next: Int8Array
  /** Marks the accepting states with 1. A cycle may close only in one of them. */
  readonly accepts: Uint8Array
  /** The constraint that each state puts on the key of the next edge. */
  readonly keys: readonly KeyRule[]
  /** Whether the search must not return to the target of the first edge. */
  readonly avoidsTarget: boolean
  /** Whether this is a named pattern. A walk that matches a pattern cannot be shortened to a sub-cycle of the same class. */
  readonly isPattern: boolean
}

/** Returns the index of a transition in `CycleAutomaton.next`. Edge kinds, including the `through` flag, are less than 64. */
export function transition(state: number, kind: number): number {
  return 64 * state + kind
}

/**
 * The rw edges that a cycle must have: none; exactly one; at least two, starting with an adjacent pair; at least two, none adjacent; or at
 * least one (`some`). Except with `none`, the automaton starts at an rw edge.
 */
export type AntiDependencyPolicy = 'none' | 'one' | 'adjacent' | 'nonadjacent' | 'some'

/**
 * The automaton's phases after the first edge, for each policy on anti-dependencies. Each entry gives the next phase after an rw edge and
 * after any other edge, or -1 to reject. Only the last phase accepts.
 */
const phasesOf: Readonly<Record<AntiDependencyPolicy, readonly (readonly [afterRw: number, afterOther: number])[]>> = {
  none: [[-1, 0]],
  one: [[-1, 0]],
  some: [[0, 0]],
  adjacent: [
    [1, -1],
    [1, 1],
  ],
  // The phases are: just after the first rw edge, later, just after another rw edge, and later.
  nonadjacent: [
    [-1, 1],
    [2, 1],
    [-1, 3],
    [2, 3],
  ],
}

/**
 * Builds the automaton of a cycle class. A state is a phase paired with the set of required kinds seen so far.
 * @param allowed a mask of the edge kinds allowed in addition to rw
 * @param required at most two edge kinds, each of which must occur
 * @param first a mask of the kinds of the first edge, for the `none` policy
 */
export function cycleAutomaton(
  policy: AntiDependencyPolicy,
  allowed: number,
  required: readonly number[],
  first: number = rw,
): CycleAutomaton {
  const phases = phasesOf[policy]
  const readSets = 1 << required.length
  const readSetOf = (kind: number): number => (required.includes(kind) ? 1 << required.indexOf(kind) : 0)
  const states = phases.length * readSets
  const next = emptyTransitionTable(states)
  const accepts = new Uint8Array(states)
  for (const [phase, [afterRw, afterOther]] of phases.entries()) {
    for (let read = 0; read < readSets; read++) {
      const state = phase * readSets + read
      for (const kind of [ww, wr, rw, so, rt]) {
        const after = kind === rw ? afterRw : kind & allowed ? afterOther : -1
        if (after !== -1) next[transition(state, kind)] = after * readSets + (read | readSetOf(kind))
      }
    }
    accepts[(phase + 1) * readSets - 1] = phase === phases.length - 1 ? 1 : 0
  }
  const keys = new Array<KeyRule>(states).fill('any')
  return { first, start: readSetOf, states, next, accepts, keys, avoidsTarget: policy === 'adjacent', isPattern: false }
}

/** Returns a transition table that rejects every edge except those leaving helper nodes, which keep the state unchanged. */
function emptyTransitionTable(states: number): Int8Array {
  const next = new Int8Array(transition(states, 0)).fill(-1)
  for (let state = 0; state < states; state++) for (const kind of [rw, rt]) next[transition(state, through | kind)] = state
  return next
}

/** One edge of a named cycle pattern. */
export interface PatternEdge {
  readonly kind: number
  /** The constraint on the edge's key. Ignored for the first edge. */
  readonly key?: KeyRule
  /** Whether the edge's target may be a sequence of transactions in session or real-time order. */
  readonly isSpread?: boolean
}

/**
 * Builds an automaton that accepts exactly these edges, with session or real-time edges allowed after those marked `isSpread`.
 * @param order a mask of the session and real-time kinds allowed
 * @param required an edge kind that must occur, or 0 for none
 */
export function patternAutomaton(edges: readonly PatternEdge[], order = 0, required = 0): CycleAutomaton {
  // Pattern edge i has two states: 2i before the required kind has occurred, and 2i + 1 after.
  const states = 2 * edges.length
  const next = emptyTransitionTable(states)
  const accepts = new Uint8Array(states)
  const keys: KeyRule[] = []
  for (const [i, { isSpread = false }] of edges.entries()) {
    const following = edges[i + 1]
    for (const [state, hasRequired] of [
      [2 * i, required === 0],
      [2 * i + 1, true],
    ] as const) {
      if (following) next[transition(state, following.kind)] = state + 2
      for (const kind of isSpread ? [so, rt] : []) if (kind & order) next[transition(state, kind)] = kind === required ? 2 * i + 1 : state
      accepts[state] = !following && hasRequired ? 1 : 0
      keys.push(following?.key ?? 'any')
    }
  }
  return { first: edges[0]?.kind ?? 0, start: () => 0, states, next, accepts, keys, avoidsTarget: false, isPattern: true }
}
