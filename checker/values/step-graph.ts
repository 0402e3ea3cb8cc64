/**
 * One side of a step, for a step property: the plain fields of a state as real objects, together with their structure. `load` reads the
 * structure, `shareUnchangedObjects` takes over objects from the other side, and `build` creates the rest.
 *
 * Each object is a node, and nodes are numbered in preorder, with the record of the fields as node 0. The objects of the previous state are
 * kept where nothing that they reach differs, because all steps from a state have the same first side.
 */
import { stateRoot } from '../../core/value-tags.ts'
import { rootNode } from './copy-nodes.ts'
import { depthMax } from './depth.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import { buildList, ObjectShape } from './shapes.ts'

/** The link of a member that is not an object of the state, and the parent of the root. */
export const noNode = -1

// The marks of nodes.
export const intact = 0
/** The status of a node whose object must be built. */
export const stale = 1
/** The status of a node whose members are being rebuilt. It becomes `created` once one of them has referred back to the node. */
const open = 2
const created = 3

export class StepGraph {
  /** The number of nodes. */
  size = 0
  memberCount = 0
  /** Whether the state contains an anchor or a reference. */
  hasSharing = false
  /** Whether all objects of this state and of the previous ones are extensible. */
  isExtensible = true
  /** The state object that the model sees in place of the root's record, or `null`. */
  rootProxy: object | null = null

  // The following arrays are indexed by node.
  readonly objects: object[] = []
  readonly forms: ObjectForm[] = []
  readonly terms: number[] = []
  readonly marks: number[] = []
  readonly parents: number[] = []
  /** For each node, the number of the first node after its descendants. */
  readonly ends: number[] = []
  /** For each node, the index of its first member. `counts` holds the number of its members. */
  readonly starts: number[] = []
  readonly counts: number[] = []

  // The following arrays are indexed by member.
  /** The values that the objects were built from. */
  readonly values: unknown[] = []
  readonly memberTerms: number[] = []
  readonly links: number[] = []

  readonly #table: FormTable
  readonly #rootForm: ObjectForm
  readonly #anchors: Map<string, number> = new Map()
  /** The later occurrences of shared objects, as pairs of the holder and the shared node. */
  readonly #references: number[] = []
  #refersToRoot = false
  /** The number of nodes of the previous state that the current call of `load` may reuse. */
  #reusableSize = 0

  /** @param prototype that of the root's record */
  constructor(table: FormTable, prototype: object, names: readonly string[]) {
    this.#table = table
    this.#rootForm = { ...table.list, shape: new ObjectShape({ ...table.registry.findType('', 'record'), prototype }, 'extensible', names) }
  }

  /** Selects a state by the terms of its fields. `build` creates its objects. */
  load(fieldTerms: readonly number[]): void {
    if (this.#isLoaded(fieldTerms)) return
    this.#reusableSize = this.hasSharing ? 0 : this.size
    if (this.hasSharing) this.#references.length = 0
    this.hasSharing = false
    this.#refersToRoot = false
    this.size = 0
    this.memberCount = 0
    for (let i = 0; i < fieldTerms.length; i++) this.memberTerms[i] = fieldTerms[i] as number
    this.#addNode(this.#rootForm, 0, fieldTerms.length, noNode, 0)
  }

  /** Creates the missing objects. The fields are then the first entries of `values`. */
  build(rootProxy: object | null): void {
    if (this.#refersToRoot && rootProxy !== this.rootProxy) this.#markReferrers()
    this.rootProxy = rootProxy
    if (this.marks[rootNode] !== intact) this.#rebuild(rootNode)
  }

  #isLoaded(fieldTerms: readonly number[]): boolean {
    for (let i = 0; i < fieldTerms.length; i++) if (this.memberTerms[i] !== fieldTerms[i]) return false
    return this.size > 0
  }

  /** Appends a stale node and those below it. The terms of its members must already follow `memberCount`. */
  #addNode(form: ObjectForm, term: number, count: number, parent: number, depth: number): number {
    if (depth > depthMax) throw new RangeError(`a field is nested more than ${depthMax} levels deep`)
    const { values, memberTerms, links } = this
    const { primitives } = this.#table.terms
    const node = this.size++
    const start = this.memberCount
    const end = start + count
    this.memberCount = end
    this.objects[node] ??= this
    this.forms[node] = form
    this.terms[node] = term
    this.marks[node] = stale
    this.parents[node] = parent
    this.starts[node] = start
    this.counts[node] = count
    this.ends[node] = node
    if (form.shape.integrity !== 'extensible') this.isExtensible = false
    if (form.anchor !== null) {
      this.#anchors.set(form.anchor.path, node)
      this.hasSharing = true
    }
    // The arrays grow by one entry at a time, which keeps them packed.
    let firstPart = end
    for (let member = end - count; member < end; member++) {
      const memberTerm = memberTerms[member] as number
      values[member] = memberTerm < 0 ? primitives[~memberTerm] : null
      links[member] = noNode
      if (memberTerm > 0 && firstPart === end) firstPart = member
    }
    for (let member = firstPart; member < end; member++) if ((memberTerms[member] as number) > 0) this.#decodeMember(node, member, depth)
    this.ends[node] = this.size
    return node
  }

