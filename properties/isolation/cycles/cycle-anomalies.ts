/**
 * Finds dependency cycles by class (cycles-class.ts) and by named pattern. Most histories are acyclic, which one pass for strongly
 * connected components establishes. All further work is restricted to the components that contain cycles.
 *
 * Soundness: every reported cycle is a simple cycle of its class.
 *
 * Completeness: G0, G1c and G-single are always found if present. So is every other class and variant, unless the history also has a
 * stronger class, or an equal or stronger class that needs less session or real-time order. In that case the affected levels are violated
 * anyway, and the search is bounded. It is complete on small histories but may miss cycles in large ones, since finding a simple cycle
 * through two given nodes is NP-complete (Fortune, Hopcroft and Wyllie, The directed subgraph homeomorphism problem, TCS 10, 1980).
 *
 * A variant is reported even if its plain class is present, because it may have a different cause or be shorter.
 *
 * The graph has only the dependencies common to every version order consistent with the reads, each leading to the next known write. A
 * cycle through a later write is therefore reported through the next write, which may put it in a stronger class. Violations that need a
 * case split on the version order have no anomaly name; the level checkers find them. A long fork involves exactly two keys, and on each,
 * one reader observed the write that the other missed.
 */
import { Budget } from '../../../core/budget.ts'
import type { Anomaly, AnomalyName, CycleStep, CycleVariant, PatternName } from '../anomaly.ts'
import { rt, rw, so, wr, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { type StrongComponents, strongComponents } from '../graph/strong-components.ts'
import type { LevelOrder } from '../level.ts'
import { CycleSearch, mergeOrderEdges } from './cycles.ts'
import { type CycleAutomaton, classOfCycle, cycleAutomaton, type PatternEdge, patternAutomaton } from './cycles-class.ts'
import { forEachGSingleEdge } from './cycles-single.ts'
import { chooseStartEdges, type StartEdges } from './cycles-starts.ts'
import { type CyclicSubgraph, cyclicSubgraph, through } from './cyclic-subgraph.ts'
import { dependencyGraph, startCommitGraph } from './dependency-graph.ts'

export interface CycleOptions {
  /** The client order whose edges are added to the data dependencies. */
  readonly order: LevelOrder
  /** The maximum number of cycles reported per anomaly name. Defaults to 3. */
  readonly cyclesMax?: number
  /** The resource limits of the search. If they are reached, cycles may be missed. */
  readonly budget?: Budget
}

/** Returns the cycle anomalies of a history, ordered by variant (plain first), then class (strongest first), then length. */
export function findCycleAnomalies(facts: Facts, options: CycleOptions): readonly Anomaly[] {
  const part = cyclicSubgraph(dependencyGraph(facts, options.order))
  if (part === null) return []
  const finder = new CycleFinder(part, options.cyclesMax ?? 3, options.budget ?? new Budget())
  const found = finder.find('', 0, [])
  if (options.order !== 'none') found.push(...finder.find('-session', so, [so]))
  if (options.order === 'real-time') found.push(...finder.find('-realtime', so | rt, [rt]))
  return found
}

/** The number of edges that the searches for one anomaly name may examine. Class searches try one edge per component regardless. */
const maxEdgesExamined = 1_000_000
/** The maximum number of G-single searches per variant. */
const maxSearches = 256

/** Searches the cyclic subgraph for each class and pattern of cycle. */
class CycleFinder {
  readonly #part: CyclicSubgraph
  readonly #search: CycleSearch
  readonly #cyclesMax: number
  readonly #budget: Budget

  constructor(part: CyclicSubgraph, cyclesMax: number, budget: Budget) {
    this.#part = part
    this.#search = new CycleSearch(part)
    this.#cyclesMax = cyclesMax
    this.#budget = budget
  }

  /**
   * Returns the cycles of one variant.
   * @param order a mask of the edge kinds allowed in addition to ww, wr and rw
   * @param required edge kinds that every cycle must contain
   */
  find(variant: CycleVariant, order: number, required: readonly number[]): Anomaly[] {
    const { graph } = this.#part
    const dependencies = ww | wr | order | through
    const writes = ww | order | through
    const all = this.#components(dependencies | rw)
    if (all.count === graph.nodes) return []
    const single = this.#components(dependencies)
    const hasCycles = single.count < graph.nodes
    const found = [
      ...(hasCycles ? this.#findWithoutRw(`G0${variant}`, this.#components(writes), writes, required, required[0] ?? ww) : []),
      ...(hasCycles ? this.#findWithoutRw(`G1c${variant}`, single, dependencies, [wr, ...required], wr) : []),
      ...this.#findSingle(`G-single${variant}`, single, all, dependencies, required),
      ...this.#findNonadjacent(`G-nonadjacent${variant}`, all.component, dependencies, required),
      ...this.#findAdjacent(`G2-item${variant}`, all, dependencies, required),
    ]
    for (const [name, edges] of Object.entries(patterns) as [PatternName, readonly PatternEdge[]][])
      found.push(...this.#findPattern(`${name}${variant}`, patternAutomaton(edges, order, required[0]), all.component))
    return found
  }

  #findWithoutRw(name: AnomalyName, components: StrongComponents, kinds: number, required: readonly number[], first: number): Anomaly[] {
    const starts = chooseStartEdges({ part: this.#part, first, required, ...this.#within(components) })
    return this.#collect(name, cycleAutomaton('none', kinds, required), components.component, starts)
  }

  #findSingle(
    name: AnomalyName,
    components: StrongComponents,
    closed: StrongComponents,
    kinds: number,
    required: readonly number[],
  ): Anomaly[] {
    const automaton = cycleAutomaton('one', kinds, required)
    const found = new CycleCollector(name, this.#cyclesMax)
    const limit = this.#search.edgesExamined + maxEdgesExamined
    let searches = 0
    forEachGSingleEdge({ part: this.#part, kinds, components, closed, required: required[0] ?? 0 }, (edge) => {
      found.add(this.#search.findThrough(edge, automaton, closed.component))
      return ++searches < maxSearches && this.#search.edgesExamined < limit && !found.isEnough && this.#budget.exhausted() === null
    })
    return found.anomalies
  }

  /** Finds G-nonadjacent cycles. A closed walk without adjacent rw edges lies within one component of the start/commit graph. */
  #findNonadjacent(name: AnomalyName, closed: Int32Array, kinds: number, required: readonly number[]): Anomaly[] {
    const { graph, transactions } = this.#part
    const { component, count } = strongComponents(startCommitGraph(graph, transactions, kinds | rw))
    if (count === component.length) return []
    const inside = (node: number, edge: number): number => {
      const isRw = graph.kind[edge] === rw
      const target = graph.to[edge] as number
      const from = component[isRw ? 2 * node : 2 * node + 1] as number
      return from === component[isRw && target < transactions ? 2 * target + 1 : 2 * target] ? from : -1
    }
    const starts = chooseStartEdges({ part: this.#part, first: rw, required, inside, components: count })
    return this.#collect(name, cycleAutomaton('nonadjacent', kinds, required), closed, starts)
  }

  #findAdjacent(name: AnomalyName, components: StrongComponents, kinds: number, required: readonly number[]): Anomaly[] {
    const { graph, transactions } = this.#part
    const { component } = components
    const within = this.#within(components)
    const isFollowed = new Uint8Array(graph.nodes).fill(1, transactions)
    for (let node = 0; node < transactions; node++) {
      for (let edge = graph.from[node] as number; edge < (graph.from[node + 1] as number); edge++) {
        if (graph.kind[edge] === rw && within.inside(node, edge) !== -1) isFollowed[node] = 1
      }
    }
    const insideFollowed = (node: number, edge: number): number =>
      graph.kind[edge] === rw && isFollowed[graph.to[edge] as number] === 0 ? -1 : within.inside(node, edge)
    const query = { part: this.#part, first: rw, required, ...within }
    const found = this.#collect(
      name,
      cycleAutomaton('adjacent', kinds, required),
      component,
      chooseStartEdges({ ...query, inside: insideFollowed }),
    )
    return found.length > 0 ? found : this.#collect(name, cycleAutomaton('some', kinds, required), component, chooseStartEdges(query))
  }

  #findPattern(name: AnomalyName, automaton: CycleAutomaton, closed: Int32Array): Anomaly[] {
    const { graph, transactions } = this.#part
    const found = new CycleCollector(name, this.#cyclesMax)
    const limit = this.#search.edgesExamined + maxEdgesExamined
    for (let node = 0; node < transactions; node++) {
      for (let edge = graph.from[node] as number; edge < (graph.from[node + 1] as number); edge++) {
        if (graph.kind[edge] !== rw || closed[node] !== closed[graph.to[edge] as number]) continue
        found.add(this.#search.findThrough(edge, automaton, closed))
        if (found.isEnough || this.#search.edgesExamined > limit || this.#budget.exhausted() !== null) return found.anomalies
      }
    }
    return found.anomalies
  }

  #collect(name: AnomalyName, automaton: CycleAutomaton, component: Int32Array, { edges, distinct }: StartEdges): Anomaly[] {
    const found = new CycleCollector(name, this.#cyclesMax)
    const limit = this.#search.edgesExamined + maxEdgesExamined
    for (const [i, edge] of edges.entries()) {
      if (found.isEnough || (i >= distinct && this.#search.edgesExamined > limit) || this.#budget.exhausted() !== null) break
      found.add(this.#search.findThrough(edge, automaton, component))
    }
    return found.anomalies
  }

  #components(kinds: number): StrongComponents {
    return strongComponents(this.#part.graph, kinds, this.#part.transactions)
  }

  #within({ component, count }: StrongComponents): { inside(node: number, edge: number): number; components: number } {
    const { to } = this.#part.graph
    return {
      inside: (node, edge) => (component[node] === component[to[edge] as number] ? (component[node] as number) : -1),
      components: count,
    }
  }
}

const patterns: Readonly<Record<PatternName, readonly PatternEdge[]>> = {
  'fractured-read': [{ kind: rw }, { kind: wr, key: 'other', isSpread: true }],
  // Each reader observed the write that the other missed.
  'long-fork': [
    { kind: rw },
    { kind: wr, key: 'first', isSpread: true },
    { kind: rw, key: 'other' },
    { kind: wr, key: 'previous', isSpread: true },
  ],
  'write-skew': [
    { kind: rw, isSpread: true },
    { kind: rw, key: 'other', isSpread: true },
  ],
}

/** Collects the shortest cycles of one anomaly, ignoring rotations of a cycle already seen. */
class CycleCollector {
  readonly #name: AnomalyName
  readonly #max: number
  readonly #shortest: number
  readonly #isPattern: boolean
  readonly #seen = new Set<string>()
  #cycles: (readonly CycleStep[])[] = []

  constructor(name: AnomalyName, max: number) {
    this.#name = name
    this.#max = max
    this.#isPattern = isPattern(name)
    this.#shortest = minCycleLength(name)
  }

  /** Whether the collector is full of cycles of the minimum possible length, so that searching further cannot improve it. */
  get isEnough(): boolean {
    return this.#cycles.length === this.#max && this.#cycles.every(({ length }) => length === this.#shortest)
  }

  get anomalies(): Anomaly[] {
    return this.#cycles.map((cycle) => ({
      name: this.#name,
      transactions: cycle.map(({ transaction }) => transaction),
      cycle,
      key: onlyKeyOf(cycle),
    }))
  }

  add(found: readonly CycleStep[] | null): void {
    if (found === null || (!this.#isPattern && classOfCycle(found) !== this.#name)) return
    const cycle = mergeOrderEdges(found)
    const transactions = cycle.map(({ transaction }) => transaction)
    const first = transactions.indexOf(Math.min(...transactions))
    const identity = [...transactions.slice(first), ...transactions.slice(0, first)].join()
    if (this.#seen.has(identity)) return
    this.#seen.add(identity)
    this.#cycles = [...this.#cycles, cycle].sort((a, b) => a.length - b.length).slice(0, this.#max)
  }
}

function isPattern(name: AnomalyName): boolean {
  return Object.keys(patterns).some((pattern) => name.startsWith(pattern))
}

/** Returns the minimum number of edges in a cycle with this name. For example, two nonadjacent rw edges need four. */
function minCycleLength(name: AnomalyName): number {
  const isVariant = name.endsWith('-session') || name.endsWith('-realtime')
  if (name.startsWith('long-fork')) return isVariant ? 5 : 4
  if (name.startsWith('G-nonadjacent')) return 4
  return isVariant && (isPattern(name) || name.startsWith('G2-item')) ? 3 : 2
}

/** Returns the key shared by all ww, wr and rw edges of the cycle, or -1 if there is none. */
function onlyKeyOf(cycle: readonly CycleStep[]): number {
  const keys = new Set(cycle.flatMap(({ key }) => (key === -1 ? [] : [key])))
  const [key = -1] = keys
  return keys.size === 1 ? key : -1
}
