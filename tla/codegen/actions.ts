/**
 * Generates JavaScript for actions. An action becomes nested `if` and `for` statements that reach its successors in the order of
 * `ActionCompiler`, and as often. Which variables are assigned is known while generating, so a primed variable is a constant of its block.
 *
 * The statements `return true` to end the search early.
 */
import { getOrMake } from '../../core/get-or-make.ts'
import { flattenBounds } from '../semantics/candidates.ts'
import { bindDefinitions } from '../semantics/environment.ts'
import type { Compiler } from '../semantics/expressions.ts'
import { bindExpression, type Formula, type Scope } from '../semantics/scope.ts'
import { aliasedVariable, mentionsNextState, primedVariable } from '../semantics/variables.ts'
import { type Expression, type NameExpression, nameExpression } from '../syntax/tree.ts'
import { ExpressionGenerator, type GeneratorContext, readsNextState, UnsupportedConstruct } from './expressions.ts'
import { type Linker, listFreeNames, rename } from './linker.ts'
import { giveUp } from './runtime.ts'

/** Records what an action has done so far to each variable's next value, indexed by variable. */
type Assignments = readonly ('unassigned' | 'assigned' | 'unchanged')[]

/** A continuation: generates the code that runs after a part of an action has been satisfied. */
interface Rest {
  (assignments: Assignments): string
  /** Whether the continuation's code is short enough to repeat in every branch. */
  readonly isShort?: true
}

type Search = (assignments: Assignments, rest: Rest) => string

const reportEnabled = markShort(() => 'return true;')

export class ActionGenerator {
  readonly expressions: ExpressionGenerator
  readonly #compiler: Compiler
  readonly #linker: Linker
  /** The numbers of disjunctions and `\E` that have been generated as branches, and of formulas that may be assignments. */
  #branchCount = 0
  #assignmentCount = 0

