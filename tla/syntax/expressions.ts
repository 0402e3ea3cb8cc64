/** Expressions as trees. */
import { Cursor } from './cursor.ts'
import type { Bound, Definition, ExceptUpdate, Expression, Parameter, SelectorStep, SourcePlace } from './tree.ts'
import { infix, keywords, type Precedence, postfix, prefix } from './words.ts'

const prefixKinds = new Map([
  ['[]', 'always'],
  ['<>', 'eventually'],
  ['ENABLED', 'enabled'],
  ['UNCHANGED', 'unchanged'],
] as const)

export abstract class ExpressionParser extends Cursor {
  /** Index of the token that follows the most recent OTHER arm. */
  #afterOther = -1

  /** One of those of LET. */
  abstract definition(): Definition

  /** `x`, `Op(_, _)` or `_ + _`. */
  abstract parameter(): Parameter

  /** @param after the operator whose right side it is; it ends before an operator that binds no more tightly */
  expression(after?: string): Expression {
    const found = this.#expression(after)
    const { line, column, from, to } = this.peek(-1)
    return { ...found, end: { line, column: column + to - from - 1 } }
  }

  #expression(after: string | undefined): Expression {
    const place = this.place
    let left = this.#operand()
    for (;;) {
      const { text, kind } = this.token
      const operator = kind === 'sign' && !this.isFenced && !this.isStep ? infix.get(text) : undefined
      if (operator === undefined || (after !== undefined && this.#belongsLeft(after, text, operator))) return left
      this.at++
      if (text === '\\X') {
        const factors = [left, this.expression(text)]
        while (this.skip('\\X')) factors.push(this.expression(text))
        left = { place, kind: 'product', factors }
        continue
      }
      const right = this.expression(text)
      if (text === '/\\' || text === '\\/') left = { place, kind: text === '/\\' ? 'and' : 'or', parts: [left, right] }
      else left = { place, kind: 'name', name: text, args: [left, right], path: [] }
    }
  }

  /** Whether what stands between two operators is an operand of the first. In `a /\ b \/ c`, nothing says so. */
  #belongsLeft(before: string, text: string, operator: Precedence): boolean {
    const first = (prefix.get(before) ?? infix.get(before)) as Precedence
    if (first.loosest > operator.tightest || (before === text && operator.isChained)) return true
    return first.tightest < operator.loosest ? false : this.fail(`parentheses to resolve a precedence conflict with ${before}`)
  }

