/**
 * Over-approximates the transactions that a violation depends on, as the starting point for core minimization. The set has those on the
 * forbidden walks and, recursively, those on the walks that justify any derived order used.
 */
import { firstWhere } from '../../../core/bisect.ts'
import type { Budget } from '../../../core/budget.ts'
import { initialSlot } from '../facts.ts'
import { BareEdgeList } from '../graph/edge-list.ts'
import { type Groups, groupIndices } from '../graph/groups.ts'
import { strongComponents } from '../graph/strong-components.ts'
import type { DerivedOrders } from './infer-orders.ts'
import type { KnownGraph } from './known-graph.ts'
import type { FactsRestrictor } from './restrict-facts.ts'
import type { RunPairs } from './run-pairs.ts'

/** The cause of a violation that the search found. */
export type OrderViolation =
  /** A cycle in the graph. */
  | { readonly kind: 'cycle' }
  /** A walk from this transaction's node 0 to its node 1. */
  | { readonly kind: 'layers'; readonly transaction: number }
  /** Sets of incompatible literals, such that every assignment makes all literals of some set true. */
  | { readonly kind: 'lemmas'; readonly lemmas: readonly (readonly number[])[]; readonly pairs: RunPairs }

/** The maximum number of nodes tried as the start of a shortest cycle. */
const startsMax = 64

/**
 * Returns the transactions that a violation depends on, in ascending order.
 * @throws LimitReached
 */
export function supportOf(
  graph: KnownGraph,
  found: DerivedOrders,
  slots: FactsRestrictor,
  violation: OrderViolation,
  budget: Budget,
): Int32Array {
  const support = new SupportCollector(graph, found, slots, budget)
  switch (violation.kind) {
    case 'cycle':
      support.addCycle()
      break
    case 'layers':
      support.addWalk(violation.transaction * graph.shape.stride, violation.transaction * graph.shape.stride + 1, graph.arcs.length)
      break
    case 'lemmas':
      for (const lemma of violation.lemmas) support.addLemma(lemma, violation.pairs)
  }
  return support.transactions()
}

class SupportCollector {
  readonly #graph: KnownGraph
  readonly #found: DerivedOrders
  readonly #slots: FactsRestrictor
  readonly #members = new Set<number>()
  readonly #explained = new Set<number>()
  readonly #open: number[] = []
  readonly #runs = new Set<number>()
  readonly #parent: Int32Array
  #rows: (Groups & { readonly before: number }) | null = null

  readonly #budget: Budget

  constructor(graph: KnownGraph, found: DerivedOrders, slots: FactsRestrictor, budget: Budget) {
    this.#budget = budget
    this.#graph = graph
    this.#found = found
    this.#slots = slots
    this.#parent = new Int32Array(graph.nodes)
  }

  /** Adds the justifications of all pending derived orders, and returns the transactions in ascending order. */
  transactions(): Int32Array {
    for (let order = this.#open.pop(); order !== undefined; order = this.#open.pop()) {
      const { run, next, walkFrom, walkTo, arcsBefore } = this.#found
      this.#addRun(run[order] as number)
      this.#addRun(next[order] as number)
      this.addWalk(walkFrom[order] as number, walkTo[order] as number, arcsBefore[order] as number)
    }
    return Int32Array.from(this.#members).sort()
  }

  /** Adds a short cycle from the smallest cyclic component. */
  addCycle(): void {
    const { arcs, nodes } = this.#graph
    const components = strongComponents(arcs.toCsr(nodes))
    const members = components.members(components.smallestCyclic())
    let shortest: readonly number[] = []
    for (let i = 0; i < members.length; i += Math.ceil(members.length / startsMax)) {
      const node = members[i] as number
      const walk = this.#walk(node, node, arcs.length) ?? []
      if (shortest.length === 0 || walk.length < shortest.length) shortest = walk
    }
    this.#addArcs(shortest, arcs.length)
  }

  /** Adds a shortest walk that uses only the first `arcsBefore` arcs. */
  addWalk(from: number, to: number, arcsBefore: number): void {
    this.#addArcs(this.#walk(from, to, arcsBefore) ?? [], arcsBefore)
  }

  /** Adds the walk that closes if all literals of the lemma are true. */
  addLemma(literals: readonly number[], pairs: RunPairs): void {
    const graph = this.#graph
    const known = graph.arcs.length
    for (const literal of literals) {
      this.#addRun(pairs.earlier(literal))
      this.#addRun(pairs.later(literal))
      graph.addOrder(pairs.earlier(literal), pairs.later(literal))
    }
    // The lemma's arcs are temporary, so invalidate the cached adjacency before and after using them.
    this.#rows = null
    const closings = new BareEdgeList(16)
    const first = literals[0] as number
    graph.addClosings(pairs.earlier(first), pairs.later(first), closings)
    for (let i = 0; i < closings.length; i++) {
      const walk = this.#walk(closings.from[i] as number, closings.to[i] as number, graph.arcs.length)
      if (walk === null) continue
      this.#addArcs(walk, known)
      break
    }
    graph.arcs.length = known
    this.#rows = null
  }

  #addArcs(walk: readonly number[], known: number): void {
    const { arcs } = this.#graph
    let previous = -1
    for (const arc of walk) {
      for (const node of [arcs.from[arc] as number, arcs.to[arc] as number]) {
        const transaction = this.#graph.transactionOf(node)
        if (transaction === -1 || transaction === previous) continue
        this.#members.add(transaction)
        if (previous !== -1) this.#addReasons(previous, transaction)
        previous = transaction
      }
      if (arc < known) this.#explain(arc)
    }
  }

