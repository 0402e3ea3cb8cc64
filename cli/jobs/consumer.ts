/**
 * The worker's side of the queue, for one topic. See `queue.ts` for the protocol.
 *
 * One loop sends all commands, in BullMQ's manual mode: it renews the lease and the locks, cancels orphaned jobs, stores results and takes
 * new jobs. If a round fails, the next one repeats what is left. Jobs keep running in their threads during an outage.
 */
import { randomUUID } from 'node:crypto'
import type { Job, Worker } from 'bullmq'
import { clock } from '../../core/clock.ts'
import { thrownText, UserError } from '../../core/errors.ts'
import { visible } from '../../core/text/text.ts'
import type { Io } from '../io.ts'
import type { SourceDigests } from '../loading/source-digests.ts'
import { packageBuild } from '../package.ts'
import { isPermissionError, isServerError, type OutageMonitor, type QueueConnection } from './connection.ts'
import { runInThread } from './job-runner.ts'
import { Channel, describeMismatch, type Failed, type JobData, maxTries, type SubmitterPeer } from './queue.ts'
import type { RunningJobs } from './running-jobs.ts'
import { type FileSnapshot, hasChanged, type WithLateFiles } from './snapshot.ts'
import { queueTimeouts } from './timeouts.ts'
import type { WorkerSource } from './worker-source.ts'

export interface JobResult {
  readonly outcome: WithLateFiles<object>
  /** The line for the worker's log. */
  readonly line: string
  readonly hasVerdict: boolean
  /** A second run that replaces this result, unless it returns `null`. */
  readonly repeat?: { readonly isExclusive: boolean; run(): Promise<JobResult | null> }
}

/** One kind of job that a worker runs. */
export interface JobService extends WorkerSource {
  /** The argument on the command line. */
  readonly name: string
  /** @returns `null` if the signal aborted the job */
  run(payload: unknown, edition: SourceDigests, signal: AbortSignal): Promise<JobResult | null>
}

/** The resources that the consumers of a worker share. */
export interface WorkerContext {
  readonly connection: QueueConnection
  readonly running: RunningJobs
  /** The build when the worker started. */
  readonly build: string
  /** The number of jobs that each consumer runs at a time. */
  readonly slots: number
  /** The signal that aborts when the worker stops. */
  readonly signal: AbortSignal
  readonly io: Io
}

const pollMs = 250
/** The interval at which locks are extended and files are compared. A new submitter also triggers this. */
const upkeepMs = 1000
const reloadRetryMs = 5000
/** After this many rejections of a result, such as for its size, the worker reports the server's error instead. */
const maxStoreTries = 20

/** The BullMQ queue for one version of the source files. */
interface Subscription {
  readonly channel: Channel
  readonly worker: Worker<JobData>
}

interface HeldJob {
  readonly job: Job<JobData>
  readonly channel: Channel
  readonly cancel: AbortController
  token: string
  orphanedSince: number | null
  storeTries: number
  /** How the job leaves the worker; `null` while it runs. */
  ending: 'requeue' | 'drop' | { readonly outcome: object } | null
}

export class Consumer {
  readonly #id: string = randomUUID()
  readonly #service: JobService
  readonly #context: WorkerContext
  readonly #held: Map<string, HeldJob> = new Map()
  readonly #executions: Set<Promise<void>> = new Set()
  /** The subscription for each queue name. Running jobs may still need the queues of earlier file versions. */
  readonly #subscriptions: Map<string, Subscription> = new Map()
  #subscription: Subscription
  #snapshot: FileSnapshot
  #submitters: readonly SubmitterPeer[] = []
  #isReloading = false
  #loadError: { readonly message: string; readonly at: number } | null = null
  #lastUpkeep: number = Number.NEGATIVE_INFINITY
  #buildVerifiedAt: number = Number.NEGATIVE_INFINITY
  /** When each line was last logged or suppressed. */
  readonly #logged: Map<string, number> = new Map()
  #fatal: UserError | null = null
  #wake: () => void = () => {}

