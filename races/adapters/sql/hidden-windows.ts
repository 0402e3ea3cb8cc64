/**
 * Finds the requests within which a commit of another call could make a difference. A request is one step, however many statements its
 * batch, functions and triggers have, so no schedule puts a commit between them.
 *
 * Such a commit could as well come before or after the request, unless the other call conflicts with both an earlier and a later access.
 * If the later one waits for a lock of an open transaction, the commit does come in between, so the search covers that case too.
 * A request that commits within itself, as a procedure of MySQL does, has no step that holds its transaction open, so more can go unseen.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import type { RunCall } from '../../scheduler/run.ts'
import type { CommitPlan } from './commit-plan.ts'
import type { ConnectionState } from './connection-state.ts'
import type { ParsedSql } from './statement.ts'
import { anyTable, type TableAccess } from './table-accesses.ts'

interface SentRequest {
  readonly call: RunCall
  readonly connection: ConnectionState
  readonly sql: string
  /** Returns the request with its parameters. */
  readonly text: () => string
  readonly accesses: readonly TableAccess[]
  /** Whether `accesses` may be incomplete. */
  readonly isDynamic: boolean
  readonly commitsWithin: boolean
  /** Whether the request takes and releases its locks within one step. */
  readonly isAtomic: boolean
  /** Whether all statements of the request read from one snapshot, and fail on rows that have changed since. */
  readonly keepsSnapshot: boolean
  /** The tables in which earlier requests of its transaction have locked rows. */
  readonly locked: readonly string[]
}

export class HiddenWindows {
  #requests: SentRequest[] = []

  beginRun(): void {
    this.#requests = []
  }

  /** Takes note of a request before it is sent. */
  add(
    call: RunCall,
    connection: ConnectionState,
    request: { readonly sql: string | null; text(): string },
    sql: ParsedSql,
    plan: CommitPlan,
    isDynamic: boolean,
  ): void {
    const { dialect, client, database, view, settings, hasSessionLocks } = connection
    const isInTransaction = client.isInTransaction() || !client.isAutocommit()
    const isContinued = isInTransaction || hasSessionLocks
    const previous = isContinued ? this.#requests.findLast((one) => one.connection === connection) : undefined
    const isolation = sql.tokens.includes('isolation') ? sql.tokens.join(' ') : previous ? undefined : settings?.isolation
    this.#requests.push({
      call,
      connection,
      sql: request.sql ?? '',
      text: request.text,
      accesses: (database.catalog ?? view.catalog)?.listAccesses(sql, request.text) ?? [],
      isDynamic,
      commitsWithin: plan === 'hidden',
      isAtomic: plan === 'hidden' || (plan === 'send' && !isInTransaction && !sql.verbs.includes('begin')),
      keepsSnapshot:
        isolation === undefined ? previous?.keepsSnapshot === true : dialect === 'postgres' && /repeatable|serializable/.test(isolation),
      locked: previous === undefined ? [] : [...new Set([...previous.locked, ...listLocked(previous.accesses)])],
    })
  }

  /** Whether a request of this run has several statements and a lock, which the analysis may have assumed to keep another call out. */
  reliesOnLocks(): boolean {
    return this.#requests.some(({ call, accesses, locked }) => {
      if (new Set(accesses.map(({ statement }) => statement)).size < 2 || locked.length + listLocked(accesses).length === 0) return false
      const isShared = ({ table, kind }: TableAccess): boolean =>
        kind !== 'read' && accesses.some((access) => access.table === table || [access.table, table].includes(anyTable))
      return this.#requests.some((other) => other.call.index !== call.index && other.accesses.some(isShared))
    })
  }

  /**
   * Returns the texts of this run's requests within which a commit of another call could make a difference.
   * @param hasErrors whether a request has failed. Otherwise no unique key was violated, so the inserts commute.
   */
  listContested(hasErrors: boolean): string[] {
    const byCall = new Map<RunCall, SentRequest[]>()
    for (const request of this.#requests) getOrMake(byCall, request.call, () => []).push(request)
    const isContested = (request: SentRequest): boolean =>
      [...byCall].some(([call, requests]) => {
        const { database } = request.connection
        const others = requests.filter(({ connection }) => connection.database === database)
        if (call.index === request.call.index) return false
        return (
          canInterfere(request, others) || canDeadlock(request, others) || (request.commitsWithin && canDivide(request, others, hasErrors))
        )
      })
    return this.#requests.flatMap((request) =>
      (request.accesses.length > 1 || request.commitsWithin) && isContested(request) ? request.sql : [],
    )
  }
}

