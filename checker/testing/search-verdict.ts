import { describeOpenGaps } from '../../core/caveats.ts'
import type { CheckResult, Verdict } from '../search/result.ts'

/** Returns the verdict that a check would have without its gaps, for comparisons with a reference that knows none. */
export function getSearchVerdict(result: CheckResult): Verdict {
  return result.reason !== null && result.reason === describeOpenGaps(result) ? 'holds' : result.verdict
}
