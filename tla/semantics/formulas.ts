/**
 * Decomposes temporal formulas into conjuncts, and recognizes the forms that the checker decides without a tableau.
 *
 * A claim is one conjunct of a temporal formula.
 */
import { TlaLevel } from '../resolve/levels.ts'
import type { Expression } from '../syntax/tree.ts'
import { shapeOf } from './action-identity.ts'
import { constantBounds } from './alternatives.ts'
import { expandDefinition } from './calls.ts'
import { failure } from './code.ts'
import type { Compiler } from './expressions.ts'
import type { Formula, Scope } from './scope.ts'

/** One conjunct of a temporal formula. `of` lists the values of the enclosing `\A` quantifiers, in TLA+ syntax. */
export type TemporalClaim = ClaimForm & { readonly of?: readonly string[] }

type ClaimForm =
  /** A formula that has none of the other forms. */
  | ({ readonly kind: 'temporal' } & Formula)
  /** A predicate on initial states. */
  | ({ readonly kind: 'begins' } & Formula)
  | ({ readonly kind: 'always' | 'steps' | 'eventually' | 'stabilizes' } & Formula)
  /** `[]<>P`, or `[]<>P \/ []<><<A>>_v` if `steps` is set. */
  | ({ readonly kind: 'alwaysEventually'; readonly steps: Formula | null } & Formula)
  /** `<>[][A]_v`: eventually every step satisfies `[A]_v`. */
  | ({ readonly kind: 'last' } & Formula)
  /** `P => F` for a state predicate P: F holds for the behaviours that start in P. */
  | { readonly kind: 'from'; readonly condition: Formula; readonly then: TemporalClaim }
  | { readonly kind: 'leadsTo'; readonly from: Formula; readonly to: Formula }
  /** `[]<><<A>>_v`: infinitely many such steps occur. */
  | ({ readonly kind: 'takes' } & Formula)
  /** `WF_v(A)` or `SF_v(A)`. `steps` is `<<A>>_v`. */
  | ({
      readonly kind: 'fair'
      readonly strength: 'weak' | 'strong'
      readonly steps: Expression
    } & Formula)

export const maxSubformulas = 100_000

