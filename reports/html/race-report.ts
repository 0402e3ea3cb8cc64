/** Builds the report for a race from the parts of its message: the cause, the difference in the outcome, and the steps. */
import { stripVTControlCharacters } from 'node:util'
import { visible } from '../../core/text/text.ts'
import { listRemarks, listSteps, selectSteps, shortenText } from '../../races/format-schedule.ts'
import type { RaceTimeline } from '../../races/report.ts'
import type { RaceLogEntry } from '../../races/scheduler/types.ts'
import type { DrawnRace, DrawnRaceStep, ReportDocument } from './document.ts'

/** The number of steps above which a schedule opens with only its cause and the context. */
const maxOpenSteps = 30

/** @param timelines the failing runs. There is at least one, and all have the same notes. */
export function raceReport(timelines: readonly RaceTimeline[]): ReportDocument {
  const [{ cause, headline, notes, schedules }] = timelines as [RaceTimeline]
  const isOnly = timelines.length === 1
  const sentence = isOnly ? visible(stripVTControlCharacters(headline).split('\n')[0] as string) : `${timelines.length} findings`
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
        rule: cause === undefined ? null : { name: null, text: sentence },
        about: [],
        step: 0,
        next: [],
      },
    },
    views: [{ kind: 'race', runs: timelines.map((timeline) => drawRace(timeline, isOnly)), notes }],
  }
}

function drawRace({ cause, headline, difference, differing, outcomes, scenario, log, replay }: RaceTimeline, isOnly: boolean): DrawnRace {
  // A failed assertion has its comparison after the first line, in colour if the test ran in a terminal.
  const [name = '', ...details] = stripVTControlCharacters(headline).split('\n')
  return {
    name: isOnly ? null : visible(name),
    difference,
    outcomes,
    calls: scenario?.calls ?? [],
    explanation: [...details, ...(scenario?.explanation ?? [])].filter((line) => line !== '').map(visible),
    prefix: drawSteps(scenario?.prefix ?? [], undefined, []),
    steps: drawSteps(log, cause, differing),
    replay: `replay: '${replay}'`,
  }
}

function drawSteps(log: readonly RaceLogEntry[], cause: RaceTimeline['cause'], differing: readonly string[]): DrawnRaceStep[] {
  const steps = listSteps(log)
  const shown = cause && steps.length > maxOpenSteps ? selectSteps(steps, [...cause.steps, ...cause.related], differing) : new Set(steps)
  return steps.map((entry, index) => ({
    call: visible(entry.call),
    text: visible(entry.text),
    brief: visible(shortenText(entry)),
    remark: listRemarks(steps, index).join(' '),
    result: visible(entry.result ?? ''),
    location: visible(entry.location ?? ''),
    role: cause?.steps.includes(entry) ? 'cause' : shown.has(entry) ? 'context' : 'other',
  }))
}
