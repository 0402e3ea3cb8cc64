/**
 * The objects of a `WorkingCopy`. Generated code reads and writes these fields directly, because calls would cost more than its work.
 *
 * An object is foreign if it was not decoded from the state, so it is either new or a module constant.
 */
import { extended } from '../../core/growing-array.ts'

/** The number of the root node, which is the record that holds all plain fields. */
export const rootNode = 0

/**
 * The objects of a working copy, stored as numbered nodes in parallel arrays. Decoded nodes are numbered in preorder, and foreign ones
 * follow in the order in which the encoder finds them.
 */
export class CopyNodes {
  count = 0
  decodedCount = 0
  /** The object of each node. Each copy gets a new array, because storing new objects in an old one is slow. */
  objects: unknown[] = []
  /** The term that each node was built from. For a foreign node, it is that of the value which it has replaced, or `noTerm`. */
  terms: Int32Array = new Int32Array(64)

  /** Numbers the passes of the encoder over the objects. */
  pass = 0
  /** The node that the encoder expects next, because most objects keep their order. */
  next = 0
  /** Whether to notice that an object has been frozen or sealed, or that an array has got a named property. These tests are slow. */
  checksShapes = true
  /** The number of the last pass that reached each node. */
  reachedIn: Float64Array = new Float64Array(64)
  /** The parent of each node that this pass has reached, which is the node that holds its first occurrence. */
  holders: Int32Array = new Int32Array(64)
  /** The position of each node's first occurrence within its parent; see `ObjectShape.findPosition`. */
  positions: Int32Array = new Int32Array(64)
  /** The ID of the `Site` at which each node first occurs. */
  siteIds: Int32Array = new Int32Array(64)

  /** Adds a node, and returns its number. */
  add(object: object | null, term: number): number {
    const node = this.count++
    if (node === this.terms.length) this.#grow()
    this.objects[node] = object
    this.terms[node] = term
    return node
  }

  /** Returns the node of an object other than the root, or -1. */
  find(object: object): number {
    const { objects, count } = this
    const next = Math.min(this.next, count)
    for (let node = next; node < count; node++) if (objects[node] === object) return node
    for (let node = next - 1; node > rootNode; node--) if (objects[node] === object) return node
    return -1
  }

  #grow(): void {
    const length = 2 * this.terms.length
    this.terms = extended(this.terms, length)
    this.reachedIn = extended(this.reachedIn, length)
    this.holders = extended(this.holders, length)
    this.positions = extended(this.positions, length)
    this.siteIds = extended(this.siteIds, length)
  }
}
