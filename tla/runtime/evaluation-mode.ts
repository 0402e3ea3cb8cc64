/** Finds the impure operators that the formulas of a configuration can reach. */
import type { GlobalDefinition } from '../resolve/declarations.ts'
import { TlaLevel } from '../resolve/levels.ts'
import type { ResolvedProgram } from '../resolve/program.ts'
import type { Binding, Formula, Scope } from '../semantics/scope.ts'
import type { TlcConfiguration } from '../syntax/configuration.ts'
import { placeText } from '../syntax/tokens.ts'
import type { Expression, NameExpression } from '../syntax/tree.ts'
import { effectOf, isRandom, type RuntimeEffect, readsLevel } from './operators.ts'
import type { EvaluationMode } from './runtime.ts'

/**
 * Chooses how the search must evaluate a specification, given the impure operators that it uses. ASSUME, POSTCONDITION and ALIAS are
 * evaluated outside the search, so their effects do not matter.
 */
export function findEvaluationMode(program: ResolvedProgram, configuration: TlcConfiguration): EvaluationMode {
  const { view, possible } = configuration
  const { effects } = findUses(program, [...listFormulas(program, configuration), ...(view === null ? [] : [program.reference(view)])])
  if (effects.has('reads')) return 'sequential'
  // Only a sequential search counts generated states as TLC does.
  const after = findUses(program, configuration.postconditions.map(program.reference))
  const readsGenerated = after.effects.has('reads') && after.literals.has('generated')
  return effects.has('writes') || possible.length > 0 || readsGenerated ? 'observed' : 'cached'
}

/** Returns the behaviour, the constraints and the properties. */
function listFormulas(program: ResolvedProgram, configuration: TlcConfiguration): Expression[] {
  const { specification, init, next, invariants, properties, constraints, actionConstraints } = configuration
  const names = [specification, init, next, ...invariants, ...properties, ...constraints, ...actionConstraints]
  return names.flatMap((name) => (name === null ? [] : [program.reference(name)]))
}

/** Returns true if the mode `simulated` is needed for random walks, and covers all that the formulas read. */
export function needsWalkState(program: ResolvedProgram, configuration: TlcConfiguration): boolean {
  const { effects, readsOnlyLevel } = findUses(program, listFormulas(program, configuration))
  return effects.has('reads') ? readsOnlyLevel : findDrawPlaces(program, configuration).size > 0
}

/**
 * Returns the locations of the random operators that resample in each evaluation of a walk. A call that a constant definition can
 * reach is not among them, since the constant must keep its value.
 */
export function findDrawPlaces(program: ResolvedProgram, configuration: TlcConfiguration): ReadonlySet<string> {
  const { invariants, properties } = configuration
  const roots = [...listSteps(program, configuration), ...[...invariants, ...properties].map(program.reference)]
  const { calls, constants } = findRandomCalls(program, roots)
  const places = new Set(calls.map(({ place }) => placeText(place)))
  visitReachable(program, constants, (e) => {
    if (e.kind === 'name') places.delete(placeText(e.place))
    return true
  })
  return places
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
  return findRandomCalls(program, listSteps(program, configuration)).calls[0] ?? null
}

/** Returns the next-state action and the constraints. */
function listSteps(program: ResolvedProgram, configuration: TlcConfiguration): Expression[] {
  const { specification, next, constraints, actionConstraints } = configuration
  const references = (names: readonly (string | null)[]): Expression[] =>
    names.flatMap((name) => (name === null ? [] : [program.reference(name)]))
  const steps = references([next, ...constraints, ...actionConstraints])
  visitReachable(program, references([specification]), (e) => {
    if (e.kind === 'box') steps.push(e.action)
    return e.kind !== 'box'
  })
  return steps
}

/** Returns the calls of random operators outside constant definitions, and the uses of such definitions. */
function findRandomCalls(
  program: ResolvedProgram,
  roots: readonly Expression[],
): { readonly calls: readonly NameExpression[]; readonly constants: readonly NameExpression[] } {
  const calls: NameExpression[] = []
  const constants: NameExpression[] = []
  visitReachable(program, roots, (e, target) => {
    if (e.kind !== 'name') return true
    if (target?.kind === 'builtin' && isRandom(target.binding)) calls.push(e)
    const isConstant = target?.kind === 'operator' && target.parameters.length === 0 && program.levels.of(e).level === TlaLevel.constant
    if (isConstant) constants.push(e)
    return !isConstant
  })
  return { calls, constants }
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

/**
 * Collects the run-time effects and the literals that are reachable from `roots`. The arguments of a write are not searched, since what
 * they read only flows into a register.
 */
function findUses(
  program: ResolvedProgram,
  roots: readonly Expression[],
): { readonly effects: ReadonlySet<RuntimeEffect>; readonly literals: ReadonlySet<unknown>; readonly readsOnlyLevel: boolean } {
  const effects = new Set<RuntimeEffect>()
  const literals = new Set<unknown>()
  let readsOnlyLevel = true
  visitReachable(program, roots, (e, target) => {
    const effect = e.kind === 'name' && target?.kind === 'builtin' ? effectOf(target.binding, e.args) : 'none'
    effects.add(effect)
    if (effect === 'reads') readsOnlyLevel &&= e.kind === 'name' && target?.kind === 'builtin' && readsLevel(target.binding, e.args)
    if (e.kind === 'literal') literals.add(e.value)
    return effect !== 'writes'
  })
  return { effects, literals, readsOnlyLevel }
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
