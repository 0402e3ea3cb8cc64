/** Decides how each Redis command of a search is performed. It has everything that all connections share, whatever their client. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { rawContext, runOutside } from '../../scheduler/context.ts'
import { createEndedError } from '../../scheduler/fence.ts'
import type { Run, RunCall } from '../../scheduler/run.ts'
import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'
import { BlockedCommands } from './blocked-commands.ts'
import type { RedisRequest } from './commands.ts'
import { ScheduledRedisConnection } from './connection.ts'
import { RedisConsumers } from './consumers.ts'
import { type RawRedisConnection, RedisDatabase } from './database.ts'
import { JobQueues } from './job-queues.ts'
import { RunKeyspace } from './keyspace.ts'

export interface RedisDatabaseAddress {
  readonly host?: string | undefined
  readonly port?: number | undefined
  /** The path of a Unix socket, or any other name that identifies the server. */
  readonly path?: string | undefined
}

const schedulers = new WeakMap<AdapterEnvironment, RedisScheduler>()

/** Returns the scheduler that all clients share in one search, since they can use the same keys. */
export function findRedisScheduler(environment: AdapterEnvironment): RedisScheduler {
  return getOrMake(schedulers, environment, () => new RedisScheduler(environment))
}

export class RedisScheduler implements AdapterSession {
  readonly #environment: AdapterEnvironment
  readonly #servers: Map<string, Map<number, RedisDatabase>> = new Map()
  readonly #blocked: BlockedCommands = new BlockedCommands(() => this.#keyspace?.run.phase === 'running')
  readonly #queues: JobQueues = new JobQueues()
  readonly #consumers: RedisConsumers = new RedisConsumers(this.#blocked, this.#queues, () => this.#keyspace)
  readonly #pipelines: WeakMap<object, { readonly requests: RedisRequest[]; readonly replies: Promise<unknown> }> = new WeakMap()
  /** The connections that the current run has scheduled, each with its number of unanswered operations. */
  readonly #pending: Map<ScheduledRedisConnection, number> = new Map()
  /**
   * The keys of the latest run. Their real expiry stays postponed until the next run, so that they cannot expire while `check` or the
   * snapshot reads them.
   */
  #keyspace: RunKeyspace | undefined

  constructor(environment: AdapterEnvironment) {
    this.#environment = environment
  }

