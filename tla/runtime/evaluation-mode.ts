/** Finds the impure operators that the formulas of a configuration can reach. */
import type { GlobalDefinition } from '../resolve/declarations.ts'
import { TlaLevel } from '../resolve/levels.ts'
import type { ResolvedProgram } from '../resolve/program.ts'
import type { Binding, Formula, Scope } from '../semantics/scope.ts'
import type { TlcConfiguration } from '../syntax/configuration.ts'
import type { Expression, NameExpression } from '../syntax/tree.ts'
import { effectOf, isRandom, type RuntimeEffect } from './operators.ts'
import type { EvaluationMode } from './runtime.ts'

/** ASSUME, POSTCONDITION and ALIAS are evaluated outside the search, so their effects do not matter. */
export function findEvaluationMode(program: ResolvedProgram, configuration: TlcConfiguration): EvaluationMode {
  const { specification, init, next, view, invariants, properties, constraints, actionConstraints, possible } = configuration
  const names = [specification, init, next, view, ...invariants, ...properties, ...constraints, ...actionConstraints]
  const { effects } = findUses(
    program,
    names.flatMap((name) => (name === null ? [] : [program.reference(name)])),
  )
  if (effects.has('reads')) return 'sequential'
  // Only a sequential search counts generated states as TLC does.
  const after = findUses(program, configuration.postconditions.map(program.reference))
  const readsGenerated = after.effects.has('reads') && after.literals.has('generated')
  return effects.has('writes') || possible.length > 0 || readsGenerated ? 'observed' : 'cached'
}

/** Returns true if an expression can read a register or the progress of the search. */
export function dependsOnSearch(program: ResolvedProgram, e: Expression): boolean {
  return findUses(program, [e]).effects.has('reads')
}

/**
 * Returns a call of a random operator that steps or constraints evaluate, or `null` if there is none. TLC resamples in each evaluation,
 * so one fixed sample could disable an action for good. A constant definition is drawn once in TLC too, so it does not count.
 */
export function findRandomStep(program: ResolvedProgram, configuration: TlcConfiguration): NameExpression | null {
  const { specification, next, constraints, actionConstraints } = configuration
  const references = (names: readonly (string | null)[]): Expression[] =>
    names.flatMap((name) => (name === null ? [] : [program.reference(name)]))
  const steps = references([next, ...constraints, ...actionConstraints])
  visitReachable(program, references([specification]), (e) => {
    if (e.kind === 'box') steps.push(e.action)
    return e.kind !== 'box'
  })
  const calls: NameExpression[] = []
  visitReachable(program, steps, (e, target) => {
    if (e.kind !== 'name') return true
    if (target?.kind === 'builtin' && isRandom(target.binding)) calls.push(e)
    return !(target?.kind === 'operator' && target.parameters.length === 0 && program.levels.of(e).level === TlaLevel.constant)
  })
  return calls[0] ?? null
}

/** Returns false if evaluating the formulas cannot call `Assert`. */
export function mayAssert(program: ResolvedProgram, formulas: readonly Formula[]): boolean {
  const assert = program.definitions.get('Assert')
  const seen = new Set<Binding>()
  const reaches = (root: Expression, scope: Scope): boolean => {
    let isFound = false
    visitReachable(program, [root], (e, target) => {
      if (e.kind !== 'name' || isFound) return !isFound
      // The scope holds the arguments, LET definitions and substitutions that enclose the root.
      const binding = target === undefined || target.kind === 'constant' || target.kind === 'variable' ? scope.get(e.name) : undefined
      isFound = (target?.kind === 'builtin' && assert?.kind === 'builtin' && target.binding === assert.binding) || reachesFrom(binding)
      // A reference through an instance may select any definition of it.
      isFound ||= e.path.length > 0
      return true
    })
    return isFound
  }
  const reachesFrom = (binding: Binding | undefined): boolean => {
    if (binding === undefined || seen.has(binding)) return false
    seen.add(binding)
    return 'body' in binding ? reaches(binding.body, binding.scope) : binding.kind === 'function' || binding.kind === 'native'
  }
  return formulas.some(({ body, scope }) => reaches(body, scope))
}

/** The arguments of a write are not searched, since what they read only flows into a register. */
function findUses(
  program: ResolvedProgram,
  roots: readonly Expression[],
): { readonly effects: ReadonlySet<RuntimeEffect>; readonly literals: ReadonlySet<unknown> } {
  const effects = new Set<RuntimeEffect>()
  const literals = new Set<unknown>()
  visitReachable(program, roots, (e, target) => {
    const effect = e.kind === 'name' && target?.kind === 'builtin' ? effectOf(target.binding, e.args) : 'none'
    effects.add(effect)
    if (e.kind === 'literal') literals.add(e.value)
    return effect !== 'writes'
  })
  return { effects, literals }
}

/**
 * Visits the syntax nodes of `roots` and of the definitions that they use.
 *
 * @param visit receives a node and, for a name, its definition. It returns false to skip both the node's children and that definition.
 */
function visitReachable(
  { definitions, replacements }: ResolvedProgram,
  roots: readonly Expression[],
  visit: (e: Expression, target: GlobalDefinition | undefined) => boolean,
): void {
  // Iteration also visits the nodes that are added during it.
  const nodes = new Set<unknown>(roots)
  for (const node of nodes) {
    if (typeof node !== 'object' || node === null) continue
    const e = node as Expression
    const target = e.kind === 'name' ? (replacements.get(e.name) ?? definitions.get(e.name)) : undefined
    if (!visit(e, target)) continue
    if (e.kind === 'name') {
      // A reference through an instance bypasses the override.
      const reached = [target, ...(e.path.length > 0 ? [e, ...e.path].map(({ name }) => definitions.get(name)) : [])]
      for (const definition of reached) if (definition?.kind !== 'builtin') nodes.add(definition)
    }
    for (const child of Object.values(node)) if (typeof child === 'object') nodes.add(child)
  }
}
