/**
 * Compiles actions to backtracking searches for next states, following TLC (Specifying Systems, section 14.2.6).
 *
 * Conjuncts run left to right. If the left side of `=`, `\in` or `\subseteq` unfolds to a primed variable that has no value yet, that
 * variable is assigned, and otherwise the formula is a test. Disjunctions and `\E` branch.
 *
 * The code is in continuation-passing style: each part calls its continuation once per solution, and undoes its assignments when
 * that returns.
 */

import { poll } from '../../core/halt.ts'
import { composition } from '../library/language.ts'
import { TlaLevel } from '../resolve/levels.ts'
import { type Expression, type NameExpression, nameExpression } from '../syntax/tree.ts'
import { elementsOf, equal, isIn, materialize } from '../values/operators.ts'
import { type TlaValue, textOf } from '../values/value.ts'
import { bind, collector, conditionOf } from './binders.ts'
import { bindArguments } from './calls.ts'
import { type Continuation, failure, UnassignedReadError, withLocation } from './code.ts'
import type { Compiler } from './expressions.ts'
import { compileFunctionDefinition } from './functions.ts'
import { newLocals, withClearedSlots } from './locals.ts'
import { applyFunction, type TlaMachine, unchangedMarker } from './machine.ts'
import { compilePatch } from './patches.ts'
import { isUnrolling, unrollCall } from './recursion.ts'
import { type Binding, lateLocals, type Mode, type Operator, type Scope } from './scope.ts'
import { Splitting } from './splitting.ts'
import { aliasedVariable, canUnfoldCall, mentionsNextState, primedVariable } from './variables.ts'

/** The nondeterministic choices on the current branch of the search. They distinguish the successors of one action. */
export class Choices {
  /** The number of choice points compiled so far. */
  count = 0
  readonly made: TlaValue[] = []

  take(value: TlaValue, go: Continuation): boolean {
    this.made.push(value)
    const shouldStop = go()
    this.made.pop()
    return shouldStop
  }
}

type Locals = Readonly<TlaMachine['locals']>

/** Consecutive UNCHANGED variables, which are distinct, and the search that follows them. */
interface UnchangedRun {
  readonly variables: readonly number[]
  readonly rest: Continuation
}

export class ActionCompiler {
  readonly #compiler: Compiler
  readonly #machine: TlaMachine
  readonly choices: Choices = new Choices()
  /** The number of assignments to primed variables compiled so far. */
  #assignments = 0
  /** The number of the `#assignments` that are in a region compiled by `#uncounted`. */
  #uncountedAssignments = 0
  /** The function definitions whose bodies are being compiled as actions. */
  readonly #applying: Set<Binding> = new Set()
  /** Whether the last inlined call of each operator had a choice point, and an assignment. */
  readonly #callCounts: WeakMap<Operator, { readonly chooses: boolean; readonly assigns: boolean }> = new WeakMap()
  readonly #conjunctions: Splitting
  readonly #unchangedRuns: WeakMap<Continuation, UnchangedRun> = new WeakMap()

  constructor(compiler: Compiler) {
    this.#compiler = compiler
    this.#machine = compiler.machine
    this.#conjunctions = new Splitting(compiler, 'and')
  }

