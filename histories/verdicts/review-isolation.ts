/** Checks transactions that a user has recorded, whose initial rows and intended order of writes may be unstated. */
import type { Value } from '../../core/value.ts'
import type { IsolationOptions, IsolationResult } from '../../properties/index.ts'
import { findExistingRow, withExistingRows } from '../../properties/isolation/table/existing-rows.ts'
import type { TransactionTable } from '../../properties/isolation/table/transaction-table.ts'
import { decideIsolation } from '../../properties/isolation/verify-isolation.ts'
import type { Review } from '../../properties/review/rule.ts'
import { reviewTransactions } from '../../properties/review/transactions.ts'
import { limitRecheck } from './ambiguities.ts'

/**
 * Like `reviewIsolation`, but also tries stricter readings, and a level is unknown if it is violated only because the history lacks the
 * writes of the initial rows.
 * @param initial the initial value that the user has stated, which rules that out
 */
export function reviewUserTransactions(table: TransactionTable, options: IsolationOptions, initial?: Value): Review<IsolationResult> {
  const existingRowRead = options.neverWritten === undefined && initial === undefined ? findExistingRow(table) : undefined
  const first =
    existingRowRead === undefined
      ? decideIsolation(table, options)
      : decideIsolation(withExistingRows(table), { ...options, neverWritten: 'ignored' })
  const limited = limitRecheck(options, first.seconds)
  return reviewTransactions(first, {
    table,
    options,
    existingRowRead,
    ...(limited && { recheck: (levels, stricter) => decideIsolation(table, { ...limited, ...stricter, levels, anomalies: false }) }),
  })
}
