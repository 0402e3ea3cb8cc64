/**
 * Parses modules, and finds the further modules and the configuration that a file may contain after its first module.
 *
 * A unit is a top-level item of a module, such as a declaration or a definition.
 */
import { isUserError, UserError } from '../../core/errors.ts'
import { infix, postfix, theoremKeywords } from './lexicon.ts'
import { ProofParser } from './proofs.ts'
import { placeText, type Token, tokenize } from './tokens.ts'
import {
  type DeclaredName,
  type Definition,
  type Expression,
  type Module,
  type ModuleInstance,
  nameExpression,
  type OperatorDefinition,
  type Parameter,
  type SourcePlace,
  type Unit,
} from './tree.ts'

/** Parses the first module of a file. The text before and after it is ignored. */
export function parseModule(text: string, file: string): Module {
  const start = /-{4,}[ \t]*MODULE/.exec(text)?.index
  if (start === undefined)
    throw new UserError('bad-file', `${file}: no module found; a module begins with a line such as ---- MODULE Name ----`)
  return new ModuleParser(text, tokenize(text, file, start)).module()
}

/** Parses the module `name` of a file that may contain several. Returns null if there is none. */
export function parseEmbeddedModule(text: string, file: string, name: string): Module | null {
  const header = [...text.matchAll(/^[ \t]*-{4,}[ \t]*MODULE[ \t]+(\w+)/gm)].find(([, found]) => found === name)
  return header === undefined ? null : new ModuleParser(text, tokenize(text, file, header.index)).module()
}

/** Returns a file's `---- CONFIG Name ----` block, or null. Leading newlines preserve its line numbers. */
export function extractConfiguration(text: string): string | null {
  const [, before, block] = /^(.*?-{4,}[ \t]*CONFIG[ \t]+\w+[ \t]*-{4,})(.*?)(?:={4,}|$)/s.exec(text) ?? []
  return before === undefined ? null : `${before.replace(/[^\n]/g, '')}${block}`
}

const unitKeywords = [...theoremKeywords, ...'---- ==== CONSTANT CONSTANTS VARIABLE VARIABLES AXIOM ASSUMPTION LOCAL RECURSIVE'.split(' ')]

export class ModuleParser extends ProofParser {
  protected readonly source: string

  constructor(source: string, tokens: readonly Token[]) {
    super(tokens)
    this.source = source
  }

  module(): Module {
    this.take('----')
    this.take('MODULE')
    const place = this.place
    const name = this.name('the name of the module')
    this.take('----')
    const extended = this.skip('EXTENDS') ? this.list(() => ({ place: this.place, name: this.name('the name of a module') })) : []
    const units: Unit[] = []
    const firstError = this.toleratedErrors.length
    while (!this.skip('====')) {
      if (this.token.kind === 'end') this.fail('==== at the end of the module')
      this.parse(() => this.readUnit(units))
    }
    return { name, place, extends: extended, units, toleratedErrors: this.toleratedErrors.splice(firstError) }
  }

  /** Parses the next declaration, definition, theorem or submodule, and appends its units. */
  protected readUnit(units: Unit[]): void {
    if (this.is('----') && this.peek(1).text === 'MODULE') units.push({ kind: 'module', module: this.module() })
    else if ([...theoremKeywords, 'USE', 'HIDE'].some((keyword) => this.is(keyword))) this.#theorem(units)
    else if (!this.skip('----')) units.push(...this.#unit())
  }

  #unit(): Unit[] {
    if (this.skip('CONSTANT', 'CONSTANTS')) return [{ kind: 'constants', names: this.list(() => this.declaredName()) }]
    if (this.skip('VARIABLE', 'VARIABLES')) {
      const variable = (): DeclaredName => ({ place: this.place, name: this.name('the name of a variable'), arity: 0 })
      return [{ kind: 'variables', names: this.list(variable) }]
    }
    if (this.skip('ASSUME', 'ASSUMPTION')) return this.#assertion('assume', () => this.expression())
    if (this.skip('AXIOM')) return this.#assertion('theorem', () => this.expression())
    return [this.skip('LOCAL') ? { kind: 'local', definition: this.definition() } : this.definition()]
  }

