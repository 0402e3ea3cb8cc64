/** A thread of this process, and the tasks that it takes. */
import { Worker } from 'node:worker_threads'
import type { HistoryTask } from '../commands/verify/remote-job.ts'
import type { Edition } from '../loading/source-digests.ts'
import type { CheckRequest } from '../output/reproduce.ts'
import type { Failed } from './queue.ts'

/** Load a model, load a queue worker's source (see `loadSource`), run a check or some of its walks, or verify a history. */
export type WorkerTask = { readonly load: string } | { readonly source: string } | CheckTask | WalkTask | HistoryTask

export interface CheckTask {
  readonly request: CheckRequest
  /** What the model's files must be, where another machine asks. */
  readonly edition?: Edition
}

/** A thread for one task at a time; another one takes its place if it ends. */
export class TaskThread {
  #thread: Worker | null = null

  /** What comes of a task; `null` where the signal has ended it. */
  run<Result>(task: WorkerTask, signal: AbortSignal): Promise<Result | Failed | null> {
    if (signal.aborted) return Promise.resolve(null)
    this.#thread ??= new Worker(new URL('./thread.js', import.meta.url))
    const thread = this.#thread
    return new Promise((resolve) => {
      const finish = (outcome: Result | Failed | null, isAlive: boolean): void => {
        thread.off('message', answered).off('error', failed).off('exit', ended)
        signal.removeEventListener('abort', abort)
        if (!isAlive) this.#thread = null
        resolve(outcome)
      }
      const answered = (outcome: Result): void => finish(outcome, true)
      const failed = (error: Error): void => finish({ failed: `ended without a result: ${error.message}` }, false)
      const ended = (): void => finish(signal.aborted ? null : { failed: 'ended without a result' }, false)
      const abort = (): void => void thread.terminate()
      thread.on('message', answered).on('error', failed).on('exit', ended)
      signal.addEventListener('abort', abort)
      thread.postMessage(task)
    })
  }

  /** Terminates the thread. A later task starts a new one. */
  async end(): Promise<void> {
    const thread = this.#thread
    this.#thread = null
    await thread?.terminate()
  }
}

export interface WalkTask {
  readonly walks: CheckRequest
  /** In memory that all threads share: the next block that nobody has begun, and the first that nobody needs. */
  readonly turns: Int32Array
  /** When the check began, by a clock that all threads have. */
  readonly began: number
}