  constructor(service: JobService, context: WorkerContext) {
    this.#service = service
    this.#context = context
    this.#snapshot = service.snapshot
    this.#subscription = this.#subscribe()
  }

  /** Creates or renews the lease, and reads which submitters are alive. */
  async announce(): Promise<void> {
    const { channel } = this.#subscription
    const peers = await channel.announce({
      role: 'worker',
      id: this.#id,
      ...channel.version,
      slots: this.#context.slots,
      serving: [...new Set([...this.#held.values()].map(({ job }) => job.data.submitter))],
      ...(this.#loadError !== null && { loadError: this.#loadError.message }),
    })
    this.#submitters = peers.filter((peer) => peer.role === 'submitter')
  }

  /**
   * Runs jobs until the worker stops.
   * @throws UserError if Counterpoint was replaced on disk, or the server denies a command
   */
  async run(monitor: OutageMonitor): Promise<void> {
    const { signal } = this.#context
    while (!signal.aborted && this.#fatal === null) {
      try {
        await this.#runRound()
        if (!signal.aborted) monitor.recordSuccess()
      } catch (error) {
        // Retrying would keep submitters waiting for a worker that can never take their jobs.
        if (isPermissionError(error)) throw new UserError('bad-option', `--queue: ${this.#context.connection.explain(error)}`)
        for (const held of this.#held.values()) held.orphanedSince = null
        if (!signal.aborted) monitor.recordFailure(error)
      }
      await new Promise<void>((resolve) => {
        this.#wake = resolve
        setTimeout(resolve, pollMs)
      })
    }
    if (this.#fatal !== null) throw this.#fatal
  }

  /** Waits until the threads and processes of all jobs have ended. Call after the worker's signal has aborted. */
  async jobsEnded(): Promise<void> {
    await Promise.all(this.#executions)
  }

  /** Stores finished results, returns the other jobs to the queue, and ends the lease. */
  async leave(): Promise<void> {
    await this.#releaseJobs()
    await this.#subscription.channel.leave(this.#id)
    await Promise.all([...this.#subscriptions.values()].map(({ worker }) => worker.close(true)))
  }

  #subscribe(): Subscription {
    const { connection, build } = this.#context
    const { bullmq } = connection
    const channel = new Channel(connection, this.#service.topic, { build, edition: this.#snapshot.edition })
    const existing = this.#subscriptions.get(channel.name)
    if (existing !== undefined) return existing
    const options = {
      ...channel.options,
      lockDuration: queueTimeouts.lockMs,
      stalledInterval: queueTimeouts.stalledCheckMs,
      maxStalledCount: maxTries,
      removeOnComplete: { count: 0 },
    }
    // The default backend opens a second connection for blocking reads, which polling does not need.
    const worker = new bullmq.Worker<JobData>(channel.name, null, options, (name, given) => bullmq.createRedisBackend(name, given))
    // The connection's errors reach the OutageMonitor.
    worker.on('error', () => {})
    this.#subscriptions.set(channel.name, { channel, worker })
    return { channel, worker }
  }

  async #runRound(): Promise<void> {
    const existing = new Set(this.#submitters.map(({ id }) => id))
    await this.announce()
    this.#cancelOrphans()
    const isUpkeep = clock.wall() - this.#lastUpkeep >= upkeepMs || this.#submitters.some(({ id }) => !existing.has(id))
    if (isUpkeep) {
      this.#lastUpkeep = clock.wall()
      for (const { job, token } of this.#held.values()) await job.extendLock(token, queueTimeouts.lockMs)
      this.#inspectMismatches()
    }
    await this.#releaseJobs()
    const subscription = this.#subscription
    const { channel, worker } = subscription
    if (!this.#submitters.some((peer) => this.#describeMismatch(peer) === null)) return
    try {
      if (isUpkeep) await worker.getBackend().moveStalledJobsToWait()
      await this.#takeJobs(subscription)
    } finally {
      await channel.expire()
    }
  }

  #describeMismatch(submitter: SubmitterPeer): string | null {
    return describeMismatch({ id: this.#id, ...this.#subscription.channel.version }, submitter, this.#service.topic)
  }

  #isAlive(submitter: string): boolean {
    return this.#submitters.some(({ id }) => id === submitter)
  }

  #cancelOrphans(): void {
    const now = clock.wall()
    for (const held of this.#held.values()) {
      held.orphanedSince = this.#isAlive(held.job.data.submitter) ? null : (held.orphanedSince ?? now)
      if (held.orphanedSince === null || now - held.orphanedSince < queueTimeouts.orphanGraceMs || held.cancel.signal.aborted) continue
      if (held.ending === null) this.#log(`${this.#service.name}: cancelled a job because its submitter disconnected`)
      else held.ending = 'drop'
      held.cancel.abort()
    }
  }

  async #takeJobs({ channel, worker }: Subscription): Promise<void> {
    const { slots, running, signal } = this.#context
    const canTake = (): boolean =>
      !signal.aborted &&
      this.#fatal === null &&
      !this.#isReloading &&
      this.#loadError === null &&
      !this.#submitters.some(({ rejected }) => this.#id in rejected)
    while (canTake() && this.#held.size < slots && running.isOpen) {
      const token = randomUUID()
      const job: Job<JobData> | undefined = await worker.getNextJob(token, { block: false })
      if (job?.id === undefined) return
      const existing = this.#held.get(job.id)
      if (existing !== undefined) {
        // Its lock expired during an outage, but it is still running here.
        existing.token = token
        continue
      }
      // The submitter may have arrived since the start of this round. A job whose hash was evicted has no data, and so no submitter.
      if (!this.#isAlive(job.data.submitter)) await this.announce()
      const held: HeldJob = { job, channel, token, cancel: new AbortController(), orphanedSince: null, storeTries: 0, ending: null }
      this.#held.set(job.id, held)
      if (!this.#isAlive(job.data.submitter)) held.ending = 'drop'
      else if (job.stalledCounter >= maxTries) held.ending = { outcome: { failed: `${maxTries} workers died while running this job` } }
      else this.#start(held)
      if (held.ending !== null) await this.#releaseJobs()
    }
  }

  #start(held: HeldJob): void {
    const { running } = this.#context
    const signal = AbortSignal.any([this.#context.signal, held.cancel.signal])
    const run = async (): Promise<JobResult | null> =>
      this.#service.run(held.job.data.payload, held.channel.version.edition, signal).catch((error: unknown) => {
        const outcome: Failed = { failed: thrownText(error) }
        return { outcome, line: `${this.#service.name}: ${outcome.failed}`, hasVerdict: false }
      })
    const isLastTry = held.job.stalledCounter >= maxTries - 1
    // Hashing the build is slow. Only the comparison after the job decides whether its result counts; this one avoids wasted work.
    const isSameBuild = clock.wall() - this.#buildVerifiedAt < upkeepMs || this.#verifyBuild()
    const begun = signal.aborted || !isSameBuild ? null : running.begin(run, isLastTry)
    if (begun === null) {
      held.ending = 'requeue'
      return
    }
    const execution = begun.then(async (first) => {
      const { repeat } = first ?? {}
      const result = (repeat && (await running.run(repeat.run, repeat.isExclusive))) ?? first
      held.ending = held.cancel.signal.aborted ? 'drop' : this.#decideEnding(signal.aborted ? null : result, held)
      this.#executions.delete(execution)
      this.#wake()
    })
    this.#executions.add(execution)
  }

  /** A result counts only if it came from the version of the job's queue. Otherwise a worker that has this version must run the job. */
  #decideEnding(result: JobResult | null, { channel }: HeldJob): HeldJob['ending'] {
    if (result === null || !this.#verifyBuild()) return 'requeue'
    // A thread compares the files that it loaded before it runs the job, so a change can cause a failure but not a wrong verdict.
    if (!result.hasVerdict && (channel !== this.#subscription.channel || this.#reloadIfChanged())) return 'requeue'
    this.#log(result.line)
    return { outcome: result.outcome }
  }

  /** Threads load Counterpoint from disk, so after an upgrade in place they would run new code under the old build's name. */
  #verifyBuild(): boolean {
    try {
      if (packageBuild() === this.#context.build) {
        this.#buildVerifiedAt = clock.wall()
        return true
      }
    } catch {
      // The package is being replaced.
    }
    this.#fatal ??= new UserError(
      'bad-file',
      `Counterpoint has changed on disk since this worker started with build ${this.#context.build}; restart the worker`,
    )
    return false
  }

  async #releaseJobs(): Promise<void> {
    for (const [id, held] of this.#held) {
      const { job, token, channel, ending } = held
      if (ending === null) continue
      // A result waits while its submitter has no lease: either the lease returns, or the job is dropped as an orphan.
      if (typeof ending === 'object' && !(this.#isAlive(job.data.submitter) && (await this.#store(held, ending.outcome)))) continue
      await (ending === 'requeue' ? job.moveToWait(token) : job.moveToCompleted(null, token, false)).catch(async (error: unknown) => {
        if (isServerError(error)) throw error
        // BullMQ throws if the job or its lock is gone, as after an outage. The check for stalled jobs or the submitter then recovers the
        // job, so a finished one must be removed. That fails if another worker has taken it.
        if (ending !== 'requeue') await job.remove().catch(() => {})
      })
      this.#held.delete(id)
      await channel.expire()
    }
  }

  /** Returns `false` if the server rejected the result, which then stays for the next round. */
  async #store(held: HeldJob, { lateFiles = {}, ...outcome }: WithLateFiles<object>): Promise<boolean> {
    try {
      await held.channel.storeResult(held.job.data, { worker: this.#id, outcome, lateFiles })
      return true
    } catch (error) {
      const failed = `a worker cannot store the result: ${this.#context.connection.explain(error)}`
      this.#logOnce(`${this.#service.name}: ${failed}`)
      if (++held.storeTries >= maxStoreTries) held.ending = { outcome: { failed } }
      return false
    }
  }

  /** A submitter with different file digests may mean that this worker's files have changed too, as when both use the same folder. */
  #inspectMismatches(): void {
    const mismatches = this.#submitters.flatMap((peer) => this.#describeMismatch(peer) ?? [])
    const shouldCompare = this.#loadError === null ? mismatches.length > 0 : this.#submitters.length > 0
    if (!shouldCompare || this.#reloadIfChanged()) return
    for (const mismatch of mismatches) this.#logOnce(`${this.#service.name}: skipping the jobs of a submitter: this worker ${mismatch}`)
  }

  /** Returns whether the files differ from the snapshot, and if so, loads them again in the background. */
  #reloadIfChanged(): boolean {
    if (this.#isReloading) return true
    if (this.#loadError === null && !hasChanged(this.#snapshot)) return false
    if (this.#loadError === null || clock.wall() - this.#loadError.at >= reloadRetryMs) {
      const execution = this.#reload().then(() => void this.#executions.delete(execution))
      this.#executions.add(execution)
    }
    return true
  }

  async #reload(): Promise<void> {
    const { name, topic } = this.#service
    this.#isReloading = true
    // This thread has cached the old modules.
    const source = await runInThread<WorkerSource>({ source: name }, this.#context.signal)
    this.#isReloading = false
    if (source === null) return
    if ('failed' in source) {
      this.#loadError = { message: `cannot load the ${topic.noun} (${source.failed})`, at: clock.wall() }
      this.#logOnce(`${name}: skipping all jobs: this worker ${this.#loadError.message}`)
      return
    }
    this.#loadError = null
    this.#snapshot = source.snapshot
    this.#subscription = this.#subscribe()
    this.#log(`${name}: the files have changed; reloaded them`)
  }

  #log(line: string): void {
    this.#context.io.stderr.write(`${visible(line)}\n`)
  }

  /** Logs a lasting condition once, and again only if it returns after a minute. */
  #logOnce(line: string): void {
    const now = clock.wall()
    for (const [logged, at] of this.#logged) if (now - at > 60_000) this.#logged.delete(logged)
    if (!this.#logged.has(line)) this.#log(line)
    this.#logged.set(line, now)
  }
}
