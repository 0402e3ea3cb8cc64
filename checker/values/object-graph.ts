/**
 * The plain fields of a state as real objects, on which model functions run without copies or proxies. `load` decodes a state, `findChanges`
 * compares each object with the members that it was built from, and `restore` undoes the changes.
 *
 * Invariant: the graph never writes to an object that it has handed out. It keeps the object if nothing that it reaches differs, and
 * otherwise builds another. So moving to a similar state is cheap, and a selector that is memoized by identity never meets an object again
 * with other contents.
 */
import { ReusedList } from '../../core/reused-list.ts'
import { stateRoot } from '../../core/value-tags.ts'
import { depthMax } from './encoder.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import type { Anchor } from './paths.ts'
import { ObjectShape } from './shapes.ts'
import { noTerm } from './terms.ts'

/** The form and the members of an object. The lists are reused, and may be longer than `count`. */
class Members {
  form: ObjectForm
  count = 0
  readonly terms: number[] = []
  /** The node of each member, or `null` for a primitive or constant. */
  readonly links: (ObjectNode | null)[] = []

  constructor(form: ObjectForm) {
    this.form = form
  }

  resize(count: number): void {
    this.count = count
    while (this.terms.length < count) this.terms.push(noTerm)
    while (this.links.length < count) this.links.push(null)
  }
}

/** A place in the tree of a state's terms, with its current object. A foreign node holds an object that an effect has added. */
export class ObjectNode {
  object: object = this
  shape: ObjectShape
  /** The members that the object was built from. */
  readonly values: unknown[] = []
  /** Describes the object as it was decoded. */
  readonly decoded: Members
  /** Describes the object after an effect, if `isChanged` is set and the change has been encoded. */
  readonly edited: Members
  term: number = noTerm
  /** The node above this one; `null` for the root and for foreign nodes. */
  readonly parent: ObjectNode | null
  /** The nodes below this one, by the position of the member. They are kept for later states while they have no object. */
  readonly children: (ObjectNode | null)[] = []
  /** The index among the nodes that have an object, or -1. */
  index = -1
  /** Whether the term contains an anchor or a reference. */
  hasSharing = false
  /** Whether the object has changed, or reaches one that has. It must then be rebuilt. */
  isStale = false
  /** Whether the object itself has changed. */
  isChanged = false
  /** While its members are being rebuilt: `open`, or `created` once one of them has referred back to it. */
  building: 'open' | 'created' | null = null

  // The remaining fields belong to `ChangeEncoder`.

  /** The last encoding in which an object below this one had been stored somewhere else. */
  movedFromIn = 0
  /** The last encoding that has reached the object. The next three fields describe its first occurrence in that one. */
  reachedIn = 0
  holder: ObjectNode = this
  position = 0
  anchor: Anchor | null = null
  /** The term of its later occurrences, if it has an anchor. */
  reference: number = noTerm

  constructor(parent: ObjectNode | null, form: ObjectForm) {
    this.parent = parent
    this.shape = form.shape
    this.decoded = new Members(form)
    this.edited = new Members(form)
  }

  get members(): Members {
    return this.isChanged ? this.edited : this.decoded
  }
}

/** A member of `holder` that is the object of `node`. */
export interface Edge {
  readonly node: ObjectNode
  readonly holder: ObjectNode
  readonly position: number
}

/** The objects of one state's plain fields, with the records needed to detect and undo changes to them. */
export class ObjectGraph {
  /** The node whose object is the record of the fields. */
  root: ObjectNode
  /** The state object that the model sees in place of that record, or `null`. */
  rootProxy: object | null = null
  /** The nodes that have an object. */
  nodes: ObjectNode[] = []
  /** The nodes that the last `findChanges` made stale. */
  readonly stale: ReusedList<ObjectNode> = new ReusedList()
  /** Whether `findChanges` also finds objects that have been frozen or sealed, which slows it down. */
  watchesIntegrity = false
  readonly #forms: FormTable
  readonly #rootForm: ObjectForm
  readonly #anchors: Map<string, ObjectNode> = new Map()
  /** The later occurrences of shared objects. */
  readonly #references: ReusedList<Edge> = new ReusedList()
  #refersToRoot = false

