/** Checks transactions that a user has recorded, whose initial rows and intended order of writes may be unstated. */
import type { OptionRules } from '../../core/options.ts'
import type { Value } from '../../core/value.ts'
import type { IsolationOptions, IsolationResult } from '../../properties/index.ts'
import { findExistingRow, withExistingRows } from '../../properties/isolation/table/existing-rows.ts'
import { type TransactionTable, writeStep } from '../../properties/isolation/table/transaction-table.ts'
import { decideIsolation, isolationOptionNames, prepareRecheck } from '../../properties/isolation/verify-isolation.ts'
import type { Review } from '../../properties/review/rule.ts'
import { reviewTransactions } from '../../properties/review/transactions.ts'

/** The options for checking the transactions of a recorder or a file. */
export interface UserIsolationOptions extends Omit<IsolationOptions, 'versions'> {
  /**
   * What to assume about the order of each register's writes, as for `verifyIsolation`; `any` assumes nothing. The default is `real-time` for
   * the history of a `transactionRecorder` and its saved files, and otherwise `any`.
   */
  readonly versions?: NonNullable<IsolationOptions['versions']> | 'any'
}

export const userIsolationOptionNames: OptionRules<UserIsolationOptions> = {
  ...isolationOptionNames,
  versions: ['any', 'sequential', 'real-time', 'linearizable'],
}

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
  { versions: stated, ...others }: UserIsolationOptions,
  { initial, hasOneClock }: TransactionSource,
): Review<IsolationResult> & { readonly versions: IsolationOptions['versions'] } {
  const isOrderAssumed = stated === undefined && hasOneClock && table.hasTimes && table.kind.includes(writeStep)
  const versions = isOrderAssumed ? 'real-time' : stated === 'any' ? undefined : stated
  const options = { ...others, ...(versions && { versions }) }
  const existingRowRead = options.neverWritten === undefined && initial === undefined ? findExistingRow(table) : undefined
  const [checked, reading] =
    existingRowRead === undefined ? [table, options] : [withExistingRows(table), { ...options, neverWritten: 'ignored' as const }]
  const first = decideIsolation(checked, reading)
  const context = { table, options, existingRowRead, isOrderAssumed, describesReordering: stated !== 'any' }
  return { ...reviewTransactions(first, { ...context, ...prepareRecheck(checked, reading, first) }), versions }
}