  #operand(): Expression {
    let operand = this.#primary()
    for (;;) {
      const place = this.place
      if (this.isFenced) return operand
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
      } else if (postfix.includes(this.token.text)) {
        operand = { place, kind: 'name', name: this.token.text, args: [operand], path: [] }
        this.at++
      } else return operand
    }
  }

  #primary(): Expression {
    const place = this.place
    const { kind, text } = this.token
    if (this.isFenced) this.fail('an expression')
    if (kind === 'number') return this.#literal(Number(text))
    if (kind === 'string') return this.#literal(text)
    if (text === 'TRUE' || text === 'FALSE') return this.#literal(text === 'TRUE')
    if (text === '/\\' || text === '\\/') return this.#junction(text)
    const sign = text === '-' ? '-.' : text
    if (prefix.has(sign)) {
      this.at++
      const operand = this.expression(sign)
      const own = prefixKinds.get(text as '[]')
      if (own !== undefined) return { place, kind: own, body: operand }
      // -1 is a number, whatever follows.
      if (text === '-' && operand.kind === 'literal' && typeof operand.value === 'number')
        return { place, kind: 'literal', value: -operand.value }
      return { place, kind: 'name', name: sign, args: [operand], path: [] }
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
      const names = new Set<string>()
      while (!this.skip('IN')) {
        const at = this.place
        const definition = this.definition()
        if (definition.kind !== 'recursive' && definition.name !== null) this.once(names, definition.name, at)
        definitions.push(definition)
      }
      return { place, kind: 'let', definitions, body: this.expression() }
    }
    if (text === 'LAMBDA') {
      const parameters = this.list(() => this.parameter())
      this.take(':')
      return { place, kind: 'lambda', parameters, body: this.expression() }
    }
    if (text === '{') return this.#set(place)
    if (text === '[') return this.#bracket(place)
    if (text === '<<') {
      const elements = this.is('>>') ? [] : this.list(() => this.expression())
      this.take('>>')
      if (!this.#isSubscript) return { place, kind: 'tuple', elements }
      return { place, kind: 'angle', action: elements[0] as Expression, variables: this.#subscript() }
    }
    if (text === '@') return { place, kind: 'name', name: '@', args: [], path: [] }
    this.at--
    if (kind === 'word' && !keywords.has(text)) return this.#named(place, this.word())
    return this.fail('an expression')
  }

  #literal(value: number | string | boolean): Expression {
    const place = this.place
    this.at++
    return { place, kind: 'literal', value }
  }

  /** A list of `/\` or `\/` in one column. */
  #junction(sign: string): Expression {
    const place = this.place
    const outer = this.fence
    const parts: Expression[] = []
    while (this.token.column === place.column && this.is(sign) && (parts.length === 0 || this.isFirstOfLine)) {
      this.at++
      this.fence = place.column
      parts.push(this.expression())
      this.fence = outer
    }
    return { place, kind: sign === '/\\' ? 'and' : 'or', parts }
  }

  /**
   * As in SANY, an arm belongs to the innermost CASE that is still open, whatever its indentation. A CASE is closed by its OTHER arm,
   * by a closing delimiter, or by the end of the bulleted item that contains it.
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
    } while (!this.isFenced && this.skip('[]'))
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
        this.once(names, this.token.text, this.place)
        const name = this.word()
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
    const variables = text.length > 3 ? this.#named(place, text.slice(3), false) : this.#primary()
    this.take('(')
    const action = this.expression()
    this.take(')')
    return { place, kind: 'fair', strength, action, variables }
  }

  get #isSubscript(): boolean {
    return this.token.isClose && this.token.text.startsWith('_')
  }

  #subscript(): Expression {
    const place = this.place
    const { text } = this.token
    this.at++
    if (text === '_') return this.#primary()
    return this.#named(place, text.slice(1), false)
  }

  /**
   * A name with its arguments, after the instances that it is in: `Inner(x)!Next(y)`. A number is a name for a part: `Inv!2`.
   * @param takesArguments whether what stands in parentheses behind it belongs to it, unlike in `WF_vars(Next)`
   */
  #named(place: SourcePlace, first: string, takesArguments = true): Expression {
    const path: SelectorStep[] = []
    const argumentsHere = (): readonly Expression[] => (takesArguments ? this.#arguments() : [])
    let name = first
    let args = argumentsHere()
    // A label says nothing.
    if (this.skip('::')) return this.expression()
    // The formula of a theorem by its name, which is all there is to it.
    if (this.is('!') && this.peek(1).text === ':') this.at += 2
    while (this.is('!') && (['word', 'number'].includes(this.peek(1).kind) || infix.has(this.peek(1).text))) {
      path.push({ name, args })
      this.at++
      name = this.token.text
      this.at++
      args = argumentsHere()
    }
    return { place, kind: 'name', name, args, path }
  }

  #arguments(): readonly Expression[] {
    if (this.isFenced || !this.skip('(')) return []
    const args = this.list(() => this.argument())
    this.take(')')
    return args
  }

  /**
   * An expression, or an operator by its sign alone.
   * @param endsLine whether nothing need follow, as in `INSTANCE Sorting WITH Before <- <`
   */
  argument(endsLine = false): Expression {
    const { text, kind } = this.token
    const length = this.is('-') && this.peek(1).text === '.' ? 2 : 1
    const next = this.peek(length)
    if (kind !== 'string' && infix.has(text) && ([',', ')'].includes(next.text) || (endsLine && next.line > this.token.line))) {
      const place = this.place
      this.at += length
      return { place, kind: 'name', name: length === 2 ? '-.' : text, args: [], path: [] }
    }
    return this.expression()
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
