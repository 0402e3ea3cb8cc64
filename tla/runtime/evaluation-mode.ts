/** Finds the impure operators that the formulas of a configuration can reach. */
import type { ResolvedProgram } from '../resolve/program.ts'
import type { TlcConfiguration } from '../syntax/configuration.ts'
import type { Expression } from '../syntax/tree.ts'
import { effectOf, type RuntimeEffect } from './operators.ts'
import type { EvaluationMode } from './runtime.ts'

/** ASSUME, POSTCONDITION and ALIAS are evaluated outside the search, so they do not affect the mode. */
export function findEvaluationMode(program: ResolvedProgram, configuration: TlcConfiguration): EvaluationMode {
  const { specification, init, next, view, invariants, properties, constraints, actionConstraints, possible } = configuration
  const names = [specification, init, next, view, ...invariants, ...properties, ...constraints, ...actionConstraints]
  const effects = findEffects(
    program,
    names.flatMap((name) => (name === null ? [] : [program.reference(name)])),
  )
  if (effects.has('reads')) return 'sequential'
  return effects.has('writes') || possible.length > 0 ? 'observed' : 'cached'
}

/** Returns true if an expression can read a register or the progress of the search. */
export function dependsOnSearch(program: ResolvedProgram, e: Expression): boolean {
  return findEffects(program, [e]).has('reads')
}

/** The arguments of a write are not searched, since what they read only flows into a register. */
function findEffects({ definitions, replacements }: ResolvedProgram, roots: readonly Expression[]): ReadonlySet<RuntimeEffect> {
  const effects = new Set<RuntimeEffect>()
  // Iteration also visits the nodes that are added during it.
  const nodes = new Set<unknown>(roots)
  for (const node of nodes) {
    if (typeof node !== 'object' || node === null) continue
    const e = node as Expression
    if (e.kind === 'name') {
      const target = replacements.get(e.name) ?? definitions.get(e.name)
      const effect = target?.kind === 'builtin' ? effectOf(target.binding, e.args) : 'none'
      effects.add(effect)
      if (effect === 'writes') continue
      // A reference through an instance bypasses the override.
      const reached = [target, ...(e.path.length > 0 ? [e, ...e.path].map(({ name }) => definitions.get(name)) : [])]
      for (const definition of reached) if (definition?.kind !== 'builtin') nodes.add(definition)
    }
    for (const child of Object.values(node)) if (typeof child === 'object') nodes.add(child)
  }
  return effects
}
