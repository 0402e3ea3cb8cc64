/** Finds lost updates by counting, where a search would have to refute every matching of readers to writers. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { aborted, committed, type TransactionTable, writeStep } from '../table/transaction-table.ts'

/**
 * Looks for a value that more transactions read and then overwrote than ever wrote it. Two of them overwrote the same version under every
 * assignment. Returns their reads, or `undefined`.
 */
export function findExcessOverwrites(table: TransactionTable): readonly number[] | undefined {
  const { count, status, stepsFrom, kind, key, versions, ambiguousReads } = table
  const readsByValue = new Map<ReadonlySet<number>, number[]>()
  for (let t = 0; t < count; t++) {
    if (status[t] !== committed) continue
    const firstSteps = new Map<number, number>()
    const overwritten = new Set<number>()
    for (let step = stepsFrom[t] as number; step < (stepsFrom[t + 1] as number); step++) {
      const first = getOrMake(firstSteps, key[step] as number, () => step)
      if (kind[step] === writeStep) overwritten.add(first)
    }
    for (const read of overwritten) {
      const sources = ambiguousReads?.get(read)
      if (sources !== undefined) getOrMake(readsByValue, sources, () => []).push(read)
    }
  }
  for (const [sources, reads] of readsByValue)
    if (reads.length > [...sources].filter((source) => status[versions.transaction[source] ?? -1] !== aborted).length) return reads
  return undefined
}
