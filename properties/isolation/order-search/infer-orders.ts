/**
 * Prunes the search by deriving forced orders between runs. Run A must precede run B if the opposite order would close a forbidden walk.
 * Each derived order adds arcs to the graph, and rounds repeat until a fixed point. This is the pruning of Cobra (Tan et al., OSDI 2020)
 * and PolySI (Huang et al., VLDB 2023), applied per chain instead of per pair.
 *
 * Invariants: every derived order holds in all version orders that satisfy the level, so a cycle refutes the level. A round uses only the
 * arcs that existed when it began, so justifications are never circular.
 */
import type { Budget } from '../../../core/budget.ts'
import { type Chains, Clocks, chainsOf, latestFirst } from '../graph/chains.ts'
import type { BareCsr } from '../graph/edge-list.ts'
import { topologicalOrder } from '../graph/topological-order.ts'
import type { KnownGraph } from './known-graph.ts'
import type { NodePairs } from './level-shape.ts'
import { RunSources } from './run-sources.ts'
import { sessionsAsChains } from './session-chains.ts'

/** The derived orders, as parallel arrays: `run[i]` must precede `next[i]`. */
export interface DerivedOrders {
  readonly run: number[]
  readonly next: number[]
  /** The justification: a walk from `walkFrom` to `walkTo` that uses only the first `arcsBefore` arcs. */
  readonly walkFrom: number[]
  readonly walkTo: number[]
  readonly arcsBefore: number[]
  /** The index of the first arc that the order added. Its arcs extend to the next order's first arc. */
  readonly firstArc: number[]
}

/** The vector clocks that record reachability for one batch of chains, which are paths in the graph; see graph/chains.ts. */
interface ClockBlock {
  readonly sources: RunSources
  readonly clocks: Clocks
  /** The number of arcs when the clocks were computed. */
  readonly arcsBefore: number
}

export class OrderInference {
  readonly graph: KnownGraph
  readonly found: DerivedOrders = { run: [], next: [], walkFrom: [], walkTo: [], arcsBefore: [], firstArc: [] }
  rounds = 0
  readonly #budget: Budget
  #chains: Chains | null = null
  #sources: RunSources | null = null

  constructor(graph: KnownGraph, budget: Budget) {
    this.graph = graph
    this.#budget = budget
  }

  /**
   * Derives orders until a fixed point.
   * @returns false if the graph becomes cyclic, which refutes the level
   * @throws LimitReached
   */
  run(): boolean {
    const { graph, found } = this
    for (;;) {
      const foundBefore = found.run.length
      const rows = graph.arcs.toCsr(graph.nodes)
      const order = topologicalOrder(rows)
      if (order === null) return false
      this.#round(rows, order)
      this.rounds++
      if (found.run.length === foundBefore) return true
    }
  }

