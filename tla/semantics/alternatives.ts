/** Splits the next-state action into its disjuncts, and expands `\E` over constant sets into one disjunct per element. */
import { type Bound, type Expression, nameExpression, sourceName } from '../syntax/tree.ts'
import { combinations, elementsOf, materialize } from '../values/operators.ts'
import { type ListedSet, type TlaValue, textOf } from '../values/value.ts'
import { bindArguments } from './calls.ts'
import { candidatesOf, flattenBounds, remainderOf } from './candidates.ts'
import { failure, noLocals, tryEvaluate } from './code.ts'
import type { Compiler } from './expressions.ts'
import { splitTuple } from './locals.ts'
import type { Candidates } from './machine.ts'
import type { Binding, Code, Formula, Scope } from './scope.ts'
import { Splitting } from './splitting.ts'
import { mentionsNextState } from './variables.ts'

/** One disjunct of the next-state action, before it is compiled. */
export interface Alternative extends Formula {
  /** The name of the innermost operator that contains the disjunct. */
  readonly name: string
  /** The values of the expanded quantifiers, in TLA+ syntax. */
  readonly args: readonly string[]
  /** The operator's constant arguments, by parameter name. */
  readonly parameters: readonly (readonly [name: string, value: TlaValue])[]
  /**
   * The constants that select this disjunct, in TLA+ syntax: the operator's arguments, then the values of the quantifiers expanded inside
   * it. If the operator may depend on an outer quantifier in another way, that quantifier's value replaces the operator's arguments.
   */
  readonly inputs: readonly string[]
  /** Conditions that must hold before the body is evaluated. */
  readonly guards: readonly Formula[]
}

/** The context that a disjunct inherits from its enclosing expressions. */
interface EnclosingPath extends Pick<Alternative, 'name' | 'args'>, Partial<Pick<Alternative, 'parameters' | 'inputs' | 'guards'>> {
  /** Whether an operator called from here may read a quantified name without receiving it as an argument, as a LET definition can. */
  readonly mayCapture?: boolean
}

/** The most combinations of values for which a quantifier is expanded. A larger one is enumerated in each state. */
const elementsMax = 1024

/** The state of splitting one action. */
interface ActionSplit {
  readonly compiler: Compiler
  readonly splitting: Splitting
  /** The operators without parameters whose steps are all among the alternatives so far. */
  readonly covered: Set<Binding>
}

/**
 * Splits an action into alternatives.
 *
 * @param name the name of the alternatives that are in no operator
 */
export function alternativesOf(compiler: Compiler, action: Formula, name: string): Alternative[] {
  return splitAction({ compiler, splitting: new Splitting(compiler, 'or'), covered: new Set() }, action, { name, args: [] })
}

