/**
 * The level's graph for one branch of a proof. Unlike `KnownGraph`, it has an explicit edge for every dependency and no helper nodes, and
 * each edge records the write order that it relies on. It favours short cycles over speed, so it suits only small cores.
 */
import type { Budget } from '../../../core/budget.ts'
import { pushTo } from '../../../core/groups.ts'
import { rw, ww } from '../edge.ts'
import type { Facts } from '../facts.ts'
import { readersOf } from '../graph/readers.ts'
import { topologicalOrder } from '../graph/topological-order.ts'
import type { LevelOrder } from '../level.ts'
import type { ByReadOnly, LevelShape, NodePairs } from './level-shape.ts'
import type { CycleProof } from './proof.ts'
import { edgesOfOrder, knownEdges, type ProofEdge, type SlotOrder } from './proof-edges.ts'

/** A derived order, with the forbidden cycle that the opposite order would close. */
interface ForcedSlotOrder {
  readonly order: SlotOrder
  readonly otherwise: readonly ProofEdge[]
}

interface Arc {
  readonly to: number
  /** The dependency that the arc represents, or null for an arc between the nodes of one transaction. */
  readonly edge: ProofEdge | null
}

interface ProofContext {
  readonly facts: Facts
  readonly shape: LevelShape
  readonly readsOnly: readonly boolean[]
  /** The readers of each slot, followed by those of each key's initial version. */
  readonly readers: readonly Int32Array[]
  readonly budget: Budget
}

export class ProofState {
  /** The pairs of slots whose order is undecided, each listed once. */
  open: readonly SlotOrder[]
  readonly #context: ProofContext
  #forced: readonly ForcedSlotOrder[]
  #arcs: readonly (readonly Arc[])[]
  /** The cached transitive closure, as a bitset of reachable nodes per node, or null if it must be recomputed. */
  #reached: Int32Array | null = null

  private constructor(
    context: ProofContext,
    open: readonly SlotOrder[],
    forced: readonly ForcedSlotOrder[],
    arcs: readonly (readonly Arc[])[],
  ) {
    this.#context = context
    this.open = open
    this.#forced = forced
    this.#arcs = arcs
  }

  /** Creates the initial state. Its methods throw `LimitReached` when the budget runs out. */
  static of(facts: Facts, shape: LevelShape, order: LevelOrder, budget: Budget): ProofState {
    const writes = new Set(facts.writer)
    const readsOnly = Array.from({ length: facts.table.count }, (_, t) => shape.distinguishesReadOnly && !writes.has(t))
    const arcs = Array.from({ length: facts.table.count * shape.stride }, (_, node) => {
      const at = node % shape.stride
      return shape.inner.flatMap((offset, i): Arc[] =>
        i % 2 === 0 && offset === at ? [{ to: node - at + (shape.inner[i + 1] as number), edge: null }] : [],
      )
    })
    const { nodes, from, to } = readersOf(facts)
    const readers = Array.from({ length: nodes }, (_, version) => to.subarray(from[version], from[version + 1]))
    const { edges, open } = knownEdges(facts, readers, order)
    const state = new ProofState({ facts, shape, readsOnly, readers, budget }, open, [], arcs)
    state.#add(edges)
    return state
  }

  copy(): ProofState {
    return new ProofState(this.#context, this.open, this.#forced, this.#arcs)
  }

  /** Assumes an order, as one case of a split. */
  assume(order: SlotOrder): void {
    const { facts, readers } = this.#context
    this.open = this.open.filter((pair) => !isOfSamePair(pair, order))
    this.#add(edgesOfOrder(facts, readers, order))
  }

  /** Adds a derived order. `otherwise` is the forbidden cycle that the opposite order would close. */
  force(order: SlotOrder, otherwise: readonly ProofEdge[]): void {
    this.assume(order)
    this.#forced = [...this.#forced, { order, otherwise }]
  }

  /** Returns a short cycle that the level forbids, or null if there is none. */
  forbiddenCycle(): readonly ProofEdge[] | null {
    const { shape } = this.#context
    const reached = this.#closure()
    let shortest: readonly ProofEdge[] | null = null
    for (let node = 0; node < this.#arcs.length; node++) {
      const ends = shape.hasLayers && node % shape.stride === 0 ? [node, node + 1] : [node]
      for (const end of ends) {
        if (reached !== null && !this.#reaches(reached, node, end)) continue
        const walk = this.#walk(node, end, shortest?.length ?? Number.POSITIVE_INFINITY)
        if (walk !== null && (shortest === null || walk.length < shortest.length)) shortest = walk
      }
    }
    return shortest
  }

  /** Returns a short forbidden cycle that `order` would close, or null. The current graph must have no forbidden cycle. */
  cycleClosedBy(order: SlotOrder): readonly ProofEdge[] | null {
    const { facts, readers, shape } = this.#context
    const reached = this.#closure()
    if (reached === null) return null
    let shortest: readonly ProofEdge[] | null = null
    for (const edge of edgesOfOrder(facts, readers, order)) {
      const closings = this.#pairsOf(edge, shape.closings)
      for (let i = 0; i < closings.length; i += 2) {
        const from = edge.to * shape.stride + (closings[i] as number)
        const to = edge.from * shape.stride + (closings[i + 1] as number)
        if (!this.#reaches(reached, from, to)) continue
        const walk = this.#walk(from, to, (shortest?.length ?? Number.POSITIVE_INFINITY) - 1)
        if (walk !== null) shortest = [edge, ...walk]
      }
    }
    return shortest
  }

  /** Builds a proof from a forbidden cycle, including only the derived orders that it transitively relies on. */
  proof(cycle: readonly ProofEdge[]): CycleProof {
    const { facts } = this.#context
    const needed = new Set(cycle.map(({ order }) => order))
    const orders = this.#forced.toReversed().filter(({ order, otherwise }) => {
      if (!needed.has(order)) return false
      for (const edge of otherwise) needed.add(edge.order)
      return true
    })
    return {
      kind: 'cycle',
      cycle: cycle.map(asStep),
      orders: orders.toReversed().map(({ order, otherwise }) => ({
        key: order.key,
        first: facts.writer[order.first] as number,
        second: facts.writer[order.second] as number,
        otherwise: otherwise.map(asStep),
      })),
    }
  }

  #add(edges: readonly ProofEdge[]): void {
    const { stride } = this.#context.shape
    const added = new Map<number, Arc[]>()
    for (const edge of edges) {
      const pairs = this.#pairsOf(edge, this.#context.shape)
      for (let i = 0; i < pairs.length; i += 2) {
        const from = edge.from * stride + (pairs[i] as number)
        pushTo(added, from, { to: edge.to * stride + (pairs[i + 1] as number), edge })
      }
    }
    this.#arcs = this.#arcs.map((arcs, node) => (added.has(node) ? [...arcs, ...(added.get(node) as Arc[])] : arcs))
    this.#reached = null
  }

