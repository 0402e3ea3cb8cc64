/**
 * Encodes the changes that an effect has made to an `ObjectGraph`. It reads only the changed and foreign objects, and hashes only those and
 * their holders. The terms are those that `GraphEncoder` would give.
 *
 * It explains no errors and learns no constants. If it throws, clear the graph, and repeat the effect with `GraphEncoder`.
 */
import { ReusedList } from '../../core/reused-list.ts'
import { stateRoot } from '../../core/value-tags.ts'
import { isReference } from './classes.ts'
import type { FormTable, ObjectForm } from './forms.ts'
import { inspectValue } from './inspection.ts'
import { type Edge, type ObjectGraph, ObjectNode } from './object-graph.ts'
import type { ValuePath } from './paths.ts'
import { isSameValue } from './shapes.ts'
import { noTerm } from './terms.ts'

const unsupportedEffectError = new Error('the effect cannot be evaluated in place')

/** Computes the terms of the plain fields after an effect, from only the objects that it has changed. */
export class ChangeEncoder {
  /** The term of each field, as `encode` has computed it. */
  readonly newTerms: number[] = []
  readonly #graph: ObjectGraph
  readonly #forms: FormTable
  readonly #fieldPaths: readonly ValuePath[]
  /** The places of the foreign objects in the last `encode`, holders first. */
  readonly #foreign: ReusedList<Edge> = new ReusedList()
  /** Numbers the calls of `encode`. */
  #encoding = 0

  constructor(graph: ObjectGraph, forms: FormTable) {
    this.#graph = graph
    this.#forms = forms
    this.#fieldPaths = graph.root.shape.keys.map((name) => forms.paths.findField(name as string))
  }

  /** Whether the last `encode` met an object that may be an unknown constant. */
  get hasForeignObjects(): boolean {
    return this.#foreign.length > 0
  }

