/** Runs a check incrementally, so that the command line can draw progress and react to Ctrl-C. */
import { checkedProgram, exploreWithDefaults } from '../../checker/check.ts'
import type { CheckResult, Model } from '../../checker/index.ts'
import { checkOptionNames } from '../../checker/language/options.ts'
import { planSearch } from '../../checker/plan.ts'
import { foundBy } from '../../checker/search/result.ts'
import { pick } from '../../core/collections.ts'
import { plural } from '../../core/text/quantities.ts'
import { minimizingResult } from '../../traces/document/minimize.ts'
import { inSlices, interruptible } from '../interrupt.ts'
import { clock, type Io } from '../io.ts'
import { progressBeside } from '../output/progress.ts'
import type { CheckRequest } from '../output/reproduce.ts'

export interface Searched {
  readonly result: CheckResult
  /** Whether minimization ran to completion; `null` if it did not run. */
  readonly minimal: boolean | null
}

interface SearchRequest extends CheckRequest {
  /** The number of threads to use; 1 by default. `workers` remains what the user asked for, if anything. */
  readonly threads?: number
}

/** The time limit for minimization, which is quadratic in the length of a trace. */
const minimizingMs = 10_000

/**
 * Runs a check and, if requested or by the strategy's default, minimizes its traces.
 * @param signal cancels the search instead of Ctrl-C
 */
export async function search(model: Model, given: SearchRequest, json: boolean, io: Io, signal?: AbortSignal): Promise<Searched> {
  const { threads: workers = 1, ...asked } = given
  const request = { ...asked, workers }
  const { strategy = 'bfs', minimize = strategy !== 'bfs' } = request
  const progress = progressBeside(json, io, strategy)
  const interruption = signal === undefined ? interruptible(io, progress) : { signal, end: () => {} }
  try {
    const options = pick(request, checkOptionNames)
    const caller = { userOptions: asked, hasWalkThreads: true }
    const isShared = workers > 1 && strategy !== 'bfs' && planSearch(checkedProgram(model, options), options, caller).workers > 1
    const walked =
      isShared && (await (await import('../jobs/parallel-walks.ts')).walkTogether(model, request, progress, interruption.signal, io))
    const run = exploreWithDefaults(model, { ...options, ...(walked && { walked }), signal: interruption.signal }, caller)
    const result = await inSlices(run, progress.report)
    if (!minimize || foundBy(result).length === 0 || interruption.signal.aborted) return { result, minimal: null }
    let stopped = false
    const now = clock(io)
    const end = now() + minimizingMs
    const minimized = await inSlices(minimizingResult(model, result), (left) => {
      progress.say(`minimizing the counterexample: ${plural(left, 'step')} left`)
      stopped = interruption.signal.aborted || now() > end
      return stopped ? 'stop' : undefined
    })
    return { result: minimized, minimal: !stopped }
  } finally {
    progress.clear()
    interruption.end()
  }
}
