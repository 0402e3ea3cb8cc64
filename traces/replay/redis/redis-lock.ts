/**
 * A lock in Redis, following its documentation of SET and Redlock: a key set with NX and a TTL, on one server or on a majority of several.
 * A script deletes the key only for its owner. The protected resource is a second key. With fencing, acquisition atomically increments a
 * token, and the resource rejects tokens older than the newest it has seen.
 */
import type { Json } from '../../../checker/index.ts'
import type { OperationResult } from '../adapter.ts'
import { LockFailure, type LockOptions, LockPlace, type LockService, type StoredLock } from '../locks/lock-service.ts'
import { RedisClients } from './redis-clients.ts'
import type { RedisAddress } from './redis-server.ts'

/** Longer than any run, so that leases expire only through an explicit step. */
export const leaseMs = 3_600_000

/** Deletes the lock if the caller owns it. */
export const releaseScript = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0"

const acquireScript = "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('incr', KEYS[2]) end return false"

const useScript = `
local seen = tonumber(redis.call('get', KEYS[1]) or '0')
if tonumber(ARGV[1]) < seen then return redis.error_reply('FENCED token ' .. ARGV[1] .. ' is older than ' .. seen) end
return redis.call('set', KEYS[1], ARGV[1])`

export class RedisLock implements LockService {
  readonly #clients: RedisClients
  readonly #place: LockPlace
  readonly #token: string
  /** Counts acquisitions, to provide tokens when fencing is off. */
  #holders = 0
  #product = 'Redis'

  /** @param servers One server, or several for Redlock. The first also holds the resource and the token counter. */
  constructor(servers: readonly RedisAddress[], options: LockOptions) {
    this.#clients = new RedisClients(servers)
    this.#place = new LockPlace(options)
    this.#token = `${options.root}token`
  }

  get name(): string {
    return this.#place.name(this.#product)
  }

  async ready(): Promise<void> {
    this.#product = await (await this.#clients.of('monitor')).product()
  }

  async acquire(client: string): Promise<number | null> {
    if (!this.#place.isFenced) return this.#acquire(client)
    const first = await this.#clients.of(client)
    const token = granted(await first.command('EVAL', acquireScript, 2, this.#place.lock, this.#token, client, leaseMs))
    return token === null ? null : Number(token)
  }

  async release(client: string): Promise<boolean> {
    const deleted = await this.#everywhere(client, 'EVAL', releaseScript, 1, this.#place.lock, client)
    return this.#isMajority(deleted, 1)
  }

  async delete(client: string): Promise<void> {
    await this.#everywhere(client, 'DEL', this.#place.lock)
  }

  async expire(): Promise<void> {
    await this.#everywhere('monitor', 'PEXPIRE', this.#place.lock, 0)
  }

  async use(client: string, token: number): Promise<string | null> {
    const first = await this.#clients.of(client)
    const used = this.#place.isFenced
      ? await first.command('EVAL', useScript, 1, this.#place.resource, token)
      : await first.command('SET', this.#place.resource, token)
    if (used.kind === 'error' && used.code === 'FENCED') return used.message
    granted(used)
    return null
  }

  /** Reports as holder the client whose key is on a majority of servers. */
  async observe(): Promise<StoredLock> {
    const found = await this.#everywhere('monitor', 'GET', this.#place.lock)
    const names = found.filter((reply) => reply !== null).map(String)
    const acted = await (await this.#clients.of('monitor')).ask('GET', this.#place.resource)
    return { holder: names.find((name) => this.#isMajority(found, name)) ?? null, acted: acted === null ? null : Number(acted) }
  }

  async clear(): Promise<void> {
    await this.#everywhere('monitor', 'DEL', this.#place.lock, this.#token, this.#place.resource)
    this.#holders = 0
  }

  async remove(): Promise<void> {
    await this.#clients.closeAndDelete(this.#place.isKept ? [] : [this.#place.lock, this.#token, this.#place.resource])
  }

  /** Tries the servers in order, and releases any partial grants if it gets no majority. */
  async #acquire(client: string): Promise<number | null> {
    const set = await this.#everywhere(client, 'SET', this.#place.lock, client, 'NX', 'PX', leaseMs)
    if (this.#isMajority(set, 'OK')) {
      this.#holders += 1
      return this.#holders
    }
    await this.#everywhere(client, 'EVAL', releaseScript, 1, this.#place.lock, client)
    return null
  }

  /**
   * Sends a command to each server and returns the replies. An error ends the step, because treating it as a denial would look like a lock
   * held by another client.
   */
  async #everywhere(client: string, command: string, ...args: readonly (string | number)[]): Promise<readonly Json[]> {
    const replies: Json[] = []
    for (let server = 0; server < this.#clients.servers; server += 1)
      replies.push(granted(await (await this.#clients.of(client, server)).command(command, ...args)))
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
function granted(outcome: OperationResult): Json {
  if (outcome.kind === 'ok') return outcome.value
  throw new LockFailure(outcome)
}
