/**
 * The anomalies of transactional histories and their witnesses (Adya 1999; Berenson et al., A Critique of ANSI SQL Isolation Levels, SIGMOD
 * 1995; Kingsbury and Alvaro, Elle, VLDB 2020).
 */
import type { EdgeKind } from './edge.ts'

/**
 * Classes of dependency cycles, by the kinds of their edges. A G2-item cycle in which a scan's omission causes an anti-dependency is
 * reported as G2.
 */
export type CycleName = 'G0' | 'G1c' | 'G-single' | 'G-nonadjacent' | 'G2-item'

/**
 * Cycle shapes with well-known names. In the -session and -realtime variants, one transaction's role is played by a sequence of
 * transactions in that order. For example, a session reads one of a transaction's writes and later misses another.
 */
export type PatternName =
  /** A reader observed some of a transaction's writes and missed others. */
  | 'fractured-read'
  /** Two readers observed two writes in opposite orders. */
  | 'long-fork'
  /** Two transactions each overwrite a version that the other read: a G2-item cycle of length two. */
  | 'write-skew'

/** The suffix of a cycle that contains real-time edges or, failing those, session edges. */
export type CycleVariant = '' | '-session' | '-realtime'

/**
 * The name of an isolation anomaly. Only cycles have variants, because session or real-time edges may be needed to close them. The other
 * anomalies do not depend on the order of transactions.
 */
export type AnomalyName =
  | `${CycleName | PatternName | 'G2'}${CycleVariant}`
  /** Aborted read: a read of a version written by an aborted transaction. */
  | 'G1a'
  /** Intermediate read: a read of a version that its writer later overwrote. */
  | 'G1b'
  /** A transaction does not see its own writes. */
  | 'internal'
  /** A transaction reads a version that it writes later. */
  | 'future-read'
  /** A read of a value that no transaction wrote. */
  | 'thin-air-read'
  /** A committed write on top of an aborted one. */
  | 'dirty-update'
  /** A list contains an element more often than it was appended. */
  | 'duplicate-elements'
  /** Two reads of a list, neither of which is a prefix of the other. */
  | 'incompatible-order'
  /** The version order of a key has a cycle. */
  | 'cyclic-versions'
  /** Two transactions that read the same version and both overwrite it. */
  | 'lost-update'
  /** A transaction that reads two versions of a key. */
  | 'non-repeatable-read'
  /** A transaction reads a list again after appending to it, and finds different elements before its own. */
  | 'changed-prefix'
  /** A scan omits a row, and its transaction later sees another version of it. */
  | 'phantom'
  /** A scan returns a row that does not match its predicate. */
  | 'predicate-mismatch'
  /** A transaction misses an initial row that was not changed or deleted. */
  | 'missing-row'

/** One edge of a cycle, from `transaction` to the transaction of the next step. The last step leads back to the first. */
export interface CycleStep {
  readonly transaction: number
  readonly kind: EdgeKind
  /** The key of a ww, wr or rw edge; otherwise -1. */
  readonly key: number
}

/** One occurrence of an anomaly. Transactions, steps and keys are indices into the `TransactionTable`. */
export interface Anomaly {
  readonly name: AnomalyName
  /** The transactions involved, in the order in which the explanation names them. */
  readonly transactions: readonly number[]
  /** The dependency cycle, if the anomaly is one. */
  readonly cycle?: readonly CycleStep[]
  /** The steps that witness a non-cycle anomaly. `Inference.anomalies` documents their order. */
  readonly steps?: readonly number[]
  /** The key involved, or -1 if there are several or none. */
  readonly key: number
}
