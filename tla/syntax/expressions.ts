/** Parses expressions by precedence climbing. */
import { UserError } from '../../core/errors.ts'
import { Cursor } from './cursor.ts'
import { infix, keywords, operatorKinds, type Precedence, postfix, prefix } from './lexicon.ts'
import { placeText } from './tokens.ts'
import {
  type Bound,
  type DeclaredName,
  type Definition,
  type ExceptUpdate,
  type Expression,
  isBare,
  nameExpression,
  type SelectorStep,
  type SourcePlace,
} from './tree.ts'

export abstract class ExpressionParser extends Cursor {
  /** Index of the token that follows the most recent OTHER arm. */
  #afterOther = -1

  /** Syntax that TLC rejects, but that does not prevent model checking. Each message begins with its location. */
  protected readonly toleratedErrors: string[] = []

  abstract definition(): Definition

  /**
   * Parses an expression, and records where it ends.
   * @param after the operator whose right operand this is; parsing stops before an operator that does not bind more tightly
   */
  expression(after?: string): Expression {
    const found = this.#expression(after)
    const { line, column, from, to } = this.peek(-1)
    return { ...found, end: { line, column: column + to - from - 1 } }
  }

  #expression(after: string | undefined): Expression {
    const place = this.place
    let left = this.#operand(after)
    for (;;) {
      const { text, kind } = this.token
      const operator = kind === 'symbol' && !this.endsItem ? infix.get(text) : undefined
      if (operator === undefined || (after !== undefined && this.#belongsLeft(after, text, operator))) return left
      this.at++
      if (text === '\\X') {
        const factors = [left, this.expression(text)]
        while (!this.endsItem && this.skip('\\X')) factors.push(this.expression(text))
        left = { place, kind: 'product', factors }
        continue
      }
      const right = this.expression(text)
      if (text === '/\\' || text === '\\/') left = { place, kind: text === '/\\' ? 'and' : 'or', parts: [left, right] }
      else left = { place, kind: 'name', name: text, args: [left, right], path: [] }
    }
  }

  /** Returns true if the operand between two operators belongs to the first. Fails if that is ambiguous, as in `a /\ b \/ c`. */
  #belongsLeft(before: string, text: string, operator: Precedence): boolean {
    const first = (prefix.get(before) ?? infix.get(before)) as Precedence
    if (first.loosest > operator.tightest || (before === text && operator.isAssociative)) return true
    return first.tightest < operator.loosest ? false : this.fail(`parentheses to resolve a precedence conflict with ${before}`)
  }

