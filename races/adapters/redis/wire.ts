/** The adapter for any client of Redis's wire protocol, such as node-redis. */

import { getOrMake } from '../../../core/get-or-make.ts'
import { settlesWithin } from '../../../core/timers.ts'
import { findTimeout, type RedisArgument } from '../../../servers/redis/redis-commands.ts'
import { decodeMessage, encodeReply, encodeRequest, isRequest, measureMessage } from '../../../servers/wire/resp.ts'
import { cleanupTimeoutMs } from '../../scheduler/cancellation.ts'
import { countRefusal, createEndedError } from '../../scheduler/fence.ts'
import type { AdapterEnvironment } from '../adapter.ts'
import type { Wire, WireHandler, WireProtocol, WireRequest } from '../wire/protocol.ts'
import { isRelease, isSessionCommand, isSubscription, type RedisRequest } from './commands.ts'
import type { ScheduledRedisConnection } from './connection.ts'
import type { RawRedisConnection, RedisDatabase } from './database.ts'
import { KeySpecs } from './key-specs.ts'
import { pubSubIo } from './pub-sub.ts'
import { findRedisScheduler, type RedisScheduler } from './redis-scheduler.ts'
import { resolveScript } from './scripts.ts'

export function adaptResp(environment: AdapterEnvironment): WireProtocol {
  return new RespProtocol(findRedisScheduler(environment))
}

/**
 * Handles the connections that speak RESP during one search. It shares its scheduler with the ioredis adapter, which every search has, and
 * which registers the scheduler as its session.
 */
class RespProtocol implements WireProtocol {
  readonly recognize: (bytes: Buffer) => boolean = isRequest
  readonly scheduler: RedisScheduler
  readonly connections: Set<RespConnection> = new Set()
  /** Caches the key specifications of each server's commands, keyed by the JSON of the server's address. */
  readonly keySpecs: Map<string, Promise<KeySpecs | string>> = new Map()
  /** The replies that are due. Those of scheduled requests have a function that fails them. */
  readonly unanswered: Map<Promise<unknown>, (() => void) | undefined> = new Map()
  isClosed = false

  constructor(scheduler: RedisScheduler) {
    this.scheduler = scheduler
  }

  accept(wire: Wire): WireHandler {
    for (const connection of this.connections) if (connection.wire.isClosed) this.connections.delete(connection)
    const connection = new RespConnection(wire, this)
    this.connections.add(connection)
    return connection
  }

  async endRun(): Promise<void> {
    for (const fail of this.unanswered.values()) fail?.()
  }

  /**
   * Waits for outstanding replies before the search lets go of the sockets. The client must not get the reply to a command that has been
   * wrapped in a script.
   */
  async close(): Promise<void> {
    this.isClosed = true
    await settlesWithin(Promise.allSettled(this.unanswered.keys()), cleanupTimeoutMs)
  }
}

class RespConnection implements WireHandler {
  readonly measureRequest: (bytes: Buffer) => number = measureMessage
  readonly answersAfterRun = true
  readonly wire: Wire
  readonly #protocol: RespProtocol
  readonly #scheduled: ScheduledRedisConnection
  /** The requests with which the client has logged in, if it did so during the search. */
  readonly #logins: Buffer[] = []
  /**
   * Resolves to the server's key specifications, or to a noun phrase if the connection cannot be controlled. The state of a connection may
   * be older than the search, so it is read before the first command that needs it.
   */
  #inspection: Promise<KeySpecs | string> | undefined
  #databaseIndex: number | undefined
  /** The server's name for its Unix socket. A connection that is older than the search does not reveal its path. */
  #socketPath = 'a Unix socket'
  #version = 2
  /** Identifies the commands since a MULTI of the current tick. */
  #transaction: object | undefined
  /** Whether the client has sent MULTI but not EXEC, and whether the server has seen that. */
  #isComposing = false
  #isQueueing = false
  /** Whether the client has subscribed or quit, so that the adapter cannot send commands of its own. */
  #isOccupied = false