  /**
   * Wraps a connection of the application, so that its commands are scheduled.
   * @param findDatabase returns the database that the connection has selected
   */
  createConnection(raw: RawRedisConnection, findDatabase: () => RedisDatabase): ScheduledRedisConnection {
    const { cancellation } = this.#environment
    return new ScheduledRedisConnection(raw, findDatabase, { cancellation, blocked: this.#blocked, queues: this.#queues })
  }

  /**
   * Returns the shared object for a server's numbered database, and creates it on first use.
   * @param connect opens the adapter's own connection to the database
   */
  findDatabase({ host = '', port = 0, path }: RedisDatabaseAddress, index: number, connect: () => RawRedisConnection): RedisDatabase {
    const address = path || `${/^(localhost|::1)$/.test(host) ? '127.0.0.1' : host}:${port}`
    if (this.#servers.size === 0) this.#environment.cancellation.delayTermination(() => void this.restore().catch(() => {}))
    const databases = getOrMake(this.#servers, address, () => new Map<number, RedisDatabase>())
    return getOrMake(databases, index, () => {
      const [firstAddress] = this.#servers.keys()
      const suffix = `${index === 0 ? '' : ` in database ${index}`}${address === firstAddress ? '' : ` on ${address}`}`
      return new RedisDatabase(port, index, suffix, connect)
    })
  }

  /**
   * Performs a command, and resolves to its reply, which is an `Error` if it failed.
   * @param call `undefined` if the command must not be scheduled
   * @param pipeline identifies the commands of the current tick that form one operation
   */
  submit(
    connection: ScheduledRedisConnection,
    request: RedisRequest,
    call: RunCall | undefined,
    pipeline: object = request,
  ): Promise<unknown> {
    const run = call?.run ?? rawContext()?.call.run
    const isSetup = run?.phase === 'setup'
    const keyspace = isSetup || call !== undefined ? this.#keyspaceOf(run as Run) : this.#keyspace
    // This also teaches the queues of `setup` to the search.
    const isQueue = this.#queues.findQueue(request) !== undefined
    const consumed = call !== undefined && call.index >= 0 ? undefined : this.#consumers.submit(connection, request, call, isQueue)
    if (consumed !== undefined) return consumed
    if (call !== undefined) return this.#schedule(call, connection, request, pipeline)
    if (keyspace?.run.phase === 'running' && run === undefined) keyspace.run.addUncontrolled('Redis commands from event listeners')
    const reply = runOutside(() => connection.send(request, keyspace, isSetup ? 'setup' : 'other'))
    if (run !== undefined) void this.#environment.cancellation.track(reply)
    return isSetup ? run.io.holdUntil(reply, 'a Redis command from setup') : reply
  }

  hasPendingOperations(connection: ScheduledRedisConnection): boolean {
    return Boolean(this.#pending.get(connection))
  }

  /** Fails the blocking commands of connections that have ended. */
  noteClosure(): void {
    const retried = this.#blocked.retry()
    void this.#keyspace?.run.io.holdUntil(retried, 'closing a connection to Redis')
  }

  async beginRun(run: Run): Promise<void> {
    this.#keyspaceOf(run)
    this.#queues.beginRun()
    this.#consumers.beginRun(run)
  }

  async endAttempt(call: RunCall): Promise<void> {
    for (const connection of this.#pending.keys()) if (connection.transactionOwner === call) await connection.reset()
  }

  async endRun(run: Run): Promise<void> {
    const connections = [...this.#pending.keys()]
    this.#pending.clear()
    // After a mere timeout, a call that is stuck would block its connection again.
    await this.#blocked.endOperations(run.phase === 'aborted' ? createEndedError() : null)
    for (const connection of connections) await connection.reset()
    if (run.phase === 'finished') for (const jobs of this.#queues.listUnfinished()) run.addUncontrolled(jobs)
    await this.#keyspaceOf(run).expireDueKeys()
    if (run.phase === 'finished') await this.#keyspaceOf(run).offerFinalExpiries()
  }

  async snapshot(run: Run): Promise<Record<string, unknown>> {
    return { ...(await this.#keyspaceOf(run).snapshot()), ...this.#queues.snapshot() }
  }

  async restore(): Promise<void> {
    await this.#keyspace?.release()
  }

  async close(): Promise<void> {
    try {
      await this.restore()
    } finally {
      await this.#blocked.close()
      for (const databases of this.#servers.values()) for (const database of databases.values()) database.close()
    }
  }

  #schedule(call: RunCall, connection: ScheduledRedisConnection, request: RedisRequest, pipeline: object): Promise<unknown> {
    const batch = this.#pipelines.get(pipeline)
    if (batch !== undefined) return selectReply(batch.replies, batch.requests.push(request) - 1)
    const finish = (result: unknown): unknown => {
      if (call.run.phase === 'running') this.#pending.set(connection, (this.#pending.get(connection) as number) - 1)
      return result
    }
    const requests = [request]
    const replies = connection.schedule(call, this.#keyspaceOf(call.run), requests).then(finish, finish)
    this.#pending.set(connection, (this.#pending.get(connection) ?? 0) + 1)
    this.#pipelines.set(pipeline, { requests, replies })
    return selectReply(replies, 0)
  }

  #keyspaceOf(run: Run): RunKeyspace {
    if (this.#keyspace?.run !== run) this.#keyspace = new RunKeyspace(run, this.#environment.maxPauseMs, this.#keyspace)
    return this.#keyspace
  }
}

/**
 * Returns the reply to the command at one position of a pipeline.
 * @param replies resolves to the replies of a pipeline, or to an error that applies to all of them
 */
async function selectReply(replies: Promise<unknown>, position: number): Promise<unknown> {
  const result = await replies
  return Array.isArray(result) ? result[position] : result
}
