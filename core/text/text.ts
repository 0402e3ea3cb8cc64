/** Styled terminal text: spans, word wrapping and rendering. */

import { styleText } from 'node:util'
import { launcher } from '../launcher.ts'
import { redact } from '../redact.ts'
import { endIsolate, escapeInvisible, isolate, takeColumns, textWidth } from './characters.ts'
import { quotedOptionPattern } from './shell-quote.ts'

export { clip, escapeInvisible as visible, textWidth } from './characters.ts'

// Listed here instead of imported, so that users of the package do not need Node's type definitions.
type StyleName = 'bold' | 'dim' | 'inverse' | 'underline' | 'red' | 'green' | 'yellow' | 'blue' | 'magenta' | 'cyan' | 'gray'
export type Style = StyleName | StyleName[]

export interface Span {
  readonly text: string
  readonly style?: Style
}
/** A line of styled spans, or a paragraph to pass to `wrap`. */
export type StyledText = readonly Span[]

export function span(text: string, style?: Style): Span {
  return style === undefined ? { text } : { text, style }
}

/**
 * Renders a line, with ANSI styles if `colour` is set. Escapes control characters and isolates right-to-left text, so that user data cannot
 * control the terminal or reorder its surroundings.
 */
export function paint(line: StyledText, colour: boolean): string {
  return line
    .map(({ text, style }) => {
      const escaped = text.replace(/[^\n]+/g, escapeInvisible).replace(rightToLeft, isolateDirection)
      return colour && style !== undefined && text !== '' ? styleText(style, escaped, { validateStream: false }) : escaped
    })
    .join('')
}

/** Matches runs of words in right-to-left scripts, such as Arabic and Hebrew. */
const rightToLeft =
  /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]+(?: +[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]+)*/gu

/** Wraps a string in a Unicode directional isolate if it contains right-to-left text or bidirectional controls. */
export function isolateDirection(text: string): string {
  if (!/[\u200e\u200f\u061c\u202a-\u202e\u2066-\u2069]/.test(text) && text.search(rightToLeft) < 0) return text
  // Balance the text's own unmatched isolates, so that they cannot pair with ours.
  let [open, unmatchedEnds] = [0, 0]
  for (const character of text) {
    if (/[\u2066-\u2068]/.test(character)) open++
    else if (character === endIsolate && open > 0) open--
    else if (character === endIsolate) unmatchedEnds++
  }
  return `${isolate.repeat(unmatchedEnds + 1)}${text}${endIsolate.repeat(open + 1)}`
}

/** Returns the width of a line in terminal columns. */
export function styledWidth(line: StyledText): number {
  return line.reduce((columns, { text }) => columns + textWidth(text), 0)
}

export interface WrapOptions {
  readonly width: number
  /** Spaces before every line except the first. */
  readonly indent?: number
  /** The maximum number of lines. The rest is replaced with an ellipsis. */
  readonly linesMax?: number
}

/** Matches a word and the space after it. The group captures a quoted option, which counts as one word. */
const wordPattern = new RegExp(`(?!$)(${quotedOptionPattern.source})?[^ ]* ?`, 'g')

/** Returns `wordPattern`, whose group also captures the commands in `text`: those in double quotes, and one that ends the text. */
function chooseWordPattern(text: string): RegExp {
  if (!text.includes(launcher())) return wordPattern
  const start = `${launcher().replace(/\W/g, '\\$&')} [a-z]`
  return new RegExp(`(?!$)(${quotedOptionPattern.source}|"${start}[^"]*"|(?<=: | run )${start}.*$)?[^ ]* ?`, 'g')
}

/** Wraps text at spaces, and splits words that are wider than a line. Commands and quoted options stay whole, so that they can be pasted. */
export function wrap(text: StyledText, { width, indent = 0, linesMax = Number.POSITIVE_INFINITY }: WrapOptions): StyledText[] {
  const lines: Span[][] = [[]]
  let columns = 0
  const put = (piece: string, style: Style | undefined): void => {
    const line = lines.at(-1) as Span[]
    const last = line.at(-1)
    if (last !== undefined && last.style === style) line[line.length - 1] = span(last.text + piece, style)
    else line.push(span(piece, style))
    columns += textWidth(piece)
  }
  const next = (): void => {
    lines.push([span(' '.repeat(indent))])
    columns = indent
  }
  for (const { text: given, style } of text) {
    // A secret that is split between lines could no longer be recognized.
    const whole = columns + given.length > width ? redact(given) : given
    for (const [token, option] of whole.matchAll(chooseWordPattern(whole))) {
      const bare = textWidth(token.trimEnd())
      if (columns + bare > width && columns > indent && (bare <= width - indent || option !== undefined)) next()
      let rest = token
      while (option === undefined && rest.trimEnd() !== '' && columns + textWidth(rest.trimEnd()) > width) {
        // Take at least one character per line, to guarantee progress.
        const head = takeColumns(rest, width - columns) || (columns > indent ? '' : (Array.from(rest)[0] ?? ''))
        if (head !== '') put(head, style)
        rest = rest.slice(head.length)
        next()
      }
      put(rest, style)
    }
  }
  return limitLines(lines, width, linesMax)
}

/** Joins items with `separator`, putting as many on each line as fit. */
export function packLines(texts: readonly StyledText[], width: number, separator: string): StyledText[] {
  const lines: StyledText[] = []
  for (const text of texts) {
    const last = lines.at(-1)
    if (last !== undefined && styledWidth(last) + separator.length + styledWidth(text) <= width)
      lines[lines.length - 1] = [...last, span(separator), ...text]
    else lines.push(text)
  }
  return lines
}

function limitLines(lines: readonly Span[][], width: number, linesMax: number): StyledText[] {
  const kept = lines.slice(0, linesMax).map(trimEnd)
  const last = kept.at(-1)
  if (kept.length === lines.length || last === undefined) return kept
  const room = width - 2
  let columns = 0
  const shortened = last.flatMap(({ text, style }) => {
    const piece = columns >= room ? '' : takeColumns(text, room - columns)
    columns += textWidth(piece)
    return piece === '' ? [] : [span(piece, style)]
  })
  return [...kept.slice(0, -1), [...shortened, span(' …')]]
}

/** Renders lines for output, each trimmed and terminated by a newline, without secrets. */
export function renderLines(lines: readonly StyledText[], colour: boolean): string {
  return redact(lines.map((line) => `${paint(trimEnd(line), colour)}\n`).join(''))
}

/** Removes trailing whitespace from a line. */
export function trimEnd(line: StyledText): StyledText {
  const last = line.at(-1)
  if (last === undefined) return line
  const text = last.text.trimEnd()
  if (text === last.text && text !== '') return line
  return text === '' ? trimEnd(line.slice(0, -1)) : [...line.slice(0, -1), span(text, last.style)]
}
