/**
 * Finds fair strongly connected components: sets of states in which an execution can loop forever without starving a fairness unit. A
 * single state counts as a component, since an execution may stutter there.
 *
 * Tarjan's algorithm, without recursion, splits the region into components. Each is then classified:
 * - If a weakly fair unit is enabled in all its states and taken on none of its edges, it is discarded, since every subset starves that
 *   unit too.
 * - If a strongly fair unit is enabled in some state and taken on no edge, no fair loop can visit the states that enable it. They are
 *   removed, and the remainder is queued to be split again.
 * - Otherwise it is fair: a loop through all its edges satisfies every unit.
 *
 * Every fair loop stays within a component that is accepted or queued. A remainder no longer enables the starved unit, so a state is
 * searched at most once more per strongly fair unit.
 *
 * Sources: Tarjan, Depth-first search and linear graph algorithms, SIAM J. Comput. 1(2), 1972; Emerson & Lei, Modalities for model
 * checking, Science of Computer Programming 8(3), 1987.
 */
import { poll } from '../../core/halt.ts'
import type { StateGraph } from './graph.ts'

export interface FairComponentOptions {
  /** Marks with 1 each state to include in the search. */
  readonly region: Uint8Array
  /** A predicate that at least one state of an accepted component must satisfy. By default, all states do. */
  readonly wanted?: (state: number) => boolean
  /** Called with the size of each allocation before it is made. */
  readonly reserve: (bytes: number) => void
}

/**
 * Finds all fair components in the region, yielding periodically so that the caller can check its limits.
 * @returns for each state, a negative ID of its fair component, or 0 if it is in none
 */
export function* fairComponents(graph: StateGraph, { region, wanted, reserve }: FairComponentOptions): Generator<void, Int32Array, void> {
  const { size, starts, targets } = graph
  reserve(4 * 5 * size)
  // Tarjan's discovery index: 0 if unvisited, positive while on the stack, and `done` if classified or outside the region.
  const order = new Int32Array(size).fill(done)
  // Tarjan's lowlink while a state is on the stack, and its component ID afterwards.
  const low = new Int32Array(size)
  const next = new Int32Array(size)
  const stack = new Int32Array(size)
  const path = new Int32Array(size)
  for (let state = 0; state < size; state++) if (region[state] === 1) order[state] = 0
  const components = new ComponentClassifier(graph, low, wanted ?? (() => true))
  let ticks = 0

  for (let remainder: Int32Array | undefined | null = null; remainder !== undefined; remainder = components.unsearched.pop()) {
    const count = remainder?.length ?? size
    if (remainder) for (const state of remainder) order[state] = 0
    let [clock, height, depth] = [0, 0, 0]
    for (let i = 0; i < count; i++) {
      const root = remainder ? (remainder[i] as number) : i
      if (order[root] !== 0) continue
      let found = root
      for (;;) {
        if (found >= 0) {
          clock++
          order[found] = clock
          low[found] = clock
          next[found] = starts[found] as number
          stack[height++] = found
          path[depth++] = found
          found = -1
        }
        if (++ticks % yieldInterval === 0) yield
        const state = path[depth - 1] as number
        const end = starts[state + 1] as number
        let edge = next[state] as number
        for (; edge < end && found < 0; edge++) {
          const target = targets[edge] as number
          const targetOrder = order[target] as number
          if (targetOrder === 0) found = target
          else if (targetOrder > 0 && targetOrder < (low[state] as number)) low[state] = targetOrder
        }
        next[state] = edge
        if (found >= 0) continue
        depth--
        if (low[state] === order[state]) {
          const top = height
          do order[stack[--height] as number] = done
          while (stack[height] !== state)
          components.classify(stack, height, top)
        } else {
          const parent = path[depth - 1] as number
          if ((low[state] as number) < (low[parent] as number)) low[parent] = low[state] as number
        }
        if (depth === 0) break
      }
    }
  }
  return low
}

const done = -1
const yieldInterval = 1 << 16

