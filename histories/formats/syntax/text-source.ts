/**
 * Decodes a stream of bytes into a sliding window of unread text, and tracks lines and columns. Memory use is bounded by the largest
 * element that a parser needs at once, not by the size of the file.
 */

import { getHeapStatistics } from 'node:v8'
import type { BudgetLimits } from '../../../core/budget.ts'
import { clock } from '../../../core/clock.ts'
import { HistoryError } from '../../../core/history-error.ts'
import { redact } from '../../../core/redact.ts'
import { normalizeText, TextFileDecoder } from '../../../io/text-file.ts'
import type { HistoryErrorCode } from '../../../properties/index.ts'
import { elementsMax, ReadLimitReached, valueLengthMax } from './read-limits.ts'

/** The most bytes that are decoded at once, so that a huge chunk never becomes one string. */
const maxPieceBytes = 1 << 20

/**
 * The number of bytes that are read before any limit applies. Reading this much takes negligible time and memory, so the limits apply only
 * beyond it, and small files always reach the checker.
 */
const freeBytes = 4 << 20

/** Estimates of the memory that a value needs: for copies of its text, and for each parsed element. */
const bytesPerCharacter = 8
const bytesPerElement = 32
/** Estimates of the memory for a row of a table, apart from its cells: for its times and order, and for its events if they are held. */
const bytesPerRow = 120
const bytesPerHeldRow = 1200

const heapBytesMax = getHeapStatistics().heap_size_limit

/** Thrown by a parser that reaches the end of the window before the end of the file; see `TextSource.retry`. */
export const needMore: unique symbol = Symbol('needMore')

/** The lines that were skipped because they hold no event, excluding empty lines and comments. */
export interface SkippedLines {
  readonly lines: number
  /** The first skipped line, truncated. `file` is set only if the history spans several files. */
  readonly first: { readonly file?: string; readonly line: number; readonly text: string }
}

/** The most characters of a skipped line that are kept for messages. */
const lineMax = 120

export class TextSource {
  readonly file: string
  /** The window. The text before `at` has been consumed. */
  text = ''
  /** Offset in the window of the next character. */
  at = 0
  /** Whether the window extends to the end of the file. */
  ended = false
  /** The 1-based column of the offset most recently passed to `locate`. */
  column = 1
  /** The 1-based number of the line that `nextLine` returned last. */
  lineNumber = 0
  /** The lines skipped so far; null if there are none. */
  aside: SkippedLines | null = null
  /** Whether the next `fill` starts the time limit again. A consumer that enforces that limit itself sets this after each event. */
  restartsClock = false
  /** Whether the consumer discards each event. */
  isStreamed = false
  readonly #seconds: number
  /** The most memory for one value, in bytes. */
  readonly #valueBytesMax: number
  #started = clock.now()
  #bytesRead = 0
  readonly #pieces: Iterator<Uint8Array>
  readonly #decoder = new TextFileDecoder()
  #line = 1
  /** The offset at which line `#line` starts; negative if it starts before the window. */
  #lineStart = 0
  /** The offset of the newline that ends line `#line`, or the length of the window if it ends later. */
  #lineEnd = 0

  constructor(chunks: Iterable<Uint8Array>, file: string, limits: BudgetLimits = {}) {
    this.file = file
    this.#seconds = limits.readSeconds ?? limits.seconds ?? Number.POSITIVE_INFINITY
    this.#valueBytesMax = Math.max((limits.megabytes ?? Number.POSITIVE_INFINITY) * 2 ** 20, bytesPerCharacter * freeBytes)
    this.#pieces = splitChunks(chunks)
  }

  /** Creates a source for a fragment of one line, which reports errors at the fragment's original location. */
  static part(text: string, file: string, line: number, column: number): TextSource {
    const source = new TextSource([], file)
    source.text = text
    source.ended = true
    source.#line = line
    source.#lineStart = 1 - column
    source.#lineEnd = text.length
    return source
  }

