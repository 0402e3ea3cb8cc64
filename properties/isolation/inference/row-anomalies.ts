/** Finds reads that contradict their own predicate or the initial rows, whatever the order of the transactions. */
import type { Value } from '../../../core/value.ts'
import { initialRowsOf } from '../table/scans.ts'
import { initialVersion, readStep, writeStep } from '../table/transaction-table.ts'
import type { InferContext } from './context.ts'

/** Reports each row that a scan returned although it does not match. */
export function findPredicateMismatches({ table, happened, tally }: InferContext): void {
  const { scans = [], keys, key, version, versions } = table
  for (const { transaction, predicate, rowsFrom, to } of scans) {
    if (happened[transaction] === 0) continue
    for (let step = rowsFrom; step < to; step++) {
      const k = key[step] as number
      if (!predicate.matches(keys[k] as Value, versions.value(version[step] as number)))
        tally.add('predicate-mismatch', k, [transaction], [step])
    }
  }
}

/** Reports each external read that saw a key before its initial row was written. */
export function findMissingRows({ table, happened, tally }: InferContext): void {
  const { count, initializer, stepsFrom, kind, key, version } = table
  if (initializer === undefined) return
  const initialRows = initialRowsOf(table)
  for (let t = 0; t < count; t++) {
    if (happened[t] === 0) continue
    const written = new Set<number>()
    for (let step = stepsFrom[t] as number; step < (stepsFrom[t + 1] as number); step++) {
      const k = key[step] as number
      const row = initialRows.get(k)
      if (kind[step] === writeStep) written.add(k)
      if (kind[step] === readStep && version[step] === initialVersion && row !== undefined && !written.has(k))
        tally.add('missing-row', k, [t, initializer], [step, row])
    }
  }
}
