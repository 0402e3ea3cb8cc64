/**
 * Work for other machines. BullMQ keeps it in a Redis or Valkey, where `counterpoint worker`s take it; what one of them has when it dies goes to
 * another. A job names no code: a worker knows models and specifications by the names that it was started with.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import type { QueueBaseOptions } from 'bullmq'
import { thrownText, UserError } from '../../core/errors.ts'
import type { Json } from '../../core/json.ts'
import { RedisConnection } from '../../traces/replay/redis/redis-server.ts'
import type { Io } from '../io.ts'
import type { Edition } from './edition.ts'

export interface Job {
  /** Of the package that asks; see `packageBuild`. */
  readonly build: string
  /** What the files of the model or specification must be. */
  readonly edition: Edition
}

/** Why nothing came of a job. */
export interface Failed {
  readonly failed: string
}

/** After so many workers that ended without a result, a job is given up. */
export const triesMax = 3

interface OpenQueue {
  readonly url: string
  readonly bullmq: typeof import('bullmq')
  readonly options: QueueBaseOptions
}

/** @throws UserError where BullMQ is not installed, or nobody answers */
export async function openQueue(url: string): Promise<OpenQueue> {
  if (!URL.canParse(url) || !/^rediss?:$/.test(new URL(url).protocol))
    throw new UserError('bad-option', '--queue: expected the address of a Redis or Valkey, such as redis://localhost:6379')
  const bullmq = await import('bullmq').catch(() => {
    throw new UserError('bad-option', 'BullMQ, which keeps the queue, is not installed; run: npm install bullmq ioredis')
  })
  try {
    const connection = await RedisConnection.open({ url })
    // A server that wants a password lets anybody connect.
    await connection.ask('PING').finally(() => connection.close())
  } catch (error) {
    if (/WRONGPASS|Authentication required/.test(thrownText(error)))
      throw new UserError(
        'bad-option',
        `--queue: ${new URL(url).host} refuses the login; give user and password as in redis://USER:PASSWORD@HOST`,
      )
    throw new UserError('bad-option', `--queue: ${thrownText(error).replace(/\.$/, '')}; start one there, or correct the address`)
  }
  return { url, bullmq, options: { connection: { url, maxRetriesPerRequest: null } } }
}

/** Jobs are put into the queue by so many bytes at a time, and no more than a few of these wait there. */
const batchBytes = 2 ** 24
const waitingBytes = 2 ** 27

interface GivenOut<Outcome> {
  readonly signal: AbortSignal
  readonly done: (index: number, outcome: Outcome | Failed) => void
  /** What to say where nobody takes jobs from this queue yet. */
  readonly alone: string
  readonly io: Io
}

/** How long after the queue is back events of what was done in the meantime are waited for. */
const eventsMs = 5000

/**
 * The last event of a queue: whoever waits for those after it misses none. By itself, BullMQ waits for new ones, and misses what happens while it
 * asks again.
 */
async function lastEvent(url: string, key: string): Promise<string> {
  const connection = await RedisConnection.open({ url })
  try {
    const [last] = (await connection.ask('XREVRANGE', key, '+', '-', 'COUNT', 1)) as [(readonly [id: string, ...rest: Json[]])?]
    return last?.[0] ?? '0-0'
  } finally {
    connection.close()
  }
}

/** Has workers do jobs, and tells of each when it is done. Returns when all are, or at the signal. */
export async function giveOut<Outcome>(
  { url, bullmq, options }: OpenQueue,
  name: string,
  jobs: Iterable<Job>,
  { signal, done, alone, io }: GivenOut<Outcome>,
): Promise<void> {
  const lastEventId = await lastEvent(url, new bullmq.QueueKeys().toKey(name, 'events'))
  const queue = new bullmq.Queue<Job, Outcome>(name, options)
  const events = new bullmq.QueueEvents(name, { ...options, lastEventId })
  const run = randomUUID()
  const waiting = new Map<string, { readonly index: number; readonly bytes: number }>()
  let held = 0
  let wake = (): void => {}
  let thrown: { readonly error: unknown } | null = null
  const end = (jobId: string, outcome: Outcome | Failed): void => {
    const job = waiting.get(jobId)
    if (job === undefined || signal.aborted) return
    waiting.delete(jobId)
    held -= job.bytes
    try {
      done(job.index, outcome)
    } catch (error) {
      thrown = { error }
    }
    wake()
  }
  /** Until no more than these bytes wait. */
  const until = async (bytes: number): Promise<void> => {
    while (!signal.aborted && thrown === null && held > bytes)
      await new Promise<void>((resolve) => {
        wake = resolve
      })
    if (thrown !== null) throw thrown.error
  }
  signal.addEventListener('abort', () => wake())
  let isLost = false
  const lost = async (): Promise<void> => {
    if (isLost || signal.aborted) return
    isLost = true
    io.stderr.write('the connection to the queue is lost; trying again (Ctrl-C to stop)\n')
    // Is answered once the connection is back.
    await queue.getWorkersCount()
    await setTimeout(eventsMs, undefined, { signal })
    // A server that keeps nothing on its disk has forgotten them.
    for (const jobId of [...waiting.keys()]) if (!(await queue.getJob(jobId))) end(jobId, { failed: 'was lost with the queue' })
    isLost = false
  }
  const tell = (): void => void lost().catch(() => {})
  queue.on('error', tell)
  queue.on('ioredis:close', tell)
  events.on('error', tell)
  // The event has the value, already parsed.
  events.on('completed', ({ jobId, returnvalue }) => end(jobId, returnvalue as unknown as Outcome))
  events.on('failed', ({ jobId, failedReason }) => end(jobId, { failed: reasonOf(failedReason) }))
  try {
    await events.waitUntilReady()
    let index = 0
    for (const batch of batches(jobs)) {
      const all = batch.map(({ data, bytes }) => {
        const jobId = `${run}-${index}`
        waiting.set(jobId, { index: index++, bytes })
        held += bytes
        return { name, data, opts: { jobId, removeOnComplete: true, removeOnFail: true } }
      })
      await queue.addBulk(all)
      if (index === all.length && (await queue.getWorkersCount()) === 0) io.stderr.write(`${alone}\n`)
      await until(waitingBytes)
      if (signal.aborted) return
    }
    await until(0)
  } finally {
    // Everything else would wait for the connection, and so does the end of this.
    if (isLost) for (const one of [events, queue]) one.disconnect().catch(() => {})
    else {
      await Promise.all([...waiting.keys()].map((jobId) => queue.remove(jobId).catch(() => {})))
      await Promise.all([events.close(), queue.close()])
    }
  }
}

function* batches(jobs: Iterable<Job>): Generator<{ readonly data: Job; readonly bytes: number }[]> {
  let batch: { readonly data: Job; readonly bytes: number }[] = []
  let total = 0
  for (const data of jobs) {
    const bytes = JSON.stringify(data).length
    batch.push({ data, bytes })
    total += bytes
    if (total < batchBytes) continue
    yield batch
    batch = []
    total = 0
  }
  if (batch.length > 0) yield batch
}

function reasonOf(reason: string): string {
  return reason.includes('stalled') ? `ended ${triesMax} workers without a result` : reason
}
