/** The sentences that qualify the verdicts of checks. */

import { type SharedCheckResult, summarize } from '../../core/caveats.ts'
import { plural } from '../../core/text/quantities.ts'
import type { CheckResult, PropertyResult } from './result.ts'

/** Returns the result with its `summary`. Call it again after changing the verdict or the caveats. */
export function summarizeCheck<Result extends Omit<CheckResult, 'summary'>>(result: Result): Result & SharedCheckResult {
  return { ...result, ...summarize([describeVerdict(result)], result) }
}

/** Describes the verdict in one line, with the reason if the search is incomplete. */
export function describeVerdict({ model, verdict, distinct, reason, limit }: Omit<CheckResult, 'summary'>): string {
  const stop = limit === 'interrupted' ? 'the search was interrupted' : limit && `the search stopped at the ${limit} limit`
  const why = reason ?? stop
  return `${model}: ${verdict}, ${plural(distinct, 'state')}${why === null ? '' : `; ${why}`}`
}

/** Whether a result claims that no trace exists. Even a violated one may, for another property, and a table shows that verdict by itself. */
export function claimsAbsence({ verdict, properties }: CheckResult): boolean {
  const isAbsent = (property: PropertyResult): boolean => property.verdict === (property.kind === 'sometimes' ? 'violated' : 'holds')
  return verdict === 'holds' || Object.values(properties).some(isAbsent)
}
