/** The interface for running independent jobs, and its implementation on local threads. `queue-runner.ts` implements it on a queue. */
import { setMaxListeners } from 'node:events'
import type { Io } from '../io.ts'
import type { Failed } from './queue.ts'
import { TaskThread, type ThreadOptions, type WorkerTask } from './task-thread.ts'

/** Runs independent jobs concurrently. */
export interface JobRunner<Job, Outcome> {
  /**
   * Runs the jobs and calls `done` for each one as it finishes, in any order.
   * @param jobs may be generated on demand
   * @param signal cancels the unfinished jobs; `done` is not called for them
   */
  run(jobs: Iterable<Job>, signal: AbortSignal, done: (index: number, outcome: Outcome) => void): Promise<void>
  /** Releases threads and connections. Call it after the last run, even if that run threw. */
  end?(): Promise<void>
}

interface ThreadRunnerOptions<Task, Result> extends ThreadOptions {
  /** Moves the jobs to the main thread if there are no other threads, or if all of them fail their warm-up. */
  readonly fallback?: {
    /** Returns the task that a thread must complete before it takes jobs. */
    warmUp(task: Task): WorkerTask
    runOnMainThread(task: Task, signal: AbortSignal): Promise<Result>
    /** Receives the notice about a failed warm-up. */
    readonly io: Io
  }
  /** Returns whether to replace a thread after this outcome, which frees its memory. */
  needsRestart?(outcome: Result | Failed): boolean
}

/** Runs tasks on a fixed number of worker threads. Threads start on demand and are reused by later runs. */
export class ThreadRunner<Task extends WorkerTask, Result> implements JobRunner<Task, Result | Failed> {
  readonly #threads: readonly TaskThread[]
  readonly #options: ThreadRunnerOptions<Task, Result>
  readonly #ending = new AbortController()
  #isMainThreadOnly = false

  /** @param count may be 0; without a fallback, no job runs in that case */
  constructor(count: number, options: ThreadRunnerOptions<Task, Result> = {}) {
    this.#threads = Array.from({ length: count }, () => new TaskThread(options))
    this.#options = options
  }

  /** Starts the threads before it returns its promise, so the caller can do its own share of the work in the meantime. */
  async run(tasks: Iterable<Task>, signal: AbortSignal, done: (index: number, outcome: Result | Failed) => void): Promise<void> {
    const { fallback, needsRestart } = this.#options
    const stop = AbortSignal.any([signal, this.#ending.signal])
    // Every thread listens to the signal, and Node warns of more than ten listeners.
    setMaxListeners(0, stop)
    // Warm-ups need the tasks in advance. Otherwise a task is read only when a thread is free for it.
    const listed = fallback && [...tasks]
    const waiting = enumerate(listed ?? tasks)
    let failure: string | undefined
    const drain = async (thread: TaskThread, slot: number): Promise<void> => {
      if (fallback !== undefined) {
        const warmUp = await thread.run<Partial<Failed>>(fallback.warmUp(listed?.[slot] as Task), stop)
        failure ??= warmUp?.failed
        if (warmUp?.failed !== undefined) return
      }
      for (let next = waiting.next().value; next !== undefined; next = waiting.next().value) {
        const outcome = await thread.run<Result>(next[1], stop)
        if (outcome === null) return
        if (needsRestart?.(outcome)) await thread.end()
        done(next[0], outcome)
      }
    }
    if (!this.#isMainThreadOnly && !stop.aborted) await Promise.all(this.#threads.slice(0, listed?.length).map(drain))
    if (fallback === undefined) return
    const remaining = [...waiting]
    if (failure !== undefined && remaining.length > 0) {
      this.#isMainThreadOnly = true
      reportFallback(failure, fallback.io)
    }
    for (const [index, task] of remaining) {
      const outcome = signal.aborted ? null : await fallback.runOnMainThread(task, signal)
      if (outcome === null || signal.aborted) return
      done(index, outcome)
    }
  }

  /** Terminates the threads between two runs to free their memory. The next run starts new ones. */
  async releaseThreads(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.end()))
  }

  async end(): Promise<void> {
    this.#ending.abort()
    await this.releaseThreads()
  }
}

function* enumerate<T>(items: Iterable<T>): Generator<readonly [index: number, item: T], undefined> {
  let index = 0
  for (const item of items) yield [index++, item]
}

/** Runs one task in a new thread, which has an empty module cache. Returns `null` if the signal cancelled the task. */
export function runInThread<Result>(task: WorkerTask, signal: AbortSignal): Promise<Result | Failed | null> {
  const thread = new TaskThread()
  return thread.run<Result>(task, signal).finally(() => thread.end())
}

/** Prints that the main thread continues alone, for example because the model cannot be loaded twice. */
export function reportFallback(failure: string, io: Io): void {
  io.stderr.write(`continuing on one thread because a worker thread failed: ${failure}\n`)
}