  /** Derives the orders that follow from the arcs present at the start of the round. */
  #round(rows: BareCsr, order: Int32Array): void {
    const { graph } = this
    this.#chains ??= chainsOf(rows, order, sourcesOf(graph), sessionsAsChains(graph))
    this.#sources ??= new RunSources(graph, this.#chains)
    const width = Clocks.width(this.#chains, graph.nodes, this.#budget.bytes / 4)
    const bytes = Clocks.bytes(this.#chains, graph.nodes, width)
    this.#budget.requireBytes(4 * this.#sources.reached.length + bytes + 4 * graph.arcs.bytes)
    const memory = new Int32Array(bytes / 4)
    const predecessors = latestFirst(rows, order)
    const arcsBefore = graph.arcs.length
    for (let first = 0; first < this.#chains.count; first += width) {
      const clocks = new Clocks(this.#chains, first, width, memory)
      clocks.fill(predecessors, order, this.#budget)
      const block = { sources: this.#sources, clocks, arcsBefore }
      for (let run = 0; run < graph.runs.count; run++) if (!graph.isAlone(run)) this.#inferBefore(run, block)
      clocks.clear(order)
    }
  }

  /** Derives the runs that must precede `run`. A run that followed it would also follow its last writer and that version's readers. */
  #inferBefore(run: number, block: ClockBlock): void {
    const { facts, runs, shape, readsOnly } = this.graph
    const { from, to } = runs.readers
    const last = runs.last[run] as number
    this.#inferByWalksTo(facts.writer[last] as number, run, shape.closings.ww[0], block)
    for (let i = from[last] as number; i < (from[last + 1] as number); i++) {
      const reader = to[i] as number
      this.#inferByWalksTo(reader, run, shape.closings.rw[2 * (readsOnly[reader] as number)] as NodePairs, block)
    }
  }

  /**
   * Derives orders from the walks that end at `transaction`.
   * @param closings the node pairs of the walks that a dependency from `transaction` to the walk's start would make forbidden
   */
  #inferByWalksTo(transaction: number, run: number, closings: NodePairs, block: ClockBlock): void {
    const { sources, clocks } = block
    const key = this.graph.runs.keyOf[run] as number
    const firstTrack = sources.tracksFrom[key] as number
    const endTrack = sources.tracksFrom[key + 1] as number
    const row = sources.rowOf(run)
    this.#budget.spend(1 + endTrack - firstTrack)
    for (let pair = 0; pair < closings.length; pair += 2) {
      const offset = closings[pair] as number
      const walkTo = transaction * this.graph.shape.stride + (closings[pair + 1] as number)
      for (let track = firstTrack; track < endTrack; track++) {
        const chain = sources.chain[track] as number
        if (sources.offset[track] !== offset || sources.isDone(row, track) || !clocks.has(chain)) continue
        const earlier = sources.advance(row, track, run, clocks.lastReaching(walkTo, chain))
        if (earlier !== -1 && !this.#isImplied(earlier, run, clocks)) this.#add(earlier, run, offset, walkTo, block.arcsBefore)
      }
    }
  }

  #add(run: number, next: number, offset: number, walkTo: number, arcsBefore: number): void {
    const { graph, found } = this
    const { facts, runs, shape } = graph
    found.run.push(run)
    found.next.push(next)
    found.walkFrom.push((facts.writer[runs.first[run] as number] as number) * shape.stride + offset)
    found.walkTo.push(walkTo)
    found.arcsBefore.push(arcsBefore)
    found.firstArc.push(graph.arcs.length)
    graph.addOrder(run, next)
  }

  /** Returns whether existing paths already imply all arcs of an order. In a layered graph, only arcs from source nodes are checked. */
  #isImplied(run: number, next: number, clocks: Clocks): boolean {
    const { facts, runs, shape, readsOnly } = this.graph
    const { from, to } = runs.readers
    const last = runs.last[run] as number
    const writer = facts.writer[runs.first[next] as number] as number
    const isThere = (pairs: NodePairs, u: number): boolean => {
      for (let i = 0; i < pairs.length; i += 2) {
        if (!shape.isSource[pairs[i] as number]) continue
        if (!clocks.reaches(u * shape.stride + (pairs[i] as number), writer * shape.stride + (pairs[i + 1] as number))) return false
      }
      return true
    }
    if (!isThere(shape.ww[0], facts.writer[last] as number)) return false
    for (let i = from[last] as number; i < (from[last + 1] as number); i++) {
      const reader = to[i] as number
      if (reader !== writer && !isThere(shape.rw[2 * (readsOnly[reader] as number)] as NodePairs, reader)) return false
    }
    return true
  }
}

/** Marks the nodes at which a closing walk can start: those of each run's first writer, for keys with several runs. */
function sourcesOf(graph: KnownGraph): Uint8Array {
  const { facts, nodes, runs, shape } = graph
  const isSource = new Uint8Array(nodes)
  for (let run = 0; run < runs.count; run++) {
    if (graph.isAlone(run)) continue
    const node = (facts.writer[runs.first[run] as number] as number) * shape.stride
    for (let offset = 0; offset < shape.stride; offset++) if (shape.isSource[offset]) isSource[node + offset] = 1
  }
  return isSource
}