  #pairsOf(edge: ProofEdge, of: { readonly ww: ByReadOnly; readonly rw: ByReadOnly; readonly dep?: ByReadOnly }): NodePairs {
    const { readsOnly } = this.#context
    const kinds = edge.kind === ww ? of.ww : edge.kind === rw ? of.rw : of.dep
    return kinds?.[2 * Number(readsOnly[edge.from]) + Number(readsOnly[edge.to])] ?? []
  }

  #reaches(reached: Int32Array, from: number, to: number): boolean {
    const words = (this.#arcs.length + 31) >> 5
    return (((reached[from * words + (to >> 5)] as number) >> (to & 31)) & 1) === 1
  }

  /** Returns the transitive closure, or null if the graph is cyclic. */
  #closure(): Int32Array | null {
    if (this.#reached !== null) return this.#reached
    const nodes = this.#arcs.length
    const from = new Int32Array(nodes + 1)
    for (const [node, arcs] of this.#arcs.entries()) from[node + 1] = (from[node] as number) + arcs.length
    const order = topologicalOrder({ nodes, from, to: Int32Array.from(this.#arcs.flatMap((arcs) => arcs.map(({ to }) => to))) })
    if (order === null) return null
    const words = (nodes + 31) >> 5
    this.#context.budget.spend(words * (from[nodes] as number))
    const reached = new Int32Array(nodes * words)
    for (const node of order.toReversed()) {
      for (const { to } of this.#arcs[node] as readonly Arc[]) {
        for (let w = 0; w < words; w++)
          reached[node * words + w] = (reached[node * words + w] as number) | (reached[to * words + w] as number)
        const at = node * words + (to >> 5)
        reached[at] = (reached[at] as number) | (1 << (to & 31))
      }
    }
    this.#reached = reached
    return reached
  }

  /** Returns the edges of a shortest non-empty walk, or null if there is none with fewer than `below` edges. */
  #walk(from: number, to: number, below: number): readonly ProofEdge[] | null {
    const parent = new Map<number, { readonly node: number; readonly edge: ProofEdge | null; readonly length: number }>()
    // 0-1 BFS: arcs within a transaction have length zero.
    let near = [from]
    for (let length = 0; near.length > 0 && length < below; length++) {
      const far: number[] = []
      for (let node = near.pop(); node !== undefined; node = near.pop()) {
        this.#context.budget.spend(8 * (this.#arcs[node] as readonly Arc[]).length)
        for (const { to: next, edge } of this.#arcs[node] as readonly Arc[]) {
          const known = parent.get(next)
          const reached = edge === null ? length : length + 1
          if (known !== undefined && known.length <= reached) continue
          parent.set(next, { node, edge, length: reached })
          if (edge === null) near.push(next)
          else far.push(next)
        }
      }
      near = far.filter((node) => parent.get(node)?.length === length + 1)
      if ((parent.get(to)?.length ?? below) <= length + 1) break
    }
    const found = parent.get(to)
    if (found === undefined || found.length >= below) return null
    const edges: ProofEdge[] = []
    for (let at = found; ; at = parent.get(at.node) as typeof found) {
      if (at.edge !== null) edges.push(at.edge)
      if (at.node === from) return edges.toReversed()
    }
  }
}

function isOfSamePair(a: SlotOrder, b: SlotOrder): boolean {
  return (a.first === b.first && a.second === b.second) || (a.first === b.second && a.second === b.first)
}

function asStep({ from, kind, key }: ProofEdge): CycleProof['cycle'][number] {
  return { transaction: from, kind, key }
}