function splitAction(split: ActionSplit, { body: e, scope, fresh }: Formula, path: EnclosingPath): Alternative[] {
  const { compiler, splitting, covered } = split
  const { inputs = [] } = path
  const go = (body: Expression, at = scope, more: readonly number[] = [], further: Partial<typeof path> = {}): Alternative[] =>
    splitAction(split, { body, scope: at, fresh: [...fresh, ...more] }, { ...path, ...further })
  if (e.kind === 'or') return e.parts.flatMap((part) => go(part))
  const isMovable = e.kind === 'and' && !compiler.machine.hasSideEffects
  const isAction = (part: Expression): boolean => mentionsNextState(part, scope) || compiler.code(part, scope, 'now').level === 2
  const at = isMovable ? e.parts.findIndex((part) => part.kind === 'exists' && isAction(part)) : -1
  const quantified = e.kind === 'and' ? e.parts[at] : e
  if (quantified?.kind === 'exists') {
    // Move the sibling conjuncts inside the quantifier: P /\ \E x : Q becomes \E x : P /\ Q. Identifiers are unique, so none is captured.
    const around = (...inner: readonly Expression[]): Expression => {
      if (e.kind !== 'and') return inner.at(-1) as Expression
      return { ...e, parts: e.parts.toSpliced(at, 1, ...inner.flatMap((part) => (part.kind === 'and' ? part.parts : [part]))) }
    }
    const constant = tryEvaluate(() => constantBounds(compiler, quantified, scope))
    if (constant !== null)
      return constant.flatMap(({ inner, texts }) =>
        go(around(quantified.body), inner, [], { args: [...path.args, ...texts], inputs: [...inputs, ...texts] }),
      )
    const expanded = tryEvaluate(() => expandQuantifier(compiler, quantified, quantified.body, scope))
    if (expanded !== null && expanded.each.length <= candidatesMax) {
      const { within, body } = expanded
      const found = expanded.each.flatMap(({ inner, text }) => {
        const guards = [...(path.guards ?? []), ...(e.kind === 'and' ? [] : [{ body: within, scope: inner, fresh: [] }])]
        return go(around(within, body), inner, [], { args: [...path.args, text], inputs: [...inputs, text], guards })
      })
      // Elements outside the expected range indicate a bug in the specification, but their steps must still be explored.
      if (expanded.others === null) return found
      const { beyond, inner, slot } = expanded.others
      const rest = leaf(
        { body: around(beyond), scope: inner, fresh: [...fresh, slot] },
        { ...path, name: found[0]?.name ?? path.name, args: [...path.args, 'others'] },
      )
      return [...found, rest]
    }
  }
  if (e.kind === 'let') {
    const inner = compiler.define(e.definitions, scope)
    return go(e.body, inner.scope, inner.fresh, { mayCapture: path.mayCapture || inputs.length > 0 })
  }
  if (e.kind === 'name' && e.name !== '=' && e.name !== '\\in') {
    const { binding } = compiler.resolve(e, scope)
    if (binding.kind === 'operator' && !binding.isRecursive) {
      if (splitting.stopsAt(e, scope)) return covered.has(binding) ? [] : [leaf({ body: e, scope, fresh }, { ...path, name: binding.name })]
      if (e.args.length === 0 && !path.guards?.length && !compiler.machine.hasSideEffects) covered.add(binding)
      const inner = bindArguments(compiler, binding, e.args, scope, e.place)
      if (e.isSelection) return go(binding.body, inner.scope, inner.fresh)
      const parameters = binding.parameters.flatMap(({ name, arity }, i) => {
        const value = arity > 0 ? null : tryEvaluate(() => constantOf(compiler, e.args[i] as Expression, scope))
        return value === null ? [] : [[sourceName(name), value] as const]
      })
      const mayCapture = path.mayCapture || parameters.length < e.args.length || e.path.some(({ args }) => args.length > 0)
      return go(binding.body, inner.scope, inner.fresh, {
        name: binding.name,
        parameters,
        inputs: mayCapture ? inputs : parameters.map(([, value]) => textOf(value)),
        mayCapture,
      })
    }
    if (binding.kind === 'expression') return go(binding.body, binding.scope)
  }
  return [leaf({ body: e, scope, fresh }, path)]
}

function leaf(formula: Formula, { name, args, guards = [], parameters = [], inputs = [] }: EnclosingPath): Alternative {
  return { name, args, guards, parameters, inputs, ...formula }
}

/** A quantifier over a state-dependent set, expanded into one instance per candidate element. */
export interface ExpandedQuantifier<E> {
  readonly each: readonly { readonly inner: Scope; readonly text: string }[]
  /** The test that the candidate is in the set. */
  readonly within: Expression
  /** The quantifier's body, including any remaining bounds. */
  readonly body: Expression
  /**
   * The same quantifier over the set's unexpected elements, or null if there can be none. The local `slot` caches them and must be cleared
   * before each run.
   */
  readonly others: { readonly beyond: E; readonly inner: Scope; readonly slot: number } | null
}

/**
 * Expands a quantifier over the first bound whose candidates are known statically. Returns null if there is none.
 *
 * @param condition a predicate that every relevant element satisfies, used to drop candidates
 */
