/** Applies the gaps of a replay to its verdict. */
import { acceptGaps, type Caveats, describeOpenGaps, type MergedCaveats, mergeCaveats } from '../../core/caveats.ts'
import { redact } from '../../core/redact.ts'
import type { RealVerdict } from '../document/recorded-run.ts'

interface RunVerdict<Verdict extends string> extends Caveats {
  readonly verdict: Verdict
  readonly reason: string
}

/** Marks the gaps that `accept` names. A run that would pass is inconclusive if any other remains. */
export function applyRunGaps<Verdict extends RealVerdict>(
  run: RunVerdict<Verdict>,
  accept: readonly string[] | undefined,
  ...further: readonly Caveats[]
): RunVerdict<Verdict | 'inconclusive'> & MergedCaveats {
  const isPass = run.verdict === 'prevented' || run.verdict === 'conforms'
  const { gaps, ...caveats } = acceptGaps(mergeCaveats([run, ...further]), accept, isPass)
  const reason = isPass ? describeOpenGaps({ gaps }) : null
  return {
    ...caveats,
    gaps: gaps.map((gap) => ({ ...gap, cause: redact(gap.cause) })),
    verdict: reason === null ? run.verdict : 'inconclusive',
    reason: reason ?? run.reason,
  }
}

/** Returns the members of a `RealRun`, which has no empty lists of caveats. */
export function omitEmptyCaveats<Run extends MergedCaveats>({
  gaps,
  untested,
  warnings,
  ...run
}: Run): Omit<Run, keyof Caveats> & Partial<MergedCaveats> {
  return { ...run, ...(gaps.length > 0 && { gaps }), ...(untested.length > 0 && { untested }), ...(warnings.length > 0 && { warnings }) }
}
