/** `counterpoint check --sweep`: runs many checks of one model, on local threads or a queue, and prints one summary. */

import type { Verdict } from '../../checker/index.ts'
import { checkOptionNames, isSuccess, programForCheck } from '../../checker/internal.ts'
import { acceptGaps, mergeCaveats } from '../../core/caveats.ts'
import { pick } from '../../core/collections.ts'
import { isUserError, UserError } from '../../core/errors.ts'
import { getGapKind } from '../../core/gaps.ts'
import { plural } from '../../core/text/quantities.ts'
import { saveTrace } from '../commands/trace-file.ts'
import { handleInterrupts } from '../interrupt.ts'
import type { Io, TextOutputOptions } from '../io.ts'
import { type LoadedModel, loadModel } from '../loading/load-model.ts'
import { validateOutputs } from '../output/files.ts'
import { createCommandProgress } from '../output/progress.ts'
import type { CheckRequest } from '../output/reproduce.ts'
import { type ResultFlags, reportResult } from '../output/result.ts'
import { QueueOutageError } from './connection.ts'
import { type CheckOutcome, type CheckRunner, type CompletedCheck, verdictOf } from './outcome.ts'
import { findShortestTrace, formatViolationNotice, sweepText } from './sweep-report.ts'

export interface SweepOptions extends ResultFlags {
  /** Whether the first violation cancels the remaining checks. */
  readonly failFast?: boolean
  /** Warnings about the command as a whole. */
  readonly warnings?: readonly string[]
  readonly runnerFor: (loaded: LoadedModel) => Promise<CheckRunner>
}

/** Runs the checks of a sweep, prints the summary and returns the exit status. All requests must name the same model. */
export async function runSweep(requests: readonly CheckRequest[], options: SweepOptions, io: Io): Promise<number> {
  const { json = false, failFast, runnerFor } = options
  const [{ model: name, out } = { model: '' }] = requests
  const loaded = await loadModel(name, io.cwd)
  validateOutputs([['--out', out, 'trace']], [['model', loaded.file]], io.cwd)
  const refused = requests.map((request) => findConstantError(loaded, request))
  const first = refused.find((message) => message !== null)
  if (first !== undefined && first !== null && refused.every((message) => message !== null)) throw new UserError('bad-constant', first)

  const runner = await runnerFor(loaded)
  const outcomes: (CheckOutcome | null)[] = refused.map((message) => (message === null ? null : { refused: message }))
  const runnable = [...requests.keys()].filter((i) => outcomes[i] === null)
  const progress = createCommandProgress(json, io)
  const interruption = handleInterrupts(io, progress)
  const failFastStop = new AbortController()
  const signal = AbortSignal.any([interruption.signal, failFastStop.signal])
  let done = 0
  let outage: QueueOutageError | undefined
  try {
    await runner.run(
      runnable.map((i) => requests[i] as CheckRequest),
      signal,
      (index, outcome) => {
        outcomes[runnable[index] as number] = outcome
        if (runnable.length > 1 && verdictOf(outcome) === 'violated') {
          progress.clear()
          io.stderr.write(formatViolationNotice({ request: requests[runnable[index] as number] as CheckRequest, outcome }))
        }
        progress.show(`${++done} of ${plural(runnable.length, 'check')} done`)
        if (failFast && verdictOf(outcome) === 'violated') failFastStop.abort()
      },
    )
  } catch (error) {
    if (!(error instanceof QueueOutageError) || done === 0) throw error
    outage = error
  } finally {
    progress.clear()
    interruption.end()
    await runner.end?.()
  }
  const why = interruption.signal.aborted ? 'interrupted' : (outage?.message ?? 'not run: another check found a violation')
  const checked = requests.map((request, i): CompletedCheck => ({ request, outcome: outcomes[i] ?? { failed: why } }))
  const found = findShortestTrace(checked)
  if (found !== null && out !== undefined) saveTrace({ ...found.trace, part: found.part }, out, io, loaded)
  const verdict = worstVerdict(checked)
  const results = checked.flatMap(({ outcome }) => ('result' in outcome ? [outcome.result] : []))
  const merged = mergeCaveats([options, ...results])
  // The sweep has not missed a known bug if any of its checks has found a violation.
  const gaps = merged.gaps.filter((gap) => found === null || getGapKind(gap) !== 'known-bug-missed')
  const accept = requests[0]?.accept
  // An entry of `accept` has had an effect if any check has its gap.
  const ofSingleChecks = results.flatMap((result) => acceptGaps({ gaps: result.gaps }, accept, true).warnings)
  const warnings = merged.warnings.filter((warning) => !ofSingleChecks.includes(warning))
  const caveats = acceptGaps({ ...merged, gaps, warnings }, accept, verdict !== 'violated')
  const document = { model: loaded.model.name, verdict, ...caveats, checks: checked.map(toJsonEntry) }
  const formatText = (printing: TextOutputOptions): string => sweepText(loaded.model, checked, caveats, printing)
  const unsuccessful = checked.filter(({ outcome }) => !('result' in outcome && isSuccess(outcome.result)))
  const outcome = { verdict: worstVerdict(unsuccessful), ...caveats, isInterrupted: interruption.signal.aborted }
  return reportResult({ ...outcome, document, formatText, failure: verdict === 'violated' ? undefined : outage }, options, io)
}

/** Returns the message with which the model rejects this check's constants, or `null`. Rethrows other errors, which end the sweep. */
function findConstantError({ model }: LoadedModel, request: CheckRequest): string | null {
  try {
    programForCheck(model, pick(request, checkOptionNames))
    return null
  } catch (error) {
    if (isUserError(error) && error.code === 'bad-constant') return error.message
    throw error
  }
}

/** Returns the worst verdict, ignoring checks whose constants the model rejected. */
function worstVerdict(checked: readonly CompletedCheck[]): Verdict {
  const verdicts = checked.filter(({ outcome }) => !('refused' in outcome)).map(({ outcome }) => verdictOf(outcome))
  return verdicts.find((verdict) => verdict === 'violated') ?? verdicts.find((verdict) => verdict === 'inconclusive') ?? 'holds'
}

function toJsonEntry({ request: { constants, seed }, outcome }: CompletedCheck): object {
  return 'result' in outcome ? outcome.result : { constants, ...(seed !== undefined && { seed }), ...outcome }
}
