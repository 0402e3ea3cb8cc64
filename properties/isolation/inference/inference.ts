/** The options and result of inference. */
import type { Anomaly, AnomalyName } from '../anomaly.ts'
import type { Facts } from '../facts.ts'

export interface InferOptions {
  /** The treatment of a read of a value that no transaction wrote. Defaults to `violation`; use `ignored` for a partial history. */
  readonly neverWritten?: 'violation' | 'ignored'
  /** The assumed order of each register's writes; see `IsolationOptions.versions`. By default nothing is assumed. */
  readonly versions?: 'sequential' | 'real-time' | 'linearizable'
  /** Whether to look for fractured reads, which roughly doubles the time. Defaults to true. No level's verdict depends on them alone. */
  readonly fracturedReads?: boolean
}

export interface Inference {
  readonly facts: Facts
  /**
   * A sample of the non-cycle anomalies of each name, in table order. Their `transactions` and `steps` are:
   *
   * - G1a: [reader, aborted writer]; [read, observed write].
   * - G1b: [reader, writer]; [read, observed write, the writer's final write to the key].
   * - internal: [transaction]; [read, its own write that the result lacks or misplaces]. For a list, the second step may instead be an
   *   earlier read with a different prefix before the transaction's own appends.
   * - future-read: [transaction]; [read, its own later write].
   * - thin-air-read: [reader]; [read].
   * - dirty-update: [aborted writer, next writer, reader]; [aborted append, next append, a read that contains both].
   * - duplicate-elements: [reader, appender]; [read, append of the duplicate]. Only [reader]; [read] if nothing appended it.
   * - incompatible-order: [reader, other reader]; [read, the other's read of the longest list].
   * - cyclic-versions, for a list: [writer, reader]; [append, the writer's next append, a read with the second before or without the
   *   first].
   * - cyclic-versions, for a register: [writers...]; [writes...], each preceding the next in the assumed order, cyclically. If the initial
   *   version is read too late: [writer, reader]; [write, read of the initial version].
   * - lost-update: [A, B]; [A's read, A's first write, B's read, B's first write].
   * - fractured-read: [reader, writer, older writer]; [read of one key, the writer's final write to it, read of another key, the writer's
   *   final write to that]. The older writer is omitted if the second read is of the initial version.
   * - non-repeatable-read: [reader]; [first read of the key, read of a different version].
   * - changed-prefix: as for non-repeatable-read, if the second read follows an own append.
   * - phantom: as for non-repeatable-read, if the first read is a scan's omission.
   * - predicate-mismatch: [reader]; [read of the row].
   * - missing-row: [reader, initializer]; [read, write of the initial row].
   *
   * `key` is the key of the first read, or of the append.
   *
   * Lost updates and fractured reads use only a transaction's first external read of each key. An intermediate version that the reader
   * itself appended to is reported as G0, not G1b. One followed by an aborted or unwritten element is reported as G1a or a thin-air read.
   */
  readonly anomalies: readonly Anomaly[]
  /**
   * The total count of each anomaly found. The unit is reads (G1a, G1b, internal, thin-air-read, duplicate-elements, incompatible-order,
   * non-repeatable-read, changed-prefix), writes (future-read), pairs of appends (dirty-update, cyclic-versions of lists), keys
   * (cyclic-versions of registers), versions (lost-update) or pairs of transactions (fractured-read).
   */
  readonly counts: ReadonlyMap<AnomalyName, number>
}
