/** Formats the findings of a search of `operations`. */
import { inspect } from 'node:util'
import { groupBy, sortBy } from '../../core/collections.ts'
import { thrownText } from '../../core/errors.ts'
import { textWidth } from '../../core/text/characters.ts'
import { plural } from '../../core/text/quantities.ts'
import { clip, visible } from '../../core/text/text.ts'
import { formatSchedule, listSteps } from '../format-schedule.ts'
import { formatDifference } from '../oracle/format-outcome.ts'
import type { RaceFailure, RaceTimeline } from '../report.ts'
import type { Execution } from './executor.ts'
import { listFaults, type RaceFinding } from './findings.ts'
import { sharingPrefix } from './invocations.ts'
import { encodeReplay, formatScenarioCall, type ObjectScenario } from './scenario.ts'
import type { CallRecord } from './scenario-run.ts'
import { formatOrder } from './sequential-runs.ts'

/** A finding whose run has been repeated with source locations. */
export interface LocatedFinding extends RaceFinding {
  /** The same for its closest sequential order. */
  readonly closest: Execution | undefined
  readonly hasRecurred: boolean
}

const maxCellWidth = 70
/** The number of steps that are shown at each end of a long schedule. */
const stepsPerEnd = 20
/** The number of lines that a report may reach by showing further triggers in full. */
const maxLines = 40

/** Shows the clearest finding of each trigger in full while the report stays short, and gives every finding one line in the final list. */
export function describeFindings(found: readonly LocatedFinding[], notes: readonly string[]): RaceFailure {
  const triggers = [...new Set(found.map(({ trigger }) => trigger))]
  const groups = sortBy(
    triggers.map((trigger) => sortByClarity(found.filter((finding) => finding.trigger === trigger))),
    ([clearest]) => rankSymptom(clearest as LocatedFinding),
  )
  const findings = groups.flat()
  const sections = new Map<LocatedFinding, string[]>()
  let length = 1 + findings.length + notes.length
  for (const [clearest] of groups as [LocatedFinding][]) {
    const section = formatFinding(clearest)
    if (sections.size > 0 && length + section.length > maxLines) continue
    sections.set(clearest, section)
    length += section.length
  }
  const accept = findings.map((finding) => {
    const entry = `  ${inspect(finding.name, { breakLength: Number.POSITIVE_INFINITY })},`
    return sections.has(finding) ? entry : `${entry} // replay: '${encodeFinding(finding)}'`
  })
  const lines = [
    ...[...sections.values()].flat(),
    sections.size < findings.length
      ? 'To see the steps of another finding, replay it. If one is intended, add its name to the option accept:'
      : `If ${findings.length === 1 ? 'this' : 'a'} finding is intended, add its name to the option accept:`,
    ...accept,
    ...notes.map((note) => `note: ${note}`),
  ]
  return {
    message: lines.map(visible).join('\n'),
    cause: findings[0]?.symptom.cause,
    findings: findings.map((finding) => ({ name: finding.name, replay: encodeFinding(finding) })),
    timelines: findings.map((finding) => toTimeline(finding, notes)),
  }
}

/** Returns one line for each part of a scenario, and for each finding, without results. */
export function outlineSearch(scenario: ObjectScenario, findings: readonly RaceFinding[]): string[] {
  const clients = scenario.clients.map((calls, index) => [`client ${index + 1}`, calls] as const)
  const parts = [['before', scenario.prefix] as const, ...clients, ['after', scenario.suffix] as const].filter(
    ([, calls]) => calls.length > 0,
  )
  return [
    ...parts.map(([title, calls]) => `${title}: ${calls.map(formatScenarioCall).join(', ')}`),
    ...listFaults(scenario).map((fault) => `fault: ${fault}`),
    ...findings.map((finding) => `found earlier: ${finding.name}; replay: '${encodeFinding(finding)}'`),
  ]
}

function sortByClarity(findings: readonly LocatedFinding[]): LocatedFinding[] {
  return sortBy(findings, [rankSymptom, ({ execution }) => execution.calls.length, ({ execution }) => execution.log.length])
}

/** Ranks a symptom that concerns a call before one of the final state, and both before one that is often intended. */
function rankSymptom({ name, symptom: { mismatch, culprit, plainText } }: LocatedFinding): number {
  if (name.startsWith(sharingPrefix) || plainText !== undefined) return 2
  return Number(mismatch !== undefined && (culprit?.call.id ?? 0) === 0)
}

function formatFinding(finding: LocatedFinding): string[] {
  return [
    `${finding.execution.scenario.clients.length > 1 ? 'Race' : 'Failure'}: ${finding.name}`,
    '',
    ...[...formatCalls(finding), '', ...explain(finding)].map((line) => `  ${line}`.trimEnd()),
    ...(finding.execution.scenario.clients.length > 0 ? formatSteps(finding) : []),
    `replay: '${encodeFinding(finding)}'`,
    '',
  ]
}

function toTimeline(finding: LocatedFinding, notes: readonly string[]): RaceTimeline {
  const { name, execution, schedules } = finding
  const { prefix, log } = splitLog(execution)
  const scenario = { calls: formatCalls(finding), explanation: explain(finding).filter((line) => line !== ''), prefix }
  const replay = encodeFinding(finding)
  return { headline: name, cause: undefined, outcomes: [], difference: [], differing: [], scenario, notes, log, replay, schedules }
}

