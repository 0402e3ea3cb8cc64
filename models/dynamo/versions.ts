/**
 * Versions of a value and their reconciliation (the paper, section 4.4).
 *
 * With vector clocks, a version covers the versions that its writer had seen. Versions that do not cover each other are siblings, and all
 * are stored until a client writes a merged value. Besides the writer's context, each version has a unique dot: the coordinator's name and
 * counter (Preguiça, Baquero, Almeida, Fonte & Gonçalves, Dotted version vectors, arXiv 1011.5808, 2010). The paper folds the dot into the
 * clock; see the bug `clock-without-dot`.
 *
 * With last-writer-wins, the greatest timestamp covers all others, and the greater write number breaks ties.
 */
import type { Content } from '../parts/clients.ts'
import type { DynamoBugs } from './bugs.ts'

export interface KeyVersion {
  /** The unique number of the write that created this version, which is also its value. */
  readonly write: number
  readonly isTombstone: boolean
  readonly clock: Timestamp | DottedClock
}

export interface Timestamp {
  readonly time: number
}

export interface DottedClock {
  readonly dot: Dot
  /** The writer's context: for each node name, all versions up to this counter. */
  readonly seen: VersionVector
}

export interface Dot {
  readonly name: number
  readonly count: number
}

export type VersionVector = Readonly<Record<string, number>>

/** A node's versions of a key, sorted by write number. Last-writer-wins leaves at most one. */
export type KeyVersions = readonly KeyVersion[]

/** Which of two concurrent versions to retain: both, the stored one or the incoming one. */
export type SiblingPolicy = 'both' | 'mine' | 'theirs'

/** Returns whether `version` makes `other` obsolete. */
export function covers(version: KeyVersion, other: KeyVersion, areTiesBroken = true): boolean {
  const [a, b] = [version.clock, other.clock]
  if ('time' in a && 'time' in b) return a.time > b.time || (areTiesBroken && a.time === b.time && version.write > other.write)
  return 'seen' in a && 'dot' in b && version.write !== other.write && hasSeen(a.seen, b.dot)
}

/** Returns the versions of both lists that no other version covers. */
export function merge(mine: KeyVersions, theirs: KeyVersions, siblings: SiblingPolicy = 'both', areTiesBroken = true): KeyVersions {
  const isCovered = (version: KeyVersion, by: KeyVersions): boolean => by.some((other) => covers(other, version, areTiesBroken))
  const added = theirs.filter((version) => !includes(mine, version.write) && !isCovered(version, mine))
  const left = mine.filter((version) => !isCovered(version, added))
  if (siblings === 'mine' && left.length > 0) return left
  if (siblings === 'theirs' && added.length > 0) return added
  return [...left, ...added].sort((a, b) => a.write - b.write)
}

export function includes(versions: KeyVersions, write: number): boolean {
  return versions.some((version) => version.write === write)
}

export function areSame(versions: KeyVersions, others: KeyVersions): boolean {
  return versions.length === others.length && versions.every(({ write }, i) => write === others[i]?.write)
}

/** Returns the write numbers, which identify a set of versions. */
export function writesOf(versions: KeyVersions): readonly number[] {
  return versions.map(({ write }) => write)
}

/** Returns the version vector that summarizes these versions: the context of a client's next write. */
export function seenIn(versions: KeyVersions): VersionVector {
  const seen: Record<string, number> = {}
  const add = (name: number | string, count: number): void => {
    seen[name] = Math.max(seen[name] ?? 0, count)
  }
  for (const { clock } of versions) {
    if ('time' in clock) continue
    add(clock.dot.name, clock.dot.count)
    for (const [name, count] of Object.entries(clock.seen)) add(name, count)
  }
  return seen
}

/** Returns the clock of a new version with context `seen`. */
export function clockOf(seen: VersionVector, { name, count }: Dot, bug: DynamoBugs): DottedClock {
  const context = bug('clock-truncated') ? Object.fromEntries(Object.entries(seen).filter(([other]) => other === `${name}`)) : seen
  return { dot: { name, count }, seen: bug('clock-without-dot') ? { ...context, [name]: count } : context }
}

/** Returns the greatest timestamp, or 0 if there is none. */
export function timeOf(versions: KeyVersions): number {
  return versions.reduce((latest, { clock }) => ('time' in clock ? Math.max(latest, clock.time) : latest), 0)
}

/** Returns the values visible to a client, which excludes tombstones. */
export function valuesOf(versions: KeyVersions): readonly number[] {
  return versions.filter(({ isTombstone }) => !isTombstone).map(({ write }) => write)
}

/** Returns the single value under last-writer-wins, or null if the key is deleted or unwritten. */
export function valueOf(versions: KeyVersions): Content {
  return valuesOf(versions)[0] ?? null
}

function hasSeen(seen: VersionVector, { name, count }: Dot): boolean {
  return (seen[name] ?? 0) >= count
}