  #operand(after: string | undefined): Expression {
    let operand = this.#primary(after)
    for (;;) {
      const place = this.place
      if (this.endsItem) return operand
      if (this.skip("'")) operand = { place, kind: 'prime', body: operand }
      else if (this.skip('[')) {
        const indexes = this.list(() => this.expression())
        this.take(']')
        operand = {
          place,
          kind: 'apply',
          function: operand,
          argument: indexes.length === 1 ? (indexes[0] as Expression) : { place, kind: 'tuple', elements: indexes },
        }
      } else if (this.is('.') && this.peek(1).kind === 'word') {
        this.at++
        operand = { place, kind: 'apply', function: operand, argument: { place, kind: 'literal', value: this.word() } }
      } else if (this.token.kind === 'symbol' && postfix.includes(this.token.text)) {
        operand = { place, kind: 'name', name: this.token.text, args: [operand], path: [] }
        this.at++
      } else return operand
    }
  }

  #primary(after?: string): Expression {
    const place = this.place
    const { kind, text } = this.token
    if (this.endsItem) this.fail('an expression')
    if (kind === 'number') return this.#literal(Number(text))
    if (kind === 'string') return this.#literal(text)
    if (kind === 'decimal') {
      this.at++
      return { place, kind: 'decimal', text }
    }
    if (text === 'TRUE' || text === 'FALSE') return this.#literal(text === 'TRUE')
    if (text === '/\\' || text === '\\/') return this.#junction(text)
    const call = this.#symbolCall()
    if (call !== null) return call
    const symbol = text === '-' ? '-.' : text
    if (prefix.has(symbol)) {
      this.at++
      const operand = this.expression(symbol)
      const own = operatorKinds.get(text)
      return own === undefined ? nameExpression(place, symbol, operand) : { place, kind: own, body: operand }
    }
    if (/^[WS]F_/.test(text)) return this.#fair()
    this.at++
    if (text === '(') {
      const inner = this.expression()
      this.take(')')
      return inner
    }
    if (text === '\\E' || text === '\\A') {
      const bounds = this.bounds()
      this.take(':')
      return { place, kind: text === '\\E' ? 'exists' : 'forall', bounds, body: this.expression() }
    }
    if (text === '\\EE' || text === '\\AA') {
      const names = this.list(() => this.name('a name'))
      this.take(':')
      return { place, kind: 'hidden', quantifier: text, names, body: this.expression() }
    }
    if (text === 'CHOOSE') {
      const bound = this.#bound()
      this.take(':')
      return { place, kind: 'choose', bound, body: this.expression() }
    }
    if (text === 'IF') {
      const test = this.expression()
      this.take('THEN')
      const then = this.expression()
      this.take('ELSE')
      return { place, kind: 'if', test, then, else: this.expression() }
    }
    if (text === 'CASE') return this.#cases(place)
    if (text === 'LET') {
      const definitions: Definition[] = []
      while (!this.skip('IN')) {
        if (this.is('INSTANCE'))
          this.toleratedErrors.push(`${placeText(this.place)}: an INSTANCE in a LET needs a name; write I == INSTANCE`)
        definitions.push(this.definition())
      }
      return { place, kind: 'let', definitions, body: this.expression() }
    }
    if (text === 'LAMBDA') {
      const parameters = this.list(() => this.declaredName())
      this.take(':')
      return { place, kind: 'lambda', parameters, body: this.expression() }
    }
    if (text === '{') return this.#set(place)
    if (text === '[') return this.#bracket(place)
    if (text === '<<') {
      const elements = this.is('>>') ? [] : this.list(() => this.expression())
      this.take('>>')
      if (!this.#isSubscript) return { place, kind: 'tuple', elements }
      if (elements.length !== 1) this.fail('exactly one action in <<A>>_vars')
      return { place, kind: 'angle', action: elements[0] as Expression, variables: this.#subscript() }
    }
    if (text === '@') return { place, kind: 'name', name: '@', args: [], path: [] }
    this.at--
    if (kind === 'step' || (kind === 'word' && !keywords.has(text))) return this.#referenceOrLabel(place, after)
    return this.fail('an expression')
  }

  /** Parses an infix or postfix operator that is applied like a named one, as in `+(1, 2)`. Returns null for anything else. */
  #symbolCall(): Expression | null {
    const place = this.place
    const { text } = this.token
    const arity = infix.has(text) ? 2 : postfix.includes(text) ? 1 : 0
    if (arity === 0 || this.peek(1).text !== '(') return null
    return this.attempt(() => {
      this.at++
      const args = this.#arguments()
      if (args.length !== arity) return null
      if (text === '-') this.toleratedErrors.push(`${placeText(place)}: - cannot precede two arguments; write a - b`)
      return nameExpression(place, text, ...args)
    })
  }

  #literal(value: number | string | boolean): Expression {
    const place = this.place
    this.at++
    return { place, kind: 'literal', value }
  }

  /** Parses a bulleted list: items that begin with `/\` or `\/` in the same column. */
  #junction(bullet: string): Expression {
    const place = this.place
    const outer = this.bulletColumn
    const parts: Expression[] = []
    while (this.token.column === place.column && this.is(bullet) && (parts.length === 0 || this.isFirstOfLine)) {
      this.at++
      this.bulletColumn = place.column
      parts.push(this.expression())
      this.bulletColumn = outer
    }
    return { place, kind: bullet === '/\\' ? 'and' : 'or', parts }
  }

  /**
   * Parses the arms of a CASE. As in SANY, an arm belongs to the innermost CASE that is still open, whatever its indentation. A CASE is
   * closed by its OTHER arm, by a closing delimiter, or by the end of the bulleted item that contains it.
   */
  #cases(place: SourcePlace): Expression {
    const arms: (readonly [Expression, Expression])[] = []
    do {
      if (this.skip('OTHER')) {
        this.take('->')
        const other = this.expression()
        this.#afterOther = this.at
        return { place, kind: 'case', arms, other }
      }
      const test = this.expression()
      this.take('->')
      arms.push([test, this.expression()])
    } while (!this.endsItem && this.skip('[]'))
    return { place, kind: 'case', arms, other: null }
  }

  override fail(expected: string): never {
    const isStrayArm = this.at === this.#afterOther && this.is('[]')
    return super.fail(isStrayArm ? 'no further arm, since OTHER must be the last arm of its CASE' : expected)
  }

  #set(place: SourcePlace): Expression {
    if (this.skip('}')) return { place, kind: 'set', elements: [] }
    const bound = this.attempt(() => {
      const one = this.#bound()
      return one.set !== null && one.names.length === 1 && this.skip(':') ? one : null
    })
    if (bound !== null) {
      const body = this.expression()
      this.take('}')
      return { place, kind: 'filter', bound, body }
    }
    const first = this.expression()
    if (this.skip(':')) {
      const bounds = this.bounds()
      this.take('}')
      return { place, kind: 'map', bounds, body: first }
    }
    const elements = this.skip(',') ? [first, ...this.list(() => this.expression())] : [first]
    this.take('}')
    return { place, kind: 'set', elements }
  }

  #bracket(place: SourcePlace): Expression {
    const next = this.peek(1).text
    if (this.token.kind === 'word' && (next === '|->' || next === ':')) {
      const names = new Set<string>()
      const fields = this.list((): readonly [string, Expression] => {
        const at = this.place
        const name = this.word()
        if (names.has(name)) throw new UserError('bad-file', `${placeText(at)}: ${name} is declared twice; remove or rename one`)
        names.add(name)
        this.take(next)
        return [name, this.expression()]
      })
      this.take(']')
      return { place, kind: next === ':' ? 'records' : 'record', fields }
    }
    const bounds = this.attempt(() => {
      const all = this.bounds()
      return all.every(({ set }) => set !== null) && this.skip('|->') ? all : null
    })
    if (bounds !== null) {
      const body = this.expression()
      this.take(']')
      return { place, kind: 'function', bounds, body }
    }
    const first = this.expression()
    if (this.skip('->')) {
      const to = this.expression()
      this.take(']')
      return { place, kind: 'functions', from: first, to }
    }
    if (this.skip('EXCEPT')) {
      const updates = this.list(() => this.#update())
      this.take(']')
      return { place, kind: 'except', function: first, updates }
    }
    this.take(']')
    if (!this.#isSubscript) this.fail('the variables of the action, as in [Next]_vars')
    return { place, kind: 'box', action: first, variables: this.#subscript() }
  }

  #update(): ExceptUpdate {
    this.take('!')
    const path: Expression[] = []
    while (!this.is('=')) {
      const place = this.place
      if (this.skip('.')) path.push({ place, kind: 'literal', value: this.word() })
      else {
        this.take('[')
        const indexes = this.list(() => this.expression())
        path.push(indexes.length === 1 ? (indexes[0] as Expression) : { place, kind: 'tuple', elements: indexes })
        this.take(']')
      }
    }
    this.take('=')
    return { path, value: this.expression() }
  }

  #fair(): Expression {
    const place = this.place
    const { text } = this.token
    const strength = text.startsWith('W') ? 'weak' : 'strong'
    this.at++
    // The last pair of parentheses holds the action, and earlier ones hold the arguments of the subscript.
    const readArguments = (): readonly Expression[] =>
      this.attempt(() => {
        const args = this.#arguments()
        return !this.endsItem && (this.is('(') || this.is('!')) ? args : null
      }) ?? []
    const isNamed = text.length > 3 || this.token.kind === 'word'
    const variables = isNamed ? this.#reference(place, text.slice(3) || this.word(), readArguments) : this.#primary()
    this.take('(')
    const action = this.expression()
    this.take(')')
    return { place, kind: 'fair', strength, action, variables }
  }

  get #isSubscript(): boolean {
    return this.token.isAdjacent && this.token.text.startsWith('_')
  }

  #subscript(): Expression {
    const place = this.place
    const { text } = this.token
    this.at++
    return text === '_' ? this.#primary() : this.#reference(place, text.slice(1), () => this.#arguments())
  }

  /** Parses the arguments and selectors after a name, as in `Inner(x)!Next(y)!2`. */
  #reference(place: SourcePlace, first: string, readArguments: () => readonly Expression[]): Expression {
    const path: SelectorStep[] = []
    let last: SelectorStep = { name: first, args: readArguments() }
    while (!this.endsItem && this.skip('!')) {
      path.push(last)
      const { kind, text } = this.token
      if (this.is('(')) last = { name: '@', args: this.#arguments() }
      else if (this.skip('<<', '>>', ':', '@')) last = { name: text, args: [] }
      else if (kind === 'word' || kind === 'number' || this.isOperatorSymbol) {
        this.at++
        last = { name: text, args: kind === 'number' ? [] : readArguments() }
      } else this.fail('a name or an operand number after !')
    }
    return { place, kind: 'name', ...last, path }
  }

  /** Parses a reference, or a label with its expression. A label does not change how the operators around it associate. */
  #referenceOrLabel(place: SourcePlace, after: string | undefined): Expression {
    const reference = this.#reference(place, this.tokens[this.at++]?.text as string, () => this.#arguments())
    if (reference.kind !== 'name' || !this.is('::')) return reference
    const parameters = reference.args.map((arg) => (isBare(arg) ? arg.name : this.fail('only names as the parameters of a label')))
    this.at++
    return { place, kind: 'label', name: reference.name, parameters, body: this.expression(after) }
  }

  #arguments(): readonly Expression[] {
    if (this.endsItem || !this.skip('(')) return []
    const args = this.list(() => this.argument())
    this.take(')')
    return args
  }

  get isOperatorSymbol(): boolean {
    const { kind, text } = this.token
    return kind !== 'string' && (infix.has(text) || prefix.has(text) || postfix.includes(text) || text === "'")
  }

  /**
   * Parses an expression, or an operator symbol without operands.
   * @param mayEndLine whether the symbol may be the last token of its line, as in `INSTANCE Sorting WITH Before <- <`
   */
  argument(mayEndLine = false): Expression {
    const { text, line } = this.token
    const next = this.peek(1)
    const isLast =
      (next.kind === 'symbol' && [',', ')'].includes(next.text)) ||
      (mayEndLine && next.line > line && (!operatorKinds.has(text) || next.column === 1))
    if (!this.isOperatorSymbol || !isLast) return this.expression()
    const place = this.place
    this.at++
    const kind = operatorKinds.get(text)
    if (kind === undefined) return nameExpression(place, text)
    // The parameter is not a valid name, so it cannot shadow another.
    const operand = '(operand)'
    return { place, kind: 'lambda', parameters: [{ name: operand, arity: 0 }], body: { place, kind, body: nameExpression(place, operand) } }
  }

  /** Parses `x`, `Op(_, _)`, `_ + _`, `_ ^+` or `-. _`. */
  declaredName(): DeclaredName {
    const place = this.place
    const hasLeftOperand = this.skip('_')
    if (hasLeftOperand || (this.isOperatorSymbol && this.peek(1).text === '_')) {
      const name = this.isOperatorSymbol ? this.token.text : this.fail('an operator symbol')
      this.at++
      return { place, name, arity: Number(hasLeftOperand) + Number(this.skip('_')) }
    }
    const name = this.name('a name')
    if (!this.skip('(')) return { place, name, arity: 0 }
    const arity = this.list(() => this.take('_')).length
    this.take(')')
    return { place, name, arity }
  }

  bounds(): readonly Bound[] {
    return this.list(() => this.#bound())
  }

  #bound(): Bound {
    const place = this.place
    const names = this.list(() => (this.skip('<<') ? this.#tupleOfNames() : this.name('a name')))
    return { place, names, set: this.skip('\\in') ? this.expression() : null }
  }

  #tupleOfNames(): readonly string[] {
    const names = this.list(() => this.name('a name'))
    this.take('>>')
    return names
  }
}
