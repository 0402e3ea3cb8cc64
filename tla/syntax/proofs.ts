/** Parses theorems and the proof language of TLA+2. Proofs are only checked for syntax, and produce no tree. */
import { ExpressionParser } from './expressions.ts'
import type { DeclaredName, Expression } from './tree.ts'

const levelKeywords = ['CONSTANT', 'VARIABLE', 'STATE', 'ACTION', 'TEMPORAL']

export abstract class ProofParser extends ExpressionParser {
  /** Returns true if a definition begins at the current token. */
  abstract get isAtDefinition(): boolean

  /** Parses the statement of a theorem or step: a formula, or `ASSUME ... PROVE ...`. */
  statement(): Expression {
    const place = this.place
    if (!this.#skipBoxed('ASSUME')) return this.expression()
    const symbols: DeclaredName[] = []
    const assumptions = this.list(() => this.#assumption(symbols))
    if (!this.#skipBoxed('PROVE')) this.fail('PROVE')
    return { place, kind: 'sequent', symbols, parts: [...assumptions, this.expression()] }
  }

  /** Skips `keyword` or `[]keyword`. */
  #skipBoxed(keyword: string): boolean {
    if (this.is('[]') && this.peek(1).text === keyword) this.at++
    return this.skip(keyword)
  }

  /** Parses one assumption. A NEW declaration is appended to `symbols`, and is represented by its set. */
  #assumption(symbols: DeclaredName[]): Expression {
    const place = this.place
    if (this.peek(1).text === '::' && this.peek(2).text === 'ASSUME') this.at += 2
    const isNew = this.skip('NEW')
    if (!this.skip(...levelKeywords) && !isNew) return this.statement()
    symbols.push(this.declaredName())
    return this.skip('\\in') ? this.expression() : { place, kind: 'literal', value: true }
  }

  /** Parses the proof of a statement at step level `level`, if there is one. A theorem has level -1. */
  proof(level: number): void {
    const isAnnounced = this.skip('PROOF')
    if (this.skip('OBVIOUS', 'OMITTED')) return
    if (this.skip('BY')) {
      this.facts()
      return
    }
    const inner = this.#stepLevel(level, isAnnounced || level < 0)
    if (inner === null || inner <= level) {
      if (isAnnounced) this.fail('a proof')
      return
    }
    for (let isLast = false; !isLast; ) {
      this.at++
      isLast = this.#step(inner)
      if (!isLast && this.#stepLevel(inner, false) !== inner) this.fail(`a step of level ${inner}, since each proof ends with QED`)
    }
  }

  /** Returns the level of the step at the current token, or null. `<*>` continues level `current`, unless it begins a proof. */
  #stepLevel(current: number, beginsProof: boolean): number | null {
    const { kind, text } = this.token
    if (kind !== 'step') return null
    if (text[1] === '+' || (text[1] === '*' && beginsProof)) return current + 1
    return text[1] === '*' ? current : Number.parseInt(text.slice(1), 10)
  }

  /** Parses a step after its number, with its proof. Returns true for the QED step. */
  #step(level: number): boolean {
    const isLast = this.skip('QED')
    if (isLast) this.proof(level)
    else if (this.skip('USE', 'HIDE')) this.facts()
    else if (this.skip('DEFINE') || this.isAtDefinition)
      do this.definition()
      while (this.isAtDefinition)
    else {
      this.#assertion()
      this.proof(level)
    }
    return isLast
  }

  #assertion(): void {
    if (this.skip('TAKE')) this.bounds()
    else if (this.skip('WITNESS')) this.list(() => this.expression())
    else if (this.skip('PICK')) {
      this.bounds()
      this.take(':')
      this.expression()
    } else {
      this.skip('HAVE', 'CASE', 'SUFFICES')
      this.statement()
    }
  }

  /** Parses the facts and definitions after BY, USE or HIDE. */
  facts(): void {
    this.skip('ONLY')
    const item = (read: () => unknown): unknown => (this.skip('MODULE') ? this.name('the name of a module') : read())
    if (!this.is('DEF') && !this.is('DEFS')) this.list(() => item(() => this.expression()))
    if (this.skip('DEF', 'DEFS')) this.list(() => item(() => (this.isOperatorSymbol ? this.at++ : this.expression())))
  }
}
