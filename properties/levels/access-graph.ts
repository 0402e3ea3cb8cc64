/**
 * The reads and writes of a register-like history, linked by session order and reads-from. Unlike a `RegisterHistory`, the graph does not
 * assign each read to one write. It has only the edges that hold under every assignment, so repeated values need no search.
 */
import { firstWhere } from '../../core/bisect.ts'
import { getOrMake } from '../../core/get-or-make.ts'
import { keyOf, type Value } from '../../core/value.ts'
import type { Operation } from '../spec.ts'
import { initialStateOf, keyName, type Problem } from './problem.ts'
import { linkSession, precedesInSession } from './session-order.ts'

/** One value of one key. Accesses of equal values share the object. */
export interface KeyedValue {
  readonly key: number
  readonly isInitial: boolean
  /** The writes of the value, in invocation order. */
  readonly writes: AccessNode[]
  /** The number of leading `writes` that one session issued one after another. */
  orderedWrites: number
}

/** A read, a write or a barrier of `linkSession`. A successful compare-and-set is a read followed by a write. */
export interface AccessNode {
  /** The index in `AccessGraph.nodes`. The IDs of barriers follow. */
  readonly id: number
  readonly operation: Operation
  readonly isWrite: boolean
  readonly value: KeyedValue
  /** The parents of a barrier. It has the operation and the value of the one that returned last, but is no access itself. */
  readonly joined: readonly AccessNode[] | undefined
  /** The latest earlier read of the session, or a barrier. */
  previousRead: AccessNode | undefined
  /** The latest earlier write of the session that was acknowledged, or a barrier. */
  previousWrite: AccessNode | undefined
  /** The number of leading `value.writes` that a read may have returned. */
  candidates: number
  /** The write that a read returned, or the earliest candidate if one session issued them all. */
  source: AccessNode | undefined
  /** The position in a topological order of the graph. */
  rank: number
}

/** The reads and writes of a history, linked by session order and by the writes that reads returned. */
export interface AccessGraph {
  /** The accesses, in invocation order. */
  readonly nodes: readonly AccessNode[]
  readonly barriers: readonly AccessNode[]
  readonly sessions: readonly (readonly AccessNode[])[]
  /** A cycle of the graph, if it has one. The ranks then ignore an edge of each cycle. */
  readonly cycle: readonly AccessNode[] | undefined
}

/** Selects some of the edges that lead to a node, and returns their origins. */
export type ParentSelector = (node: AccessNode) => readonly (AccessNode | undefined)[]

export const listCausalParents: ParentSelector = (node) => node.joined ?? [node.previousRead, node.previousWrite, node.source]

const unranked = -1
const beingRanked = -2
/** The budget steps charged for creating a node. */
const stepsPerNode = 100

/**
 * Builds the graph of a history, and ranks its nodes.
 * @param usesTimes whether a read can return only the writes that began before it returned
 */
export function buildAccessGraph(problem: Problem, usesTimes: boolean): AccessGraph {
  const nodes: AccessNode[] = []
  const barriers: AccessNode[] = []
  const sessions = new Map<Operation['process'], AccessNode[]>()
  const overlapping = new Set<AccessNode[]>()
  const internValue = createValueInterner(problem)

  function addNode(operation: Operation, value: KeyedValue, isWrite: boolean, joined?: readonly AccessNode[]): AccessNode {
    const node: AccessNode = {
      id: nodes.length + barriers.length,
      operation,
      isWrite,
      value,
      joined,
      previousRead: undefined,
      previousWrite: undefined,
      candidates: 0,
      source: undefined,
      rank: unranked,
    }
    problem.budget.spend(stepsPerNode)
    ;(joined === undefined ? nodes : barriers).push(node)
    return node
  }

  /** Links a session until two of its calls overlap. That is much faster than `linkSession`, for which the nodes have left the cache. */
  function addAccess(operation: Operation, value: KeyedValue, isWrite: boolean): void {
    const node = addNode(operation, value, isWrite)
    const session = getOrMake(sessions, operation.process, () => [])
    const last = session.at(-1)
    session.push(node)
    if (isWrite) appendWrite(value, node)
    if (last === undefined) return
    if (last.operation !== operation && (overlapping.has(session) || !precedesInSession(last.operation, operation)))
      overlapping.add(session)
    else {
      node.previousRead = last.isWrite ? last.previousRead : last
      node.previousWrite = last.isWrite ? last : last.previousWrite
    }
  }

  function addBarrier(parents: readonly AccessNode[]): AccessNode {
    const { operation, value } = parents.reduce((a, b) => (b.operation.return > a.operation.return ? b : a))
    return addNode(operation, value, false, parents)
  }

  for (const operation of problem.operations.toSorted((a, b) => a.call - b.call)) {
    const { reads, writes } = problem.spec.access?.(operation) ?? {}
    const read = reads === undefined || operation.completion === 'info' ? undefined : internValue(operation, reads)
    const written = writes === undefined ? undefined : internValue(operation, writes)
    if (read !== undefined) addAccess(operation, read, false)
    // A compare-and-set that changes nothing is only a read. As a write, it would explain its own result.
    if (written !== undefined && written !== read) addAccess(operation, written, true)
  }
  for (const node of nodes) {
    if (!node.isWrite) linkToWrites(node, usesTimes)
  }
  for (const session of overlapping) {
    linkSession(session, listReads(session), addBarrier, (node, previous) => {
      node.previousRead ??= previous
    })
    linkSession(session, session.filter(isAcknowledgedWrite), addBarrier, (node, previous) => {
      node.previousWrite = previous
    })
  }
  return { nodes, barriers, sessions: [...sessions.values()], cycle: assignRanks(nodes) }
}