  /**
   * Throws if an object has been frozen or sealed, or an array has got a named property. These tests are slow, but the objects keep such
   * changes, so one call covers all effects since the last.
   */
  requireSameShapes(): void {
    for (const node of this.#graph.nodes) if (!node.isStale) this.#requireSameShape(node)
  }

  /** Replaces `encode` if the result of an effect is not needed. Its objects may carry such changes from earlier effects. */
  skip(): void {
    const { stale } = this.#graph
    for (let i = 0; i < stale.length; i++) this.#requireSameShape(stale.items[i] as ObjectNode)
  }

  /** Sets `newTerms` to the terms of the fields after the changes that `findChanges` has found. */
  encode(): void {
    const root = this.#graph.root
    this.#encoding++
    this.#foreign.length = 0
    for (let i = 0; i < this.#graph.stale.length; i++) {
      const node = this.#graph.stale.items[i] as ObjectNode
      this.#requireSameShape(node)
      if (node.isChanged) this.#readChanged(node)
    }
    const { links, terms, count } = root.members
    for (let i = 0; i < count; i++) if (links[i] !== null) this.#reach(links[i] as ObjectNode, root, i, i)
    for (let i = 0; i < count; i++)
      this.newTerms[i] = links[i] === null ? (terms[i] as number) : this.#encodeLink(links[i] as ObjectNode, root, i)
  }

  /** Whether an object belongs to the state or, after `encode`, was stored in it. */
  holds(object: object): boolean {
    return this.#findNode(object) !== null || this.#forms.registry.constants.has(object)
  }

  /**
   * Throws if two runs of an effect stored the same foreign object. Call it instead of `findChanges` after the encoded effect has run
   * again.
   */
  requireNoConstants(): void {
    // The second run has changed the same nodes as the first, and `restore` must undo that.
    for (let i = 0; i < this.#graph.stale.length; i++) (this.#graph.stale.items[i] as ObjectNode).isStale = true
    for (let i = 0; i < this.#foreign.length; i++) {
      const { node, holder, position } = this.#foreign.items[i] as Edge
      const twin = holder.edited.form.shape.read(holder.object)[position]
      if (!isReference(twin)) throw unsupportedEffectError
      if (twin === node.object && node.edited.form.shape.type.codec === null && !this.#forms.registry.elements.has(twin))
        throw unsupportedEffectError
      node.object = twin
    }
  }

  // First pass: read the changed and foreign objects.

  #requireSameShape({ object, shape }: ObjectNode): void {
    if (!this.#graph.watchesIntegrity && !shape.hasIntegrity(object)) {
      this.#graph.watchesIntegrity = true
      throw unsupportedEffectError
    }
    if (!shape.hasNoFirstProperty(object) && this.#findForm(object).shape.keys.length > 0) throw unsupportedEffectError
  }

  #findForm(object: object): ObjectForm {
    const form = inspectValue(this.#forms, object, { isQuick: true })
    if (form.is === 'rejection') throw unsupportedEffectError
    return form
  }

  #readChanged(node: ObjectNode): void {
    const { object, shape } = node
    if (shape.hasKeys(object) && (!this.#graph.watchesIntegrity || shape.hasIntegrity(object))) this.#linkMembers(node, node.decoded.form)
    else if (node !== this.#graph.root) this.#linkMembers(node, this.#findForm(object))
    else throw unsupportedEffectError
  }

  #linkMembers(node: ObjectNode, form: ObjectForm): void {
    const { values, decoded, edited } = node
    const members = form.shape.read(node.object)
    edited.form = form
    edited.resize(members.length)
    const { terms, links, count } = edited
    for (let i = 0; i < count; i++) {
      const member = members[i]
      if (i < decoded.count && isSameValue(member, values[i])) {
        terms[i] = decoded.terms[i] as number
        links[i] = decoded.links[i] as ObjectNode | null
        continue
      }
      const term = this.#forms.encodeAtom(member)
      terms[i] = term
      links[i] = term === noTerm ? this.#link(member as object, node, i) : null
    }
  }

  /** Returns the node of an object that an effect has stored. */
  #link(object: object, holder: ObjectNode, position: number): ObjectNode {
    const known = this.#findNode(object)
    if (known !== null) {
      for (let above = known.parent; above !== null; above = above.parent) above.movedFromIn = this.#encoding
      return known
    }
    const form = this.#findForm(object)
    const node = this.#foreign.items[this.#foreign.length]?.node ?? new ObjectNode(null, form)
    node.object = object
    node.isStale = true
    node.isChanged = true
    this.#foreign.push({ node, holder, position })
    this.#linkMembers(node, form)
    return node
  }

  #findNode(object: object): ObjectNode | null {
    const { nodes, root, rootProxy } = this.#graph
    if (object === rootProxy) return root
    for (let i = 0; i < nodes.length; i++) if ((nodes[i] as ObjectNode).object === object) return nodes[i] as ObjectNode
    for (let i = 0; i < this.#foreign.length; i++) {
      const { node } = this.#foreign.items[i] as Edge
      if (node.object === object) return node
    }
    return null
  }

  // Second pass: find the first occurrence of each object, and the anchors of those that have several.

  /** Whether the members of a node may have other terms than it was decoded from. */
  #mayDifferBelow(node: ObjectNode): boolean {
    return node.isStale || node.hasSharing || node.movedFromIn === this.#encoding
  }

  /**
   * Records an occurrence of a node. At the first, it also visits the members that may have changed.
   * @param field the index of the field that is being traversed
   */
  #reach(node: ObjectNode, holder: ObjectNode, position: number, field: number): void {
    if (node === this.#graph.root) return
    if (node.reachedIn === this.#encoding) {
      this.#addReferrer(node, holder, (this.#fieldPaths[field] as ValuePath).field)
      return
    }
    node.reachedIn = this.#encoding
    node.holder = holder
    node.position = position
    node.anchor = null
    if (!this.#mayDifferBelow(node)) return
    const { links, count } = node.members
    for (let i = 0; i < count; i++) if (links[i] !== null) this.#reach(links[i] as ObjectNode, node, i, field)
  }

  #addReferrer(node: ObjectNode, holder: ObjectNode, field: string): void {
    // A codec cannot decode data that contains its own result.
    if (node.members.form.shape.type.codec !== null)
      for (let above = holder; above !== this.#graph.root; above = above.holder) if (above === node) throw unsupportedEffectError
    const path = this.#findPath(node)
    node.anchor = path.addReferrer(node.anchor, field)
    node.reference = this.#forms.encodeReference(path)
  }

  #findPath({ holder, position }: ObjectNode): ValuePath {
    if (holder === this.#graph.root) return this.#fieldPaths[position] as ValuePath
    const { form, count, terms } = holder.members
    const keyTerm = terms[position & ~1] as number
    return this.#findPath(holder).member(form.shape, count, position, keyTerm < 0 ? this.#forms.terms.primitives[~keyTerm] : undefined)
  }

  // Third pass: intern the terms.

  #encodeLink(node: ObjectNode, holder: ObjectNode, position: number): number {
    if (node === this.#graph.root) return this.#forms.encodeAtom(stateRoot)
    if (node.anchor === null) return this.#mayDifferBelow(node) ? this.#encodeNode(node) : node.term
    return node.holder === holder && node.position === position ? this.#encodeNode(node) : node.reference
  }

  #encodeNode(node: ObjectNode): number {
    const { stack } = this.#forms.terms
    const { members } = node
    const { terms, links, count } = members
    const from = stack.length
    const form = this.#forms.withAnchor(members.form, node.anchor)
    const mayDiffer = this.#mayDifferBelow(node)
    let isSame = !node.isChanged && form === members.form
    for (let i = 0; i < count; i++) {
      const link = links[i] as ObjectNode | null
      const term = mayDiffer && link !== null ? this.#encodeLink(link, node, i) : (terms[i] as number)
      stack.push(term)
      isSame &&= term === terms[i]
    }
    if (!isSame) return this.#forms.internMembers(form, from)
    stack.length = from
    return node.term
  }
}
