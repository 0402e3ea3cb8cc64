/** The node that takes writes. It decides when keys expire, and records its commits if a replica or a crash may lack them. */
import { decodeMessage, encodeValue } from '../../wire/resp.ts'
import type { RelayRequest } from '../relay.ts'
import type { ClaimedDatabase } from './claimed-database.ts'
import { CommitLog } from './commit-log.ts'
import { type Batch, exec, isNull, multi, sendBatch, toText } from './plan.ts'
import { type NodeOptions, RedisNode } from './redis-node.ts'
import { ReplicationStatus } from './replication-status.ts'
import type { Functions } from './scripts.ts'
import type { RedisSession } from './session.ts'
import type { ScriptEffects } from './virtual-script.ts'

export class RedisPrimary extends RedisNode {
  readonly status: ReplicationStatus
  functions: Functions = new Map()
  log: CommitLog = new CommitLog(this.functions)
  /** For each key that may have a deadline, a date until which it keeps all its data. */
  deadlines: Map<string, number> = new Map()
  readonly #replicas: readonly RedisNode[]
  /** The least date of `deadlines`. */
  #dueMs = Number.POSITIVE_INFINITY
  /** The timer that announces expired keys. Without a subscriber, keys expire when the next request arrives. */
  #expiryTimer: { readonly dueMs: number; readonly cancel: () => void } | undefined
  /** The state that `prepare` has left. */
  #prepared: { readonly functions: Functions; readonly deadlines: ReadonlyMap<string, number> } | undefined
  /** The effects of the current request so far. */
  #images: Map<string, string> = new Map()
  #messages: string[][] = []
  /** Whether the current request has executed a write, even one that has changed nothing. */
  #hasWritten = false

  /** @param replicas may be filled later */
  constructor(options: NodeOptions, database: ClaimedDatabase, replicas: readonly RedisNode[]) {
    super(options, database)
    this.#replicas = replicas
    this.status = new ReplicationStatus(this, undefined, replicas)
  }

  get position(): number {
    return this.log.position
  }

