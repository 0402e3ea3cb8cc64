/** The sentences and the compact state that traces of `transactions` show. A version is named after the transaction that wrote it. */
import { match } from 'ts-pattern'
import { type Display, type Id, ids } from '../../checker/index.ts'
import { joinWithAnd } from '../../core/text/quantities.ts'
import { formatNumbered, joinClauses } from '../parts/wording.ts'
import type { ControlName } from './controls/controls.ts'
import { listClaimedKeys } from './controls/first-committer-wins.ts'
import { disciplines } from './controls/locking.ts'
import { overwritersOf, readersOf } from './controls/serializable-snapshots.ts'
import { committedSince, isInSnapshot } from './controls/snapshots.ts'
import {
  conflictingHolders,
  type Database,
  hasStatus,
  isOlder,
  type Key,
  type Lock,
  newerThan,
  type TransactionRead,
  transaction,
  uncommittedWriters,
  versionsOf,
} from './database.ts'
import { isWrite, readBy, type Statement } from './programs.ts'
import { type BlockedTransaction, blockedTransactions, findDeadlocked, nextStep, type TransactionSystem } from './steps.ts'

/** A step of transaction `t`, with the database before and after it. */
export interface NarratedStep {
  readonly system: TransactionSystem
  readonly control: ControlName
  readonly before: Database
  readonly after: Database
  readonly t: Id
}

export function displayTransactions(db: Database, control: ControlName): Display {
  return {
    transaction: db.transactions.map(({ status, age, reads, writes }, t) => ({
      status,
      timestamp: age || null,
      snapshot: formatSnapshot(db, t as Id, control),
      locks: db.locks.filter(({ by }) => by === t).map(({ mode, on }) => `${mode} ${on}`),
      read: [...new Set(reads.map(({ key }) => key))].join(', '),
      wrote: writes.join(', '),
    })),
  }
}

export function narrateBegin(step: NarratedStep): string {
  const { age } = transaction(step.after, step.t)
  return joinClauses(
    `transaction ${step.t} begins${age > 0 ? ` with timestamp ${age}` : ''}`,
    describeNewSnapshot(step),
    ...describeNewWaits(step),
  )
}

/** Narrates the transaction's next statement, which either runs or aborts the transaction. */
export function narrateStatement(step: NarratedStep): string {
  const { system, before, t } = step
  const statement = nextStep(system, before, t) as Statement
  const victims = listAborted(before, step.after)
  const conflicts = describeConflicts(step, statement)
  if (statement.is !== 'rollback' && victims.includes(t)) {
    const wouldMakePivot = step.control === 'serializable-snapshot' && (isRead(statement) || conflicts.length === 0)
    const reason = wouldMakePivot ? 'that would make a committed transaction a pivot' : joinWithAnd(conflicts)
    return `transaction ${t} tries to ${formatStatement(statement)} and is aborted: ${reason}`
  }
  const wounded = victims.filter((victim) => victim !== t)
  const hasOnlyRead = isRead(statement) || (statement.is === 'update' && !transaction(step.after, t).writes.includes(statement.key as Key))
  const despite = conflicts.length > 0 && wounded.length === 0 && !hasOnlyRead ? `, although ${joinWithAnd(conflicts)}` : ''
  return joinClauses(
    `transaction ${t} ${describeEffect(step, statement)}${describeLocks(step, statement)}${despite}`,
    describeNewSnapshot(step),
    wounded.length > 0 && `it aborts the younger ${formatTransactions(wounded)}`,
    ...describeNewWaits(step),
  )
}

export function narrateDeadlock(system: TransactionSystem, before: Database, after: Database): string {
  const cycle = findDeadlocked(blockedTransactions(system, before))
  return `the detector finds ${formatTransactions(cycle)} deadlocked, and aborts ${formatTransactions(listAborted(before, after))}`
}

export function narrateTimeout({ system, before, after, t }: NarratedStep): string {
  const statement = nextStep(system, before, t) as Statement
  const outcome = hasStatus(after, t, 'running') ? 'continues as if it had succeeded' : 'is aborted'
  return `transaction ${t} times out waiting to ${formatStatement(statement)}, and ${outcome}`
}

