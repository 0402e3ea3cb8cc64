import type { Anomaly, AnomalyName } from '../anomaly.ts'

/** The maximum number of anomalies stored per name. All are counted. */
const maxStoredPerName = 10

/** Counts anomalies by name, and stores the first few of each. */
export class AnomalyTally {
  readonly anomalies: Anomaly[] = []
  readonly counts: Map<AnomalyName, number> = new Map()

  /** Records an anomaly. `Inference.anomalies` documents the order of `transactions` and `steps`. */
  add(name: AnomalyName, key: number, transactions: readonly number[], steps: readonly number[]): void {
    const count = this.counts.get(name) ?? 0
    this.counts.set(name, count + 1)
    if (count < maxStoredPerName) this.anomalies.push({ name, transactions, steps, key })
  }
}
