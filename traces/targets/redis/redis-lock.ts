/**
 * A lock in Redis, following its documentation of SET and Redlock: a key set with NX and a TTL, on one server or on a majority of several.
 * A script deletes the key only for its owner. The protected resource is a second key. With fencing, acquisition atomically increments a
 * token, and the resource rejects tokens older than the newest it has seen.
 */
import type { Json } from '../../../checker/index.ts'
import type { OperationResult } from '../../../servers/operation-result.ts'
import { RedisClients } from '../../../servers/redis/redis-clients.ts'
import type { RedisAddress } from '../../../servers/redis/redis-server.ts'
import { LockConfig, LockFailure, type LockOptions, type LockService, type StoredLock } from '../../replay/locks/lock-service.ts'

/** The duration of a lease. It is longer than any run, so that leases expire only through an explicit step. */
export const leaseMs = 3_600_000

/** Deletes the lock if the caller owns it. */
export const releaseScript = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"

/** Extends the lock if the caller owns it. */
export const extendScript = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) end return 0"

const acquireScript = "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('incr', KEYS[2]) end return false"

const useScript = `
local seen = tonumber(redis.call('get', KEYS[1]) or '0')
if tonumber(ARGV[1]) < seen then return redis.error_reply('FENCED token ' .. ARGV[1] .. ' is older than ' .. seen) end
return redis.call('set', KEYS[1], ARGV[1])`

export class RedisLock implements LockService {
  readonly #clients: RedisClients
  readonly #config: LockConfig
  readonly #tokenKey: string
  /** Counts acquisitions, to provide tokens when fencing is off. */
  #acquisitions = 0
  #product = 'Redis'

  /** @param servers One server, or several for Redlock. The first also holds the resource and the token counter. */
  constructor(servers: readonly RedisAddress[], options: LockOptions) {
    this.#clients = new RedisClients(servers)
    this.#config = new LockConfig(options)
    this.#tokenKey = `${options.root}token`
  }

  get name(): string {
    return this.#config.name(this.#product)
  }

  async ready(): Promise<void> {
    this.#product = await (await this.#clients.of('monitor')).product()
  }

  async acquire(client: string): Promise<number | null> {
    if (!this.#config.isFenced) return this.#acquire(client)
    const first = await this.#clients.of(client)
    const token = valueOrThrow(await first.command('EVAL', acquireScript, 2, this.#config.lock, this.#tokenKey, client, leaseMs))
    return token === null ? null : Number(token)
  }

  async release(client: string): Promise<boolean> {
    const deleted = await this.#onAllServers(client, 'EVAL', releaseScript, 1, this.#config.lock, client)
    return this.#isMajority(deleted, 1)
  }

  async renew(client: string): Promise<boolean> {
    return this.#isMajority(await this.#onAllServers(client, 'EVAL', extendScript, 1, this.#config.lock, client, leaseMs), 1)
  }

  async delete(client: string): Promise<void> {
    await this.#onAllServers(client, 'DEL', this.#config.lock)
  }

  async expire(): Promise<void> {
    await this.#onAllServers('monitor', 'PEXPIRE', this.#config.lock, 0)
  }

  async use(client: string, token: number): Promise<string | null> {
    const first = await this.#clients.of(client)
    const used = this.#config.isFenced
      ? await first.command('EVAL', useScript, 1, this.#config.resource, token)
      : await first.command('SET', this.#config.resource, token)
    if (used.kind === 'error' && used.code === 'FENCED') return used.message
    valueOrThrow(used)
    return null
  }

  /** Reports as holder the client whose key is on a majority of servers. */
  async observe(): Promise<StoredLock> {
    const found = await this.#onAllServers('monitor', 'GET', this.#config.lock)
    const names = found.filter((reply) => reply !== null).map(String)
    const acted = await (await this.#clients.of('monitor')).commandOrThrow('GET', this.#config.resource)
    return { holder: names.find((name) => this.#isMajority(found, name)) ?? null, acted: acted === null ? null : Number(acted) }
  }

  async clear(): Promise<void> {
    await this.#onAllServers('monitor', 'DEL', this.#config.lock, this.#tokenKey, this.#config.resource)
    this.#acquisitions = 0
  }

  async remove(): Promise<void> {
    await this.#clients.closeAndDelete(this.#config.keepsData ? [] : [this.#config.lock, this.#tokenKey, this.#config.resource])
  }

  /** Tries the servers in order, and releases any partial grants if it gets no majority. */
  async #acquire(client: string): Promise<number | null> {
    const set = await this.#onAllServers(client, 'SET', this.#config.lock, client, 'NX', 'PX', leaseMs)
    if (this.#isMajority(set, 'OK')) {
      this.#acquisitions += 1
      return this.#acquisitions
    }
    await this.#onAllServers(client, 'EVAL', releaseScript, 1, this.#config.lock, client)
    return null
  }

  /**
   * Sends a command to each server and returns the replies. An error ends the step, because treating it as a denial would look like a lock
   * held by another client.
   */
  async #onAllServers(client: string, command: string, ...args: readonly (string | number)[]): Promise<readonly Json[]> {
    const replies: Json[] = []
    for (let server = 0; server < this.#clients.servers; server += 1)
      replies.push(valueOrThrow(await (await this.#clients.of(client, server)).command(command, ...args)))
    return replies
  }

  #isMajority(replies: readonly Json[], value: string | number): boolean {
    return 2 * replies.filter((reply) => reply === value).length > this.#clients.servers
  }
}

/**
 * Returns the value of a successful outcome.
 *
 * @throws LockFailure for any other outcome
 */
function valueOrThrow(outcome: OperationResult): Json {
  if (outcome.kind === 'ok') return outcome.value
  throw new LockFailure(outcome)
}
