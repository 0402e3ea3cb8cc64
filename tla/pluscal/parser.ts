/** Parses an algorithm in the C-syntax or the P-syntax. The grammar is that of Lamport, A PlusCal User's Manual, appendix A. */
import { ModuleParser } from '../syntax/parser.ts'
import { type Token, tokenize } from '../syntax/tokens.ts'
import { type Expression, nameExpression, type Unit } from '../syntax/tree.ts'
import { isTrue } from './formulas.ts'
import type { AlgorithmSource } from './source.ts'
import {
  type Algorithm,
  type AlgorithmStatement,
  type Assignment,
  algorithmError,
  defaultInitValue,
  type FairnessStrength,
  type Macro,
  type NameBinding,
  type Named,
  type Routine,
  type StatementBlock,
} from './tree.ts'

const reservedWords: ReadonlySet<string> = new Set(
  `assert await begin call define do either else elsif end goto if macro or print procedure process return skip then variable variables
   when while with`.split(/\s+/),
)

/**
 * Parses a PlusCal algorithm into its syntax tree.
 * @throws UserError at the first syntax error
 */
export function parseAlgorithm({ text, file, algorithm }: AlgorithmSource): Algorithm {
  const tokens = tokenize(text.slice(0, algorithm.to), file, algorithm.from).map((token): Token => {
    if (token.kind === 'end') return { ...token, text: 'the end of the algorithm' }
    // In TLA+ these are infix operators. As words, they end an expression.
    return token.kind === 'symbol' && [':=', '||'].includes(token.text) ? { ...token, kind: 'word' } : token
  })
  const parser = new AlgorithmParser(text, tokens)
  return parser.parse(() => parser.algorithm())
}

class AlgorithmParser extends ModuleParser {
  /** Whether the algorithm uses the C-syntax, as opposed to the P-syntax. */
  #hasBraces = false

