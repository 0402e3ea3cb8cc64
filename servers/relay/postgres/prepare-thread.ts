/** Runs the proxy of `prepare` in a thread of its own, since `prepare` may block this one while a child process migrates the database. */
import { once } from 'node:events'
import { MessageChannel, Worker } from 'node:worker_threads'
import { script } from './prepare-thread.embedded.ts'
import type { PrepareSettings, PrepareTasks } from './prepare-thread.program.ts'

export class PrepareThread {
  readonly #worker: Worker
  /** It rejects if the thread fails. */
  readonly #exit: Promise<never>

  /** `close` must follow. */
  constructor(settings: PrepareSettings) {
    this.#worker = new Worker(script, { eval: true, execArgv: [], workerData: JSON.stringify(settings) })
    this.#exit = new Promise((_, reject) => this.#worker.on('error', reject))
    this.#exit.catch(() => {})
  }

  async call<Name extends keyof PrepareTasks>(name: Name, argument?: string): Promise<Awaited<ReturnType<PrepareTasks[Name]>>> {
    const { port1, port2 } = new MessageChannel()
    this.#worker.postMessage([name, argument, port2], [port2])
    const [{ result, error }] = await Promise.race([once(port1, 'message'), this.#exit]).finally(() => port1.close())
    if (error !== undefined) throw error
    return result
  }

  async close(): Promise<void> {
    await this.#worker.terminate()
  }
}
