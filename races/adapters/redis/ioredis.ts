/** The adapter for ioredis 5 and 6. */
import { getOrMake } from '../../../core/get-or-make.ts'
import { findTimeout, type RedisArgument } from '../../../servers/redis/redis-commands.ts'
import { currentCall, currentContext, rawContext, runOutside } from '../../scheduler/context.ts'
import { refuseIfFenced } from '../../scheduler/fence.ts'
import { everything } from '../../scheduler/footprint.ts'
import { scheduleOperation } from '../../scheduler/operation.ts'
import type { Run } from '../../scheduler/run.ts'
import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'
import { encodeKey, isRelease, isSubscription, type RedisRequest } from './commands.ts'
import type { ScheduledRedisConnection } from './connection.ts'
import type { RawRedisConnection, RedisDatabase } from './database.ts'
import { pubSubIo } from './pub-sub.ts'
import { findRedisScheduler, type RedisScheduler } from './redis-scheduler.ts'
import { resolveScript } from './scripts.ts'

interface IoredisCommand {
  readonly name: string
  readonly args: readonly RedisArgument[]
  readonly promise: Promise<unknown>
  getKeys(): RedisArgument[]
  toWritable(socket: object): unknown
  resolve(reply: unknown): void
  reject(error: Error): void
  /** Gives the command the connection settings for its reply. The method exists since ioredis 6. */
  setReplyContext?(context: object): void
}

interface IoredisClient {
  readonly status: string
  readonly options: { host?: string; port?: number; path?: string; name?: string; db?: number }
  readonly condition?: { readonly select?: number } | null
  /**
   * Sends or queues a command. The adapter patches this method.
   * @param pipeline identifies the pipeline to which the command belongs
   */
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
  return new IoredisPatch(environment).scheduler
}

class IoredisPatch {
  readonly scheduler: RedisScheduler
  readonly #environment: AdapterEnvironment
  readonly #connections: WeakMap<IoredisClient, ScheduledRedisConnection> = new WeakMap()
  /** The commands that go straight to the client. It submits them again after it has connected. */
  readonly #unscheduled: WeakSet<IoredisCommand> = new WeakSet()

  constructor(environment: AdapterEnvironment) {
    this.scheduler = findRedisScheduler(environment)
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
          const connected = run.io.holdUntil(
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
          if (connection !== undefined) session.scheduler.noteClosure()
        }
        const send = async (): Promise<void> => close()
        const isBlocked = [...(call?.run.io.inFlight ?? [])].some((operation) => operation.connection === connection)
        if (call === undefined || connection === undefined || isBlocked || !session.scheduler.hasPendingOperations(connection))
          return close()
        // Without the scheduler, the earlier commands would already have been written.
        const text = (): string => 'disconnects'
        void scheduleOperation(call, { text, footprint: () => everything, send, describe: () => ({}), connection, isRelease: true })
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
    else if (isRelease(toRequest(command))) runOutside(send)
    else refuseIfFenced()?.catch((error: Error) => command.reject(error))
    return true
  }

  #intercept(ioredis: IoredisModule, client: IoredisClient, command: IoredisCommand, pipeline: object | undefined): void {
    const request = toRequest(command)
    if (isSubscription(request)) {
      this.#sendUncontrolled(command, pubSubIo, () => client.sendCommand(command))
      return
    }
    const call = currentCall()
    void this.scheduler.submit(this.#connectionOf(ioredis, client), request, call, pipeline).then((reply) => {
      if (call !== undefined && request.name === 'quit') holdUntilClosed(call.run, client)
      settle(client, command, reply)
    })
  }

  #sendUncontrolled(command: IoredisCommand, what: string, send: () => unknown): unknown {
    const run = (rawContext()?.call ?? currentCall())?.run
    this.#unscheduled.add(command)
    run?.addUnknownIo(what)
    if (findTimeout(toRequest(command)) === null) void run?.io.holdUntil(command.promise, what)
    return runOutside(send)
  }

  #connectionOf(ioredis: IoredisModule, client: IoredisClient): ScheduledRedisConnection {
    return getOrMake(this.#connections, client, () =>
      this.scheduler.createConnection(this.#createRawConnection(ioredis, client), () => this.#findDatabase(ioredis, client)),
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
    const { host, port, path, name, db } = client.options
    const index = client.condition?.select ?? db ?? 0
    return this.scheduler.findDatabase({ host, port, path: path || name }, index, () => {
      const own = client.duplicate({ ...ownOptions, db: index })
      // A failure is reported by the next command.
      own.on('error', () => {})
      return this.#createRawConnection(ioredis, own)
    })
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

/**
 * Pauses the run until a client has disconnected. Closing a connection emits events and fails its blocked command, which must not happen
 * during a later step.
 */
function holdUntilClosed(run: Run, client: IoredisClient): void {
  run.io.holdWhile(() => client.status === 'ready', 'closing a connection to Redis')
}