  /** @param prototype that of the state object */
  constructor(forms: FormTable, prototype: object, names: readonly string[]) {
    this.#forms = forms
    this.#rootForm = { ...forms.list, shape: new ObjectShape({ ...forms.registry.findType('', 'record'), prototype }, 'extensible', names) }
    this.root = new ObjectNode(null, this.#rootForm)
  }

  /** Forgets all objects. Call it after an exception, which may leave changes unnoticed. */
  clear(): void {
    this.root = new ObjectNode(null, this.#rootForm)
    this.nodes = []
  }

  /** Selects a state by the terms of its fields. `restore` returns its objects. */
  load(fieldTerms: readonly number[]): void {
    const root = this.root
    for (let i = 0; i < fieldTerms.length; i++) root.decoded.terms[i] = fieldTerms[i] as number
    this.#references.length = 0
    this.stale.length = 0
    this.#decodeMembers(root, fieldTerms.length, 0)
    // The target of a reference may have been replaced, although the term of its holder is the same.
    for (let i = 0; i < this.#references.length; i++) {
      const { node, holder, position } = this.#references.items[i] as Edge
      if (node.isStale || holder.values[position] !== node.object) this.#markStale(holder)
    }
  }

  /** Returns a new record of the loaded fields, without the changes that `findChanges` has found. */
  restore(rootProxy: object | null): Record<string, unknown> {
    this.rootProxy = rootProxy
    const root = this.root
    if (this.#refersToRoot) this.#markStale(root)
    this.#rebuild(root)
    return root.object as Record<string, unknown>
  }

  /** Returns whether any object has changed since `restore`, as far as `ObjectShape.matches` can tell. */
  findChanges(): boolean {
    const nodes = this.nodes
    const watchesIntegrity = this.watchesIntegrity
    this.stale.length = 0
    for (let i = 0; i < nodes.length; i++) {
      const node = nodes[i] as ObjectNode
      const { object, shape } = node
      if (shape.matches(object, node.values, node.decoded.count) && (!watchesIntegrity || shape.hasIntegrity(object))) continue
      node.isChanged = true
      this.#markStale(node)
    }
    return this.stale.length > 0
  }

  /** Brings the members of a node up to date with their terms. */
  #decodeMembers(node: ObjectNode, count: number, depth: number): void {
    if (depth > depthMax) throw new RangeError(`a field is nested more than ${depthMax} levels deep`)
    const { values, children, decoded } = node
    const { terms, links, form } = decoded
    const { primitives } = this.#forms.terms
    for (let i = count; i < decoded.count; i++) this.#release(children[i] as ObjectNode | null)
    decoded.resize(count)
    while (values.length < count) values.push(null)
    while (children.length < count) children.push(null)
    if (node.index < 0) node.index = this.nodes.push(node) - 1
    if (form.anchor !== null) this.#anchors.set(form.anchor.path, node)
    node.hasSharing = form.anchor !== null
    for (let i = 0; i < count; i++) {
      const term = terms[i] as number
      const child = children[i] as ObjectNode | null
      if (child !== null && child.term === term && !child.hasSharing) continue
      if (term < 0) values[i] = primitives[~term]
      const link = term < 0 ? null : this.#decodeMember(node, i, term, depth)
      links[i] = link
      if (link !== child) this.#release(child)
    }
  }

  /** Returns the node of a member, or sets its value if it is a literal or constant. */
  #decodeMember(holder: ObjectNode, position: number, term: number, depth: number): ObjectNode | null {
    const form = this.#forms.at(term)
    if (form.is === 'object') {
      holder.children[position] ??= new ObjectNode(holder, form)
      const node = holder.children[position]
      let { count } = node.decoded
      if (node.term !== term) {
        node.term = term
        node.shape = form.shape
        node.decoded.form = form
        node.isStale = true
        count = this.#forms.listMemberTerms(term, form, node.decoded.terms)
      }
      this.#decodeMembers(node, count, depth + 1)
      holder.hasSharing ||= node.hasSharing
      return node
    }
    if (form.is === 'atom' && form.value !== stateRoot) {
      holder.values[position] = form.value
      return null
    }
    const node = form.is === 'atom' ? this.root : (this.#anchors.get(form.path) as ObjectNode)
    if (node === this.root) {
      this.#refersToRoot = true
      node.isStale = true
    }
    holder.hasSharing = true
    this.#references.push({ node, holder, position })
    return node
  }

  /** Removes the objects of a node and of those below it. */
  #release(node: ObjectNode | null): void {
    if (node === null || node.index < 0) return
    const last = this.nodes.pop() as ObjectNode
    if (last !== node) {
      last.index = node.index
      this.nodes[last.index] = last
    }
    node.index = -1
    node.term = noTerm
    for (let i = 0; i < node.decoded.count; i++) this.#release(node.children[i] as ObjectNode | null)
  }

  /** Marks a node and all that reach it. */
  #markStale(changed: ObjectNode): void {
    for (let node: ObjectNode | null = changed; node !== null && !node.isStale; node = node.parent) {
      node.isStale = true
      this.stale.push(node)
      if (!node.hasSharing) continue
      for (let i = 0; i < this.#references.length; i++) {
        const reference = this.#references.items[i] as Edge
        if (reference.node === node) this.#markStale(reference.holder)
      }
    }
  }

  /** Gives new objects to a node and to the stale ones that it reaches. */
  #rebuild(node: ObjectNode): void {
    const { values, shape } = node
    const { links, count } = node.decoded
    if (node.building !== null) {
      if (node.building === 'open') node.object = shape.create()
      node.building = 'created'
      return
    }
    node.building = 'open'
    for (let i = 0; i < count; i++) {
      const link = links[i] as ObjectNode | null
      if (link === null) continue
      if (link.isStale) this.#rebuild(link)
      else if (!node.hasSharing) continue
      values[i] = link === this.root ? (this.rootProxy ?? link.object) : link.object
    }
    node.object = node.building === 'open' ? shape.build(values, count) : shape.fill(node.object, values, count)
    node.building = null
    node.isStale = false
    node.isChanged = false
  }
}
