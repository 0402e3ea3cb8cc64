/**
 * Finds the steps of a lasso before its loop. A monitor here is an automaton with two phases that follows a path. It is in phase 1 while
 * the path still owes something to the property, such as the response of a `leadsTo`.
 */
import { poll } from '../../core/halt.ts'
import { invariant } from '../../core/invariant.ts'
import type { StateGraph } from './graph.ts'

/**
 * The transition function of a monitor: returns the phase after entering `state`, or -1 to prune the path. For an initial state, `phase` is
 * `initialPhase`.
 */
export type PhaseMonitor = (phase: number, state: number) => number

/** A path, as an initial state ID and the action instances taken from it. */
export interface Prefix {
  readonly initial: number
  readonly instances: readonly number[]
}

/**
 * Breadth-first search of the product of the state graph and a two-phase monitor. Finds the states that are reachable with a pending
 * obligation (phase 1), and shortest paths to them.
 */
export class PrefixSearch {
  readonly #graph: StateGraph
  /** The parent of each product node, or `root` or `unseen`. A node's index is `2 * state + phase`. */
  readonly #parents: Int32Array
  /** The visited nodes in BFS order. */
  readonly #queue: Int32Array
  #queueLength = 0

  constructor(graph: StateGraph, monitor: PhaseMonitor, reserve: (bytes: number) => void) {
    this.#graph = graph
    reserve(4 * 4 * graph.size)
    this.#parents = new Int32Array(2 * graph.size).fill(unseen)
    this.#queue = new Int32Array(2 * graph.size)
    const { starts, targets } = graph
    for (const state of graph.initial) this.#visit(state, monitor(initialPhase, state), root)
    for (let head = 0; head < this.#queueLength; head++) {
      poll()
      const node = this.#queue[head] as number
      const end = starts[(node >> 1) + 1] as number
      for (let edge = starts[node >> 1] as number; edge < end; edge++) {
        const target = targets[edge] as number
        this.#visit(target, monitor(node & 1, target), node)
      }
    }
  }

  /** Returns whether a state is reachable in phase 1. */
  reaches(state: number): boolean {
    return this.#parents[2 * state + 1] !== unseen
  }

  /** Returns 1 for each state that is reachable in phase 1. */
  region(): Uint8Array {
    const region = new Uint8Array(this.#graph.size)
    for (let state = 0; state < region.length; state++) if (this.reaches(state)) region[state] = 1
    return region
  }

  /** Returns up to `limit` goal states at the minimum distance, among those reachable in phase 1. */
  nearest(isGoal: (state: number) => boolean, limit: number): number[] {
    const nearest: number[] = []
    let farthest = Number.POSITIVE_INFINITY
    for (let at = 0; at < this.#queueLength && nearest.length < limit; at++) {
      const node = this.#queue[at] as number
      if ((node & 1) === 0 || !isGoal(node >> 1)) continue
      const distance = this.#distance(node)
      if (distance > farthest) break
      farthest = distance
      nearest.push(node >> 1)
    }
    return nearest
  }

  /** Returns a shortest path that reaches `state` in phase 1. */
  pathTo(state: number): Prefix {
    const instances: number[] = []
    let node = 2 * state + 1
    for (let parent = this.#parents[node] as number; parent !== root; parent = this.#parents[node] as number) {
      instances.push(this.#instanceBetween(parent >> 1, node >> 1))
      node = parent
    }
    return { initial: node >> 1, instances: instances.reverse() }
  }

  #visit(state: number, phase: number, parent: number): void {
    const node = 2 * state + phase
    if (phase < 0 || this.#parents[node] !== unseen) return
    this.#parents[node] = parent
    this.#queue[this.#queueLength++] = node
  }

  #distance(node: number): number {
    let distance = 0
    for (let parent = this.#parents[node] as number; parent !== root; parent = this.#parents[parent] as number) distance++
    return distance
  }

  #instanceBetween(from: number, to: number): number {
    const { starts, targets, instances } = this.#graph
    const range = targets.subarray(starts[from] as number, starts[from + 1] as number)
    const at = range.indexOf(to)
    invariant(at >= 0, 'consecutive states of a path must be joined by an edge')
    return instances[(starts[from] as number) + at] as number
  }
}

/** The monitor's phase before the initial state. */
export const initialPhase = -1
const unseen = -2
const root = -1
