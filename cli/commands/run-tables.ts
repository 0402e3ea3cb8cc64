/** Runs the searches of a model's tables, sequentially or on a job runner. */
import { explore, type Model, type TableResult, UserError } from '../../checker/index.ts'
import { TableRun, type TableSearch, tableOptionNames } from '../../checker/internal.ts'
import { pick } from '../../core/collections.ts'
import { plural } from '../../core/text/quantities.ts'
import { handleInterrupts, runInSlices } from '../interrupt.ts'
import { clock, type Io } from '../io.ts'
import { needsIsolation, repeatIsolated } from '../jobs/isolated-check.ts'
import type { CheckOutcome, CheckRunner } from '../jobs/outcome.ts'
import { takeSnapshot } from '../jobs/snapshot.ts'
import { loadModel } from '../loading/load-model.ts'
import { type ProgressLine, progressText } from '../output/progress.ts'
import type { CheckRequest } from '../output/reproduce.ts'

/** Searches run on the main thread for the first `afterMs` milliseconds, and on `runner` afterwards. */
export interface ParallelRunOptions {
  readonly runner: CheckRunner
  readonly afterMs: number
}

/**
 * Checks the named tables, and ends the runner. The time limit applies to all tables together.
 * @param request its `model` must name a model with the same states as `model`, because other threads and processes load it by that name
 */
export async function runTables(
  model: Model,
  names: readonly string[],
  request: CheckRequest,
  progress: ProgressLine,
  io: Io,
  parallel?: ParallelRunOptions,
): Promise<readonly TableResult[]> {
  const snapshot = takeSnapshot((await loadModel(request.model, io.cwd)).parts)
  const interruption = handleInterrupts(io, progress)
  const { timeMs, constants, accept, ...limits } = pick(request, tableOptionNames)
  const now = clock(io)
  const began = now()
  const end = began + (timeMs ?? Number.POSITIVE_INFINITY)
  const timeout = new AbortController()
  // Poll, because `setTimeout` cannot wait longer than 24 days.
  const timer = setInterval(() => now() >= end && timeout.abort(), 50)
  const signal = AbortSignal.any([interruption.signal, timeout.signal])

  const requestFor = ({ search }: TableSearch): CheckRequest => ({ ...limits, ...search, model: request.model })

  const runOnMainThread = async (evaluation: TableRun, wanted: TableSearch, showProgress: (more: string) => void): Promise<void> => {
    const timeMs = end - now()
    if (interruption.signal.aborted || timeMs <= 0)
      return evaluation.recordResult(wanted, interruption.signal.aborted ? 'interrupted' : 'time')
    const result = await runInSlices(explore(model, { ...limits, ...wanted.search, timeMs, signal: interruption.signal }), (search) => {
      showProgress(`; ${wanted.row}, ${wanted.column}: ${progressText(search)}`)
      return undefined
    })
    if (!needsIsolation({ result })) return evaluation.recordResult(wanted, result)
    const outcome = await repeatIsolated(requestFor(wanted), { result }, snapshot, signal)
    evaluation.recordResult(wanted, interruption.signal.aborted ? 'interrupted' : requireResult(outcome, wanted))
  }

  const runInParallel = async (evaluation: TableRun, first: TableSearch, showProgress: () => void, runner: CheckRunner): Promise<void> => {
    const wanted = [first]
    for (let next = evaluation.take(); next !== null; next = evaluation.take()) wanted.push(next)
    const unfinished = new Set(wanted)
    await runner.run(wanted.map(requestFor), signal, (index, outcome) => {
      const search = wanted[index] as TableSearch
      evaluation.recordResult(search, requireResult(outcome, search))
      unfinished.delete(search)
      showProgress()
    })
    for (const search of unfinished) evaluation.recordResult(search, interruption.signal.aborted ? 'interrupted' : 'time')
  }

  const results: TableResult[] = []
  try {
    for (const name of names) {
      const started = now()
      const evaluation = new TableRun(model, name, constants)
      const showProgress = (more = ''): void =>
        progress.show(`${name}: ${evaluation.decided} of ${plural(evaluation.cells, 'cell')}${more}`)
      for (let wanted = evaluation.take(); wanted !== null; wanted = evaluation.take()) {
        if (parallel === undefined || now() - began < parallel.afterMs) await runOnMainThread(evaluation, wanted, showProgress)
        else await runInParallel(evaluation, wanted, showProgress, parallel.runner)
      }
      results.push(evaluation.result((now() - started) / 1000, accept))
    }
    return results
  } finally {
    clearInterval(timer)
    progress.clear()
    interruption.end()
    await parallel?.runner.end?.()
  }
}

function requireResult(outcome: CheckOutcome, { row, column }: TableSearch) {
  if ('result' in outcome) return outcome.result
  throw new UserError('bad-model', `row "${row}", column "${column}": ${'refused' in outcome ? outcome.refused : outcome.failed}`)
}

export function wasInterrupted({ cells }: TableResult): boolean {
  return cells.some(({ checks }) => checks.some(({ limit }) => limit === 'interrupted'))
}
