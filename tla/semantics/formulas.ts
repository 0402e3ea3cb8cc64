/** Decomposes temporal formulas into the forms that the checker supports: invariants, action properties and liveness properties. */
import { Level } from '../resolve/levels.ts'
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

/**
 * Splits a temporal formula into its conjuncts.
 *
 * @throws UserError if a conjunct has an unsupported form
 */
export function claimsOf(compiler: Compiler, formula: Formula): TemporalClaim[] {
  const { body: e, scope, fresh } = formula
  const at = (body: Expression): Formula => ({ body, scope, fresh })
  if (!isTemporal(compiler, e, scope)) return [{ kind: 'begins', ...formula }]
  switch (e.kind) {
    case 'and':
      return e.parts.flatMap((part) => claimsOf(compiler, at(part)))
    case 'or': {
      const each = e.parts.map((part) => claimsOf(compiler, at(part)))
      if (each.length === 1) return each.flat()
      if (each.length > 2 || each.some(({ length }) => length !== 1)) break
      const [states, steps] = each.flat().sort((a, b) => (a.kind < b.kind ? -1 : 1))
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
      if (inner.body.kind !== 'always') return [{ kind: 'eventually', ...requireStatePredicate(compiler, at(e.body)) }]
      const steps = expandDefinition(compiler, { ...inner, body: inner.body.body })
      return [steps.body.kind === 'box' ? { kind: 'last', ...steps } : { kind: 'stabilizes', ...requireStatePredicate(compiler, steps) }]
    }
    case 'if': {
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
        if (body.kind === 'always' || body.kind === 'eventually') return claimsOf(compiler, { ...inside, body: negate(body) })
      }
      if (e.name === '=>' && from !== undefined && to !== undefined && !isTemporal(compiler, from, scope))
        return withInitialCondition(at(from), claimsOf(compiler, at(to)))
      if (e.name === '=>' && from !== undefined && to !== undefined) {
        const escape = rewriteImplication(compiler, at(from), at(to))
        if (escape !== null) return [{ kind: 'eventually', ...escape }]
      }
      if (e.name === '~>' && from !== undefined && to !== undefined)
        return [{ kind: 'leadsTo', from: requireStatePredicate(compiler, at(from)), to: requireStatePredicate(compiler, at(to)) }]
      const inner = expandDefinition(compiler, formula)
      if (inner.body !== e) return claimsOf(compiler, inner)
      break
    }
    default:
      break
  }
  throw failure(
    e.place,
    'this temporal formula is not supported; write it as a conjunction of []P, [][A]_v, <>P, P ~> Q, []<>P, <>[]P, WF and SF',
  )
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
  return requireStatePredicate(compiler, { ...from, body: either })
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
    return inner.body.kind === 'angle'
      ? [{ kind: 'takes', ...inner }]
      : [{ kind: 'alwaysEventually', steps: null, ...requireStatePredicate(compiler, at(body.body)) }]
  }
  if (!isTemporal(compiler, body, scope)) return [{ kind: 'always', ...open }]
  if (body.kind === 'and') return body.parts.flatMap((part) => alwaysClaims(compiler, at(part)))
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
    if (then.body.kind === 'eventually')
      return [
        {
          kind: 'leadsTo',
          from: requireStatePredicate(compiler, at(from)),
          to: requireStatePredicate(compiler, { ...then, body: then.body.body }),
        },
      ]
  }
  // [](P ~> Q) is equivalent to P ~> Q, and [][]P to []P.
  if (body.kind === 'always' || (body.kind === 'name' && body.name === '~>')) return claimsOf(compiler, open)
  throw failure(body.place, 'this formula is not supported under []; write []P, [][A]_v, []<>P or [](P => <>Q)')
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

function requireStatePredicate(compiler: Compiler, formula: Formula): Formula {
  if (!isTemporal(compiler, formula.body, formula.scope)) return formula
  throw failure(formula.body.place, 'nested temporal formulas are not supported here; P and Q must be state predicates')
}

function isTemporal(compiler: Compiler, e: Expression, scope: Scope): boolean {
  return compiler.levelOf(e, scope) >= Level.action
}
