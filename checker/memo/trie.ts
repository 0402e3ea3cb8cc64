/**
 * Decision trees that remember outcomes by what was read. An inner node names the next probe (a slot, or a part of
 * one) and branches on its value id; a leaf holds an outcome. A deterministic function that has read the same values so
 * far reads the same thing next, which is why one probe a node is enough.
 */
import { UserError } from '../../core/errors.ts'
import { extended } from '../../core/growing-array.ts'

const unexplored = -1

/** Computes what a probe reads of a state. */
export interface ProbeValues {
  value(probe: number, state: Int32Array): number
}

/** Probes that are slots. */
export const wholeSlots: ProbeValues = { value: (slot, state) => state[slot] as number }

export class Trie {
  // Four integers a node: the probe, two that tell where its children are, and how many it has. Most nodes have one child, which stands in the
  // node itself: the child, and ~value. The others have a stretch of the pool: where it starts, and its length. Where values are small, they are its
  // indexes. Else the stretch is a hash table of values and children in turn, which the lowest bit of the length tells.
  // A child is a node, ~leaf, or 0 for none. A root without a probe is `unexplored`, or has leaf n as -2 - n.
  #nodes: Int32Array = new Int32Array(4 * 64)
  #size = 1
  #pool: Int32Array = new Int32Array(256)
  #poolEnd = 0

  get bytes(): number {
    return this.#nodes.byteLength + this.#pool.byteLength
  }

  /** A fresh tree in the same tables. */
  root(): number {
    return this.#node(unexplored)
  }

  /** The leaf for these values of the probes, or -1. */
  find(root: number, values: Int32Array): number {
    const nodes = this.#nodes
    const first = nodes[4 * root] as number
    if (first < 0) return -2 - first
    let node = root
    while (node > 0) node = this.#child(node, values[nodes[4 * node] as number] as number)
    return ~node
  }

  /** As `find`, for probes that are computed. */
  findBy(root: number, probes: ProbeValues, state: Int32Array): number {
    const nodes = this.#nodes
    const first = nodes[4 * root] as number
    if (first < 0) return -2 - first
    let node = root
    while (node > 0) {
      const value = probes.value(nodes[4 * node] as number, state)
      node = nodes[4 * node + 2] === ~value ? (nodes[4 * node + 1] as number) : this.#child(node, value)
    }
    return ~node
  }

  /**
   * Remembers a leaf under the probes that were read, in the order in which they were read.
   * @throws UserError `impure` if the order contradicts what was seen before
   */
  record(root: number, path: readonly number[], probes: ProbeValues, state: Int32Array, leaf: number): void {
    const first = this.#nodes[4 * root] as number
    if (first === unexplored || (first < 0 && path.length === 0)) this.#nodes[4 * root] = path[0] ?? -2 - leaf
    let node = (this.#nodes[4 * root] as number) < 0 ? ~leaf : root
    for (let i = 0; i < path.length; i++) {
      const probe = path[i] as number
      if (node < 0 || this.#nodes[4 * node] !== probe)
        throw new UserError('impure', 'given the same values, it read a different part of the state than before')
      const value = probes.value(probe, state)
      const isLast = i + 1 === path.length
      let child = this.#child(node, value)
      if (child === 0) {
        child = isLast ? ~leaf : this.#node(path[i + 1] as number)
        this.#adopt(node, value, child)
      } else if (child < 0 && isLast) this.#set(node, value, ~leaf)
      node = child
    }
    if (node > 0) throw new UserError('impure', 'given the same values, it read less of the state than before')
  }

  #node(probe: number): number {
    const node = this.#size++
    if (4 * node === this.#nodes.length) this.#nodes = extended(this.#nodes, 8 * node)
    this.#nodes[4 * node] = probe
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

  /** Where a value is in a hash table, or where it would be. */
  #entry(start: number, room: number, value: number): number {
    const pool = this.#pool
    const mask = room - 3
    let at = (Math.imul(value, 0x9e3779b1) >>> (Math.clz32(room) + 1)) & mask
    while (pool[start + at] !== value && pool[start + at + 1] !== 0) at = (at + 2) & mask
    return start + at
  }

  #adopt(node: number, value: number, child: number): void {
    const nodes = this.#nodes
    const room = nodes[4 * node + 2] as number
    const children = (nodes[4 * node + 3] as number) + 1
    nodes[4 * node + 3] = children
    if (children === 1) nodes[4 * node + 2] = ~value
    else if (room < 0 || ((room & 1) === 1 ? 3 * children > room : value >= room)) this.#move(node, value)
    this.#set(node, value, child)
  }

  /** Sets a child for which there is room. */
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

  /** Moves the children of a node to a new stretch, which has room for a value. */
  #move(node: number, value: number): void {
    const nodes = this.#nodes
    const start = nodes[4 * node + 1] as number
    const room = nodes[4 * node + 2] as number
    const children = nodes[4 * node + 3] as number
    const isHashed = room > 0 && (room & 1) === 1
    // Values that are indexes are below the length.
    let largest = Math.max(value, room < 0 ? ~room : 0)
    if (isHashed) for (let at = start; at < start + room - 1; at += 2) largest = Math.max(largest, this.#pool[at] as number)
    // By index where at least an eighth of it is in use, so that no model can blow the pool up.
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

/** The smallest from 2 on that is at least so large. */
function powerOfTwo(least: number): number {
  return Math.max(2, 1 << (32 - Math.clz32(least - 1)))
}
