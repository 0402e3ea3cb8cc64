/** Finds the boundaries of EDN values without parsing them. */
import { deepNestingMessage, nestingMax } from './read-limits.ts'
import { needMore, quoted, type TextSource } from './text-source.ts'

export const quote = 34
export const hash = 35
export const apostrophe = 39
const comma = 44
export const colon = 58
const semicolon = 59
export const backslash = 92
const caret = 94
const underscore = 95
export const closers: Readonly<Record<number, number>> = { 40: 41, 91: 93, 123: 125 }

const isSpace = 1
const isDelimiter = 2
/** The class of each ASCII character: whitespace, delimiter, or 0 for a part of a token. */
export const characterClasses: Uint8Array = new Uint8Array(128)
for (const space of ' \t\n\v\f\r,') characterClasses[space.charCodeAt(0)] = isSpace
for (const delimiter of '()[]{}";') characterClasses[delimiter.charCodeAt(0)] = isDelimiter

/**
 * Scans the buffered text of a source, starting at `pos`. Any method may throw `needMore` at the end of the buffer, so callers must wrap
 * their reads in `element`, which refills the buffer and retries.
 */
export abstract class EdnScanner {
  readonly source: TextSource
  pos = 0
  protected text = ''
  /** The number of values that the current attempt of `element` has read or skipped. */
  #elements = 0
  /** The number of enclosing forms that are being discarded. */
  #discarding = 0

  constructor(source: TextSource) {
    this.source = source
  }

  /** Runs `parse` at the source's position, retrying with more text if needed, and advances the source past the parsed text. */
  element<T>(parse: () => T): T {
    const result = this.source.retry(() => {
      this.text = this.source.text
      this.pos = this.source.at
      this.#elements = 0
      this.#discarding = 0
      return parse()
    })
    this.source.at = this.pos
    return result
  }

  /** Returns the code of the next character, or -1 at the end of the file. */
  code(): number {
    if (this.pos < this.text.length) return this.text.charCodeAt(this.pos)
    if (this.source.ended) return -1
    throw needMore
  }

  /** Skips whitespace, commas, comments, metadata and forms discarded by `#_`. */
  skip(): void {
    for (;;) {
      const code = this.code()
      if (code > comma && code !== semicolon && code !== caret) return
      if (characterClasses[code] === isSpace) this.pos++
      else if (code === semicolon) this.#skipComment()
      else if (code === caret || (code === hash && this.codeAt(this.pos + 1) === underscore)) {
        if (++this.#discarding > nestingMax) this.fail(deepNestingMessage)
        this.pos += code === caret ? 1 : 2
        this.skipValue()
        this.#discarding--
      } else return
    }
  }

  /** Skips one value without building it. */
  skipValue(): void {
    const open: number[] = []
    for (;;) {
      this.countElement()
      this.skip()
      this.skipTags()
      const code = this.code()
      const closer = closers[code]
      if (closer !== undefined) {
        open.push(closer)
        this.pos++
        continue
      }
      if (code === hash && this.#isPrefix()) {
        this.pos++
        continue
      }
      if (code === quote) this.skipString()
      else if (code === backslash) this.characterName()
      else if (code >= 0 && code === open.at(-1)) {
        open.pop()
        this.pos++
      } else if (code < 0 || characterClasses[code] === isDelimiter) {
        this.unexpected(open.length === 0 ? 'a value' : String.fromCharCode(open.at(-1) as number))
      } else this.token()
      if (open.length === 0) return
    }
  }

  /** Skips any tags, such as `#inst`, at the current position. */
  skipTags(): void {
    while (this.code() === hash) {
      const next = this.codeAt(this.pos + 1)
      // Sets, `##Inf`, `#'name`, `#"..."` and `#(...)` are not tags.
      if (next === hash || next === apostrophe || this.#isPrefix()) return
      this.pos = this.tokenEnd(this.pos + 1)
      this.skip()
    }
  }

  /**
   * Reports a syntax error.
   * @throws HistoryError that names the token at the current position and the expected one
   */
  unexpected(expected: string): never {
    const code = this.code()
    if (code < 0) this.fail(`the file ends, expected ${expected}; it may be truncated`)
    const end = characterClasses[code] === isDelimiter ? this.pos + 1 : this.tokenEnd(this.pos + 1)
    this.fail(`found ${quoted(this.text.slice(this.pos, end))}, expected ${expected}`)
  }

  fail(message: string, offset: number = this.pos): never {
    this.source.fail(offset, message)
  }

  /** Counts one value, and checks the limits periodically. */
  protected countElement(): void {
    if ((++this.#elements & 0xffff) === 0) this.source.requireRoom(this.pos - this.source.at, this.#elements)
  }

  protected codeAt(offset: number): number {
    if (offset >= this.text.length && !this.source.ended) throw needMore
    return this.text.charCodeAt(offset)
  }

  protected token(): string {
    const start = this.pos
    this.pos = this.tokenEnd(start + 1)
    return this.text.slice(start, this.pos)
  }

  protected tokenEnd(from: number): number {
    const text = this.text
    let end = from
    while (end < text.length) {
      const code = text.charCodeAt(end)
      if (code < 128 && characterClasses[code] !== 0) return end
      end++
    }
    if (!this.source.ended) throw needMore
    return end
  }

  /** Consumes a character literal and returns the text after its backslash, which may itself be a delimiter. */
  protected characterName(): string {
    const start = this.pos + 1
    this.codeAt(start)
    this.pos = this.tokenEnd(start + 1)
    return this.text.slice(start, this.pos)
  }

  protected skipString(): void {
    for (let at = this.pos + 1; at < this.text.length; at++) {
      const code = this.text.charCodeAt(at)
      if (code === backslash) at++
      else if (code === quote) {
        this.pos = at + 1
        return
      }
    }
    this.failUnterminatedString()
  }

  protected failUnterminatedString(): never {
    if (!this.source.ended) throw needMore
    this.fail('the file ends inside the string that starts here, expected "; it may be truncated')
  }

  /** Whether the `#` at the current position opens a set, a function literal or a regular expression. */
  #isPrefix(): boolean {
    const next = this.codeAt(this.pos + 1)
    return next === 40 || next === 123 || next === quote
  }

  #skipComment(): void {
    const end = this.text.indexOf('\n', this.pos)
    if (end < 0 && !this.source.ended) throw needMore
    this.pos = end < 0 ? this.text.length : end + 1
  }
}
