/**
 * Edge lists and directed graphs in compressed sparse row (CSR) form. Each node's edges are contiguous, in insertion order. Ten million
 * edges take 90 MB with kinds and keys, or 40 MB without, which is enough for reachability.
 */
import { extended } from '../../../core/growing-array.ts'
import { invariant } from '../../../core/invariant.ts'
import { boundsOf } from './groups.ts'

/** A CSR graph without edge labels. */
export interface BareCsr {
  /** The number of nodes, which are numbered from 0. */
  readonly nodes: number
  /** The `nodes + 1` offsets that delimit the edges of each node. A node's edges are the range [`from[node]`, `from[node + 1]`). */
  readonly from: Int32Array
  /** The target node of each edge. */
  readonly to: Int32Array
}

/** A CSR graph whose edges have a dependency kind and a key. */
export interface Csr extends BareCsr {
  /** The dependency kind of each edge, as defined in edge.ts. */
  readonly kind: Uint8Array
  /** The key that each edge concerns, or -1 if it has none. */
  readonly key: Int32Array
}

/** A growable list of unlabelled edges. Duplicates and self-loops are allowed. */
export class BareEdgeList {
  /** The number of edges. Lower it to discard the most recent ones. */
  length = 0
  /** The sources and targets. Only the first `length` entries are valid. */
  from: Int32Array
  to: Int32Array

  constructor(capacity = 1024) {
    this.from = new Int32Array(capacity)
    this.to = new Int32Array(capacity)
  }

  get bytes(): number {
    return 8 * this.from.length
  }

  add(from: number, to: number): void {
    if (this.length === this.from.length) {
      const capacity = Math.max(16, 2 * this.length)
      this.from = extended(this.from, capacity)
      this.to = extended(this.to, capacity)
    }
    const edge = this.length++
    this.from[edge] = from
    this.to[edge] = to
  }

  toCsr(nodes: number): BareCsr {
    return csrOf(this.from, this.to, this.length, nodes)
  }

  /** Builds the graph with every edge reversed. */
  toReversedCsr(nodes: number): BareCsr {
    return csrOf(this.to, this.from, this.length, nodes)
  }
}

/** A growable list of edges with kinds and keys. */
export class EdgeList {
  readonly #ends: BareEdgeList
  #kind: Uint8Array
  #key: Int32Array

  constructor(capacity = 1024) {
    this.#ends = new BareEdgeList(capacity)
    this.#kind = new Uint8Array(capacity)
    this.#key = new Int32Array(capacity)
  }

  get length(): number {
    return this.#ends.length
  }

  add(from: number, to: number, kind: number, key: number): void {
    const edge = this.#ends.length
    this.#ends.add(from, to)
    if (edge === this.#key.length) {
      this.#kind = extended(this.#kind, this.#ends.from.length)
      this.#key = extended(this.#key, this.#ends.from.length)
    }
    this.#kind[edge] = kind
    this.#key[edge] = key
  }

  toCsr(nodes: number): Csr {
    const { from: sources, to: targets, length } = this.#ends
    const from = rowsOf(sources, length, nodes)
    const next = from.slice()
    const to = new Int32Array(length)
    const kind = new Uint8Array(length)
    const key = new Int32Array(length)
    for (let edge = 0; edge < length; edge++) {
      const index = (next[sources[edge] as number] as number)++
      to[index] = targets[edge] as number
      kind[index] = this.#kind[edge] as number
      key[index] = this.#key[edge] as number
    }
    return { nodes, from, to, kind, key }
  }
}

function csrOf(sources: Int32Array, targets: Int32Array, length: number, nodes: number): BareCsr {
  const from = rowsOf(sources, length, nodes)
  const next = from.slice()
  const to = new Int32Array(length)
  for (let edge = 0; edge < length; edge++) to[(next[sources[edge] as number] as number)++] = targets[edge] as number
  return { nodes, from, to }
}

function rowsOf(sources: Int32Array, length: number, nodes: number): Int32Array {
  const from = boundsOf(sources.subarray(0, length), nodes)
  invariant(from[nodes] === length, `every edge leaves one of ${nodes} nodes`)
  return from
}
