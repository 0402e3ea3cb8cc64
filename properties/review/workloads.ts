/** The review of the verdict on the invariant of a workload. */
import { acceptGaps, type Caveats, describeOpenGaps, mergeCaveats } from '../../core/caveats.ts'
import type { AcceptOptions } from '../../core/check-options.ts'
import type { WorkloadObject } from '../isolation/workloads/objects.ts'
import type { WorkloadDecision } from '../isolation/workloads/workload.ts'
import type { Operation } from '../spec.ts'
import { reviewAnswers } from './calls.ts'
import { applyRules, listCaveats, type ReviewRule, type Revision } from './rule.ts'
import { decideVacuity, describeFailedCalls } from './vacuity.ts'

/** The input of the rules for a workload. */
export interface WorkloadContext {
  readonly objects: readonly WorkloadObject[]
  /** The caveats that the workload's own checker has for a pass. */
  readonly caveats?: Caveats
  /** The updates, including failed ones. Workloads that pass only if a read saw an update need not list them. */
  readonly updates?: readonly Operation[]
  /** Returns whether a read saw the effect of an update. */
  readonly hasVisibleUpdate?: () => boolean
}

const rules: readonly ReviewRule<WorkloadDecision, WorkloadContext>[] = [
  reviewWorkloadActivity,
  (_, { objects }) => {
    const calls = objects.flatMap(({ operations }) => operations)
    return { standalone: reviewAnswers(calls.length, calls.filter(({ completion }) => completion !== 'info').length) }
  },
  (_, { caveats = {} }) => ({ standalone: caveats }),
]

/** Adds the caveats of a pass to a decision, and withdraws the pass if one is an open gap. */
export function reviewWorkload(first: WorkloadDecision, context: WorkloadContext, options: AcceptOptions): WorkloadDecision {
  return first.verdict === 'holds' ? concludeWorkload(first, listCaveats(applyRules(rules, first, context)), options) : first
}

/** Returns the verdict that a decision has without its gaps. Only a pass gets any. */
export function getFormalVerdict({ verdict, gaps }: WorkloadDecision): WorkloadDecision['verdict'] {
  return gaps.length > 0 ? 'holds' : verdict
}

/** Adds caveats to a decision, and derives its verdict from the gaps that remain open. */
export function concludeWorkload(decision: WorkloadDecision, further: Caveats, { accept }: AcceptOptions): WorkloadDecision {
  const isPass = getFormalVerdict(decision) === 'holds'
  const caveats = acceptGaps(mergeCaveats([isPass ? further : { ...further, gaps: [] }, decision]), accept, isPass)
  return { ...decision, ...caveats, ...(isPass && { verdict: describeOpenGaps(caveats) === null ? 'holds' : 'unknown' }) }
}

function reviewWorkloadActivity({ isUnread, note }: WorkloadDecision, { updates = [], hasVisibleUpdate }: WorkloadContext): Revision {
  const hasUpdated = updates.some(({ completion }) => completion === 'ok') || hasVisibleUpdate?.()
  return decideVacuity(isUnread ? { failure: note } : 'succeeded', hasUpdated ? 'succeeded' : describeFailedCalls(updates))
}
