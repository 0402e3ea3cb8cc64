/** Modules as trees. */
import { UserError } from '../../core/errors.ts'
import { ExpressionParser } from './expressions.ts'
import { moduleTokens, placeText, type Token } from './tokens.ts'
import type { Definition, Expression, Module, ModuleInstance, Parameter, SourcePlace, Unit } from './tree.ts'
import { infix, postfix, steps, theorems } from './words.ts'

export function parseModule(text: string, file: string): Module {
  return new ModuleParser(moduleTokens(text, file), text).module()
}

/** What a unit declares or defines. RECURSIVE only announces that. */
function namesOf(unit: Unit): readonly string[] {
  if (unit.kind === 'local') return namesOf(unit.definition)
  if (unit.kind === 'constants' || unit.kind === 'variables') return unit.names
  return 'name' in unit && unit.name !== null ? [unit.name] : []
}

/** Whether an expression has a name in it, and does not bind that anywhere. */
function uses(body: Expression, name: string): boolean {
  let [isUsed, isBound] = [false, false]
  const look = (node: unknown): void => {
    if (typeof node !== 'object' || node === null) return
    const {
      kind,
      name: own,
      names,
      path,
    } = node as { kind?: string; name?: unknown; names?: readonly unknown[]; path?: readonly unknown[] }
    if (own === name && kind === 'name') isUsed ||= path?.length === 0
    else isBound ||= own === name || names?.flat().includes(name) === true
    for (const part of Object.values(node)) look(part)
  }
  look(body)
  return isUsed && !isBound
}

class ModuleParser extends ExpressionParser {
  readonly #source: string
  /** What RECURSIVE has announced. */
  readonly #recursive: Set<string> = new Set()

  constructor(tokens: readonly Token[], source: string) {
    super(tokens)
    this.#source = source
  }

  module(): Module {
    this.take('----')
    this.take('MODULE')
    const name = this.name('the name of the module')
    this.take('----')
    const extended = this.skip('EXTENDS') ? this.list(() => ({ place: this.place, name: this.name('the name of a module') })) : []
    const units: Unit[] = []
    const names = new Set<string>()
    while (!this.skip('====')) {
      const place = this.place
      if (this.token.kind === 'end') this.fail('==== at the end of the module')
      if (this.is('----') && this.peek(1).text === 'MODULE') units.push({ kind: 'module', module: this.module(), place })
      else if (!this.skip('----')) {
        const more = this.#unit()
        for (const one of more.flatMap(namesOf)) this.once(names, one, place)
        units.push(...more)
      }
    }
    return { name, extends: extended, units }
  }

  #unit(): Unit[] {
    if (this.skip('CONSTANT', 'CONSTANTS')) return [{ kind: 'constants', names: this.list(() => this.parameter().name) }]
    if (this.skip('VARIABLE', 'VARIABLES')) return [{ kind: 'variables', names: this.list(() => this.name('the name of a variable')) }]
    if (this.skip('ASSUME', 'ASSUMPTION', 'AXIOM')) {
      const place = this.place
      if (this.peek(1).text !== '==') return [{ kind: 'assume', body: this.expression() }]
      const name = this.word()
      this.take('==')
      const named: Definition = { kind: 'operator', name, parameters: [], ...this.#body() }
      return [named, { kind: 'assume', body: { place, kind: 'name', name, args: [], path: [] } }]
    }
    if (theorems.includes(this.token.text) || steps.includes(this.token.text)) {
      return this.#theorem()
    }
    return [this.skip('LOCAL') ? { kind: 'local', definition: this.definition() } : this.definition()]
  }

  /** Theorems are for provers, and are read only for their names: what follows up to the next unit is a proof. */
  #theorem(): Unit[] {
    const { column } = this.token
    const named = this.attempt((): Unit | null => {
      this.at++
      const name = this.word()
      return this.skip('==') ? { kind: 'operator', name, parameters: [], ...this.#body() } : null
    })
    if (named !== null) this.at--
    do this.at++
    while (!(this.token.kind === 'end' || (this.isFirstOfLine && this.token.column <= column && !this.#isProof)))
    return named === null ? [] : [named]
  }

  get #isProof(): boolean {
    return steps.includes(this.token.text) || this.isStep
  }

  definition(): Definition {
    const place = this.place
    if (this.skip('RECURSIVE')) {
      const names = this.list(() => this.parameter().name)
      for (const name of names) this.#recursive.add(name)
      return { kind: 'recursive', names }
    }
    if (this.is('INSTANCE')) return this.#instance(null, [], place)
    // -. a == ...
    if (this.is('-') && this.peek(1).text === '.') {
      this.at += 2
      const parameter = { name: this.word(), arity: 0 }
      this.take('==')
      return { kind: 'operator', name: '-.', parameters: [parameter], ...this.#body() }
    }
    // a^+ == ...
    if (postfix.includes(this.peek(1).text) && this.peek(2).text === '==') {
      const [{ text }, name] = [this.token, this.peek(1).text]
      this.at += 3
      return { kind: 'operator', name, parameters: [{ name: text, arity: 0 }], ...this.#body() }
    }
    // a ++ b == ...
    const sign = this.peek(1)
    if (this.token.kind === 'word' && sign.kind === 'sign' && infix.has(sign.text) && this.peek(3).text === '==') {
      const parameters = [this.token, this.peek(2)].map(({ text }) => ({ name: text, arity: 0 }))
      this.at += 4
      return { kind: 'operator', name: sign.text, parameters, ...this.#body() }
    }
    const name = this.name('a definition')
    if (this.skip('[')) {
      const bounds = this.bounds()
      this.take(']')
      this.take('==')
      return { kind: 'function', name, bounds, body: this.expression() }
    }
    const parameters = this.skip('(') ? this.list(() => this.parameter()) : []
    if (parameters.length > 0) this.take(')')
    this.take('==')
    if (this.is('INSTANCE')) return this.#instance(name, parameters, place)
    const { body, text } = this.#body()
    if (!this.#recursive.has(name) && !parameters.some((parameter) => parameter.name === name) && uses(body, name))
      throw new UserError('bad-file', `${placeText(place)}: ${name} refers to itself; declare it with RECURSIVE`)
    return { kind: 'operator', name, parameters, body, text }
  }

  #body(): Pick<Extract<Definition, { kind: 'operator' }>, 'body' | 'text'> {
    const { from } = this.token
    const body = this.expression()
    return {
      body,
      text: this.#source
        .slice(from, this.peek(-1).to)
        .replace(/\\\*.*$|\(\*.*?\*\)/gms, ' ')
        .replace(/\s+/g, ' '),
    }
  }

  #instance(name: string | null, parameters: readonly Parameter[], place: SourcePlace): ModuleInstance {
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

  /** `x`, `Op(_, _)` or `_ + _`. */
  parameter(): Parameter {
    if (this.skip('_')) {
      const name = this.token.text
      this.at++
      if (!this.skip('_')) return { name, arity: 1 }
      return { name, arity: 2 }
    }
    const name = this.name('a name')
    if (!this.skip('(')) return { name, arity: 0 }
    const arity = this.list(() => this.take('_')).length
    this.take(')')
    return { name, arity }
  }
}
