/** The sentences that qualify the verdicts of checks. */
import type { CheckResult, PropertyResult } from './result.ts'

export type Caveats = Pick<CheckResult, 'untested' | 'warnings'>

/** Merges the caveats of several results, without duplicates. */
export function mergeCaveats(results: readonly Caveats[]): Caveats {
  const untested = [...new Set(results.flatMap((result) => result.untested ?? []))]
  return { ...(untested.length > 0 && { untested }), warnings: [...new Set(results.flatMap(({ warnings }) => warnings))] }
}

/** Whether a result claims that no trace exists. Even a violated one may, for another property, and a table shows that verdict by itself. */
export function claimsAbsence({ verdict, properties }: CheckResult): boolean {
  const isAbsent = (property: PropertyResult): boolean => property.verdict === (property.kind === 'sometimes' ? 'violated' : 'holds')
  return verdict === 'holds' || Object.values(properties).some(isAbsent)
}