function describeEffect(step: NarratedStep, { is, key }: Statement): string {
  const { system, before, after, t } = step
  const reads = transaction(after, t).reads.slice(transaction(before, t).reads.length)
  const seen = joinWithAnd(reads.map((read) => formatRead(step, read)))
  const describeWrite = (): string => {
    const isInsert = system.rows.includes(key as Key) && versionsOf(before, key as Key).length === 0
    return `${isInsert ? 'inserts row' : 'writes'} ${key}${versionsOf(after, key as Key).includes(t) ? '' : ' privately'}`
  }
  return match(is)
    .with('read', () => `reads ${seen}`)
    .with('fetch', () => `reads ${seen} through a cursor`)
    .with('lock', () => `reads ${seen} for update`)
    .with('readRows', () => `scans predicate P and finds ${seen}`)
    .with('write', describeWrite)
    .with('update', () => `reads ${seen} and ${transaction(after, t).writes.includes(key as Key) ? describeWrite() : 'updates nothing'}`)
    .with('move', () => 'moves its cursor on')
    .with('commit', () => (step.control === 'optimistic-validation' ? 'passes validation and commits' : 'commits'))
    .with('rollback', () => 'rolls back')
    .exhaustive()
}

/** Names the version that a read saw, and the newer versions that it missed. */
function formatRead({ system, control, after, t }: NarratedStep, { key, version }: TransactionRead): string {
  if (version === t) return `its own ${key}`
  const newer = newerThan(after, key, version).filter((writer) => writer !== t)
  const isUncommitted = newer.every((writer) => hasStatus(after, writer, 'running'))
  const missed = newer.length > 0 ? ` (${isUncommitted ? 'not the uncommitted' : 'missing the'} write of ${formatTransactions(newer)})` : ''
  if (version === null) return `${system.rows.includes(key) ? 'no row' : 'the initial'} ${key}${missed}`
  if (hasStatus(after, version, 'running')) return `transaction ${version}'s uncommitted ${key}`
  const isOutside = formatSnapshot(after, t, control) !== null && !isInSnapshot(after, t, version)
  return `transaction ${version}'s ${key}${isOutside ? ' (committed after its snapshot)' : missed}`
}

/** Describes the locks that the statement leaves acquired or released, as a continuation of its sentence. */
function describeLocks({ control, before, after, t }: NarratedStep, statement: Statement): string {
  const [old, now] = [before, after].map(({ locks }) => locks.filter(({ by }) => by === t)) as [Lock[], Lock[]]
  const acquired = now.find(({ on, mode }) => !old.some((lock) => lock.on === on && lock.mode === mode))
  if (acquired) return old.some(({ on }) => on === acquired.on) ? ', upgrading its read lock' : ` under a ${acquired.mode} lock`
  if (control in disciplines && isWrite(statement) && transaction(after, t).writes.length > 0 && now.length === 0)
    return ' and keeps no lock'
  const released = old.filter(({ on }) => !now.some((lock) => lock.on === on))
  return released.length > 0 ? ` and unlocks ${joinWithAnd(released.map(({ on }) => on))}` : ''
}

