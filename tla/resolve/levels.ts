/**
 * Computes the levels of resolved expressions and reports level errors (Specifying Systems, section 17.2).
 *
 * Each definition is summarized once, by its own level and the parameters and constants whose levels it inherits. Recursive definitions
 * need a fixed point, so the summaries are recomputed until they are stable, and errors are reported in a last pass.
 */
import type { Diagnostics } from '../diagnostics.ts'
import { temporalInfixOperators } from '../syntax/lexicon.ts'
import {
  boundsOf,
  childrenOf,
  type Expression,
  type ModuleInstance,
  type NameExpression,
  type OperatorDefinition,
  type SourcePlace,
  sourceName,
} from '../syntax/tree.ts'
import type { GlobalDefinition, SymbolTable } from './declarations.ts'

export const TlaLevel = { constant: 0, state: 1, action: 2, temporal: 3 } as const
export type TlaLevel = (typeof TlaLevel)[keyof typeof TlaLevel]

const levelNames = ['a constant', 'a state function', 'an action', 'a temporal formula'] as const

export interface LevelSummary {
  readonly level: TlaLevel
  /** The identifiers of the parameters and constants that can raise the level. */
  readonly uses: readonly string[]
}

const ofLevel = (level: TlaLevel): LevelSummary => ({ level, uses: [] })
const booleanOperators = ['~', '=>', '<=>', '/\\', '\\/']

export class LevelChecker {
  /** The operators that become recursive through overrides or forward references, without a RECURSIVE declaration. */
  readonly implicitlyRecursive: Set<OperatorDefinition> = new Set()
  /** The identifiers that any definition or statement refers to. */
  readonly referenced: Set<string> = new Set()
  readonly #symbols: SymbolTable
  readonly #replacements: ReadonlyMap<string, GlobalDefinition>
  readonly #summaries: Map<GlobalDefinition, LevelSummary> = new Map()
  /** The highest level that an argument may have, by parameter. Absent if any is allowed. */
  readonly #limits: Map<string, TlaLevel> = new Map()
  readonly #visited: Set<GlobalDefinition> = new Set()
  readonly #stack: GlobalDefinition[] = []
  #hasChanged = false
  /** The collector of problems. It is null except during the last pass, so that earlier passes report nothing. */
  #diagnostics: Diagnostics | null = null

