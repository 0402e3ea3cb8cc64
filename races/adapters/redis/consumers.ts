/**
 * Performs the commands with which background consumers, such as queue workers, wait for jobs, take them and acknowledge them. These are
 * not steps: they follow the step that caused them, one at a time. A reply that carries a job is delivered when the run starts that job.
 */

import { nextTurn } from '../../../runtime/real-time.ts'
import { formatRequest } from '../../../servers/redis/redis-commands.ts'
import { runOutside } from '../../scheduler/context.ts'
import type { PendingStep, Run, RunCall } from '../../scheduler/run.ts'
import type { BlockedCommand, BlockedCommands } from './blocked-commands.ts'
import type { RedisRequest } from './commands.ts'
import { addTimeout, recordIdleTimes, type ScheduledRedisConnection } from './connection.ts'
import type { JobQueues } from './job-queues.ts'
import type { RunKeyspace } from './keyspace.ts'

export class RedisConsumers {
  readonly #blocked: BlockedCommands
  readonly #queues: JobQueues
  readonly #findKeyspace: () => RunKeyspace | undefined
  /** Maps each connection to its latest blocking command. A plain consumer has finished its job when it sends the next. */
  readonly #latest: WeakMap<ScheduledRedisConnection, RedisRequest> = new WeakMap()
  /** A promise that settles when the latest non-blocking command has ended. */
  #tail: Promise<unknown> = Promise.resolve()

  /** @param findKeyspace returns the keys of the latest run */
  constructor(blocked: BlockedCommands, queues: JobQueues, findKeyspace: () => RunKeyspace | undefined) {
    this.#blocked = blocked
    this.#queues = queues
    this.#findKeyspace = findKeyspace
  }

  beginRun(run: Run): void {
    run.on('start', () => void run.io.holdUntil(this.#blocked.retry(), 'a blocking Redis command'))
  }

  /**
   * Takes a command that belongs to no call. Returns its reply, or `undefined` if it is not a consumer's.
   * @param background the background of the run that is being scheduled, if any
   */
  submit(
    connection: ScheduledRedisConnection,
    request: RedisRequest,
    background: RunCall | undefined,
    isQueue: boolean,
  ): Promise<unknown> | undefined {
    const timeoutMs = connection.findTimeoutMs(request)
    if (timeoutMs !== null) return this.#wait(connection, request, timeoutMs)
    // How far a worker gets with connecting during `setup` depends on real time.
    const isStartUp = background?.run.trace.length === 0 && (isQueue || /^(info|client)$/.test(request.name))
    if (background === undefined || !(isStartUp || this.#queues.isWorkerCommand(request))) return undefined
    const { run } = background
    return new Promise((resolve) => {
      const send = (): Promise<unknown> => connection.send(request, undefined, 'other')
      const perform = async (): Promise<void> => {
        const [reply, job] = isQueue ? await this.#queues.observe(connection.findDatabase(), send) : [await send()]
        if (job === undefined) deliver(run, () => resolve(reply))
        else
          run.addJob(
            job.title,
            () => job.state !== 'active',
            () => resolve(reply),
          )
        await this.#blocked.retry()
      }
      this.#enqueue(run, () => perform().catch(resolve))
    })
  }

  #wait(connection: ScheduledRedisConnection, request: RedisRequest, timeoutMs: number): Promise<unknown> {
    const prefix = this.#queues.findQueue(request)
    const database = connection.findDatabase()
    const attempt = connection.createAttempt(request)
    const findRunning = (): RunKeyspace | undefined => (this.#findKeyspace()?.run.phase === 'running' ? this.#findKeyspace() : undefined)
    this.#latest.set(connection, request)
    return new Promise((resolve) => {
      let timer: PendingStep | undefined
      const command: BlockedCommand = {
        timeoutMs,
        attempt: async () => {
          const keyspace = findRunning()
          if (keyspace === undefined || prefix !== undefined) return attempt()
          recordIdleTimes(keyspace.run, [request])
          for (const name of request.keys) await keyspace.noteConsumer(keyspace.track(database, name))
          return attempt()
        },
        settle: (reply) => {
          const run = findRunning()?.run
          if (timer !== undefined) run?.removeStep(timer)
          if (run === undefined) resolve(reply)
          else if (prefix !== undefined || reply === null || reply instanceof Error) deliver(run, () => resolve(reply))
          else
            run.addJob(
              `a job from ${formatRequest(request)}`,
              () => this.#latest.get(connection) !== request,
              () => resolve(reply),
            )
        },
        release: () => resolve(connection.release(request)),
      }
      const run = this.#findKeyspace()?.run
      // An idle consumer would only block again, so its command times out only if a worker uses that to wait for a delayed job.
      const isAwaited = (): boolean => prefix !== undefined && this.#queues.hasDelayedJob(database, prefix)
      if (run?.phase === 'running' && timeoutMs > 0 && isAwaited())
        timer = addTimeout(
          run.background,
          request,
          timeoutMs,
          () => !isAwaited(),
          () => this.#blocked.end(command, null),
        )
      this.#enqueue(run, () => this.#blocked.add(command))
    })
  }

  /**
   * Runs `perform` after the earlier commands of consumers. The consumer's reaction to one reply precedes the next command, so that the
   * order of commands does not depend on real time.
   */
  #enqueue(run: Run | undefined, perform: () => Promise<void>): void {
    this.#tail = runOutside(() => this.#tail.then(nextTurn).then(perform))
    void run?.io.holdUntil(this.#tail, 'a command of a queue worker')
  }
}

/** Makes what a consumer writes to its socket count as background work. */
function deliver(run: Run, resolve: () => void): void {
  run.switchToBackground()
  resolve()
}
