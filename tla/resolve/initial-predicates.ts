/** Recognizes the initial predicates of a module's specifications by the form `P /\ [][N]_v`. */
import { getOrMake } from '../../core/get-or-make.ts'
import type { Expression } from '../syntax/tree.ts'
import type { GlobalDefinition } from './declarations.ts'

/** The initial predicate and the next-state action of a specification. */
export type Behaviour = readonly [init: Expression, next: Expression]

/**
 * Returns whether `predicate` is the only initial predicate of some next-state action. If an action has several, one may be an invariant,
 * as in the formula `Inv /\ [][Next]_vars` of an inductive proof.
 * @param configured the behaviours that the configuration names by INIT and NEXT
 */
export function isInitialPredicate(
  predicate: Expression,
  definitions: ReadonlyMap<string, GlobalDefinition>,
  configured: readonly Behaviour[],
): boolean {
  const defined = [...definitions.values()].flatMap((definition) => (definition.kind === 'operator' ? listBehaviours(definition.body) : []))
  const predicatesByAction = new Map<Expression, Set<Expression>>()
  for (const [init, next] of [...configured, ...defined])
    getOrMake(predicatesByAction, unfold(next, definitions), () => new Set()).add(unfold(init, definitions))
  const body = unfold(predicate, definitions)
  return [...predicatesByAction.values()].some((predicates) => predicates.size === 1 && predicates.has(body))
}

function listBehaviours(formula: Expression): Behaviour[] {
  const [init, ...others] = listConjuncts(formula)
  return others.flatMap((part) => (init && part.kind === 'always' && part.body.kind === 'box' ? [[init, part.body.action] as const] : []))
}

function listConjuncts(formula: Expression): Expression[] {
  return formula.kind === 'and' ? formula.parts.flatMap(listConjuncts) : [formula]
}

/** Follows references without arguments, also through instances, to the expression that they stand for. */
function unfold(start: Expression, definitions: ReadonlyMap<string, GlobalDefinition>): Expression {
  let expression = start
  // A recursive definition may refer to itself.
  for (const seen = new Set<Expression>(); expression.kind === 'name' && expression.args.length === 0 && !seen.has(expression); ) {
    seen.add(expression)
    const definition = definitions.get(expression.name)
    if (definition?.kind === 'operator') expression = definition.body
    else if (definition?.kind === 'alias') expression = definition.target
  }
  return expression
}
