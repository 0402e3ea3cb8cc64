import { concatTyped } from './hidden-writes.ts'
import { readStep, type TransactionTable } from './transaction-table.ts'

/**
 * For partial histories: if a register read ended before the write of its value began, assigns it a new, unwritten version with the same
 * value, since an unrecorded write must have supplied it. List reads and ambiguous initial reads are unchanged.
 */
export function withReadsBeforeWrites(table: TransactionTable): TransactionTable {
  const { count, stepsFrom, kind, began, ended, versions } = table
  const version = table.version.slice()
  const earlier = new Map<number, number>()
  const initialReads = new Set(table.initialReads)
  for (let t = 0; t < count; t++) {
    if (ended[t] === -1) continue
    for (let step = stepsFrom[t] as number; step < (stepsFrom[t + 1] as number); step++) {
      const read = version[step] as number
      const writer = kind[step] === readStep && read >= 0 && !initialReads.has(step) ? (versions.transaction[read] as number) : -1
      if (writer === -1 || (began[writer] as number) <= (ended[t] as number)) continue
      if (!earlier.has(read)) earlier.set(read, versions.count + earlier.size)
      version[step] = earlier.get(read) as number
    }
  }
  if (earlier.size === 0) return table
  const written = Int32Array.from(earlier.keys())
  const none = written.map(() => -1)
  return {
    ...table,
    version,
    versions: {
      count: versions.count + written.length,
      key: concatTyped(
        versions.key,
        written.map((one) => versions.key[one] as number),
      ),
      writer: concatTyped(versions.writer, none),
      transaction: concatTyped(versions.transaction, none),
      value: (one) => versions.value(written[one - versions.count] ?? one),
    },
  }
}
