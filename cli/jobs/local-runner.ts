/** The `JobRunner` that runs checks on this machine. */
import { setMaxListeners } from 'node:events'
import type { Model } from '../../checker/index.ts'
import type { Io } from '../io.ts'
import { loadModel } from '../loading/load-model.ts'
import type { CheckRequest } from '../output/reproduce.ts'
import { fitThreads } from './cores.ts'
import { isolatedCapacity, needsIsolation, repeatIsolated } from './isolated-check.ts'
import { ThreadRunner } from './job-runner.ts'
import { type CheckOutcome, type CheckRunner, runCheckJob } from './outcome.ts'
import { type FileSnapshot, takeSnapshot } from './snapshot.ts'
import type { CheckTask } from './task-thread.ts'

/**
 * Creates a runner that runs checks on threads. A check that reaches the memory limit is repeated in its own process after the others.
 * @param count the maximum number of concurrent checks
 * @param model is checked on the main thread if no other thread can load it
 */
export function createLocalRunner(count: number, model: Model, io: Io): CheckRunner {
  const ending = new AbortController()
  let pool: ThreadRunner<CheckTask, CheckOutcome> | undefined
  let snapshot: FileSnapshot | undefined

  return {
    async run([...requests], signal, done) {
      const [first] = requests
      if (first === undefined) return
      snapshot ??= takeSnapshot((await loadModel(first.model, io.cwd)).parts)
      const files = snapshot
      pool ??= new ThreadRunner<CheckTask, CheckOutcome>(fitThreads(count, io), {
        fallback: {
          warmUp: ({ request }) => ({ load: request.model }),
          runOnMainThread: ({ request }, stop) => runCheckJob(model, request, io, stop),
          io,
        },
        needsRestart: needsIsolation,
      })
      const tasks = requests.map((request) => ({ request }))
      const outOfMemory: (readonly [index: number, outcome: CheckOutcome])[] = []
      await pool.run(tasks, signal, (index, outcome) => {
        if (needsIsolation(outcome)) outOfMemory.push([index, outcome])
        else done(index, outcome)
      })
      if (outOfMemory.length === 0) return
      await pool.releaseThreads()
      const stop = AbortSignal.any([signal, ending.signal])
      setMaxListeners(0, stop)
      const repeatAll = async (): Promise<void> => {
        for (let next = outOfMemory.shift(); next !== undefined; next = outOfMemory.shift()) {
          const outcome = await repeatIsolated(requests[next[0]] as CheckRequest, next[1], files, stop)
          if (stop.aborted) return
          done(next[0], outcome)
        }
      }
      await Promise.all(Array.from({ length: Math.min(count, isolatedCapacity(first)) }, repeatAll))
    },
    async end() {
      ending.abort()
      await pool?.end()
    },
  }
}
