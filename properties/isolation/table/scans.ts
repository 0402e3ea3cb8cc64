/** Queries on the scans and the initial rows of a table. */
import { firstWhere } from '../../../core/bisect.ts'
import type { TableScan, TransactionTable } from './transaction-table.ts'

/** Returns the scan that a step is part of, or null. */
export function scanOfStep({ scans = [] }: TransactionTable, step: number): TableScan | null {
  const scan = scans[firstWhere(0, scans.length, (i) => (scans[i] as TableScan).to > step)]
  return scan !== undefined && scan.from <= step ? scan : null
}

/** Returns whether a step is the read of a row that a scan did not return. */
export function isOmission(table: TransactionTable, step: number): boolean {
  return table.scans !== undefined && step < (scanOfStep(table, step)?.rowsFrom ?? 0)
}

/** Returns a transaction's operations in program order: each scan, and the index of each step outside a scan. */
export function operationsOfTransaction({ scans = [], stepsFrom }: TransactionTable, transaction: number): (number | TableScan)[] {
  const operations: (number | TableScan)[] = []
  let next = firstWhere(0, scans.length, (i) => (scans[i] as TableScan).transaction >= transaction)
  let step = stepsFrom[transaction] as number
  for (;;) {
    const scan = scans[next]
    if (scan?.transaction === transaction && scan.from === step) {
      operations.push(scan)
      step = scan.to
      next++
    } else if (step < (stepsFrom[transaction + 1] as number)) operations.push(step++)
    else return operations
  }
}

/** Maps the key of each initial row to the step that wrote it. */
export function initialRowsOf({ initializer, stepsFrom, key }: TransactionTable): ReadonlyMap<number, number> {
  const rows = new Map<number, number>()
  if (initializer === undefined) return rows
  for (let step = stepsFrom[initializer] as number; step < (stepsFrom[initializer + 1] as number); step++)
    rows.set(key[step] as number, step)
  return rows
}
