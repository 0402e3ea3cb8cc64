/** Walks through the tokens of a module. Errors name the place, what stands there, and what was expected. */
import { UserError } from '../../core/errors.ts'
import { placeText, type Token } from './tokens.ts'
import type { SourcePlace } from './tree.ts'
import { keywords } from './words.ts'

export class Cursor {
  readonly tokens: readonly Token[]
  at = 0
  /** Columns up to which a token ends the item of a list that is being read. */
  fence = 0

  constructor(tokens: readonly Token[]) {
    this.tokens = tokens
  }

  /** Goes back where it fails or comes to nothing. */
  attempt<T>(read: () => T | null): T | null {
    const at = this.at
    try {
      const found = read()
      if (found !== null) return found
    } catch (error) {
      if (!(error instanceof UserError)) throw error
    }
    this.at = at
    return null
  }

  list<T>(read: () => T): T[] {
    const all = [read()]
    while (!this.isFenced && this.skip(',')) all.push(read())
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

  get isFenced(): boolean {
    return this.token.column <= this.fence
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

  /** Adds a name to those of a module, a LET or a record, where it must be new. */
  once(names: Set<string>, name: string, place: SourcePlace): void {
    if (names.has(name)) throw new UserError('bad-file', `${placeText(place)}: ${name} is declared twice; remove or rename one`)
    names.add(name)
  }

  /** The number of a step in a proof, as in <2>1. */
  get isStep(): boolean {
    return this.is('<') && this.isFirstOfLine && this.peek(1).isClose && this.peek(2).text === '>'
  }
}
