/** Selects the reads that show the final state of each object, and accounts for what they leave unchecked. */
import { keyOf } from '../../core/value.ts'
import type { Operation } from '../spec.ts'
import { describeObject, formatCount } from './phrases.ts'
import { groupByKey, type Problem } from './problem.ts'
import { precedesInSession } from './session-order.ts'

/** The operations on one object, with the reads that show its final state. */
export interface FinalObject {
  readonly operations: readonly Operation[]
  /** All reads that began after the last write and its quiet period. */
  readonly lateReads: readonly Operation[]
  /** The reads that should agree. Unless the final reads are explicit, these are only the last of each client, which may overlap. */
  readonly reads: readonly Operation[]
  /** The reads that can prove a loss. Unless the final reads are explicit, only the very last can, since lag explains the others. */
  readonly decisiveReads: readonly Operation[]
}

export interface FinalReads {
  /** The objects that have final reads. */
  readonly objects: readonly FinalObject[]
  /** Whether marks or a quiet period say when replication should have finished. */
  readonly isExplicit: boolean
  /** The reason why the reads cannot confirm a level, although they may refute it. */
  readonly doubt: string | null
  /** Clauses on what was left out, each after a semicolon, to append to a note. */
  readonly unchecked: string
}

/**
 * Finds the successful reads that began at least `quietNs` after the last acknowledged update of their object completed. If the history
 * marks any read as final, unmarked reads of all objects may be stale, and every updated object needs a marked one.
 * @param isUsable whether a read reveals the contents of its object
 */
export function findFinalReads(
  problem: Problem,
  quietNs: number | undefined,
  isUsable: (read: Operation) => boolean = () => true,
): FinalReads {
  const isRead = ({ f }: Operation): boolean => problem.spec.observers.has(f)
  const isMarked = problem.operations.some(({ isFinal }) => isFinal !== undefined)
  const isExplicit = isMarked || quietNs !== undefined
  const isExempt = (read: Operation): boolean => read.isFinal === false
  const hasResult = (operation: Operation): boolean => isRead(operation) && operation.completion === 'ok' && operation.output !== undefined
  const all = Array.from(groupByKey(problem.operations), (operations) => ({
    operations,
    reads: listQuietOperations(problem, operations, quietNs ?? 0).filter((read) => hasResult(read) && !isExempt(read) && isUsable(read)),
  }))
  const objects = all.filter(({ reads }) => reads.length > 0)
  const unreadUpdates = all.flatMap(({ operations, reads }) =>
    reads.length > 0 ? [] : (operations.find((operation) => !isRead(operation)) ?? []),
  )
  const exempt = problem.operations.filter((read) => hasResult(read) && isExempt(read)).length
  const [unread] = isMarked && !problem.spec.allowsMisses ? unreadUpdates : []
  const missing = unread === undefined ? 'no read' : `no final read of ${describeObject(unread)}`
  const when = `after the last write completed${quietNs ? ' and the quiet period had passed' : ''}`
  return {
    objects: objects.map(({ operations, reads }) => ({
      operations,
      lateReads: reads,
      reads: isExplicit ? reads : dropRepeatedReads(reads),
      decisiveReads: isExplicit ? reads : keepLastReads(dropBeforeLastWholeRead(reads), queryOf),
    })),
    isExplicit,
    doubt: objects.length === 0 || unread !== undefined ? `${missing} began ${when}${isMarked ? ' and returned a value' : ''}` : null,
    unchecked: [
      exempt > 0 ? `; ${formatCount(exempt, 'read')} not checked, because others are marked as final` : '',
      unreadUpdates.length > 0 ? `; ${formatCount(unreadUpdates.length, 'key')} not checked, for lack of a read ${when}` : '',
    ].join(''),
  }
}

/** Identifies what a read asks of its object. Only reads with the same query are comparable. */
export function queryOf({ f, input }: Operation): string {
  return `${f} ${keyOf(input)}`
}

/** Returns the read of each group that began last, in invocation order. */
export function keepLastReads(reads: readonly Operation[], groupOf: (read: Operation) => string): Operation[] {
  const lastReads = new Map(reads.map((read) => [groupOf(read), read]))
  return [...lastReads.values()].sort((a, b) => a.call - b.call)
}

/** Drops each read that its client repeated after it had finished. */
function dropRepeatedReads(reads: readonly Operation[]): Operation[] {
  const groupOf = (read: Operation): string => `${read.process} ${queryOf(read)}`
  const lastReads = new Map(reads.map((read) => [groupOf(read), read]))
  return reads.filter((read) => !precedesInSession(read, lastReads.get(groupOf(read)) as Operation))
}

/** Drops the reads before the last one without an argument. That read shows the whole object, so it supersedes them. */
function dropBeforeLastWholeRead(reads: readonly Operation[]): readonly Operation[] {
  const last = reads.findLastIndex(({ input }) => input === null)
  return reads.slice(Math.max(0, last))
}

function listQuietOperations({ spec }: Problem, operations: readonly Operation[], quietNs: number): Operation[] {
  const hasTimes = operations.every(
    (operation) => operation.callTime !== undefined && (operation.returnTime !== undefined || operation.completion === 'info'),
  )
  let lastReturn = -1
  let lastTime = 0
  for (const operation of operations) {
    if (spec.observers.has(operation.f) || operation.completion !== 'ok' || operation.return < lastReturn) continue
    lastReturn = operation.return
    lastTime = (hasTimes ? operation.returnTime : operation.return) ?? 0
  }
  return operations.filter((operation) => {
    const begun = (hasTimes ? operation.callTime : operation.call) ?? 0
    return operation.call > lastReturn && (lastReturn < 0 || begun - lastTime >= quietNs)
  })
}
