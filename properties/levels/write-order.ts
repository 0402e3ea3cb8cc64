/**
 * The order of each key's writes, as far as clients can know it. The initial value is the oldest, and write a is older than write b
 *
 * - in real-time order, if a was acknowledged, or read, before b began;
 * - in causal order, if a chain of session order and reads-from leads from a to b. With `isPerKey`, only reads of their key count.
 *
 * A read is stale only if every write that it may have returned is too old, so repeated values cannot cause a false alarm.
 *
 * A *floor* is a set of accesses whose values a later read must not fall behind. The *candidates* of a read are the writes that it may have
 * returned.
 */
import { firstWhere } from '../../core/bisect.ts'
import type { Budget } from '../../core/budget.ts'
import { groupsOf } from '../../core/groups.ts'
import {
  type AccessGraph,
  type AccessNode,
  buildAccessGraph,
  countOrigins,
  listCandidates,
  listCausalParents,
  type ParentSelector,
} from './access-graph.ts'
import type { LevelOptions, Problem } from './problem.ts'
import { precedesInSession } from './session-order.ts'

/** Evidence that a read returned an older value than that of an access in its floor. Another session may have made that access. */
export interface Staleness {
  /** The access in the floor whose value is newer. */
  readonly newer: AccessNode
  /** The other accesses that establish the order. */
  readonly evidence: readonly AccessNode[]
  /** Whether the order rests on the times of different sessions. */
  readonly assumesRealTime: boolean
}

/** A set of accesses to one key, whose values a read must not fall behind. */
export interface Floor {
  /**
   * Adds an access to the floor.
   * @param isMonotonic whether the access is a read that may be assumed to respect the reads that precede it, which rules out some candidates
   */
  raise(node: AccessNode, isMonotonic?: boolean): void
  findStaleness(read: AccessNode): Staleness | undefined
}

/** A definition of when one write of a key is older than another. */
export interface WriteOrder {
  readonly graph: AccessGraph
  createFloor(): Floor
  positionOf(node: AccessNode): number
  /** Returns a position below which no access, nor any of its ancestors, is newer than the read. Infinite if the read cannot be stale. */
  findHorizon(read: AccessNode): number
}

/** The clause that ends a proof which depends on real-time order. */
export const realTimeAssumption =
  '; this assumes that writes are ordered by real time (for logical or skewed clocks, use --versions sequential)'

/** The budget steps charged for visiting a node in a search. */
export const stepsPerVisit = 16

export function createWriteOrder(problem: Problem, versions: LevelOptions['versions']): WriteOrder {
  return versions === 'sequential' ? new CausalOrder(problem) : new RealTimeOrder(problem)
}

/** The order in which a write is older than another if it was acknowledged, or read, before the other began. */
class RealTimeOrder implements WriteOrder {
  readonly graph: AccessGraph
  readonly #writesByKey: ReadonlyMap<number, readonly AccessNode[]>
  /**
   * The access that confirms each write, indexed by the write's ID. This is the access whose return first showed that the write had taken
   * effect: the write itself, or a read of it.
   */
  readonly #confirmations: AccessNode[]
  /** The time by which each write and all earlier writes of its value were confirmed, indexed by the write's ID. */
  readonly #confirmedAt: Float64Array

