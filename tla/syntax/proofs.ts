/**
 * Parses theorems and the proof language of TLA+2. A proof is never evaluated, so it is reduced to nested sequents and LETs that have the
 * same scoping. That is enough to resolve its names.
 */
import { ExpressionParser } from './expressions.ts'
import { type Bound, type Definition, type Expression, type NewSymbol, nameExpression, type SourcePlace } from './tree.ts'

const levelKeywords = ['CONSTANT', 'VARIABLE', 'STATE', 'ACTION', 'TEMPORAL']

/** Wraps the later steps of a proof in the scope that one step opens. */
type StepScope = (rest: Expression) => Expression

export abstract class ProofParser extends ExpressionParser {
  /** Returns true if a definition begins at the current token. */
  abstract get isAtDefinition(): boolean

  /** Parses the statement of a theorem or step: a formula, or `ASSUME ... PROVE ...`. */
  statement(): Expression {
    const place = this.place
    if (!this.#skipBoxed('ASSUME')) return this.expression()
    const symbols: NewSymbol[] = []
    const parts: Expression[] = []
    this.list(() => parts.push(this.#assumption(symbols, parts.length)))
    if (!this.#skipBoxed('PROVE')) this.fail('PROVE')
    return { place, kind: 'sequent', symbols, parts: [...parts, this.expression()] }
  }

  /** Skips `keyword` or `[]keyword`. */
  #skipBoxed(keyword: string): boolean {
    if (this.is('[]') && this.peek(1).text === keyword) this.at++
    return this.skip(keyword)
  }

  /** Parses the assumption at `index`. A NEW declaration is appended to `symbols`, and is represented by its set. */
  #assumption(symbols: NewSymbol[], index: number): Expression {
    const place = this.place
    if (this.peek(1).text === '::' && this.peek(2).text === 'ASSUME') {
      const name = this.word()
      this.take('::')
      return { place, kind: 'label', name, parameters: [], body: this.statement() }
    }
    const isNew = this.skip('NEW')
    if (!this.skip(...levelKeywords) && !isNew) return this.statement()
    symbols.push({ ...this.declaredName(), from: index + 1 })
    return this.skip('\\in') ? this.expression() : sequent(place, [], [])
  }

  /** Parses the proof of a theorem, if it has one. */
  theoremProof(statement: Expression): Expression {
    return sequent(statement.place, symbolsOf(statement), [this.#proof(-1)])
  }

  /** Parses the proof of a statement at step level `level`. A missing proof is empty. */
  #proof(level: number): Expression {
    const place = this.place
    const isAnnounced = this.skip('PROOF')
    if (this.skip('OBVIOUS', 'OMITTED')) return sequent(place, [], [])
    if (this.skip('BY')) return this.facts()
    const inner = this.#stepLevel(level, isAnnounced || level < 0)
    if (inner === null || inner <= level) return isAnnounced ? this.fail('a proof') : sequent(place, [], [])
    const scopes: StepScope[] = []
    for (let isLast = false; !isLast; ) {
      if (scopes.length > 0 && this.#stepLevel(inner, false) !== inner)
        this.fail(`a step of level ${inner}, since each proof ends with QED`)
      const name: NewSymbol = { place: this.place, name: this.token.text.replace(/\.+$/, ''), arity: 0, from: 0 }
      this.at++
      isLast = this.is('QED')
      const scope = this.#step(inner)
      scopes.push((rest) => sequent(place, [name], [scope(rest)]))
    }
    return scopes.reduceRight((rest, scope) => scope(rest), sequent(place, [], []))
  }

  /** Returns the level of the step at the current token, or null. `<*>` continues level `current`, unless it begins a proof. */
  #stepLevel(current: number, beginsProof: boolean): number | null {
    const { kind, text } = this.token
    if (kind !== 'step') return null
    if (text[1] === '+' || (text[1] === '*' && beginsProof)) return current + 1
    return text[1] === '*' ? current : Number.parseInt(text.slice(1), 10)
  }

  /** Parses a step after its number, with its proof. */
  #step(level: number): StepScope {
    const place = this.place
    /** Builds the scope of a proof step. `own` belongs to this step, and `declared` is in scope in the later ones. */
    const scopeOf =
      (own: readonly Expression[], declared: readonly NewSymbol[] = []): StepScope =>
      (rest) =>
        sequent(place, [], [...own, sequent(place, declared, [rest])])
    if (this.skip('QED')) return scopeOf([this.#proof(level)])
    if (this.is('USE') || this.is('HIDE')) return scopeOf([this.useOrHide()])
    if (this.skip('DEFINE') || this.isAtDefinition) {
      const definitions: Definition[] = []
      do definitions.push(this.definition())
      while (this.isAtDefinition)
      return (body) => ({ place, kind: 'let', definitions, body })
    }
    if (this.skip('WITNESS')) return scopeOf(this.list(() => this.expression()))
    const isPick = this.is('PICK')
    if (this.skip('TAKE', 'PICK')) {
      const bounds = this.bounds()
      if (isPick) this.take(':')
      const body = isPick ? this.expression() : sequent(place, [], [])
      return scopeOf([{ place, kind: 'exists', bounds, body }, this.#proof(level)], boundSymbols(bounds, place))
    }
    const isSuffices = this.is('SUFFICES')
    this.skip('HAVE', 'CASE', 'SUFFICES')
    const statement = this.statement()
    const proof = this.#proof(level)
    return isSuffices
      ? scopeOf([statement, proof], symbolsOf(statement))
      : scopeOf([statement, sequent(place, symbolsOf(statement), [proof])])
  }

  useOrHide(): Expression {
    const isHide = this.is('HIDE')
    this.at++
    return this.facts(isHide)
  }

  /** Parses the facts and definitions after BY, USE or HIDE. */
  facts(requiresNames = false): Expression {
    const place = this.place
    const parts: Expression[] = []
    const readList = (read: () => Expression): unknown =>
      this.list(() => (this.skip('MODULE') ? this.name('the name of a module') : parts.push(read())))
    this.skip('ONLY')
    if (!this.is('DEF') && !this.is('DEFS'))
      readList(() => {
        const isName = this.token.kind === 'step' || (this.token.kind === 'word' && !this.is('TRUE') && !this.is('FALSE'))
        return requiresNames && !isName ? this.fail('the name of a theorem, assumption or step') : this.expression()
      })
    if (this.skip('DEF', 'DEFS'))
      readList(() => (this.isOperatorSymbol ? nameExpression(this.place, this.tokens[this.at++]?.text as string) : this.expression()))
    return sequent(place, [], parts)
  }
}

function sequent(place: SourcePlace, symbols: readonly NewSymbol[], parts: readonly Expression[]): Expression {
  return { place, kind: 'sequent', symbols, parts }
}

/** Returns the NEW names of a statement, for use in another scope. */
function symbolsOf(statement: Expression): NewSymbol[] {
  return statement.kind === 'sequent' ? statement.symbols.map((symbol) => ({ ...symbol, from: 0 })) : []
}

function boundSymbols(bounds: readonly Bound[], place: SourcePlace): NewSymbol[] {
  return bounds.flatMap(({ names }) => names.flat()).map((name) => ({ place, name, arity: 0, from: 0 }))
}
