/**
 * Bounds the cost of splitting a formula into conjuncts or disjuncts. Operators that each call their predecessor twice have exponentially
 * many, so only the first call of a large operator is split.
 *
 * The size of an operator is the number of expressions that splitting it visits. It leaves out the insides of the resulting parts, and
 * counts the body of a quantifier once. Handwritten operators are thus never large, which matters because stored traces name their parts.
 */
import type { Expression, NameExpression } from '../syntax/tree.ts'
import type { CompileContext } from './context.ts'
import { inlinedSizeMax } from './inlining.ts'
import type { Scope } from './scope.ts'

/** The state of splitting one formula. */
export class Splitting {
  readonly #compiler: CompileContext
  readonly #junction: 'and' | 'or'
  /** The bodies of the operators that have been called. */
  readonly #called: Set<Expression> = new Set()
  readonly #sizes: Map<Expression, number> = new Map()

  constructor(compiler: CompileContext, junction: 'and' | 'or') {
    this.#compiler = compiler
    this.#junction = junction
  }

  /** Records a call, and returns whether it must stay whole. */
  stopsAt(e: NameExpression, scope: Scope): boolean {
    const { binding } = this.#compiler.resolve(e, scope)
    if (binding.kind !== 'operator') return false
    if (this.#called.has(binding.body)) return this.isLarge(e, scope)
    this.#called.add(binding.body)
    return false
  }

  isLarge(e: NameExpression, scope: Scope): boolean {
    return this.#measure(e, scope) > inlinedSizeMax.ahead
  }

  #measure(e: Expression, scope: Scope): number {
    const measureAll = (parts: readonly Expression[]): number => parts.reduce((size, part) => size + this.#measure(part, scope), 1)
    if (e.kind === this.#junction) return measureAll(e.parts)
    if (e.kind === (this.#junction === 'and' ? 'forall' : 'exists')) return measureAll([e.body])
    if (e.kind === 'let') return this.#measure(e.body, this.#compiler.bindDefinitions(e.definitions, scope))
    if (e.kind !== 'name') return 1
    const { binding } = this.#compiler.resolveSilently(e, scope)
    if (binding.kind !== 'operator' || binding.isRecursive) return 1
    const size = this.#sizes.get(binding.body) ?? 1 + this.#measure(binding.body, binding.scope)
    this.#sizes.set(binding.body, size)
    return size
  }
}
