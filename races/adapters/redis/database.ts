/** The adapter's own connection to one database of a Redis server. */
import { thrownText } from '../../../core/errors.ts'
import { cleanupTimeoutMs } from '../../scheduler/cancellation.ts'
import { elapsedMs } from '../../scheduler/real-time.ts'
import type { LockMonitor, ServerOperation } from '../../scheduler/run.ts'
import { keyBytes, type RedisArgument } from './commands.ts'
import { readKeyScript } from './scripts.ts'

/** A connection that no search schedules. Replies have buffers, and error replies are values. */
export interface RawRedisConnection {
  send(name: string, args: readonly RedisArgument[]): Promise<unknown>
  close(): void
}

export class RedisDatabase implements LockMonitor {
  /** The footprint names of the whole server and of this database. */
  readonly serverResource: string
  readonly resource: string
  /** The suffix of key names in reports, such as ` in database 2`. */
  readonly suffix: string
  /** The client IDs of the blocking commands that have been sent and not answered. */
  readonly waiters: Map<ServerOperation, string> = new Map()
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

  /** @throws Error if the server refuses the command or cannot be reached */
  async send(name: string, ...args: RedisArgument[]): Promise<unknown> {
    this.#connection ??= this.#connect()
    const reply = await this.#connection.send(name, args)
    if (!(reply instanceof Error)) return reply
    const remedy = 'use Redis 7 or newer, with a user that may run scripts and CLIENT commands'
    throw new Error(`checkRaces: Redis failed to run ${name.toUpperCase()} (${thrownText(reply)}); ${remedy}`, { cause: reply })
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

  readKey(key: string): Promise<unknown> {
    return this.send('eval', readKeyScript, '1', keyBytes(key))
  }

  async hasSubscribers(): Promise<boolean> {
    return / [ps]?sub=[1-9]/.test(String(await this.send('client', 'list')))
  }

  async areAllBlocked(operations: readonly ServerOperation[]): Promise<boolean> {
    const ids = operations.flatMap((operation) => this.waiters.get(operation) ?? [])
    if (ids.length < operations.length) return false
    return String(await this.send('client', 'list', 'id', ...ids)).match(/ flags=\w*b/g)?.length === ids.length
  }

  /** Ends the blocked commands, with an error or as if they had timed out. */
  async unblockAll(reason: 'error' | 'timeout'): Promise<void> {
    // A command that has just been sent may not be blocked yet.
    for (const deadline = elapsedMs() + cleanupTimeoutMs; this.waiters.size > 0 && elapsedMs() < deadline; )
      for (const id of [...this.waiters.values()]) await this.send('client', 'unblock', id, reason)
  }

  close(): void {
    this.#connection?.close()
  }
}