/** Classifies components, and labels the states of the fair ones. */
class ComponentClassifier {
  /** Remainders of components that starved a strongly fair unit, waiting to be searched again. */
  readonly unsearched: Int32Array[] = []
  readonly #graph: StateGraph
  readonly #componentIds: Int32Array
  readonly #wanted: (state: number) => boolean
  readonly #taken: Int32Array
  readonly #enabledEverywhere: Int32Array
  readonly #enabledSomewhere: Int32Array
  #lastId = 0

  constructor(graph: StateGraph, componentIds: Int32Array, wanted: (state: number) => boolean) {
    this.#graph = graph
    this.#componentIds = componentIds
    this.#wanted = wanted
    this.#taken = new Int32Array(graph.words)
    this.#enabledEverywhere = new Int32Array(graph.words)
    this.#enabledSomewhere = new Int32Array(graph.words)
  }

  /**
   * Labels the component `stack[from..to)` with a new ID if it is fair, and with 0 if not. Most have one state, so this avoids allocating.
   */
  classify(stack: Int32Array, from: number, to: number): void {
    const componentId = --this.#lastId
    let isWanted = false
    for (let i = from; i < to; i++) {
      const state = stack[i] as number
      this.#componentIds[state] = componentId
      isWanted ||= this.#wanted(state)
    }
    if (isWanted && this.#isFair(stack, from, to, componentId)) return
    for (let i = from; i < to; i++) this.#componentIds[stack[i] as number] = 0
  }

  #isFair(stack: Int32Array, from: number, to: number, componentId: number): boolean {
    const { words, weak, strong } = this.#graph
    this.#collectUnits(stack, from, to, componentId)
    let starved = false
    for (let word = 0; word < words; word++) {
      const untaken = ~(this.#taken[word] as number)
      if (((weak[word] as number) & (this.#enabledEverywhere[word] as number) & untaken) !== 0) return false
      // Reuse `#enabledSomewhere` for the strongly fair units that are starved.
      this.#enabledSomewhere[word] = (strong[word] as number) & (this.#enabledSomewhere[word] as number) & untaken
      if (this.#enabledSomewhere[word] !== 0) starved = true
    }
    if (!starved) return true
    if (to - from === 1) return false
    const rest = stack.subarray(from, to).filter((state) => !this.#enablesStarved(state))
    if (rest.length > 0) this.unsearched.push(rest)
    return false
  }

  /** Computes which units are taken on an edge inside the component, enabled in all its states, and enabled in any. */
  #collectUnits(stack: Int32Array, from: number, to: number, componentId: number): void {
    const { words, starts, targets, instances, unitOf, enabled, units, taking } = this.#graph
    const first = units.length - taking.length
    this.#taken.fill(0)
    this.#enabledEverywhere.fill(-1)
    this.#enabledSomewhere.fill(0)
    for (let i = from; i < to; i++) {
      const state = stack[i] as number
      for (let word = 0; word < words; word++) {
        const set = enabled[words * state + word] as number
        this.#enabledEverywhere[word] = (this.#enabledEverywhere[word] as number) & set
        this.#enabledSomewhere[word] = (this.#enabledSomewhere[word] as number) | set
      }
      if (to - from === 1 && !this.#graph.isMerged) return
      poll()
      const end = starts[state + 1] as number
      for (let edge = starts[state] as number; edge < end; edge++) {
        if (this.#componentIds[targets[edge] as number] !== componentId) continue
        const unit = unitOf[instances[edge] as number] as number
        if (unit >= 0) this.#markTaken(unit)
        for (let i = 0; i < taking.length; i++) if ((taking[i] as Uint8Array)[edge] === 1) this.#markTaken(first + i)
      }
    }
  }

  #markTaken(unit: number): void {
    this.#taken[unit >> 5] = (this.#taken[unit >> 5] as number) | (1 << (unit & 31))
  }

  /** Returns whether a state enables a starved unit. Valid only after `#isFair` has computed them. */
  #enablesStarved(state: number): boolean {
    const { words, enabled } = this.#graph
    for (let word = 0; word < words; word++) {
      if (((this.#enabledSomewhere[word] as number) & (enabled[words * state + word] as number)) !== 0) return true
    }
    return false
  }
}
