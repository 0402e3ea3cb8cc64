/**
 * Decision trees that map the values of a read set to a leaf, a non-negative integer. An inner node names the next projection and branches
 * on its value.
 *
 * Invariant: a deterministic function that has read the same values so far reads the same projection next, or stops. One projection per
 * node therefore suffices, and `record` reports a contradiction as impurity. Many trees share one pair of arrays, and are freed together.
 */
import { cacheUsage } from '../../core/cache-usage.ts'
import { UserError } from '../../core/errors.ts'
import { extended } from '../../core/growing-array.ts'

/** The estimated bytes of a node and of a leaf, with spare capacity. A leaf includes the result object that it usually stands for. */
const [nodeBytes, leafBytes] = [32, 160]

/** Evaluates projections in a state. */
export interface ProjectionValues {
  value(projection: number, state: Int32Array): number
}

/** Evaluates projections that are slot numbers. */
export const wholeSlots: ProjectionValues = { value: (slot, state) => state[slot] as number }

export class Trie {
  // A node is four integers: [projection, start, room, number of children]. The sign and parity of `room` select how children are stored:
  // - negative: a single inline child. `start` is the child, and `room` is ~value.
  // - even: `room` entries of the pool from `start`, indexed by value.
  // - odd: a hash table of (value, child) pairs in `room - 1` entries of the pool from `start`.
  // A child is a node (positive), ~leaf (negative), or 0 for none.
  #nodes: Int32Array = new Int32Array(4 * 64)
  #size = 1
  #pool: Int32Array = new Int32Array(256)
  #poolEnd = 0
  /** The top of each tree, encoded like a child. */
  #roots: Int32Array = new Int32Array(16)
  #rootCount = 1

  get bytes(): number {
    return this.#nodes.byteLength + this.#pool.byteLength + this.#roots.byteLength
  }

  /** Empties every tree, and frees its nodes. The roots remain valid. */
  clear(): void {
    this.#nodes = new Int32Array(4 * 64)
    this.#size = 1
    this.#pool = new Int32Array(256)
    this.#poolEnd = 0
    this.#roots.fill(0)
  }

  /** Creates an empty tree and returns its root, which is positive. */
  root(): number {
    if (this.#rootCount === this.#roots.length) this.#roots = extended(this.#roots, 2 * this.#rootCount)
    return this.#rootCount++
  }

  /** Returns the leaf for a state, or -1. `values` is indexed by projection. */
  find(root: number, values: Int32Array): number {
    const nodes = this.#nodes
    let node = this.#roots[root] as number
    while (node > 0) node = this.#child(node, values[nodes[4 * node] as number] as number)
    return ~node
  }

  /** Like `find`, but evaluates each projection on demand. */
  findBy(root: number, projections: ProjectionValues, state: Int32Array): number {
    const nodes = this.#nodes
    let node = this.#roots[root] as number
    while (node > 0) {
      const value = projections.value(nodes[4 * node] as number, state)
      node = nodes[4 * node + 2] === ~value ? (nodes[4 * node + 1] as number) : this.#child(node, value)
    }
    return ~node
  }

  /**
   * Stores a leaf under the values of the projections in `path`, which must be in read order. Replaces an existing leaf.
   * @throws UserError `impure` if the path contradicts an earlier one
   */
  record(root: number, path: readonly number[], projections: ProjectionValues, state: Int32Array, leaf: number): void {
    let node = this.#roots[root] as number
    if (node === 0 || (node < 0 && path.length === 0)) {
      node = path.length === 0 ? ~leaf : this.#createNode(path[0] as number)
      this.#roots[root] = node
    }
    cacheUsage.bytes += leafBytes
    for (let i = 0; i < path.length; i++) {
      const projection = path[i] as number
      if (node < 0 || this.#nodes[4 * node] !== projection)
        throw new UserError('impure', 'given the same values, it read a different part of the state than before')
      const value = projections.value(projection, state)
      const isLast = i + 1 === path.length
      let child = this.#child(node, value)
      if (child === 0) {
        child = isLast ? ~leaf : this.#createNode(path[i + 1] as number)
        this.#addChild(node, value, child)
      } else if (child < 0 && isLast) this.#set(node, value, ~leaf)
      node = child
    }
    if (node > 0) throw new UserError('impure', 'given the same values, it read less of the state than before')
  }

  #createNode(projection: number): number {
    cacheUsage.bytes += nodeBytes
    const node = this.#size++
    if (4 * node === this.#nodes.length) this.#nodes = extended(this.#nodes, 8 * node)
    this.#nodes[4 * node] = projection
    return node
  }

  #child(node: number, value: number): number {
    const nodes = this.#nodes
    const start = nodes[4 * node + 1] as number
    const room = nodes[4 * node + 2] as number
    if (room < 0) return ~room === value ? start : 0
    if ((room & 1) === 1) return this.#pool[this.#entry(start, room, value) + 1] as number
    return value < room ? (this.#pool[start + value] as number) : 0
  }

  /** Returns the pool offset of a value in a hash table, or of the free entry for it. */
  #entry(start: number, room: number, value: number): number {
    const pool = this.#pool
    const mask = room - 3
    let at = (Math.imul(value, 0x9e3779b1) >>> (Math.clz32(room) + 1)) & mask
    while (pool[start + at] !== value && pool[start + at + 1] !== 0) at = (at + 2) & mask
    return start + at
  }

  #addChild(node: number, value: number, child: number): void {
    const nodes = this.#nodes
    const room = nodes[4 * node + 2] as number
    const children = (nodes[4 * node + 3] as number) + 1
    nodes[4 * node + 3] = children
    if (children === 1) nodes[4 * node + 2] = ~value
    else if (room < 0 || ((room & 1) === 1 ? 3 * children > room : value >= room)) this.#growChildren(node, value)
    this.#set(node, value, child)
  }

