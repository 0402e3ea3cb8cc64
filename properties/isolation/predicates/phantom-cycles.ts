/** Distinguishes Adya's G2 from G2-item, which has only item anti-dependencies. */
import type { Anomaly, AnomalyName, CycleStep } from '../anomaly.ts'
import { rw } from '../edge.ts'
import { readsOf } from '../evidence/explain-steps.ts'
import { isOmission } from '../table/scans.ts'
import { type TransactionTable, unknownVersion } from '../table/transaction-table.ts'

/** Returns `G2` or its variant in place of `G2-item` or `write-skew`, if only a scan's omission gives the cycle one of its rw edges. */
export function refineCycleName(name: AnomalyName, cycle: readonly CycleStep[], table: TransactionTable): AnomalyName {
  if (table.scans === undefined) return name
  const isPredicateEdge = ({ transaction, kind, key }: CycleStep): boolean => {
    if (kind !== rw) return false
    const reads = readsOf(table, transaction, key).filter((step) => table.version[step] !== unknownVersion)
    const seen = new Set(reads.filter((step) => !isOmission(table, step)).map((step) => table.version[step]))
    return reads.some((step) => !seen.has(table.version[step]))
  }
  return cycle.some(isPredicateEdge) ? (name.replace(/^(G2-item|write-skew)/, 'G2') as AnomalyName) : name
}

/** Renames cycles with `refineCycleName`. A cycle that was found both as write skew and as G2-item is kept once. */
export function refineCycleNames(cycles: readonly Anomaly[], table: TransactionTable): readonly Anomaly[] {
  if (table.scans === undefined) return cycles
  const renamed = cycles.map((anomaly) => ({ ...anomaly, name: refineCycleName(anomaly.name, anomaly.cycle ?? [], table) }))
  return [...new Map(renamed.map((anomaly) => [`${anomaly.name} ${anomaly.transactions.toSorted()}`, anomaly])).values()]
}
