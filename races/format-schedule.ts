/** Formats the steps of a run as text. */
import { sortBy } from '../core/collections.ts'
import { plural } from '../core/text/quantities.ts'
import { clip, visible } from '../core/text/text.ts'
import { conflicts } from './scheduler/footprint.ts'
import type { RaceLogEntry } from './scheduler/types.ts'

const maxWidths = { whole: { text: 300, result: 300 }, brief: { text: 160, result: 80 } }
/** The size of a schedule that fits on a screen beside the outcomes. */
const maxBrief = { lines: 20, characters: 2500, selectedLines: 14 }

/** Returns one numbered line per step, with its call, result and source location. */
export function formatSchedule(log: readonly RaceLogEntry[]): string[] {
  const steps = listSteps(log)
  return steps.map((entry) => formatStep(entry, steps, maxWidths.whole))
}

/**
 * Like `formatSchedule`, but reduces a long schedule to the steps that are most likely to explain the race.
 * @param differing the names of the data that differs from the serial orders, such as `table users`
 */
export function formatBriefSchedule(log: readonly RaceLogEntry[], differing: readonly string[]): string[] {
  const whole = formatSchedule(log)
  if (whole.length <= maxBrief.lines && whole.join().length <= maxBrief.characters) return whole
  const steps = listSteps(log)
  const subjects = differing.map((name) => name.replace(/^file .*\/|^\S+ (\w+\.)?/, '').toLowerCase())
  const scores = new Map(steps.map((entry) => [entry, scoreStep(entry, steps, subjects)]))
  const relevant = steps.filter((entry) => (scores.get(entry) as number) > 0)
  const ranked = sortBy(relevant.length > 0 ? relevant : steps, (entry) => -(scores.get(entry) as number))
  // The calls take turns, so that the steps of one cannot displace those with which they conflict.
  const turns = sortBy(ranked, (entry) => ranked.filter(({ call }) => call === entry.call).indexOf(entry))
  const shown = new Set(turns.slice(0, maxBrief.selectedLines))
  const lines = steps.flatMap((entry) =>
    shown.has(entry) ? [formatStep({ ...entry, text: shortenSql(entry.text) }, steps, maxWidths.brief, steps.indexOf(entry))] : [],
  )
  const omitted = steps.length - shown.size
  return omitted === 0 ? lines : [...lines, `      and ${plural(omitted, 'other step')}; the option html saves all of them`]
}

/** A start is worth a line only if something else happens before the call's first operation. */
function listSteps(log: readonly RaceLogEntry[]): RaceLogEntry[] {
  return log.filter(({ text, call }, i) => text !== 'starts' || log[i + 1]?.call !== call)
}

function formatStep(
  entry: RaceLogEntry,
  steps: readonly RaceLogEntry[],
  widths: Readonly<Record<'text' | 'result', number>>,
  index: number = steps.indexOf(entry),
): string {
  const { call, text, result, isBlocked, location, replyTo, partOf } = entry
  const parts = [
    clip(text, widths.text),
    ...(replyTo === undefined ? [] : [`to step ${steps.indexOf(replyTo) + 1}`]),
    ...(partOf === undefined || partOf === steps[index - 1] ? [] : [`(step ${steps.indexOf(partOf) + 1})`]),
    ...(isBlocked ? ['(waits for a lock)'] : []),
    ...(result === undefined ? [] : [`→ ${clip(result, widths.result)}`]),
    ...(location === undefined ? [] : [` at ${location}`]),
  ]
  const width = Math.max(...steps.map((step) => step.call.length))
  return visible(`${String(index + 1).padStart(4)}  ${call.padEnd(width)}  ${parts.join(' ')}`)
}

/** Ranks faults, errors and waits first, then writes and reads of the differing data, and then other conflicts between calls. */
function scoreStep(entry: RaceLogEntry, steps: readonly RaceLogEntry[], subjects: readonly string[]): number {
  const { call, footprint, result = '', isBlocked, replyTo } = entry
  const text = shortenSql(entry.text).toLowerCase()
  const isFault = /^(crashes|loses)\b| expires early\b/.test(text) || steps.some((one) => one.replyTo === entry && /^loses/.test(one.text))
  const isRepeated = steps.find((other) => other.call === call && other.text === entry.text && other.result === entry.result) !== entry
  if (isFault || isBlocked || result.startsWith('error: ')) return isRepeated ? 1 : 10
  if (text === 'starts' || replyTo !== undefined) return 0
  const words = new Set(text.split(/[^\w$]+/))
  const isOnSubject = subjects.some((subject) => (/^\w+$/.test(subject) ? words.has(subject) : text.includes(subject)))
  const isConflict = steps.some((other) => other.call !== call && footprint && other.footprint && conflicts(footprint, other.footprint))
  const isWrite = !/^(select|find|get|read|begin|start)\b/.test(text)
  return isOnSubject || isConflict ? (isOnSubject ? 5 : 1) + Number(isWrite) * 2 + Number(isConflict) - Number(isRepeated) : 0
}

/** The columns and joins that an ORM lists would push the table and the condition off the line. */
function shortenSql(text: string): string {
  return text
    .replace(/\b(select(?: distinct)?) (?:(?!\bfrom\b).){60,}(?= from\b)/gi, '$1 …')
    .replace(/ (?:left|inner) join (?:(?!\bwhere\b).){60,}(?= where\b)/gi, ' …')
    .replace(/ returning .{60,}$/i, ' returning …')
}
