/**
 * Stores partial linearizations as a tree with parent pointers, so that configurations share their common prefixes. A path is identified by
 * its last node. Each node holds an entry: four times the operation's index, plus a tag.
 */
import { extended } from '../../core/growing-array.ts'

/** The tags of an entry: an ordinary operation, a blind write, or a free write that belongs just before the preceding blind write. */
export const plain = 0
export const blind = 1
export const overwritten = 2

export class Paths {
  static readonly root = 0

  #operations: Int32Array = new Int32Array(64)
  #parents: Int32Array = new Int32Array(64)
  #count = 1
  #limit = 1 << 16
  /** The prefix common to all live paths, which `compact` has moved out of the tree. */
  readonly #settled: number[] = []
  readonly #isKept: boolean

  /** @param isRecording if false, nothing is stored and every path is `root` */
  constructor(isKept: boolean) {
    this.#isKept = isKept
  }

  add(parent: number, operation: number): number {
    if (!this.#isKept) return Paths.root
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
    for (let at = node; at !== Paths.root; at = this.#parents[at] as number) length++
    return length
  }

  /** Returns all entries of the path that ends at `node`, in order. */
  list(node: number): number[] {
    const found: number[] = []
    for (let at = node; at !== Paths.root; at = this.#parents[at] as number) found.push(this.#operations[at] as number)
    found.reverse()
    return this.#settled.concat(found)
  }

  /** Discards the nodes that are on no live path and moves the common prefix out of the tree. Returns the new ID of each node in `live`. */
  collect(live: readonly number[]): Map<number, number> {
    const used = new Uint8Array(this.#count)
    const children = new Int32Array(this.#count)
    for (const end of live) {
      for (let at = end; at !== Paths.root && used[at] === 0; at = this.#parents[at] as number) {
        used[at] = 1
        const parent = this.#parents[at] as number
        children[parent] = (children[parent] as number) + 1
      }
    }
    const ends = new Set(live)
    const names = new Int32Array(this.#count)
    let kept = 1
    let trunk: number = Paths.root
    for (let node = 1; node < this.#count; node++) {
      if (used[node] === 0) continue
      const parent = this.#parents[node] as number
      // Parents have lower IDs than their children, so one pass finds the whole common prefix.
      if (parent === trunk && children[trunk] === 1 && !ends.has(trunk)) {
        this.#settled.push(this.#operations[node] as number)
        trunk = node
        continue
      }
      names[node] = kept
      this.#operations[kept] = this.#operations[node] as number
      this.#parents[kept] = names[parent] as number
      kept++
    }
    this.#count = kept
    this.#limit = Math.max(1 << 16, 4 * kept)
    return new Map(live.map((end) => [end, names[end] as number]))
  }

  #grow(): void {
    this.#operations = extended(this.#operations, 2 * this.#count)
    this.#parents = extended(this.#parents, 2 * this.#count)
  }
}

/** Converts path entries to operation indexes, moving each overwritten write to just before the preceding blind write. */
export function inOrder(path: readonly number[]): number[] {
  const reversed: number[] = []
  let waiting: number[] = []
  for (let at = path.length - 1; at >= 0; at--) {
    const entry = path[at] as number
    if ((entry & 3) === overwritten) {
      waiting.push(entry >> 2)
      continue
    }
    reversed.push(entry >> 2)
    if ((entry & 3) !== blind || waiting.length === 0) continue
    for (const operation of waiting) reversed.push(operation)
    waiting = []
  }
  return reversed.reverse()
}
