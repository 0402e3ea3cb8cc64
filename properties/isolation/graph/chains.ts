/**
 * A reachability index for a DAG, by chain decomposition (Jagadish, A compression technique to materialize transitive closure, TODS 1990).
 *
 * The source nodes are covered by chains, each a path in the graph. Every node gets a vector clock that holds, per chain, the last position
 * that reaches it. Sessions yield few long chains. If there would be many chains, each source becomes its own chain and the clocks become
 * bitsets. If the clocks exceed the memory limit, they are computed for a range of chains at a time.
 */
import type { Budget } from '../../../core/budget.ts'
import type { BareCsr } from './edge-list.ts'

/** A decomposition of a DAG's source nodes into disjoint paths. */
export interface Chains {
  readonly count: number
  /** The chain that contains each node, or -1 if none does. */
  readonly chain: Int32Array
  /** The position of each node in its chain. */
  readonly position: Int32Array
  /** Whether every chain is a single node, so that clocks are bitsets. */
  readonly areSingle: boolean
}

/**
 * Greedily covers the source nodes with chains.
 * @param order a topological order of the nodes
 * @param isSource per node, 1 if it must be in a chain
 * @param successor per node, a predetermined next node in its chain, or -1. The graph must have a path to it.
 */
export function chainsOf({ nodes, from, to }: BareCsr, order: Int32Array, isSource: Uint8Array, successor: Int32Array): Chains {
  const chain = new Int32Array(nodes).fill(-1)
  const position = new Int32Array(nodes)
  const isTaken = new Uint8Array(nodes)
  for (const next of successor) if (next !== -1) isTaken[next] = 1
  let count = 0
  for (const node of order) {
    if (chain[node] === -1) chain[node] = count++
    let next = successor[node] ?? -1
    for (let arc = from[node] as number; next === -1 && arc < (from[node + 1] as number); arc++) {
      if (!isTaken[to[arc] as number]) next = to[arc] as number
    }
    if (next === -1) continue
    isTaken[next] = 1
    chain[next] = chain[node] as number
    position[next] = (position[node] as number) + 1
  }
  const sources = isSource.reduce((sum, is) => sum + is, 0)
  const used = dropChainsWithoutSource(chain, isSource, count)
  if (used * 32 <= sources || used <= 64) return { count: used, chain, position, areSingle: false }
  let single = 0
  for (let node = 0; node < nodes; node++) chain[node] = isSource[node] ? single++ : -1
  return { count: single, chain, position: position.fill(0), areSingle: true }
}

/** Returns the reversed graph, with each node's predecessors in descending topological order. */
export function latestFirst({ nodes, from, to }: BareCsr, order: Int32Array): BareCsr {
  const into = new Int32Array(nodes + 1)
  for (let arc = 0; arc < to.length; arc++) into[(to[arc] as number) + 1] = (into[(to[arc] as number) + 1] as number) + 1
  for (let node = 0; node < nodes; node++) into[node + 1] = (into[node + 1] as number) + (into[node] as number)
  const next = into.slice(0, nodes)
  const tails = new Int32Array(to.length)
  for (let i = nodes - 1; i >= 0; i--) {
    const node = order[i] as number
    for (let arc = from[node] as number; arc < (from[node + 1] as number); arc++) tails[(next[to[arc] as number] as number)++] = node
  }
  return { nodes, from: into, to: tails }
}

/** Drops the chains that contain no source and renumbers the rest in place. Returns their count. */
function dropChainsWithoutSource(chain: Int32Array, isSource: Uint8Array, count: number): number {
  const number = new Int32Array(count).fill(-1)
  let used = 0
  for (let node = 0; node < chain.length; node++) {
    if (isSource[node] && number[chain[node] as number] === -1) number[chain[node] as number] = used++
  }
  for (let node = 0; node < chain.length; node++) chain[node] = number[chain[node] as number] as number
  return used
}

