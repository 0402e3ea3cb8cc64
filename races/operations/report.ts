/** Formats the findings of a search of `operations`. */
import { inspect } from 'node:util'
import { groupBy, sortBy } from '../../core/collections.ts'
import { thrownText } from '../../core/errors.ts'
import { textWidth } from '../../core/text/characters.ts'
import { plural } from '../../core/text/quantities.ts'
import { clip, visible } from '../../core/text/text.ts'
import { formatSchedule } from '../format-schedule.ts'
import { formatDifference } from '../oracle/format-outcome.ts'
import type { RaceFailure, RaceTimeline } from '../report.ts'
import type { Execution, ScenarioExecution } from './executor.ts'
import { listFaults, type RaceFinding } from './findings.ts'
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
  const groups = triggers.map((trigger) => sortByClarity(found.filter((finding) => finding.trigger === trigger)))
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

/** Prefers a symptom that concerns a call to one of the final state, then the fewest calls, and then the fewest steps. */
function sortByClarity(findings: readonly LocatedFinding[]): LocatedFinding[] {
  return sortBy(findings, [
    ({ symptom: { mismatch, culprit } }) => mismatch !== undefined && (culprit?.call.id ?? 0) === 0,
    ({ execution }) => execution.calls.length,
    ({ execution }) => execution.log.length,
  ])
}

function formatFinding(finding: LocatedFinding): string[] {
  return [
    `Race: ${finding.name}`,
    '',
    ...[...formatCalls(finding), '', ...explain(finding)].map((line) => `  ${line}`.trimEnd()),
    ...(finding.execution.scenario.clients.length > 0 ? formatSteps(finding) : []),
    `replay: '${encodeFinding(finding)}'`,
    '',
  ]
}

function toTimeline(finding: LocatedFinding, notes: readonly string[]): RaceTimeline {
  const { name, execution, schedules } = finding
  const { prefix, log } = splitLog(execution.log)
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
function explain({ execution, symptom: { mismatch, explanation, text }, closest, hasRecurred }: LocatedFinding): string[] {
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
    lines.push(
      `No sequential order explains: ${culprit === undefined ? actual.join(', ') : formatRecord(culprit)}`,
      `The closest is: ${formatOrder(order, culprit?.call) || 'no call at all'}`,
      `There: ${instead}`,
      ...suggestRemedy(text, culprit, execution),
    )
  }
  if (!hasRecurred) lines.push('It did not occur again on replay, so something is nondeterministic or not controlled.')
  return lines.length === 0 ? [] : [...lines.map((line) => clip(line, 400)), '']
}

function suggestRemedy(symptom: string, culprit: CallRecord | undefined, { scenario }: ScenarioExecution): string[] {
  if (culprit === undefined && symptom.startsWith('effect ')) return ['If this effect may be repeated, remove its option effect.']
  if (culprit === undefined) return ['If this difference does not matter, give observe to compare less.']
  const { isParallel, outcome } = culprit
  const mayBeRefusal = isParallel && scenario.clients.length > 1 && (outcome?.isError || outcome?.value === false)
  return mayBeRefusal ? ['If the object refuses this call on purpose while another one runs, mark the result with results.conflict.'] : []
}

/** Returns the steps from the start of the clients to the suffix, followed by an empty line. */
function formatSteps({ execution: { log } }: LocatedFinding): string[] {
  const lines = formatSchedule(splitLog(log).log)
  const omitted = lines.length - 2 * stepsPerEnd
  if (omitted > 1) lines.splice(stepsPerEnd, omitted, `      and ${plural(omitted, 'other step')}; the option html saves all of them`)
  return [...lines, '']
}

/** Splits a log at the start of the clients, from which reports number the steps. */
function splitLog(log: Execution['log']): Record<'prefix' | 'log', Execution['log']> {
  const from = Math.max(
    0,
    log.findIndex(({ call }) => call !== 'before'),
  )
  return { prefix: log.slice(0, from), log: log.slice(from) }
}
