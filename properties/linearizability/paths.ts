/**
 * Stores partial linearizations as a tree with parent pointers, so that configurations share their common prefixes. A path is identified by
 * its last node. Each node holds an entry: four times the operation's index, plus a tag.
 */
import { extended } from '../../core/growing-array.ts'

/** The tags of an entry: an ordinary operation, a blind write, or a free write that belongs just before the preceding blind write. */
export const plainTag = 0
export const blindTag = 1
export const overwrittenTag = 2

export class LinearizationTree {
  static readonly root = 0

  #operations: Int32Array = new Int32Array(64)
  #parents: Int32Array = new Int32Array(64)
  #count = 1
  #limit = 1 << 16
  /** The prefix common to all live paths, which `compact` has moved out of the tree. */
  readonly #commonPrefix: number[] = []
  readonly #isRecording: boolean

  /** @param isRecording if false, nothing is stored and every path is `root` */
  constructor(isRecording: boolean) {
    this.#isRecording = isRecording
  }

  add(parent: number, operation: number): number {
    if (!this.#isRecording) return LinearizationTree.root
    if (this.#count === this.#operations.length) this.#grow()
    const node = this.#count++
    this.#operations[node] = operation
    this.#parents[node] = parent
    return node
  }

  get bytes(): number {
    return 8 * this.#operations.length
  }

  get isFull(): boolean {
    return this.#count >= this.#limit
  }

  /** Returns the length of a path, excluding the common prefix that was moved out of the tree. */
  length(node: number): number {
    let length = 0
    for (let at = node; at !== LinearizationTree.root; at = this.#parents[at] as number) length++
    return length
  }

  /** Returns all entries of the path that ends at `node`, in order. */
  list(node: number): number[] {
    const found: number[] = []
    for (let at = node; at !== LinearizationTree.root; at = this.#parents[at] as number) found.push(this.#operations[at] as number)
    found.reverse()
    return this.#commonPrefix.concat(found)
  }

  /** Discards the nodes that are on no live path and moves the common prefix out of the tree. Returns the new ID of each node in `live`. */
  compact(live: readonly number[]): Map<number, number> {
    const used = new Uint8Array(this.#count)
    const children = new Int32Array(this.#count)
    for (const end of live) {
      for (let at = end; at !== LinearizationTree.root && used[at] === 0; at = this.#parents[at] as number) {
        used[at] = 1
        const parent = this.#parents[at] as number
        children[parent] = (children[parent] as number) + 1
      }
    }
    const ends = new Set(live)
    const newIds = new Int32Array(this.#count)
    let nextId = 1
    let trunk: number = LinearizationTree.root
    for (let node = 1; node < this.#count; node++) {
      if (used[node] === 0) continue
      const parent = this.#parents[node] as number
      // Parents have lower IDs than their children, so one pass finds the whole common prefix.
      if (parent === trunk && children[trunk] === 1 && !ends.has(trunk)) {
        this.#commonPrefix.push(this.#operations[node] as number)
        trunk = node
        continue
      }
      newIds[node] = nextId
      this.#operations[nextId] = this.#operations[node] as number
      this.#parents[nextId] = newIds[parent] as number
      nextId++
    }
    this.#count = nextId
    this.#limit = Math.max(1 << 16, 4 * nextId)
    return new Map(live.map((end) => [end, newIds[end] as number]))
  }

  #grow(): void {
    this.#operations = extended(this.#operations, 2 * this.#count)
    this.#parents = extended(this.#parents, 2 * this.#count)
  }
}

/** Converts path entries to operation indexes, moving each overwritten write to just before the preceding blind write. */
export function decodePath(path: readonly number[]): number[] {
  const reversed: number[] = []
  let waiting: number[] = []
  for (let at = path.length - 1; at >= 0; at--) {
    const entry = path[at] as number
    if ((entry & 3) === overwrittenTag) {
      waiting.push(entry >> 2)
      continue
    }
    reversed.push(entry >> 2)
    if ((entry & 3) !== blindTag || waiting.length === 0) continue
    for (const operation of waiting) reversed.push(operation)
    waiting = []
  }
  return reversed.reverse()
}
