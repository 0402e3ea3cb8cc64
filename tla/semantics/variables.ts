/** Recognizes expressions that denote a variable, through any definitions, LETs, arguments and substitutions. */
import { getOrMake } from '../../core/get-or-make.ts'
import { type Expression, isBare } from '../syntax/tree.ts'
import { bindDefinitions } from './environment.ts'
import type { Compiler } from './expressions.ts'
import { bindExpression, type Operator, type Scope } from './scope.ts'

/** The result of `mentionsNextState` for the body of each operator. */
const evidentActions = new WeakMap<Operator, boolean>()

/** Returns the index of the variable that `e` denotes, or null. */
export function aliasedVariable(compiler: Compiler, e: Expression, scope: Scope): number | null {
  return findVariable(compiler, e, scope, false)
}

/** Returns the index of the variable `x` if `e` denotes `x'`, or null. */
export function primedVariable(compiler: Compiler, e: Expression, scope: Scope): number | null {
  return findVariable(compiler, e, scope, true)
}

/**
 * Returns whether a call may be unfolded in search of a variable. TLC does not look for a variable behind a call with arguments, as in
 * `Id(x') = 1`, so neither does strict mode.
 */
export function canUnfoldCall(compiler: Compiler, args: readonly Expression[]): boolean {
  return args.length === 0 || compiler.machine.rules.checks === null
}

function findVariable(compiler: Compiler, e: Expression, scope: Scope, needsPrime: boolean): number | null {
  if (e.kind === 'prime') return needsPrime ? findVariable(compiler, e.body, scope, false) : null
  if (e.kind === 'let') return findVariable(compiler, e.body, bindDefinitions(e.definitions, scope), needsPrime)
  if (e.kind !== 'name') return null
  const { binding } = compiler.resolve(e, scope)
  if (binding.kind === 'variable') return needsPrime ? null : binding.index
  if (binding.kind === 'expression' && binding.mapped !== undefined && compiler.isFree(binding.mapped))
    return needsPrime ? null : compiler.mappedVariable(binding, binding.mapped)
  if (binding.kind === 'expression' || binding.kind === 'late') return findVariable(compiler, binding.body, binding.scope, needsPrime)
  if (binding.kind !== 'operator' || binding.isRecursive || binding.parameters.length !== e.args.length) return null
  if (!canUnfoldCall(compiler, e.args)) return null
  const inner = binding.scope.with(binding.parameters.map(({ name }, i) => [name, bindExpression(e.args[i] as Expression, scope)]))
  return findVariable(compiler, binding.body, inner, needsPrime)
}

/**
 * Returns true if `e` evidently has action level, which is much cheaper to establish than compiling it. A result of false proves nothing.
 * Parameters and bound names are absent from the scopes, and so are not mistaken for variables.
 */
export function mentionsNextState(e: Expression, scope: Scope): boolean {
  const isVariable = (part: Expression): boolean => isBare(part) && scope.get(part.name)?.kind === 'variable'
  switch (e.kind) {
    case 'prime':
      return isVariable(e.body)
    case 'unchanged':
      return e.body.kind === 'tuple' ? e.body.elements.some(isVariable) : isVariable(e.body)
    case 'and':
    case 'or':
      return e.parts.some((part) => mentionsNextState(part, scope))
    case 'if':
      return mentionsNextState(e.then, scope) || mentionsNextState(e.else, scope)
    case 'exists':
    case 'let':
      return mentionsNextState(e.body, scope)
    case 'name': {
      if (e.path.length > 0) return false
      if (e.name === '=') return mentionsNextState(e.args[0] as Expression, scope)
      const binding = scope.get(e.name)
      if (binding?.kind !== 'operator' || binding.isRecursive) return false
      return getOrMake(evidentActions, binding, () => mentionsNextState(binding.body, binding.scope))
    }
    default:
      return false
  }
}
