/** Navigates SQL text by its tokens and their nesting, for code that must know where in the text something stands. */
import { type SqlDialectName, tokenPatterns } from './statement.ts'

export type ClockDialect = SqlDialectName | 'sqlite'

/** SQLite quotes names in three ways, and a keyword can name a parameter, as in `:from`. */
const patterns: Readonly<Record<ClockDialect, RegExp>> = {
  ...tokenPatterns,
  sqlite:
    /(--.*|\/\*[\s\S]*?\*\/)|('(?:[^']|'')*'|[:@$?]\w+|\d+\b)|["`[](?<name>(?<=")(?:[^"]|"")*|(?<=`)[^`]*|(?<=\[)[^\]]*)["`\]]|[\p{L}\w$]+|\S/giu,
}

/** The tokens of a text, with their nesting. Parentheses and `CASE ... END` are the groups. */
export class SqlText {
  readonly sql: string
  /** Words in lowercase, quoted names with a leading `"`, and everything else as it is written. */
  readonly tokens: string[] = []
  /** The offsets in `sql` at which each token starts and ends. */
  readonly starts: number[] = []
  readonly ends: number[] = []
  /** The token that opens the innermost group around each token, or -1. The brackets of a group are outside it. */
  readonly parents: number[] = []
  /** The last token of each group, by its first. */
  readonly closers: Map<number, number> = new Map()

  constructor(sql: string, dialect: ClockDialect) {
    this.sql = sql
    const open: number[] = []
    for (const { 0: text, 1: comment, 2: literal, groups, index } of sql.matchAll(patterns[dialect])) {
      if (comment !== undefined) continue
      const name = groups?.['name']
      const token = name !== undefined ? `"${name.replaceAll('""', '"')}` : (literal ?? text.toLowerCase())
      const opener = this.tokens[open.at(-1) ?? -1]
      if ((/^[)\]]$/.test(token) && opener !== undefined) || (token === 'end' && opener === 'case'))
        this.closers.set(open.pop() as number, this.tokens.length)
      this.parents.push(open.at(-1) ?? -1)
      if (/^[([]$/.test(token) || (token === 'case' && this.tokens.at(-1) !== 'end')) open.push(this.tokens.length)
      this.tokens.push(token)
      this.starts.push(index)
      this.ends.push(index + text.length)
    }
  }

  at(i: number): string {
    return this.tokens[i] ?? ''
  }

  /** Returns a token as a name, without its quote. */
  nameAt(i: number): string {
    return this.at(i).replace(/^"/, '')
  }

  /** Returns the token after the one at `i`, or after the group that it opens. */
  skip(i: number): number {
    return (this.closers.get(i) ?? i) + 1
  }

  /** Returns the first token from `start` on that matches, outside nested groups, or else the end of the group or statement. */
  find(start: number, pattern: RegExp): number {
    let i = start
    while (i < this.tokens.length && !/^[;)]$/.test(this.at(i)) && !this.matches(i, pattern)) i = this.skip(i)
    return i
  }

  /** Tests a token, unless it is a field, an alias, or the last word of `IS DISTINCT FROM` or `WITHIN GROUP`. */
  matches(i: number, pattern: RegExp): boolean {
    return pattern.test(this.at(i)) && !/^(\. |as (?!select$|values$)|distinct from$|within group$)/.test(`${this.at(i - 1)} ${this.at(i)}`)
  }

  /** Splits the tokens from `start` up to `end` at their commas, and returns the first token of each part. */
  listItems(start: number, end: number): number[] {
    const items = [start]
    for (let i = start; i < end; i = this.skip(i)) if (this.at(i) === ',') items.push(i + 1)
    return items
  }

  /** Returns the first token of the statement that contains a token. */
  findStatement(i: number): number {
    return this.tokens.lastIndexOf(';', i) + 1
  }
}
