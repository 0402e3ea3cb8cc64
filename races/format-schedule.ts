/** Formats the steps of a run as text. */
import { sortBy, uniqBy } from '../core/collections.ts'
import { plural } from '../core/text/quantities.ts'
import { clip, visible } from '../core/text/text.ts'
import type { RaceLogEntry } from './scheduler/types.ts'

const maxWidths = { whole: { text: 300, result: 300 }, brief: { text: 160, result: 80 } }
/** The size of a schedule that fits on a screen beside the outcomes. */
const maxBrief = { lines: 20, characters: 2500, selectedLines: 14 }

/** Returns one numbered line per step, with its call, result and source location. */
export function formatSchedule(log: readonly RaceLogEntry[]): string[] {
  const steps = listSteps(log)
  return steps.map((entry) => formatStep(entry, steps, maxWidths.whole))
}

/** Returns whether a schedule is too long for a report to show it whole. */
export function isShortened(log: readonly RaceLogEntry[]): boolean {
  const whole = formatSchedule(log)
  return whole.length > maxBrief.lines || whole.join().length > maxBrief.characters
}

/**
 * Like `formatSchedule`, but reduces a long schedule to the cause and its context.
 * @param cause the steps that must be shown
 * @param differing the lowercase names of the tables, keys and files that differ from the serial orders
 */
export function formatBriefSchedule(log: readonly RaceLogEntry[], cause: readonly RaceLogEntry[], differing: readonly string[]): string[] {
  if (!isShortened(log)) return formatSchedule(log)
  const steps = listSteps(log)
  const shown = selectSteps(steps, cause, differing)
  const lines = steps.flatMap((entry) =>
    shown.has(entry) ? [formatStep({ ...entry, text: shortenText(entry) }, steps, maxWidths.brief, steps.indexOf(entry))] : [],
  )
  const omitted = steps.length - shown.size
  return omitted === 0 ? lines : [...lines, `      and ${plural(omitted, 'other step')}; the option html saves all of them`]
}

/** Selects the steps of the cause, and a few that give it context. */
export function selectSteps(
  steps: readonly RaceLogEntry[],
  cause: readonly RaceLogEntry[],
  differing: readonly string[],
): Set<RaceLogEntry> {
  const selectUsers = (names: readonly string[]): RaceLogEntry[] =>
    steps.filter((entry) => listSubjects(entry).some((name) => names.includes(name)))
  const switches = steps.filter(({ call }, i) => steps[i - 1]?.call !== call || steps[i + 1]?.call !== call)
  const context = [steps.filter(isDisruption), selectUsers(cause.flatMap(listSubjects)), selectUsers(differing), switches].flatMap(
    (group) =>
      // The calls take turns, so that the steps of one cannot displace those of another.
      sortBy(group, (entry) => group.filter(({ call }) => call === entry.call).indexOf(entry)),
  )
  const distinct = uniqBy([...cause, ...context], ({ call, text, result }) => JSON.stringify([call, text, result]))
  return new Set([...cause, ...distinct.slice(0, maxBrief.selectedLines)])
}

/** Lists the entries that reports number. A start is worth a line only if something else happens before the call's first operation. */
export function listSteps(log: readonly RaceLogEntry[]): RaceLogEntry[] {
  return log.filter(({ event, call }, i) => event?.kind !== 'start' || event.isWithinTick || log[i + 1]?.call !== call)
}

function formatStep(
  entry: RaceLogEntry,
  steps: readonly RaceLogEntry[],
  widths: Readonly<Record<'text' | 'result', number>>,
  index: number = steps.indexOf(entry),
): string {
  const { call, text, result, error, location } = entry
  const parts = [
    clip(text, widths.text),
    ...listRemarks(steps, index),
    ...(result === undefined
      ? []
      : [`→ ${error !== undefined ? clipAtWord(result, maxWidths.whole.result) : clip(result, widths.result)}`]),
    ...(location === undefined ? [] : [` at ${location}`]),
  ]
  const width = Math.max(...steps.map((step) => step.call.length))
  return visible(`${String(index + 1).padStart(4)}  ${call.padEnd(width)}  ${parts.join(' ')}`)
}

/** Like `clip`, but drops the word that it would cut, unless that is long. */
export function clipAtWord(text: string, max: number): string {
  const clipped = clip(text, max)
  return clipped === text ? text : clipped.replace(/ \S{0,40}…$/, ' …')
}

/** Returns the phrases that follow the text of a step: the step that it answers or continues, and whether it waits. */
export function listRemarks(steps: readonly RaceLogEntry[], index: number): string[] {
  const { isBlocked, replyTo, partOf } = steps[index] as RaceLogEntry
  return [
    ...(replyTo === undefined ? [] : [`to step ${steps.indexOf(replyTo) + 1}`]),
    ...(partOf === undefined || partOf === steps[index - 1] ? [] : [`(step ${steps.indexOf(partOf) + 1})`]),
    ...(isBlocked ? ['(waits for a lock)'] : []),
  ]
}

/** Returns whether a step is a fault, an error or a wait for a lock. */
function isDisruption({ event, error, isBlocked = false }: RaceLogEntry): boolean {
  return isBlocked || error !== undefined || event?.kind === 'crash' || event?.kind === 'lostReply' || event?.kind === 'earlyExpiry'
}

function listSubjects({ request }: RaceLogEntry): string[] {
  if (request?.nameWords !== undefined) return [request.nameWords.join('')]
  return [...(request?.reads ?? []), ...(request?.writes ?? [])].map((name) => name.toLowerCase())
}

/**
 * Abbreviates a SQL statement for a report. The columns and joins that an ORM lists would push the table and the condition off the line.
 */
export function shortenText({ text, request }: RaceLogEntry): string {
  if (request?.kind !== 'table' && request?.kind !== 'function') return text
  return text
    .replace(/\b(select(?: distinct)?) (?:(?!\bfrom\b).){60,}(?= from\b)/gi, '$1 …')
    .replace(/ (?:left|inner) join (?:(?!\bwhere\b).){60,}(?= where\b)/gi, ' …')
    .replace(/ returning .{60,}$/i, ' returning …')
}
