/** The persistent state of a storage node and the operations on it. */
import type { Id } from '../../checker/index.ts'
import type { CrashableNode } from '../parts/failures.ts'
import type { DynamoBugs } from './bugs.ts'
import { differingLeaves } from './merkle-tree.ts'
import { areSame, type KeyVersions, merge, seenIn, writesOf } from './versions.ts'

export interface Node extends CrashableNode {
  /** The versions that the node stores as one of the N replicas, by key. */
  held: KeyVersions[]
  /** Hinted replicas held for unreachable nodes, sorted by intended recipient and key. */
  hints: readonly Hint[]
  /** The node's name in vector clocks. It changes when the node loses data, because its counter then restarts. */
  name: number
}

export interface Hint {
  /** "A hint in its metadata that suggests which node was the intended recipient of the replica" (section 4.6). */
  readonly for: Id
  readonly key: number
  readonly versions: KeyVersions
}

/** A message with versions to store, sent for a write, a read repair or a hinted handoff. */
export interface Put {
  readonly key: number
  readonly versions: KeyVersions
  /** The intended recipient if the receiver is a stand-in, otherwise null. */
  readonly for: Id | null
}

export function newNode(node: Id, keys: number): Node {
  return { isUp: true, held: Array.from({ length: keys }, () => []), hints: [], name: node }
}

/** Returns all the node's versions of a key, including hinted ones. */
export function read({ held, hints }: Node, key: number): KeyVersions {
  const own = held[key] ?? []
  return hints.filter((hint) => hint.key === key).reduce((all, { versions }) => merge(all, versions), own)
}

/** Stores a put, as a regular replica or as a hint. */
export function storePut(node: Node, { key, versions, for: owner }: Put, bug: DynamoBugs): void {
  if (owner === null) {
    node.held[key] = versionsToStore(node.held[key] ?? [], versions, bug)
    return
  }
  const isSameHint = (hint: Hint): boolean => hint.for === owner && hint.key === key
  const before = node.hints.find(isSameHint)?.versions ?? []
  const hint = { for: owner, key, versions: versionsToStore(before, versions, bug) }
  node.hints = [...node.hints.filter((other) => !isSameHint(other)), hint].sort((a, b) => a.for - b.for || a.key - b.key)
}

/** Merges incoming versions into stored ones, subject to the bugs that are switched on. */
export function reconcile(mine: KeyVersions, theirs: KeyVersions, bug: DynamoBugs): KeyVersions {
  if (bug('last-message-wins')) return theirs
  const areTiesBroken = !bug('ties-unbroken')
  const siblings = bug('siblings-dropped') ? 'theirs' : areTiesBroken ? 'both' : 'mine'
  return merge(mine, theirs, siblings, areTiesBroken)
}

/** Returns whether storing `theirs` would change `mine`. */
export function hasNewVersions(mine: KeyVersions, theirs: KeyVersions, bug: DynamoBugs): boolean {
  return !areSame(mine, versionsToStore(mine, theirs, bug))
}

/** Returns the highest counter under the node's name in its versions of the key. */
export function countOf(node: Node, key: number): number {
  return seenIn(read(node, key))[node.name] ?? 0
}

/** Deletes a delivered hint. The hint may hold the node's highest counter, so the node takes a new name. */
export function dropHint(node: Node, hint: Hint, c: Naming, bug: DynamoBugs): void {
  node.hints = node.hints.filter((other) => other.for !== hint.for || other.key !== hint.key)
  rename(node, c, bug)
}

/** Returns whether the node has only tombstones for the key. */
export function isDeleted(node: Node, key: number): boolean {
  const versions = node.held[key] ?? []
  return versions.length > 0 && versions.every(({ isTombstone }) => isTombstone)
}

/** Drops the node's versions of a key. The node takes a new name if its name occurs in their clocks. */
export function dropKey(node: Node, key: number, c: Naming, bug: DynamoBugs): void {
  const isMaker = node.name in seenIn(node.held[key] ?? [])
  node.held[key] = []
  if (isMaker) rename(node, c, bug)
}

/** Erases the node's disk. */
export function eraseDisk(node: Node, c: Naming, bug: DynamoBugs): void {
  node.held = node.held.map(() => [])
  node.hints = []
  rename(node, c, bug)
}

/** Returns the keys in which the Merkle trees of two nodes differ. */
export function differingKeys(node: Node, other: Node): number[] {
  return differingLeaves(node.held.map(writesOf), other.held.map(writesOf))
}

/** The constants needed to rename a node. Names are unused with last-writer-wins. */
interface Naming {
  readonly nodes: number
  readonly versions: 'lww' | 'vector'
}

function rename(node: Node, { nodes, versions }: Naming, bug: DynamoBugs): void {
  if (versions === 'vector' && !bug('name-kept-without-data')) node.name += nodes
}

function versionsToStore(mine: KeyVersions, theirs: KeyVersions, bug: DynamoBugs): KeyVersions {
  const all = reconcile(mine, theirs, bug)
  return bug('no-tombstones') ? all.filter(({ isTombstone }) => !isTombstone) : all
}
