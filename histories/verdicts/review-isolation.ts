/** Checks transactions that a user has recorded, whose initial rows and intended order of writes may be unstated. */
import type { Value } from '../../core/value.ts'
import type { IsolationOptions, IsolationResult } from '../../properties/index.ts'
import { findExistingRow, withExistingRows } from '../../properties/isolation/table/existing-rows.ts'
import type { TransactionTable } from '../../properties/isolation/table/transaction-table.ts'
import { type DecisionOptions, decideIsolation, prepareRecheck, resolveVersions } from '../../properties/isolation/verify-isolation.ts'
import type { Review } from '../../properties/review/rule.ts'
import { reviewTransactions } from '../../properties/review/transactions.ts'

/** The initial value and the clock of a history of transactions, which its table does not record. */
interface TransactionSource {
  /** The initial value that the user has stated, which rules out rows that predate the history. */
  readonly initial: Value | undefined
  /** Whether recorders have timed all transactions with one clock. */
  readonly hasOneClock: boolean
}

/**
 * Like `reviewIsolation`, but also tries stricter readings, and a level is unknown if it is violated only because the history lacks the
 * writes of the initial rows. The result has the order of writes that was assumed.
 */
export function reviewUserTransactions(
  table: TransactionTable,
  given: IsolationOptions,
  { initial, hasOneClock }: TransactionSource,
): Review<IsolationResult> & { readonly versions: DecisionOptions['versions'] } {
  const { options, isOrderAssumed } = resolveVersions(table, given, hasOneClock)
  const existingRowRead = options.neverWritten === undefined && initial === undefined ? findExistingRow(table) : undefined
  const [checked, reading] =
    existingRowRead === undefined ? [table, options] : [withExistingRows(table), { ...options, neverWritten: 'ignored' as const }]
  const first = decideIsolation(checked, reading)
  const context = { table, options, existingRowRead, isOrderAssumed, describesReordering: given.versions !== 'any' }
  return { ...reviewTransactions(first, { ...context, ...prepareRecheck(checked, reading, first) }), versions: options.versions }
}
