/** Transactions as plain data: their reads and writes in program order, and their outcome. */
import type { Value } from '../../../core/value.ts'

/** A transaction's outcome. `unknown` means indeterminate: it may or may not have committed. */
export type TransactionStatus = 'committed' | 'aborted' | 'unknown'

/**
 * A read or write within a transaction. The `value` of a read is undefined if its result is unknown. A `scan` has a predicate as its `key`.
 */
export type TransactionOperation =
  /** A read. `value` is undefined if the result is unknown. For a list key it is the whole list, and null means the empty list. */
  | { readonly f: 'read'; readonly key: Value; readonly value: Value | undefined }
  | { readonly f: 'write'; readonly key: Value; readonly value: Value }
  | { readonly f: 'append'; readonly key: Value; readonly value: Value }
  /** A predicate read. `key` is the predicate. `value` has the rows, as a map or as `[key, value]` pairs, or is undefined if unknown. */
  | { readonly f: 'scan'; readonly key: Value; readonly value: Value | undefined }

/** One attempt at a transaction, as its client observed it. */
export interface Transaction {
  /** The session: the client that ran the transaction. null if unknown. */
  readonly process: number | string | null
  readonly status: TransactionStatus
  /** The transaction's reads and writes, in the order in which it issued them. */
  readonly steps: readonly TransactionOperation[]
  /** The position of the invocation in the history, or null if unknown. Positions are non-negative integers that increase with time. */
  readonly began: number | null
  /** The position of the completion, or null if there is none. Ignored if the status is `unknown`. */
  readonly ended: number | null
  /**
   * The positions that decide session order, by default `began` and `ended`. If any transaction has them, a transaction follows only those
   * of its session that ended before it began, and each session must be listed in the order of its ends. Otherwise sessions are sequential.
   * @hidden
   */
  readonly sessionSpan?: Pick<Transaction, 'began' | 'ended'>
  /** Whether the transaction only writes the initial rows, like Elle's `init`. If it commits, its writes precede all others. */
  readonly isInitial?: boolean
}
