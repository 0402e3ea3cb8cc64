/**
 * Detects a PlusCal translation that is out of date.
 *
 * The translator records two checksums after `BEGIN TRANSLATION`. That of the translation is the CRC-32 of its lines, joined without line
 * breaks. That of the algorithm covers the translator's own syntax tree, and cannot be computed without translating. Instead, this module
 * checks that the expressions of the algorithm occur in the translation. That finds added and edited expressions, but not deleted or
 * reordered statements.
 */
import { crc32 } from 'node:zlib'

export interface TranslationWarning {
  /** 1-based. */
  readonly line: number
  readonly message: string
}

interface PlusCalToken {
  readonly text: string
  readonly line: number
}

const algorithmStart = /--(?:fair\s+)?algorithm\b/
const translationPattern = /^.*\bBEGIN TRANSLATION(.*)\r?\n([\s\S]*?)^.*\bEND TRANSLATION/m

/** Returns whether a module has a PlusCal algorithm. */
export function hasAlgorithm(text: string): boolean {
  return algorithmStart.test(text)
}

/** Returns a warning if a module's algorithm and translation have diverged. A marker without checksums disables the check, as in TLC. */
export function findStaleTranslation(text: string): TranslationWarning | null {
  const start = algorithmStart.exec(text)
  const found = start && translationPattern.exec(text)
  if (start === null || found === null) return null
  const [, marker = '', translation = ''] = found
  const lineAt = (offset: number): number => text.slice(0, offset).split('\n').length
  const checksum = /ch(?:ec)?ksum\(tla\+?\)\s*=\s*"([\da-f]+)"/i.exec(marker)?.[1]
  if (checksum !== undefined && Number.parseInt(checksum, 16) !== crc32(translation.replace(/[\r\n]/g, '')))
    return {
      line: lineAt(found.index),
      message: 'the translation of the PlusCal algorithm was edited after it was generated; run pcal.trans again, or delete the checksums',
    }
  if (!/ch(?:ec)?ksum\(p(?:lus)?cal\)\s*=/i.test(marker)) return null
  const translated = toKey(tokenize(translation, 1)).replaceAll(" ' ", ' ').replaceAll(' [ self ] ', ' ')
  const algorithm = tokenize(text.slice(start.index + start[0].length), lineAt(start.index))
  const missing = listExpressions(algorithm).find((expression) => !translated.includes(toKey(expression)))
  if (missing?.[0] === undefined) return null
  const quoted = missing.map((token) => token.text).join(' ')
  return {
    line: missing[0].line,
    message: `the PlusCal algorithm was changed after it was translated (the translation lacks ${quoted}), and only the translation is checked; run pcal.trans again`,
  }
}

/** Joins tokens for a substring search. Cuts names at the first underscore, since the translator renames a duplicate `x` to `x_` or `x_P`. */
function toKey(tokens: readonly PlusCalToken[]): string {
  return ` ${tokens.map(({ text }) => text.replace(/^([a-z\d]+)_\w*$/i, '$1')).join(' ')} `
}

/** Splits text into tokens without comments, up to the end of the comment that contains it. Symbols have one character, except for `:=`. */
function tokenize(text: string, firstLine: number): PlusCalToken[] {
  const tokens: PlusCalToken[] = []
  const inCode = /\n|\(\*|\*\)|\\\*.*|"(?:[^"\\\n]|\\.)*"|\\[a-zA-Z]+|\w+|:=|\|\||\S/g
  const inComment = /\n|\(\*|\*\)/g
  let [line, depth, offset] = [firstLine, 0, 0]
  while (depth >= 0) {
    const pattern = depth === 0 ? inCode : inComment
    pattern.lastIndex = offset
    const token = pattern.exec(text)?.[0]
    if (token === undefined) break
    offset = pattern.lastIndex
    if (token === '\n') line++
    else if (token === '(*') depth++
    else if (token === '*)') depth--
    else if (!token.startsWith('\\*')) tokens.push({ text: token, line })
  }
  return tokens
}

