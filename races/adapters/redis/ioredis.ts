/** The adapter for ioredis 5 and 6. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { currentCall, currentContext, rawContext, runOutside } from '../../scheduler/context.ts'
import { refuseIfFenced } from '../../scheduler/fence.ts'
import { everything } from '../../scheduler/footprint.ts'
import { scheduleOperation } from '../../scheduler/operation.ts'
import type { Run, RunCall } from '../../scheduler/run.ts'
import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'
import { encodeKey, findTimeout, isSubscription, type RedisArgument, type RedisRequest } from './commands.ts'
import { pubSubIo, ScheduledRedisConnection } from './connection.ts'
import { type RawRedisConnection, RedisDatabase } from './database.ts'
import { RunKeyspace } from './keyspace.ts'
import { resolveScript } from './scripts.ts'

interface IoredisCommand {
  readonly name: string
  readonly args: readonly RedisArgument[]
  readonly promise: Promise<unknown>
  getKeys(): RedisArgument[]
  toWritable(socket: object): unknown
  resolve(reply: unknown): void
  reject(error: Error): void
  /** Since version 6. */
  setReplyContext?(context: object): void
}

interface IoredisClient {
  readonly status: string
  readonly options: { host?: string; port?: number; path?: string; name?: string; db?: number }
  readonly condition?: { readonly select?: number } | null
  /** @param pipeline identifies the pipeline to which the command belongs */
  sendCommand(command: IoredisCommand, pipeline?: object): unknown
  connect(...args: unknown[]): Promise<unknown>
  disconnect(...args: unknown[]): void
  duplicate(options: object): IoredisClient
  on(event: 'error', listener: () => void): unknown
}

interface IoredisModule {
  readonly prototype: IoredisClient
  readonly Cluster: { readonly prototype: IoredisClient }
  readonly Command: new (name: string) => IoredisCommand
}

/** Overrides the application's options on the adapter's own connections. */
const ownOptions = {
  lazyConnect: true,
  enableOfflineQueue: true,
  enableReadyCheck: false,
  retryStrategy: null,
  reconnectOnError: null,
  commandTimeout: undefined,
  socketTimeout: undefined,
  connectionName: 'counterpoint',
}

export function ioredisAdapter(environment: AdapterEnvironment): AdapterSession {
  return new IoredisSession(environment)
}

class IoredisSession implements AdapterSession {
  readonly #environment: AdapterEnvironment
  readonly #servers: Map<string, Map<number, RedisDatabase>> = new Map()
  readonly #connections: WeakMap<IoredisClient, ScheduledRedisConnection> = new WeakMap()
  /** The commands that go straight to the client. It submits them again after it has connected. */
  readonly #unscheduled: WeakSet<IoredisCommand> = new WeakSet()
  readonly #pipelines: WeakMap<object, { commands: IoredisCommand[]; requests: RedisRequest[] }> = new WeakMap()
  /** The clients that the current run's calls have used, each with its number of unanswered operations. */
  readonly #pending: Map<IoredisClient, number> = new Map()
  /** The keys of the latest run. They stay parked until the next one, so that they cannot expire while `check` or the snapshot reads them. */
  #keyspace: RunKeyspace | undefined

