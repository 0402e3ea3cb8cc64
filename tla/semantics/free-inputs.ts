/** Finds the parts of locals and variables that determine the value of an expression. */
import { boundsOf, childrenOf, type Expression, type NameExpression } from '../syntax/tree.ts'
import { internString, isLazy, type TlaValue } from '../values/value.ts'
import type { CompileContext } from './context.ts'
import { bindDefinitions } from './environment.ts'
import { type Binding, bindExpression, type Scope } from './scope.ts'

/** A function argument: a constant, or the local in a slot. */
export type InputStep = { readonly slot: null; readonly value: TlaValue } | { readonly slot: number; readonly value: null }

/** A local or variable that is applied to zero or more arguments, as in `log[i].term`. */
export interface FreeInput {
  readonly isVariable: boolean
  /** The index of the variable, or the slot of the local. */
  readonly index: number
  readonly path: readonly InputStep[]
}

/** Substituting arguments can take exponential time, so the search gives up after this many subexpressions. */
const visitsMax = 5000
/** Stands for a name that is bound inside the expression. */
const inner: Binding = { kind: 'missing', message: 'a bound name has no value outside its expression' }

/**
 * Returns inputs such that `e` has the same value whenever all of them do. Returns null if `e` may depend on anything else: the next state,
 * the search, or an operator that a recursive call passed.
 */
export function findFreeInputs(compiler: CompileContext, e: Expression, scope: Scope): readonly FreeInput[] | null {
  const inputs: FreeInput[] = []
  const entered = new Set<Binding>()
  let visits = 0

  const hide = (at: Scope, names: readonly string[]): Scope => at.with(names.map((name) => [name, inner]))
  const visitAll = (parts: readonly Expression[], at: Scope): boolean => parts.every((part) => visit(part, at))
  const visit = (part: Expression, at: Scope): boolean => {
    if (++visits > visitsMax) return false
    const input = asInput(compiler, part, at)
    if (input !== null) return inputs.push(input) > 0
    switch (part.kind) {
      case 'name':
        return visitName(part, at)
      case 'let':
        return visit(part.body, bindDefinitions(part.definitions, at))
      case 'lambda':
        return visit(part.body, hide(at, namesOf(part.parameters)))
      case 'except':
        return visit(part.function, at) && part.updates.every(({ path, value }) => visitAll(path, at) && visit(value, hide(at, ['@'])))
      case 'prime':
      case 'unchanged':
      case 'box':
      case 'angle':
      case 'enabled':
        return false
      default: {
        const bounds = boundsOf(part)
        if (bounds === null || !('body' in part)) return visitAll(childrenOf(part), at)
        const names = bounds.flatMap((bound) => bound.names.flat())
        return bounds.every(({ set }) => set !== null && visit(set, at)) && visit(part.body, hide(at, names))
      }
    }
  }
  const visitName = (call: NameExpression, at: Scope): boolean => {
    const { binding } = compiler.resolveSilently(call, at)
    const { args, place } = call
    switch (binding.kind) {
      case 'value':
        return true
      case 'missing':
        return binding === inner && visitAll(args, at)
      case 'native':
        return binding.compile === undefined && call.name !== '\\cdot' && visitAll(args, at)
      case 'expression':
      case 'late':
        return visit(binding.body, binding.scope) && visitAll(args, at)
      case 'function': {
        if (entered.has(binding)) return true
        entered.add(binding)
        const { bounds, body } = binding.definition
        return visit({ place, kind: 'function', bounds, body }, binding.scope)
      }
      case 'operator': {
        const { parameters, body } = binding
        if (!binding.isRecursive && args.length === parameters.length)
          return visit(body, binding.scope.with(parameters.map(({ name }, i) => [name, bindExpression(args[i] as Expression, at)])))
        if (entered.has(binding)) return visitAll(args, at)
        entered.add(binding)
        return visitAll(args, at) && visit(body, hide(binding.scope, namesOf(parameters)))
      }
      default:
        return false
    }
  }
  return visit(e, scope) ? removeRedundant(inputs) : null
}

/** Replaces each input that another one contains by the locals in the rest of its path: `f` and `i` determine `f[i]`, but `f` does not. */
function removeRedundant(inputs: readonly FreeInput[]): FreeInput[] {
  const kept: FreeInput[] = []
  const add = (input: FreeInput): void => {
    const whole = kept.find((other) => containsInput(other, input))
    if (whole === undefined) kept.push(input)
    else for (const { slot } of input.path.slice(whole.path.length)) if (slot !== null) add({ isVariable: false, index: slot, path: [] })
  }
  for (const input of inputs.toSorted((a, b) => a.path.length - b.path.length)) add(input)
  return kept
}

function namesOf(parameters: readonly { readonly name: string }[]): string[] {
  return parameters.map(({ name }) => name)
}

function containsInput(whole: FreeInput, part: FreeInput): boolean {
  const isPrefix = whole.path.every(({ slot, value }, i) => slot === part.path[i]?.slot && value === part.path[i]?.value)
  return whole.isVariable === part.isVariable && whole.index === part.index && isPrefix
}

/** Returns the input that `e` denotes, or null if it is computed in any other way. */
function asInput(compiler: CompileContext, e: Expression, scope: Scope): FreeInput | null {
  if (e.kind === 'apply') {
    const whole = asInput(compiler, e.function, scope)
    const step = whole && asStep(compiler, e.argument, scope)
    return whole && step && { ...whole, path: [...whole.path, step] }
  }
  if (e.kind !== 'name' || e.args.length > 0) return null
  const { binding } = compiler.resolveSilently(e, scope)
  if (binding.kind === 'variable') return { isVariable: true, index: binding.index, path: [] }
  if (binding.kind === 'local') return { isVariable: false, index: binding.slot, path: [] }
  return binding.kind === 'expression' || binding.kind === 'late' ? asInput(compiler, binding.body, binding.scope) : null
}

function asStep(compiler: CompileContext, e: Expression, scope: Scope): InputStep | null {
  if (e.kind === 'literal') return { slot: null, value: typeof e.value === 'string' ? internString(e.value) : e.value }
  if (e.kind !== 'name' || e.args.length > 0) return null
  const { binding } = compiler.resolveSilently(e, scope)
  if (binding.kind === 'value') return isLazy(binding.value) ? null : { slot: null, value: binding.value }
  if (binding.kind === 'local') return { slot: binding.slot, value: null }
  return binding.kind === 'expression' || binding.kind === 'late' ? asStep(compiler, binding.body, binding.scope) : null
}