/** Lists what other transactions have done that the control weighs when it decides on the statement. */
function describeConflicts({ control, before: db, t }: NarratedStep, statement: Statement): string[] {
  const { reads, snapshot } = transaction(db, t)
  const describeCommitted = (keys: readonly Key[], keysOf = (other: Id): readonly Key[] => transaction(db, other).writes): string[] =>
    (snapshot === null ? [] : committedSince(db, t)).flatMap((other) => {
      const shared = [...new Set(keysOf(other))].filter((key) => keys.includes(key))
      return shared.length > 0 ? [`transaction ${other} has meanwhile committed ${joinWithAnd(shared)}`] : []
    })
  if (statement.is === 'commit') {
    if (control === 'serializable-snapshot') return describePivots(db, t)
    if (control === 'snapshot-first-committer-wins') return describeCommitted(listClaimedKeys(db, t), (other) => listClaimedKeys(db, other))
    return control === 'optimistic-validation' ? describeCommitted(reads.map(({ key }) => key)) : []
  }
  const mode = isRead(statement) ? 'read' : 'write'
  const keys = statement.key === null ? readBy(statement) : [statement.key]
  const others = ids(db.transactions.length).filter((other) => other !== t)
  const describeUse = (other: Id, key: Key): string[] => {
    const its = transaction(db, other)
    if (control === 'timestamp-ordering' && isOlder(db, t, other)) {
      const younger = `transaction ${other}, with the later timestamp ${its.age},`
      if (its.writes.includes(key)) return [`${younger} has written ${key}`]
      if (isWrite(statement) && its.reads.some((read) => read.key === key)) return [`${younger} has read ${key}`]
    }
    if (uncommittedWriters(db, t, key).includes(other)) return [`transaction ${other} has an uncommitted write of ${key}`]
    return conflictingHolders(db, { by: t, on: key, mode }).includes(other) ? [`transaction ${other} still holds a lock on ${key}`] : []
  }
  const checksEarly = control === 'snapshot-first-updater-wins' || control === 'serializable-snapshot'
  return [...keys.flatMap((key) => others.flatMap((other) => describeUse(other, key))), ...(checksEarly ? describeCommitted(keys) : [])]
}

/** Describes the pivots among `committer` and the committed transactions. A pivot has an incoming and an outgoing anti-dependency. */
function describePivots(db: Database, committer: Id): string[] {
  return ids(db.transactions.length).flatMap((t) => {
    const [reader, writer] = [readersOf(db, t)[0], overwritersOf(db, t)[0]]
    if (reader === undefined || writer === undefined || (t !== committer && !hasStatus(db, t, 'committed'))) return []
    return [
      `${t === committer ? 'it' : `committed transaction ${t}`} is a pivot (it missed transaction ${writer}'s write, and transaction ${reader} missed its write)`,
    ]
  })
}

/** Describes the waits that the step has caused. Waiting is not a step, so a trace would otherwise not show them. */
function describeNewWaits({ system, before, after }: NarratedStep): string[] {
  const describe = ({ t, step, for: holders }: BlockedTransaction): string =>
    `to ${formatStatement(step)}, transaction ${t} must wait for ${joinWithAnd(holders.map(String))}`
  const old = blockedTransactions(system, before).map(describe)
  return blockedTransactions(system, after)
    .map(describe)
    .filter((wait) => !old.includes(wait))
}

function describeNewSnapshot({ control, before, after, t }: NarratedStep): string | null {
  const snapshot = transaction(before, t).snapshot === null ? formatSnapshot(after, t, control) : null
  return snapshot && `its snapshot has ${snapshot}`
}

/** Says whose commits a snapshot contains. Optimistic validation stores its start number in the same field, but reads no snapshot. */
function formatSnapshot(db: Database, t: Id, control: ControlName): string | null {
  const { snapshot } = transaction(db, t)
  if (snapshot === null || control === 'optimistic-validation') return null
  return snapshot === 0 ? 'the initial data' : formatTransactions(db.commits.slice(0, snapshot))
}

/** Lists the transactions that the step aborted. One that will restart is ready again. */
function listAborted(before: Database, after: Database): Id[] {
  return ids(before.transactions.length).filter(
    (t) => hasStatus(before, t, 'running') && (hasStatus(after, t, 'aborted') || hasStatus(after, t, 'ready')),
  )
}

/** Returns whether a statement reads without claiming the right to write. */
function isRead({ is }: Statement): boolean {
  return is === 'read' || is === 'fetch' || is === 'readRows'
}

function formatStatement({ is, key }: Statement): string {
  return is === 'readRows' ? 'scan predicate P' : key === null ? is : `${is} ${key}`
}

function formatTransactions(all: readonly Id[]): string {
  return formatNumbered('transaction', all)
}