  /**
   * Drops the consumed text and doubles the rest, unless the file or the longest allowed value ends first. Doubling keeps repeated parsing
   * attempts linear. The unconsumed text must belong to one line or value, to which `requireRoom` applies.
   */
  fill(): void {
    if (this.restartsClock) this.#started = clock.now()
    this.restartsClock = false
    this.requireRoom(this.text.length - this.at, 0)
    this.locate(this.at)
    this.#lineStart -= this.at
    const rest = this.text.slice(this.at)
    this.at = 0
    const added: string[] = []
    const wanted = Math.min(rest.length, Math.min(valueLengthMax, this.#valueBytesMax / bytesPerCharacter) - rest.length)
    for (let length = 0; length <= wanted && !this.ended; ) {
      const piece = this.#decodeNext()
      if (typeof piece !== 'string') this.#refuseBytes(rest + added.join(''), piece)
      added.push(piece)
      length += piece.length
    }
    this.#setWindow(rest + added.join(''))
  }

  /**
   * Checks the limits for the line or value that starts at `at`. A parser calls it before it builds a large value, or while it does.
   * @param length the number of characters so far
   * @param elements the number of elements so far
   * @param line the line on which the value starts, if that is before `at`
   * @throws HistoryError if the value is larger than any history may have
   * @throws ReadLimitReached if the time is up, or the value would exceed the memory limit
   */
  requireRoom(length: number, elements: number, line?: number): void {
    if (length > valueLengthMax || elements > elementsMax) {
      const size = length > valueLengthMax ? `${valueLengthMax / 2 ** 20} MiB` : `${elementsMax.toLocaleString('en-US')} elements`
      const message = `the line or value that starts here has more than ${size}; close any open quote or bracket, or record less in it`
      if (line === undefined) this.fail(this.at, message)
      throw this.refuse(line, 1, message)
    }
    if (bytesPerCharacter * length + bytesPerElement * elements > this.#valueBytesMax) this.#stop('memory', line)
    this.requireTime(line)
  }

  /**
   * Checks the time limit, unless only a little of the file has been read.
   * @param line the line to report, if it is not that of `at`
   * @throws ReadLimitReached if the time is up
   */
  requireTime(line?: number): void {
    if (this.#bytesRead > freeBytes && clock.now() - this.#started > 1000 * this.#seconds) this.#stop('time', line)
  }

  /**
   * Checks the memory limit for a reader that holds all rows of the file.
   * @param cellBytes the memory for the cells of the rows so far, apart from their text
   * @throws ReadLimitReached if the rows would exceed that limit, or the heap of Node.js
   */
  requireRoomForRows(rows: number, cellBytes: number, line: number): void {
    const bytes = (this.isStreamed ? bytesPerRow : bytesPerHeldRow) * rows + cellBytes + this.#bytesRead
    if (this.#bytesRead <= freeBytes || bytes <= Math.min(this.#valueBytesMax, heapBytesMax)) return
    const limit = bytes > this.#valueBytesMax ? '--memory' : '--max-old-space-size in NODE_OPTIONS'
    throw new ReadLimitReached('memory', `${this.file}:${line}:1`, `raise ${limit}${this.isStreamed ? '' : ', add --stream'}`)
  }

  /** Returns the 1-based line of an offset, and sets `column`. Offsets must not go back to an earlier line. */
  locate(offset: number): number {
    while (this.#lineEnd < offset) {
      this.#line++
      this.#lineStart = this.#lineEnd + 1
      this.#lineEnd = this.#newlineFrom(this.#lineStart)
    }
    this.column = offset - this.#lineStart + 1
    return this.#line
  }

  /** Consumes the next line and returns it without its newline. Returns null at the end of the file. */
  nextLine(): string | null {
    let end = this.text.indexOf('\n', this.at)
    while (end < 0 && !this.ended) {
      this.fill()
      end = this.text.indexOf('\n', this.at)
    }
    const start = this.at
    if (end < 0 && start === this.text.length) return null
    this.lineNumber++
    const length = (end < 0 ? this.text.length : end) - start
    if (length > maxPieceBytes) this.requireRoom(length, countWords(this.text, start, start + length))
    if (end < 0) {
      this.at = this.text.length
      return this.text.slice(start)
    }
    this.at = end + 1
    return this.text.slice(start, end)
  }

  /** Whether the most recent line ended the file without a newline, and so may be truncated. */
  get isTruncated(): boolean {
    return this.ended && this.at === this.text.length && !this.text.endsWith('\n')
  }

  /**
   * Counts a line as skipped, unless it is empty or a comment.
   * @param number its line number; by default that of the most recent line
   */
  setAside(line: string, number: number = this.lineNumber): void {
    if (/^\s*(?:[#;]|$)/.test(line)) return
    this.aside = {
      lines: (this.aside?.lines ?? 0) + 1,
      first: this.aside?.first ?? { line: number, text: line.trim().slice(0, lineMax) },
    }
  }

  /** Runs a parser that starts at `at`, growing the window and retrying whenever it throws `needMore`. */
  retry<T>(parse: () => T): T {
    for (;;) {
      try {
        return parse()
      } catch (error) {
        if (error !== needMore) throw error
        this.fill()
      }
    }
  }

  /** Stops reading, and lets the producer of the chunks release its file. */
  close(): void {
    this.ended = true
    this.#pieces.return?.()
  }

  /**
   * Reports invalid input with its line and column.
   * @throws HistoryError at an offset of the window
   */
  fail(offset: number, message: string): never {
    const line = this.locate(offset)
    throw this.refuse(line, this.column, message)
  }

  /**
   * Creates a one-line error prefixed with `file:line:column`. The message should state what was found, what was expected, and the remedy.
   */
  refuse(line: number, column: number, message: string, code: HistoryErrorCode = 'history-syntax'): HistoryError {
    return new HistoryError(code, `${this.file}:${line}:${column}: ${message}`)
  }

  #stop(limit: 'time' | 'memory', line?: number): never {
    const location = line === undefined ? `${this.locate(this.at)}:${this.column}` : `${line}:1`
    throw new ReadLimitReached(limit, `${this.file}:${location}`)
  }

  #newlineFrom(offset: number): number {
    const newline = this.text.indexOf('\n', offset)
    return newline < 0 ? this.text.length : newline
  }

  #setWindow(text: string): void {
    this.text = text
    this.#lineEnd = this.#newlineFrom(Math.max(this.#lineStart, 0))
  }

  /** Throws the error for invalid bytes. Replacing them instead could make different values equal. */
  #refuseBytes(before: string, piece: Uint8Array): never {
    this.#setWindow(before + normalizeText(new TextDecoder().decode(piece).split('\ufffd', 1).join()))
    this.fail(this.text.length, 'found bytes that are not valid text at or after this position; convert the file to UTF-8')
  }

  /** Decodes the next piece. Returns its bytes if some are invalid. */
  #decodeNext(): string | Uint8Array {
    const { done, value } = this.#pieces.next()
    if (done) this.ended = true
    else this.#bytesRead += value.length
    try {
      return this.#decoder.decode(done ? undefined : value)
    } catch {
      return done ? new Uint8Array() : value
    }
  }
}

/** Prepares text for an error message: on one line, and at most 40 characters long. */
export function quoted(text: string): string {
  const line = (text.length > 40 ? redact(text) : text).replace(/[\p{Cc}\s]+/gu, ' ')
  return line.length <= 40 ? line : `${line.slice(0, 39)}…`
}

/** Estimates the number of elements in a line by counting its runs of spaces, commas and semicolons. */
function countWords(text: string, from: number, to: number): number {
  let words = 0
  let wasSeparator = true
  for (let at = from; at < to; at++) {
    const code = text.charCodeAt(at)
    const isSeparator = code <= 32 || code === 44 || code === 59
    if (wasSeparator && !isSeparator) words++
    wasSeparator = isSeparator
  }
  return words
}

function* splitChunks(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const chunk of chunks) for (let at = 0; at < chunk.length; at += maxPieceBytes) yield chunk.subarray(at, at + maxPieceBytes)
}