  constructor(environment: AdapterEnvironment) {
    this.#environment = environment
    environment.onModule<IoredisModule>('ioredis', (ioredis) => this.#patch(ioredis))
    // An automatic pipeline would mix the commands of several calls. It keeps their order, so sending them singly is equivalent.
    environment.onModule<{ shouldUseAutoPipelining(...args: unknown[]): boolean }>(
      'ioredis',
      (exports) =>
        environment.patches.replace(exports, 'shouldUseAutoPipelining', (original) => {
          return (...args) => rawContext() === undefined && currentCall() === undefined && original(...args)
        }),
      'built/autoPipelining.js',
    )
  }

  async beginRun(run: Run): Promise<void> {
    this.#keyspaceOf(run)
  }

  async endRun(run: Run): Promise<void> {
    const clients = [...this.#pending.keys()]
    this.#pending.clear()
    // After a mere timeout, a call that is stuck would block its connection again.
    for (const database of this.#listDatabases()) await database.unblockAll(run.phase === 'aborted' ? 'error' : 'timeout')
    for (const client of clients) await this.#connections.get(client)?.reset()
    await this.#keyspaceOf(run).expireDueKeys()
  }

  snapshot(run: Run): Promise<Record<string, unknown>> {
    return this.#keyspaceOf(run).snapshot()
  }

  async restore(): Promise<void> {
    await this.#keyspace?.release()
  }

  async close(): Promise<void> {
    try {
      await this.restore()
    } finally {
      for (const database of this.#listDatabases()) database.close()
    }
  }

  #patch(ioredis: IoredisModule): void {
    const { patches } = this.#environment
    const session = this
    patches.replace(ioredis.prototype, 'sendCommand', (original) => {
      return function sendCommand(this: IoredisClient, command, pipeline) {
        const isHandshake = this.status === 'connect' && rawContext() === undefined
        const sendDirectly = (): unknown => original.call(this, command, pipeline)
        if (isHandshake || session.#unscheduled.has(command)) return sendDirectly()
        if (!session.#divertAfterAbort(command, sendDirectly)) session.#intercept(ioredis, this, command, pipeline)
        return command.promise
      }
    })
    patches.replace(ioredis.Cluster.prototype, 'sendCommand', (original) => {
      return function sendCommand(this: IoredisClient, ...args) {
        if (session.#divertAfterAbort(args[0], () => original.apply(this, args))) return args[0].promise
        return session.#sendUncontrolled(args[0], 'Redis Cluster commands', () => original.apply(this, args))
      }
    })
    for (const prototype of [ioredis.prototype, ioredis.Cluster.prototype])
      patches.replace(prototype, 'connect', (original) => {
        return function connect(this: IoredisClient, ...args) {
          const run = rawContext()?.call.run
          if (run === undefined) return original.apply(this, args)
          // The socket must not inherit the context of a call. A callback must.
          const connected = run.holdUntil(
            runOutside(() => original.call(this)),
            'a connection to Redis',
          )
          const [callback] = args
          if (typeof callback === 'function') connected.then((value) => callback(null, value), callback as () => void)
          return connected
        }
      })
    patches.replace(ioredis.prototype, 'disconnect', (original) => {
      return function disconnect(this: IoredisClient, ...args) {
        const call = currentContext()?.call
        const connection = session.#connections.get(this)
        const close = (): void => {
          runOutside(() => original.apply(this, args))
          if (call !== undefined) holdUntilClosed(call.run, this)
        }
        const send = async (): Promise<void> => close()
        const isBlocked = [...(call?.run.inFlight ?? [])].some((operation) => operation.connection === connection)
        if (call === undefined || connection === undefined || isBlocked || !session.#pending.get(this)) return close()
        // Without the scheduler, the earlier commands would already have been written.
        void scheduleOperation(call, { text: () => 'disconnects', footprint: () => everything, send, describe: () => '', connection })
      }
    })
  }

  /** Refuses a command of an aborted search, or delays another until that search has ended. Returns false if neither applies. */
  #divertAfterAbort(command: IoredisCommand, send: () => unknown): boolean {
    const { barrier } = this.#environment.cancellation
    const isFenced = rawContext()?.call.run.isFenced
    if (!isFenced && barrier === undefined) return false
    this.#unscheduled.add(command)
    if (!isFenced) void barrier?.then(() => void send())
    else if (/^(quit|discard|unwatch|[ps]?unsubscribe)$/i.test(command.name)) runOutside(send)
    else refuseIfFenced()?.catch((error: Error) => command.reject(error))
    return true
  }

  #intercept(ioredis: IoredisModule, client: IoredisClient, command: IoredisCommand, pipeline: object | undefined): void {
    const request = toRequest(command)
    if (isSubscription(request)) {
      this.#sendUncontrolled(command, pubSubIo, () => client.sendCommand(command))
      return
    }
    const connection = this.#connectionOf(ioredis, client)
    const call = currentCall()
    if (call !== undefined) {
      this.#schedule(call, client, command, request, pipeline)
      return
    }
    const run = rawContext()?.call.run
    const isSetup = run?.phase === 'setup'
    const keyspace = isSetup ? this.#keyspaceOf(run) : this.#keyspace
    if (keyspace?.run.phase === 'running' && run === undefined) keyspace.run.uncontrolled.add('Redis commands from event listeners')
    const reply = runOutside(() =>
      keyspace === undefined
        ? this.#createRawConnection(ioredis, client).send(request.name, request.args)
        : connection.send(request, keyspace, isSetup ? 'setup' : 'other'),
    )
    let isAnswered = false
    void reply.then((value) => {
      isAnswered = true
      settle(client, command, value)
    })
    if (run !== undefined && findTimeout(request) === null) void this.#environment.cancellation.track(reply)
    if (!isSetup) return
    if (findTimeout(request) === null) void run.holdUntil(reply, 'a Redis command from setup')
    else run.on('start', () => isAnswered || reportUncontrolled(run, 'a blocking Redis command from setup'))
  }

  #schedule(call: RunCall, client: IoredisClient, command: IoredisCommand, request: RedisRequest, pipeline: object | undefined): void {
    const batch = getOrMake(this.#pipelines, pipeline ?? command, () => ({ commands: [], requests: [] }))
    batch.commands.push(command)
    if (batch.requests.push(request) > 1) return
    const connection = this.#connections.get(client) as ScheduledRedisConnection
    this.#pending.set(client, (this.#pending.get(client) ?? 0) + 1)
    const deliver = (replies: unknown): void => {
      if (call.run.phase === 'running') this.#pending.set(client, (this.#pending.get(client) as number) - 1)
      if (request.name === 'quit') holdUntilClosed(call.run, client)
      for (const [i, one] of batch.commands.entries()) settle(client, one, Array.isArray(replies) ? replies[i] : replies)
    }
    connection.schedule(call, this.#keyspaceOf(call.run), batch.requests).then(deliver, deliver)
  }

  #sendUncontrolled(command: IoredisCommand, what: string, send: () => unknown): unknown {
    const run = (rawContext()?.call ?? currentCall())?.run
    this.#unscheduled.add(command)
    if (run !== undefined) reportUncontrolled(run, what)
    if (findTimeout(toRequest(command)) === null) void run?.holdUntil(command.promise, what)
    return runOutside(send)
  }

  #connectionOf(ioredis: IoredisModule, client: IoredisClient): ScheduledRedisConnection {
    return getOrMake(
      this.#connections,
      client,
      () =>
        new ScheduledRedisConnection(
          this.#createRawConnection(ioredis, client),
          () => this.#findDatabase(ioredis, client),
          this.#environment.cancellation,
        ),
    )
  }

  #createRawConnection({ Command }: IoredisModule, client: IoredisClient): RawRedisConnection {
    return {
      send: (name, args) => {
        // The application's own command transforms the arguments and the reply, so this one must not.
        const command = Object.assign(new Command('ping'), { name, args, bufferMode: true, transformReply: (reply: unknown) => reply })
        this.#unscheduled.add(command)
        runOutside(() => client.sendCommand(command))
        return command.promise.catch((error: unknown) => error)
      },
      close: () => client.disconnect(),
    }
  }

  #findDatabase(ioredis: IoredisModule, client: IoredisClient): RedisDatabase {
    const { host = '', port = 0, path, name, db } = client.options
    const address = path || name || `${/^(localhost|::1)$/.test(host) ? '127.0.0.1' : host}:${port}`
    if (this.#servers.size === 0) this.#environment.cancellation.delayTermination(() => void this.restore().catch(() => {}))
    const databases = getOrMake(this.#servers, address, () => new Map<number, RedisDatabase>())
    const index = client.condition?.select ?? db ?? 0
    return getOrMake(databases, index, () => {
      const [firstAddress] = this.#servers.keys()
      const suffix = `${index === 0 ? '' : ` in database ${index}`}${address === firstAddress ? '' : ` on ${address}`}`
      return new RedisDatabase(port, index, suffix, () => {
        const own = client.duplicate({ ...ownOptions, db: index })
        // A failure is reported by the next command.
        own.on('error', () => {})
        return this.#createRawConnection(ioredis, own)
      })
    })
  }

  #listDatabases(): RedisDatabase[] {
    return [...this.#servers.values()].flatMap((databases) => [...databases.values()])
  }

  #keyspaceOf(run: Run): RunKeyspace {
    if (this.#keyspace?.run !== run) this.#keyspace = new RunKeyspace(run, this.#environment.maxPauseMs, this.#keyspace)
    return this.#keyspace
  }
}

function toRequest(command: IoredisCommand): RedisRequest {
  // A command from `defineCommand` turns itself into EVAL when it is written to a socket that it has not seen.
  if (command.name === 'evalsha') command.toWritable({})
  return resolveScript({ name: command.name.toLowerCase(), args: command.args, keys: command.getKeys().map(encodeKey) })
}

function settle(client: IoredisClient, command: IoredisCommand, reply: unknown): void {
  command.setReplyContext?.(client.condition ?? client.options)
  if (reply instanceof Error) command.reject(reply)
  else command.resolve(reply)
}

/** Closing a connection emits events and fails its blocked command, which must not happen during a later step. */
function holdUntilClosed(run: Run, client: IoredisClient): void {
  run.holdWhile(() => client.status === 'ready', 'closing a connection to Redis')
}

function reportUncontrolled(run: Run, what: string): void {
  run.uncontrolled.add(what)
  run.mayAwaitUnknownIo = true
}
