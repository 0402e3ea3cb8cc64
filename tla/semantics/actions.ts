/** Actions as searches: each way to make one true is a next state. */
import { contains, type ExceptUpdate, type Expression, isBare } from '../syntax/tree.ts'
import { elementsOf, equal, isIn, isInfinite, listed } from '../values/operators.ts'
import type { TlaValue } from '../values/value.ts'
import { bind, conditionOf } from './binders.ts'
import { enter } from './calls.ts'
import { mentions, singles } from './candidates.ts'
import { failure, type Go, placed, ReadTooEarly } from './code.ts'
import type { Compiler } from './expressions.ts'
import { updateOf } from './functions.ts'
import { newLocals } from './locals.ts'
import { type Patch, type SetPatch, same, type TlaMachine } from './machine.ts'
import { partAt, type VariablePart } from './parts.ts'
import { isUnrolling, unrolled } from './recursion.ts'
import { type Binding, lateLocals, type Mode, type Operator, type Scope } from './scope.ts'
import { composition } from './standard.ts'

/** What tells the ways apart: the elements that were chosen on the way. */
export class Choices {
  /** How many places there are where something is chosen. */
  count = 0
  readonly made: TlaValue[] = []

  take(value: TlaValue, go: Go): boolean {
    this.made.push(value)
    const isEnough = go()
    this.made.pop()
    return isEnough
  }
}

export class Actions {
  readonly #compiler: Compiler
  readonly #machine: TlaMachine
  readonly choices: Choices = new Choices()
  /** How many places there are where a variable can get its next value. */
  #assignments = 0

  constructor(compiler: Compiler) {
    this.#compiler = compiler
    this.#machine = compiler.machine
  }

