/**
 * Finds short cycles of a class by breadth-first search over the product of the graph and the class's automaton. Helper nodes add nothing
 * to a path's length and are omitted from the result.
 */
import { firstWhere } from '../../../core/bisect.ts'
import { extended } from '../../../core/growing-array.ts'
import type { CycleStep } from '../anomaly.ts'
import { type EdgeKind, rt, so } from '../edge.ts'
import { type CycleAutomaton, classOfCycle, type KeyRule, transition } from './cycles-class.ts'
import type { CyclicSubgraph } from './cyclic-subgraph.ts'

export class CycleSearch {
  /** The total number of edges examined by all searches. */
  edgesExamined = 0
  readonly #part: CyclicSubgraph
  /** The number of the last search that visited each pair of a graph node and an automaton state. */
  #visited = new Int32Array()
  /** The edge keys with which the current search has reached each (node, state) pair whose continuation depends on that key. */
  readonly #keysOf = new Map<number, Set<number>>()
  #searches = 0
  // The BFS queue, as parallel arrays: the pair, its parent's queue index (-1 for the root), and the incoming edge.
  #pair = new Int32Array(1024)
  #origin = new Int32Array(1024)
  #edge = new Int32Array(1024)
  #reached = 0

  constructor(part: CyclicSubgraph) {
    this.#part = part
  }

  /**
   * Finds a simple cycle that the automaton accepts. Takes a shortest closed walk that starts with `edge` and reduces it to a simple cycle
   * of the same class. If that fails, falls back to a bounded depth-first search.
   * @param edge an edge that leaves a transaction and has one of the automaton's `first` kinds
   * @param component the component of each node; the walk stays within the component of `edge`
   * @returns the cycle, with `edge` last unless the reduction removed it, or null if none was found
   */
  findThrough(edge: number, automaton: CycleAutomaton, component: Int32Array): readonly CycleStep[] | null {
    const walk = this.#findShortestWalk(edge, automaton, component)
    if (walk === null) return null
    if (automaton.isPattern)
      return isSimple(mergeOrderEdges(walk)) ? mergeOrderEdges(walk) : this.#findSimpleCycle(edge, automaton, component)
    return simpleCycle(walk) ?? this.#findSimpleCycle(edge, automaton, component)
  }

