/** The error for a race, and its text. */
import { match } from 'ts-pattern'
import { thrownText } from '../core/errors.ts'
import { visible } from '../core/text/text.ts'
import { formatSchedule } from './format-schedule.ts'
import { formatDifference } from './oracle/format-outcome.ts'
import { errorOf, type RaceOutcome } from './oracle/outcome.ts'
import type { RaceProblem, SerialOutcome } from './oracle/serial-oracle.ts'
import type { RaceLogEntry } from './scheduler/types.ts'

export interface RaceReport {
  readonly problem: RaceProblem
  readonly log: readonly RaceLogEntry[]
  readonly outcome: RaceOutcome
  readonly serial: readonly SerialOutcome[]
  readonly replay: string
  readonly schedules: number
  readonly notes: readonly string[]
}

/** The rejection of `checkRaces` if it finds a race. Its message shows the schedule. */
export class RaceError extends Error {
  /** Pass this as the option `replay` to run the failing schedule again. */
  readonly replay: string
  /** The number of schedules that were run until the race was found. */
  readonly schedules: number

  constructor(report: RaceReport) {
    super(formatReport(report), 'cause' in report.problem && report.problem.cause !== undefined ? { cause: report.problem.cause } : {})
    this.name = 'RaceError'
    this.replay = report.replay
    this.schedules = report.schedules
  }
}

/** The parts of a report's text, without its schedule. */
export interface RaceSummary {
  readonly headline: string
  /** The outcome of the schedule, followed by those of the serial orders. */
  readonly outcomes: readonly string[]
  readonly notes: readonly string[]
}

const maxSerialLines = 6

export function summarizeRace(report: RaceReport): RaceSummary {
  const { problem, log } = report
  const victim = log.find(({ result = '' }) => /^error: .*\bdeadlock (detected|found)/is.test(result))?.call
  const headline = match(problem)
    .with({ kind: 'stuck' }, ({ calls }) => `deadlock: ${calls.join(' and ')} cannot finish, because no remaining step can end the wait`)
    .with({ kind: 'threw' }, ({ call, cause }) => {
      const message = errorOf(report.outcome.results[call]) ?? thrownText(cause)
      return `${call} throws "${message}", which no call does in a serial order`
    })
    .with({ kind: 'check' }, ({ message }) => `check failed: ${message}`)
    .with({ kind: 'outcome' }, () => 'no serial order has this outcome')
    .exhaustive()
  const remedies = [
    ...(victim === undefined
      ? []
      : ['To avoid the deadlock, take locks in the same order in every call, or retry the aborted transaction.']),
    ...(problem.kind === 'outcome'
      ? ['If this outcome is acceptable, give check to state what must hold, or observe to compare less.']
      : []),
    ...(problem.kind === 'threw' && victim === undefined
      ? [`If this error is acceptable, give a check that reads the result of ${problem.call}.`]
      : []),
  ]
  return {
    headline: victim === undefined ? headline : `a database deadlock aborts ${victim}, and ${headline}`,
    outcomes: problem.kind === 'stuck' ? [] : formatOutcomes(report),
    notes: [...remedies, ...report.notes],
  }
}

function formatReport(report: RaceReport): string {
  const { headline, outcomes, notes } = summarizeRace(report)
  return [
    `Race: ${headline}`,
    ...outcomes.map((line) => `  ${line}`),
    '',
    ...formatSchedule(report.log),
    '',
    `replay: '${report.replay}'`,
    ...notes.map((note) => `note: ${note}`),
  ].join('\n')
}

function formatOutcomes({ outcome, serial }: RaceReport): string[] {
  const patterns = serial.map(({ pattern }) => pattern)
  const { actual, expected } = formatDifference(outcome, patterns)
  if (actual === '') return []
  const lines = serial.map(({ order }, i) => `${order.join(', then ')}: ${expected[i]}`)
  const omitted = lines.length > maxSerialLines ? [`and ${lines.length - maxSerialLines} more orders`] : []
  return [`this schedule: ${actual}`, ...lines.slice(0, maxSerialLines), ...omitted].map(visible)
}
