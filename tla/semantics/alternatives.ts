/** Next, taken apart: each alternative is an action of its own, for each element of constant sets that it exists for. */
import type { Bound, Expression, SourcePlace } from '../syntax/tree.ts'
import { combinations, elementsOf, listed } from '../values/operators.ts'
import { type FunctionValue, type TlaValue, textOf } from '../values/value.ts'
import { enter } from './calls.ts'
import { candidatesOf, mentions, remainderOf, singles } from './candidates.ts'
import { early, failure, none } from './code.ts'
import type { Compiler } from './expressions.ts'
import type { Candidates } from './machine.ts'
import type { Binding, Code, Formula, Scope } from './scope.ts'

export interface Alternative extends Formula {
  /** The operator that it is the body of. */
  readonly name: string
  /** The elements that it exists for, as TLA+ writes them. */
  readonly args: readonly string[]
  /** What is known of the arguments of that operator, by the names of its parameters. */
  readonly parameters: readonly (readonly [name: string, value: TlaValue])[]
  /** What must be true before it is looked at. */
  readonly guards: readonly Formula[]
}

/** With more elements, an alternative is one action that looks for them in each state. */
const elementsMax = 1024

/** @param path what is known of all alternatives already */
export function alternativesOf(
  compiler: Compiler,
  { body: e, scope, fresh }: Formula,
  path: Pick<Alternative, 'name' | 'args'> & Partial<Pick<Alternative, 'parameters' | 'guards'>>,
): Alternative[] {
  const go = (body: Expression, at = scope, more: readonly number[] = [], further: Partial<typeof path> = {}): Alternative[] =>
    alternativesOf(compiler, { body, scope: at, fresh: [...fresh, ...more] }, { ...path, ...further })
  if (e.kind === 'or') return e.parts.flatMap((part) => go(part))
  const at = e.kind === 'and' ? e.parts.findIndex((part) => part.kind === 'exists' && compiler.code(part, scope, 'now').level === 2) : -1
  const quantified = e.kind === 'and' ? e.parts[at] : e
  if (quantified?.kind === 'exists') {
    // What stands beside a quantifier is said of each element, too.
    const { parts: beside, scope: outer } = unaffectedBy(quantified, e.kind === 'and' ? e.parts.toSpliced(at, 1) : [], scope)
    const around = (...inner: readonly Expression[]): Expression => {
      if (e.kind !== 'and') return inner.at(-1) as Expression
      return { ...e, parts: beside.toSpliced(at, 0, ...inner.flatMap((part) => (part.kind === 'and' ? part.parts : [part]))) }
    }
    const constant = early(() => constantBounds(compiler, quantified, outer))
    if (constant !== null)
      return constant.flatMap(({ inner, texts }) => go(around(quantified.body), inner, [], { args: [...path.args, ...texts] }))
    const some = early(() => eachOf(compiler, quantified, quantified.body, outer))
    if (some !== null && some.each.length <= candidatesMax) {
      const { within, body } = some
      const found = some.each.flatMap(({ inner, text }) => {
        const guards = [...(path.guards ?? []), ...(e.kind === 'and' ? [] : [{ body: within, scope: inner, fresh: [] }])]
        return go(around(within, body), inner, [], { args: [...path.args, text], guards })
      })
      // Other elements would be a mistake in the specification, which has consequences all the same.
      if (some.others === null) return found
      const { beyond, inner, slot } = some.others
      const rest = leaf(
        { body: around(beyond), scope: inner, fresh: [...fresh, slot] },
        { ...path, name: found[0]?.name ?? path.name, args: [...path.args, 'others'] },
      )
      return [...found, rest]
    }
  }
  if (e.kind === 'let') {
    const inner = compiler.define(e.definitions, scope)
    return go(e.body, inner.scope, inner.fresh)
  }
  if (e.kind === 'name' && e.name !== '=' && e.name !== '\\in') {
    const { binding } = compiler.resolve(e, scope)
    if (binding.kind === 'operator' && !binding.isRecursive) {
      const inner = enter(compiler, binding, e.args, scope, e.place)
      return go(binding.body, inner.scope, inner.fresh, {
        name: binding.name,
        parameters: binding.parameters.flatMap(({ name, arity }, i) => {
          const value = arity > 0 ? null : early(() => constantOf(compiler, e.args[i] as Expression, scope))
          return value === null ? [] : [[name, value] as const]
        }),
      })
    }
    if (binding.kind === 'expression') return go(binding.body, binding.scope)
  }
  return [leaf({ body: e, scope, fresh }, path)]
}