  /** Records the state with which every run begins. */
  async save(): Promise<void> {
    this.#expiryTimer?.cancel()
    await this.database.save()
    this.#prepared = { functions: this.functions, deadlines: this.deadlines }
    for (const node of [this, ...this.#replicas]) node.configuredEvents = this.server.events
  }

  override async reset(seed: number): Promise<void> {
    await super.reset(seed)
    await this.database.restore()
    this.functions = this.#prepared?.functions as Functions
    this.log = new CommitLog(this.functions)
    this.deadlines = new Map(this.#prepared?.deadlines)
    this.#findDue()
  }

  override stop(): Promise<void> {
    this.#expiryTimer = undefined
    return super.stop()
  }

  /** Takes the data of an earlier position as the next one. */
  async rewind(position: number): Promise<void> {
    const images = new Map(this.log.listChangedKeys(position).map((key) => [key, this.log.findImage(key, position)]))
    await this.database.rewind(images)
    this.functions = this.log.getEntry(position).functions
    this.log.append({ images, messages: [], functions: this.functions })
    // The next sweep finds the deadlines of the images.
    for (const key of images.keys()) this.#noteDeadline(key, 0)
    this.noteWrite([])
  }

  override isObservationStale(dateMs: number): boolean {
    this.limitObservation(this.#dueMs)
    return super.isObservationStale(dateMs)
  }

  /** Answers each WAIT for which there are now enough replicas. */
  async answerWaits(): Promise<void> {
    for (const [session, { request }] of this.waiters) {
      const count = this.countReplicas(session)
      if (request.name !== 'wait' || count < Number(request.args[0])) continue
      this.unblock(session, count)
      await this.resume()
    }
  }

  /** Runs work that moves keys aside and back. The server takes that for a change, so their watches begin anew afterwards. */
  async shieldWatches<T>(keys: ReadonlySet<string>, work: () => Promise<T>): Promise<T> {
    const watches = [...this.server.sessions].flatMap(({ watch }) => (watch?.keys.some((key) => keys.has(key)) ? [watch] : []))
    for (const watch of watches) if (isNull(await watch.link.send([multi, exec]))) watch.isBroken = true
    const result = await work()
    for (const watch of watches) await watch.link.send([encodeValue(['watch', ...watch.keys])])
    return result
  }

  override noteEffects(session: RedisSession | undefined, effects: ScriptEffects): void {
    super.noteEffects(session, effects)
    const [, deadlines, , published] = effects
    for (const [key, dateMs] of deadlines) this.#noteDeadline(toText(key), dateMs)
    if (session?.owner === 'node' && this.#replicas.length > 0) this.#messages.push(...published.map((words) => words.map(toText)))
  }

  protected send(batch: Batch): Promise<Buffer> {
    if (batch.plans.every(({ written }) => written === undefined)) return sendBatch(batch)
    const reservation = this.database.planReservation(batch.plans.flatMap(({ written }) => written ?? []))
    const seal = this.database.planSeal(this.#isRecording, ([keyCount, changes]) => {
      this.#hasWritten ||= keyCount > 0
      for (const [key, image] of changes) this.#images.set(toText(key), toText(image))
    })
    return sendBatch(batch, reservation, seal)
  }

  protected override commit(session: RedisSession, request: RelayRequest): void {
    if (!this.#isRecording) return
    const [images, messages, functions] = [this.#images, this.#messages, this.functions]
    // Redis does not replicate the time at which a consumer has found nothing.
    const changesKeys = images.size > Number(images.has(this.database.stampsKey))
    const isCommit = changesKeys || messages.length > 0 || functions !== this.log.getEntry(this.position).functions
    if (isCommit) this.log.append({ images, messages, functions }, request)
    // A write of the value that a key has already is safe only once the earlier write is.
    if (isCommit || this.#hasWritten) session.position = this.position
    this.#endRequest(isCommit)
  }

  /** Deletes the keys and fields whose deadlines have passed, and announces the keys. A replica hides them by itself, so that is no commit. */
  protected override async expire(): Promise<void> {
    const { nowMs } = this
    if (nowMs <= this.#dueMs) return
    const due = [...this.deadlines].filter(([, dateMs]) => dateMs < nowMs).sort(([, a], [, b]) => a - b)
    const keys = due.map(([key]) => key)
    for (const key of keys) this.deadlines.delete(key)
    this.#findDue()
    const expired = decodeMessage(await this.scripts.perform([String(keys.length), ...keys, 'counterpoint.expire'])) as Buffer[]
    this.#endRequest(false)
    const { events = 'xKE' } = this.server
    const database = this.database.selected ?? this.listSubscriptions()[0]?.[2].database
    for (const key of /[xA]/.test(events) && this.listSubscriptions().length > 0 ? expired.map(toText) : []) {
      if (events.includes('K')) await this.scripts.perform(['0', 'publish', `__keyspace@${database}__:${key}`, 'expired'])
      if (events.includes('E')) await this.scripts.perform(['0', 'publish', `__keyevent@${database}__:expired`, key])
    }
    await this.settle()
  }

  protected override async settle(): Promise<void> {
    await super.settle()
    if (this.#dueMs >= (this.#expiryTimer?.dueMs ?? Number.POSITIVE_INFINITY) || this.isObserving) return
    if (!this.listSubscriptions().some(([kind, name]) => kind === 'psubscribe' || name.startsWith('__key'))) return
    this.#expiryTimer?.cancel()
    const cancel = this.clock.startTimer(Math.max(0, this.#dueMs + 1 - this.nowMs), 'of an expiring key', () => {
      this.#expiryTimer = undefined
      return this.resume()
    })
    this.#expiryTimer = { dueMs: this.#dueMs, cancel }
  }

  get #isRecording(): boolean {
    return this.#prepared !== undefined && this.database.hasCommits
  }

  /** Forgets the effects of a request. Unless they are a commit, the replicas that are up to date get them at once. */
  #endRequest(isCommit: boolean): void {
    if (!isCommit && this.#images.size > 0) {
      this.log.amend(this.#images)
      for (const replica of this.#replicas) if (replica.position === this.position) replica.noteWrite([])
    }
    ;[this.#images, this.#messages, this.#hasWritten] = [new Map(), [], false]
  }

  #noteDeadline(key: string, dateMs: number): void {
    this.deadlines.set(key, Math.min(dateMs, this.deadlines.get(key) ?? dateMs))
    this.#dueMs = Math.min(this.#dueMs, dateMs)
  }

  #findDue(): void {
    this.#dueMs = [...this.deadlines.values()].reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY)
  }
}
