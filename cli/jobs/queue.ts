/**
 * The queue's data in Redis, shared by submitters (`submit.ts`) and workers (`consumer.ts`).
 *
 * A *topic* is a model, a campaign or a kind of history. A *version* of a topic is a Counterpoint build together with the digests of the user's files.
 * Each version has its own BullMQ queue, so a worker never receives a job that it would run with other code. A job names no code or files.
 *
 * Besides BullMQ's keys there are:
 * - `bull:TOPIC:peer:ID`, the lease of a submitter or worker, which it renews while it lives. Workers cancel the jobs of a submitter
 *   without a lease.
 * - `bull:TOPIC:peers`, the set of these IDs.
 * - `bull:TOPIC:results:ID`, a hash of the results that a submitter has not yet acknowledged.
 *
 * Every key expires unless a live peer renews it, and any key may vanish through eviction or a restart of the server. Submitters poll their
 * jobs and add the missing ones again. All scripts are idempotent, because the client resends unanswered commands after reconnecting.
 */
import { createHash } from 'node:crypto'
import type { QueueBaseOptions } from 'bullmq'
import { sortBy } from '../../core/collections.ts'
import { findChangedFiles, type SourceDigests } from '../loading/source-digests.ts'
import type { QueueConnection } from './connection.ts'
import type { LateFiles } from './snapshot.ts'
import { queueTimeouts } from './timeouts.ts'

export interface Topic {
  /** The name starts with `counterpoint` and contains no colon. */
  readonly name: string
  /** How messages refer to the user's files. */
  readonly noun: 'model' | 'specification' | 'campaign'
}

export interface CodeVersion {
  /** See `packageBuild`. */
  readonly build: string
  readonly edition: SourceDigests
}

export interface SubmitterPeer extends CodeVersion {
  readonly role: 'submitter'
  readonly id: string
  /** The late files that turned out to differ, by worker ID. Those workers must not take jobs from this queue. */
  readonly rejected: Readonly<Record<string, readonly string[]>>
}

export interface WorkerPeer extends CodeVersion {
  readonly role: 'worker'
  readonly id: string
  /** How many jobs it runs at a time. */
  readonly slots: number
  /** The submitters whose jobs it is running. They may have an earlier version of the files than the worker has now. */
  readonly serving: readonly string[]
  /** Why it takes no jobs, if its files have changed and cannot be loaded. */
  readonly loadError?: string
}

export type Peer = SubmitterPeer | WorkerPeer

/** The data of a BullMQ job. */
export interface JobData {
  readonly submitter: string
  /** Identifies the result. A job that is added again keeps its index but gets a new BullMQ ID. */
  readonly index: number
  readonly payload: unknown
}

export interface StoredResult {
  readonly worker: string
  readonly outcome: object
  readonly lateFiles: LateFiles
}

/** The outcome of a job that produced no result, with the reason. */
export interface Failed {
  readonly failed: string
}

/** A job fails after this many workers have died while running it. */
export const maxTries = 3

const dataMs = 60_000

/** Describes how a worker differs from a submitter, to follow the word "worker". Returns `null` if they match. */
export function describeMismatch(
  worker: Pick<WorkerPeer, 'id' | keyof CodeVersion>,
  submitter: SubmitterPeer,
  { noun }: Topic,
): string | null {
  if (worker.build !== submitter.build)
    return `runs a different build of Counterpoint (${worker.build}, not ${submitter.build}); install the same build`
  const files = [...findChangedFiles(submitter.edition, worker.edition), ...(submitter.rejected[worker.id] ?? [])]
  return files.length === 0 ? null : `has a different version of the ${noun} (${files.join(', ')}); copy the files to it`
}

/** KEYS: peers, own lease. ARGV: prefix of leases, own ID, own description, lease in ms. Returns the descriptions of all live peers. */
const announceScript = `
redis.call('SET', KEYS[2], ARGV[3], 'PX', ARGV[4])
redis.call('SADD', KEYS[1], ARGV[2])
redis.call('PEXPIRE', KEYS[1], ARGV[4])
local peers = {}
for _, id in ipairs(redis.call('SMEMBERS', KEYS[1])) do
  local peer = redis.call('GET', ARGV[1] .. id)
  if peer then table.insert(peers, peer) else redis.call('SREM', KEYS[1], id) end
end
return peers`

/**
 * KEYS: wait, active, events, stalled-check, the other keys of the queue. ARGV: prefix of jobs, expiry in ms.
 * The expiry of stalled-check must stay as it is: it schedules the next search for jobs of dead workers.
 */
