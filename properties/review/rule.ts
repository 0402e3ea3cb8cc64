/**
 * A checker decides whether a history formally satisfies a level. A *review* then applies an ordered list of rules, which withdraw a
 * verdict that rests on a guess, and add caveats to one that means less than it seems. The lists are in objects.ts, transactions.ts and
 * workloads.ts.
 */
import { type Caveats, type MergedCaveats, mergeCaveats } from '../../core/caveats.ts'
import type { EventList } from '../history.ts'
import { completeCaveats, summarizeCalls } from './calls.ts'
import type { SampleCaveats } from './sample.ts'

/** A reviewed result. Its verdict still ignores the gaps, since those of a sample are known only at its end. */
export interface Review<Result> {
  readonly result: Result
  readonly caveats: SampleCaveats
  /** The further caveats of a history that is judged alone. They are about proportions, which mean nothing for one of many runs. */
  readonly standalone: readonly Caveats[]
}

/** The output of a rule, which may replace the result and add caveats. It is undefined if the rule does not apply. */
export type Revision<Result = never> = (Partial<SampleCaveats> & { readonly result?: Result; readonly standalone?: Caveats }) | undefined

export type ReviewRule<Result, Context> = (result: Result, context: Context) => Revision<Result>

/** Applies the rules in order. Each receives the result as the earlier ones have left it. */
export function applyRules<Result, Context>(
  rules: readonly ReviewRule<Result, Context>[],
  first: Result,
  context: Context,
): Review<Result> {
  const revisions: NonNullable<Revision<Result>>[] = []
  const closed: string[] = []
  const standalone: Caveats[] = []
  let result = first
  for (const rule of rules) {
    const revision = rule(result, context)
    if (revision === undefined) continue
    revisions.push(revision)
    if (revision.closed !== undefined) closed.push(...revision.closed)
    if (revision.standalone !== undefined) standalone.push(revision.standalone)
    result = revision.result ?? result
  }
  const { gaps, untested, warnings } = mergeCaveats(revisions)
  return { result, caveats: { gaps, untested, warnings, closed }, standalone }
}

/**
 * Returns all caveats of a history that is judged alone.
 * @param events the history, if it may come from a recorder. It then supplies errors and pending calls.
 */
export function listCaveats({ caveats, standalone }: Omit<Review<unknown>, 'result'>, events: EventList = []): MergedCaveats {
  return completeCaveats([caveats, ...standalone], summarizeCalls(events))
}