function encodeFinding({ execution: { scenario, schedule } }: RaceFinding): string {
  return encodeReplay(scenario, schedule)
}

/** Returns a table with the prefix, a column for each client, and the suffix. */
function formatCalls({ execution, symptom }: LocatedFinding): string[] {
  const lanes = groupBy(execution.calls, ({ context }) => context.name)
  const listCells = (lane: string): string[] =>
    (lanes[lane] ?? []).map((record) => clip(visible(formatRecord(record)), maxCellWidth) + (record === symptom.culprit ? '  ✗' : ''))
  const columns = execution.scenario.clients.map((_, index) => [`client ${index + 1}`, ...listCells(`client ${index + 1}`)])
  if (columns.length === 0) return [...listCells('before'), ...listCells('after')]
  const pad = (cells: readonly string[], cell = ''): string => cell + ' '.repeat(Math.max(...cells.map(textWidth)) - textWidth(cell))
  const height = Math.max(...columns.map(({ length }) => length))
  const rows = Array.from({ length: height }, (_, row) => columns.map((cells) => pad(cells, cells[row])).join('  │  '))
  const parts = { before: listCells('before'), parallel: rows, after: listCells('after') }
  return Object.entries(parts).flatMap(([title, lines]) => lines.map((line, index) => (index === 0 ? title : '').padEnd(10) + line))
}

function formatRecord({ call, outcome }: CallRecord): string {
  if (outcome === undefined) return `${formatScenarioCall(call)} never finishes`
  if (outcome.isError) return `${formatScenarioCall(call)} ${outcome.text || `throws ${thrownText(outcome.value)}`}`
  return `${formatScenarioCall(call)} → ${outcome.text || JSON.stringify(outcome.result)}`
}

/** Returns the sentences that say why a run is wrong, followed by an empty line. */
function explain(finding: LocatedFinding): string[] {
  const { execution, symptom, closest, hasRecurred } = finding
  const { mismatch, explanation } = symptom
  const lines = explanation?.trim().split('\n') ?? []
  if (mismatch !== undefined) {
    const { node, culprit, expected } = mismatch
    const order = node.run.order.slice(0, node.length)
    const {
      actual,
      expected: [stored = []],
    } = formatDifference(execution.outcome, [node.run.pattern])
    const same = expected && (closest?.calls.find(({ call }) => call.id === expected.call.id) ?? expected)
    const instead =
      culprit === undefined ? stored.join(', ') : same ? formatRecord(same) : `${formatScenarioCall(culprit.call)} still waits`
    const omitted = execution.calls.filter(
      ({ call, returnedAt }) =>
        call.id > 0 &&
        returnedAt < (culprit?.invokedAt ?? Number.POSITIVE_INFINITY) &&
        !order.some((step) => 'call' in step && step.call.id === call.id),
    )
    const omission = omitted.map(({ call }) => `; ${formatScenarioCall(call)} may have had no effect`).join('')
    lines.push(
      `No sequential order explains: ${culprit === undefined ? actual.join(', ') : formatRecord(culprit)}`,
      `The closest is: ${formatOrder(order, culprit?.call) || 'no call at all'}${omission}`,
      `There: ${instead}`,
      ...suggestRemedy(finding),
    )
  }
  if (!hasRecurred) lines.push('It did not occur again on replay, so something is nondeterministic or not controlled.')
  return lines.length === 0 ? [] : [...lines.map((line) => clip(line, 400)), '']
}

function suggestRemedy({ name, symptom, execution: { scenario } }: LocatedFinding): string[] {
  const { culprit, plainText } = symptom
  if (plainText !== undefined)
    return [`This is right for a load and wrong for a charge, which look the same. If it is right, add accept: [${inspect(name)}]`]
  if (symptom.effect !== undefined) return ['If this effect may be repeated, remove its option effect.']
  if (culprit === undefined) return ['If this difference does not matter, give observe to compare less.']
  const { isParallel, outcome } = culprit
  const mayBeRefusal = isParallel && scenario.clients.length > 1 && (outcome?.isError || outcome?.value === false)
  return mayBeRefusal ? ['If the object refuses this call on purpose while another one runs, mark the result with results.conflict.'] : []
}

/** Returns the steps from the start of the clients to the suffix, followed by an empty line. */
function formatSteps({ execution }: LocatedFinding): string[] {
  const steps = listSteps(splitLog(execution).log)
  const timers = steps.map(({ call, event, location }) => (event?.kind === 'timer' ? `${call} ${event.delayMs} ${location}` : undefined))
  const isRepeat = (index: number): boolean => timers[index] !== undefined && timers[index] === timers[index - 1]
  // The ticks of an interval that have no steps between them get one line.
  const lines = formatSchedule(steps).flatMap((line, index) => {
    if (isRepeat(index)) return []
    let repeats = 0
    while (isRepeat(index + 1 + repeats)) repeats++
    return repeats === 0 ? line : `${line}, and ${plural(repeats, 'more time')}`
  })
  const omitted = lines.length - 2 * stepsPerEnd
  if (omitted > 1) lines.splice(stepsPerEnd, omitted, `      and ${plural(omitted, 'other step')}; the option html saves all of them`)
  return [...lines, '']
}

/** Splits a log at the start of the clients, from which reports number the steps. */
function splitLog({ log, steps: { parallel } }: Execution): Record<'prefix' | 'log', Execution['log']> {
  return { prefix: log.slice(0, parallel.logLength), log: log.slice(parallel.logLength) }
}