  /**
   * Runs `then` for every way to make the action true.
   * @param mode `next` for initial states, where a variable without a prime gets its value
   */
  search(e: Expression, scope: Scope, mode: Mode, then: Go): Go {
    const compiler = this.#compiler
    const { place } = e
    switch (e.kind) {
      case 'and':
        return e.parts.reduceRight<Go>((go, part) => this.search(part, scope, mode, go), then)
      case 'or': {
        if (this.#isPredicate(e, scope, mode)) return this.#test(e, scope, mode, then)
        this.choices.count++
        const ways = e.parts.map((part) => this.search(part, scope, mode, then))
        return () => ways.some((way) => way())
      }
      case 'exists': {
        if (this.#isPredicate(e, scope, mode)) return this.#test(e, scope, mode, then)
        const binder = bind(compiler, e.bounds, scope, mode, e.body)
        this.choices.count++
        const inner = this.search(e.body, binder.scope, mode, then)
        const { locals } = this.#machine
        const chosen = e.bounds.flatMap(({ names }) => names.flat()).map((name) => binder.scope.get(name))
        const slots = chosen.flatMap((binding) => (binding?.kind === 'local' ? [binding.slot] : []))
        const step = slots.reduceRight<Go>((go, slot) => () => this.choices.take(locals[slot] as TlaValue, go), inner)
        return placed(place, binder.loop(step))
      }
      case 'forall':
        return this.#forEvery(e, scope, mode, then)
      case 'if': {
        const test = compiler.test(e.test, scope, mode)
        const [yes, no] = [this.search(e.then, scope, mode, then), this.search(e.else, scope, mode, then)]
        return () => (test.run() ? yes() : no())
      }
      case 'case': {
        const arms = e.arms.map(([test, value]) => ({ test: compiler.test(test, scope, mode), go: this.search(value, scope, mode, then) }))
        const other = e.other === null ? null : this.search(e.other, scope, mode, then)
        return () => {
          for (const { test, go } of arms) if (test.run()) return go()
          if (other !== null) return other()
          throw failure(place, compiler.noCase(e, scope, mode))
        }
      }
      case 'let': {
        const { scope: inner, fresh } = compiler.define(e.definitions, scope)
        return this.#fresh(fresh, this.search(e.body, inner, mode, then))
      }
      case 'unchanged':
        return this.#unchanged(e.body, scope, then)
      case 'box':
      case 'angle':
        if (e.kind === 'angle')
          return this.search(
            {
              place,
              kind: 'and',
              parts: [e.action, { place, kind: 'name', name: '~', args: [{ place, kind: 'unchanged', body: e.variables }], path: [] }],
            },
            scope,
            mode,
            then,
          )
        return this.search({ place, kind: 'or', parts: [e.action, { place, kind: 'unchanged', body: e.variables }] }, scope, mode, then)
      case 'name':
        return this.#name(e, scope, mode, then)
      default:
        return this.#test(e, scope, mode, then)
    }
  }

  /** What is said of every element can give variables their next values, as a conjunction can. */
  #forEvery(e: Extract<Expression, { kind: 'exists' | 'forall' }>, scope: Scope, mode: Mode, then: Go): Go {
    const test = this.#test(e, scope, mode, then)
    if (this.#isPredicate(e, scope, mode)) return test
    const { locals } = this.#machine
    const [{ count }, assigned] = [this.choices, this.#assignments]
    const binder = bind(this.#compiler, e.bounds, scope, mode, conditionOf(e))
    /** Of each element the locals in which it is bound; and which comes next. */
    let [elements, next]: [readonly (readonly unknown[])[], number] = [[], 0]
    const onward = (): boolean => {
      const kept = [...locals]
      const element = elements[next++]
      if (element !== undefined) locals.splice(0, element.length, ...(element as typeof locals))
      const isEnough = element === undefined ? then() : one()
      next--
      locals.splice(0, kept.length, ...kept)
      return isEnough
    }
    const one = this.search(e.body, binder.scope, mode, onward)
    if (this.#assignments === assigned) {
      this.choices.count = count
      return test
    }
    return placed(e.place, () => {
      const outer = [elements, next] as const
      const found: (readonly unknown[])[] = []
      binder.loop(() => {
        found.push([...locals])
        return false
      })()
      ;[elements, next] = [found, 0]
      const isEnough = onward()
      ;[elements, next] = outer
      return isEnough
    })
  }

  /** Whether it says nothing of the next state: then it is true or false, in however many ways. */
  #isPredicate(e: Expression, scope: Scope, mode: Mode): boolean {
    return mode === 'now' && this.#compiler.code(e, scope, mode).level < 2
  }

  #test(e: Expression, scope: Scope, mode: Mode, then: Go): Go {
    const { run } = this.#compiler.test(e, scope, mode)
    return () => run() && then()
  }

  #name(e: Extract<Expression, { kind: 'name' }>, scope: Scope, mode: Mode, then: Go): Go {
    const [left, right] = e.args
    if (left !== undefined && right !== undefined && (e.name === '=' || e.name === '\\in') && e.path.length === 0) {
      const variable = this.#assigned(left, scope, mode)
      if (variable !== null)
        return placed(
          e.place,
          e.name === '=' ? this.#assign(variable, right, scope, mode, then) : this.#choose(variable, right, scope, mode, then),
        )
    }
    if (left !== undefined && right !== undefined && e.name === '=>' && e.path.length === 0)
      return this.#implied(e, left, right, scope, mode, then)
    const { binding } = this.#compiler.resolve(e, scope)
    if (binding === composition) return this.#compose(left as Expression, right as Expression, scope, then)
    if (binding.kind === 'operator')
      return binding.isRecursive ? this.#recursive(binding, e, scope, mode, then) : this.#call(binding, e, scope, mode, then)
    // An argument or a definition of LET can say what a variable begins with.
    if (binding.kind === 'expression' || (binding.kind === 'late' && mode === 'next'))
      return this.search(binding.body, binding.scope, mode, then)
    return this.#test(e, scope, mode, then)
  }

  /** Steps of stored traces have no argument for what is chosen behind `=>`, so nothing there is counted. */
  #implied(e: Expression, condition: Expression, action: Expression, scope: Scope, mode: Mode, then: Go): Go {
    if (this.#isPredicate(action, scope, mode)) return this.#test(e, scope, mode, then)
    const [{ count }, assigned] = [this.choices, this.#assignments]
    const { run: isSo } = this.#compiler.test(condition, scope, mode)
    const search = this.search(action, scope, mode, then)
    this.choices.count = count
    this.#assignments = assigned
    return testOrSearch(this.#compiler.test(e, scope, mode).run, () => (isSo() ? search() : then()), then)
  }

  #call(operator: Operator, { args, place }: Extract<Expression, { kind: 'name' }>, scope: Scope, mode: Mode, then: Go): Go {
    const { scope: inner, fresh } = enter(this.#compiler, operator, args, scope, place)
    return this.#fresh(fresh, this.search(operator.body, inner, mode, then))
  }

  /** It is a test as long as all that it reads has a value: a search would go on behind the `\/` that ends the recursion. */
  #recursive(operator: Operator, e: Extract<Expression, { kind: 'name' }>, scope: Scope, mode: Mode, then: Go): Go {
    const { code, run: test } = this.#compiler.test(e, scope, mode)
    const isInner = isUnrolling()
    if (!isInner && code.level < 2) return () => test() && then()
    const [{ count }, assigned] = [this.choices, this.#assignments]
    const call = unrolled(this.#compiler, operator, () => this.#call(operator, e, scope, mode, then))
    if (!isInner && this.#assignments === assigned) {
      this.choices.count = count
      return () => test() && then()
    }
    return testOrSearch(test, placed(e.place, call), then)
  }

  /** One step and then another, as one. */
  #compose(first: Expression, second: Expression, scope: Scope, then: Go): Go {
    const machine = this.#machine
    const { choices } = this
    let found: { readonly values: readonly TlaValue[]; readonly made: readonly TlaValue[] }[] = []
    const ofState = lateLocals(scope)
    const further = this.search(second, scope, 'now', () => {
      found.push({ values: machine.names.map((_, variable) => machine.nextOf(variable)), made: [...choices.made] })
      return false
    })
    const both = this.search(first, scope, 'now', () => machine.inNext(further, ofState))
    return () => {
      const [outer, given, made] = [found, machine.next, [...choices.made]]
      found = []
      machine.next = machine.names.map(() => undefined)
      both()
      const all = found
      found = outer
      machine.next = given
      const known = machine.names.map((_, variable) => (given[variable] === undefined ? undefined : machine.nextOf(variable)))
      const isEnough = all.some((one) => {
        if (known.some((value, variable) => value !== undefined && value !== one.values[variable])) return false
        machine.next = one.values.map((value) => ({ value }))
        choices.made.splice(0, choices.made.length, ...one.made)
        return then()
      })
      machine.next = given
      choices.made.splice(0, choices.made.length, ...made)
      return isEnough
    }
  }

  /** The variable of `x'`, or of `x` in an initial state. */
  #assigned(e: Expression, scope: Scope, mode: Mode): number | null {
    if (mode === 'next') return this.#variable(e, scope)
    if (e.kind === 'prime') return this.#variable(e.body, scope)
    // An argument may be a variable's next value: Send(m, memory, memory').
    const binding = e.kind === 'name' && e.args.length === 0 && e.path.length === 0 ? scope.get(e.name) : undefined
    return binding?.kind === 'expression' ? this.#assigned(binding.body, binding.scope, mode) : null
  }

  #variable(e: Expression, scope: Scope): number | null {
    if (e.kind !== 'name' || e.args.length > 0 || scope.get(e.path[0]?.name ?? e.name) === undefined) return null
    const { binding } = this.#compiler.resolve(e, scope)
    if (binding.kind === 'expression' && binding.mapped !== undefined)
      return this.#compiler.isFree(binding.mapped)
        ? this.#compiler.mappedVariable(binding, binding.mapped)
        : this.#variable(binding.body, binding.scope)
    if (binding.kind === 'late' || (binding.kind === 'operator' && binding.parameters.length === 0 && !binding.isRecursive))
      return this.#variable(binding.body, binding.scope)
    return binding.kind === 'variable' ? binding.index : null
  }

  #assign(variable: number, e: Expression, scope: Scope, mode: Mode, then: Go): Go {
    const machine = this.#machine
    this.#assignments++
    if (mode === 'now' && this.#variable(e, scope) === variable) return this.#keep(variable, then)
    const isKept = mode === 'now' && variable < machine.names.length
    const patch = isKept
      ? (this.#patch(variable, e, scope) ?? this.#setPatch(variable, e, scope) ?? this.#elementPatch(variable, e, scope))
      : null
    const { run } = this.#compiler.code(e, scope, mode)
    return () => {
      if (machine.next[variable] !== undefined) return equal(machine.nextOf(variable), run()) && then()
      machine.next[variable] = patch?.() ?? { value: listed(run()) }
      const isEnough = then()
      machine.next[variable] = undefined
      return isEnough
    }
  }

  #keep(variable: number, then: Go): Go {
    const machine = this.#machine
    this.#assignments++
    return () => {
      if (machine.next[variable] !== undefined)
        return (machine.next[variable] === same || equal(machine.nextOf(variable), machine.now(variable))) && then()
      machine.next[variable] = same
      const isEnough = then()
      machine.next[variable] = undefined
      return isEnough
    }
  }

  /** `[x EXCEPT ![i] = ...]` of a function that is kept element by element needs no other element. */
  #patch(variable: number, e: Expression, scope: Scope): (() => Patch | null) | null {
    if (e.kind !== 'except' || this.#variable(e.function, scope) !== variable) return null
    const machine = this.#machine
    const updates = e.updates.flatMap(inside).map((update) => updateOf(this.#compiler, update, scope, 'now'))
    return () => {
      const { store } = machine
      const root = store?.partsOf(variable) ?? null
      if (store === null || root === null || root.domain === null) return null
      const changes = new Map<VariablePart, TlaValue>()
      for (const { path, change } of updates) {
        const to = path()
        const part = partAt(root, to)
        // One within another: the function is changed as a whole.
        if (part === null || [...changes.keys()].some((other) => other.path.length !== part.path.length)) return null
        // In this state, it may be a function with another domain.
        const old = changes.get(part) ?? store.part(part)
        if (old === null) return null
        changes.set(part, change(old, to.slice(part.path.length)))
      }
      return { changes }
    }
  }

  /** `[i \in S |-> ... x[i] ...]` needs no element that stays as it is, and the function as a whole need not be made. */
  #elementPatch(variable: number, e: Expression, scope: Scope): (() => Patch | null) | null {
    if (e.kind === 'let') {
      const { scope: inner, fresh } = this.#compiler.define(e.definitions, scope)
      const patch = this.#elementPatch(variable, e.body, inner)
      return patch && this.#fresh(fresh, patch)
    }
    if (e.kind !== 'function') return null
    const [{ name, set } = { name: [], set: null }, ...others] = singles(e.bounds)
    if (typeof name !== 'string' || set === null || others.length > 0) return null
    const compiler = this.#compiler
    const names: [string, Binding][] = []
    const assign = newLocals(compiler, name, names)
    const inner = scope.with(names)
    const isElement = (part: Expression): boolean =>
      part.kind === 'apply' &&
      isBare(part.argument) &&
      part.argument.name === name &&
      isBare(part.function) &&
      this.#variable(part.function, inner) === variable
    // A patch reads the function, which is not worth it where the rule does not.
    if (!contains(e.body, isElement)) return null
    /** What an element becomes; `null` where it stays. */
    const elementBy = (body: Expression): (() => TlaValue | null) => {
      if (body.kind === 'if') {
        const { run: test } = compiler.test(body.test, inner, 'now')
        const [yes, no] = [elementBy(body.then), elementBy(body.else)]
        return () => (test() ? yes() : no())
      }
      if (isElement(body)) return () => null
      const { run } = compiler.code(body, inner, 'now')
      return () => listed(run())
    }
    const element = elementBy(e.body)
    const { run: domain } = compiler.code(set, scope, 'now')
    const machine = this.#machine
    return () => {
      const { store } = machine
      const root = store?.partsOf(variable) ?? null
      if (store === null || root === null || root.domain === null || listed(domain()) !== root.domain) return null
      const changes = new Map<VariablePart, TlaValue>()
      for (const part of root.parts) {
        assign(part.path.at(-1) as TlaValue)
        const value = element()
        if (value !== null) changes.set(part, value)
      }
      const [known = root.parts[0] as VariablePart] = changes.keys()
      // In this state, it may be a function with another domain.
      return store.part(known) === null ? null : { changes }
    }
  }

  /** `x \cup {a}` and `x \ {a}`, of a set that is kept element by element. */
  #setPatch(variable: number, e: Expression, scope: Scope): (() => SetPatch | null) | null {
    if (e.kind !== 'name' || e.path.length > 0 || !['\\cup', '\\'].includes(e.name)) return null
    const [left, right] = e.args as [Expression, Expression]
    const isLeft = this.#variable(left, scope) === variable
    if (!isLeft && (e.name === '\\' || this.#variable(right, scope) !== variable)) return null
    const machine = this.#machine
    const { run } = this.#compiler.code(isLeft ? right : left, scope, 'now')
    return () => {
      if ((machine.store?.has(variable, false) ?? null) === null) return null
      const given = run()
      if (isInfinite(given)) return null
      const elements = elementsOf(given)
      return e.name === '\\' ? { added: [], removed: elements } : { added: elements, removed: [] }
    }
  }

  #choose(variable: number, set: Expression, scope: Scope, mode: Mode, then: Go): Go {
    const machine = this.#machine
    this.#assignments++
    this.choices.count++
    const { run } = this.#compiler.code(set, scope, mode)
    return () => {
      if (machine.next[variable] !== undefined) return isIn(machine.nextOf(variable), run()) && then()
      for (const value of elementsOf(run())) {
        machine.next[variable] = { value }
        const isEnough = this.choices.take(value, then)
        machine.next[variable] = undefined
        if (isEnough) return true
      }
      return false
    }
  }

  #unchanged(e: Expression, scope: Scope, then: Go): Go {
    if (e.kind === 'tuple') return e.elements.reduceRight<Go>((go, element) => this.#unchanged(element, scope, go), then)
    if (e.kind === 'name') {
      const variable = this.#variable(e, scope)
      if (variable !== null) return this.#keep(variable, then)
      const { binding } = this.#compiler.resolve(e, scope)
      if (binding.kind === 'operator' && binding.parameters.length === 0) return this.#unchanged(binding.body, binding.scope, then)
      if (binding.kind === 'expression' || binding.kind === 'late') return this.#unchanged(binding.body, binding.scope, then)
    }
    return this.#test({ place: e.place, kind: 'unchanged', body: e }, scope, 'now', then)
  }

  #fresh<T>(fresh: readonly number[], go: () => T): () => T {
    if (fresh.length === 0) return go
    const { locals } = this.#machine
    return () => {
      for (const slot of fresh) locals[slot] = undefined
      return go()
    }
  }
}

/** Searches only where the test reads a variable that has no next value yet. */
function testOrSearch(test: () => boolean, search: Go, then: Go): Go {
  return () => {
    try {
      if (!test()) return false
    } catch (error) {
      if (error instanceof ReadTooEarly) return search()
      throw error
    }
    return then()
  }
}

/** `![a] = [@ EXCEPT !.b = 1]` says `![a].b = 1`. */
function inside(update: ExceptUpdate): ExceptUpdate[] {
  const { path, value } = update
  if (value.kind !== 'except' || value.function.kind !== 'name' || value.function.name !== '@') return [update]
  if (value.updates.some((inner) => mentions(inner.path, '@'))) return [update]
  return value.updates.flatMap((inner) => inside({ path: [...path, ...inner.path], value: inner.value }))
}
