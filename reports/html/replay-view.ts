/** Builds the report view for a replay on a real system. */
import { formatCount } from '../../core/text/quantities.ts'
import { visible } from '../../core/text/text.ts'
import type { RecordedRun } from '../../traces/document/recorded-run.ts'
import { describeVerdict } from '../../traces/replay/show-run.ts'
import type { ReplayView, ReportHeader, ReportSummary } from './document.ts'

export function replayView({ target, verdict, reason, rows }: RecordedRun): ReplayView {
  const differing = rows.findIndex(({ isAllowed }) => !isAllowed)
  return { kind: 'replay', target, verdict, reason, rows, firstDifference: differing < 0 ? null : differing }
}

const tones = { reproduced: 'bad', prevented: 'good', conforms: 'good', diverged: 'unsure', inconclusive: 'unsure' } as const

/** Adapts a trace's header to describe the outcome of its replay. */
export function replayHeader(header: ReportHeader, opening: ReportSummary, run: RecordedRun): ReportHeader {
  const { target, verdict, reason, rows, at, requirement } = run
  const label = describeVerdict(run)
  const differing = rows.find(({ isAllowed }) => !isAllowed)
  const isOutcome = differing !== undefined && reason === `${differing.text}: ${differing.real}`
  // Rows are in execution order, and a step may have several rows or none.
  const all = rows.reduce((last, { of }) => Math.max(last, of), 0)
  const executed = new Set(rows.flatMap(({ of, real }) => (of > 0 && real !== null ? [of] : [])))
  const taken = rows.some(({ real }) => real === null) ? executed.size : all
  const steps = taken === all ? `all ${formatCount(all)} steps were taken` : `${formatCount(taken)} of ${formatCount(all)} steps were taken`
  const outcome = `${label.charAt(0).toUpperCase()}${label.slice(1)}${at === null ? '' : ` at step ${at}`}:`
  return {
    ...header,
    title: `${header.title} on ${target}`,
    tone: tones[verdict],
    sentence: `${label}: ${reason}`,
    opening: {
      ...opening,
      what: `replay of a ${opening.what}`,
      headline: visible(isOutcome ? `${reason}; the model allows ${differing.model}` : reason),
      // The descriptions of the model's bugs are omitted, because they do not apply to the real system.
      ...(requirement === undefined
        ? { rule: { name: outcome, text: steps }, about: [] }
        : {
            rule: { name: visible(requirement.property), text: `requires: ${visible(requirement.sentence)}` },
            about: [`${outcome} ${steps}`],
          }),
    },
  }
}
