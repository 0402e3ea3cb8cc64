/** The adapter's own connection to one database of a Redis server. */
import { badOption, thrownText } from '../../../core/errors.ts'
import type { RedisArgument } from '../../../servers/redis/redis-commands.ts'
import { encodeKey, keyBytes, type RedisRequest } from './commands.ts'
import { readKeyScript } from './scripts.ts'

/** A connection that no search schedules. Replies have buffers, and error replies are values. */
export interface RawRedisConnection {
  send(name: string, args: readonly RedisArgument[]): Promise<unknown>
  /** Replaces `send` for a blocking command that is still waiting when the search ends. */
  release?(): Promise<unknown>
  close(): void
}

export class RedisDatabase {
  /** The footprint names of the whole server and of this database. */
  readonly serverResource: string
  readonly resource: string
  /** The suffix of key names in reports, such as ` in database 2`. */
  readonly suffix: string
  readonly #connect: () => RawRedisConnection
  readonly #scripts: Set<string> = new Set()
  #connection: RawRedisConnection | undefined

  /** @param port stands for the server in footprints, because different host names may refer to one server */
  constructor(port: number, index: number, suffix: string, connect: () => RawRedisConnection) {
    this.serverResource = `redis/${port}/`
    this.resource = `${this.serverResource}${index}/`
    this.suffix = suffix
    this.#connect = connect
  }

  /**
   * Runs a command on the adapter's own connection, and returns its reply.
   * @throws Error if the server refuses the command or cannot be reached
   */
  async send(name: string, ...args: RedisArgument[]): Promise<unknown> {
    this.#connection ??= this.#connect()
    const reply = await this.#connection.send(name, args)
    if (!(reply instanceof Error)) return reply
    const remedy = reply.message.startsWith('NOAUTH')
      ? 'connect the client in setup, so that the search can log in like it'
      : 'use Redis 7 or newer, with a user that may run scripts'
    throw Object.assign(badOption(`checkRaces: Redis failed to run ${name.toUpperCase()} (${thrownText(reply)}); ${remedy}`), {
      cause: reply,
    })
  }

  /** Starts to connect, so that a later command is written within its tick. */
  open(): void {
    if (this.#connection === undefined) this.send('ping').catch(() => {})
  }

  /** Adds a script to the server's cache. A script that does not compile is reported when the application runs it. */
  loadScript(source: string): void {
    if (!this.#scripts.has(source)) this.send('script', 'load', source).catch(() => {})
    this.#scripts.add(source)
  }

  /** Asks the server for the keys of a command. A client does not know those of modules, and key specifications lack that of SORT STORE. */
  async listKeys({ name, args }: RedisRequest): Promise<string[]> {
    // The server answers with an error if there are none.
    const keys = await this.send('command', 'getkeys', name, ...args).catch(() => [])
    return (keys as Buffer[]).map(encodeKey)
  }

  readKey(key: string): Promise<unknown> {
    return this.send('eval', readKeyScript, '1', keyBytes(key))
  }

  close(): void {
    this.#connection?.close()
  }
}