  /**
   * Runs a bounded depth-first search over simple paths, for the rare case that the shortest walk is not simple. In a pattern, consecutive
   * session edges or consecutive real-time edges count as one, so the transactions between them may also occur elsewhere on the path.
   */
  #findSimpleCycle(
    first: number,
    { states, start, next, accepts, keys, isPattern: isForm }: CycleAutomaton,
    component: Int32Array,
  ): CycleStep[] | null {
    const { graph, transactions } = this.#part
    const { from, to, kind, key } = graph
    const source = sourceOf(first, from)
    const limit = this.edgesExamined + maxPathSteps
    const order = isForm ? so | rt : 0
    const onPath = new Set([source])
    const path = [first]
    const pairs = [states * (to[first] as number) + start(kind[first] as number)]
    const cursors = [from[to[first] as number] as number]
    // Per path edge: the transaction that it added to `onPath` by leaving it, or -1.
    const left = [-1]
    while (path.length > 0 && this.edgesExamined++ < limit) {
      const pair = pairs.at(-1) as number
      const node = Math.floor(pair / states)
      const edge = cursors[cursors.length - 1] as number
      const before = path.at(-1) as number
      if (edge === from[node + 1]) {
        onPath.delete(left.pop() as number)
        path.pop()
        pairs.pop()
        cursors.pop()
        continue
      }
      cursors[cursors.length - 1] = edge + 1
      const after = next[transition(pair % states, kind[edge] as number)] as number
      const rule = node < transactions ? (keys[pair % states] as KeyRule) : 'any'
      if (after === -1 || !isAllowed(rule, key[edge], key[first], key[before])) continue
      const isBetween = ((kind[before] as number) & (kind[edge] as number) & order) !== 0
      const leaves = node < transactions && !isBetween ? node : -1
      if (onPath.has(leaves)) continue
      const reached = to[edge] as number
      if (reached === source && accepts[after] === 1) return this.#steps([...path, edge])
      if (component[reached] !== component[source]) continue
      if (onPath.has(reached) && ((kind[edge] as number) & order) === 0) continue
      if (leaves !== -1) onPath.add(leaves)
      path.push(edge)
      pairs.push(states * reached + after)
      cursors.push(from[reached] as number)
      left.push(leaves)
    }
    return null
  }

  #findShortestWalk(
    first: number,
    { states, start, next, accepts, keys, avoidsTarget }: CycleAutomaton,
    component: Int32Array,
  ): CycleStep[] | null {
    const { graph, transactions } = this.#part
    const { from, to, kind, key } = graph
    const source = sourceOf(first, from)
    const target = to[first] as number
    const avoided = avoidsTarget && target < transactions ? target : -1
    if (this.#visited.length < states * graph.nodes) this.#visited = new Int32Array(states * graph.nodes)
    this.#searches++
    this.#reached = 0
    this.#keysOf.clear()
    this.#enqueue(states * target + start(kind[first] as number), -1, first)
    // Expand helper nodes first, because they add nothing to the distance.
    const helpers: number[] = target < transactions ? [] : [0]
    let head = 0
    while (helpers.length > 0 || head < this.#reached) {
      const helper = helpers.pop()
      const at = helper ?? head++
      const pair = this.#pair[at] as number
      const node = Math.floor(pair / states)
      if (node >= transactions && helper === undefined) continue
      const state = pair % states
      const rule = node < transactions ? (keys[state] as KeyRule) : 'any'
      const end = from[node + 1] as number
      this.edgesExamined += end - (from[node] as number)
      for (let edge = from[node] as number; edge < end; edge++) {
        const after = next[transition(state, kind[edge] as number)] as number
        if (after === -1 || !isAllowed(rule, key[edge], key[first], key[this.#edge[at] as number])) continue
        const reached = to[edge] as number
        if (reached === avoided || component[reached] !== component[source]) continue
        if (reached === source && accepts[after] === 1) return this.#steps(this.#edgesTo(at, edge))
        const isKeyed = keys[after] === 'previous' && reached < transactions
        if (!this.#enqueue(states * reached + after, at, edge, isKeyed)) continue
        if (reached >= transactions) helpers.push(this.#reached - 1)
      }
    }
    return null
  }

  /**
   * Enqueues a pair and returns true, unless it was already visited.
   * @param isKeyed whether the continuation depends on the edge's key, so that the pair must be visited once per key
   */
  #enqueue(pair: number, origin: number, edge: number, isKeyed = false): boolean {
    if (isKeyed ? this.#wasReachedBy(pair, this.#part.graph.key[edge] as number) : this.#visited[pair] === this.#searches) return false
    this.#visited[pair] = this.#searches
    if (this.#reached === this.#pair.length) {
      this.#pair = extended(this.#pair, 2 * this.#pair.length)
      this.#origin = extended(this.#origin, 2 * this.#origin.length)
      this.#edge = extended(this.#edge, 2 * this.#edge.length)
    }
    this.#pair[this.#reached] = pair
    this.#origin[this.#reached] = origin
    this.#edge[this.#reached] = edge
    this.#reached++
    return true
  }

  #wasReachedBy(pair: number, key: number): boolean {
    if (this.#visited[pair] !== this.#searches) this.#keysOf.set(pair, new Set())
    const keys = this.#keysOf.get(pair) as Set<number>
    if (keys.has(key)) return true
    keys.add(key)
    return false
  }

  /** Returns the path to a queue entry, followed by the closing edge. */
  #edgesTo(reached: number, closing: number): number[] {
    const edges = [closing]
    for (let at = reached; at !== -1; at = this.#origin[at] as number) edges.push(this.#edge[at] as number)
    return edges.reverse()
  }

  /** Converts a closed walk to cycle steps, dropping helper nodes and moving the first edge to the end. */
  #steps(edges: readonly number[]): CycleStep[] {
    const { graph, transactions, original } = this.#part
    const steps: CycleStep[] = []
    for (const edge of edges) {
      const source = sourceOf(edge, graph.from)
      if (source >= transactions) continue
      steps.push({ transaction: original[source] as number, kind: graph.kind[edge] as EdgeKind, key: graph.key[edge] as number })
    }
    return [...steps.slice(1), steps[0] as CycleStep]
  }
}

/** The maximum number of steps in one depth-first search over simple paths. */
const maxPathSteps = 20_000

function isAllowed(rule: KeyRule, key: number | undefined, first: number | undefined, previous: number | undefined): boolean {
  switch (rule) {
    case 'any':
      return true
    case 'first':
      return key === first
    case 'other':
      return key !== first
    case 'previous':
      return key === previous
  }
}

/** Returns the source node of an edge, by binary search in the row offsets. */
export function sourceOf(edge: number, from: Int32Array): number {
  return firstWhere(0, from.length - 1, (node) => (from[node + 1] as number) > edge)
}

/**
 * Reduces a closed walk to a simple cycle of the same class, by repeatedly splitting it at a transaction that occurs twice.
 * @returns null if no split preserves the class
 */
export function simpleCycle(walk: readonly CycleStep[]): readonly CycleStep[] | null {
  const wanted = classOfCycle(walk)
  let cycle = walk
  for (;;) {
    const [shorter, isSimple] = splitAtRepeat(cycle, wanted)
    if (isSimple) return cycle
    if (shorter === null) return null
    cycle = shorter
  }
}

function splitAtRepeat(cycle: readonly CycleStep[], wanted: string): [shorter: readonly CycleStep[] | null, isSimple: boolean] {
  const lastAt = new Map<number, number>()
  let isSimple = true
  for (const [i, { transaction }] of cycle.entries()) {
    const before = lastAt.get(transaction)
    lastAt.set(transaction, i)
    if (before === undefined) continue
    isSimple = false
    const rest = [...cycle.slice(0, before), ...cycle.slice(i)]
    if (classOfCycle(rest) === wanted) return [rest, false]
    const loop = cycle.slice(before, i)
    if (classOfCycle(loop) === wanted) return [loop, false]
  }
  return [null, isSimple]
}

/** Merges each run of session edges, or of real-time edges, into one edge. Both orders are transitive. */
export function mergeOrderEdges(cycle: readonly CycleStep[]): readonly CycleStep[] {
  return cycle.filter(({ kind }, i) => (kind !== so && kind !== rt) || cycle.at(i - 1)?.kind !== kind)
}

function isSimple(cycle: readonly CycleStep[]): boolean {
  return new Set(cycle.map(({ transaction }) => transaction)).size === cycle.length
}