export function expandQuantifier<E extends Extract<Expression, { kind: 'exists' | 'forall' }>>(
  compiler: Compiler,
  e: E,
  condition: Expression | null,
  scope: Scope,
): ExpandedQuantifier<E> | null {
  const { place } = e
  const bounds = flattenBounds(e.bounds)
  for (const [i, { name, set }] of bounds.entries()) {
    const beside = bounds.toSpliced(i, 1)
    const candidates = candidatesOf(compiler, { name, set }, beside, condition, scope)
    const elements = candidates?.elements ?? remainderOf(compiler, { name, set }, beside, condition, scope)
    if (elements === null || typeof name !== 'string' || set === null) continue
    const body = beside.length === 0 ? e.body : { ...e, bounds: beside.map((other) => ({ names: [other.name], set: other.set })) }
    return {
      each: elements.map((value) => ({ inner: scope.with(boundTo(name, value)), text: textOf(value) })),
      within: { place, kind: 'name', name: '\\in', args: [nameExpression(place, name), set], path: [] },
      body,
      others: candidates && quantifyOverOthers(compiler, { ...e, body, bounds: [{ names: [name], set }] }, candidates, scope),
    }
  }
  return null
}

function quantifyOverOthers<E extends Extract<Expression, { kind: 'exists' | 'forall' }>>(
  { machine }: Compiler,
  e: E,
  candidates: Candidates,
  scope: Scope,
): ExpandedQuantifier<E>['others'] {
  const [{ names, set }] = e.bounds as [Bound]
  const slot = machine.newSlot()
  const code: Code = { run: () => machine.others(candidates), level: 1, from: noLocals }
  const narrow = { variable: candidates.variable, select: (all: ListedSet): ListedSet => machine.othersIn(all, candidates) }
  return {
    beyond: { ...e, bounds: [{ names, set: nameExpression(e.place, othersName) }] },
    inner: scope.with([[othersName, { kind: 'late', slot, code, body: set as Expression, scope, narrow }]]),
    slot,
  }
}

/** The most candidate elements for which a quantifier is expanded. With more, enumerating the set in each state is faster. */
const candidatesMax = 64
/** The name of the set of elements that an expansion does not cover. It is not a valid TLA+ identifier, so it cannot clash. */
const othersName = '(others)'

function constantOf(compiler: Compiler, e: Expression, scope: Scope): TlaValue | null {
  const code = compiler.code(e, scope, 'now')
  return code.level === 0 && code.from === noLocals ? materialize(code.run()) : null
}

/**
 * Returns one scope per combination of a quantifier's bound values, or null if its sets are not constant or are too large.
 *
 * @param mayHaveLocals whether to accept sets that read constant-valued operator arguments or LET definitions
 */
export function constantBounds(
  compiler: Compiler,
  { bounds }: Extract<Expression, { kind: 'exists' | 'forall' }>,
  scope: Scope,
  mayHaveLocals = false,
): readonly { readonly inner: Scope; readonly texts: readonly string[] }[] | null {
  const sets: (readonly TlaValue[])[] = []
  const names: (string | readonly string[])[] = []
  for (const { names: bound, set, place } of bounds) {
    if (set === null) throw failure(place, 'an unbounded quantifier cannot be evaluated; add \\in and a set')
    const code = compiler.code(set, scope, 'now')
    if (code.level > 0 || (code.from < noLocals && !mayHaveLocals)) return null
    for (const name of bound) {
      names.push(name)
      sets.push(elementsOf(code.run()))
    }
  }
  if (sets.reduce((count, { length }) => count * length, 1) > elementsMax) return null
  return combinations(sets).map((values) => ({
    inner: scope.with(names.flatMap((name, i) => boundTo(name, values[i] as TlaValue))),
    texts: values.map(textOf),
  }))
}

function boundTo(name: string | readonly string[], value: TlaValue): [string, Binding][] {
  if (typeof name === 'string') return [[name, { kind: 'value', value, isQuantified: true }]]
  const components = splitTuple(value, name.length)
  return name.flatMap((one, i) => boundTo(one, components[i] as TlaValue))
}
