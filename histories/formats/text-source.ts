/**
 * Decodes a stream of bytes into a sliding window of unread text, and tracks lines and columns. Memory use is bounded by the largest
 * element that a parser needs at once, not by the size of the file.
 */
import { HistoryError } from '../../core/history-error.ts'
import { type DecodedChunk, TextFileDecoder } from '../../io/text-file.ts'
import type { HistoryErrorCode } from '../../properties/index.ts'

/** The most bytes that are decoded at once, so that a huge chunk never becomes one string. */
const maxPieceBytes = 1 << 20

/** Thrown by a parser that reaches the end of the window before the end of the file; see `TextSource.retry`. */
export const needMore: unique symbol = Symbol('needMore')

/** The lines that were skipped because they hold no event, excluding empty lines and comments. */
export interface SetAside {
  readonly lines: number
  /** The first such line, truncated. `file` is set only if the history spans several files. */
  readonly first: { readonly file?: string; readonly line: number; readonly text: string }
}

/** The text of a skipped line is truncated to this many characters. */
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
  aside: SetAside | null = null
  readonly #pieces: Iterator<Uint8Array>
  readonly #decoder = new TextFileDecoder()
  #line = 1
  /** The offset at which line `#line` starts; negative if it starts before the window. */
  #lineStart = 0
  /** The offset of the newline that ends line `#line`, or the length of the window if it ends later. */
  #lineEnd = 0

  constructor(chunks: Iterable<Uint8Array>, file: string) {
    this.file = file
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

  /** Drops the consumed text and at least doubles the rest, unless the file ends. Doubling keeps repeated parsing attempts linear. */
  fill(): void {
    this.locate(this.at)
    this.#lineStart -= this.at
    const rest = this.text.slice(this.at)
    this.at = 0
    const added: string[] = []
    for (let length = 0; length <= rest.length && !this.ended; ) {
      const { text: piece, isWhole } = this.#decodeNext()
      added.push(piece)
      length += piece.length
      if (!isWhole) this.#refuseBytes(rest + added.join(''))
    }
    this.#setWindow(rest + added.join(''))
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

  /** @throws HistoryError at an offset of the window */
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

  #newlineFrom(offset: number): number {
    const newline = this.text.indexOf('\n', offset)
    return newline < 0 ? this.text.length : newline
  }

  #setWindow(text: string): void {
    this.text = text
    this.#lineEnd = this.#newlineFrom(Math.max(this.#lineStart, 0))
  }

  /** Invalid bytes are an error, because replacement characters could make different values equal. */
  #refuseBytes(before: string): never {
    this.#setWindow(before)
    const encoding = this.#decoder.encoding.slice(0, 6).toUpperCase()
    this.fail(before.length, `found bytes that are not valid ${encoding}; convert the file to ${encoding}`)
  }

  /** Decodes the next piece, up to the first invalid bytes. */
  #decodeNext(): DecodedChunk {
    const { done, value } = this.#pieces.next()
    if (done) this.ended = true
    return this.#decoder.decode(done ? undefined : value)
  }
}

/** Prepares text for an error message: on one line, and at most 40 characters long. */
export function quoted(text: string): string {
  const line = text.replace(/[\p{Cc}\s]+/gu, ' ')
  return line.length <= 40 ? line : `${line.slice(0, 39)}…`
}

function* splitChunks(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const chunk of chunks) for (let at = 0; at < chunk.length; at += maxPieceBytes) yield chunk.subarray(at, at + maxPieceBytes)
}