/** Tokens that the translator rewrites, surrounds with other text, or drops, as it does the condition of `while TRUE`. */
const separators: ReadonlySet<string> = new Set(
  `algorithm assert await begin call define do either else elsif end fair goto if macro or print procedure process return skip then
   variable variables when while with self TRUE ; , : := || = \\in ( ) [ ] { } . ' @`.split(/\s+/),
)

/** Returns the runs of tokens that the translator copies unchanged, except for primes and `[self]`. */
function listExpressions(all: readonly PlusCalToken[]): PlusCalToken[][] {
  // The first token is the name of the algorithm.
  const tokens = all.slice(1, findBlockEnd(all, 1, 'algorithm'))
  const textAt = (i: number): string => tokens[i]?.text ?? ''
  const omitted = findUntranslatedTokens(tokens)
  const expressions: PlusCalToken[][] = [[]]
  for (const [i, token] of tokens.entries()) {
    const isLabel = textAt(i + 1) === ':' || textAt(i - 1) === 'goto'
    const isFairnessMark = ['+', '-'].includes(token.text) && [':', 'fair'].includes(textAt(i - 1))
    const isProcessName = textAt(i - 1) === 'process' || (textAt(i - 1) === '(' && textAt(i - 2) === 'process')
    if (separators.has(token.text) || omitted.has(i) || isLabel || isFairnessMark || isProcessName) expressions.push([])
    else expressions.at(-1)?.push(token)
  }
  return expressions.filter(({ length }) => length > 0)
}

/** Returns the indexes of what macro expansion removes: macro names and parameters, unused macros, and calls with unused arguments. */
function findUntranslatedTokens(tokens: readonly PlusCalToken[]): ReadonlySet<number> {
  const omitted = new Set<number>()
  const omit = (from: number, to: number): void => {
    for (let i = from; i < to; i++) omitted.add(i)
  }
  const textsOf = (from: number, to: number): string[] => tokens.slice(from, to).map(({ text }) => text)
  // A macro can call only earlier macros, so in reverse order its callers are decided first.
  for (const start of [...tokens.keys()].filter((i) => tokens[i]?.text === 'macro' && tokens[i - 1]?.text !== 'end').reverse()) {
    const body = findClosing(tokens, start + 2, '(', ')') + 1
    const end = findBlockEnd(tokens, body, 'macro')
    const parameters = textsOf(start + 3, body - 1).filter((text) => text !== ',')
    const calls = [...tokens.keys()].filter((i) => i >= end && tokens[i]?.text === tokens[start + 1]?.text && !omitted.has(i))
    omit(start, calls.length === 0 ? end : body)
    for (let i = body; i < end; i++) if (parameters.includes(tokens[i]?.text ?? '')) omitted.add(i)
    const usesAll = parameters.every((parameter) => textsOf(body, end).includes(parameter))
    for (const call of calls) omit(call, usesAll ? call + 1 : findClosing(tokens, call + 1, '(', ')'))
  }
  return omitted
}

/** Returns the index of the `}` or `end KEYWORD` that ends the block starting at `start`. */
function findBlockEnd(tokens: readonly PlusCalToken[], start: number, keyword: string): number {
  if (tokens[start]?.text === '{') return findClosing(tokens, start, '{', '}')
  const end = tokens.findIndex(({ text }, i) => i >= start && text === 'end' && tokens[i + 1]?.text === keyword)
  return end < 0 ? tokens.length : end
}

function findClosing(tokens: readonly PlusCalToken[], start: number, open: string, close: string): number {
  let depth = 0
  for (let i = start; i < tokens.length; i++) {
    if (tokens[i]?.text === open) depth++
    if (tokens[i]?.text === close) depth--
    if (depth === 0) return i
  }
  return tokens.length
}
