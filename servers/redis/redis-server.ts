/** Private Redis servers, which have no persistence by default, and connections that report each command's result as an outcome. */
import type { Duplex } from 'node:stream'
import type { Redis, RedisOptions } from 'ioredis'
import { thrownText } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { redactUrl } from '../../core/redact.ts'
import { findServerProgram } from '../../io/programs.ts'
import type { OperationResult } from '../operation-result.ts'
import { requireClient, requireInstalled } from '../require-installed.ts'
import type { PrivateServer, ServerSandbox } from '../server-sandbox.ts'
import { awaitResponse, privateTimeoutMs, ResponseTimeoutError, targetTimeoutMs } from '../timeout.ts'
import { withVersion } from '../versions.ts'
import { parseRedisUrl } from './redis-url.ts'

/** Returns the path of the Redis or Valkey server, or null if neither is installed. */
export function redisProgram(): string | null {
  return findServerProgram('redis-server', 'redis') ?? findServerProgram('valkey-server', 'valkey')
}

export const redisRemedy = "install Debian's package redis-server or Homebrew's redis"

export class RedisServer {
  readonly name: string
  readonly port: number
  readonly #sandbox: ServerSandbox
  readonly #program: string
  readonly #folder: string
  readonly #settings: readonly string[]
  #server: PrivateServer | null = null

  private constructor(sandbox: ServerSandbox, program: string, port: number, settings: readonly string[]) {
    this.name = `redis-${port}`
    this.port = port
    this.#sandbox = sandbox
    this.#program = program
    this.#settings = settings
    this.#folder = sandbox.makeFolder(this.name)
  }

  /**
   * Starts a server on a free port.
   *
   * @param settings Command-line arguments that override the defaults, such as `['--appendonly', 'yes']`.
   * @throws ServerError if the server does not start
   * @throws UserError `bad-option` if ioredis, which the readiness check needs, is not installed
   */
  static async start(sandbox: ServerSandbox, program: string, settings: readonly string[] = []): Promise<RedisServer> {
    await loadClient()
    const server = new RedisServer(sandbox, program, await sandbox.freePort(), settings)
    await server.restart()
    return server
  }

  get address(): RedisAddress {
    return { host: '127.0.0.1', port: this.port }
  }

  /** The current server process, which changes on restart. */
  get server(): PrivateServer {
    if (this.#server === null) throw new Error(`${this.name} has not been started`)
    return this.#server
  }

  /** Kills the process. Data survives only if persistence is enabled. */
  crash(): Promise<void> {
    return this.server.kill()
  }

  /** Starts a new process with the same port and directory, killing the old one first. */
  async restart(): Promise<void> {
    await this.#server?.kill()
    this.#server = await this.#sandbox.start({
      name: this.name,
      command: this.#program,
      args: ['--port', String(this.port), '--dir', this.#folder, ...defaults, ...this.#settings],
      folder: this.#folder,
      isReady: () => isReady(this.address),
    })
  }
}

/** Disables persistence, starts replication without delay, and makes replication timeouts longer than any run. */
const defaults: readonly string[] = [
  ...['--bind', '127.0.0.1'],
  ...['--save', ''],
  ...['--appendonly', 'no'],
  ...['--repl-diskless-sync-delay', '0'],
  ...['--repl-timeout', '3600'],
  ...['--repl-ping-replica-period', '3600'],
]

/** Returns the key prefix for a run. The hash tag keeps all its keys on one cluster node. */
export function keyPrefixOf(run: string): string {
  return `{${run}}:`
}

/** The address of a private server, or the URL given with --target, such as `redis://user:password@host:6379/0`. */
export type RedisAddress = { readonly host: string; readonly port: number } | { readonly url: string }

/** A single connection that never reconnects or retries. */
export class RedisConnection {
  readonly #redis: Redis
  /** Whether the server was given with --target. No trace crashes or reconfigures such a server, so none of its errors is a verdict. */
  readonly #isExternal: boolean

  private constructor(redis: Redis, isExternal: boolean) {
    this.#redis = redis
    this.#isExternal = isExternal
  }

  /**
   * Connects to a Redis server.
   * @throws UserError `bad-option` if the client is not installed or the URL is invalid; Error if the server is unreachable or refuses
   */
  static async open(address: RedisAddress): Promise<RedisConnection> {
    const Client = await loadClient()
    const isExternal = 'url' in address
    const { options, database } = isExternal ? parseRedisUrl(address.url) : { options: address, database: 0 }
    const redis = new Client({ ...options, ...noRecoveryOptions })
    // A lost connection is reported by the next command. If connecting fails, the first error has the cause.
    let first: unknown
    redis.on('error', (error) => {
      first ??= error
    })
    const handshake = async (): Promise<void> => {
      await redis.connect()
      if (database !== 0) await redis.select(database)
      // Without a password or a database, nothing has been sent yet. An ACL may forbid PING, but that is a response too.
      else if (isExternal) await redis.ping().catch((error: Error) => (error.message.startsWith('NOPERM') ? null : Promise.reject(error)))
    }
    try {
      await awaitResponse(handshake(), isExternal ? targetTimeoutMs : privateTimeoutMs)
    } catch (error) {
      redis.disconnect()
      const where = isExternal ? redactUrl(address.url) : `${address.host}:${address.port}`
      const cause = first ?? error
      const problem = isReplyError(cause) ? `the Redis server at ${where} rejected the connection` : `cannot reach Redis at ${where}`
      throw new Error(`${problem}: ${thrownText(cause)}`)
    }
    return new RedisConnection(redis, isExternal)
  }

  /** Sends a command, and never rejects. On a private server there is no timeout, because traces block commands on purpose. */
  async command(name: string, ...args: readonly (string | number)[]): Promise<OperationResult> {
    const outcome = await this.#send(name, args)
    return this.#isExternal && outcome.kind === 'error' ? { ...outcome, isUnrelated: true } : outcome
  }