/** Splits a temporal formula into its conjuncts. */
export function claimsOf(compiler: Compiler, formula: Formula): TemporalClaim[] {
  const { body: e, scope, fresh } = formula
  const at = (body: Expression): Formula => ({ body, scope, fresh })
  if (!isTemporal(compiler, e, scope)) return [{ kind: 'begins', ...formula }]
  switch (e.kind) {
    case 'and':
      return splitConjunction(e, (part) => claimsOf(compiler, at(part)))
    case 'or': {
      if (e.parts.length > 2) break
      const left = claimsOf(compiler, at(e.parts[0] as Expression))
      if (e.parts.length === 1) return left
      // Splitting both sides of every disjunction would take exponential time for operators that each call their predecessor twice.
      if (left.length !== 1 || (left[0]?.kind !== 'alwaysEventually' && left[0]?.kind !== 'takes')) break
      const right = claimsOf(compiler, at(e.parts[1] as Expression))
      if (right.length !== 1) break
      const [states, steps] = [...left, ...right].sort((a, b) => (a.kind < b.kind ? -1 : 1))
      if (states?.kind === 'alwaysEventually' && states.steps === null && steps?.kind === 'takes') return [{ ...states, steps }]
      break
    }
    case 'forall': {
      const bound = constantBounds(compiler, e, scope, true)
      if (bound !== null)
        return bound.flatMap(({ inner, texts }) => withQuantifierValues(texts, claimsOf(compiler, { body: e.body, scope: inner, fresh })))
      break
    }
    case 'let': {
      const inner = compiler.define(e.definitions, scope)
      return claimsOf(compiler, { body: e.body, scope: inner.scope, fresh: [...fresh, ...inner.fresh] })
    }
    case 'fair':
      return [
        {
          kind: 'fair',
          strength: e.strength,
          steps: { place: e.place, kind: 'angle', action: e.action, variables: e.variables },
          ...at(e.action),
        },
      ]
    case 'always':
      return alwaysClaims(compiler, at(e.body))
    case 'eventually': {
      const inner = expandDefinition(compiler, at(e.body))
      if (isStatePredicate(compiler, inner)) return [{ kind: 'eventually', ...at(e.body) }]
      if (inner.body.kind !== 'always') break
      const steps = expandDefinition(compiler, { ...inner, body: inner.body.body })
      if (steps.body.kind === 'box') return [{ kind: 'last', ...steps }]
      if (isStatePredicate(compiler, steps)) return [{ kind: 'stabilizes', ...steps }]
      break
    }
    case 'if': {
      if (!isStatePredicate(compiler, at(e.test))) break
      const otherwise: Expression = { place: e.place, kind: 'name', name: '~', args: [e.test], path: [] }
      return [
        ...withInitialCondition(at(e.test), claimsOf(compiler, at(e.then))),
        ...withInitialCondition(at(otherwise), claimsOf(compiler, at(e.else))),
      ]
    }
    case 'name': {
      const [from, to] = e.args
      if (e.name === '~' && from !== undefined) {
        const { body, ...inside } = expandDefinition(compiler, at(from))
        if (body.kind !== 'always' && body.kind !== 'eventually') break
        // The negation of `[][A]_v` or `<><<A>>_v` cannot be pushed into the action, since the result would have no subscript.
        if (!hasStatePredicateInside(compiler, { ...inside, body })) break
        return claimsOf(compiler, { ...inside, body: negate(body) })
      }
      if (e.name === '=>' && from !== undefined && to !== undefined && !isTemporal(compiler, from, scope))
        return withInitialCondition(at(from), claimsOf(compiler, at(to)))
      if (e.name === '=>' && from !== undefined && to !== undefined) {
        const escape = rewriteImplication(compiler, at(from), at(to))
        if (escape !== null) return [{ kind: 'eventually', ...escape }]
      }
      if (e.name === '~>' && from !== undefined && to !== undefined && e.args.every((arg) => isStatePredicate(compiler, at(arg))))
        return [{ kind: 'leadsTo', from: at(from), to: at(to) }]
      const inner = expandDefinition(compiler, formula)
      if (inner.body !== e) return claimsOf(compiler, inner)
      break
    }
    default:
      break
  }
  return [{ kind: 'temporal', ...formula }]
}

/** Returns the claims of all parts of a conjunction, or throws if there are too many. */
function splitConjunction(
  { parts, place }: Extract<Expression, { kind: 'and' | 'or' }>,
  split: (part: Expression) => TemporalClaim[],
): TemporalClaim[] {
  const claims = parts.flatMap(split)
  if (claims.length > maxSubformulas)
    throw failure(place, `this temporal formula expands to more than ${maxSubformulas} conjuncts; simplify it`)
  return claims
}

/** Returns whether a formula is a state predicate under a sequence of `[]` and `<>`. */
function hasStatePredicateInside(compiler: Compiler, formula: Formula): boolean {
  const { body } = formula
  if (body.kind !== 'always' && body.kind !== 'eventually') return isStatePredicate(compiler, formula)
  return hasStatePredicateInside(compiler, { ...formula, body: body.body })
}

/**
 * Returns the two predicates of a fairness condition, given `<<A>>_v`. `takes` is equivalent to `<<A>>_v`, but tests the subscript last:
 * comparing it usually reads both states in full, so that no cached result would apply to another step.
 */
export function fairnessPredicatesOf(steps: Formula): { readonly takes: Formula; readonly enabled: Formula } {
  const { body } = steps
  const { place } = body
  const enabled: Expression = { place, kind: 'enabled', body }
  const parts: Expression[] = body.kind === 'angle' ? [body.action, { ...body, action: { place, kind: 'literal', value: true } }] : [body]
  return { takes: { ...steps, body: { place, kind: 'and', parts } }, enabled: { ...steps, body: enabled } }
}

/** Negates a formula, pushing the negation inwards: `~[]<>P` becomes `<>[]~P`. */
function negate(e: Expression): Expression {
  if (e.kind === 'always') return { ...e, kind: 'eventually', body: negate(e.body) }
  if (e.kind === 'eventually') return { ...e, kind: 'always', body: negate(e.body) }
  return { place: e.place, kind: 'name', name: '~', args: [e], path: [] }
}

