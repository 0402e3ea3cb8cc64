/**
 * Runs the random walks of one check on several threads (`--workers`).
 *
 * The walks are divided into numbered batches. Threads claim them in order through two shared counters: `next`, the first unclaimed batch,
 * and `end`, the first batch that is not needed. `end` only decreases, for example after a violation or an interrupt. A thread abandons its
 * batch once that batch is at or beyond `end`.
 */

import { walkShares } from '../../checker/check.ts'
import type { Model } from '../../checker/index.ts'
import { checkOptionNames } from '../../checker/language/options.ts'
import type { Progress } from '../../checker/search/result.ts'
import type { SharedWalks, WalkShare } from '../../checker/strategies/walks.ts'
import { blocks } from '../../checker/strategies/walks.ts'
import { pick } from '../../core/collections.ts'
import { finish } from '../../core/in-slices.ts'
import { counted, plural } from '../../core/text/quantities.ts'
import { inSlices } from '../interrupt.ts'
import type { Io } from '../io.ts'
import { loadModel } from '../loading/load-model.ts'
import type { ProgressLine } from '../output/progress.ts'
import type { CheckRequest } from '../output/reproduce.ts'
import { fitThreads } from './cores.ts'
import { askedOf } from './job-options.ts'
import { reportFallback, ThreadRunner } from './job-runner.ts'
import type { WalkTask } from './task-thread.ts'

const now = (): number => performance.timeOrigin + performance.now()
const [next, end] = [0, 1]

/** Atomically lowers the `end` counter to `block`, which cancels that batch and all later ones. */
function endAt(turns: Int32Array, block: number): void {
  for (let last = Atomics.load(turns, end); block < last; last = Atomics.load(turns, end)) Atomics.compareExchange(turns, end, last, block)
}

/**
 * Runs walks on this thread and on up to `workers - 1` others, and returns the batches of each thread. The batches of a failed thread are
 * missing from the result; the caller must run them itself.
 */
export async function walkTogether(
  model: Model,
  request: CheckRequest,
  progress: ProgressLine,
  signal: AbortSignal,
  io: Io,
): Promise<SharedWalks> {
  const began = now()
  const { workers = 1, walks = 10_000 } = request
  const count = Math.ceil(walks / blocks.walks)
  const turns = new Int32Array(new SharedArrayBuffer(8))
  turns[end] = count
  const stop = (): void => endAt(turns, 0)
  signal.addEventListener('abort', stop)
  const drawing = setInterval(() => {
    const begun = Math.min(walks, blocks.walks * Atomics.load(turns, next))
    progress.say(`${counted(begun)} of ${plural(walks, 'walk')} begun`)
  }, 100)
  // An interrupt must not terminate the threads: they stop through the `end` counter, and return their partial results.
  const needless = new AbortController()
  const threadCount = fitThreads(Math.min(workers, count) - 1, io)
  const runner = new ThreadRunner<WalkTask, readonly WalkShare[]>(threadCount)
  const task: WalkTask = { walks: { ...askedOf(request), model: request.model }, turns, began }
  let failure: string | undefined
  const tasks = Array.from({ length: threadCount }, () => task)
  const others = tasks.map((): readonly WalkShare[] => [])
  const running = runner.run(tasks, needless.signal, (index, outcome) => {
    if ('failed' in outcome) {
      failure ??= outcome.failed
      endAt(turns, Atomics.load(turns, next))
    } else others[index] = outcome
  })
  try {
    const own = await inSlices(sharesOf(model, task), () => undefined)
    // If the first batch decided the check, do not wait for the other threads, which are usually still loading the model.
    if (own[0]?.block === 0 && own[0].limit === null && Atomics.load(turns, end) === 1) needless.abort()
    await running
    progress.clear()
    if (failure !== undefined) reportFallback(failure, io)
    return { threads: [own, ...others], ms: now() - began }
  } finally {
    clearInterval(drawing)
    signal.removeEventListener('abort', stop)
    await runner.end()
  }
}

/** The worker thread's side: loads the model and runs batches until none is left. */
export async function walksOf(task: WalkTask, io: Io): Promise<readonly WalkShare[]> {
  const { model } = await loadModel(task.walks.model, io.cwd)
  return finish(sharesOf(model, task))
}

function sharesOf(model: Model, { walks: request, turns, began }: WalkTask): Generator<Progress, readonly WalkShare[], void> {
  const { timeMs } = request
  // Subtract the time spent on starting the thread and loading the model.
  const left = timeMs === undefined ? {} : { timeMs: Math.max(1, timeMs - (now() - began)) }
  let block = 0
  const isNeeded = (): boolean => block < Atomics.load(turns, end)
  const signal = {
    get aborted() {
      return !isNeeded()
    },
  }
  return walkShares(
    model,
    { ...pick(request, checkOptionNames), ...left, signal },
    {
      next: () => {
        block = Atomics.add(turns, next, 1)
        return isNeeded() ? block : null
      },
      end: () => endAt(turns, block + 1),
    },
  )
}