  /** Sets the link of a member, or its value if it is a literal or a constant. */
  #decodeMember(holder: number, member: number, depth: number): void {
    const term = this.memberTerms[member] as number
    if (this.#tryKeep(term, holder, member)) return
    const table = this.#table
    const form = table.at(term)
    if (form.is === 'object') {
      const count = table.listMemberTerms(term, form, this.memberTerms, this.memberCount)
      this.links[member] = this.#addNode(form, term, count, holder, depth + 1)
    } else if (form.is === 'atom' && form.value !== stateRoot) this.values[member] = form.value
    else {
      const shared = form.is === 'atom' ? rootNode : (this.#anchors.get(form.path) as number)
      this.#refersToRoot ||= shared === rootNode
      this.hasSharing = true
      this.#references.push(holder, shared)
      this.links[member] = shared
    }
  }

  /** Keeps the objects of the previous state for a term, if they have the same place in the arrays and are intact. */
  #tryKeep(term: number, holder: number, member: number): boolean {
    const node = this.size
    if (node >= this.#reusableSize || this.terms[node] !== term) return false
    if (this.starts[node] !== this.memberCount || this.marks[node] !== intact) return false
    this.size = this.ends[node] as number
    this.memberCount = (this.starts[this.size - 1] as number) + (this.counts[this.size - 1] as number)
    this.parents[node] = holder
    this.links[member] = node
    this.values[member] = this.objects[node]
    return true
  }

  /** Marks the holders of references to the root, and all nodes that reach those. */
  #markReferrers(): void {
    const { marks, parents } = this
    marks[rootNode] = stale
    const references = this.#references
    for (let isSpreading = true; isSpreading; ) {
      isSpreading = false
      for (let i = 0; i < references.length; i += 2) {
        if (marks[references[i + 1] as number] === intact) continue
        for (let node = references[i] as number; node !== noNode && marks[node] === intact; node = parents[node] as number) {
          marks[node] = stale
          isSpreading = true
        }
      }
    }
  }

  /** Gives new objects to a marked node and to the marked ones that it reaches. */
  #rebuild(node: number): void {
    const { objects, marks, values, links } = this
    const form = this.forms[node] as ObjectForm
    const start = this.starts[node] as number
    const count = this.counts[node] as number
    marks[node] = open
    for (let member = start; member < start + count; member++) {
      const link = links[member] as number
      if (link === noNode) continue
      const mark = marks[link] as number
      if (mark === open) {
        objects[link] = (this.forms[link] as ObjectForm).shape.create()
        marks[link] = created
      } else if (mark === stale) this.#rebuild(link)
      else if (!this.hasSharing) continue
      values[member] = link === rootNode ? (this.rootProxy ?? objects[link]) : objects[link]
    }
    if (marks[node] !== open) form.shape.fill(objects[node] as object, values, start, count)
    else objects[node] = form === this.#table.list ? buildList(values, start, count) : form.shape.build(values, start, count)
    marks[node] = intact
  }
}
