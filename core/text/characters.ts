/** Display width and escaping of characters. The HTML pages also use this file, so it must not import anything from Node. */

/** Unicode FIRST STRONG ISOLATE. Text between it and `endIsolate` cannot affect the direction of its surroundings. */
export const isolate = '\u2068'
export const endIsolate = '\u2069'

/** Escapes control, bidirectional and invisible characters, so that a file's contents cannot control the user's terminal. */
export function escapeInvisible(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (character) => `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`)
}

/** Returns the width of a string in terminal columns. */
export function textWidth(text: string): number {
  let columns = 0
  for (const character of text) columns += columnsOf(character)
  return columns
}

/** Truncates a string to `max` columns, ending with an ellipsis if it was too wide. */
export function clip(text: string, max: number): string {
  if (textWidth(text) <= max) return text
  let prefix = ''
  let columns = 0
  for (const character of text) {
    columns += columnsOf(character)
    if (columns > max - 1) break
    prefix += character
  }
  return `${prefix}…`
}

// East Asian wide characters and emoji, which take two columns.
const wide =
  /[\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff00-\uff60\uffe0-\uffe6]|\p{Emoji_Presentation}|[\u{20000}-\u{3fffd}]/u
const combining = /\p{M}/u

export function columnsOf(character: string): number {
  const code = character.codePointAt(0) ?? 0
  if (code < 0x300) return 1
  if (character === isolate || character === endIsolate) return 0
  return wide.test(character) ? 2 : combining.test(character) ? 0 : 1
}
