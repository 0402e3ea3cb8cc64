/**
 * A checker decides whether a history formally satisfies a level. A *review* then applies an ordered list of rules, which withdraw a
 * verdict that rests on a guess, and add caveats to one that means less than it seems. The lists are in objects.ts, transactions.ts and
 * workloads.ts.
 */
import type { Caveat, CaveatKind, CaveatSet } from './caveat.ts'

/** A reviewed result, with its caveats. */
export interface Review<Result> extends CaveatSet {
  readonly result: Result
}

/** The output of a rule, which may replace the result and add caveats. It is undefined if the rule does not apply. */
export type Revision<Result = never> = Partial<Review<Result>> | undefined

export type ReviewRule<Result, Context> = (result: Result, context: Context) => Revision<Result>

/** Applies the rules in order. Each receives the result as the earlier ones have left it. */
export function applyRules<Result, Context>(
  rules: readonly ReviewRule<Result, Context>[],
  first: Result,
  context: Context,
): Review<Result> {
  const caveats: Caveat[] = []
  const refuted: CaveatKind[] = []
  let result = first
  for (const rule of rules) {
    const revision = rule(result, context)
    if (revision?.result !== undefined) result = revision.result
    if (revision?.caveats !== undefined) caveats.push(...revision.caveats)
    if (revision?.refuted !== undefined) refuted.push(...revision.refuted)
  }
  return { result, caveats, refuted }
}

/** Returns the revision that adds a caveat, or undefined if there is no text. */
export function warn(kind: CaveatKind, text: string | undefined): Revision {
  return text === undefined ? undefined : { caveats: [{ kind, text }] }
}