function leaf(formula: Formula, { name, args, guards = [], parameters = [] }: Parameters<typeof alternativesOf>[2]): Alternative {
  return { name, args, guards, parameters, ...formula }
}

/** Conjuncts that mean the same inside a quantifier as beside it, where a name that it binds may stand for something else. */
function unaffectedBy(
  { bounds }: Extract<Expression, { kind: 'exists' | 'forall' }>,
  conjuncts: readonly Expression[],
  scope: Scope,
): { readonly parts: readonly Expression[]; readonly scope: Scope } {
  const hidden = bounds.flatMap(({ names }) => names.flat()).filter((name) => scope.get(name) !== undefined)
  const inner = scope.with([])
  const parts = conjuncts.map((body) => {
    if (!hidden.some((name) => mentions(body, name))) return body
    const name = `(conjunct ${inner.names.length})`
    inner.set(name, { kind: 'expression', body, scope })
    return named(body.place, name)
  })
  return { parts, scope: inner }
}

/** A quantifier over a set in the state that is expected to have few elements which matter, for each of them by itself. */
export interface Each<E> {
  readonly each: readonly { readonly inner: Scope; readonly text: string }[]
  /** That the set has the element. */
  readonly within: Expression
  /** What is said of it. */
  readonly body: Expression
  /** The same quantifier over whatever else is in the set, which is in a local that is to be forgotten before each run; `null`: there is nothing else. */
  readonly others: { readonly beyond: E; readonly inner: Scope; readonly slot: number } | null
}

/** @param condition what the elements satisfy that matter */
export function eachOf<E extends Extract<Expression, { kind: 'exists' | 'forall' }>>(
  compiler: Compiler,
  e: E,
  condition: Expression | null,
  scope: Scope,
): Each<E> | null {
  const { place } = e
  const bounds = singles(e.bounds)
  for (const [i, { name, set }] of bounds.entries()) {
    const beside = bounds.toSpliced(i, 1)
    const some = candidatesOf(compiler, { name, set }, beside, condition, scope)
    const elements = some?.elements ?? remainderOf(compiler, { name, set }, beside, condition, scope)
    if (elements === null || typeof name !== 'string' || set === null) continue
    const body = beside.length === 0 ? e.body : { ...e, bounds: beside.map((other) => ({ names: [other.name], set: other.set })) }
    return {
      each: elements.map((value) => ({ inner: scope.with([[name, { kind: 'value', value }]]), text: textOf(value) })),
      within: { place, kind: 'name', name: '\\in', args: [named(place, name), set], path: [] },
      body,
      others: some && othersIn(compiler, { ...e, body, bounds: [{ names: [name], set }] }, some, scope),
    }
  }
  return null
}

function othersIn<E extends Extract<Expression, { kind: 'exists' | 'forall' }>>(
  { machine }: Compiler,
  e: E,
  some: Candidates,
  scope: Scope,
): Each<E>['others'] {
  const [{ names, set }] = e.bounds as [Bound]
  const slot = machine.newSlot()
  const code: Code = { run: () => machine.others(some), level: 1, from: none }
  return {
    beyond: { ...e, bounds: [{ names, set: named(e.place, othersName) }] },
    inner: scope.with([[othersName, { kind: 'late', slot, code, body: set as Expression, scope }]]),
    slot,
  }
}

function named(place: SourcePlace, name: string): Expression {
  return { place, kind: 'name', name, args: [], path: [] }
}

/** With more candidates, looking for them in each state costs less. */
const candidatesMax = 64
/** No specification can have this name. */
const othersName = '(others)'

function constantOf(compiler: Compiler, e: Expression, scope: Scope): TlaValue | null {
  const code = compiler.code(e, scope, 'now')
  return code.level === 0 && code.from === none ? listed(code.run()) : null
}

/**
 * The scopes inside a quantifier over constant sets, one for each choice; `null` where the sets depend on the state, or are too large.
 * @param mayHaveLocals whether arguments and definitions of LET count as constants where their values are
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
    if (set === null) throw failure(place, 'a quantifier without a set cannot be evaluated; add \\in and a set')
    const code = compiler.code(set, scope, 'now')
    if (code.level > 0 || (code.from < none && !mayHaveLocals)) return null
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
  if (typeof name === 'string') return [[name, { kind: 'value', value }]]
  return name.map((one, i) => [one, { kind: 'value', value: (value as FunctionValue).values[i] as TlaValue }])
}
