/** Collects the findings of a workload check. All are counted, and the first few of each name are described. */
import type { LevelBase } from '../level.ts'
import type { WorkloadDecision, WorkloadFinding } from './workload.ts'

export interface FindingEvidence {
  readonly sentence: string
  /** The relevant event indices, in any order. `Infinity` (no completion) and -1 (the initial state) are dropped. */
  readonly events: readonly number[]
}

const maxReportedPerName = 10

/** The reason for an `unknown` verdict if no operation completed. */
export const nothingCompleted = 'nothing was checked: no operation completed'

export class WorkloadFindings {
  readonly counts: Map<string, number> = new Map()
  readonly #reported: WorkloadFinding[] = []
  readonly #reportedCounts = new Map<string, number>()

  get hasFindings(): boolean {
    return this.#reported.length > 0
  }

  count(name: string, times = 1): void {
    if (times > 0) this.counts.set(name, (this.counts.get(name) ?? 0) + times)
  }

  /** Describes a finding without counting it. `evidence` is called only for the first few of each name. */
  report(name: string, violates: readonly LevelBase[], evidence: () => FindingEvidence): void {
    const reportedCount = this.#reportedCounts.get(name) ?? 0
    if (reportedCount === maxReportedPerName) return
    this.#reportedCounts.set(name, reportedCount + 1)
    const { sentence, events } = evidence()
    const sorted = [...new Set(events)].filter((event) => Number.isFinite(event) && event >= 0).sort((a, b) => a - b)
    this.#reported.push({ name, sentence, events: sorted, violates })
  }

  add(name: string, violates: readonly LevelBase[], evidence: () => FindingEvidence): void {
    this.count(name)
    this.report(name, violates, evidence)
  }

  /**
   * Builds the result: `violated` if anything was reported, otherwise `holds` or `unknown`.
   * @param unknown the reason why the check was inconclusive, or null if it was conclusive
   */
  decision(operations: number, note: string, unknown: string | null): WorkloadDecision {
    const shared = { findings: this.#reported, counts: this.counts, operations, gaps: [], untested: [], warnings: [] }
    if (this.hasFindings) return { verdict: 'violated', ...shared, note }
    return unknown === null ? { verdict: 'holds', ...shared, note } : { verdict: 'unknown', ...shared, note: unknown }
  }
}
