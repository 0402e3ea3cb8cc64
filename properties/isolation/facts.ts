/**
 * The facts that can be inferred from a history with certainty, in one representation for lists and registers: the transactions that took
 * effect, the writers of each key, the write-read relation, and the known part of each version order. The level checkers work from these
 * facts.
 *
 * A slot is a (key, transaction) pair that stands for the transaction's final write to the key: an installed version, in Adya's terms. The
 * slots of a key are contiguous. Transactions keep their indices from the table, and those that did not take effect have no slots or reads.
 */
import type { Edge } from './edge.ts'
import type { TransactionTable } from './table/transaction-table.ts'

/** The slot of a read that observed the key's initial version. */
export const initialSlot = -1

/** @hidden */
export interface Facts {
  readonly table: TransactionTable
  /**
   * Marks with 1 each transaction that took effect: it committed, or it is indeterminate and was observed by a transaction that took
   * effect.
   */
  readonly happened: Uint8Array

  /** The number of slots. */
  readonly slots: number
  /** The slots of a key are the range [`slotsFrom[key]`, `slotsFrom[key + 1]`). */
  readonly slotsFrom: Int32Array
  /** The transaction that wrote each slot. */
  readonly writer: Int32Array
  /**
   * The 0-based position of each slot in its key's version order, or -1 if unknown. A key's ordered slots come first, sorted by position.
   * In the version order, unordered slots follow all ordered ones, and their relative order is unknown.
   */
  readonly place: Int32Array

  /**
   * The reads of transaction t are the range [`readsFrom[t]`, `readsFrom[t + 1]`). Only external reads count, not those of its own writes.
   */
  readonly readsFrom: Int32Array
  /** The slot that each read observed, or `initialSlot`, with the reads in program order. Reads with unknown results are omitted. */
  readonly readSlot: Int32Array
  readonly readKey: Int32Array

  /**
   * Dependencies that slots cannot express: ww edges in both directions between interleaved appends (dirty writes), edges from reads of
   * intermediate versions, and the ww and rw edges implied by the `versions` option.
   */
  readonly extra: readonly Edge[]
  /** The `versions` option, which a proof must name if it uses those edges. */
  readonly assumption?: 'sequential' | 'real-time' | 'linearizable'
}