/** Rewrites `[]P => <>Q` as `<>(~P \/ Q)` and returns the inner predicate. Both sides must share a scope. Returns null for other forms. */
function rewriteImplication(compiler: Compiler, from: Formula, to: Formula): Formula | null {
  if (from.body.kind !== 'always' || to.body.kind !== 'eventually') return null
  const [{ body: stays, place }, { body: goal }] = [from.body, to.body]
  const either: Expression = { place, kind: 'or', parts: [{ place, kind: 'name', name: '~', args: [stays], path: [] }, goal] }
  return isStatePredicate(compiler, { ...from, body: either }) ? { ...from, body: either } : null
}

function withQuantifierValues(texts: readonly string[], claims: readonly TemporalClaim[]): TemporalClaim[] {
  return claims.map((claim) => ({ ...claim, of: [...texts, ...(claim.of ?? [])] }))
}

function withInitialCondition(condition: Formula, claims: readonly TemporalClaim[]): TemporalClaim[] {
  return claims.map((then) => ({ kind: 'from', condition, then }))
}

function alwaysClaims(compiler: Compiler, formula: Formula): TemporalClaim[] {
  const open = expandDefinition(compiler, formula)
  const { body, scope, fresh } = open
  const at = (inner: Expression): Formula => ({ body: inner, scope, fresh })
  if (body.kind === 'box') return [{ kind: 'steps', ...open }]
  if (body.kind === 'eventually') {
    const inner = expandDefinition(compiler, at(body.body))
    if (inner.body.kind === 'angle') return [{ kind: 'takes', ...inner }]
    if (isStatePredicate(compiler, inner)) return [{ kind: 'alwaysEventually', steps: null, ...at(body.body) }]
  }
  if (!isTemporal(compiler, body, scope)) return [{ kind: 'always', ...open }]
  if (body.kind === 'and') return splitConjunction(body, (part) => alwaysClaims(compiler, at(part)))
  if (body.kind === 'forall') {
    const bound = constantBounds(compiler, body, scope, true)
    if (bound !== null)
      return bound.flatMap(({ inner, texts }) =>
        withQuantifierValues(texts, alwaysClaims(compiler, { body: body.body, scope: inner, fresh })),
      )
  }
  const [from, to] = body.kind === 'name' ? body.args : []
  if (body.kind === 'name' && body.name === '=>' && from !== undefined && to !== undefined) {
    const then = expandDefinition(compiler, at(to))
    // [](P => []P) is equivalent to the action property P => P'.
    if (then.body.kind === 'always' && !isTemporal(compiler, from, scope) && isSame(compiler, at(from), { ...then, body: then.body.body }))
      return [{ kind: 'steps', ...at({ ...body, args: [from, { place: body.place, kind: 'prime', body: from }] }) }]
    const goal = then.body.kind === 'eventually' ? { ...then, body: then.body.body } : null
    if (goal !== null && isStatePredicate(compiler, at(from)) && isStatePredicate(compiler, goal))
      return [{ kind: 'leadsTo', from: at(from), to: goal }]
  }
  // [](P ~> Q) is equivalent to P ~> Q, and [][]P to []P.
  if (body.kind === 'always' || (body.kind === 'name' && body.name === '~>')) return claimsOf(compiler, open)
  return [{ kind: 'temporal', ...at({ place: body.place, kind: 'always', body }) }]
}

/**
 * Returns true if two formulas have equal syntax in the same scope, or are names with the same binding. Equal names are not enough across
 * instances.
 */
function isSame(compiler: Compiler, one: Formula, other: Formula): boolean {
  if (one.scope === other.scope && shapeOf(one.body).text === shapeOf(other.body).text) return true
  const [a, b] = [one, other].map(({ body, scope }) =>
    body.kind === 'name' && body.args.length === 0 ? compiler.resolve(body, scope).binding : null,
  )
  return a !== null && a === b
}

function isStatePredicate(compiler: Compiler, { body, scope }: Formula): boolean {
  return !isTemporal(compiler, body, scope)
}

function isTemporal(compiler: Compiler, e: Expression, scope: Scope): boolean {
  return compiler.levelOf(e, scope) >= TlaLevel.action
}