  constructor(symbols: SymbolTable, replacements: ReadonlyMap<string, GlobalDefinition>, statements: readonly Expression[]) {
    this.#symbols = symbols
    this.#replacements = replacements
    const pass = (): void => {
      this.#hasChanged = false
      this.#visited.clear()
      for (const all of [symbols.globals, symbols.locals, replacements]) for (const definition of all.values()) this.#summarize(definition)
      for (const statement of statements) this.of(statement)
    }
    do pass()
    while (this.#hasChanged)
    this.#diagnostics = symbols.diagnostics
    pass()
    this.#diagnostics = null
  }

  of(e: Expression): LevelSummary {
    const { place } = e
    switch (e.kind) {
      case 'name':
        return this.#call(e)
      case 'prime':
      case 'unchanged':
        this.#require(e.body, TlaLevel.state, `the operand of ${e.kind === 'prime' ? 'a prime' : 'UNCHANGED'}`, place)
        return ofLevel(TlaLevel.action)
      case 'enabled':
        this.#require(e.body, TlaLevel.action, 'the operand of ENABLED', place)
        return ofLevel(TlaLevel.state)
      case 'box':
      case 'angle':
      case 'fair':
        this.#require(e.action, TlaLevel.action, 'the action', place)
        this.#require(e.variables, TlaLevel.state, 'the subscript', place)
        return ofLevel(e.kind === 'fair' ? TlaLevel.temporal : TlaLevel.action)
      case 'always':
      case 'eventually': {
        const [form, example] = e.kind === 'always' ? ['box', '[][A]_vars'] : ['angle', '<><<A>>_vars']
        if (this.of(e.body).level === TlaLevel.action && e.body.kind !== form)
          this.#diagnostics?.tolerate(place, `an action under ${example.slice(0, 2)} needs a subscript; write ${example}`)
        return ofLevel(TlaLevel.temporal)
      }
      case 'hidden':
        this.of(e.body)
        return ofLevel(TlaLevel.temporal)
      case 'and':
      case 'or':
        return this.#joinFormulas(e.parts, place)
      case 'lambda':
        return without(
          this.of(e.body),
          e.parameters.map(({ name }) => name),
        )
      case 'if':
      case 'case':
      case 'let':
      case 'sequent':
        return join(childrenOf(e).map((child) => this.of(child)))
      default: {
        const body = e.kind === 'exists' || e.kind === 'forall' ? e.body : null
        const parts = childrenOf(e).map((child) =>
          child === body ? this.of(child) : this.#require(child, TlaLevel.action, 'this operand'),
        )
        if (parts.at(-1)?.level === TlaLevel.temporal && parts.some(({ level }) => level === TlaLevel.action))
          this.#diagnostics?.tolerate(place, 'a temporal formula cannot be quantified over a set that contains primes')
        return without(join(parts), boundsOf(e)?.flatMap(({ names }) => names.flat()) ?? [])
      }
    }
  }

  /** Returns the summary of `e`, and reports it if its level exceeds `limit`. The limit is passed on to the parameters that it uses. */
  #require(e: Expression, limit: TlaLevel | undefined, subject: string, place: SourcePlace = e.place): LevelSummary {
    const summary = this.of(e)
    if (limit === undefined) return summary
    if (summary.level > limit)
      this.#diagnostics?.tolerate(place, `${subject} is ${levelNames[summary.level]}, but can be at most ${levelNames[limit]}`)
    for (const id of summary.uses) {
      if ((this.#limits.get(id) ?? TlaLevel.temporal) <= limit) continue
      this.#limits.set(id, limit)
      this.#hasChanged = true
    }
    return summary
  }

  #joinFormulas(parts: readonly Expression[], place: SourcePlace): LevelSummary {
    const summaries = parts.map((part) => this.of(part))
    const levels = summaries.map(({ level }) => level)
    if (levels.includes(TlaLevel.temporal) && levels.includes(TlaLevel.action))
      this.#diagnostics?.tolerate(place, 'an action is combined with a temporal formula; write it as [][A]_vars or <><<A>>_vars')
    return join(summaries)
  }

  #find(id: string, isMember: boolean): GlobalDefinition | undefined {
    return (isMember ? undefined : this.#replacements.get(id)) ?? this.#symbols.globals.get(id) ?? this.#symbols.locals.get(id)
  }

  #call(e: NameExpression): LevelSummary {
    const { name, place } = e
    this.referenced.add(name)
    if (booleanOperators.includes(name)) return this.#joinFormulas(e.args, place)
    if (temporalInfixOperators.has(name)) {
      if (e.args.some((arg) => this.of(arg).level === TlaLevel.action))
        this.#diagnostics?.tolerate(place, `an operand of ${name} is an action; use a state predicate or a temporal formula`)
      return ofLevel(TlaLevel.temporal)
    }
    const definition = this.#find(name, e.path.length > 0)
    const isParameter = definition === undefined || this.#symbols.globals.get(name)?.kind === 'constant'
    const own = join([
      definition === undefined ? ofLevel(TlaLevel.constant) : this.#summarize(definition),
      { level: 0, uses: isParameter ? [name] : [] },
    ])
    const operator = this.#operatorBehind(definition)
    const title = sourceName(name)
    // The arguments belong to the caller's scope, so the substitutions of the instances do not apply to them.
    const fromCaller: LevelSummary[] = []
    let inner = own
    const pass = (parameters: readonly string[] | undefined, args: readonly Expression[], fallback?: TlaLevel): void => {
      for (const [i, arg] of args.entries()) {
        const id = parameters?.[i]
        const summary = this.#require(arg, id === undefined ? fallback : this.#limits.get(id), `argument ${i + 1} of ${title}`)
        if (id === undefined || inner.uses.includes(id)) fromCaller.push(summary)
      }
      inner = without(inner, parameters ?? [])
    }
    pass(
      operator?.parameters.map((one) => one.name),
      e.args,
      definition?.kind === 'builtin' ? TlaLevel.action : undefined,
    )
    for (const step of e.path.toReversed()) {
      const { substitutions, parameters } = this.#find(step.name, true) as ModuleInstance
      const used = substitutions.filter(([id]) => inner.uses.includes(id))
      inner = join([
        without(
          inner,
          used.map(([id]) => id),
        ),
        ...used.map(([, value]) => this.of(value)),
      ])
      pass(
        parameters.map((one) => one.name),
        step.args,
      )
    }
    return join([inner, ...fromCaller, ofLevel(name === '\\cdot' ? TlaLevel.action : TlaLevel.constant)])
  }

  /** Follows aliases to an operator definition. Returns null for anything else. */
  #operatorBehind(definition: GlobalDefinition | undefined): OperatorDefinition | null {
    const seen = new Set([definition])
    for (const one of seen) if (one?.kind === 'alias') seen.add(this.#find(one.target.name, one.target.path.length > 0))
    const last = [...seen].at(-1)
    return last?.kind === 'operator' ? last : null
  }

