/** Builds the report for a race: its schedule as a timeline, with one lane per call. */
import { visible } from '../../core/text/text.ts'
import { listSteps } from '../../races/format-schedule.ts'
import type { RaceTimeline } from '../../races/report.ts'
import type { RaceLogEntry } from '../../races/scheduler/types.ts'
import type { DrawnOperation, ReportDocument } from './document.ts'

/** @param timelines the failing runs, of which the first opens the page */
export function raceReport(timelines: readonly RaceTimeline[]): ReportDocument {
  const [{ cause, headline, outcomes, notes, schedules, replay }, ...others] = timelines as [RaceTimeline, ...RaceTimeline[]]
  const sentence = visible(headline.split('\n')[0] as string)
  const objects = timelines.map((timeline) => ({
    name: others.length === 0 ? null : visible(timeline.headline),
    operations: listOperations(timeline.log, timeline.cause?.steps ?? []),
    order: null,
    failing: null,
    possible: [],
    results: null,
    gap: null,
  }))
  return {
    header: {
      title: 'checkRaces',
      tone: 'bad',
      sentence,
      facts: [{ name: 'schedules', value: String(schedules) }],
      command: null,
      opening: {
        what: 'race',
        bugs: [],
        headline: cause?.sentence ?? sentence,
        rule: null,
        about: cause === undefined ? outcomes : [sentence, ...outcomes],
        step: 0,
        next: [
          { what: 'Repeat it with this option', command: `replay: '${replay}'` },
          ...others.map((other) => ({ what: visible(other.headline), command: `replay: '${other.replay}'` })),
        ],
      },
    },
    views: [
      {
        kind: 'history',
        level: 'race',
        tone: 'bad',
        verdict: 'race',
        happened: null,
        sentence,
        objects,
        notes,
      },
    ],
  }
}

/**
 * Converts a run's log to the operations of a timeline. An operation lasts from its own line of the log until its wait for a lock has ended
 * and its reply has arrived.
 * @param cause the steps to highlight and number
 */
function listOperations(log: readonly RaceLogEntry[], cause: readonly RaceLogEntry[]): DrawnOperation[] {
  const steps = listSteps(log)
  const spans: { readonly entry: RaceLogEntry; readonly first: number; last: number | null; result: string | undefined }[] = []
  for (const [i, entry] of log.entries()) {
    const { call, text, replyTo, isBlocked } = entry
    const span = spans.find((one) => (text === 'stops waiting' ? one.entry.call === call && one.last === null : one.entry === replyTo))
    if (span !== undefined) Object.assign(span, { last: i, result: entry.result ?? span.result })
    else if (steps.includes(entry)) spans.push({ entry, first: i, last: isBlocked ? null : i, result: entry.result })
  }
  return spans.map(({ entry, entry: { call, text, isBlocked, location }, first, last, result }, id) => ({
    id,
    process: call,
    text: visible(
      [cause.includes(entry) && `step ${steps.indexOf(entry) + 1}:`, text, isBlocked && '(waits for a lock)', result && `→ ${result}`]
        .filter(Boolean)
        .join(' '),
    ),
    ...(location !== undefined && { location }),
    call: 2 * first,
    return: last === null ? null : 2 * last + 1,
    callTime: null,
    returnTime: null,
    isCore: cause.includes(entry),
  }))
}