  /** Adds the transactions that a ww or rw edge between these two might rely on: the writers and runs of the versions involved. */
  #addReasons(from: number, to: number): void {
    const { facts } = this.#graph
    const keys = new Set(Array.from(this.#slots.slotsOf(to), (slot) => this.#slots.keyOf(slot)))
    for (let read = facts.readsFrom[from] as number; read < (facts.readsFrom[from + 1] as number); read++) {
      const slot = facts.readSlot[read] as number
      if (slot === initialSlot || !keys.has(facts.readKey[read] as number)) continue
      this.#members.add(facts.writer[slot] as number)
      this.#addRunOf(slot)
    }
    for (const slot of this.#slots.slotsOf(from)) if (keys.has(this.#slots.keyOf(slot))) this.#addRunOf(slot)
    for (const slot of this.#slots.slotsOf(to)) if (keys.has(this.#slots.keyOf(slot))) this.#addRunOf(slot)
  }

  /** Queues the derived order that added an arc, if any, for justification. */
  #explain(arc: number): void {
    const { firstArc } = this.#found
    const order = firstWhere(0, firstArc.length, (i) => (firstArc[i] as number) > arc) - 1
    if (order < 0 || this.#explained.has(order)) return
    this.#explained.add(order)
    this.#open.push(order)
  }

  #addRun(run: number): void {
    this.#addRunOf(this.#graph.runs.first[run] as number)
  }

  /** Adds the writers of a slot's run that are linked only by read-modify-write, as opposed to known positions. */
  #addRunOf(slot: number): void {
    const { facts, runs } = this.#graph
    const run = runs.runOf[slot] as number
    const key = this.#slots.keyOf(slot)
    const name = run === -1 ? -1 - key : run
    if (this.#runs.has(name)) return
    this.#runs.add(name)
    for (let at = (run === -1 ? runs.headFirst[key] : runs.first[run]) as number; at !== -1; at = runs.after[at] as number) {
      const next = runs.after[at] as number
      if (facts.place[at] === -1 || (next !== -1 && facts.place[next] === -1)) this.#members.add(facts.writer[at] as number)
    }
  }

  /** Returns the arcs of a shortest non-empty walk that uses only the first `arcsBefore` arcs, or null. */
  #walk(from: number, to: number, arcsBefore: number): number[] | null {
    const { arcs } = this.#graph
    const rows = this.#rowsBefore(arcsBefore)
    const parent = this.#parent.fill(-1)
    let near = [from]
    this.#budget.spend(parent.length >> 3)
    while (near.length > 0) {
      this.#budget.spend(16 * near.length)
      const far: number[] = []
      for (const node of near) {
        for (let i = rows.from[node] as number; i < (rows.from[node + 1] as number); i++) {
          const arc = rows.members[i] as number
          const next = arcs.to[arc] as number
          if (parent[next] !== -1) continue
          parent[next] = arc
          if (next === to) return this.#walkTo(from, to)
          far.push(next)
        }
      }
      near = far
    }
    return null
  }

  #walkTo(from: number, to: number): number[] {
    const { arcs } = this.#graph
    const walk: number[] = []
    for (let node = to; walk.length === 0 || node !== from; node = arcs.from[walk.at(-1) as number] as number) {
      walk.push(this.#parent[node] as number)
    }
    return walk.toReversed()
  }

  #rowsBefore(before: number): Groups {
    if (this.#rows?.before === before) return this.#rows
    const { arcs, nodes } = this.#graph
    this.#budget.spend(nodes + 3 * before)
    this.#rows = { before, ...groupIndices(arcs.from.subarray(0, before), nodes) }
    return this.#rows
  }
}
