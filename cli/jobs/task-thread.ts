/** A worker thread or child process, and the messages that it accepts. Use it through `job-runner.ts`. */
import { type ChildProcess, fork } from 'node:child_process'
import type { EventEmitter } from 'node:events'
import { type MessagePort, Worker } from 'node:worker_threads'
import type { WalkOrder } from '../../checker/internal.ts'
import { ProcessReaper } from '../../io/reaper.ts'
import type { CampaignTask } from '../campaign/job.ts'
import type { HistoryTask } from '../commands/verify/remote-job.ts'
import type { SourceDigests } from '../loading/source-digests.ts'
import type { CheckRequest } from '../output/reproduce.ts'
import { type HeartbeatMessage, Watchdog } from './heartbeat.ts'
import type { Failed } from './queue.ts'

/** A task loads a model or a queue worker's source (see `loadSource`), runs a part of a check or campaign, or verifies a history. */
export type WorkerTask =
  | { readonly load: string }
  | { readonly source: string }
  | CheckTask
  | WalkTask
  | OrderTask
  | ExpansionTask
  | HistoryTask
  | CampaignTask

export interface CheckTask {
  readonly request: CheckRequest
  /** For a queue job, the digests that the model's files must have. */
  readonly edition?: SourceDigests
}

/** The start of the failure of a task whose thread has died. */
export const noResult = 'ended without a result'

export interface ThreadOptions {
  /** If this is set, the thread is the main thread of a child process, whose output is piped to stderr or ignored. */
  readonly processOutput?: 'pipe' | 'ignore'
  /** Whether to discard the standard error of a worker thread, which receives all of a model's output. */
  readonly isSilent?: boolean
  /** The number of threads that may die on a task before it fails; 1 by default. */
  readonly tries?: number
  /** Receives the activity in each heartbeat of a task. */
  readonly onActivity?: (activity: string, task: WorkerTask) => void
}

/** Kills the child processes if this process is killed. A busy child would not notice that its parent is gone. */
let reaper: ProcessReaper | undefined

/** A thread that runs one task at a time. It starts on demand, and is replaced if it exits. */
export class TaskThread {
  readonly #options: ThreadOptions
  #thread: Worker | ChildProcess | null = null

  constructor(options: ThreadOptions = {}) {
    this.#options = options
  }

  /** Runs a task. Returns `Failed` if the thread dies or is stuck, or `null` if the signal aborts, which terminates the thread. */
  async run<Result>(task: WorkerTask, signal: AbortSignal, ports: readonly MessagePort[] = []): Promise<Result | Failed | null> {
    for (let triesLeft = this.#options.tries ?? 1; !signal.aborted; ) {
      const reply = await this.#send<Result>(task, signal, ports)
      if ('result' in reply) return reply.result
      if (--triesLeft === 0 && !signal.aborted) return reply
    }
    return null
  }

  /** Terminates the thread, and waits until its memory is free. A later task starts a new one. */
  async end(): Promise<void> {
    const thread = this.#thread
    this.#thread = null
    if (thread instanceof Worker) await thread.terminate()
    else if (thread?.kill('SIGKILL')) await new Promise((resolve) => thread.once('exit', resolve))
  }

  #send<Result>(
    task: WorkerTask,
    signal: AbortSignal,
    ports: readonly MessagePort[],
  ): Promise<{ readonly result: Result | Failed } | Failed> {
    this.#thread ??= this.#start()
    const thread = this.#thread
    const events: EventEmitter = thread
    return new Promise((resolve) => {
      const finish = (reply: { readonly result: Result | Failed } | Failed): void => {
        events.off('message', onMessage).off('error', onError).off('exit', onExit)
        signal.removeEventListener('abort', abort)
        watchdog.stop()
        if ('failed' in reply) this.#thread = null
        resolve(reply)
      }
      // Another try would get stuck again, so the failure is the task's result.
      const watchdog = new Watchdog((failed) => {
        events.off('exit', onExit)
        void this.end().then(() => finish({ result: { failed } }))
      })
      const onMessage = (message: object): void => {
        if ('activity' in message) {
          watchdog.receive(message as HeartbeatMessage)
          this.#options.onActivity?.(String(message.activity), task)
        } else finish({ result: message as Result })
      }
      const onError = (error: Error): void => finish({ failed: `${noResult}: ${error.message}` })
      const onExit = (): void => finish({ failed: noResult })
      const abort = (): void => void this.end()
      events.on('message', onMessage).on('error', onError).on('exit', onExit)
      signal.addEventListener('abort', abort)
      if (thread instanceof Worker) thread.postMessage(task, ports)
      // A process that could not be started may have no channel, and emits an error.
      else thread.send?.(task)
    })
  }

  #start(): Worker | ChildProcess {
    const { processOutput, isSilent = false } = this.#options
    const entry = new URL('./thread.js', import.meta.url)
    if (processOutput === undefined) {
      const worker = new Worker(entry, { stderr: isSilent })
      if (isSilent) worker.stderr.resume()
      return worker
    }
    const child = fork(entry, { stdio: ['ignore', processOutput, processOutput, 'ipc'], serialization: 'advanced' })
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => process.stderr.write(chunk))
    const { pid } = child
    if (pid !== undefined) {
      reaper ??= new ProcessReaper()
      reaper.register('process', pid)
      child.once('exit', () => reaper?.release('process', pid))
    }
    // A failure to send may arrive after the exit has been reported.
    return child.on('error', () => {})
  }
}

export interface WalkTask {
  readonly walks: CheckRequest
  /** Two counters in shared memory: the next unclaimed batch, and the first batch that is not needed. */
  readonly turns: Int32Array
  /** The start of the check in milliseconds since the epoch, which is comparable across threads. */
  readonly began: number
}

/** Some of the walks that accompany the breadth-first search of a check. */
export interface OrderTask {
  readonly order: WalkOrder
  readonly of: CheckRequest
}

/** The expansion of states for the breadth-first search of a check. Orders and receipts travel through a port of their own. */
export interface ExpansionTask {
  readonly orders: MessagePort
  readonly of: CheckRequest
}
