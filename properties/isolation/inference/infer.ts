/** Infers the `Facts` of a transaction table and finds its non-cycle anomalies. */
import { Budget } from '../../../core/budget.ts'
import type { Edge } from '../edge.ts'
import { withHiddenWrites } from '../table/hidden-writes.ts'
import type { TransactionTable } from '../table/transaction-table.ts'
import { checkChainOrder } from './chain-order.ts'
import { versionChainsOf } from './chains.ts'
import type { InferContext } from './context.ts'
import { findFracturedReads } from './fractured.ts'
import { inferCommitted } from './happened.ts'
import type { Inference, InferOptions } from './inference.ts'
import { inferReads } from './reads.ts'
import { findMissingRows, findPredicateMismatches } from './row-anomalies.ts'
import { slotsOf } from './slots.ts'
import { AnomalyTally } from './tally.ts'
import { orderVersions } from './version-order.ts'

/** The estimated memory that inference needs per transaction and per step. */
const bytesPerEntry = 32

/**
 * Infers dependencies as Elle does (Kingsbury and Alvaro, VLDB 2020). A history may mix list and register keys.
 *
 * Inference relies on recoverability (each version has at most one writer) and, for lists, on traceability (a read reveals all earlier
 * versions). It maintains these invariants:
 *
 * - Only transactions that took effect contribute slots, reads and edges.
 * - A list's version order is its longest observed read. Appends that were never observed follow it, in unknown order.
 * - A register's version order is not guessed. Without `options.versions`, it is left to the level checkers.
 * - A read that contradicts the inferred order is reported as an anomaly.
 *
 * The passes depend on each other in this order: committed transactions, chains, slots, reads, assumed version orders.
 * @throws LimitReached
 */
export function infer(input: TransactionTable, options: InferOptions = {}, budget: Budget = new Budget()): Inference {
  const table = options.neverWritten === 'ignored' ? withHiddenWrites(input) : input
  budget.requireBytes(bytesPerEntry * (table.count + table.kind.length))
  const happened = inferCommitted(table)
  const chains = versionChainsOf(table, happened)
  budget.requireTime()
  const slots = slotsOf(table, happened, chains)
  const tally = new AnomalyTally()
  const extra: Edge[] = []
  const context: InferContext = { table, happened, chains, slots, tally, extra }
  checkChainOrder(context)
  budget.requireTime()
  const reads = inferReads(context)
  findPredicateMismatches(context)
  findMissingRows(context)
  budget.requireTime()
  if (options.fracturedReads !== false) findFracturedReads(context, reads)
  budget.requireTime()
  if (options.versions) orderVersions(context, reads, options.versions)
  return {
    facts: {
      table,
      happened,
      slots: slots.count,
      slotsFrom: slots.from,
      writer: slots.writer,
      place: slots.place,
      readsFrom: reads.from,
      readSlot: reads.slot,
      readKey: reads.key,
      extra,
      ...(options.versions && { assumption: options.versions }),
    },
    anomalies: tally.anomalies,
    counts: tally.counts,
  }
}

/** Returns an empty inference, for use when the budget runs out before inference completes. */
export function emptyInference(table: TransactionTable): Inference {
  const none = new Int32Array()
  return {
    facts: {
      table,
      happened: new Uint8Array(table.count),
      slots: 0,
      slotsFrom: new Int32Array(table.keys.length + 1),
      writer: none,
      place: none,
      readsFrom: new Int32Array(table.count + 1),
      readSlot: none,
      readKey: none,
      extra: [],
    },
    anomalies: [],
    counts: new Map(),
  }
}