  /**
   * Returns a function that calls `then` once for each solution of the action, until `then` returns true.
   *
   * @param mode `next` for an initial predicate, in which unprimed variables are assigned
   */
  search(e: Expression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    if ((e.kind !== 'or' && e.kind !== 'exists') || !this.#isPredicate(e, scope, mode)) return this.#branch(e, scope, mode, then)
    const test = this.#test(e, scope, mode, then)
    if (!this.#machine.hasSideEffects) return test
    // Until every variable is assigned, TLC continues once per true disjunct or witness. Registers can count the repetitions.
    const branch = this.#branch(e, scope, mode, then)
    return () => (this.#machine.next.includes(undefined) ? branch() : test())
  }

  #branch(e: Expression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const compiler = this.#compiler
    const { place } = e
    compiler.inlining.countExpression()
    switch (e.kind) {
      case 'and':
        return e.parts.reduceRight<Continuation>((go, part) => this.search(part, scope, mode, go), then)
      case 'or': {
        this.choices.count++
        const branches = e.parts.map((part) => this.search(part, scope, mode, then))
        return () => {
          for (let i = 0; i < branches.length; i++) if ((branches[i] as Continuation)()) return true
          return false
        }
      }
      case 'exists': {
        const binder = bind(compiler, e.bounds, scope, mode, e.body)
        this.choices.count++
        const inner = this.search(e.body, binder.scope, mode, then)
        const { locals } = this.#machine
        const chosen = e.bounds.flatMap(({ names }) => names.flat()).map((name) => binder.scope.get(name))
        const slots = chosen.flatMap((binding) => (binding?.kind === 'local' ? [binding.slot] : []))
        const step = slots.reduceRight<Continuation>((go, slot) => () => this.choices.take(locals[slot] as TlaValue, go), inner)
        return withLocation(place, binder.loop(step))
      }
      case 'forall':
        return this.#forall(e, scope, mode, then)
      case 'if': {
        const { run: test } = compiler.test(e.test, scope, mode)
        const [yes, no] = [this.search(e.then, scope, mode, then), this.search(e.else, scope, mode, then)]
        return () => (test() ? yes() : no())
      }
      case 'case': {
        const arms = e.arms.map(([test, value]) => ({ test: compiler.test(test, scope, mode), go: this.search(value, scope, mode, then) }))
        const other = e.other === null ? null : this.search(e.other, scope, mode, then)
        return () => {
          for (const { test, go } of arms) if (test.run()) return go()
          if (other !== null) return other()
          throw failure(place, compiler.noCaseMessage(e, scope, mode))
        }
      }
      case 'let': {
        const { scope: inner, fresh } = compiler.define(e.definitions, scope)
        return withClearedSlots(this.#machine, fresh, this.search(e.body, inner, mode, then))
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
      case 'apply':
        return this.#application(e, scope, mode, then)
      case 'name':
        return this.#name(e, scope, mode, then)
      default:
        return this.#test(e, scope, mode, then)
    }
  }

  /** Compiles `\A` as a conjunction over its elements, so that its body can assign primed variables. */
  #forall(e: Extract<Expression, { kind: 'exists' | 'forall' }>, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const test = this.#test(e, scope, mode, then)
    if (this.#isPredicate(e, scope, mode)) return test
    const { locals } = this.#machine
    const [{ count }, assigned, uncounted] = [this.choices, this.#assignments, this.#uncountedAssignments]
    const binder = bind(this.#compiler, e.bounds, scope, mode, conditionOf(e))
    const [first, afterNames] = [binder.slot, this.#machine.slots]
    const install = (values: Locals): void => {
      for (let i = 0; i < values.length; i++) locals[first + i] = values[i]
    }
    /** The values of the bound names for each element, and the index of the next element. */
    let [elements, next]: [readonly Locals[], number] = [[], 0]
    const onward = (): boolean => {
      // The next element runs the body again, which overwrites the locals that this one needs when the search backtracks.
      const saved = locals.slice(first, afterBody)
      const element = elements[next++]
      if (element !== undefined) install(element)
      const shouldStop = element === undefined ? then() : one()
      next--
      install(saved)
      return shouldStop
    }
    const one = this.search(e.body, binder.scope, mode, onward)
    const afterBody: number = this.#machine.slots
    const listElements = collector(binder, () => locals.slice(first, afterNames))
    const search = withLocation(e.place, () => {
      const outer = [elements, next] as const
      ;[elements, next] = [listElements(), 0]
      const shouldStop = onward()
      ;[elements, next] = outer
      return shouldStop
    })
    if (this.#assignments > assigned) return search
    this.choices.count = count
    return this.#uncountedAssignments === uncounted ? test : testOrSearch(this.#compiler.test(e, scope, mode).run, search, then)
  }

  /** Returns true if `e` has no primes. It is then evaluated as a boolean, without branching. */
  #isPredicate(e: Expression, scope: Scope, mode: Mode): boolean {
    return mode === 'now' && !mentionsNextState(e, scope) && this.#compiler.code(e, scope, mode).level < 2
  }

  #test(e: Expression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const { run } = this.#compiler.test(e, scope, mode)
    return () => run() && then()
  }

  #name(e: NameExpression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const [left, right] = e.args
    if (left !== undefined && right !== undefined && ['=', '\\in', '\\subseteq'].includes(e.name)) {
      const variable = (mode === 'next' ? aliasedVariable : primedVariable)(this.#compiler, left, scope)
      if (variable !== null) return withLocation(e.place, this.#assignment(e, variable, right, scope, mode, then))
    }
    if (left !== undefined && right !== undefined && e.name === '=>') return this.#implication(e, left, right, scope, mode, then)
    if (e.isSelection) return this.#uncounted(e, scope, mode, then, () => this.#resolvedName(e, scope, mode, then))
    return this.#resolvedName(e, scope, mode, then)
  }

  #assignment(e: NameExpression, variable: number, right: Expression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    if (e.name === '=') return this.#assign(variable, right, scope, mode, then)
    if (e.name === '\\in') return this.#choose(variable, right, scope, mode, then)
    return this.#uncounted(e, scope, mode, then, () => this.#choose(variable, nameExpression(e.place, 'SUBSET', right), scope, mode, then))
  }

  /** Compiles `f[argument]` for a function definition whose body is an action. */
  #application(e: Extract<Expression, { kind: 'apply' }>, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const compiler = this.#compiler
    const f = e.function.kind === 'name' && e.function.args.length === 0 ? compiler.resolve(e.function, scope).binding : null
    if (f?.kind !== 'function' || this.#applying.has(f) || compiler.levelOf(e.function, scope) !== TlaLevel.action)
      return this.#test(e, scope, mode, then)
    const { bounds, body, place } = f.definition
    const patterns = bounds.flatMap(({ names }) => names)
    const names: [string, Binding][] = []
    const assigns = patterns.map((pattern) => newLocals(compiler, pattern, names))
    const { domain } = compileFunctionDefinition(compiler, f, mode)
    const { run } = compiler.code(e.argument, scope, mode)
    this.#applying.add(f)
    const search = this.#uncounted(e, scope, mode, then, () => {
      const inner = this.search(body, f.scope.with(names), mode, then)
      return () => {
        const argument = materialize(run())
        if (!isIn(argument, domain()))
          throw failure(place, `${f.definition.name} is applied to ${textOf(argument)}, which is outside its domain`)
        for (const [i, assign] of assigns.entries()) assign(assigns.length === 1 ? argument : applyFunction(argument, i + 1))
        return inner()
      }
    })
    this.#applying.delete(f)
    return search
  }

  #resolvedName(e: NameExpression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const [left, right] = e.args
    const { binding } = this.#compiler.resolve(e, scope)
    if (binding === composition) return this.#compose(left as Expression, right as Expression, scope, then)
    if (binding.kind === 'operator') {
      if (binding.isRecursive) return this.#recursive(binding, e, scope, mode, then)
      // A search takes a stack frame for each conjunct, and a test does not.
      if (this.#conjunctions.isLarge(e, scope) && this.#isPredicate(e, scope, mode)) return this.#test(e, scope, mode, then)
      return this.#callUnlessLarge(binding, e, scope, mode, then)
    }
    // In an initial predicate, an operator argument or LET definition can also assign variables.
    if (binding.kind === 'expression' || (binding.kind === 'late' && mode === 'next'))
      return this.search(binding.body, binding.scope, mode, then)
    return this.#test(e, scope, mode, then)
  }

  #implication(e: Expression, condition: Expression, action: Expression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    if (this.#isPredicate(action, scope, mode)) return this.#test(e, scope, mode, then)
    return this.#uncounted(e, scope, mode, then, () => {
      const { run: isSo } = this.#compiler.test(condition, scope, mode)
      const search = this.search(action, scope, mode, then)
      return () => (isSo() ? search() : then())
    })
  }

  /**
   * Compiles a search without counting its choice points. Constructs such as `=>` and `Guard!1` are usually tests, and their steps have an
   * argument for the outcome only in states with several successors.
   */
  #uncounted(e: Expression, scope: Scope, mode: Mode, then: Continuation, searching: () => Continuation): Continuation {
    const [{ count }, assigned] = [this.choices, this.#assignments]
    const search = searching()
    this.choices.count = count
    this.#uncountedAssignments += this.#assignments - assigned
    this.#assignments = assigned
    return testOrSearch(this.#compiler.test(e, scope, mode).run, search, then)
  }

  /** Inlines a call, or defers it if the operator is large. It then counts the choice points and assignments of the previous call. */
  #callUnlessLarge(operator: Operator, e: NameExpression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const compiler = this.#compiler
    const { enabling, inlining } = compiler
    const previous = this.#callCounts.get(operator)
    const compile = (): Continuation => inlining.inline(operator, () => this.#call(operator, e, scope, mode, then))
    if (previous === undefined || !inlining.isLarge(operator)) {
      const [{ count }, assigned] = [this.choices, this.#assignments]
      const search = compile()
      this.#callCounts.set(operator, { chooses: this.choices.count > count, assigns: this.#assignments > assigned })
      return search
    }
    this.choices.count += Number(previous.chooses)
    this.#assignments += Number(previous.assigns)
    // Other arguments may make this call assign, even if the previous one did not.
    this.#uncountedAssignments++
    return inlining.defer(operator, () => compiler.withEnabling(enabling, compile))
  }

  #call(operator: Operator, { args, place }: NameExpression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const { scope: inner, fresh } = bindArguments(this.#compiler, operator, args, scope, place)
    return withClearedSlots(this.#machine, fresh, this.search(operator.body, inner, mode, then))
  }

  /**
   * Compiles a call of a recursive operator. It is evaluated as a test if possible, because a search would also explore the disjunct after
   * the base case and never terminate.
   */
  #recursive(operator: Operator, e: NameExpression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const { code, run: test } = this.#compiler.test(e, scope, mode)
    const isInner = isUnrolling()
    if (!isInner && code.level < 2) return () => test() && then()
    const [{ count }, assigned] = [this.choices, this.#assignments]
    const call = unrollCall(this.#compiler, operator, () => this.#call(operator, e, scope, mode, then))
    if (!isInner && this.#assignments === assigned) this.choices.count = count
    // A deeper call is compiled only when it runs, and may assign.
    this.#uncountedAssignments++
    return testOrSearch(test, withLocation(e.place, call), then)
  }

  /**
   * Compiles the action composition `first \cdot second`. A variable that an earlier conjunct has assigned may be left out of either
   * action. As in TLC, it then keeps its value in the first step, and takes the assigned one in the second.
   */
  #compose(first: Expression, second: Expression, scope: Scope, then: Continuation): Continuation {
    const machine = this.#machine
    const { choices } = this
    let found: { readonly values: readonly TlaValue[]; readonly made: readonly TlaValue[] }[] = []
    /** The values that earlier conjuncts have assigned. */
    let assigned: readonly (TlaValue | undefined)[] = []
    const ofState = lateLocals(scope)
    const further = this.search(second, scope, 'now', () => {
      found.push({
        values: assigned.map((value, variable) => (machine.next[variable] === undefined ? value : undefined) ?? machine.nextOf(variable)),
        made: [...choices.made],
      })
      return false
    })
    const both = this.search(first, scope, 'now', () => {
      const { next } = machine
      machine.next = next.map((value, variable) => value ?? (assigned[variable] === undefined ? undefined : unchangedMarker))
      const shouldStop = machine.inNext(further, ofState)
      machine.next = next
      return shouldStop
    })
    return () => {
      const [outer, outerAssigned, given, made] = [found, assigned, machine.next, [...choices.made]]
      const known = machine.names.map((_, variable) => (given[variable] === undefined ? undefined : machine.nextOf(variable)))
      found = []
      assigned = known
      machine.next = machine.names.map(() => undefined)
      both()
      const all = found
      found = outer
      assigned = outerAssigned
      machine.next = given
      const shouldStop = all.some((one) => {
        if (known.some((value, variable) => value !== undefined && value !== one.values[variable])) return false
        machine.next = one.values.map((value) => ({ value }))
        choices.made.splice(0, choices.made.length, ...one.made)
        return then()
      })
      machine.next = given
      choices.made.splice(0, choices.made.length, ...made)
      return shouldStop
    }
  }

  #assign(variable: number, e: Expression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const machine = this.#machine
    this.#assignments++
    if (mode === 'now' && aliasedVariable(this.#compiler, e, scope) === variable) return this.#assignUnchanged(variable, then)
    const isStored = mode === 'now' && variable < machine.names.length
    const patch = isStored ? compilePatch(this.#compiler, variable, e, scope) : null
    const { run } = this.#compiler.code(e, scope, mode)
    return () => {
      if (machine.next[variable] !== undefined) return equal(machine.nextOf(variable), run()) && then()
      machine.next[variable] = patch?.() ?? { value: materialize(run()) }
      const shouldStop = then()
      machine.next[variable] = undefined
      return shouldStop
    }
  }

  /** Compiles `UNCHANGED x`. If `then` starts with further such conjuncts, one closure assigns all of their variables. */
  #assignUnchanged(variable: number, then: Continuation): Continuation {
    const machine = this.#machine
    this.#assignments++
    const following = this.#unchangedRuns.get(then)
    const { variables: others, rest } = following?.variables.includes(variable) === false ? following : { variables: [], rest: then }
    const variables = [variable, ...others]
    const assignFirst = (): boolean => {
      if (machine.next[variable] !== undefined)
        return (machine.next[variable] === unchangedMarker || equal(machine.nextOf(variable), machine.now(variable))) && then()
      machine.next[variable] = unchangedMarker
      const shouldStop = then()
      machine.next[variable] = undefined
      return shouldStop
    }
    const assignAll = (): boolean => {
      const { next } = machine
      for (let i = 0; i < variables.length; i++) if (next[variables[i] as number] !== undefined) return assignFirst()
      for (let i = 0; i < variables.length; i++) next[variables[i] as number] = unchangedMarker
      const shouldStop = rest()
      for (let i = 0; i < variables.length; i++) next[variables[i] as number] = undefined
      return shouldStop
    }
    this.#unchangedRuns.set(assignAll, { variables, rest })
    return assignAll
  }

  #choose(variable: number, set: Expression, scope: Scope, mode: Mode, then: Continuation): Continuation {
    const machine = this.#machine
    this.#assignments++
    this.choices.count++
    const { run } = this.#compiler.code(set, scope, mode)
    return () => {
      if (machine.next[variable] !== undefined) return isIn(machine.nextOf(variable), run()) && then()
      for (const value of elementsOf(run())) {
        poll()
        machine.next[variable] = { value }
        const shouldStop = this.choices.take(value, then)
        machine.next[variable] = undefined
        if (shouldStop) return true
      }
      return false
    }
  }

  #unchanged(e: Expression, scope: Scope, then: Continuation): Continuation {
    if (e.kind === 'tuple') return e.elements.reduceRight<Continuation>((go, element) => this.#unchanged(element, scope, go), then)
    // TLC looks inside a LET for a variable, but not for a tuple.
    if (e.kind === 'let' && (this.#machine.rules.checks === null || aliasedVariable(this.#compiler, e, scope) !== null)) {
      const { scope: inner, fresh } = this.#compiler.define(e.definitions, scope)
      return withClearedSlots(this.#machine, fresh, this.#unchanged(e.body, inner, then))
    }
    if (e.kind === 'name') {
      const variable = aliasedVariable(this.#compiler, e, scope)
      if (variable !== null) return this.#assignUnchanged(variable, then)
      const { binding } = this.#compiler.resolve(e, scope)
      if (binding.kind === 'operator' && !binding.isRecursive && canUnfoldCall(this.#compiler, e.args)) {
        const { scope: inner, fresh } = bindArguments(this.#compiler, binding, e.args, scope, e.place)
        return withClearedSlots(this.#machine, fresh, this.#unchanged(binding.body, inner, then))
      }
      if (binding.kind === 'expression' || binding.kind === 'late') return this.#unchanged(binding.body, binding.scope, then)
    }
    return this.#test({ place: e.place, kind: 'unchanged', body: e }, scope, 'now', then)
  }
}

/** Runs `test`, and falls back to `search` if it reads a primed variable that has no value yet. */
function testOrSearch(test: () => boolean, search: Continuation, then: Continuation): Continuation {
  return () => {
    try {
      if (!test()) return false
    } catch (error) {
      if (error instanceof UnassignedReadError) return search()
      throw error
    }
    return then()
  }
}
