/**
 * Follows the queues of BullMQ. Their keys hold IDs, locks and logs that differ between equivalent schedules, so a snapshot has the jobs
 * instead, which are read from each queue's stream of events.
 */
import { getOrMake } from '../../../core/get-or-make.ts'
import { readLastId } from './blocked-commands.ts'
import { encodeKey, isScript, keyBytes, listPairs, type RedisRequest } from './commands.ts'
import type { RedisDatabase } from './database.ts'

export interface QueuedJob {
  /** The job's name in reports. */
  readonly title: string
  /** The value in a snapshot. */
  readonly content: { readonly name: string; readonly data: string; result?: string | undefined }
  /** The job's latest event, such as `waiting`, `delayed`, `active` or `completed`. */
  state: string
}

interface QueueState {
  /** The ID of the last event that has been read. */
  cursor: string
  /** Maps each job ID to the latest job that had it. An ID is free again once its job has been removed. */
  readonly jobsById: Map<string, QueuedJob>
  readonly jobs: QueuedJob[]
}

const stateEvents = /^(waiting|waiting-children|delayed|active|completed|failed|removed)$/

export class JobQueues {
  /** The key prefixes of the queues that the search has seen, such as `bull:mail:`. */
  readonly #prefixes: Set<string> = new Set()
  /** The key prefixes of the queues that have a worker. */
  readonly #served: Set<string> = new Set()
  /** The queues that the current run has used, by prefix. */
  readonly #queues: Map<RedisDatabase, Map<string, QueueState>> = new Map()

  /** Returns the prefix of the queue to which a command's keys belong. */
  findQueue(request: RedisRequest): string | undefined {
    const { keys, args } = request
    const stem = keys.find((key) => key.endsWith(':meta'))?.slice(0, -'meta'.length)
    const isQueue = (): boolean => (isScript(request) ? keys.includes(`${stem}marker`) : args.map(String).includes('opts.maxLenEvents'))
    if (stem !== undefined && isQueue()) this.#prefixes.add(stem)
    if (stem !== undefined && keys.includes(`${stem}stalled`)) this.#served.add(stem)
    return [...this.#prefixes].find((prefix) => keys[0]?.startsWith(prefix))
  }

  /** Returns whether a command fetches, keeps or finishes a job. Only the BullMQ scripts that do so know about stalled jobs. */
  isWorkerCommand(request: RedisRequest): boolean {
    const prefix = this.findQueue(request)
    return prefix !== undefined && request.keys.includes(`${prefix}stalled`)
  }

  beginRun(): void {
    this.#queues.clear()
  }

  /** Calls `send`, which performs a command on a queue. Resolves to its result, and to the job that it has given to a worker. */
  async observe<T>(database: RedisDatabase, send: () => Promise<T>): Promise<[T, QueuedJob | undefined]> {
    const queues = getOrMake(this.#queues, database, () => new Map<string, QueueState>())
    // A job can wake its parent in another queue.
    for (const prefix of this.#prefixes) {
      if (queues.has(prefix)) continue
      const cursor = await readLastId({ send: (name, args) => database.send(name, ...args) }, `${prefix}events`)
      queues.set(prefix, { cursor, jobsById: new Map(), jobs: [] })
    }
    const result = await send()
    const started: QueuedJob[] = []
    for (const [prefix, queue] of queues) started.push(...(await readEvents(database, prefix, queue)))
    return [result, started[0]]
  }

  hasDelayedJob(database: RedisDatabase, prefix: string): boolean {
    return (
      this.#queues
        .get(database)
        ?.get(prefix)
        ?.jobs.some(({ state }) => state === 'delayed') ?? false
    )
  }

  /** Returns the jobs that a worker should have finished by now, as noun phrases. */
  listUnfinished(): string[] {
    const isDue = ({ state }: QueuedJob): boolean => state === 'waiting' || state === 'active'
    return this.#listQueues().flatMap(({ name, prefix, jobs }) =>
      this.#served.has(prefix) && jobs.some(isDue) ? [`the unfinished jobs of ${name}`] : [],
    )
  }

  snapshot(): Record<string, unknown> {
    const used = this.#listQueues().filter(({ jobs }) => jobs.length > 0)
    return Object.fromEntries(used.map(({ name, jobs }) => [name, new Set(jobs.map(({ content }) => content))]))
  }

  #listQueues(): { readonly name: string; readonly prefix: string; readonly jobs: readonly QueuedJob[] }[] {
    return [...this.#queues].flatMap(([{ suffix }, queues]) =>
      [...queues].map(([prefix, { jobs }]) => ({ name: formatQueue(prefix) + suffix, prefix, jobs })),
    )
  }
}

export function formatQueue(prefix: string): string {
  return `queue ${keyBytes(prefix.slice(0, -1))}`
}

/** Applies a queue's new events, and returns the jobs that have become active. */
async function readEvents(database: RedisDatabase, prefix: string, queue: QueueState): Promise<QueuedJob[]> {
  const started: QueuedJob[] = []
  for (const [id, data] of (await database.send('xrange', keyBytes(`${prefix}events`), `(${queue.cursor}`, '+')) as [Buffer, Buffer[]][]) {
    queue.cursor = String(id)
    const { event = '', jobId = '', returnvalue, failedReason } = Object.fromEntries(listPairs(data).map((pair) => pair.map(String)))
    if (event !== 'added' && !stateEvents.test(event)) continue
    if (event === 'added' || !queue.jobsById.has(jobId)) {
      const fields = (await database.send('hmget', keyBytes(prefix + encodeKey(jobId)), 'name', 'data')) as unknown[]
      const [name = '', jobData = ''] = fields.map(String)
      queue.jobs.push({ title: `job ${name} of ${formatQueue(prefix)}`, content: { name, data: jobData }, state: event })
      queue.jobsById.set(jobId, queue.jobs.at(-1) as QueuedJob)
    }
    const job = queue.jobsById.get(jobId) as QueuedJob
    job.state = event
    job.content.result ??= event === 'removed' ? event : failedReason === undefined ? returnvalue : `error: ${failedReason}`
    if (event === 'active') started.push(job)
  }
  return started
}
