import type { Edge } from '../edge.ts'
import type { TransactionTable } from '../table/transaction-table.ts'
import type { VersionChains } from './chains.ts'
import type { Slots } from './slots.ts'
import type { AnomalyTally } from './tally.ts'

/** The state shared by the inference passes. */
export interface InferContext {
  readonly table: TransactionTable
  /** Marks with 1 each transaction that took effect. */
  readonly happened: Uint8Array
  readonly chains: VersionChains
  readonly slots: Slots
  /** The outputs: anomalies found, and edges for `Facts.extra`. */
  readonly tally: AnomalyTally
  readonly extra: Edge[]
}