/** Whether the requests of another call can change both what an access of a request sees, and what a later one does. */
function canInterfere(request: SentRequest, others: readonly SentRequest[]): boolean {
  if (request.keepsSnapshot) return false
  const has = (table: string, kinds: RegExp, mustBeAtomic = false): boolean =>
    others.some(
      ({ accesses, isAtomic }) =>
        (isAtomic || !mustBeAtomic) && accesses.some((other) => kinds.test(other.kind) && (table === anyTable || other.table === table)),
    )
  // A lock does not keep out new rows.
  const isExposed = ({ table, kind }: TableAccess): boolean => kind !== 'insert' && has(table, kind === 'read' ? /update|insert/ : /insert/)
  const isAffected = (access: TableAccess): boolean =>
    isExposed(access) || has(access.table, access.kind === 'insert' ? /insert/ : /update/, true)
  return listUnguardedPairs(request, others).some(([first, second]) => {
    if (!isExposed(first)) return false
    if (first.statement !== second.statement)
      // Code that has locked rows of a table is assumed to go on with those.
      return (first.kind === 'read' || first.table !== second.table || second.kind === 'insert') && isAffected(second)
    // MySQL locks the rows that a write reads, unless it is at READ COMMITTED.
    const { dialect, settings } = request.connection
    const locksReads = dialect === 'mysql' && !/committed/i.test(settings?.isolation ?? '')
    return (
      first.kind === 'read' &&
      second.kind !== 'read' &&
      !locksReads &&
      has(second.table, second.kind === 'insert' ? /insert/ : /update/, true)
    )
  })
}

/**
 * Whether the requests of another call can get between the accesses of a request that commits within itself. They cannot if all accesses
 * that conflict with them are in one transaction, which either only locks and writes, or begins with a lock that they take too.
 * Accesses name only tables, so a lock is known to be on the same row only if the requests are the same.
 */
function canDivide({ accesses, isDynamic, text }: SentRequest, others: readonly SentRequest[], hasErrors: boolean): boolean {
  if (isDynamic && others.length > 0) return true
  const rivals = others.flatMap((other) => other.accesses)
  const conflicts = (a: TableAccess, b: TableAccess): boolean =>
    a.table === b.table
      ? a.kind !== b.kind || (a.kind !== 'read' && (a.kind !== 'insert' || hasErrors))
      : (a.isDeletion && a.children.includes(b.table)) || (b.isDeletion && b.children.includes(a.table))
  const contested = accesses.filter((access) => others.some((other) => other.isDynamic) || rivals.some((rival) => conflicts(access, rival)))
  const [first] = contested
  if (contested.some(({ transaction }) => transaction === undefined || transaction !== first?.transaction)) return true
  const own = accesses.filter(({ transaction }) => first !== undefined && transaction === first.transaction)
  // A plain read before the lock would fix the snapshot too early.
  const [guard] = listLocked(own.slice(0, 1).filter(({ isShared }) => !isShared))
  if (
    guard !== undefined &&
    others.every((other) => other.text() === text() || !other.accesses.some((rival) => accesses.some((access) => conflicts(access, rival))))
  )
    return false
  // An insert takes a shared lock on the row to which it refers, so two transactions that then lock that row can deadlock.
  const raisesLock = (access: TableAccess): boolean =>
    access.kind !== 'read' &&
    own.slice(0, own.indexOf(access)).some(({ table, kind }) => kind === 'insert' && access.children.includes(table))
  return contested.some(raisesLock) || (contested.length > 1 && contested.some(({ kind, isShared }) => kind === 'read' || isShared))
}

/** Whether two requests can each take two locks, in opposite orders. */
function canDeadlock(request: SentRequest, others: readonly SentRequest[]): boolean {
  const listOrders = (one: SentRequest, rivals: readonly SentRequest[]): (readonly [string, string])[] =>
    listUnguardedPairs(one, rivals).flatMap(([first, second]) => {
      const areLocks = listLocked([first, second]).length === 2 && first.statement !== second.statement
      // Within one table, two statements of a kind are assumed to lock different rows, unless they are in different branches.
      const areDistinct =
        first.table !== second.table ||
        (first.kind === second.kind && (second.branch.startsWith(first.branch) || first.branch.startsWith(second.branch)))
      return areLocks && areDistinct ? [[first.table, second.table] as const] : []
    })
  const orders = listOrders(request, others)
  return (
    orders.length > 0 && others.some((other) => listOrders(other, [request]).some(([a, b]) => orders.some(([c, d]) => a === d && b === c)))
  )
}

/** Returns the ordered pairs of accesses. A lock in a table that the others lock too is assumed to protect the accesses after it. */
function listUnguardedPairs({ accesses, locked }: SentRequest, others: readonly SentRequest[]): (readonly [TableAccess, TableAccess])[] {
  const shared = new Set(others.flatMap((other) => listLocked(other.accesses)))
  if (locked.some((table) => shared.has(table))) return []
  const guards: TableAccess[] = []
  return accesses.flatMap((first, i) => {
    if (guards.some(({ branch }) => first.branch.startsWith(branch))) return []
    if (listLocked([first]).some((table) => shared.has(table))) guards.push(first)
    return accesses.slice(i + 1).map((second) => [first, second] as const)
  })
}

function listLocked(accesses: readonly TableAccess[]): string[] {
  return accesses.flatMap(({ table, kind }) => (kind === 'lock' || kind === 'update' ? table : []))
}
