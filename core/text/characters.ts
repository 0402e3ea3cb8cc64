/** Display width and escaping of characters. The HTML pages also use this file, so it must not import anything from Node. */

import measureText from 'fast-string-truncated-width'
import { firstWhere } from '../bisect.ts'
import { redact } from '../redact.ts'

/** Unicode FIRST STRONG ISOLATE. Text between it and `endIsolate` cannot affect the direction of its surroundings. */
export const isolate = '\u2068'
export const endIsolate = '\u2069'

/** Escapes control, bidirectional and invisible characters, so that a file's contents cannot control the user's terminal. */
export function escapeInvisible(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (character) => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`)
}

/** A control character takes at least one column, because it is escaped before it is printed. */
const widths = { controlWidth: 1, tabWidth: 1 }

/** Matches the characters that take no column, but that the library counts: isolates, and a joiner with nothing after it. */
const widthless = /[\u2068\u2069]|\u200d$/g

/** The most UTF-16 code units that one column shows. The longest emoji have 15, in two columns. */
const unitsPerColumnMax = 8

/** Returns the width of a string in terminal columns. */
export function textWidth(text: string): number {
  return measureText(text.replace(widthless, ''), {}, widths).width
}

/** Returns the longest prefix that fits in `max` columns. */
export function takeColumns(text: string, max: number): string {
  const characters = Array.from(text.slice(0, unitsPerColumnMax * Math.max(0, max)))
  const joinFirst = (count: number): string => characters.slice(0, count).join('')
  return joinFirst(firstWhere(0, characters.length, (index) => textWidth(joinFirst(index + 1)) > max))
}

/** Truncates a string to `max` columns, ending with an ellipsis if it was too wide. Such a string is redacted first. */
export function clip(text: string, max: number): string {
  if (textWidth(text) <= max) return text
  const redacted = redact(text)
  return redacted !== text && textWidth(redacted) <= max ? redacted : `${takeColumns(redacted, max - 1)}…`
}
