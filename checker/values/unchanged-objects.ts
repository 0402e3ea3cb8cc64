/**
 * Decides which objects a step property sees as the same before and after the step: those that are unchanged, in place or moved.
 *
 * A node is the number of an object in a decoded state.
 */

import { rootNode } from './copy-nodes.ts'
import type { ObjectForm } from './forms.ts'
import type { ObjectShape } from './shapes.ts'
import { intact, noNode, type StepGraph, stale } from './step-graph.ts'

/**
 * Gives each node of `after` the object of its partner in `before`, and marks the nodes without one as stale. Partners have isomorphic
 * graphs. Call it after building `before`, and before building `after`.
 * @returns the nodes without a partner
 */
export function shareUnchangedObjects(before: StepGraph, after: StepGraph): number[] {
  const pairing = new Pairing(before, after)
  pairing.pairMembers(rootNode, rootNode)
  pairing.pairMoved()
  const unpaired: number[] = []
  for (let node = 0; node < after.size; node++) {
    const partner = pairing.partners[node] as number
    after.marks[node] = partner === noNode ? stale : intact
    if (partner === noNode) unpaired.push(node)
    else after.objects[node] = before.objects[partner] as object
  }
  const { links, values, objects } = after
  for (let member = 0; member < after.memberCount; member++)
    if ((links[member] as number) > rootNode) values[member] = objects[links[member] as number]
  return unpaired
}

/**
 * A matching of the objects after a step with equal objects before it. In its methods, `now` is a node after the step and `old` one
 * before it.
 */
class Pairing {
  /** The partner of each node after the step, or `noNode`. */
  readonly partners: number[] = []
  readonly #before: StepGraph
  readonly #after: StepGraph
  /** Whether partners have equal terms. Otherwise their anchors or their integrity may differ. */
  readonly #comparesTerms: boolean
  readonly #isVisited: boolean[] = []
  /** Whether a node before the step already is a partner. */
  readonly #isTaken: boolean[] = []
  /** The nodes that have got a partner, in that order. */
  readonly #paired: number[] = []

  constructor(before: StepGraph, after: StepGraph) {
    this.#before = before
    this.#after = after
    this.#comparesTerms = !before.hasSharing && !after.hasSharing && before.isExtensible && after.isExtensible
    for (let now = 0; now < after.size; now++) {
      this.partners.push(noNode)
      this.#isVisited.push(false)
    }
    for (let old = 0; old < before.size; old++) this.#isTaken.push(false)
  }

  /** Pairs the unchanged objects below two nodes that are at the same place. */
  pairMembers(now: number, old: number): void {
    const { links, starts, counts } = this.#after
    this.#isVisited[now] = true
    for (let i = 0; i < (counts[now] as number); i++) {
      const member = links[(starts[now] as number) + i] as number
      const twin = member === noNode ? noNode : this.#findTwin(now, i, old)
      if (twin > rootNode && !this.#isVisited[member] && !this.#tryPair(member, twin)) this.pairMembers(member, twin)
    }
  }

  /** Gives each remaining node the first possible partner that is not below another partner. Both sides are searched in preorder. */
  pairMoved(): void {
    const { size, ends } = this.#after
    for (let now = rootNode + 1; now < size; )
      now = this.partners[now] !== noNode || this.#tryPairAnywhere(now) ? (ends[now] as number) : now + 1
  }

  #tryPairAnywhere(now: number): boolean {
    const { size, ends } = this.#before
    for (let old = rootNode + 1; old < size; old = this.#isTaken[old] ? (ends[old] as number) : old + 1)
      if (!this.#isTaken[old] && this.#tryPair(now, old)) return true
    return false
  }

  #tryPair(now: number, old: number): boolean {
    if (this.#comparesTerms && this.#after.terms[now] !== this.#before.terms[old]) return false
    const { length } = this.#paired
    if (this.#match(now, old)) return true
    while (this.#paired.length > length) {
      const node = this.#paired.pop() as number
      this.#isTaken[this.partners[node] as number] = false
      this.partners[node] = noNode
    }
    return false
  }

  #match(now: number, old: number): boolean {
    // The two states differ, so an object that refers to its state has no partner. It would lead from `after` back to `before`.
    if (now === rootNode || old === rootNode) return false
    if (this.partners[now] !== noNode) return this.partners[now] === old
    const before = this.#before
    const after = this.#after
    const count = after.counts[now] as number
    if (this.#isTaken[old] || count !== before.counts[old] || !areAlike(findShape(after, now), findShape(before, old))) return false
    this.partners[now] = old
    this.#isTaken[old] = true
    this.#paired.push(now)
    for (let i = 0, member = after.starts[now] as number, twin = before.starts[old] as number; i < count; i++, member++, twin++) {
      const link = after.links[member] as number
      const oldLink = before.links[twin] as number
      if (link !== noNode && oldLink !== noNode ? !this.#match(link, oldLink) : after.memberTerms[member] !== before.memberTerms[twin])
        return false
    }
    return true
  }

  /** Returns the node of the member of `old` that has the same key or index as a member of `now`, or `noNode`. */
  #findTwin(now: number, position: number, old: number): number {
    const { links, starts, counts } = this.#before
    const { keys } = findShape(this.#after, now)
    const oldKeys = findShape(this.#before, old).keys
    const property = position - (this.#after.counts[now] as number) + keys.length
    const oldContents = (counts[old] as number) - oldKeys.length
    if (property < 0) return position < oldContents ? (links[(starts[old] as number) + position] as number) : noNode
    const oldProperty = oldKeys.indexOf(keys[property] as string)
    return oldProperty < 0 ? noNode : (links[(starts[old] as number) + oldContents + oldProperty] as number)
  }
}

function findShape({ forms }: StepGraph, node: number): ObjectShape {
  return (forms[node] as ObjectForm).shape
}

/** Returns whether objects of two shapes can be partners. Ignores integrity, because immer freezes the objects that it leaves unchanged. */
function areAlike(one: ObjectShape, other: ObjectShape): boolean {
  if (one === other) return true
  if (one.integrity === other.integrity || one.type !== other.type || one.keys.length !== other.keys.length) return false
  return one.keys.findIndex((key, i) => key !== other.keys[i]) < 0
}