  constructor(context: GeneratorContext) {
    const { compiler, linker } = context
    this.#compiler = compiler
    this.#linker = linker
    this.expressions = new ExpressionGenerator(context, (action, scope) => {
      const counts = [this.#branchCount, this.#assignmentCount] as const
      const statements = this.#search(action, scope, this.#unassigned, reportEnabled)
      ;[this.#branchCount, this.#assignmentCount] = counts
      return linker.lift(`${statements} return false`, 'table')
    })
  }

  get #unassigned(): Assignments {
    return this.#compiler.machine.names.map(() => 'unassigned')
  }

  /** Generates a conjunction. For each successor, it calls `assign(variable, value)` and then `emit()` on the object in the local `sink`. */
  generate(conjuncts: readonly Omit<Formula, 'fresh'>[], sink: string): string {
    const emit = (assignments: Assignments): string => {
      if (assignments.includes('unassigned')) return `${this.#linker.call(giveUp)};`
      return `${assignments.map((one, i) => (one === 'assigned' ? `${sink}.assign(${i}, p${i}); ` : '')).join('')}${sink}.emit();`
    }
    const searches = conjuncts.map(
      ({ body, scope }): Search =>
        (given, rest) =>
          this.#search(body, scope, given, rest),
    )
    return conjoin(searches, this.#unassigned, markShort(emit))
  }

  #search(e: Expression, scope: Scope, given: Assignments, rest: Rest): string {
    if (!mentionsNextState(e, scope)) {
      const test = this.expressions.generateTest(e, scope, 'now')
      if (!readsNextState(test)) return `if (${test}) { ${rest(given)} }`
    }
    const { place } = e
    const generateCases = (arms: readonly (readonly [Expression, Expression])[], other: Expression | null): string => {
      const shared = this.#share(given, rest)
      const cases = arms.map(([test, arm]) => `if (${this.#test(test, scope, given)}) { ${this.#search(arm, scope, given, shared)} } else `)
      return `${cases.join('')}{ ${other === null ? this.#linker.call(giveUp) : this.#search(other, scope, given, shared)} }`
    }
    switch (e.kind) {
      case 'and':
        return conjoin(
          e.parts.map((part) => (assignments, next) => this.#search(part, scope, assignments, next)),
          given,
          rest,
        )
      case 'or': {
        this.#branchCount++
        const shared = this.#share(given, rest)
        return e.parts.map((part) => `{ ${this.#search(part, scope, given, shared)} }`).join(' ')
      }
      case 'exists': {
        this.#branchCount++
        const loops = this.expressions.generateLoops(flattenBounds(e.bounds), scope, 'now', e.body)
        return this.#readPrimed(loops.open, given) + this.#search(e.body, loops.scope, given, rest) + loops.close
      }
      case 'forall': {
        const loops = this.expressions.generateLoops(flattenBounds(e.bounds), scope, 'now')
        const { branches, assigns } = this.#probe((next) => this.#search(e.body, loops.scope, given, next))
        // Otherwise the search has the solutions of the test, which gives up if it reads an unassigned variable.
        if (branches && assigns) throw new UnsupportedConstruct()
        return this.#guard(e, scope, given, rest)
      }
      case 'if':
        return generateCases([[e.test, e.then]], e.else)
      case 'case':
        return generateCases(e.arms, e.other)
      case 'let':
        return this.#search(e.body, bindDefinitions(e.definitions, scope), given, rest)
      case 'unchanged':
        return this.#searchUnchanged(e.body, scope, given, rest)
      case 'box':
      case 'angle': {
        const unchanged: Expression = { place, kind: 'unchanged', body: e.variables }
        const [kind, other] = e.kind === 'box' ? (['or', unchanged] as const) : (['and', nameExpression(place, '~', unchanged)] as const)
        return this.#search({ place, kind, parts: [e.action, other] }, scope, given, rest)
      }
      case 'name':
        return this.#searchName(e, scope, given, rest)
      default:
        return this.#guard(e, scope, given, rest)
    }
  }

  #searchName(e: NameExpression, scope: Scope, given: Assignments, rest: Rest): string {
    const [left, right] = e.args as [Expression, Expression]
    const variable =
      e.args.length === 2 && ['=', '\\in', '\\subseteq'].includes(e.name) ? primedVariable(this.#compiler, left, scope) : null
    if (variable !== null) return this.#assign(e, variable, scope, given, rest)
    if (e.name === '=>') {
      const conditional: Expression = { ...e, kind: 'if', test: left, then: right, else: { ...e, kind: 'literal', value: true } }
      return this.#testOrSearch(e, scope, given, rest, (next) => this.#search(conditional, scope, given, next))
    }
    const { binding } = this.#compiler.resolve(e, scope)
    if (binding.kind === 'expression' && e.args.length === 0) return this.#search(binding.body, binding.scope, given, rest)
    if (binding.kind === 'operator' && binding.isRecursive) this.#assignmentCount++
    if (binding.kind !== 'operator' || binding.isRecursive) return this.#guard(e, scope, given, rest)
    const inner = this.expressions.bindArguments(
      binding,
      e.args.map((arg) => bindExpression(arg, scope)),
    )
    const search = (next: Rest): string => this.#search(binding.body, inner, given, next)
    return e.isSelection ? this.#testOrSearch(e, scope, given, rest, search) : search(rest)
  }

  #assign(e: NameExpression, variable: number, scope: Scope, given: Assignments, rest: Rest): string {
    this.#assignmentCount++
    if (given[variable] === undefined) throw new UnsupportedConstruct()
    if (given[variable] !== 'unassigned') return this.#guard(e, scope, given, rest)
    const right = e.args[1] as Expression
    if (e.name === '=' && aliasedVariable(this.#compiler, right, scope) === variable) return rest(given.with(variable, 'unchanged'))
    const after = rest(given.with(variable, 'assigned'))
    if (e.name === '=')
      return `const p${variable} = ${this.#readPrimed(this.expressions.generateValue(right, scope, 'now'), given)}; ${after}`
    const set = this.expressions.generate(e.name === '\\in' ? right : nameExpression(e.place, 'SUBSET', right), scope, 'now')
    return `${this.#linker.openLoop(`p${variable}`, this.#readPrimed(set.code, given))}${after} }`
  }

  #searchUnchanged(e: Expression, scope: Scope, given: Assignments, rest: Rest): string {
    if (e.kind === 'tuple')
      return conjoin(
        e.elements.map((element) => (assignments, next) => this.#searchUnchanged(element, scope, assignments, next)),
        given,
        rest,
      )
    if (e.kind === 'let') return this.#searchUnchanged(e.body, bindDefinitions(e.definitions, scope), given, rest)
    const variable = aliasedVariable(this.#compiler, e, scope)
    if (variable !== null) this.#assignmentCount++
    if (variable !== null && given[variable] === 'unassigned') return rest(given.with(variable, 'unchanged'))
    if (variable === null && e.kind === 'name') {
      const { binding } = this.#compiler.resolve(e, scope)
      if (binding.kind === 'expression' || binding.kind === 'late') return this.#searchUnchanged(binding.body, binding.scope, given, rest)
      if (binding.kind === 'operator' && !binding.isRecursive) {
        const args = e.args.map((arg) => bindExpression(arg, scope))
        return this.#searchUnchanged(binding.body, this.expressions.bindArguments(binding, args), given, rest)
      }
    }
    return this.#guard({ place: e.place, kind: 'unchanged', body: e }, scope, given, rest)
  }

  /**
   * Generates a formula that the closure evaluator runs as a test, and as a search only if that reads an unassigned variable. Without
   * branches, the search has the solutions of the test whenever the test has a result.
   */
  #testOrSearch(e: Expression, scope: Scope, given: Assignments, rest: Rest, search: (rest: Rest) => string): string {
    const test = this.expressions.generateTest(e, scope, 'now')
    if (!readsUnassigned(test, given)) return this.#guard(e, scope, given, rest)
    if (this.#probe(search).branches) throw new UnsupportedConstruct()
    return search(rest)
  }

  /** Generates a search only to find out whether it has branches and assignments. */
  #probe(search: (rest: Rest) => string): { readonly branches: boolean; readonly assigns: boolean } {
    const [branchCount, assignmentCount] = [this.#branchCount, this.#assignmentCount]
    search(() => '')
    return { branches: this.#branchCount > branchCount, assigns: this.#assignmentCount > assignmentCount }
  }

  #guard(e: Expression, scope: Scope, given: Assignments, rest: Rest): string {
    return `if (${this.#test(e, scope, given)}) { ${rest(given)} }`
  }

  #test(e: Expression, scope: Scope, given: Assignments): string {
    return this.#readPrimed(this.expressions.generateTest(e, scope, 'now'), given)
  }

  /**
   * Rewrites the reads of primed variables in generated code to match the assignments so far. A read of an unassigned variable may be on a
   * path that no state takes, so it fails only at run time.
   */
  #readPrimed(code: string, given: Assignments): string {
    return rename(code, (name) => {
      const status = name.startsWith('p') ? given[Number(name.slice(1))] : 'assigned'
      return status === 'assigned' ? name : status === 'unchanged' ? `s${name.slice(1)}` : this.#linker.call(giveUp)
    })
  }

  /** Lets the branches that start from `given` share the code of `rest`, which would otherwise double with each disjunction. */
  #share(given: Assignments, rest: Rest): Rest {
    if (rest.isShort) return rest
    const calls = new Map<string, string>()
    const shared = (later: Assignments): string => {
      const kept = [...later.keys()].filter((variable) => later[variable] === 'unchanged' && given[variable] === 'unassigned')
      const merged = later.map((one, variable) => (kept.includes(variable) ? 'assigned' : one))
      const call = getOrMake(calls, merged.join(), () => this.#linker.lift(`${rest(merged)} return false`))
      return `${kept.map((variable) => `const p${variable} = s${variable}; `).join('')}if (${call}) return true;`
    }
    return markShort(shared)
  }
}

function markShort(rest: Rest): Rest {
  return Object.assign(rest, { isShort: true } as const)
}

function conjoin([first, ...others]: readonly Search[], given: Assignments, rest: Rest): string {
  if (first === undefined) return rest(given)
  return first(given, others.length === 0 ? rest : (later) => conjoin(others, later, rest))
}

function readsUnassigned(code: string, given: Assignments): boolean {
  return listFreeNames(code).some((name) => name.startsWith('p') && given[Number(name.slice(1))] === 'unassigned')
}