  #summarize(definition: GlobalDefinition): LevelSummary {
    const previous = this.#summaries.get(definition) ?? ofLevel(TlaLevel.constant)
    if (this.#visited.has(definition)) {
      this.#noteCycle(definition)
      return previous
    }
    this.#visited.add(definition)
    this.#stack.push(definition)
    const summary = join([previous, this.#compute(definition)])
    this.#stack.pop()
    this.#hasChanged ||= summary.level > previous.level || summary.uses.length > previous.uses.length
    this.#summaries.set(definition, summary)
    return summary
  }

  #noteCycle(definition: GlobalDefinition): void {
    const start = this.#stack.indexOf(definition)
    if (start < 0) return
    const cycle = this.#stack.slice(start)
    const isDeclared = (one: GlobalDefinition): boolean =>
      one.kind === 'function' || (one.kind === 'operator' && (one.isRecursive === true || this.implicitlyRecursive.has(one)))
    const first = cycle.find((one) => one.kind === 'operator' && this.#symbols.globals.get(one.name) === one)
    if (first?.kind === 'operator' && !cycle.some(isDeclared)) this.implicitlyRecursive.add(first)
  }

  #compute(definition: GlobalDefinition): LevelSummary {
    switch (definition.kind) {
      case 'operator': {
        const summary = this.of(definition.body)
        if (definition.isRecursive && this.#primesParameter(definition))
          this.#diagnostics?.tolerate(
            definition.place,
            `the recursive operator ${sourceName(definition.name)} primes one of its parameters`,
          )
        return summary
      }
      case 'function':
        return this.of({ place: definition.place, kind: 'function', bounds: definition.bounds, body: definition.body })
      case 'alias': {
        // The parameters stay in the summary, because callers of the alias supply the arguments.
        const operator = this.#operatorBehind(definition)
        const parameters = operator?.parameters.map(({ name }) => name).filter((id) => this.#summarize(operator).uses.includes(id)) ?? []
        return join([this.of(definition.target), { level: TlaLevel.constant, uses: parameters }])
      }
      case 'instance':
        this.#checkSubstitutions(definition)
        return ofLevel(TlaLevel.constant)
      default:
        return ofLevel(definition.kind === 'variable' ? TlaLevel.state : TlaLevel.constant)
    }
  }

  /**
   * Checks the levels of the expressions that an INSTANCE substitutes. A variable needs a state function. A constant needs a constant,
   * unless its module has no variables.
   */
  #checkSubstitutions({ substitutions }: ModuleInstance): void {
    const isVariable = (id: string): boolean => this.#symbols.globals.get(id)?.kind === 'variable'
    const hasVariables = substitutions.some(([id]) => isVariable(id))
    for (const [id, value] of substitutions) {
      const limit = isVariable(id) ? TlaLevel.state : hasVariables ? TlaLevel.constant : this.#limits.get(id)
      // An override may give a constant operator any level.
      const isConstant = value.kind === 'name' && value.args.length === 0 && this.#symbols.globals.get(value.name)?.kind === 'constant'
      if (isConstant) continue
      const operator = this.#operatorArgument(value)
      if (operator !== null && this.#primesParameter(operator))
        this.#diagnostics?.tolerate(
          value.place,
          `the substitute for ${sourceName(id)} primes a parameter, which a constant operator cannot do`,
        )
      this.#require(value, limit, `the substitute for ${sourceName(id)}`)
    }
  }

  #primesParameter({ parameters }: Pick<OperatorDefinition, 'parameters'>): boolean {
    return parameters.some(({ name }) => this.#limits.get(name) === TlaLevel.state)
  }

  /** Returns the LAMBDA or definition that an operator argument denotes, or null. */
  #operatorArgument(e: Expression): Pick<OperatorDefinition, 'parameters'> | null {
    if (e.kind === 'lambda') return e
    return e.kind === 'name' && e.args.length === 0 ? this.#operatorBehind(this.#find(e.name, e.path.length > 0)) : null
  }
}

function join(summaries: readonly LevelSummary[]): LevelSummary {
  let level: TlaLevel = TlaLevel.constant
  let uses: readonly string[] = []
  for (const one of summaries) {
    if (one.level > level) level = one.level
    if (one.uses.length > 0) uses = uses.length === 0 ? one.uses : [...new Set([...uses, ...one.uses])]
  }
  return { level, uses }
}

function without({ level, uses }: LevelSummary, ids: readonly string[]): LevelSummary {
  return { level, uses: uses.filter((id) => !ids.includes(id)) }
}