/** Vector clocks that answer reachability queries from the chains in the range [`first`, `first + width`). */
export class Clocks {
  readonly first: number
  readonly width: number
  readonly #chains: Chains
  /** The words per clock. A word holds one chain's last reaching position plus one (0 if none) or, for single-node chains, 32 bits. */
  readonly #words: number
  readonly #clocks: Int32Array

  /** Returns the number of chains whose clocks fit in `bytes`, at least one word's worth. */
  static width({ count, areSingle }: Chains, nodes: number, bytes: number): number {
    const numbers = Math.max(1, Math.floor(bytes / 4 / nodes))
    return Math.min(count, areSingle ? 32 * numbers : numbers)
  }

  static bytes({ areSingle }: Chains, nodes: number, width: number): number {
    return 4 * nodes * (areSingle ? (width + 31) >> 5 : width)
  }

  /** @param memory a zeroed array of at least `Clocks.bytes` bytes */
  constructor(chains: Chains, first: number, width: number, memory: Int32Array) {
    this.#chains = chains
    this.first = first
    this.width = Math.min(width, chains.count - first)
    this.#words = chains.areSingle ? (this.width + 31) >> 5 : this.width
    this.#clocks = memory
  }

  /**
   * Computes the clocks of the nodes in `order`.
   * @param predecessors in descending topological order, so that most can be skipped as already covered by a later one
   * @param order a topological order, or a contiguous slice of one. Paths through other nodes are ignored.
   * @throws LimitReached
   */
  fill({ from, to }: BareCsr, order: Int32Array, budget: Budget): void {
    const far = this.#clocks
    const words = this.#words
    const { areSingle } = this.#chains
    for (const node of order) {
      const at = node * words
      const end = from[node + 1] as number
      for (let arc = from[node] as number; arc < end; arc++) {
        const previous = to[arc] as number
        if (this.reaches(previous, node)) continue
        const own = previous * words
        if (areSingle) {
          for (let w = 0; w < words; w++) far[at + w] = (far[at + w] as number) | (far[own + w] as number)
          continue
        }
        for (let c = 0; c < words; c++) {
          const its = far[own + c] as number
          if ((far[at + c] as number) < its) far[at + c] = its
        }
      }
      this.#enter(node)
      budget.spend(1 + words * (end - (from[node] as number)))
    }
  }

  /** Zeroes the clocks that `fill` computed for the same `order`. */
  clear(order: Int32Array): void {
    for (const node of order) this.#clocks.fill(0, node * this.#words, (node + 1) * this.#words)
  }

  /** Returns the last position in `chain` that reaches `node`, counting the node itself, or -1 if there is none. */
  lastReaching(node: number, chain: number): number {
    const own = chain - this.first
    if (!this.#chains.areSingle) return (this.#clocks[node * this.#words + own] as number) - 1
    return (((this.#clocks[node * this.#words + (own >> 5)] as number) >> (own & 31)) & 1) - 1
  }

  /** Returns whether these clocks cover the chain. */
  has(chain: number): boolean {
    return chain >= this.first && chain < this.first + this.width
  }

  /** Returns whether `node` reaches `other`. Returns false if these clocks do not cover the chain of `node`. */
  reaches(node: number, other: number): boolean {
    const chain = this.#chains.chain[node] as number
    return this.has(chain) && this.lastReaching(other, chain) >= (this.#chains.position[node] as number)
  }

  #enter(node: number): void {
    const chain = this.#chains.chain[node] as number
    if (!this.has(chain)) return
    const own = chain - this.first
    if (this.#chains.areSingle) {
      const at = node * this.#words + (own >> 5)
      this.#clocks[at] = (this.#clocks[at] as number) | (1 << (own & 31))
    } else {
      const at = node * this.#words + own
      this.#clocks[at] = Math.max(this.#clocks[at] as number, (this.#chains.position[node] as number) + 1)
    }
  }
}