  /** Sets a child. The node must have room for it. */
  #set(node: number, value: number, child: number): void {
    const start = this.#nodes[4 * node + 1] as number
    const room = this.#nodes[4 * node + 2] as number
    if (room < 0) this.#nodes[4 * node + 1] = child
    else if ((room & 1) === 0) this.#pool[start + value] = child
    else {
      const at = this.#entry(start, room, value)
      this.#pool[at] = value
      this.#pool[at + 1] = child
    }
  }

  /** Moves a node's children to a new range of the pool that also has room for `value`. */
  #growChildren(node: number, value: number): void {
    const nodes = this.#nodes
    const start = nodes[4 * node + 1] as number
    const room = nodes[4 * node + 2] as number
    const children = nodes[4 * node + 3] as number
    const isHashed = room > 0 && (room & 1) === 1
    // Indexed children need no scan, because a `value` that does not fit exceeds them all.
    let largest = Math.max(value, room < 0 ? ~room : 0)
    if (isHashed) for (let at = start; at < start + room - 1; at += 2) largest = Math.max(largest, this.#pool[at] as number)
    // Indexes by value only if at least an eighth of the values is in use, which bounds the size of the pool.
    const isIndexed = largest < 8 * children
    const length = powerOfTwo(isIndexed ? largest + 1 : 3 * children)
    nodes[4 * node + 1] = this.#poolEnd
    nodes[4 * node + 2] = isIndexed ? length : length + 1
    this.#poolEnd += length
    if (this.#poolEnd > this.#pool.length) this.#pool = extended(this.#pool, 2 * this.#poolEnd)
    if (room < 0) this.#set(node, ~room, start)
    const pool = this.#pool
    for (let at = isHashed ? 1 : 0; at < room; at += isHashed ? 2 : 1) {
      const child = pool[start + at] as number
      if (child !== 0) this.#set(node, isHashed ? (pool[start + at - 1] as number) : at, child)
    }
  }
}

/** Returns the smallest power of two that is at least `least` and at least 2. */
function powerOfTwo(least: number): number {
  return Math.max(2, 1 << (32 - Math.clz32(least - 1)))
}
