/**
 * A DAG with incremental cycle detection, whose added arcs can be removed in stack order (Pearce and Kelly, A dynamic topological sort
 * algorithm for directed acyclic graphs, JEA 11, 2006).
 *
 * Invariant: `position` is a topological order of all current arcs. Adding an arc that agrees with it takes constant time. Any other arc
 * triggers a search of the nodes between its ends, which either finds a cycle or permutes the nodes found. Removing arcs cannot invalidate
 * the order, so backtracking does not restore it.
 */
import { GrowingArray } from '../../../core/growing-array.ts'
import type { BareCsr } from '../graph/edge-list.ts'

/** The adjacency lists in one direction, and the state of a search along them. */
interface Adjacency {
  /** The initial arcs, which are never removed. */
  readonly rows: BareCsr
  /** The head of each node's linked list of added arcs, or -1 if the list is empty. */
  readonly latest: Int32Array
  /** Links each added arc to the previous arc of the same node, or to -1. */
  readonly before: GrowingArray
  /** The node that each added arc leads to. */
  readonly end: GrowingArray
  /** 1 if arcs lead to higher positions, -1 if they lead to lower ones. */
  readonly sign: 1 | -1
  /** The search queue. It holds `count` nodes, of which the first `expanded` have been expanded. */
  readonly found: Int32Array
  count: number
  expanded: number
}

function sideOf(rows: BareCsr, sign: 1 | -1): Adjacency {
  const { nodes } = rows
  const [latest, found] = [new Int32Array(nodes).fill(-1), new Int32Array(nodes)]
  return { rows, latest, before: new GrowingArray(Int32Array), end: new GrowingArray(Int32Array), sign, found, count: 0, expanded: 0 }
}

function append({ latest, before, end }: Adjacency, from: number, to: number, arc: number): void {
  before.push(latest[from] as number)
  end.push(to)
  latest[from] = arc
}

export class IncrementalDag {
  /** The index of each node in the topological order. */
  readonly position: Int32Array
  /** The number of arcs examined so far, as a measure of work. */
  steps = 0
  /** The nodes that have been repositioned since the last call to `clearMoves`. */
  readonly moved: GrowingArray = new GrowingArray(Int32Array)
  readonly #forward: Adjacency
  readonly #backward: Adjacency
  readonly #label: GrowingArray = new GrowingArray(Int32Array)
  /** The ID of the last search that visited each node. IDs increase, so marks never need clearing. */
  readonly #mark: Int32Array
  #lastMark = 0
  /** The cost of the best path that `labelsOfWalk` has found to each node. */
  readonly #distance: Int32Array
  /** The predecessor of each node on its best path. */
  readonly #parent: Int32Array
  /** The label of the last arc on each node's best path. */
  readonly #parentLabel: Int32Array
  readonly #isMoved: Uint8Array

  /** @param order a topological order of the initial arcs */
  constructor(forward: BareCsr, backward: BareCsr, order: Int32Array) {
    const { nodes } = forward
    this.#forward = sideOf(forward, 1)
    this.#backward = sideOf(backward, -1)
    this.position = new Int32Array(nodes)
    for (let i = 0; i < nodes; i++) this.position[order[i] as number] = i
    this.#mark = new Int32Array(nodes)
    this.#isMoved = new Uint8Array(nodes)
    this.#distance = new Int32Array(nodes)
    this.#parent = new Int32Array(nodes)
    this.#parentLabel = new Int32Array(nodes)
  }

  /** The number of added arcs. */
  get added(): number {
    return this.#label.length
  }