  constructor(wire: Wire, protocol: RespProtocol) {
    this.wire = wire
    this.#protocol = protocol
    // The socket layer itself sends the requests that are unanswered when the search ends.
    const raw = { send: this.#send.bind(this), close: () => {}, release: () => new Promise(() => {}) }
    this.#scheduled = protocol.scheduler.createConnection(raw, () => this.#findDatabase())
  }

  measurePush(bytes: Buffer): number | undefined {
    return bytes.toString('latin1', 0, 1) === '>' ? measureMessage(bytes) : undefined
  }

  encodeError(error: unknown): Buffer {
    return encodeReply(error, this.#version)
  }

  async answer(request: WireRequest): Promise<Buffer> {
    const { bytes, call } = request
    const [word, ...args] = decodeMessage(bytes) as Buffer[]
    const command: RedisRequest = { name: String(word).toLowerCase(), args, keys: [] }
    const { name } = command
    this.#isOccupied ||= isSubscription(command) || name === 'quit'
    if (isSubscription(command)) {
      call?.run.addUnknownIo(pubSubIo)
      // The confirmations are pushed like messages.
      return request.pass(null)
    }
    if (!this.#isComposing && (isSessionCommand(command) || (name === 'select' && this.#inspection === undefined))) {
      if (name === 'hello' || name === 'auth') this.#logins.push(bytes)
      if (name === 'hello' || name === 'reset') this.#inspection = undefined
      return request.pass(measureMessage)
    }
    if (call !== undefined && call.run.phase !== 'running' && !isRelease(command))
      return countRefusal(call.run) ? Promise.reject(createEndedError()) : new Promise(() => {})
    if (this.#protocol.isClosed) return request.pass(measureMessage)

    if (name === 'multi') this.#transaction = {}
    const pipeline = this.#transaction
    if (/^(multi|exec|discard)$/.test(name)) this.#isComposing = name === 'multi'
    if (!this.#isComposing) this.#transaction = undefined
    else queueMicrotask(() => (this.#transaction = undefined))
    this.#inspection ??= this.#inspect().finally(this.wire.hold())
    const reply = this.#inspection.then((specs) => this.#perform(request, command, specs, pipeline))
    // A consumer goes on waiting after the run.
    if (findTimeout(command) !== null && (call?.index ?? -1) < 0) return reply
    return new Promise((resolve, reject) => {
      const { unanswered } = this.#protocol
      const fail = (): void => void (unanswered.delete(reply) && reject(createEndedError()))
      unanswered.set(reply, call?.run.phase === 'running' ? fail : undefined)
      void reply.then(resolve, reject).then(() => unanswered.delete(reply))
    })
  }

  /**
   * Runs a command through the scheduler if possible, and returns its encoded reply.
   * @param specs a noun phrase if the connection cannot be controlled
   */
  async #perform(request: WireRequest, command: RedisRequest, specs: KeySpecs | string, pipeline: object | undefined): Promise<Buffer> {
    const call = request.call?.run.phase === 'running' ? request.call : undefined
    if (typeof specs === 'string') {
      call?.run.addUnknownIo(specs)
      return request.pass(measureMessage, findTimeout(command) !== null)
    }
    const resolved = resolveScript({ ...command, keys: specs.listKeys(command.name, command.args) })
    return encodeReply(await this.#protocol.scheduler.submit(this.#scheduled, resolved, call, pipeline), this.#version)
  }

  /** Reads the connection's state. Resolves to the server's key specifications, or to a noun phrase if it cannot be controlled. */
  async #inspect(): Promise<KeySpecs | string> {
    const info = String(await this.#send('client', ['info']))
    const [, flags = '', index, version] = / flags=(\w+) db=(\d+) .* resp=(\d)/.exec(info) ?? []
    if (index === undefined) return 'a connection to Redis older than 7, or whose user may not run CLIENT INFO'
    this.#version = Number(version)
    this.#socketPath = / laddr=(.+?):0 fd=/.exec(info)?.[1] ?? this.#socketPath
    if (flags.includes('t')) return 'a Redis connection with client-side caching'
    const loadSpecs = async (): Promise<KeySpecs | string> => {
      const [cluster, entries] = await Promise.all([this.#send('info', ['cluster']), this.#send('command', [])])
      if (String(cluster).includes('cluster_enabled:1')) return 'Redis Cluster commands'
      return Array.isArray(entries) ? new KeySpecs(entries) : 'a connection to Redis whose user may not run COMMAND'
    }
    const specs = await getOrMake(this.#protocol.keySpecs, JSON.stringify(this.wire.address), loadSpecs)
    if (typeof specs !== 'string') this.#databaseIndex = Number(index)
    return specs
  }

  async #send(name: string, args: readonly RedisArgument[]): Promise<unknown> {
    if (/^(multi|exec|discard)$/.test(name)) this.#isQueueing = name === 'multi'
    const previous = this.#databaseIndex
    if (name === 'select') this.#databaseIndex = Number(String(args[0]))
    const reply = await exchange(this.wire, encodeRequest(name, args))
    if (name === 'select' && reply instanceof Error) this.#databaseIndex = previous
    return reply
  }

  #findDatabase(): RedisDatabase {
    const index = this.#databaseIndex as number
    return this.#protocol.scheduler.findDatabase(this.wire.address ?? { path: this.#socketPath }, index, () => this.#connectBeside(index))
  }

  /**
   * Returns a connection for the adapter's own commands. The password of a connection that is older than the search is unknown, so they
   * use any of the application's connections that is free, and only otherwise a new one.
   */
  #connectBeside(index: number): RawRedisConnection {
    const database = this.#findDatabase()
    const isFree = (one: RespConnection): boolean =>
      one.#databaseIndex === index && !one.#isQueueing && !one.#isOccupied && !one.wire.isClosed && one.#findDatabase() === database
    let sibling: Wire | undefined
    const findSibling = (): Wire => {
      if (sibling !== undefined) return sibling
      sibling = this.wire.openSibling()
      for (const bytes of [...this.#logins, encodeRequest('select', [String(index)])]) void exchange(sibling, bytes)
      return sibling
    }
    return {
      send: (name, args) => exchange([...this.#protocol.connections].find(isFree)?.wire ?? findSibling(), encodeRequest(name, args)),
      close: () => sibling?.close(),
    }
  }
}

function exchange(wire: Wire, request: Buffer): Promise<unknown> {
  return wire.exchange(request, measureMessage).then(decodeMessage, (error: unknown) => error)
}
