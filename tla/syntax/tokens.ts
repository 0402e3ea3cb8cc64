/** The tokens of a TLA+ module. Where they stand matters: lists of `/\` and `\/` are told apart by their columns. */
import { UserError } from '../../core/errors.ts'
import type { SourcePlace } from './tree.ts'
import { infix } from './words.ts'

export interface Token extends SourcePlace {
  readonly kind: 'word' | 'number' | 'string' | 'sign' | 'end'
  readonly text: string
  /** Whether it follows the token before it without a space. */
  readonly isClose: boolean
  /** Where it begins and ends in the text. */
  readonly from: number
  readonly to: number
}

/** Other spellings of the same. */
const alike: ReadonlyMap<string, string> = new Map([
  ['\\exists', '\\E'],
  ['\\forall', '\\A'],
  ['\\land', '/\\'],
  ['\\lor', '\\/'],
  ['\\lnot', '~'],
  ['\\neg', '~'],
  ['\\leq', '<='],
  ['=<', '<='],
  ['\\geq', '>='],
  ['#', '/='],
  ['\\union', '\\cup'],
  ['\\intersect', '\\cap'],
  ['\\equiv', '<=>'],
  ['\\circ', '\\o'],
  ['\\times', '\\X'],
  ['\\oplus', '(+)'],
  ['\\ominus', '(-)'],
  ['\\odot', '(.)'],
  ['\\oslash', '(/)'],
  ['\\otimes', '(\\X)'],
  ['∧', '/\\'],
  ['∨', '\\/'],
  ['¬', '~'],
  ['∈', '\\in'],
  ['∉', '\\notin'],
  ['≠', '/='],
  ['≤', '<='],
  ['≥', '>='],
  ['⇒', '=>'],
  ['≡', '<=>'],
  ['⇔', '<=>'],
  ['∪', '\\cup'],
  ['∩', '\\cap'],
  ['⊆', '\\subseteq'],
  ['≜', '=='],
  ['∃', '\\E'],
  ['∀', '\\A'],
  ['□', '[]'],
  ['◇', '<>'],
  ['→', '->'],
  ['←', '<-'],
  ['↦', '|->'],
  ['⟨', '<<'],
  ['⟩', '>>'],
  ['×', '\\X'],
  ['∘', '\\o'],
  ['↝', '~>'],
  ['⊑', '\\sqsubseteq'],
  ['⊕', '(+)'],
  ['⊖', '(-)'],
  ['÷', '\\div'],
  ['⋅', '\\cdot'],
  ['‥', '..'],
  ['ℕ', 'Nat'],
  ['ℤ', 'Int'],
  ['ℝ', 'Real'],
])

/** Of more than one character, the longest first. `S\T` has three tokens, as no sign begins with `\T`. */
const signs = [
  ...['==', '|->', '->', '<-', '<<', '>>', '<>', '[]', '::', '^+', '^*', '^#', '\\E', '\\A', '\\EE', '\\AA'],
  ...infix.keys(),
  ...alike.keys(),
].sort((a, b) => b.length - a.length)

/** The tokens of a module: what stands before its first line is text. */
export function moduleTokens(text: string, file: string): Token[] {
  const start = /-{4,}[ \t]*MODULE/.exec(text)?.index
  if (start === undefined)
    throw new UserError('bad-file', `${file}: no module found; a module begins with a line such as ---- MODULE Name ----`)
  return tokensOf(text, file, start)
}

export function tokensOf(text: string, file: string, start = 0): Token[] {
  const tokens: Token[] = []
  let at = start
  let line = text.slice(0, start).split('\n').length
  let lineStart = text.lastIndexOf('\n', start) + 1
  let end = -1
  const place = (): SourcePlace => ({ module: file, line, column: at - lineStart + 1 })
  /** Columns are those of TLC, for which a tab ends at the next multiple of 8: what lists are made of depends on them. */
  const pass = (): void => {
    if (text[at] === '\n') {
      line++
      lineStart = at + 1
    } else if (text[at] === '\t') lineStart -= 7 - ((at - lineStart) % 8)
    at++
  }
  while (at < text.length) {
    if (/\s/.test(text[at] as string)) {
      pass()
      continue
    }
    if (text.startsWith('\\*', at)) {
      const next = text.indexOf('\n', at)
      at = next < 0 ? text.length : next
      continue
    }
    if (text.startsWith('(*', at)) {
      const from = place()
      let depth = 0
      do {
        if (text.startsWith('(*', at)) {
          depth++
          at += 2
        } else if (text.startsWith('*)', at)) {
          depth--
          at += 2
        } else pass()
        if (at > text.length) throw new UserError('bad-file', `${placeText(from)}: unterminated comment; close it with *)`)
      } while (depth > 0)
      continue
    }
    const { kind, length, value } = tokenAt(text, at, place())
    tokens.push({ ...place(), kind, text: value, isClose: end === at, from: at, to: at + length })
    at += length
    end = at
  }
  tokens.push({ ...place(), kind: 'end', text: 'the end of the file', isClose: false, from: at, to: at })
  return tokens
}

function tokenAt(
  text: string,
  at: number,
  place: SourcePlace,
): { readonly kind: Token['kind']; readonly length: number; readonly value: string } {
  const rest = text.slice(at, at + 200)
  const number = /^(?:[0-9]+|\\[bB][01]+|\\[oO][0-7]+|\\[hH][0-9a-fA-F]+)(?![A-Za-z0-9_])/.exec(rest)?.[0]
  if (number !== undefined) {
    const value = Number(number.replace('\\', '0').replace(/^0h/i, '0x'))
    if (!Number.isSafeInteger(value))
      throw new UserError('bad-file', `${placeText(place)}: ${number} is too large; the maximum is 2^53 - 1`)
    return { kind: 'number', length: number.length, value: String(value) }
  }
  const word = /^(?:[0-9]*[A-Za-z_][A-Za-z0-9_]*)/.exec(rest)?.[0]
  if (word !== undefined && word !== '_') return { kind: 'word', length: word.length, value: word }
  if (rest.startsWith('"')) {
    const whole = /^"(?:[^"\\\n]|\\.)*"/.exec(text.slice(at))?.[0]
    if (whole === undefined) throw new UserError('bad-file', `${placeText(place)}: unterminated string; close it with "`)
    return {
      kind: 'string',
      length: whole.length,
      value: whole.slice(1, -1).replace(/\\(.)/g, (_, c: string) => ({ n: '\n', t: '\t', r: '\r', f: '\f' })[c] ?? c),
    }
  }
  const line = /^(?:-{4,}|={4,})/.exec(text.slice(at, at + 1000))?.[0]
  if (line !== undefined) return { kind: 'sign', length: line.length, value: line.slice(0, 4) }
  // Any other character may well stand behind the module, where nobody reads it.
  const sign = signs.find((one) => rest.startsWith(one)) ?? (rest[0] as string)
  const value = alike.get(sign) ?? sign
  return { kind: /^[A-Za-z]/.test(value) ? 'word' : 'sign', length: sign.length, value }
}

export function placeText({ module, line, column }: SourcePlace): string {
  // Names in configurations have no line.
  return line === 0 ? module : `${module}:${line}:${column}`
}
