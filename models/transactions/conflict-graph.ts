/**
 * The multiversion serialization graph. An edge (a, b) means that a must precede b in any equivalent serial order, so such an order exists
 * iff the graph is acyclic.
 *
 * Source: Adya, Weak consistency, PhD thesis, MIT 1999, chapter 3; Bernstein, Hadzilacos & Goodman 1987, chapters 2 and 5.
 */
import { type Id, ids } from '../../checker/index.ts'
import { type Database, hasStatus, type Key, newerThan, newest, transaction, versionsOf } from './database.ts'
import { isWrite, readBy, type Statement } from './programs.ts'
import { reachable } from './reachable.ts'

/** A step that a transaction has requested but not executed. */
export interface StepRequest {
  readonly t: Id
  readonly step: Statement
}

type Edge = readonly [before: Id, after: Id]

/** Returns whether `t` is on no cycle in the graph of the executed and requested steps of all running and committed transactions. */
export function isSerializableFor(db: Database, requests: readonly StepRequest[], t: Id): boolean {
  const all = ids(db.transactions.length).filter((other) => hasStatus(db, other, 'running') || hasStatus(db, other, 'committed'))
  return !isInCycle(edges(db, all, requests), t)
}

/** Returns whether the given committed transactions are serializable. */
export function areSerializable(db: Database, subset: readonly Id[]): boolean {
  const all = edges(db, subset, [])
  return !subset.some((t) => isInCycle(all, t))
}

function isInCycle(all: readonly Edge[], t: Id): boolean {
  return reachable(t, (from) => all.filter(([before]) => before === from).map(([, after]) => after)).has(t)
}

function edges(db: Database, among: readonly Id[], requests: readonly StepRequest[]): readonly Edge[] {
  const later = (key: Key): readonly Id[] => [
    ...among.filter((t) => transaction(db, t).writes.includes(key) && !versionsOf(db, key).includes(t)),
    ...requests.filter(({ step }) => step.key === key && isWrite(step)).map(({ t }) => t),
  ]
  const reads = among.flatMap((t): Edge[] =>
    transaction(db, t).reads.flatMap(({ key, version, isDraft }): Edge[] => [
      ...(version === null ? [] : [[version, t] as const]),
      // An intermediate version is overwritten by its own writer, which adds an anti-dependency.
      ...(version === null || !isDraft ? [] : [[t, version] as const]),
      ...[...newerThan(db, key, version), ...later(key)].map((writer): Edge => [t, writer]),
    ]),
  )
  const writes = Object.keys(db.versions).flatMap((key): Edge[] => {
    const versions = versionsOf(db, key)
    return versions.flatMap((first, i) => [...versions.slice(i + 1), ...later(key)].map((second): Edge => [first, second]))
  })
  const requested = requests.flatMap(({ t, step }): Edge[] =>
    readBy(step).flatMap((key): Edge[] => {
      const version = newest(db, key)
      return version === null ? [] : [[version, t]]
    }),
  )
  return [...reads, ...writes, ...requested].filter(([a, b]) => a !== b && among.includes(a) && among.includes(b))
}
