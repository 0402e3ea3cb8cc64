/** The submitter's side of the queue: adds jobs, polls for their results, and adds lost jobs again. See `queue.ts` for the protocol. */
import { randomUUID } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import type { Queue } from 'bullmq'
import { clock } from '../../core/clock.ts'
import { UserError } from '../../core/errors.ts'
import { visible } from '../../core/text/text.ts'
import type { Io } from '../io.ts'
import { isServerError, OutageMonitor, type QueueConnection, tryCleanup } from './connection.ts'
import { Channel, describeMismatch, type Failed, type JobData, type Peer, type SubmitterPeer, type Topic } from './queue.ts'
import { compareLateFiles, type FileSnapshot } from './snapshot.ts'

export interface Submission<Outcome> {
  readonly topic: Topic
  readonly build: string
  /** The files of the user's model or specification. */
  readonly snapshot: FileSnapshot
  /** The payloads are read lazily, as room in the queue becomes available. */
  readonly payloads: Iterable<object>
  /** The number of jobs to keep in the queue besides two for each slot of the workers; 100 by default. */
  readonly backlog?: number
  readonly signal: AbortSignal
  readonly done: (index: number, outcome: Outcome | Failed) => void
  /** The notice to print if the topic has no workers. */
  readonly noWorkerHint: string
}

/** The limit on the size of the jobs that one submitter has in Redis. */
const maxPendingBytes = 2 ** 27
/** Bytes per round trip, so that a large upload does not delay the renewal of the lease. */
const maxBatchBytes = 2 ** 22
/** A job fails after the server has lost it this many times. */
const maxLosses = 5
const pollMs = { min: 25, max: 500 }
/** Workers need a moment to reconnect after an outage, or to reload changed files. */
const noticeDelayMs = 3000

/**
 * Runs jobs on workers. Returns when all have an outcome or the signal aborts, and cancels the rest.
 * @throws UserError if the server rejects the jobs, or stays unavailable
 */
export async function submit<Outcome>(connection: QueueConnection, submission: Submission<Outcome>, io: Io): Promise<void> {
  const timeoutSeconds = readTimeout(io)
  const monitor = new OutageMonitor(connection, timeoutSeconds, io)
  const submitter = new Submitter(connection, submission, timeoutSeconds, io)
  const ended = new AbortController()
  const signal = AbortSignal.any([submission.signal, ended.signal])
  // A pending command does not settle during an outage, so the loop is abandoned rather than awaited.
  const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve))
  try {
    await Promise.race([submitter.run(monitor, signal), monitor.timedOut, aborted])
  } finally {
    ended.abort()
    monitor.stop()
    await tryCleanup(submitter.withdraw())
  }
}

/** Seconds to wait for an unavailable server, or for a matching worker while there are only others. */
function readTimeout({ env }: Io): number {
  const text = env['COUNTERPOINT_QUEUE_TIMEOUT'] || '30'
  if (/^\d+$/.test(text) && Number(text) >= 2) return Number(text)
  throw new UserError('bad-option', `COUNTERPOINT_QUEUE_TIMEOUT must be a whole number of seconds, at least 2, not "${text}"`)
}

interface PendingJob {
  readonly data: JobData
  readonly bytes: number
  /** How many times it was replaced by a new copy, and how many of these were due to a loss. */
  copies: number
  losses: number
  isAdded: boolean
}

/** A job that is added again needs a new ID, because BullMQ ignores a job whose hash still exists. */
function jobId({ data, copies }: PendingJob): string {
  return `${data.submitter}-${data.index}-${copies}`
}

class Submitter<Outcome> {
  readonly #id: string = randomUUID()
  readonly #connection: QueueConnection
  readonly #submission: Submission<Outcome>
  readonly #timeoutMs: number
  readonly #io: Io
  readonly #channel: Channel
  readonly #queue: Queue<JobData>
  readonly #payloads: Iterator<object>
  readonly #pending: Map<number, PendingJob> = new Map()
  /** IDs to remove from Redis, of jobs that were lost in part or have become redundant. */
  readonly #obsolete: Set<string> = new Set()
  readonly #rejected: Record<string, readonly string[]> = {}
  readonly #lateDigests: Map<string, string> = new Map()
  #acknowledged: readonly number[] = []
  #nextIndex = 0
  #isExhausted = false
  #workerSlots = 0
  /** The present reason why no worker takes the jobs, and when it began. */
  #unserved: { readonly hasOtherWorkers: boolean; readonly since: number; isReported: boolean } | null = null
  /** The workers' differences, once waiting for a matching worker has timed out. */
  #mismatch: string | null = null