  get bytes(): number {
    return 4 * (9 * this.position.length + 5 * this.#label.array.length)
  }

  /** Adds a labelled arc and returns true. Returns false and adds nothing if the arc would close a cycle. */
  add(tail: number, head: number, label: number): boolean {
    if (tail === head || ((this.position[tail] as number) > (this.position[head] as number) && !this.#reorder(tail, head))) return false
    const arc = this.added
    this.#label.push(label)
    append(this.#forward, tail, head, arc)
    append(this.#backward, head, tail, arc)
    return true
  }

  /** Removes all added arcs except the first `count`. */
  shrinkTo(count: number): void {
    const [forward, backward] = [this.#forward, this.#backward]
    for (let arc = this.added - 1; arc >= count; arc--) {
      forward.latest[backward.end.array[arc] as number] = forward.before.array[arc] as number
      backward.latest[forward.end.array[arc] as number] = backward.before.array[arc] as number
    }
    for (const column of [forward.before, forward.end, backward.before, backward.end, this.#label]) column.length = count
  }

  clearMoves(): void {
    for (let i = 0; i < this.moved.length; i++) this.#isMoved[this.moved.array[i] as number] = 0
    this.moved.length = 0
  }

  /** Returns whether there is a path, possibly empty, using a bidirectional search that stops as soon as either side is exhausted. */
  reaches(from: number, to: number): boolean {
    if (from === to) return true
    const start = this.position[from] as number
    const end = this.position[to] as number
    if (start > end) return false
    const [forward, backward] = [this.#forward, this.#backward]
    const ahead = this.#begin(forward, from)
    const behind = this.#begin(backward, to)
    while (forward.expanded < forward.count && backward.expanded < backward.count)
      if (this.#expand(forward, end, ahead, behind) || this.#expand(backward, start, behind, ahead)) return true
    return false
  }

  /** Starts a search at `node` and returns its mark. */
  #begin(side: Adjacency, node: number): number {
    side.found[0] = node
    side.count = 1
    side.expanded = 0
    this.#mark[node] = ++this.#lastMark
    return this.#lastMark
  }

  /** Expands the next queued node, skipping nodes beyond position `limit`. Returns true on reaching a node marked `sought`. */
  #expand(side: Adjacency, limit: number, mark: number, sought: number): boolean {
    const node = side.found[side.expanded++] as number
    const { rows, latest, before, end } = side
    for (let arc = rows.from[node] as number; arc < (rows.from[node + 1] as number); arc++)
      if (this.#visit(side, rows.to[arc] as number, limit, mark, sought)) return true
    for (let arc = latest[node] as number; arc !== -1; arc = before.array[arc] as number)
      if (this.#visit(side, end.array[arc] as number, limit, mark, sought)) return true
    return false
  }

  #visit(side: Adjacency, node: number, limit: number, mark: number, sought: number): boolean {
    this.steps++
    const marked = this.#mark[node] as number
    if (marked === sought) return true
    if (marked === mark || side.sign * ((this.position[node] as number) - limit) > 0) return false
    this.#mark[node] = mark
    side.found[side.count++] = node
    return false
  }

  /**
   * Returns the labels of the added arcs on a cheapest path, found by 0-1 BFS. A path must exist.
   * @param cost the cost of a label; initial arcs are free
   */
  labelsOfWalk(from: number, to: number, cost: (label: number) => 0 | 1): number[] {
    const limit = this.position[to] as number
    this.#lastMark++
    this.#relax(from, 0, -1, -1, limit)
    // `near` holds the nodes at the current distance, and `far` those at the next.
    let near = [from]
    for (let distance = 0; near.length > 0; distance++) {
      const far: number[] = []
      for (let node = near.pop(); node !== undefined; node = near.pop()) {
        if (node === to) return this.#labelsTo(to)
        if (this.#distance[node] === distance) this.#relaxArcs(node, limit, cost, near, far)
      }
      near = far
    }
    throw new Error('internal error: labelsOfWalk requires a path between the nodes')
  }

  /** Relaxes the arcs of a node, and queues each improved target in `near` or `far` according to the arc's cost. */
  #relaxArcs(node: number, limit: number, cost: (label: number) => 0 | 1, near: number[], far: number[]): void {
    const { rows, latest, before, end } = this.#forward
    const distance = this.#distance[node] as number
    for (let arc = rows.from[node] as number; arc < (rows.from[node + 1] as number); arc++) {
      const next = rows.to[arc] as number
      if (this.#relax(next, distance, node, -1, limit)) near.push(next)
    }
    for (let arc = latest[node] as number; arc !== -1; arc = before.array[arc] as number) {
      const next = end.array[arc] as number
      const label = this.#label.array[arc] as number
      const added = cost(label)
      if (this.#relax(next, distance + added, node, label, limit)) (added === 0 ? near : far).push(next)
    }
  }

  /** Records a path to `node` and returns true, if it is the cheapest so far and the node is within `limit`. */
  #relax(node: number, distance: number, parent: number, label: number, limit: number): boolean {
    if ((this.position[node] as number) > limit) return false
    if (this.#mark[node] === this.#lastMark && (this.#distance[node] as number) <= distance) return false
    this.#mark[node] = this.#lastMark
    this.#distance[node] = distance
    this.#parent[node] = parent
    this.#parentLabel[node] = label
    return true
  }

  #labelsTo(node: number): number[] {
    const labels: number[] = []
    for (let at = node; this.#parent[at] !== -1; at = this.#parent[at] as number) {
      const label = this.#parentLabel[at] as number
      if (label !== -1) labels.push(label)
    }
    return labels
  }

  /** Moves `tail` before `head` in the topological order. Returns false, changing nothing, if `head` reaches `tail`. */
  #reorder(tail: number, head: number): boolean {
    const { position } = this
    const tailMark = ++this.#lastMark
    this.#mark[tail] = tailMark
    const after = this.#reachedBy(this.#forward, head, position[tail] as number, tailMark)
    if (after === null) return false
    // This search cannot fail: a node between head and tail would have revealed the cycle above.
    const before = this.#reachedBy(this.#backward, tail, position[head] as number, this.#lastMark) as Int32Array
    // Reuse the same positions, giving the lowest to the nodes that reach the tail.
    const moved = new Int32Array(before.length + after.length)
    moved.set(before)
    moved.set(after, before.length)
    const positions = moved.map((node) => position[node] as number).sort()
    for (let i = 0; i < moved.length; i++) this.#move(moved[i] as number, positions[i] as number)
    return true
  }

  #move(node: number, place: number): void {
    this.position[node] = place
    if (this.#isMoved[node] === 1) return
    this.#isMoved[node] = 1
    this.moved.push(node)
  }

  /** Returns the nodes reachable without passing position `limit`, sorted by position, or null if one is marked `sought`. */
  #reachedBy(side: Adjacency, node: number, limit: number, sought: number): Int32Array | null {
    const mark = this.#begin(side, node)
    while (side.expanded < side.count) if (this.#expand(side, limit, mark, sought)) return null
    const { position } = this
    return side.found.slice(0, side.count).sort((a, b) => (position[a] as number) - (position[b] as number))
  }
}