const expireScript = `
redis.call('DEL', KEYS[3])
if redis.call('EXISTS', KEYS[1], KEYS[2]) == 0 then return redis.call('DEL', unpack(KEYS)) end
for i, key in ipairs(KEYS) do
  if i ~= 4 then redis.call('PEXPIRE', key, ARGV[2]) end
end
for list = 1, 2 do
  for _, id in ipairs(redis.call('LRANGE', KEYS[list], 0, -1)) do redis.call('PEXPIRE', ARGV[1] .. id, ARGV[2]) end
end
return 0`

/** KEYS: results. ARGV: index, result, expiry in ms. */
const storeScript = `
redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])
return redis.call('PEXPIRE', KEYS[1], ARGV[3])`

/** KEYS: results, wait, active. ARGV: the acknowledged indexes. */
const pollScript = `
for _, index in ipairs(ARGV) do redis.call('HDEL', KEYS[1], index) end
return { redis.call('HGETALL', KEYS[1]), redis.call('LRANGE', KEYS[2], 0, -1), redis.call('LRANGE', KEYS[3], 0, -1) }`

export interface Poll {
  readonly results: ReadonlyMap<number, StoredResult>
  /** The IDs of waiting and running jobs. A worker stores the result first, so a job that is in neither collection is lost. */
  readonly queued: ReadonlySet<string>
}

/** The keys of one version of a topic. */
export class Channel {
  readonly version: CodeVersion
  /** The name and options of the BullMQ queue. */
  readonly name: string
  readonly options: QueueBaseOptions
  readonly #redis: QueueConnection['redis']
  readonly #topicKey: (suffix: string) => string
  readonly #queueKey: (suffix: string) => string

  constructor({ redis, bullmq }: QueueConnection, topic: Topic, version: CodeVersion) {
    const files = sortBy(Object.entries(version.edition), ([name]) => name)
    const digest = createHash('sha256').update(JSON.stringify([version.build, files]))
    const keys = new bullmq.QueueKeys()
    this.version = version
    this.name = `${topic.name}@${digest.digest('hex').slice(0, 24)}`
    // The version check needs INFO, which restricted users lack.
    this.options = { connection: redis, skipVersionCheck: true, skipWaitingForReady: true }
    this.#redis = redis
    this.#topicKey = (suffix) => keys.toKey(topic.name, suffix)
    this.#queueKey = (suffix) => keys.toKey(this.name, suffix)
  }

  /** Creates or renews a lease, and returns the live peers of all versions of the topic. */
  async announce(self: Peer): Promise<readonly Peer[]> {
    const keys = ['peers', `peer:${self.id}`].map(this.#topicKey)
    const peers = await this.#run(announceScript, keys, [this.#topicKey('peer:'), self.id, JSON.stringify(self), queueTimeouts.leaseMs])
    return (peers as readonly string[]).map((peer) => JSON.parse(peer) as Peer)
  }

  /** Ends a lease, and deletes the peer's results if it is a submitter. */
  async leave(id: string): Promise<void> {
    await this.#redis.del(this.#topicKey(`peer:${id}`), this.#topicKey(`results:${id}`))
    await this.#redis.srem(this.#topicKey('peers'), id)
  }

  /**
   * Deletes BullMQ's keys if the queue is empty, and otherwise renews their expiry. BullMQ sets none, so this must follow its operations.
   * Always deletes the event stream, which has no reader.
   */
  async expire(): Promise<void> {
    const keys = ['wait', 'active', 'events', 'stalled-check', 'stalled', 'id', 'meta', 'marker', 'pc'].map(this.#queueKey)
    await this.#run(expireScript, keys, [this.#queueKey(''), dataMs])
  }

  async storeResult({ submitter, index }: JobData, result: StoredResult): Promise<void> {
    await this.#run(storeScript, [this.#topicKey(`results:${submitter}`)], [index, JSON.stringify(result), dataMs])
  }

  /** Deletes the acknowledged results, and reads the remaining ones and the state of the queue atomically. */
  async poll(submitter: string, acknowledged: readonly number[]): Promise<Poll> {
    const keys = [this.#topicKey(`results:${submitter}`), this.#queueKey('wait'), this.#queueKey('active')]
    const [fields, waiting, active] = (await this.#run(pollScript, keys, acknowledged)) as [string[], string[], string[]]
    const results = new Map<number, StoredResult>()
    for (let i = 0; i < fields.length; i += 2) results.set(Number(fields[i]), JSON.parse(fields[i + 1] as string))
    return { results, queued: new Set([...waiting, ...active]) }
  }

  #run(script: string, keys: readonly string[], args: readonly (string | number)[]): Promise<unknown> {
    return this.#redis.eval(script, keys.length, ...keys, ...args)
  }
}