  constructor(connection: QueueConnection, submission: Submission<Outcome>, timeoutSeconds: number, io: Io) {
    this.#connection = connection
    this.#submission = submission
    this.#timeoutMs = 1000 * timeoutSeconds
    this.#io = io
    this.#payloads = submission.payloads[Symbol.iterator]()
    this.#channel = new Channel(connection, submission.topic, { build: submission.build, edition: submission.snapshot.edition })
    this.#queue = new connection.bullmq.Queue<JobData>(this.#channel.name, { ...this.#channel.options, skipMetasUpdate: true })
    // The connection's errors reach the OutageMonitor.
    this.#queue.on('error', () => {})
  }

  async run(monitor: OutageMonitor, signal: AbortSignal): Promise<void> {
    let delayMs = pollMs.min
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      this.#readPayloads()
      if (this.#isExhausted && this.#pending.size === 0) return
      const outcomes = await this.#exchange(isFirst, signal).catch((error: unknown) => {
        // At the start, an error is a matter of configuration. Later ones may pass, as during a failover.
        if (isFirst && isServerError(error)) throw new UserError('bad-option', `--queue: ${this.#connection.explain(error)}`)
        if (!signal.aborted) monitor.recordFailure(error)
        return null
      })
      if (signal.aborted) return
      if (outcomes !== null) monitor.recordSuccess()
      for (const [index, outcome] of outcomes ?? []) this.#settle(index, outcome, signal)
      if (this.#mismatch !== null) return this.#failRemaining(this.#mismatch, signal)
      const isBusy = outcomes !== null && (outcomes.size > 0 || [...this.#pending.values()].some(({ isAdded }) => !isAdded))
      delayMs = isBusy ? pollMs.min : Math.min(1.5 * delayMs, pollMs.max)
      await setTimeout(delayMs)
    }
  }

  /** Removes this submitter's lease, results and waiting jobs. Workers cancel its running jobs when they miss the lease. */
  async withdraw(): Promise<void> {
    await this.#channel.leave(this.#id)
    await this.#removeJobs([...this.#obsolete, ...[...this.#pending.values()].map(jobId)])
    await this.#channel.expire()
    await this.#queue.close()
  }

  /** Reads at most one batch, because producing a payload may take long. */
  #readPayloads(): void {
    const { backlog = 100 } = this.#submission
    let [total, unsent] = [0, 0]
    for (const { bytes, isAdded } of this.#pending.values()) {
      total += bytes
      if (!isAdded) unsent += bytes
    }
    while (this.#pending.size < backlog + 2 * this.#workerSlots && total < maxPendingBytes && unsent < maxBatchBytes) {
      const next = this.#payloads.next()
      this.#isExhausted = next.done === true
      if (next.done) return
      const data = { submitter: this.#id, index: this.#nextIndex++, payload: next.value }
      const bytes = JSON.stringify(data).length
      this.#pending.set(data.index, { data, bytes, copies: 0, losses: 0, isAdded: false })
      total += bytes
      unsent += bytes
    }
  }

  /** One round with the server. Returns the new outcomes by index. */
  async #exchange(isFirst: boolean, signal: AbortSignal): Promise<ReadonlyMap<number, Outcome | Failed>> {
    const peers = await this.#channel.announce(this.#describe())
    signal.throwIfAborted()
    try {
      await this.#removeJobs([...this.#obsolete])
      await this.#addJobs()
    } finally {
      await this.#channel.expire()
    }
    const { results, queued } = await this.#channel.poll(this.#id, this.#acknowledged)
    signal.throwIfAborted()
    this.#acknowledged = [...results.keys()]
    const outcomes = new Map<number, Outcome | Failed>()
    for (const [index, job] of this.#pending) {
      const result = results.get(index)
      const differing = result === undefined ? [] : compareLateFiles(result.lateFiles, this.#submission.snapshot.parts, this.#lateDigests)
      if (result !== undefined && differing.length > 0) {
        this.#rejected[result.worker] = differing
        this.#replace(job)
      } else if (result !== undefined) {
        outcomes.set(index, result.outcome as Outcome | Failed)
        // The result may come from an earlier copy, which a worker had already started.
        if (job.copies > 0) this.#obsolete.add(jobId(job))
      } else if (job.isAdded && !queued.has(jobId(job))) {
        this.#replace(job)
        if (++job.losses >= maxLosses)
          outcomes.set(index, { failed: `the queue lost this job ${maxLosses} times; check the server's maxmemory and maxmemory-policy` })
      }
    }
    this.#observeWorkers(peers, isFirst)
    return outcomes
  }

  #describe(): SubmitterPeer {
    return { role: 'submitter', id: this.#id, ...this.#channel.version, rejected: this.#rejected }
  }

  #replace(job: PendingJob): void {
    this.#obsolete.add(jobId(job))
    job.copies++
    job.isAdded = false
  }

