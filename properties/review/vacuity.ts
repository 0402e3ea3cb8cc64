import { createGap, type Gap } from '../../core/gaps.ts'
import type { Revision } from './rule.ts'

/**
 * The outcome of a history's reads, or of its updates. An update has succeeded if it was acknowledged, or if a read saw its effect.
 * `failure` is a clause that says what happened instead.
 */
export type Activity = 'succeeded' | 'not-tried' | { readonly failure: string }

/** @param effects whether a result depends on an update, or else the cause of the gap. It is absent if no update has succeeded. */
export function decideVacuity(reads: Activity, updates: Activity, effects?: 'seen' | { readonly cause: string }): Revision {
  const gaps: Gap[] = []
  const closed: string[] = []
  const decide = (noun: 'read' | 'update', activity: Activity): void => {
    if (activity === 'succeeded') closed.push(`no-${noun}s`)
    else if (activity !== 'not-tried') gaps.push(createGap(`no-${noun}s`, { cause: `No ${noun} succeeded: ${activity.failure}.` }))
  }
  decide('read', reads)
  decide('update', updates)
  if (effects === 'seen') closed.push('unread-updates')
  else if (effects !== undefined && gaps.length === 0) gaps.push(createGap('unread-updates', effects))
  return { gaps, closed }
}

/** Returns the cause of `unread-updates`, given the keys of the first read and of the first update. Those reveal a misspelt key. */
export function describeUnreadUpdates(read: string | undefined, updated: string | undefined): string {
  const keys = read === undefined || read === updated ? '' : ` The first read is of ${read}, and the first update of ${updated}.`
  return `No result depends on an update, so a store that loses every update would pass too.${keys}`
}

/** Returns the activity of calls of which none succeeded. The text has no count, so that it is also true of a sample of histories. */
export function describeFailedCalls(calls: readonly { readonly f: string }[]): Activity {
  const names = [...new Set(calls.map(({ f }) => f))].sort()
  return names.length === 0 ? 'not-tried' : { failure: `every call of ${names.join(' and ')} failed or never completed` }
}
