/** Decides which objects a step property sees as the same before and after the step: those that are unchanged, in place or moved. */
import type { ObjectGraph, ObjectNode } from './object-graph.ts'
import type { ObjectShape } from './shapes.ts'

/**
 * Gives each node of `after` the object of its partner in `before`, and marks the nodes without one as stale. Partners have isomorphic
 * graphs. Call it after restoring `before`, and before restoring `after`.
 * @returns the nodes without a partner
 */
export function shareUnchangedObjects(before: ObjectGraph, after: ObjectGraph): ObjectNode[] {
  const pairing = new Pairing(before, after)
  pairing.pairMembers(after.root, before.root)
  pairing.pairMoved(after.root)
  for (const node of after.nodes) {
    const partner = pairing.partners[node.index]
    node.isStale = partner === undefined
    if (partner === undefined || node.parent === null) continue
    node.object = partner.object
    node.parent.values[node.parent.children.indexOf(node)] = partner.object
  }
  return after.nodes.filter((node) => node.isStale)
}

/**
 * A matching of the objects after a step with equal objects before it. In its methods, `now` is a node after the step and `old` one
 * before it.
 */
class Pairing {
  /** The partner of each node, by `now.index`. */
  readonly partners: (ObjectNode | undefined)[]
  readonly #isVisited: boolean[]
  /** Whether a node already is a partner, by `old.index`. */
  readonly #isTaken: boolean[]
  /** The nodes that have got a partner, in that order. */
  readonly #paired: ObjectNode[] = []
  readonly #oldRoot: ObjectNode

  constructor(before: ObjectGraph, after: ObjectGraph) {
    this.partners = new Array(after.nodes.length)
    this.#isVisited = new Array(after.nodes.length)
    this.#isTaken = new Array(before.nodes.length)
    this.#oldRoot = before.root
  }

  /** Pairs the unchanged objects below two nodes that are at the same place. */
  pairMembers(now: ObjectNode, old: ObjectNode): void {
    this.#isVisited[now.index] = true
    for (let i = 0; i < now.decoded.count; i++) {
      const member = now.decoded.links[i]
      const twin = member && findTwin(now, i, old)
      if (twin && twin.parent !== null && !this.#isVisited[member.index] && !this.#tryPair(member, twin)) this.pairMembers(member, twin)
    }
  }

  /** Gives each remaining node below `now` the first possible partner. Both sides are searched in preorder. */
  pairMoved(now: ObjectNode): void {
    for (const child of now.children)
      if (child !== null && child.index >= 0 && this.partners[child.index] === undefined && !this.#tryPairBelow(child, this.#oldRoot))
        this.pairMoved(child)
  }

  #tryPairBelow(now: ObjectNode, old: ObjectNode): boolean {
    for (const child of old.children)
      if (
        child !== null &&
        child.index >= 0 &&
        !this.#isTaken[child.index] &&
        (this.#tryPair(now, child) || this.#tryPairBelow(now, child))
      )
        return true
    return false
  }

  #tryPair(now: ObjectNode, old: ObjectNode): boolean {
    const { length } = this.#paired
    if (this.#match(now, old)) return true
    while (this.#paired.length > length) {
      const { index } = this.#paired.pop() as ObjectNode
      this.#isTaken[(this.partners[index] as ObjectNode).index] = false
      this.partners[index] = undefined
    }
    return false
  }

  #match(now: ObjectNode, old: ObjectNode): boolean {
    // The two states differ, so an object that refers to its state has no partner. It would lead from `after` back to `before`.
    if (now.parent === null || old.parent === null) return false
    if (this.partners[now.index] !== undefined) return this.partners[now.index] === old
    const { count, terms, links } = now.decoded
    if (this.#isTaken[old.index] || count !== old.decoded.count || !areAlike(now.shape, old.shape)) return false
    this.partners[now.index] = old
    this.#isTaken[old.index] = true
    this.#paired.push(now)
    for (let i = 0; i < count; i++) {
      const link = links[i]
      const oldLink = old.decoded.links[i]
      if (link && oldLink ? !this.#match(link, oldLink) : terms[i] !== old.decoded.terms[i]) return false
    }
    return true
  }
}

/** Returns the member of `old` that has the same key or index as a member of `now`. */
function findTwin(now: ObjectNode, position: number, old: ObjectNode): ObjectNode | null | undefined {
  const property = position - now.decoded.count + now.shape.keys.length
  const oldContents = old.decoded.count - old.shape.keys.length
  if (property < 0) return position < oldContents ? old.decoded.links[position] : null
  const oldProperty = old.shape.keys.indexOf(now.shape.keys[property] as string)
  return oldProperty < 0 ? null : old.decoded.links[oldContents + oldProperty]
}

/** Returns whether objects of two shapes can be partners. Ignores integrity, because immer freezes the objects that it leaves unchanged. */
function areAlike(one: ObjectShape, other: ObjectShape): boolean {
  if (one === other) return true
  if (one.integrity === other.integrity || one.type !== other.type || one.keys.length !== other.keys.length) return false
  return one.keys.findIndex((key, i) => key !== other.keys[i]) < 0
}
