/** Handles reads of a value that a register held several times, such as null before an insert and after a deletion. */
import { aborted, initialVersion, type ReadSources, type TransactionTable, writeStep } from './transaction-table.ts'

/**
 * Resolves the reads for which only one version is plausible, updating `table.version` in place. A read after the transaction's own write of
 * the value observed that write. A read observed an aborted write only if nothing else explains it. A write that began after the reader
 * ended remains possible, because most levels ignore real time.
 * @param reads maps steps to all versions with the value that they read
 * @returns the reads that remain ambiguous
 */
export function resolveReadSources(table: TransactionTable, reads: ReadSources): ReadSources {
  const { count, stepsFrom, kind, key, version } = table
  const ambiguous = new Map<number, ReadonlySet<number>>()
  for (let t = 0; t < count && reads.size > 0; t++) {
    /** Maps each key to the versions of it that the current transaction has written so far. */
    const ownWrites = new Map<number, readonly number[]>()
    for (let step = stepsFrom[t] as number; step < (stepsFrom[t + 1] as number); step++) {
      const own = ownWrites.get(key[step] as number) ?? []
      if (kind[step] === writeStep) ownWrites.set(key[step] as number, [...own, version[step] as number])
      const sources = reads.get(step)
      if (sources === undefined) continue
      const only = own.findLast((written) => sources.has(written)) ?? findOnlySource(table, t, sources)
      if (only !== undefined) version[step] = only
      // No level constrains the reads of an aborted transaction.
      else if (table.status[t] !== aborted) ambiguous.set(step, sources)
    }
  }
  return ambiguous
}

/** Returns the version that a read of another transaction's write observed, or `undefined` if there are several candidates. */
function findOnlySource({ status, versions }: TransactionTable, reader: number, sources: ReadonlySet<number>): number | undefined {
  const visible: number[] = []
  let fallback: number | undefined
  for (const source of sources) {
    const writer = source === initialVersion ? -1 : (versions.transaction[source] as number)
    if (writer === reader) fallback ??= source
    else if (status[writer] === aborted) fallback = source
    else if (visible.push(source) > 1) return undefined
  }
  return visible[0] ?? fallback
}