  async #addJobs(): Promise<void> {
    const batch: PendingJob[] = []
    let bytes = 0
    for (const job of this.#pending.values())
      if (!job.isAdded && bytes < maxBatchBytes) {
        batch.push(job)
        bytes += job.bytes
      }
    if (batch.length === 0) return
    await this.#queue.addBulk(batch.map((job) => ({ name: 'job', data: job.data, opts: { jobId: jobId(job) } })))
    for (const job of batch) job.isAdded = true
  }

  /** Removes jobs from Redis. Jobs that a worker has locked remain. */
  async #removeJobs(ids: readonly string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.#queue.remove(id)))
    for (const id of ids) this.#obsolete.delete(id)
  }

  /** Reports when no worker can take the jobs, and sets `#mismatch` if only workers of other versions appear within the timeout. */
  #observeWorkers(peers: readonly Peer[], isFirst: boolean): void {
    const { topic, noWorkerHint } = this.#submission
    const mismatches = new Set<string>()
    this.#workerSlots = 0
    for (const peer of peers) {
      if (peer.role !== 'worker') continue
      const mismatch = peer.loadError ?? describeMismatch(peer, this.#describe(), topic)
      const isServing = peer.serving.includes(this.#id) && !(peer.id in this.#rejected)
      if (mismatch === null || isServing) this.#workerSlots += peer.slots
      else mismatches.add(`a worker ${mismatch}`)
    }
    if (this.#workerSlots > 0) {
      this.#unserved = null
      return
    }
    const hasOtherWorkers = mismatches.size > 0
    const now = clock.wall()
    if (this.#unserved?.hasOtherWorkers !== hasOtherWorkers) this.#unserved = { hasOtherWorkers, since: now, isReported: false }
    const waitedMs = now - this.#unserved.since
    const reasons = [...mismatches].sort().join('; ')
    if (hasOtherWorkers && waitedMs >= this.#timeoutMs) this.#mismatch = reasons
    if (this.#unserved.isReported || (waitedMs < noticeDelayMs && (hasOtherWorkers || !isFirst))) return
    this.#unserved.isReported = true
    const notice = hasOtherWorkers
      ? `no compatible worker, waiting up to ${this.#timeoutMs / 1000} s for one: ${visible(reasons)}`
      : noWorkerHint
    this.#io.stderr.write(`${notice}\n`)
  }

  #settle(index: number, outcome: Outcome | Failed, signal: AbortSignal): void {
    if (!signal.aborted && this.#pending.delete(index)) this.#submission.done(index, outcome)
  }

  #failRemaining(failed: string, signal: AbortSignal): void {
    do {
      for (const [index, job] of this.#pending) {
        if (job.isAdded) this.#obsolete.add(jobId(job))
        this.#settle(index, { failed }, signal)
      }
      this.#readPayloads()
    } while (this.#pending.size > 0 && !signal.aborted)
  }
}
