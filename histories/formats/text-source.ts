/**
 * The text of a file as it comes in: a window that holds what is not read yet, so that files of any size need the memory
 * of their largest element only. Knows the line and the column of everything in the window.
 */
import { HistoryError } from '../../core/history-error.ts'
import { type DecodedPiece, TextFileDecoder } from '../../io/text-file.ts'
import type { HistoryErrorCode } from '../../properties/index.ts'

/** Bytes decoded at once, so that a chunk of any size never becomes one string. */
const decodedAtOnce = 1 << 20

/** Thrown by a parser that reaches the end of the window before the end of the file; see `TextSource.retry`. */
export const needMore: unique symbol = Symbol('needMore')

/** Lines that hold no event, without those that are empty or comments. */
export interface SetAside {
  readonly lines: number
  /** Its text is shortened; its file is named where a history is in several. */
  readonly first: { readonly file?: string; readonly line: number; readonly text: string }
}

/** Characters that are kept of a line that is set aside. */
const lineMax = 120

export class TextSource {
  readonly file: string
  /** The window; what lies before `at` has been read. */
  text = ''
  /** Offset in the window of the next character. */
  at = 0
  /** Nothing follows the window. */
  ended = false
  /** The column, from 1, of what `locate` was asked for last. */
  column = 1
  /** The number, from 1, of the line that `nextLine` returned last. */
  lineNumber = 0
  /** `null`: so far every line has been read. */
  aside: SetAside | null = null
  readonly #pieces: Iterator<Uint8Array>
  readonly #decoder = new TextFileDecoder()
  #line = 1
  /** Offset in the window at which that line starts; negative where the window starts inside it. */
  #lineStart = 0
  /** Offset of the newline that ends that line; the length of the window where it does not end in it. */
  #lineEnd = 0

  constructor(chunks: Iterable<Uint8Array>, file: string) {
    this.file = file
    this.#pieces = pieces(chunks)
  }

  /** A part of a file, up to the end of a line, that starts at this place in it. */
  static part(text: string, file: string, line: number, column: number): TextSource {
    const source = new TextSource([], file)
    source.text = text
    source.ended = true
    source.#line = line
    source.#lineStart = 1 - column
    source.#lineEnd = text.length
    return source
  }

  /** Drops what has been read and adds at least as much as remains, which keeps repeated attempts linear; or ends. */
  fill(): void {
    this.locate(this.at)
    this.#lineStart -= this.at
    const rest = this.text.slice(this.at)
    this.at = 0
    const added: string[] = []
    for (let length = 0; length <= rest.length && !this.ended; ) {
      const { text: piece, isWhole } = this.#next()
      added.push(piece)
      length += piece.length
      if (!isWhole) this.#refuseBytes(rest + added.join(''))
    }
    this.#show(rest + added.join(''))
  }

  /** The line, from 1, of an offset at or after `at`; its column is in `column`. */
  locate(offset: number): number {
    while (this.#lineEnd < offset) {
      this.#line++
      this.#lineStart = this.#lineEnd + 1
      this.#lineEnd = this.#newlineFrom(this.#lineStart)
    }
    this.column = offset - this.#lineStart + 1
    return this.#line
  }

  /** The next line without its end, or `null` after the last; `at` is then behind it. */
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

  /** The line that was read last ends with the file, without a newline. */
  get isCutOff(): boolean {
    return this.ended && this.at === this.text.length && !this.text.endsWith('\n')
  }

  /**
   * Counts a line as one that holds no event.
   * @param number its place; by default that of the line that was read last
   */
  setAside(line: string, number: number = this.lineNumber): void {
    if (/^\s*(?:[#;]|$)/.test(line)) return
    this.aside = {
      lines: (this.aside?.lines ?? 0) + 1,
      first: this.aside?.first ?? { line: number, text: line.trim().slice(0, lineMax) },
    }
  }

  /** What a parser that starts at `at` makes of the window, which grows until it needs no more. */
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

  /** Asks for no more chunks, so that whoever gives them can close what they come from. */
  close(): void {
    this.ended = true
    this.#pieces.return?.()
  }

  /** @throws HistoryError at an offset of the window */
  fail(offset: number, message: string): never {
    const line = this.locate(offset)
    throw this.refuse(line, this.column, message)
  }

  /** The one line that every error of a file is: the place, what was found, what was expected, what to do. */
  refuse(line: number, column: number, message: string, code: HistoryErrorCode = 'history-syntax'): HistoryError {
    return new HistoryError(code, `${this.file}:${line}:${column}: ${message}`)
  }

  #newlineFrom(offset: number): number {
    const newline = this.text.indexOf('\n', offset)
    return newline < 0 ? this.text.length : newline
  }

  #show(text: string): void {
    this.text = text
    this.#lineEnd = this.#newlineFrom(Math.max(this.#lineStart, 0))
  }

  /** Such bytes would make different values equal. */
  #refuseBytes(before: string): never {
    this.#show(before)
    const encoding = this.#decoder.encoding.slice(0, 6).toUpperCase()
    this.fail(before.length, `found bytes that are not ${encoding}, expected text in ${encoding}; convert the file`)
  }

  /** The next piece, up to the first bytes that are not text. */
  #next(): DecodedPiece {
    const { done, value } = this.#pieces.next()
    if (done) this.ended = true
    return this.#decoder.decode(done ? undefined : value)
  }
}

/** A piece of text as errors quote it: one line, shortened. */
export function quoted(text: string): string {
  const line = text.replace(/[\p{Cc}\s]+/gu, ' ')
  return line.length <= 40 ? line : `${line.slice(0, 39)}…`
}

function* pieces(chunks: Iterable<Uint8Array>): Generator<Uint8Array> {
  for (const chunk of chunks) for (let at = 0; at < chunk.length; at += decodedAtOnce) yield chunk.subarray(at, at + decodedAtOnce)
}