export function listReads(session: readonly AccessNode[]): AccessNode[] {
  return session.filter(({ isWrite }) => !isWrite)
}

export function isAcknowledgedWrite({ isWrite, operation }: AccessNode): boolean {
  return isWrite && operation.completion !== 'info'
}

/** Counts the writes that a read may have returned, including the initial value. */
export function countOrigins({ candidates, value }: AccessNode): number {
  return candidates + (value.isInitial ? 1 : 0)
}

export function listCandidates({ candidates, value }: AccessNode): AccessNode[] {
  return value.writes.slice(0, candidates)
}

/** Returns the distinct operations of the nodes, in invocation order. */
export function listOperations(nodes: readonly AccessNode[]): Operation[] {
  const accesses = nodes.filter(({ joined }) => joined === undefined)
  return [...new Set(accesses.sort((a, b) => a.id - b.id).map(({ operation }) => operation))]
}

function createValueInterner(problem: Problem): (operation: Operation, value: Value) => KeyedValue {
  // A number is its own name, which saves creating and hashing a string.
  const nameOf = (value: Value): Value => (typeof value === 'number' ? value : keyOf(value))
  const keys = new Map<string, { readonly key: number; readonly initial: Value; readonly values: Map<Value, KeyedValue> }>()
  return (operation, value) => {
    const { key, initial, values } = getOrMake(keys, keyName(operation), () => ({
      key: keys.size,
      initial: nameOf(initialStateOf(problem, operation)),
      values: new Map<Value, KeyedValue>(),
    }))
    const name = nameOf(value)
    return getOrMake(values, name, () => ({ key, isInitial: name === initial, writes: [], orderedWrites: 0 }))
  }
}

function appendWrite(value: KeyedValue, write: AccessNode): void {
  const last = value.writes.at(-1)
  const followsLast = last === undefined || precedesInSession(last.operation, write.operation)
  if (followsLast && value.orderedWrites === value.writes.length) value.orderedWrites++
  value.writes.push(write)
}

function linkToWrites(read: AccessNode, usesTimes: boolean): void {
  const { writes, isInitial, orderedWrites } = read.value
  const isTooLate = (i: number): boolean => (writes[i] as AccessNode).operation.call > read.operation.return
  read.candidates = usesTimes ? firstWhere(0, writes.length, isTooLate) : writes.length
  if (!isInitial && read.candidates > 0 && read.candidates <= orderedWrites) read.source = writes[0]
}

/** Ranks the nodes by depth-first search, which stays close to invocation order. Returns the first cycle that it meets. */
function assignRanks(nodes: readonly AccessNode[]): AccessNode[] | undefined {
  let cycle: AccessNode[] | undefined
  let nextRank = 0
  const path: AccessNode[] = []
  const pending = nodes.toReversed()
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    if (node === path.at(-1)) {
      node.rank = nextRank++
      path.pop()
    } else if (node.rank === unranked) {
      node.rank = beingRanked
      path.push(node)
      // The node is popped again when its parents have their ranks.
      pending.push(node)
      for (const parent of listCausalParents(node)) {
        if (parent?.rank === unranked) pending.push(parent)
        else if (parent?.rank === beingRanked) cycle ??= path.slice(path.indexOf(parent))
      }
    }
  }
  return cycle
}
