/** Recognizes expressions that denote a variable, through any definitions, LETs, arguments and substitutions. */
import type { Expression } from '../syntax/tree.ts'
import { bindDefinitions } from './environment.ts'
import type { Compiler } from './expressions.ts'
import { bindExpression, type Scope } from './scope.ts'

/** Returns the index of the variable that `e` denotes, or null. */
export function aliasedVariable(compiler: Compiler, e: Expression, scope: Scope): number | null {
  return findVariable(compiler, e, scope, false)
}

/** Returns the index of the variable `x` if `e` denotes `x'`, or null. */
export function primedVariable(compiler: Compiler, e: Expression, scope: Scope): number | null {
  return findVariable(compiler, e, scope, true)
}

/** TLC does not look for a variable behind a call with arguments, as in `Id(x') = 1`, so neither does strict mode. */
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
