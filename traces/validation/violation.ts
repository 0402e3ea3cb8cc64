/** Decides whether a log implies a violation. The run may have taken any path that explains the log, so every such path must have one. */

import type { Finding } from '../../checker/index.ts'
import { ProgressTimer } from '../../checker/internal.ts'
import { findingText } from '../document/replay.ts'
import type { Explainer, LogExplanation } from './explainer.ts'
import { searchWithLifting } from './lift-bounds.ts'
import type { LogEvent } from './log.ts'
import type { SearchProgress } from './search.ts'

/** A violation of an invariant or step property by a logged run. */
export interface LogViolation {
  readonly property: string
  readonly message: string
  /** The index of the first event that no path without a violation explains. */
  readonly index: number
  readonly event: LogEvent
  /** The event's line number, or null if it was not read from a file. */
  readonly line: number | null
}

export interface Judgement {
  /** A path that explains the whole log, without a violation if one was found. */
  readonly explanation: LogExplanation
  readonly violation: LogViolation | null
  /** The limit that left it open whether a path without a violation explains the log. */
  readonly limit: LogExplanation['limit']
}

/** Checks a path that explains the whole log. If it has a violation, searches for one that has none. */
export function* judgeExplanation(explainer: Explainer, explanation: LogExplanation): Generator<SearchProgress, Judgement, void> {
  const { findings, limit } = yield* listFindings(explainer, explanation)
  const [first] = findings
  if (first === undefined) return { explanation, violation: null, limit }
  const safe = yield* searchWithLifting(explainer, { lifted: explanation.lifted, forbids: () => true })
  if (safe.failure === null) return { explanation: safe, violation: null, limit: null }
  const conclude = (finding: Finding, { explained: index }: LogExplanation): Judgement => {
    const event = explainer.events[index] as LogEvent
    const violation = { property: finding.property, message: findingText(finding), index, event, line: event.line ?? null }
    return { explanation, violation, limit: safe.limit }
  }
  // The path may also have violations that another path avoids. The report names one that all paths have, if there is one.
  for (const finding of safe.limit === null && findings.length > 1 ? findings : []) {
    const without = yield* explainer.search({ lifted: safe.lifted, forbids: ({ property }) => property === finding.property })
    if (without.failure !== null && without.limit === null) return conclude(finding, without)
  }
  return conclude(first, safe)
}

/** Returns the first violation of each property on a path, and the limit that ended the check early, if any. */
export function* listFindings(
  { limits, pairs }: Explainer,
  explanation: LogExplanation,
): Generator<SearchProgress, { readonly findings: readonly Finding[]; readonly limit: LogExplanation['limit'] }, void> {
  const findings: Finding[] = []
  const timer = new ProgressTimer(limits.clock)
  for (const ofStep of explanation.checkPath()) {
    for (const finding of ofStep) if (!findings.some(({ property }) => property === finding.property)) findings.push(finding)
    if (!timer.due()) continue
    yield { explained: explanation.explained, pairs, seconds: limits.seconds() }
    const limit = limits.exceeded()
    if (limit !== null) return { findings, limit }
  }
  return { findings, limit: null }
}
