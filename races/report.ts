/** The error for a race, and its text. */
import { match } from 'ts-pattern'
import { thrownText } from '../core/errors.ts'
import { visible } from '../core/text/text.ts'
import { formatSchedule } from './format-schedule.ts'
import { formatValue } from './format-value.ts'
import { listDifferences, type RaceOutcome } from './oracle/outcome.ts'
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

function formatReport(report: RaceReport): string {
  const { problem, log, replay, notes } = report
  const headline = match(problem)
    .with({ kind: 'stuck' }, ({ calls }) => `deadlock: ${calls.join(' and ')} cannot finish, because no remaining step can end the wait`)
    .with({ kind: 'threw' }, ({ call, cause }) => `${call} throws "${thrownText(cause)}", which no call does in a serial order`)
    .with({ kind: 'check' }, ({ message }) => `check failed: ${message}`)
    .with({ kind: 'outcome' }, () => 'no serial order has this outcome')
    .exhaustive()
  const outcomes = problem.kind === 'outcome' ? formatOutcomes(report) : []
  return [`Race: ${headline}`, ...outcomes, '', ...formatSchedule(log), '', `replay: '${replay}'`, ...notes.map((note) => `note: ${note}`)].join(
    '\n',
  )
}

function formatOutcomes({ outcome, serial }: RaceReport): string[] {
  const differing = serial.flatMap((other) => listDifferences(outcome, other.outcome))
  const names = [...new Set([...Object.keys(outcome), ...differing])].filter((name) => differing.includes(name))
  const line = (label: string, values: RaceOutcome): string =>
    visible(`  ${label}: ${names.map((name) => `${name} = ${formatValue(values[name])}`).join(', ')}`)
  return [
    line('this schedule', outcome),
    ...new Set(serial.filter(({ hasExpiry }) => !hasExpiry).map((other) => line(other.order.join(', then '), other.outcome))),
  ]
}
