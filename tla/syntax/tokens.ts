/** The lexer. Tokens keep their columns, because alignment delimits bulleted lists of `/\` and `\/`. */
import { UserError } from '../../core/errors.ts'
import { infix } from './lexicon.ts'
import type { SourcePlace } from './tree.ts'

export interface Token extends SourcePlace {
  readonly kind: 'word' | 'number' | 'string' | 'decimal' | 'symbol' | 'step' | 'end'
  readonly text: string
  /** Whether no space separates it from the previous token. */
  readonly isAdjacent: boolean
  /** The offsets of its first character and of the one after its last. */
  readonly from: number
  readonly to: number
}

/** Maps alternative spellings to the canonical one. */
const synonyms: ReadonlyMap<string, string> = new Map([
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
  ['…', '...'],
  ['∷', '::'],
  ['≔', ':='],
  ['⩴', '::='],
  ['⇸', '-+->'],
  ['⟹', '=>'],
  ['⟺', '<=>'],
  ['⇝', '~>'],
  ['〈', '<<'],
  ['〉', '>>'],
  ['⊂', '\\subset'],
  ['⊃', '\\supset'],
  ['⊇', '\\supseteq'],
  ['⊏', '\\sqsubset'],
  ['⊐', '\\sqsupset'],
  ['⊒', '\\sqsupseteq'],
  ['⊓', '\\sqcap'],
  ['⊔', '\\sqcup'],
  ['⊎', '\\uplus'],
  ['≺', '\\prec'],
  ['≻', '\\succ'],
  ['⪯', '\\preceq'],
  ['⪰', '\\succeq'],
  ['≪', '\\ll'],
  ['≫', '\\gg'],
  ['∼', '\\sim'],
  ['≃', '\\simeq'],
  ['≈', '\\approx'],
  ['≅', '\\cong'],
  ['≍', '\\asymp'],
  ['≐', '\\doteq'],
  ['∝', '\\propto'],
  ['≀', '\\wr'],
  ['⊙', '(.)'],
  ['⊘', '(/)'],
  ['⊗', '(\\X)'],
  ['◯', '\\bigcirc'],
  ['●', '\\bullet'],
  ['⋆', '\\star'],
  ['⊢', '|-'],
  ['⊣', '-|'],
  ['⊨', '|='],
  ['⫤', '=|'],
  ['‖', '||'],
  ['‼', '!!'],
  ['⁇', '??'],
  ['⁺', '^+'],
  ['∃∃', '\\EE'],
  ['∀∀', '\\AA'],
  ['ℕ', 'Nat'],
  ['ℤ', 'Int'],
  ['ℝ', 'Real'],
])

/** The symbols of more than one character, longest first. `S\T` has three tokens, since no symbol begins with `\T`. */
const symbols = [
  ...['==', '|->', '->', '<-', '<<', '>>', '<>', '[]', '::', '-.', '^+', '^*', '^#', '\\E', '\\A', '\\EE', '\\AA'],
  ...infix.keys(),
  ...synonyms.keys(),
].sort((a, b) => b.length - a.length)

/** Tokenizes `text` from offset `start`. If a module begins there, the text after its closing line is not read. */
export function tokenize(text: string, file: string, start = 0): Token[] {
  let openModules = 0
  const tokens: Token[] = []
  let at = start
  let line = text.slice(0, start).split('\n').length
  let lineStart = text.lastIndexOf('\n', start) + 1
  let end = -1
  const place = (): SourcePlace => ({ module: file, line, column: at - lineStart + 1 })
  /** Skips one character. As in SANY, a tab advances to the next multiple of 8, which affects alignment. */
  const advance = (): void => {
    if (text[at] === '\n') {
      line++
      lineStart = at + 1
    } else if (text[at] === '\t') lineStart -= 7 - ((at - lineStart) % 8)
    at++
  }
  while (at < text.length) {
    if (text[at] === ' ' || /\s/.test(text[at] as string)) {
      advance()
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
        } else advance()
        if (at > text.length) throw new UserError('bad-file', `${placeText(from)}: unterminated comment; close it with *)`)
      } while (depth > 0)
      continue
    }
    const { kind, length, value } = tokenAt(text, at, place())
    tokens.push({ module: file, line, column: at - lineStart + 1, kind, text: value, isAdjacent: end === at, from: at, to: at + length })
    at += length
    end = at
    if (kind === 'word' && value === 'MODULE' && tokens.at(-2)?.text === '----') openModules++
    if (kind === 'symbol' && value === '====' && --openModules === 0) break
  }
  tokens.push({ ...place(), kind: 'end', text: 'the end of the file', isAdjacent: false, from: at, to: at })
  return tokens
}

function tokenAt(
  text: string,
  at: number,
  place: SourcePlace,
): { readonly kind: Token['kind']; readonly length: number; readonly value: string } {
  const rest = text.slice(at, at + 200)
  const decimal = /^[0-9]+\.[0-9]+/.exec(rest)?.[0]
  if (decimal !== undefined) return { kind: 'decimal', length: decimal.length, value: decimal }
  const step = /^<(?:[0-9]+|[*+])>(?!>)\w*\.*/.exec(rest)?.[0]
  if (step !== undefined) return { kind: 'step', length: step.length, value: step }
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
  if (line !== undefined) return { kind: 'symbol', length: line.length, value: line.slice(0, 4) }
  // An unknown character becomes a token, so that the parser reports what it expected instead.
  const symbol = symbols.find((one) => rest.startsWith(one)) ?? String.fromCodePoint(rest.codePointAt(0) as number)
  const value = synonyms.get(symbol) ?? symbol
  return { kind: /^[A-Za-z]/.test(value) ? 'word' : 'symbol', length: symbol.length, value }
}

export function placeText({ module, line, column }: SourcePlace): string {
  return line === 0 ? module : `${module}:${line}:${column}`
}
