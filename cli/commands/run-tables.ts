/** Runs the searches of a model's tables, sequentially or on a job runner. */
import { explore, type Model, type TableResult, UserError } from '../../checker/index.ts'
import { TableJudging, type TableSearch, tableOptionNames } from '../../checker/table.ts'
import { pick } from '../../core/collections.ts'
import { plural } from '../../core/text/quantities.ts'
import { inSlices, interruptible } from '../interrupt.ts'
import { clock, type Io } from '../io.ts'
import { needsIsolation, repeatIsolated } from '../jobs/isolated-check.ts'
import type { CheckOutcome, Runner } from '../jobs/outcome.ts'
import { takeSnapshot } from '../jobs/snapshot.ts'
import { loadModel } from '../loading/load-model.ts'
import { type ProgressLine, progressText } from '../output/progress.ts'
import type { CheckRequest } from '../output/reproduce.ts'

/** Searches run on the main thread for the first `afterMs` milliseconds, and on `runner` afterwards. */
export interface Spreading {
  readonly runner: Runner
  readonly afterMs: number
}

/**
 * Checks the named tables, and ends the runner. The time limit applies to all tables together.
 * @param request its `model` must name a model with the same states as `model`, because other threads and processes load it by that name
 */
export async function judgeTables(
  model: Model,
  names: readonly string[],
  request: CheckRequest,
  progress: ProgressLine,
  io: Io,
  spreading?: Spreading,
): Promise<readonly TableResult[]> {
  const snapshot = takeSnapshot((await loadModel(request.model, io.cwd)).parts)
  const interruption = interruptible(io, progress)
  const { timeMs, ...limits } = pick(request, tableOptionNames)
  const end = performance.now() + (timeMs ?? Number.POSITIVE_INFINITY)
  const timeout = new AbortController()
  // Poll, because `setTimeout` cannot wait longer than 24 days.
  const timer = setInterval(() => performance.now() >= end && timeout.abort(), 50)
  const signal = AbortSignal.any([interruption.signal, timeout.signal])
  const now = clock(io)
  const began = now()

  const requestFor = ({ search }: TableSearch): CheckRequest => ({ ...limits, ...search, model: request.model })

  const alone = async (judging: TableJudging, wanted: TableSearch, say: (more: string) => void): Promise<void> => {
    const timeMs = end - performance.now()
    if (interruption.signal.aborted || timeMs <= 0) return judging.answer(wanted, interruption.signal.aborted ? 'interrupted' : 'time')
    const result = await inSlices(explore(model, { ...limits, ...wanted.search, timeMs, signal: interruption.signal }), (search) => {
      say(`; ${wanted.row}, ${wanted.column}: ${progressText(search, 'bfs')}`)
      return undefined
    })
    if (!needsIsolation({ result })) return judging.answer(wanted, result)
    const outcome = await repeatIsolated(requestFor(wanted), { result }, snapshot, signal)
    judging.answer(wanted, interruption.signal.aborted ? 'interrupted' : resultOf(outcome, wanted))
  }

  const together = async (judging: TableJudging, first: TableSearch, say: () => void, runner: Runner): Promise<void> => {
    const wanted = [first]
    for (let next = judging.take(); next !== null; next = judging.take()) wanted.push(next)
    const left = new Set(wanted)
    await runner.run(wanted.map(requestFor), signal, (index, outcome) => {
      const search = wanted[index] as TableSearch
      judging.answer(search, resultOf(outcome, search))
      left.delete(search)
      say()
    })
    for (const search of left) judging.answer(search, interruption.signal.aborted ? 'interrupted' : 'time')
  }

  const results: TableResult[] = []
  try {
    for (const name of names) {
      const started = performance.now()
      const judging = new TableJudging(model, name)
      const say = (more = ''): void => progress.say(`${name}: ${judging.decided} of ${plural(judging.cells, 'cell')}${more}`)
      for (let wanted = judging.take(); wanted !== null; wanted = judging.take()) {
        if (spreading === undefined || now() - began < spreading.afterMs) await alone(judging, wanted, say)
        else await together(judging, wanted, say, spreading.runner)
      }
      results.push(judging.result((performance.now() - started) / 1000))
    }
    return results
  } finally {
    clearInterval(timer)
    progress.clear()
    interruption.end()
    await spreading?.runner.end?.()
  }
}

function resultOf(outcome: CheckOutcome, { row, column }: TableSearch) {
  if ('result' in outcome) return outcome.result
  throw new UserError('bad-model', `row "${row}", column "${column}": ${'refused' in outcome ? outcome.refused : outcome.failed}`)
}
