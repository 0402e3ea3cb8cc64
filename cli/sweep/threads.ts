/** Runs checks on this machine, several at a time, in threads. */
import type { Model } from '../../checker/index.ts'
import type { Io } from '../io.ts'
import { type CheckOutcome, outcomeFor, type Runner } from './outcome.ts'
import { aloneText, TaskThread } from './task-thread.ts'

/**
 * @param count how many run at a time
 * @param model is checked by this thread if no other can load it
 */
export function threads(count: number, model: Model, io: Io): Runner {
  const ending = new AbortController()
  const all = Array.from({ length: count }, () => new TaskThread(ending.signal))
  const end = (): void => ending.abort()
  let isAlone = false
  return {
    async run(requests, signal, done) {
      const waiting = [...requests.entries()]
      let failure: string | undefined
      const runAll = async (thread: TaskThread, load: string): Promise<void> => {
        const loaded = await thread.run<{ readonly failed?: string }>({ load })
        failure ??= loaded?.failed
        if (loaded?.failed !== undefined) return
        for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
          const outcome = await thread.run<CheckOutcome>({ request: next[1] })
          if (outcome === null) return
          done(next[0], outcome)
        }
      }
      signal.addEventListener('abort', end)
      if (!isAlone && !signal.aborted)
        await Promise.all(requests.slice(0, count).map((request, i) => runAll(all[i] as TaskThread, request.model)))
      signal.removeEventListener('abort', end)
      if (failure !== undefined && waiting.length > 0) {
        isAlone = true
        io.stderr.write(aloneText(failure))
      }
      for (const [index, request] of waiting) {
        const outcome = signal.aborted ? null : await outcomeFor(model, request, io, signal)
        if (outcome === null || signal.aborted) return
        done(index, outcome)
      }
    },
    async end() {
      end()
      await Promise.all(all.map((thread) => thread.end()))
    },
  }
}
