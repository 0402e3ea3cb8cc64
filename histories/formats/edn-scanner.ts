/** Finds where the values of EDN begin and end, without reading them. */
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
/** What each ASCII character is between two tokens. */
export const kinds: Uint8Array = new Uint8Array(128)
for (const space of ' \t\n\v\f\r,') kinds[space.charCodeAt(0)] = isSpace
for (const delimiter of '()[]{}";') kinds[delimiter.charCodeAt(0)] = isDelimiter

/**
 * Reads from `pos` on in the window of a source. Every method throws `needMore` when the window ends too early, so the caller
 * wraps what it reads in one `element`.
 */
export abstract class EdnScanner {
  readonly source: TextSource
  pos = 0
  protected text = ''

  constructor(source: TextSource) {
    this.source = source
  }

  /** What `parse` reads, starting where the source is, and the source is moved behind it. */
  element<T>(parse: () => T): T {
    const result = this.source.retry(() => {
      this.text = this.source.text
      this.pos = this.source.at
      return parse()
    })
    this.source.at = this.pos
    return result
  }

  /** The code of the next character; -1 at the end of the file. */
  code(): number {
    if (this.pos < this.text.length) return this.text.charCodeAt(this.pos)
    if (this.source.ended) return -1
    throw needMore
  }

  /** Moves past whitespace, commas, comments, metadata and what is discarded. */
  skip(): void {
    for (;;) {
      const code = this.code()
      if (code > comma && code !== semicolon && code !== caret) return
      if (kinds[code] === isSpace) this.pos++
      else if (code === semicolon) this.#comment()
      else if (code === caret || (code === hash && this.codeAt(this.pos + 1) === underscore)) {
        this.pos += code === caret ? 1 : 2
        this.pass()
      } else return
    }
  }

  /** Moves past a value that nobody looks at: all that counts is where it ends. */
  pass(): void {
    const open: number[] = []
    for (;;) {
      this.skip()
      this.tag()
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
      if (code === quote) this.passString()
      else if (code === backslash) this.characterName()
      else if (code >= 0 && code === open.at(-1)) {
        open.pop()
        this.pos++
      } else if (code < 0 || kinds[code] === isDelimiter) {
        this.unexpected(open.length === 0 ? 'a value' : String.fromCharCode(open.at(-1) as number))
      } else this.token()
      if (open.length === 0) return
    }
  }

  /** Moves past a tag such as `#inst`, if one stands here. */
  tag(): void {
    while (this.code() === hash) {
      const next = this.codeAt(this.pos + 1)
      // A set, or one of `##Inf`, `#'name`, `#"..."` and `#(...)`, which are no tags.
      if (next === hash || next === apostrophe || this.#isPrefix()) return
      this.pos = this.tokenEnd(this.pos + 1)
      this.skip()
    }
  }

  /** @throws HistoryError that says what stands here and what should */
  unexpected(expected: string): never {
    const code = this.code()
    if (code < 0) this.fail(`the file ends, expected ${expected}; it may be truncated`)
    const end = kinds[code] === isDelimiter ? this.pos + 1 : this.tokenEnd(this.pos + 1)
    this.fail(`found ${quoted(this.text.slice(this.pos, end))}, expected ${expected}`)
  }

  fail(message: string, offset: number = this.pos): never {
    this.source.fail(offset, message)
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
      if (code < 128 && kinds[code] !== 0) return end
      end++
    }
    if (!this.source.ended) throw needMore
    return end
  }

  /** What stands behind a backslash; the character itself may be a delimiter. */
  protected characterName(): string {
    const start = this.pos + 1
    this.codeAt(start)
    this.pos = this.tokenEnd(start + 1)
    return this.text.slice(start, this.pos)
  }

  protected passString(): void {
    for (let at = this.pos + 1; at < this.text.length; at++) {
      const code = this.text.charCodeAt(at)
      if (code === backslash) at++
      else if (code === quote) {
        this.pos = at + 1
        return
      }
    }
    this.unendedString()
  }

  protected unendedString(): never {
    if (!this.source.ended) throw needMore
    this.fail('the file ends inside the string that starts here, expected "; it may be truncated')
  }

  /** Whether the `#` that stands here belongs to the bracket or the string behind it. */
  #isPrefix(): boolean {
    const next = this.codeAt(this.pos + 1)
    return next === 40 || next === 123 || next === quote
  }

  #comment(): void {
    const end = this.text.indexOf('\n', this.pos)
    if (end < 0 && !this.source.ended) throw needMore
    this.pos = end < 0 ? this.text.length : end + 1
  }
}
