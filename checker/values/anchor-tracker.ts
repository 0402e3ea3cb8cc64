/**
 * The anchors and references of a `WorkingCopy` in which objects occur more than once.
 *
 * An anchor depends on later occurrences, which are unknown when its object is encoded. The encoder therefore keeps the anchors that the
 * objects had. If the references then call for others, `correct` rewrites the terms of those objects and of their holders.
 */
import { type CopyNodes, rootNode } from './copy-nodes.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import type { Anchor, ValuePath } from './paths.ts'

export class AnchorTracker {
  /** The index of the field that is being encoded. */
  field = 0
  readonly #table: FormTable
  readonly #nodes: CopyNodes
  readonly #names: readonly string[]
  /** The anchor that each node needs, given the references so far. `#kept` has the anchor of the term that the encoder gave the node. */
  readonly #needed: (Anchor | undefined)[] = []
  readonly #kept: (Anchor | undefined)[] = []
  /** The nodes that have an entry in `#needed` or `#kept`. A node may be listed more than once. */
  readonly #anchored: number[] = []

  constructor(table: FormTable, nodes: CopyNodes, names: readonly string[]) {
    this.#table = table
    this.#nodes = nodes
    this.#names = names
  }

  /** Forgets the anchors of the previous encoding. */
  reset(): void {
    while (this.#anchored.length > 0) {
      const node = this.#anchored.pop() as number
      this.#needed[node] = undefined
      this.#kept[node] = undefined
    }
  }

  /** Records that a node has got a term with an anchor. */
  keep(node: number, anchor: Anchor): void {
    this.#anchored.push(node)
    this.#kept[node] = anchor
  }

  /** Records a later occurrence of the node at a path, and returns its term. */
  encodeReference(node: number, path: ValuePath): number {
    this.#anchored.push(node)
    this.#needed[node] = path.addReferrer(this.#needed[node] ?? null, this.#names[this.field] as string)
    return this.#table.encodeReference(path)
  }

  /** Changes the terms of the encoded fields so that each object has the anchor that it needs. */
  correct(fieldTerms: number[]): void {
    if (this.#anchored.length === 0) return
    const outdated: number[] = []
    for (const first of this.#anchored) {
      if (this.#needed[first] === this.#kept[first]) continue
      for (let node = first; node !== rootNode && !outdated.includes(node); node = this.#nodes.holders[node] as number) outdated.push(node)
    }
    this.#correctMembers(rootNode, fieldTerms, 0, outdated)
  }

  /**
   * Rewrites the terms of those members of a node that are `outdated`.
   * @param firstProperty the index in `memberTerms` at which the node's contents end and its properties begin
   */
  #correctMembers(holder: number, memberTerms: number[], firstProperty: number, outdated: readonly number[]): void {
    const { holders, positions } = this.#nodes
    for (const node of outdated) {
      if (holders[node] !== holder) continue
      const position = positions[node] as number
      const index = position < 0 ? firstProperty + ~position : position
      memberTerms[index] = this.#correctTerm(node, memberTerms[index] as number, outdated)
    }
  }

  #correctTerm(node: number, term: number, outdated: readonly number[]): number {
    const table = this.#table
    const form = table.at(term) as ObjectForm
    const memberTerms: number[] = []
    const count = table.listMemberTerms(term, form, memberTerms, 0)
    this.#correctMembers(node, memberTerms, count - form.shape.keys.length, outdated)
    const from = table.terms.stack.length
    for (const member of memberTerms) table.terms.stack.push(member)
    return table.internMembers(table.withAnchor(form, this.#needed[node] ?? null), from)
  }
}
