import type { InferOptions } from './inference/inference.ts'
import { committed, readStep, type TransactionTable, unknownVersion } from './table/transaction-table.ts'

/** Returns the reason why any verdict would be vacuous, or null if some committed transaction has a step that can be checked. */
export function vacuityReason(table: TransactionTable, { neverWritten }: InferOptions): string | null {
  const { count, recorded = count, status, stepsFrom, kind, version, versions } = table
  let why = 'no transaction committed'
  for (let t = 0; t < recorded; t++) {
    if (status[t] !== committed) continue
    const from = stepsFrom[t] as number
    const end = stepsFrom[t + 1] as number
    if (from === end) {
      why = 'no committed transaction reads or writes'
      continue
    }
    why = 'every operation of a committed transaction is ignored or has an unknown result'
    for (let step = from; step < end; step++) {
      const read = version[step] as number
      const isIgnored =
        neverWritten === 'ignored' && read >= 0 && (versions.writer[read] === -1 || (versions.transaction[read] as number) >= recorded)
      if (kind[step] !== readStep || (read !== unknownVersion && !isIgnored)) return null
    }
  }
  return `nothing was checked: ${why}`
}
