/** The two segment trees of the stack procedure: one counts the intervals that cover each position, the other answers stabbing queries. */
import { at, sortedIndexes } from './positions.ts'

/** A count above any real one, which stops a position from being reported again. */
const reportedCount = 2 ** 29

/**
 * Counts the intervals that cover each position while intervals are removed. `next` reports each position once when no interval covers it.
 * With `withOwners`, it also reports it once before that if exactly one does. To achieve this, the count of a position in that first stage
 * is stored minus one.
 */
export class PositionCounts {
  readonly #leaves: number
  /** The minimum count in each node's subtree. It includes `#added`, the amount added to the whole subtree. */
  readonly #minimum: Int32Array
  readonly #added: Int32Array
  /** The XOR of the interval indexes stored at each node. If only one interval covers a leaf, the XOR along its path is that index. */
  readonly #indices: Int32Array
  readonly #stage: Uint8Array
  readonly #low: Int32Array
  readonly #high: Int32Array

  /** Counts the open intervals (low, high) over positions 0 to `size - 1`. Intervals that contain no position are ignored. */
  constructor(low: Int32Array, high: Int32Array, size: number, withOwners: boolean) {
    let leaves = 1
    while (leaves < size) leaves *= 2
    this.#leaves = leaves
    this.#minimum = new Int32Array(2 * leaves).fill(reportedCount)
    this.#added = new Int32Array(leaves)
    this.#indices = new Int32Array(2 * leaves)
    this.#stage = new Uint8Array(size).fill(withOwners ? 1 : 2)
    this.#low = low
    this.#high = high
    const change = new Int32Array(size + 1)
    const turn = new Int32Array(size + 1)
    for (let i = 0; i < low.length; i++) {
      const [first, last] = [at(low, i) + 1, at(high, i) - 1]
      if (first > last) continue
      change[first] = at(change, first) + 1
      change[last + 1] = at(change, last + 1) - 1
      turn[first] = at(turn, first) ^ i
      turn[last + 1] = at(turn, last + 1) ^ i
    }
    let count = withOwners ? -1 : 0
    let index = 0
    for (let p = 0; p < size; p++) {
      count += at(change, p)
      index ^= at(turn, p)
      this.#minimum[leaves + p] = count
      this.#indices[leaves + p] = index
    }
    for (let node = leaves - 1; node > 0; node--) this.#pull(node)
  }

  removeInterval(index: number): void {
    const [first, last] = [at(this.#low, index) + 1, at(this.#high, index) - 1]
    if (first > last) return
    let left = first + this.#leaves
    let right = last + this.#leaves + 1
    for (; left < right; left >>= 1, right >>= 1) {
      if (left & 1) this.#bump(left++, -1, index)
      if (right & 1) this.#bump(--right, -1, index)
    }
    this.#pullAbove(first + this.#leaves)
    this.#pullAbove(last + this.#leaves)
  }

  /**
   * Returns the next position to report, with the index of the only interval that covers it, or -1 if none does. Returns `null` if there is
   * no such position until more intervals are removed.
   */
  next(): { readonly position: number; readonly owner: number } | null {
    if (at(this.#minimum, 1) > 0) return null
    let node = 1
    let owner = 0
    while (node < this.#leaves) {
      owner ^= at(this.#indices, node)
      node = 2 * node + (at(this.#minimum, 2 * node) <= at(this.#minimum, 2 * node + 1) ? 0 : 1)
    }
    owner ^= at(this.#indices, node)
    const isHeld = this.#stage[node - this.#leaves] === 1 && at(this.#minimum, 1) === 0
    const position = node - this.#leaves
    this.#minimum[node] = isHeld ? at(this.#minimum, node) + 1 : reportedCount
    this.#stage[position] = 2
    this.#pullAbove(node)
    return { position, owner: isHeld ? owner : -1 }
  }

  #bump(node: number, by: number, index: number): void {
    this.#minimum[node] = at(this.#minimum, node) + by
    this.#indices[node] = at(this.#indices, node) ^ index
    if (node < this.#leaves) this.#added[node] = at(this.#added, node) + by
  }

  #pull(node: number): void {
    this.#minimum[node] = Math.min(at(this.#minimum, 2 * node), at(this.#minimum, 2 * node + 1)) + at(this.#added, node)
  }

  #pullAbove(leaf: number): void {
    for (let node = leaf >> 1; node > 0; node >>= 1) this.#pull(node)
  }
}

/** Closed intervals in groups. A stabbing query removes and returns one interval of a group that contains a given position. */
export class StabbingTree {
  readonly #leaves: number
  /** The latest end among the remaining intervals in each node's subtree. */
  readonly #maxEnd: Int32Array
  /** The interval indexes, sorted by group and then by start. */
  readonly #order: Int32Array
  readonly #begin: Int32Array
  readonly #groupStart: Int32Array

  /** Builds the tree. Group numbers are below `groups`. An interval with group -1 is never returned. */
  constructor(intervals: { group: Int32Array; begin: Int32Array; finish: Int32Array }, groups: number, end: number) {
    const { group, begin, finish } = intervals
    const byBegin = sortedIndexes(begin, end)
    const byGroup = sortedIndexes(
      byBegin.map((i) => at(group, i) + 1),
      groups,
    )
    this.#order = byGroup.map((i) => at(byBegin, i))
    this.#begin = this.#order.map((i) => at(begin, i))
    this.#groupStart = new Int32Array(groups + 2)
    for (const number of group) this.#groupStart[number + 2] = at(this.#groupStart, number + 2) + 1
    for (let number = 1; number < groups + 2; number++)
      this.#groupStart[number] = at(this.#groupStart, number) + at(this.#groupStart, number - 1)
    let leaves = 1
    while (leaves < group.length) leaves *= 2
    this.#leaves = leaves
    this.#maxEnd = new Int32Array(2 * leaves).fill(-1)
    for (const [slot, i] of this.#order.entries()) this.#maxEnd[leaves + slot] = at(finish, i)
    for (let node = leaves - 1; node > 0; node--) this.#pull(node)
  }

  /** Removes an interval of the group that contains the position, and returns its index, or -1 if there is none. */
  take(group: number, position: number): number {
    const slot = this.#firstEndingFrom(at(this.#groupStart, group + 1), position)
    if (slot >= at(this.#groupStart, group + 2) || at(this.#begin, slot) > position) return -1
    this.#maxEnd[this.#leaves + slot] = -1
    for (let node = (this.#leaves + slot) >> 1; node > 0; node >>= 1) this.#pull(node)
    return at(this.#order, slot)
  }

  /** Returns the first index in `#order`, at or after `from`, of a remaining interval that ends at or after `position`. */
  #firstEndingFrom(from: number, position: number): number {
    if (from >= this.#order.length) return this.#order.length
    let node = from + this.#leaves
    while (at(this.#maxEnd, node) < position) {
      while (node & 1) node >>= 1
      if (node === 0) return this.#order.length
      node++
    }
    while (node < this.#leaves) node = 2 * node + (at(this.#maxEnd, 2 * node) < position ? 1 : 0)
    return node - this.#leaves
  }

  #pull(node: number): void {
    this.#maxEnd[node] = Math.max(at(this.#maxEnd, 2 * node), at(this.#maxEnd, 2 * node + 1))
  }
}
