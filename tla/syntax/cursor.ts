/** A position in a token list, with the primitives of a recursive-descent parser. */
import { isStackOverflow, UserError } from '../../core/errors.ts'
import { keywords } from './lexicon.ts'
import { placeText, type Token } from './tokens.ts'
import type { SourcePlace } from './tree.ts'

export const tooDeepMessage = 'this is nested too deeply; simplify it, or split it into smaller parts'

export class Cursor {
  readonly tokens: readonly Token[]
  at = 0
  /** The column of the innermost bulleted list, or 0. A token at or left of it ends the current item. */
  bulletColumn = 0

  constructor(tokens: readonly Token[]) {
    this.tokens = tokens
  }

  /** Runs `read`, and backtracks if it returns null or finds a syntax error. */
  attempt<T>(read: () => T | null): T | null {
    const { at, bulletColumn } = this
    try {
      const found = read()
      if (found !== null) return found
    } catch (error) {
      if (!(error instanceof UserError)) throw error
    }
    this.at = at
    this.bulletColumn = bulletColumn
    return null
  }

  /** Runs the outermost step of a parser, and reports a stack overflow at the token that it has reached. */
  parse<T>(read: () => T): T {
    try {
      return read()
    } catch (error) {
      throw isStackOverflow(error) ? new UserError('bad-file', `${placeText(this.place)}: ${tooDeepMessage}`) : error
    }
  }

  list<T>(read: () => T): T[] {
    const all = [read()]
    while (!this.endsItem && this.skip(',')) all.push(read())
    return all
  }

  get token(): Token {
    return this.peek(0)
  }

  peek(ahead: number): Token {
    return (this.tokens[this.at + ahead] ?? this.tokens.at(-1)) as Token
  }

  get place(): SourcePlace {
    const { module, line, column } = this.token
    return { module, line, column }
  }

  get endsItem(): boolean {
    return this.token.column <= this.bulletColumn
  }

  get isFirstOfLine(): boolean {
    return this.peek(-1).line < this.token.line
  }

  is(text: string): boolean {
    return this.token.text === text && this.token.kind !== 'string'
  }

  skip(...texts: readonly string[]): boolean {
    const found = texts.some((text) => this.is(text))
    if (found) this.at++
    return found
  }

  take(text: string): void {
    if (!this.skip(text)) this.fail(text)
  }

  word(): string {
    const { kind, text } = this.token
    if (kind !== 'word') return this.fail('a name')
    this.at++
    return text
  }

  name(expected: string): string {
    if (keywords.has(this.token.text)) return this.fail(expected)
    if (this.token.kind !== 'word') return this.fail(expected)
    return this.word()
  }

  fail(expected: string): never {
    const { text, kind } = this.token
    const found = kind === 'end' ? text : kind === 'string' ? JSON.stringify(text) : text
    throw new UserError('bad-file', `${placeText(this.place)}: expected ${expected}, found ${found}`)
  }
}
