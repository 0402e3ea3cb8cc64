/**
 * A conservative syntactic check that formulas commute with permutations of model values. They do unless they name a permuted value, use an
 * order-dependent operator, or break a tie with CHOOSE. Only the last needs a test at run time; see ties.ts.
 */

import { getOrMake } from '../../core/get-or-make.ts'
import { throwIfHalted } from '../../core/halt.ts'
import { isBuiltinValue } from '../library/modules.ts'
import { temporalInfixOperators } from '../syntax/lexicon.ts'
import type { Bound, Expression, SourcePlace } from '../syntax/tree.ts'
import type { Operand } from '../values/value.ts'
import { noLocals, tryEvaluate } from './code.ts'
import type { Compiler } from './expressions.ts'
import type { Binding, Formula, Scope } from './scope.ts'
import { Splitting } from './splitting.ts'

/**
 * Returns the CHOOSE expressions in the formulas, which are symmetric in every evaluation in which none of these has a tie. Returns
 * `'unknown'` if the formulas may be asymmetric for another reason.
 *
 * @param isFixed returns true if every permutation maps the value to itself
 */
export function findOrderDependence(
  compiler: Compiler,
  formulas: readonly Formula[],
  isFixed: (value: Operand) => boolean,
): readonly SourcePlace[] | 'unknown' {
  const choices = new Set<SourcePlace>()
  const seen = new Set<Binding>()
  /** Checks a definition once, which also ends recursion. */
  const once = (binding: Binding, body: Expression, scope: Scope): boolean => {
    if (seen.has(binding)) return true
    seen.add(binding)
    return isSymmetric(body, scope)
  }
  const isNameSymmetric = (e: Extract<Expression, { kind: 'name' }>, scope: Scope): boolean => {
    const { binding } = compiler.resolve(e, scope)
    switch (binding.kind) {
      case 'variable':
      case 'local':
      case 'callable':
        return true
      case 'value':
        return isFixed(binding.value) || isBuiltinValue(binding)
      case 'native':
        return binding.isAsymmetric !== true
      case 'late':
      case 'expression':
        return once(binding, binding.body, binding.scope)
      case 'function':
        return once(binding, binding.definition, binding.scope)
      case 'operator': {
        if (seen.has(binding)) return true
        if (binding.parameters.length === 0 && isFixedConstant(e, scope)) return true
        return once(binding, binding.body, binding.scope.with(binding.parameters.map(({ name }) => [name, boundPlaceholder])))
      }
      default:
        return false
    }
  }
  const isFixedConstant = (e: Expression, scope: Scope): boolean => {
    try {
      const { level, from, run } = compiler.code(e, scope, 'now')
      return level === 0 && from === noLocals && isFixed(run())
    } catch {
      throwIfHalted()
      // The definition is temporal or fails to evaluate, so its body is checked instead.
      return false
    }
  }
  const areSymmetric = (node: unknown, scope: Scope): boolean => {
    if (Array.isArray(node)) return node.every((one) => areSymmetric(one, scope))
    if (typeof node !== 'object' || node === null) return true
    return 'place' in node ? isSymmetric(node as Expression, scope) : Object.values(node).every((one) => areSymmetric(one, scope))
  }
  const isBinderSymmetric = (bounds: readonly Bound[], body: Expression, scope: Scope): boolean => {
    const names = bounds.flatMap((bound) => bound.names.flat())
    return (
      bounds.every(({ set }) => set !== null && isSymmetric(set, scope)) &&
      isSymmetric(body, scope.with(names.map((name) => [name, boundPlaceholder])))
    )
  }
  const isSymmetric = (e: Expression, scope: Scope): boolean => {
    switch (e.kind) {
      case 'name':
        return (
          areSymmetric([e.args, e.path.map(({ args }) => args)], scope) && (temporalInfixOperators.has(e.name) || isNameSymmetric(e, scope))
        )
      case 'choose':
        choices.add(e.place)
        return isBinderSymmetric([e.bound], e.body, scope)
      case 'hidden':
        return false
      case 'lambda':
        return isSymmetric(e.body, scope.with(e.parameters.map(({ name }) => [name, boundPlaceholder])))
      case 'let':
        return isSymmetric(e.body, compiler.define(e.definitions, scope).scope)
      case 'filter':
        return isBinderSymmetric([e.bound], e.body, scope)
      case 'exists':
      case 'forall':
      case 'map':
      case 'function':
        return isBinderSymmetric(e.bounds, e.body, scope)
      case 'except':
        return (
          areSymmetric([e.function, e.updates.map(({ path }) => path)], scope) &&
          areSymmetric(
            e.updates.map(({ value }) => value),
            scope.with([['@', boundPlaceholder]]),
          )
        )
      default: {
        const { place: _, ...parts } = e
        return areSymmetric(Object.values(parts), scope)
      }
    }
  }
  return tryEvaluate(() => formulas.every(({ body, scope }) => isSymmetric(body, scope))) ? [...choices] : 'unknown'
}

/**
 * Returns the parts of a next-state action on which each named action depends. It descends as `alternativesOf` does, but leaves quantifiers
 * unexpanded, since an alternative for one model value is not symmetric by itself. A disjunct counts for every operator that encloses it,
 * and the quantified sets and arguments on the way count for all actions, as does a call that is too large to split.
 */
export function splitNextByAction(compiler: Compiler, next: Formula): ReadonlyMap<string, readonly Formula[]> {
  const shared: Formula[] = []
  const byName = new Map<string, Formula[]>()
  const splitting = new Splitting(compiler, 'or')
  const visit = (e: Expression, scope: Scope, names: readonly string[]): void => {
    const share = (parts: readonly Expression[]): number => shared.push(...parts.map((body) => ({ body, scope, fresh: [] })))
    const binding = e.kind === 'name' ? tryEvaluate(() => compiler.resolve(e, scope).binding) : null
    if (e.kind === 'or') for (const part of e.parts) visit(part, scope, names)
    else if (e.kind === 'let') visit(e.body, compiler.define(e.definitions, scope).scope, names)
    else if (e.kind === 'exists') {
      share(e.bounds.flatMap(({ set }) => set ?? []))
      visit(e.body, scope.with(e.bounds.flatMap((bound) => bound.names.flat()).map((name) => [name, boundPlaceholder])), names)
    } else if (e.kind === 'name' && binding?.kind === 'operator' && !binding.isRecursive) {
      if (splitting.stopsAt(e, scope)) {
        share([e])
        for (const name of names) getOrMake(byName, name, () => [])
        return
      }
      share([...e.args, ...e.path.flatMap(({ args }) => args)])
      visit(binding.body, binding.scope.with(binding.parameters.map(({ name }) => [name, boundPlaceholder])), [...names, binding.name])
    } else if (binding?.kind === 'expression') visit(binding.body, binding.scope, names)
    else for (const name of names) getOrMake(byName, name, () => []).push({ body: e, scope, fresh: [] })
  }
  visit(next.body, next.scope, ['Next'])
  return new Map([...byName].map(([name, own]) => [name, [...shared, ...own]]))
}

/** A placeholder for bound names. Their sets are checked at the binder. */
const boundPlaceholder: Binding = { kind: 'local', slot: 0 }
