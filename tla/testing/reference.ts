/**
 * A naive reference interpreter for differential tests. It evaluates by substitution without caching, and finds steps by testing every pair
 * of states.
 */

import { languageOperators } from '../library/language.ts'
import { builtinModules } from '../library/modules.ts'
import { applyFunction } from '../semantics/machine.ts'
import { parseModule } from '../syntax/parser.ts'
import type { Bound, Definition, Expression, Parameter } from '../syntax/tree.ts'
import { applyExcept, elementsOf, equal, functionsFrom, isTrue, materialize, productOf, recordsOf } from '../values/operators.ts'
import { type FunctionValue, functionOf, type Operand, sequence, setOf, type TlaValue } from '../values/value.ts'

type NameBinding =
  | { readonly value: Operand }
  | { readonly parameters: readonly Parameter[]; readonly body: Expression; readonly names: Environment }

class Environment {
  readonly #own: Map<string, NameBinding>
  readonly #outer: Environment | null
  constructor(outer: Environment | null, own: Iterable<readonly [string, NameBinding]> = []) {
    this.#outer = outer
    this.#own = new Map(own)
  }
  get(name: string): NameBinding | undefined {
    return this.#own.get(name) ?? this.#outer?.get(name)
  }
  define(definitions: readonly Definition[]): this {
    for (const one of definitions)
      if (one.kind === 'operator') this.#own.set(one.name, { parameters: one.parameters, body: one.body, names: this })
      else if (one.kind === 'function') this.#own.set(one.name, { parameters: [], body: { ...one, place: one.body.place }, names: this })
    return this
  }
}

/** A state is a record of its variables. */
type State = FunctionValue

/** A weak or strong fairness condition on the action named by `steps`. */
export interface ReferenceFairness {
  readonly isStrong: boolean
  readonly steps: string
}

export class Reference {
  /** The elements of `States`. */
  readonly states: readonly State[]
  readonly #names = new Environment(null)

