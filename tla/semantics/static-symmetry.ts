/**
 * A conservative syntactic check that formulas are invariant under permutations of model values. If it passes, symmetry need not be
 * verified state by state. It fails for formulas that name a permuted value or use CHOOSE or an order-dependent operator.
 */

import { isBuiltinValue } from '../library/modules.ts'
import { temporalInfixOperators } from '../syntax/lexicon.ts'
import type { Bound, Expression } from '../syntax/tree.ts'
import type { Operand } from '../values/value.ts'
import { noLocals } from './code.ts'
import type { Compiler } from './expressions.ts'
import type { Binding, Formula, Scope } from './scope.ts'

/**
 * Returns true if the formulas are provably symmetric.
 *
 * @param isFixed returns true if every permutation maps the value to itself
 */
export function isSyntacticallySymmetric(compiler: Compiler, formulas: readonly Formula[], isFixed: (value: Operand) => boolean): boolean {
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
  return formulas.every(({ body, scope }) => isSymmetric(body, scope))
}

/** A placeholder for bound names. Their sets are checked at the binder. */
const boundPlaceholder: Binding = { kind: 'local', slot: 0 }