  algorithm(): Algorithm {
    this.take('--')
    const isFair = this.skip('fair')
    this.take('algorithm')
    const named = this.#named('the name of the algorithm')
    this.#hasBraces = this.skip('{')
    const variables = this.#variables()
    const definitions = this.#definitions()
    const macros: Macro[] = []
    const routines: Routine[] = []
    while (this.is('macro') || this.is('procedure')) {
      if (this.skip('macro')) macros.push(this.#macro())
      else routines.push(this.#procedure())
    }
    const isAtProcess = (): boolean => [0, 1, 2].some((ahead) => this.peek(ahead).text === 'process' && (ahead === 0 || this.is('fair')))
    if (isAtProcess()) while (isAtProcess()) routines.push(this.#process())
    else routines.push(this.#main())
    if (this.#hasBraces) this.take('}')
    else this.#end('algorithm')
    return { ...named, isFair, variables, definitions, macros, routines }
  }

  #named(expected: string): Named {
    if (reservedWords.has(this.token.text) || !/^\w/.test(this.token.text)) this.fail(expected)
    return { place: this.place, name: this.name(expected) }
  }

  #value(): Expression {
    return this.token.kind === 'word' && reservedWords.has(this.token.text) ? this.fail('an expression') : this.expression()
  }

  /**
   * Parses `name = value` or `name \in set`.
   * @param isOptional whether the name may stand alone
   */
  #declaration(expected: string, isOptional: boolean): NameBinding {
    const named = this.#named(expected)
    const relation = this.is('\\in') ? '\\in' : '='
    if (this.skip(relation)) return { ...named, relation, value: this.#value() }
    return isOptional ? { ...named, relation, value: nameExpression(named.place, defaultInitValue) } : this.fail('= or \\in')
  }

  /** Parses declarations that are separated by commas or semicolons. The last one may be followed by either. */
  #declarations(isOptional: boolean): NameBinding[] {
    const all = [this.#declaration('the name of a variable', isOptional)]
    const isAtName = (): boolean => this.token.kind === 'word' && !reservedWords.has(this.token.text) && !this.is('fair')
    while (this.skip(',', ';') && isAtName()) all.push(this.#declaration('the name of a variable', isOptional))
    return isAtName() ? this.fail(', or ;') : all
  }

  #variables(): NameBinding[] {
    return this.skip('variable', 'variables') ? this.#declarations(true) : []
  }

  #definitions(): Algorithm['definitions'] {
    if (!this.skip('define')) return { units: [], text: '' }
    if (this.#hasBraces) this.take('{')
    const first = this.token
    const units: Unit[] = []
    while (!this.is(this.#hasBraces ? '}' : 'end')) this.readUnit(units)
    const text = ' '.repeat(first.column - 1) + this.source.slice(first.from, this.peek(-1).to)
    if (this.#hasBraces) this.take('}')
    else this.#end('define')
    this.skip(';')
    return { units, text }
  }

  #macro(): Macro {
    const named = this.#named('the name of a macro')
    const parameters = this.#parenthesizedList(() => this.#named('the name of a parameter').name)
    return { ...named, parameters, body: this.#body('macro') }
  }

  #procedure(): Routine {
    this.take('procedure')
    const named = this.#named('the name of a procedure')
    const parameters = this.#parenthesizedList(() => this.#declaration('the name of a parameter', true))
    const variables = this.#variables()
    const chosen = [...parameters, ...variables].find(({ relation }) => relation === '\\in')
    if (chosen) throw algorithmError(chosen.place, `a procedure cannot initialize ${chosen.name} with \\in; use = or a with statement`)
    return { ...named, kind: 'procedure', fairness: null, parameters, variables, body: this.#body('procedure') }
  }

  #process(): Routine {
    const fairness = this.#fairness()
    this.take('process')
    const hasParentheses = this.skip('(')
    const identity = this.#declaration('the name of a process', false)
    if (hasParentheses) this.take(')')
    const { name, place } = identity
    return { name, place, kind: 'process', identity, fairness, parameters: [], variables: this.#variables(), body: this.#body('process') }
  }

  #main(): Routine {
    const { place } = this
    const fairness = this.#fairness()
    if (!this.is(this.#hasBraces ? '{' : 'begin')) this.fail(`a macro, a procedure, a process or ${this.#hasBraces ? '{' : 'begin'}`)
    return { name: '', place, kind: 'main', fairness, parameters: [], variables: [], body: this.#body(null) }
  }

  #fairness(): FairnessStrength | null {
    return !this.skip('fair') ? null : this.skip('+') ? 'strong' : 'weak'
  }

  /**
   * Parses a body of statements with its delimiters.
   * @param keyword the word after `end` in the P-syntax, or null if the body has no `end` of its own
   */
  #body(keyword: string | null): StatementBlock {
    this.take(this.#hasBraces ? '{' : 'begin')
    const body = this.#sequence()
    if (this.#hasBraces) this.take('}')
    else if (keyword !== null) this.#end(keyword)
    this.skip(';')
    return body
  }

  #end(keyword: string): void {
    if (!this.skip('end')) this.fail(`end ${keyword}`)
    if (!this.skip(keyword)) this.fail(`${keyword} after end`)
  }

  #parenthesizedList<T>(read: () => T): T[] {
    this.take('(')
    const all = this.is(')') ? [] : this.list(read)
    this.take(')')
    return all
  }

  get #isAtBlockEnd(): boolean {
    return this.token.kind === 'end' || ['}', 'end', 'else', 'elsif', 'or'].some((word) => this.is(word))
  }

  #sequence(): StatementBlock {
    const statements = [...this.#statement()]
    while (!this.#isAtBlockEnd) statements.push(...this.#statement())
    return statements
  }

  /** Parses a branch or loop body: one statement in the C-syntax, and a sequence in the P-syntax. */
  #block(): StatementBlock {
    return this.#hasBraces ? this.#statement() : this.#sequence()
  }

  /** Parses a statement with its label and semicolon. Returns several statements for `{ ... }`. */
  #statement(): StatementBlock {
    if (this.token.kind === 'word' && this.peek(1).text === ':') {
      const named = this.#named('a label')
      this.take(':')
      const modifier = this.skip('+') ? '+' : this.skip('-') ? '-' : null
      const [first, ...rest] = this.#statement() as [AlgorithmStatement, ...StatementBlock]
      if (first.label) throw algorithmError(first.label.place, `this statement already has the label ${named.name}; remove one`)
      return [{ ...first, label: { ...named, modifier } }, ...rest]
    }
    if (this.#hasBraces && this.is('{')) return this.#body(null)
    const keyword = this.token.text
    const compound = this.#compoundStatement()
    if (compound !== null && !this.#hasBraces) this.#end(keyword)
    const statement = compound ?? this.#simpleStatement()
    if (!this.skip(';') && compound === null && !this.#isAtBlockEnd) this.fail(';')
    return [statement]
  }

  /** Parses the part after `if`, `while` or `with`, which the C-syntax puts in parentheses and the P-syntax ends with `keyword`. */
  #header<T>(keyword: string, read: () => T): T {
    if (this.#hasBraces) this.take('(')
    const found = read()
    this.take(this.#hasBraces ? ')' : keyword)
    return found
  }

  #compoundStatement(): AlgorithmStatement | null {
    const { place } = this
    if (this.is('if')) return this.#conditional()
    if (this.skip('while')) {
      const test = this.#header('do', () => {
        const first = this.at
        const value = this.#value()
        return { value, isEndless: this.at === first + 1 && isTrue(value) }
      })
      return { place, kind: 'while', ...test, blocks: [this.#block()] }
    }
    if (this.skip('either')) {
      const blocks = [this.#block()]
      while (this.skip('or')) blocks.push(this.#block())
      return { place, kind: 'either', blocks }
    }
    if (!this.skip('with')) return null
    const bindings = this.#header('do', () => {
      const hasParentheses = !this.#hasBraces && this.skip('(')
      const all = this.#declarations(false)
      if (hasParentheses) this.take(')')
      return all
    })
    const nest = (body: StatementBlock, binding: NameBinding): StatementBlock => [{ place, kind: 'with', binding, blocks: [body] }]
    return bindings.reduceRight(nest, this.#block())[0] as AlgorithmStatement
  }

  /** Parses from `if` or `elsif` to the end of the last branch. */
  #conditional(): AlgorithmStatement {
    const { place } = this
    this.at++
    const value = this.#header('then', () => this.#value())
    const then = this.#block()
    const otherwise = this.is('elsif') && !this.#hasBraces ? [this.#conditional()] : this.skip('else') ? this.#block() : []
    return { place, kind: 'if', value, blocks: [then, otherwise] }
  }

  #simpleStatement(): AlgorithmStatement {
    const { place } = this
    if (this.skip('await', 'when')) return { place, kind: 'await', value: this.#value() }
    for (const kind of ['print', 'assert'] as const) if (this.skip(kind)) return { place, kind, value: this.#value() }
    for (const kind of ['skip', 'return'] as const) if (this.skip(kind)) return { place, kind }
    if (this.skip('goto')) {
      const { kind, text } = this.token
      // The official translator also accepts goto "Done".
      if (kind === 'string') this.at++
      else this.#named('a label')
      return { place, kind: 'goto', target: text }
    }
    const isCall = this.skip('call')
    if (isCall || this.peek(1).text === '(') {
      const { name } = this.#named(isCall ? 'the name of a procedure' : 'a statement')
      return { place, kind: isCall ? 'call' : 'macro', name, args: this.#parenthesizedList(() => this.argument()) }
    }
    const assignments: Assignment[] = []
    do {
      if (this.token.kind !== 'word' || reservedWords.has(this.token.text)) this.fail('a statement')
      // No operator binds more tightly than ^, so this reads only a name and its subscripts.
      const target = this.expression('^')
      this.take(':=')
      assignments.push({ target, value: this.#value() })
    } while (this.skip('||'))
    return { place, kind: 'assign', assignments }
  }
}
