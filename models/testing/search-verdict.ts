import type { CheckResult, Verdict } from '../../checker/index.ts'

/** Returns the verdict of the search itself, which is `holds` also if only gaps keep the check from passing. */
export function getSearchVerdict({ verdict, limit, gaps }: CheckResult): Verdict {
  return verdict === 'inconclusive' && limit === null && gaps.length > 0 ? 'holds' : verdict
}