  constructor(problem: Problem) {
    this.graph = buildAccessGraph(problem, true)
    const { nodes } = this.graph
    const writes = nodes.filter(({ isWrite }) => isWrite)
    this.#writesByKey = groupsOf(writes, ({ value }) => value.key)
    this.#confirmations = [...nodes]
    for (const read of nodes) {
      if (read.source === undefined || countOrigins(read) > 1) continue
      if (read.operation.return < this.#confirmationOf(read.source).operation.return) this.#confirmations[read.source.id] = read
    }
    this.#confirmedAt = new Float64Array(nodes.length)
    for (const first of writes) {
      if (first !== first.value.writes[0]) continue
      let time = Number.NEGATIVE_INFINITY
      for (const write of first.value.writes) {
        time = Math.max(time, this.#confirmationOf(write).operation.return)
        this.#confirmedAt[write.id] = time
      }
    }
  }

  positionOf({ operation }: AccessNode): number {
    return operation.return
  }

  findHorizon(read: AccessNode): number {
    const writes = this.#writesByKey.get(read.value.key) ?? []
    const confirmed = this.#findConfirmationTime(read, read.candidates)
    const newer = writes[firstWhere(0, writes.length, (i) => (writes[i] as AccessNode).operation.call > confirmed)]
    return newer !== undefined && newer.operation.call < read.operation.return ? newer.operation.call : Number.POSITIVE_INFINITY
  }

  /** Creates a floor that keeps only the write that began last. A write that is older than any other is also older than that one. */
  createFloor(): Floor {
    let newest: AccessNode | undefined
    /** The access that put `newest` in the floor, preceded by the reads that ruled out its older candidates. */
    let reasons: AccessNode[] = []
    return {
      raise: (node, isMonotonic = false) => {
        const oldest = node.isWrite ? node : this.#findOldestCandidate(node, undefined)
        const reason = reasons.at(-1)
        const isBounded = isMonotonic && reason !== undefined && precedesInSession(reason.operation, node.operation)
        const write = isBounded ? this.#findOldestCandidate(node, newest) : oldest
        if (write === undefined || (newest !== undefined && write.operation.call <= newest.operation.call)) return
        if (write === oldest) reasons = []
        reasons.push(node)
        newest = write
      },
      findStaleness: (read) => {
        if (newest === undefined || this.#findConfirmationTime(read, read.candidates) >= newest.operation.call) return undefined
        const older = listCandidates(read)
        const past = listSessionPast(this.graph, newest)
        return {
          newer: reasons.at(-1) as AccessNode,
          evidence: [...reasons, newest, ...older, ...older.map((write) => this.#confirmationOf(write))],
          assumesRealTime: older.some((write) => !past.has(write)),
        }
      },
    }
  }

  /** Returns the first candidate of a read that is not older than `bound`, or undefined if that is the initial value. */
  #findOldestCandidate(read: AccessNode, bound: AccessNode | undefined): AccessNode | undefined {
    const { isInitial, writes } = read.value
    if (bound === undefined) return isInitial ? undefined : writes[0]
    return writes[firstWhere(0, read.candidates, (i) => this.#findConfirmationTime(read, i + 1) >= bound.operation.call)]
  }

  /** Returns the time by which the first `count` candidates of a read were all confirmed. */
  #findConfirmationTime({ value }: AccessNode, count: number): number {
    return count === 0 ? Number.NEGATIVE_INFINITY : (this.#confirmedAt[(value.writes[count - 1] as AccessNode).id] as number)
  }

  #confirmationOf(write: AccessNode): AccessNode {
    return this.#confirmations[write.id] as AccessNode
  }
}

/** Returns the writes that a node's session had made or read before it. They are older whatever the clocks say. */
function listSessionPast({ nodes }: AccessGraph, { id, operation }: AccessNode): ReadonlySet<AccessNode> {
  const earlier = nodes.slice(0, id).filter((other) => other.operation === operation || precedesInSession(other.operation, operation))
  return new Set(earlier.map(writeOf))
}

/** The order in which a write is older than another if it is its ancestor in the access graph. */
class CausalOrder implements WriteOrder {
  readonly graph: AccessGraph
  readonly #budget: Budget
  readonly #isPerKey: boolean
  /** Maps each key to its writes, and to the reads that reveal a write without identifying it, sorted by rank. */
  readonly #updatesByKey: ReadonlyMap<number, readonly AccessNode[]>

  constructor(problem: Problem) {
    this.#isPerKey = problem.isPerKey === true
    this.graph = buildAccessGraph(problem, false)
    this.#budget = problem.budget
    const updates = this.graph.nodes.filter((node) => node.source === undefined && revealsWrite(node))
    updates.sort((a, b) => a.rank - b.rank)
    this.#updatesByKey = groupsOf(updates, ({ value }) => value.key)
  }

  positionOf({ rank }: AccessNode): number {
    return rank
  }

  findHorizon(read: AccessNode): number {
    const updates = this.#updatesByKey.get(read.value.key) ?? []
    const rank = read.value.writes.at(-1)?.rank ?? -1
    const newer = updates[firstWhere(0, updates.length, (i) => (updates[i] as AccessNode).rank > rank)]
    return newer !== undefined && newer.rank < read.rank ? newer.rank : Number.POSITIVE_INFINITY
  }

  createFloor(): Floor {
    let key: number | undefined
    const listParentsForKey: ParentSelector = (node) =>
      node.joined ?? [node.previousRead, node.previousWrite, node.value.key === key ? node.source : undefined]
    const ancestors = new AncestorFloor(this.#isPerKey ? listParentsForKey : listCausalParents, this.#budget)
    let newerThanInitial: AccessNode | undefined
    return {
      raise: (node) => {
        key = node.value.key
        if (revealsWrite(node)) newerThanInitial = node
        ancestors.raise(node)
      },
      findStaleness: (read) => {
        if (read.candidates > 0) return ancestors.findStaleness(read)
        return newerThanInitial && { newer: newerThanInitial, evidence: [], assumesRealTime: false }
      },
    }
  }
}

function revealsWrite({ isWrite, value }: AccessNode): boolean {
  return isWrite || !value.isInitial
}

/**
 * A floor that rejects a read if all its candidates are ancestors of the floor's writes. It searches the graph on demand, because vector
 * clocks would need an entry for every session. Ranks bound the search, and a read of a recent write needs none.
 */
export class AncestorFloor implements Floor {
  readonly #listParents: ParentSelector
  readonly #budget: Budget
  /** The accesses of distinct writes, sorted by the rank of the write. */
  readonly #members: AccessNode[] = []

  constructor(listParents: ParentSelector, budget: Budget) {
    this.#listParents = listParents
    this.#budget = budget
  }

  raise(node: AccessNode): void {
    if (!node.isWrite && node.source === undefined) return
    const write = writeOf(node)
    const index = this.#countUpTo(write.rank)
    if (index === 0 || writeOf(this.#members[index - 1] as AccessNode) !== write) this.#members.splice(index, 0, node)
  }

  findStaleness(read: AccessNode): Staleness | undefined {
    if (read.candidates === 0) return undefined
    // The last candidate is the least likely to be an ancestor, and the cheapest to search for.
    const ofLast = this.#findPathsFrom([read.value.writes[read.candidates - 1] as AccessNode])
    return ofLast === undefined || read.candidates === 1 ? ofLast : this.#findPathsFrom(listCandidates(read))
  }

  /** Finds a path from each of the writes to a write of the floor. */
  #findPathsFrom(writes: readonly AccessNode[]): Staleness | undefined {
    const lowestRank = writes.reduce((lowest, { rank }) => Math.min(lowest, rank), Number.POSITIVE_INFINITY)
    const members = this.#members.slice(this.#countUpTo(lowestRank))
    if (members.length === 0) return undefined
    const children = this.#collectAncestors(members.map(writeOf), lowestRank)
    if (!writes.every((write) => children.has(write))) return undefined

    const evidence = new Set(writes)
    for (const node of evidence) evidence.add(children.get(node) ?? node)
    const reached = members.filter((member) => evidence.has(writeOf(member)))
    return { newer: reached.at(-1) as AccessNode, evidence: [...evidence, ...reached], assumesRealTime: false }
  }

  /** Maps each ancestor of the nodes, down to `lowestRank`, to the child through which the search reached it. */
  #collectAncestors(nodes: readonly AccessNode[], lowestRank: number): ReadonlyMap<AccessNode, AccessNode> {
    const children = new Map<AccessNode, AccessNode>()
    const queue = [...nodes]
    for (const node of queue) {
      const parents = this.#listParents(node)
      this.#budget.spend(stepsPerVisit + parents.length)
      for (const parent of parents) {
        if (parent === undefined || parent.rank < lowestRank || children.has(parent)) continue
        children.set(parent, node)
        queue.push(parent)
      }
    }
    return children
  }

  #countUpTo(rank: number): number {
    return firstWhere(0, this.#members.length, (i) => writeOf(this.#members[i] as AccessNode).rank > rank)
  }
}

function writeOf(node: AccessNode): AccessNode {
  return node.source ?? node
}
