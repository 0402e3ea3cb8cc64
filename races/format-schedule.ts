/** Formats the steps of a run as text. */
import { clip, visible } from '../core/text/text.ts'
import type { RaceLogEntry } from './scheduler/types.ts'

const maxTextWidth = 300

/** Returns one numbered line per step, with its call, result and source location. */
export function formatSchedule(log: readonly RaceLogEntry[]): string[] {
  // A start is worth a line only if something else happens before the call's first operation.
  const shown = log.filter(({ text, call }, i) => text !== 'starts' || log[i + 1]?.call !== call)
  const width = Math.max(...shown.map(({ call }) => call.length))
  return shown.map(({ call, text, result, isBlocked, location, replyTo }, i) => {
    const parts = [
      clip(text, maxTextWidth),
      ...(replyTo === undefined ? [] : [`to step ${shown.indexOf(replyTo) + 1}`]),
      ...(isBlocked ? ['(waits for a lock)'] : []),
      ...(result === undefined ? [] : [`→ ${clip(result, maxTextWidth)}`]),
      ...(location === undefined ? [] : [` at ${location}`]),
    ]
    return visible(`${String(i + 1).padStart(4)}  ${call.padEnd(width)}  ${parts.join(' ')}`)
  })
}