  async #send(name: string, args: readonly (string | number)[]): Promise<OperationResult> {
    if (this.#redis.status !== 'ready')
      return { kind: 'error', code: 'not connected', message: `${name} was not sent: connection lost`, definite: true }
    try {
      const reply = this.#redis.call(name, ...args)
      return { kind: 'ok', value: ((await (this.#isExternal ? awaitResponse(reply, targetTimeoutMs) : reply)) ?? null) as Json }
    } catch (error) {
      // Later commands would queue behind the unanswered one.
      if (error instanceof ResponseTimeoutError) this.close()
      return toErrorOutcome(error)
    }
  }

  /**
   * Runs a command that must succeed, such as for setup or observation, and returns its value.
   *
   * @throws Error if the server returns an error or the connection is lost
   */
  async commandOrThrow(name: string, ...args: readonly (string | number)[]): Promise<Json> {
    const outcome = await this.command(name, ...args)
    if (outcome.kind === 'ok') return outcome.value
    throw new Error(outcome.kind === 'error' ? `${name}: ${outcome.message}` : `${name}: ${outcome.kind}`)
  }

  /**
   * Returns the product and version, such as `Redis 7.0.15`. Valkey is checked first, because it also reports a `redis_version` for
   * compatibility.
   */
  async product(): Promise<string> {
    const info = await this.info('server')
    if (info === null) return 'Redis (unknown version)'
    const valkey = /^valkey_version:(\S+)/m.exec(info)?.[1]
    return valkey === undefined ? withVersion('Redis', /^redis_version:(\S+)/m.exec(info)?.[1] ?? '') : withVersion('Valkey', valkey)
  }

  /** A section of INFO; `null` if the server refuses the command, as an ACL with `-@dangerous` does. */
  async info(section: string): Promise<string | null> {
    const outcome = await this.command('INFO', section)
    if (outcome.kind === 'error' && outcome.code === 'lost') throw new Error(`INFO: ${outcome.message}`)
    return outcome.kind === 'ok' ? String(outcome.value) : null
  }

  /** Returns the socket of an idle connection, for a caller that speaks RESP itself. Only `close` may follow. */
  takeSocket(): Duplex {
    return this.#redis.stream.removeAllListeners('data')
  }

  /** Disconnects immediately, abandoning any pending commands. */
  close(): void {
    this.#redis.disconnect()
  }
}

/** ioredis options that disable automatic reconnection, retries, queueing and handshake commands. */
const noRecoveryOptions = {
  lazyConnect: true,
  retryStrategy: () => null,
  maxRetriesPerRequest: 0,
  enableOfflineQueue: false,
  autoResendUnfulfilledCommands: false,
  enableReadyCheck: false,
  disableClientInfo: true,
  protocol: 2,
} satisfies RedisOptions

/** The server to use: the one at `url`, or else a private one. */
export interface RedisSelection {
  readonly url?: string
}

export interface RedisLocation {
  readonly address: RedisAddress
  readonly warnings: readonly string[]
}

/** The keys of a run, for messages. Includes the `keyPrefix` of the URL, which ioredis adds to every key. */
export function describeKeys(run: string, { url }: RedisSelection): string {
  const prefix = url === undefined ? '' : (parseRedisUrl(url).options.keyPrefix ?? '')
  return `keys ${prefix}${keyPrefixOf(run)}*`
}

/** Checks that the server given with --target is usable, or starts a private one. */
export async function redisFor({ url }: RedisSelection, sandbox: () => ServerSandbox): Promise<RedisLocation> {
  if (url === undefined)
    return { address: (await RedisServer.start(sandbox(), requireInstalled(redisProgram(), redisRemedy))).address, warnings: [] }
  const connection = await RedisConnection.open({ url })
  try {
    return { address: { url }, warnings: [...parseRedisUrl(url).warnings, ...warnOfEviction((await connection.info('memory')) ?? '')] }
  } finally {
    connection.close()
  }
}

function warnOfEviction(memoryInfo: string): readonly string[] {
  const policy = /^maxmemory_policy:(\S+)/m.exec(memoryInfo)?.[1] ?? 'noeviction'
  if (policy === 'noeviction' || /^maxmemory:0\s/m.test(memoryInfo)) return []
  return [`The server evicts keys when its memory is full (maxmemory-policy ${policy}). An eviction during the run counts as a lost write.`]
}

export async function loadClient(): Promise<typeof Redis> {
  const ioredis = await requireClient('Redis', 'ioredis', import('ioredis'))
  return ioredis.Redis
}

async function isReady(address: RedisAddress): Promise<boolean> {
  const connection = await RedisConnection.open(address)
  try {
    return (await connection.commandOrThrow('PING')) === 'PONG'
  } finally {
    connection.close()
  }
}

/** The only error code with which Redis prevents a trace's step. All others, such as OOM, MOVED or READONLY, are unrelated to the trace. */
const tooFewReplicas = 'NOREPLICAS'

function isReplyError(error: unknown): boolean {
  return error instanceof Error && error.name === 'ReplyError'
}

/** Converts a client error to an outcome. A server reply is definite, and its first word is the code. A lost connection is indefinite. */
function toErrorOutcome(error: unknown): OperationResult {
  const message = error instanceof Error ? error.message : String(error)
  const [, code = 'ERR', text = message] = /^([A-Z]+) (.*)$/s.exec(message) ?? []
  if (isReplyError(error))
    return { kind: 'error', code, message: text, definite: true, ...(code !== tooFewReplicas && { isUnrelated: true }) }
  return { kind: 'error', code: 'lost', message, definite: false }
}
