/** Builds the loop of a lasso inside a fair strongly connected component of the state graph. */
import { poll } from '../../core/halt.ts'
import { invariant } from '../../core/invariant.ts'
import { type StateGraph, unitsOf } from './graph.ts'

export interface LoopSearch {
  readonly graph: StateGraph
  /** The fair component ID of each state, from `fairComponents`. */
  readonly components: Int32Array
  /** The loop must visit a state that satisfies this predicate. */
  readonly wanted: (state: number) => boolean
  readonly reserve: (bytes: number) => void
}

/** A path, as a sequence of edge indexes. */
type Walk = readonly number[]

/** The requirements that a partial loop has not met yet. `take` holds the strongly fair units that it must take. */
interface Obligations {
  readonly take: ReadonlySet<number>
  /** The weakly fair units that the loop still starves. For each, it must take a step of the unit or visit a state that disables it. */
  readonly disable: ReadonlySet<number>
  readonly seeWanted: boolean
}

/** Builds short fair loops within a fair component. The loops are found greedily and are not always the shortest. */
export class LoopBuilder {
  readonly #search: LoopSearch
  /** The edge by which the current breadth-first search reached each state, or -1 if it has not. */
  readonly #parentEdge: Int32Array
  readonly #parentState: Int32Array

  constructor(search: LoopSearch) {
    this.#search = search
    search.reserve(4 * 2 * search.graph.size)
    this.#parentEdge = new Int32Array(search.graph.size).fill(-1)
    this.#parentState = new Int32Array(search.graph.size)
  }

  /** Returns a fair loop through `state`, as action instances. It is empty if stuttering in that state is already a counterexample. */
  through(state: number): number[] {
    const { instances } = this.#search.graph
    return this.#shorten(state, this.#buildGreedily(state)).map((edge) => instances[edge] as number)
  }

  /**
   * Builds a fair loop through `entry` and a `wanted` state. It repeatedly walks to the nearest edge that meets one of the open
   * `Obligations`, and then returns to `entry`.
   */
  #buildGreedily(entry: number): Walk {
    const { targets } = this.#search.graph
    let walk: Walk = []
    for (;;) {
      const at = walk.length === 0 ? entry : (targets[walk.at(-1) as number] as number)
      const obligations = this.#openObligations(entry, walk)
      if (obligations !== null) walk = [...walk, ...this.#pathTo(at, (edge) => this.#meetsObligation(obligations, edge))]
      else if (at === entry) return walk
      // The path back may enable a strongly fair unit, so the obligations are checked again.
      else walk = [...walk, ...this.#pathTo(at, (edge) => targets[edge] === entry)]
    }
  }

  /** Removes inner cycles as long as the loop still meets all its obligations. */
  #shorten(entry: number, walk: Walk): Walk {
    const { targets } = this.#search.graph
    if (walk.length > maxLengthToShorten) return walk
    const states = [entry, ...walk.map((edge) => targets[edge] as number)]
    for (let from = 0; from < walk.length; from++) {
      for (let to = walk.length; to > from; to--) {
        if (states[from] !== states[to] || to - from === walk.length) continue
        const rest = [...walk.slice(0, from), ...walk.slice(to)]
        if (this.#openObligations(entry, rest) === null) return this.#shorten(entry, rest)
      }
    }
    return walk
  }

  #openObligations(entry: number, walk: Walk): Obligations | null {
    const { graph, wanted } = this.#search
    poll(walk.length)
    const states = new Set([entry, ...walk.map((edge) => graph.targets[edge] as number)])
    const taken = new Set(walk.flatMap((edge) => unitsOf(graph, edge)))
    const [take, disable] = [new Set<number>(), new Set<number>()]
    for (const [unit, { strength }] of graph.units.entries()) {
      if (taken.has(unit)) continue
      const enabled = [...states].filter((state) => this.#isEnabled(state, unit)).length
      if (strength === 'strong' && enabled > 0) take.add(unit)
      if (strength === 'weak' && enabled === states.size) disable.add(unit)
    }
    const seeWanted = ![...states].some(wanted)
    return take.size + disable.size === 0 && !seeWanted ? null : { take, disable, seeWanted }
  }

  #meetsObligation({ take, disable, seeWanted }: Obligations, edge: number): boolean {
    const target = this.#search.graph.targets[edge] as number
    if (unitsOf(this.#search.graph, edge).some((unit) => take.has(unit) || disable.has(unit))) return true
    if (seeWanted && this.#search.wanted(target)) return true
    for (const weak of disable) if (!this.#isEnabled(target, weak)) return true
    return false
  }

  /** Returns a shortest path within the component whose last edge satisfies `isLast`. */
  #pathTo(start: number, isLast: (edge: number) => boolean): number[] {
    const { graph, components } = this.#search
    const { starts, targets } = graph
    const queue = [start]
    let path: number[] | null = null
    for (let head = 0; head < queue.length && path === null; head++) {
      poll()
      const state = queue[head] as number
      const end = starts[state + 1] as number
      for (let edge = starts[state] as number; edge < end && path === null; edge++) {
        const target = targets[edge] as number
        if (components[target] !== components[start]) continue
        if (isLast(edge)) path = [...this.#reconstructPath(start, state), edge]
        else if (target !== start && this.#parentEdge[target] === -1) {
          this.#parentEdge[target] = edge
          this.#parentState[target] = state
          queue.push(target)
        }
      }
    }
    for (const state of queue) this.#parentEdge[state] = -1
    invariant(path !== null, 'a fair component must be strongly connected and satisfy every fairness condition')
    return path
  }

  /** Reconstructs the current BFS's path from `start` to `state`. */
  #reconstructPath(start: number, state: number): number[] {
    const edges: number[] = []
    for (let at = state; at !== start; at = this.#parentState[at] as number) edges.push(this.#parentEdge[at] as number)
    return edges.reverse()
  }

  #isEnabled(state: number, unit: number): boolean {
    const { enabled, words } = this.#search.graph
    return (((enabled[words * state + (unit >> 5)] as number) >> (unit & 31)) & 1) === 1
  }
}

// Longer loops are left as they are: shortening is at least quadratic, and they are too long to read anyway.
const maxLengthToShorten = 200
