/**
 * The acyclicity theory of `OrderSolver`. It translates each literal into arcs of the level's graph, and explains conflicts.
 *
 * Invariants:
 *
 * - `graph` holds the known arcs plus those of the asserted literals, each labelled with its literal, and is acyclic.
 * - A failed `assert` leaves the arcs unchanged.
 * - The graph's topological order defines a candidate version order. Only runs that are adjacent in it need checking, since the other
 *   dependencies follow by transitivity.
 * - An adjacent pair needs a variable only if one of its arcs contradicts the topological order, or if the level is layered.
 * - A key is rechecked only if one of its readers or writers has moved in the order.
 */
import { GrowingArray } from '../../../core/growing-array.ts'
import { BareEdgeList } from '../graph/edge-list.ts'
import { type WrittenSlots, writtenSlots } from '../written-slots.ts'
import { IncrementalDag } from './incremental-dag.ts'
import type { KnownGraph } from './known-graph.ts'
import { RunPairs } from './run-pairs.ts'

export class OrderTheory {
  readonly graph: IncrementalDag
  /** The pairs of runs that have become solver variables. */
  readonly pairs: RunPairs
  readonly #known: KnownGraph
  readonly #written: WrittenSlots
  /** The dirty keys: those not yet checked, or whose readers or writers have moved since. */
  readonly #dirtyKeys: GrowingArray
  readonly #isDirty: Uint8Array
  /** The number of arcs that had been added before each asserted literal. Backtracking shrinks the graph to that size. */
  readonly #addedBefore: number[] = []
  readonly #arcs = new BareEdgeList(16)
  readonly #walks = new BareEdgeList(16)

  /** @param order a topological order of the known graph */
  constructor(known: KnownGraph, order: Int32Array) {
    const keys = known.runs.runsFrom.length - 1
    this.#known = known
    this.pairs = new RunPairs(known.runs.count)
    this.graph = new IncrementalDag(known.arcs.toCsr(known.nodes), known.arcs.toReversedCsr(known.nodes), order)
    this.#written = writtenSlots(known.facts)
    this.#dirtyKeys = new GrowingArray(Int32Array, keys)
    this.#isDirty = new Uint8Array(keys)
    for (let key = 0; key < keys; key++) this.#markDirty(key)
  }

  /**
   * Creates a variable for each adjacent pair of runs that needs one. Call only when all existing variables are asserted.
   * @returns false if there are none, in which case the topological order satisfies the level
   */
  addOpenPairs(): boolean {
    this.#markMovedKeys()
    const open: [run: number, next: number][] = []
    for (let i = 0; i < this.#dirtyKeys.length; i++) {
      const key = this.#dirtyKeys.array[i] as number
      this.#isDirty[key] = 0
      this.#collectOpenPairsOf(key, open)
    }
    this.#dirtyKeys.length = 0
    // Number the variables in topological order, so that related pairs are decided consecutively.
    open.sort(([a], [b]) => this.#positionOf(a) - this.#positionOf(b))
    for (const [run, next] of open) this.pairs.add(run, next)
    return open.length > 0
  }

  /**
   * Adds the arcs of a literal, unless they would close a forbidden cycle or walk.
   * @param cost the cost of including a literal in a conflict; the cheapest explanation is returned
   * @returns null on success, or else the literals on the closing walk, which cannot all be true together with this one
   */
  assert(literal: number, cost: (literal: number) => 0 | 1): number[] | null {
    const { graph } = this
    const before = graph.added
    const earlier = this.pairs.earlier(literal)
    const later = this.pairs.later(literal)
    this.#arcs.length = 0
    this.#known.addOrder(earlier, later, this.#arcs)
    for (let arc = 0; arc < this.#arcs.length; arc++) {
      const tail = this.#arcs.from[arc] as number
      const head = this.#arcs.to[arc] as number
      if (!graph.add(tail, head, literal)) return this.#conflict(head, tail, before, cost)
    }
    if (this.#known.shape.hasLayers) {
      this.#walks.length = 0
      this.#known.addWalksBack(earlier, later, this.#walks)
      for (let walk = 0; walk < this.#walks.length; walk++) {
        const from = this.#walks.from[walk] as number
        const to = this.#walks.to[walk] as number
        if (graph.reaches(from, to)) return this.#conflict(from, to, before, cost)
      }
    }
    this.#addedBefore.push(before)
    return null
  }

  /** Retracts all asserted literals except the first `count`. */
  shrinkTo(count: number): void {
    if (count >= this.#addedBefore.length) return
    this.graph.shrinkTo(this.#addedBefore[count] as number)
    this.#addedBefore.length = count
  }

  /** Returns the literal of a pair that agrees with the current topological order, as the solver's preferred phase. */
  preferredLiteral(pair: number): number {
    return this.#positionOf(this.pairs.earlier(2 * pair)) < this.#positionOf(this.pairs.later(2 * pair)) ? 2 * pair : 2 * pair + 1
  }

  /** Returns the nodes in a topological order of the known and asserted arcs. */
  order(): Int32Array {
    const order = new Int32Array(this.graph.position.length)
    for (let node = 0; node < order.length; node++) order[this.graph.position[node] as number] = node
    return order
  }

  #positionOf(run: number): number {
    const { facts, runs, shape } = this.#known
    return this.graph.position[(facts.writer[runs.first[run] as number] as number) * shape.stride + shape.writeNode] as number
  }

  #collectOpenPairsOf(key: number, open: [run: number, next: number][]): void {
    const { runsFrom } = this.#known.runs
    const start = runsFrom[key] as number
    const sorted = Array.from({ length: (runsFrom[key + 1] as number) - start }, (_, i) => start + i)
    sorted.sort((a, b) => this.#positionOf(a) - this.#positionOf(b))
    for (let i = 1; i < sorted.length; i++) {
      const run = sorted[i - 1] as number
      const next = sorted[i] as number
      // A topological order does not rule out walks between layers. Only `assert` checks those, so layered levels need every pair.
      const isOpen = this.#known.shape.hasLayers || !this.#agrees(run, next)
      if (isOpen && !this.pairs.has(run, next)) open.push([run, next])
    }
  }

  #agrees(run: number, next: number): boolean {
    const { position } = this.graph
    const arcs = this.#arcs
    arcs.length = 0
    this.#known.addOrder(run, next, arcs)
    for (let arc = 0; arc < arcs.length; arc++) {
      if ((position[arcs.from[arc] as number] as number) > (position[arcs.to[arc] as number] as number)) return false
    }
    return true
  }

  /** Marks as dirty every key that a repositioned transaction reads or writes. */
  #markMovedKeys(): void {
    const { facts } = this.#known
    const { moved } = this.graph
    const { from, slot, keyOf } = this.#written
    for (let i = 0; i < moved.length; i++) {
      const t = this.#known.transactionOf(moved.array[i] as number)
      if (t === -1) continue
      for (let at = from[t] as number; at < (from[t + 1] as number); at++) this.#markDirty(keyOf[slot[at] as number] as number)
      for (let read = facts.readsFrom[t] as number; read < (facts.readsFrom[t + 1] as number); read++)
        this.#markDirty(facts.readKey[read] as number)
    }
    this.graph.clearMoves()
  }

  #markDirty(key: number): void {
    if (this.#isDirty[key] === 1) return
    this.#isDirty[key] = 1
    this.#dirtyKeys.push(key)
  }

  #conflict(from: number, to: number, before: number, cost: (literal: number) => 0 | 1): number[] {
    const labels = this.graph.labelsOfWalk(from, to, cost)
    this.graph.shrinkTo(before)
    return [...new Set(labels)]
  }
}