  /** Parses an assumption or theorem after its keyword. If it has a name, the definition of that name is returned first. */
  #assertion(kind: 'assume' | 'theorem', read: () => Expression): [Unit & { readonly body: Expression }, ...Unit[]] {
    const place = this.place
    if (this.peek(1).text !== '==') return [{ kind, body: read() }]
    const name = this.word()
    this.take('==')
    return [this.#operator(place, name, [], read), { kind, body: nameExpression(place, name) }]
  }

  /** Parses a theorem with its proof, or USE or HIDE. After a syntax error, parsing resumes at the next unit. */
  #theorem(units: Unit[]): void {
    const { column } = this.token
    const first = this.at
    try {
      if (this.skip(...theoremKeywords)) {
        const theorem = this.#assertion('theorem', () => this.statement())
        units.push(...theorem)
        units.push({ kind: 'proof', body: this.theoremProof(theorem[0].body) })
      } else units.push({ kind: 'proof', body: this.useOrHide() })
      if (!this.#isAtUnit && !this.is('USE') && !this.is('HIDE')) this.fail('a proof or the next definition')
    } catch (error) {
      if (!isUserError(error)) throw error
      this.bulletColumn = 0
      this.at = Math.max(first + 1, this.at - 1)
      while (this.token.kind !== 'end' && !(this.isFirstOfLine && this.token.column <= column && this.#isAtUnit)) this.at++
      this.toleratedErrors.push(`${error.message}; the text from there to ${placeText(this.place)} is skipped`)
    }
  }

  get #isAtUnit(): boolean {
    return this.is('ASSUME') || unitKeywords.some((keyword) => this.is(keyword)) || this.isAtDefinition
  }

  override get isAtDefinition(): boolean {
    const { at } = this
    const found = this.is('INSTANCE') || this.attempt(() => this.#head()) !== null
    this.at = at
    return found
  }

  definition(): Definition {
    const place = this.place
    if (this.skip('RECURSIVE')) return { kind: 'recursive', names: this.list(() => this.declaredName()) }
    if (this.is('INSTANCE')) return this.#instance(place, null, [])
    const head = this.#head()
    if ('bounds' in head) return { kind: 'function', place, ...head, body: this.expression() }
    if (this.is('INSTANCE')) return this.#instance(place, head.name, head.parameters)
    return this.#operator(place, head.name, head.parameters, () => this.expression())
  }

  /** Parses a definition up to and including `==`. */
  #head(): { readonly name: string } & (
    | { readonly parameters: readonly Parameter[] }
    | Pick<Extract<Definition, { kind: 'function' }>, 'bounds'>
  ) {
    const operand = (): DeclaredName => ({ place: this.place, name: this.name('a name'), arity: 0 })
    const finish = <T>(head: T): T => {
      this.take('==')
      return head
    }
    if (this.skip('-.')) return finish({ name: '-.', parameters: [operand()] })
    const symbol = this.peek(1)
    const isInfix = infix.has(symbol.text) && this.peek(3).text === '=='
    if (symbol.kind === 'symbol' && (isInfix || postfix.includes(symbol.text))) {
      const left = operand()
      this.at++
      return finish({ name: symbol.text, parameters: isInfix ? [left, operand()] : [left] })
    }
    if (this.is('TRUE') || this.is('FALSE')) this.fail('a definition')
    const name = this.name('a definition')
    if (this.skip('[')) {
      const bounds = this.bounds()
      this.take(']')
      return finish({ name, bounds })
    }
    const parameters = this.skip('(') ? this.list(() => this.declaredName()) : []
    if (parameters.length > 0) this.take(')')
    return finish({ name, parameters })
  }

  #operator(place: SourcePlace, name: string, parameters: readonly Parameter[], read: () => Expression): OperatorDefinition {
    const { from } = this.token
    const body = read()
    const text = this.source
      .slice(from, this.peek(-1).to)
      .replace(/\\\*.*?$|\(\*.*?\*\)/gms, ' ')
      .replace(/\s+/g, ' ')
    return { kind: 'operator', place, name, parameters, body, text }
  }

  #instance(place: SourcePlace, name: string | null, parameters: readonly Parameter[]): ModuleInstance {
    this.take('INSTANCE')
    const module = this.name('the name of a module')
    const substitution = (): readonly [string, Expression] => {
      const replaced = this.token.text
      this.at++
      this.take('<-')
      return [replaced, this.argument(true)]
    }
    return { kind: 'instance', name, parameters, module, substitutions: this.skip('WITH') ? this.list(substitution) : [], place }
  }
}
