/** Builds the summary of a trace report: the outcome, the violated property and the enabled bugs. */
import { visible } from '../../core/text/text.ts'
import type { Replay } from '../../traces/document/replay.ts'
import type { Drawable } from '../../traces/drawing/drawable.ts'
import { explainEnding } from '../../traces/drawing/ending.ts'
import { buildHeadline } from '../../traces/drawing/headline.ts'
import type { NextCommand, ReportSummary } from './document.ts'

/**
 * Builds the summary with which a trace report opens.
 * @param fallbackHeadline the headline for a trace that has no finding
 */
export function buildSummary(
  replayed: Replay | Drawable,
  drawn: Drawable,
  fallbackHeadline: string,
  next: readonly NextCommand[],
): ReportSummary {
  const { trace, sentence, finding } = drawn
  const { kind, bugs, steps } = trace
  const bugDefinitions = 'program' in replayed ? replayed.program.model.bugs : {}
  const noun = kind === 'path' ? 'path' : kind === 'sometimes' ? 'witness' : 'counterexample'
  return {
    what: trace.driver === undefined ? noun : `${noun} of real nodes`,
    bugs,
    ...(finding === null
      ? { headline: fallbackHeadline, rule: sentence === '' ? null : { name: null, text: visible(sentence) } }
      : buildHeadline(drawn, finding)),
    about: [...bugs.flatMap((bug) => visible(bugDefinitions[bug]?.about ?? '') || []), ...explainEnding(replayed)],
    step: trace.failedStep !== undefined ? steps.length + 1 : finding === null ? 0 : steps.length,
    next,
  }
}
