/** Handles reads of a register's initial value when a transaction also writes that value, as a deletion writes null. */
import { aborted, initialVersion, type TransactionTable, writeStep } from './transaction-table.ts'

/** Returns the versions of all writes of an initial value to a key, given the first. */
export function deletionsOf({ repeatedDeletions }: TransactionTable, first: number): readonly number[] {
  return repeatedDeletions?.get(first) ?? [first]
}

/**
 * Resolves the reads for which only one version is possible, updating `table.version` in place. A read after the transaction's own write of
 * the value observed that write. A read never observed an aborted write. A write that began after the reader ended remains possible,
 * because most levels ignore real time.
 * @param reads the candidate steps in ascending order, each with the written version; those resolved otherwise get `initialVersion`
 * @returns the reads that remain ambiguous
 */
export function resolveInitialReads(table: TransactionTable, reads: Int32Array): Int32Array {
  if (reads.length === 0) return reads
  const { count, keys, stepsFrom, kind, key, status, version, versions } = table
  const reader = new Int32Array(reads.length)
  /** Per read: its transaction's latest earlier write to the register, or -1. */
  const own = new Int32Array(reads.length)
  const last = new Int32Array(keys.length).fill(-1)
  let found = 0
  for (let t = 0; t < count; t++) {
    const from = stepsFrom[t] as number
    for (let step = from; step < (stepsFrom[t + 1] as number); step++) {
      const k = key[step] as number
      if (kind[step] === writeStep) last[k] = step
      else if (reads[found] === step) {
        reader[found] = t
        own[found++] = (last[k] as number) < from ? -1 : (last[k] as number)
      }
    }
  }
  return reads.filter((read, i) => {
    const t = reader[i] as number
    const deletions = deletionsOf(table, version[read] as number)
    const isVisible = (writer: number): boolean => writer !== t && status[writer] !== aborted
    if (own[i] === -1 && deletions.some((deletion) => isVisible(versions.transaction[deletion] as number))) return true
    const written = version[own[i] as number] ?? initialVersion
    version[read] = deletions.includes(written) ? written : initialVersion
    return false
  })
}
