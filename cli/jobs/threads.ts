/** Runs checks on this machine, several at a time, in threads. */
import { setMaxListeners } from 'node:events'
import type { Model } from '../../checker/index.ts'
import type { Io } from '../io.ts'
import { loadModel } from '../loading/load-model.ts'
import type { CheckRequest } from '../output/reproduce.ts'
import { fitThreads } from './cores.ts'
import { isolatedCapacity, needsIsolation, repeatIsolated } from './isolated-check.ts'
import { type CheckOutcome, outcomeFor, type Runner } from './outcome.ts'
import { type FileSnapshot, takeSnapshot } from './snapshot.ts'
import { aloneText, TaskThread } from './task-thread.ts'

/**
 * @param count how many checks run at a time
 * @param model is checked by the main thread if no other thread can load it
 */
export function threads(count: number, model: Model, io: Io): Runner {
  const ending = new AbortController()
  let all: readonly TaskThread[] | undefined
  const end = (): void => ending.abort()
  const endThreads = (): Promise<unknown> => Promise.all((all ?? []).map((thread) => thread.end()))
  let isMainThreadOnly = false
  let snapshot: FileSnapshot | undefined

  const runInThreads: Runner['run'] = async (requests, signal, done) => {
    const waiting = [...requests.entries()]
    let failure: string | undefined
    const runAll = async (thread: TaskThread, load: string): Promise<void> => {
      const loaded = await thread.run<{ readonly failed?: string }>({ load })
      failure ??= loaded?.failed
      if (loaded?.failed !== undefined) return
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
        const outcome = await thread.run<CheckOutcome>({ request: next[1] })
        if (outcome === null) return
        // Frees the thread's memory for the other checks.
        if (needsIsolation(outcome)) await thread.end()
        done(next[0], outcome)
      }
    }
    signal.addEventListener('abort', end)
    all ??= Array.from({ length: fitThreads(count, io) }, () => new TaskThread(ending.signal))
    if (!isMainThreadOnly && !signal.aborted)
      await Promise.all(all.slice(0, requests.length).map((thread, i) => runAll(thread, (requests[i] as CheckRequest).model)))
    signal.removeEventListener('abort', end)
    if (failure !== undefined && waiting.length > 0) {
      isMainThreadOnly = true
      io.stderr.write(aloneText(failure))
    }
    for (const [index, request] of waiting) {
      const outcome = signal.aborted ? null : await outcomeFor(model, request, io, signal)
      if (outcome === null || signal.aborted) return
      done(index, outcome)
    }
  }

  return {
    async run(requests, signal, done) {
      const [first] = requests
      if (first === undefined) return
      snapshot ??= takeSnapshot((await loadModel(first.model, io.cwd)).parts)
      const files = snapshot
      const outOfMemory: (readonly [index: number, outcome: CheckOutcome])[] = []
      await runInThreads(requests, signal, (index, outcome) => {
        if (needsIsolation(outcome)) outOfMemory.push([index, outcome])
        else done(index, outcome)
      })
      if (outOfMemory.length === 0) return
      await endThreads()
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
      end()
      await endThreads()
    },
  }
}
