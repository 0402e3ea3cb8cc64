/**
 * A columnar representation of a transactional history, compact enough for a million transactions. Transactions, keys, versions and steps
 * are identified by 0-based indices. A step is one read or write. A version is the result of one write, or a value that was only read.
 *
 * An *omission* is the implied read of a row that a scan did not return.
 */
import { firstWhere } from '../../../core/bisect.ts'
import type { Value } from '../../../core/value.ts'
import type { CompiledPredicate } from '../predicates/predicate.ts'

export const committed = 0
export const aborted = 1
export const unknownOutcome = 2

export const readStep = 0
export const writeStep = 1
export const appendStep = 2
/** A read of a list. Its `version` entry is an index into `lists`. */
export const readListStep = 3

/** The version of a read that observed the key's state before the history. */
export const initialVersion = -1
/** The version of a read whose result is unknown. */
export const unknownVersion = -2

/** Maps the step of a read to all versions with its value, which may include `initialVersion`. Reads of one value share the set. */
export type ReadSources = ReadonlyMap<number, ReadonlySet<number>>

/**
 * Transactions in the compact form that `verifyIsolation` checks. Create it with `tableOf` or a `TableBuilder`.
 * @opaque
 */
export interface TransactionTable {
  /** The number of transactions. Within a session, index order is the order of their ends. */
  readonly count: number
  /** The number of recorded transactions, if the table ends with synthetic ones that were inferred from reads. */
  readonly recorded?: number
  /**
   * Names the begin or end of a transaction in explanations, such as `line 12`. The default is its event number.
   * @hidden
   */
  readonly nameEnd?: (transaction: number, end: 'call' | 'return') => string
  /** The index in `sessions` of each transaction's session, or -1 if it has none. */
  readonly session: Int32Array
  /** The process ID of each session. */
  readonly sessions: readonly (number | string)[]
  /**
   * The start and end positions that decide each transaction's place in session order, or -1. If they are absent, index order is session
   * order.
   */
  readonly sessionSpans?: { readonly began: Int32Array; readonly ended: Int32Array }
  /** The outcome of each transaction: `committed`, `aborted` or `unknownOutcome`. */
  readonly status: Uint8Array
  /**
   * The position in the history at which each transaction began, or -1 if unknown; `ended` has its end likewise. An indeterminate
   * transaction has no end.
   */
  readonly began: Int32Array
  readonly ended: Int32Array
  /** Whether the transactions have positions, so that real-time order is defined. */
  readonly hasTimes: boolean
  /**
   * The `count + 1` offsets that delimit the steps of each transaction. The steps of transaction t are the range [`stepsFrom[t]`,
   * `stepsFrom[t + 1]`).
   */
  readonly stepsFrom: Int32Array
  /** The kind of each step: `readStep`, `writeStep`, `appendStep` or `readListStep`. */
  readonly kind: Uint8Array
  readonly key: Int32Array
  /**
   * The version that each step reads or writes. A register read may have `initialVersion` or `unknownVersion`, and a list read has an index
   * into `lists`.
   */
  readonly version: Int32Array
  readonly lists: Lists
  /** The keys as they appear in the history, indexed by key number. */
  readonly keys: readonly Value[]
  readonly versions: Versions
  /** The reads that may have observed several versions. Their `version` entry is a written one of those. Absent means none. */
  readonly ambiguousReads?: ReadSources
  /** The scans in step order. Absent means none. */
  readonly scans?: readonly TableScan[]
  /** Maps each omission that may have observed several versions to those versions, which may include one that the reader writes later. */
  readonly ambiguousOmissions?: ReadonlyMap<number, ReadonlySet<number>>
  /** The committed transaction that wrote the initial rows, if any. Its writes precede all others. */
  readonly initializer?: number
}

/**
 * A predicate read. The steps [`rowsFrom`, `to`) read the rows that it returned. The steps [`from`, `rowsFrom`) are its omissions, which
 * read rows that it did not return. A table has none until `expandScans` adds them.
 */
export interface TableScan {
  readonly transaction: number
  readonly predicate: CompiledPredicate
  /** Whether the rows that the scan returned are known. If they are not, the scan has no steps. */
  readonly hasResult: boolean
  readonly from: number
  readonly rowsFrom: number
  readonly to: number
}

export interface Versions {
  readonly count: number
  readonly key: Int32Array
  /** The step that wrote each version, or -1 if none did. */
  readonly writer: Int32Array
  /** The transaction that wrote each version, or -1 if none did. */
  readonly transaction: Int32Array
  value(version: number): Value
}

/**
 * The results of list reads. Nearly all reads of a key are prefixes of its longest list, called its chain, so the chain is stored once and
 * list i is its first `length[i]` elements. Other lists are stored separately.
 */
export interface Lists {
  readonly count: number
  readonly key: Int32Array
  readonly length: Int32Array
  /** Marks with 1 each list that is a prefix of its key's chain. */
  readonly isPrefix: Uint8Array
  /** A key's chain is the range [`chainFrom[key]`, `chainFrom[key + 1]`) of `chain`, which holds version IDs. */
  readonly chainFrom: Int32Array
  readonly chain: Int32Array
  /** Returns the versions in a list, in order. */
  elements(list: number): Int32Array
}

/** Returns whether a transaction is from the history, as opposed to a synthetic writer of an unwritten value. */
export function isRecorded({ count, recorded = count }: Pick<TransactionTable, 'count' | 'recorded'>, transaction: number): boolean {
  return transaction < recorded
}

/** Returns the transaction that contains a step. This is a binary search, so avoid it in hot loops. */
export function transactionOfStep({ stepsFrom, count }: TransactionTable, step: number): number {
  return firstWhere(0, count, (transaction) => (stepsFrom[transaction + 1] as number) > step)
}
