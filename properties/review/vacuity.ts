import type { Caveat, CaveatKind } from './caveat.ts'
import type { Revision } from './rule.ts'

/**
 * The outcome of a history's reads, or of its updates. An update has succeeded if it was acknowledged, or if a read saw its effect.
 * `failure` is a clause that says what happened instead.
 */
export type Activity = 'succeeded' | 'not-tried' | { readonly failure: string }

export function decideVacuity(reads: Activity, updates: Activity): Revision {
  const caveats: Caveat[] = []
  const refuted: CaveatKind[] = []
  const decide = (kind: CaveatKind, noun: string, activity: Activity): void => {
    if (activity === 'succeeded') refuted.push(kind)
    else if (activity !== 'not-tried')
      caveats.push({ kind, text: `The verdict is weak evidence, because no ${noun} succeeded: ${activity.failure}.` })
  }
  decide('no-reads', 'read', reads)
  decide('no-updates', 'update', updates)
  return { caveats, refuted }
}

/** Returns the activity of calls of which none succeeded. The text has no count, so that it is also true of a sample of histories. */
export function describeFailedCalls(calls: readonly { readonly f: string }[]): Activity {
  const names = [...new Set(calls.map(({ f }) => f))].sort()
  return names.length === 0 ? 'not-tried' : { failure: `every call of ${names.join(' and ')} failed or never completed` }
}
