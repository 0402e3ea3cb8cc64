/** The review of the verdict on the invariant of a workload. */
import type { WorkloadDecision } from '../isolation/workloads/workload.ts'
import { formatCount } from '../levels/phrases.ts'
import type { Operation } from '../spec.ts'
import { toWarnings } from './caveat.ts'
import { applyRules, type ReviewRule, type Revision } from './rule.ts'
import { decideVacuity, describeFailedCalls } from './vacuity.ts'

/** The input of the rules for a workload. */
export interface WorkloadContext {
  /** The updates, including failed ones. Workloads that pass only if a read saw an update need not list them. */
  readonly updates?: readonly Operation[]
  /** Returns whether a read saw the effect of an update. */
  readonly hasVisibleUpdate?: () => boolean
}

const rules: readonly ReviewRule<WorkloadDecision, WorkloadContext>[] = [reviewWorkloadActivity, warnOfToleratedAnomalies]

/** Returns the decision with the caveats of a pass. */
export function reviewWorkload(first: WorkloadDecision, context: WorkloadContext = {}): WorkloadDecision {
  if (first.verdict !== 'holds') return first
  const { result, caveats } = applyRules(rules, first, context)
  if (caveats.length === 0) return result
  return Object.defineProperty({ ...result, warnings: toWarnings(caveats) }, 'caveats', { value: caveats })
}

function reviewWorkloadActivity({ isUnread, note }: WorkloadDecision, { updates = [], hasVisibleUpdate }: WorkloadContext): Revision {
  const hasUpdated = updates.some(({ completion }) => completion === 'ok') || hasVisibleUpdate?.()
  return decideVacuity(isUnread ? { failure: note } : 'succeeded', hasUpdated ? 'succeeded' : describeFailedCalls(updates))
}

const warningsByCount: Readonly<Record<string, (count: number) => string>> = {
  'duplicate-elements': (count) => `Reads returned ${formatCount(count, 'message')} more than once, which Maelstrom allows.`,
  unseen: (count) => `The polls ended before ${formatCount(count, 'acknowledged message')}, whose loss would not have been detected.`,
  'null-read': (count) => `${formatCount(count, 'read')} returned nil and could not be checked.`,
}

/** Warns of the observations that a user should notice although they are not violations. */
function warnOfToleratedAnomalies({ counts, warnings = [] }: WorkloadDecision): Revision {
  const texts = [...warnings, ...[...counts].flatMap(([name, count]) => warningsByCount[name]?.(count) ?? [])]
  return { caveats: texts.map((text) => ({ kind: 'tolerated-anomaly', subject: text, text })) }
}
