/** A quorum replica backed by one Redis server. It stores a timestamped value, plus hints for other servers under separate keys. */

import type { RedisConnection } from '../../../servers/redis/redis-server.ts'
import { newestOf, type QuorumOptions, type QuorumReplica, type QuorumVersion, visibleValue } from '../../replay/quorum/quorum-request.ts'

export interface RedisReplicaOptions extends Pick<QuorumOptions, 'conflicts'> {
  /** The name of the Redis key, which is also the prefix of hint keys. */
  readonly key: string
  /** Whether a deletion removes the key instead of storing a tombstone. */
  readonly omitsTombstones?: boolean
}

/** Stores a version if it supersedes the stored one. The arguments are its time, its value, the conflict rule and a `StoreAction`. */
const storeScript = `
local time = tonumber(redis.call('hget', KEYS[1], 'time') or '0')
local value = tonumber(redis.call('hget', KEYS[1], 'value') or '0')
local newTime, newValue, conflicts, action = tonumber(ARGV[1]), tonumber(ARGV[2]), ARGV[3], ARGV[4]
local winsTie = conflicts == 'timestamp, then value' and newTime == time and newValue > value
if not (conflicts == 'arrival' or newTime > time or winsTie) then return end
if action == 'remove' then
  redis.call('del', KEYS[1])
else
  redis.call('hset', KEYS[1], 'time', ARGV[1], 'value', ARGV[2], 'kind', action)
end`

type StoreAction = 'value' | 'tombstone' | 'remove'

export class RedisReplica implements QuorumReplica {
  readonly #open: () => Promise<RedisConnection>
  readonly #options: RedisReplicaOptions
  readonly #isReachable: (coordinator: number) => boolean
  /** The servers for which this replica holds hints. */
  readonly #owners = new Set<number>()

  /** @param isReachable Returns true if a coordinator considers this replica healthy. */
  constructor(open: () => Promise<RedisConnection>, options: RedisReplicaOptions, isReachable: (coordinator: number) => boolean) {
    this.#open = open
    this.#options = options
    this.#isReachable = isReachable
  }

  isReachable(coordinator: number): boolean {
    return this.#isReachable(coordinator)
  }

  async read(): Promise<QuorumVersion | null> {
    return newestOf(await Promise.all([null, ...this.#owners].map((owner) => this.get(owner))))
  }

  async keep({ time, value, isTombstone }: QuorumVersion, owner: number | null): Promise<void> {
    if (owner !== null) this.#owners.add(owner)
    const { conflicts = 'timestamp, then value', omitsTombstones } = this.#options
    const action: StoreAction = !isTombstone ? 'value' : omitsTombstones ? 'remove' : 'tombstone'
    await (await this.#open()).commandOrThrow('EVAL', storeScript, 1, this.#keyFor(owner), time, value, conflicts, action)
  }

  /** Returns this replica's own version if `owner` is null, and otherwise its hint for that server. */
  async get(owner: number | null): Promise<QuorumVersion | null> {
    const fields = await (await this.#open()).commandOrThrow('HMGET', this.#keyFor(owner), 'time', 'value', 'kind')
    const [time = null, value, kind] = fields as readonly (string | null)[]
    return time === null ? null : { time: Number(time), value: Number(value), ...(kind === 'tombstone' && { isTombstone: true }) }
  }

  /** Deletes this replica's own version if `owner` is null, and otherwise its hint for that server. */
  async remove(owner: number | null): Promise<void> {
    await (await this.#open()).commandOrThrow('DEL', this.#keyFor(owner))
    if (owner !== null) this.#owners.delete(owner)
  }

  /** The servers for which this replica holds hints, in ascending order. */
  get hintOwners(): readonly number[] {
    return [...this.#owners].sort((a, b) => a - b)
  }

  /** Returns this replica's own value (`owner` is null), followed by its hint for each server. Missing and deleted values are null. */
  async stored(nodes: number): Promise<readonly { readonly owner: number | null; readonly value: number | null }[]> {
    const owners = [null, ...Array.from({ length: nodes }, (_, id) => id)]
    return Promise.all(owners.map(async (owner) => ({ owner, value: visibleValue(await this.get(owner)) })))
  }

  async clear(): Promise<void> {
    await (await this.#open()).commandOrThrow('DEL', ...this.keys)
    this.#owners.clear()
  }

  /** All Redis keys that this replica may have created. */
  get keys(): readonly string[] {
    return [null, ...this.#owners].map((owner) => this.#keyFor(owner))
  }

  #keyFor(owner: number | null): string {
    return owner === null ? this.#options.key : `${this.#options.key}:for:${owner}`
  }
}