  constructor(text: string) {
    this.#names.define(parseModule(text, 'Test.tla').units as readonly Definition[])
    this.states = elementsOf(this.#of('States', null, null)) as readonly State[]
  }

  holds(name: string, now: State, next: State | null = null): boolean {
    return isTrue(this.#of(name, now, next))
  }

  /** Returns the reachable states by BFS level, and records their successors. */
  levels(): readonly (readonly State[])[] {
    const levels: State[][] = []
    let level = this.states.filter((state) => this.holds('Init', state))
    while (level.length > 0) {
      levels.push(level)
      for (const state of level)
        this.#next.set(
          state,
          this.states.filter((next) => this.holds('Next', state, next)),
        )
      level = [...new Set(level.flatMap((state) => this.#next.get(state) as State[]))].filter((next) => !this.#next.has(next))
    }
    return levels
  }
  readonly #next = new Map<State, readonly State[]>()

  holdsOfSteps(name: string): boolean {
    return [...this.#next].every(([state, all]) => all.every((next) => next === state || this.holds(name, state, next)))
  }

  /** Returns true if a fair behaviour can stay within `among` forever while visiting a state that satisfies `some` infinitely often. */
  canStay(among: readonly State[], some: (state: State) => boolean, promises: readonly ReferenceFairness[]): boolean {
    const reached = new Map(among.map((state) => [state, this.#reachedFrom(state, new Set(among))]))
    return among.some((state) => {
      const loop = [...(reached.get(state) as ReadonlySet<State>)].filter((other) => reached.get(other)?.has(state))
      // Check each strongly connected component once, from its first state.
      if (loop.some((other) => among.indexOf(other) < among.indexOf(state)) || !loop.some(some)) return false
      const isTaken = ({ steps }: ReferenceFairness): boolean =>
        loop.some((from) => (this.#next.get(from) ?? []).some((to) => loop.includes(to) && this.holds(steps, from, to)))
      const isPossible = ({ steps }: ReferenceFairness, from: State): boolean => this.states.some((to) => this.holds(steps, from, to))
      for (const promise of promises) {
        if (isTaken(promise)) continue
        const others = loop.filter((from) => !isPossible(promise, from))
        if (others.length === 0) return false
        if (promise.isStrong && others.length < loop.length) return this.canStay(others, some, promises)
      }
      return true
    })
  }

  /** Returns true if `from ~> to` holds in every fair behaviour. */
  leads(
    all: readonly State[],
    from: (state: State) => boolean,
    to: (state: State) => boolean,
    promises: readonly ReferenceFairness[],
  ): boolean {
    const without = new Set(all.filter((state) => !to(state)))
    return ![...without].some((state) => from(state) && this.canStay([...this.#reachedFrom(state, without)], () => true, promises))
  }

  #reachedFrom(start: State, among: ReadonlySet<State>): ReadonlySet<State> {
    const reached = new Set([start])
    for (const state of reached) for (const next of this.#next.get(state) ?? []) if (among.has(next)) reached.add(next)
    return reached
  }

  #of(name: string, now: State | null, next: State | null): Operand {
    const place = { module: 'Test', line: 1, column: 1 }
    return this.#value({ place, kind: 'name', name, args: [], path: [] }, this.#names, now, next)
  }

  #value(e: Expression, names: Environment, now: State | null, next: State | null): Operand {
    const of = (one: Expression, at = names): TlaValue => materialize(this.#value(one, at, now, next))
    const is = (one: Expression, at = names): boolean => isTrue(of(one, at))
    const within = (bounds: readonly Bound[]): Environment[] =>
      bounds.reduce<Environment[]>(
        (all, { names: bound, set }) =>
          bound.reduce<Environment[]>(
            (some, name) =>
              some.flatMap((at) =>
                elementsOf(this.#value(set as Expression, names, now, next)).map((value) => new Environment(at, boundTo(name, value))),
              ),
            all,
          ),
        [names],
      )
    const tuple = (bounds: readonly Bound[], at: Environment): TlaValue => {
      const values = bounds.flatMap((bound) => bound.names.map((name) => valueOf(name, at)))
      return values.length === 1 ? (values[0] as TlaValue) : sequence(values)
    }
    switch (e.kind) {
      case 'literal':
        return e.value
      case 'name':
        return this.#named(e, names, now, next)
      case 'and':
        return e.parts.every((part) => is(part))
      case 'or':
        return e.parts.some((part) => is(part))
      case 'if':
        return is(e.test) ? of(e.then) : of(e.else)
      case 'case':
        return of((e.arms.find(([test]) => is(test))?.[1] ?? e.other) as Expression)
      case 'let':
        return of(e.body, new Environment(names).define(e.definitions))
      case 'exists':
        return within(e.bounds).some((at) => is(e.body, at))
      case 'forall':
        return within(e.bounds).every((at) => is(e.body, at))
      case 'choose':
        return tuple([e.bound], within([e.bound]).find((at) => is(e.body, at)) as Environment)
      case 'filter':
        return setOf(
          within([e.bound])
            .filter((at) => is(e.body, at))
            .map((at) => tuple([e.bound], at)),
        )
      case 'map':
        return setOf(within(e.bounds).map((at) => of(e.body, at)))
      case 'function':
        return functionOf(within(e.bounds).map((at) => [tuple(e.bounds, at), of(e.body, at)]))
      case 'set':
        return setOf(e.elements.map((element) => of(element)))
      case 'tuple':
        return sequence(e.elements.map((element) => of(element)))
      case 'record':
        return functionOf(e.fields.map(([name, value]) => [name, of(value)]))
      case 'records':
        return recordsOf(e.fields.map(([name, set]) => [name, of(set)]))
      case 'product':
        return productOf(e.factors.map((factor) => of(factor)))
      case 'functions':
        return functionsFrom(of(e.from), of(e.to))
      case 'apply':
        return applyFunction(of(e.function), of(e.argument))
      case 'except':
        return e.updates.reduce(
          (whole, { path, value }) =>
            materialize(
              applyExcept(
                whole,
                path.map((key) => of(key)),
                (old) => of(value, new Environment(names, [['@', { value: materialize(old) }]])),
              ),
            ),
          of(e.function),
        )
      case 'prime':
        return this.#value(e.body, names, next, null)
      case 'unchanged':
        return equal(of(e.body), this.#value(e.body, names, next, null))
      case 'box':
        return is(e.action) || is({ place: e.place, kind: 'unchanged', body: e.variables })
      case 'angle':
        return is(e.action) && !is({ place: e.place, kind: 'unchanged', body: e.variables })
      case 'enabled':
        return this.states.some((other) => isTrue(this.#value(e.body, names, now, other)))
      default:
        throw new Error(`the reference does not know ${e.kind}`)
    }
  }

  #named({ name, args }: Extract<Expression, { kind: 'name' }>, names: Environment, now: State | null, next: State | null): Operand {
    const meaning = names.get(name)
    const value = (one: Expression): Operand => this.#value(one, names, now, next)
    if (meaning === undefined) {
      const place = now?.indexOf(name) ?? -1
      if (place >= 0) return now?.values[place] as TlaValue
      if (name === '~') return !isTrue(value(args[0] as Expression))
      if (name === '=>') return !isTrue(value(args[0] as Expression)) || isTrue(value(args[1] as Expression))
      if (name === '\\cdot')
        return this.states.some(
          (between) =>
            isTrue(this.#value(args[0] as Expression, names, now, between)) &&
            isTrue(this.#value(args[1] as Expression, names, between, next)),
        )
      const known = languageOperators[name] ?? [...builtinModules.values()].find(({ operators }) => name in operators)?.operators[name]
      if (known?.kind === 'value') return known.value
      if (known?.kind !== 'native') throw new Error(`${name} is not defined`)
      const operands = args.map(value)
      return name === '<=>' ? operands[0] === operands[1] : (known.run as (...all: readonly Operand[]) => Operand)(...operands)
    }
    if ('value' in meaning) return meaning.value
    const given = meaning.parameters.map((parameter, i): [string, NameBinding] => [
      parameter.name,
      argumentOf(args[i] as Expression, names),
    ])
    return this.#value(meaning.body, new Environment(meaning.names, given), now, next)
  }
}

/** Binds an operator argument by name, capturing the caller's scope. */
function argumentOf(e: Expression, names: Environment): NameBinding {
  if (e.kind === 'lambda') return { parameters: e.parameters, body: e.body, names }
  const meaning = e.kind === 'name' && e.args.length === 0 ? names.get(e.name) : undefined
  return meaning ?? { parameters: [], body: e, names }
}

function boundTo(name: string | readonly string[], value: TlaValue): [string, NameBinding][] {
  if (typeof name === 'string') return [[name, { value }]]
  return name.map((one, i) => [one, { value: (value as FunctionValue).values[i] as TlaValue }])
}

function valueOf(name: string | readonly string[], names: Environment): TlaValue {
  if (typeof name !== 'string') return sequence(name.map((one) => valueOf(one, names)))
  return (names.get(name) as { readonly value: TlaValue }).value
}
