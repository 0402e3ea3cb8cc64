/**
 * Relays the connections of a simulated node to PostgreSQL.
 *
 * At most one backend may run at a time, or the operating system would decide the outcome. A statement that meets a lock waits on the server,
 * and the commit that releases the lock wakes it. If one commit woke several statements, they would race. So a statement that would be woken
 * together with another is *parked*: it is cancelled and undone, and runs again whenever a session that has held it up moves on. To its
 * client, that is a delay.
 *
 * The server's own timers are switched off. The relay ends sleeps, timeouts and deadlocks in virtual time.
 */
import { clearTimeout, setTimeout } from 'node:timers'
import type { Client } from 'pg'
import { badOption } from '../../../core/errors.ts'
import { createGap, type Gap } from '../../../core/gaps.ts'
import { getOrMake } from '../../../core/get-or-make.ts'
import { RandomStream } from '../../../core/random-stream.ts'
import { clip } from '../../../core/text/text.ts'
import type { Relay, RelayClient, RelayClock, RelaySession } from '../relay.ts'
import { createExchange, ServerLink, syncMessage } from './link.ts'
import { PostgresObserver } from './observer.ts'
import { type PostgresRequest, RequestSplitter } from './requests.ts'
import { type PostgresRelayOptions, ScratchDatabase } from './scratch-database.ts'
import { type Interruption, PostgresSession, type SessionHost } from './session.ts'
import { relayName, sleepLockKey } from './virtual-catalog.ts'

/** PostgreSQL's default for the time after which a waiting statement looks for a deadlock, once. */
const deadlockTimeoutMs = 1000
/** The range of the time that a slow commit takes. It is on the scale of the network's latency, so that requests overlap. */
const slowCommitMs = [4, 50] as const
/** The real times after which the relay asks whether a statement waits. They affect only its speed. */
const pollMs = { likely: 1, unlikely: 20, max: 100 } as const

/** The reason why a session's statement has not ended. */
interface Wait {
  /** The process IDs of the sessions that hold it up. */
  readonly blockers: readonly number[]
  /** The number of sleeps that the statement has begun. */
  readonly sleeps: number
  /** Cancels the timer that ends the sleep or looks for a deadlock. */
  readonly cancel: () => void
  /** It is absent if the statement waits on the server. A parked statement is `due` once a blocker may have released its lock. */
  parking?: 'parked' | 'due' | undefined
}

/** @throws UserError `bad-option` if the server cannot be used, or `prepare` fails */
export async function openPostgresRelay(options: PostgresRelayOptions): Promise<Relay> {
  const relay = new PostgresRelay(options)
  try {
    await relay.open()
  } catch (error) {
    await relay.close()
    throw error
  }
  return relay
}

class PostgresRelay implements Relay, SessionHost {
  readonly port: number = 5432
  clock!: RelayClock
  clockGap: Gap | undefined
  readonly #context: string
  readonly #database: ScratchDatabase
  readonly #observer: PostgresObserver | undefined
  /** The sessions that have not been closed, oldest first. */
  readonly #sessions: Set<PostgresSession> = new Set()
  /** The sessions that wait, in the order in which they began to. */
  readonly #waits: Map<PostgresSession, Wait> = new Map()
  /** The real connections, oldest first. A backend takes long to start and to fill its caches, so they serve one session after another. */
  #links: ServerLink[] = []
  /** The relay's own connection, which holds the locks on which sessions sleep. */
  #control!: Client
  /** Caches the results of `#mayBeTime`. */
  readonly #timeProbes: Map<string, Promise<boolean>> = new Map()
  #controlPid = 0
  #random!: RandomStream
  /** See `AttemptPlan.commitMs`. It is 0 in half of the runs, which saves their round trips. */
  #commitMs = 0
  /** The date at the latest `readTime`, and its result. */
  #time: { dateMs: number; us: number } = { dateMs: 0, us: 0 }
  /** The latest known result of `PostgresSession.finish`. */
  #snapshot = ''
  /** Whether a commit may have sent notifications that the listeners have yet to receive. */
  #mayHaveNotified = false
  #onIdle: (() => void) | undefined

  constructor(options: PostgresRelayOptions) {
    const { context, observe } = options
    this.#context = context
    this.#database = new ScratchDatabase(options)
    this.#observer = observe === undefined ? undefined : new PostgresObserver(this.#database, context, observe)
  }

  async open(): Promise<void> {
    await this.#database.open()
    await this.#connect()
  }

  async reset(seed: number): Promise<void> {
    await this.#endSessions()
    if (!(await this.#database.restoreRows(this.#control))) {
      await this.#database.recreate()
      await this.#connect()
    }
    this.#random = new RandomStream(seed)
    this.#commitMs = this.#random.chance(0.5) ? this.#random.logUniform(...slowCommitMs) : 0
    this.#time = { dateMs: 0, us: 0 }
    this.#noteCommit('unknown')
  }

  async start(clock: RelayClock): Promise<void> {
    await this.#endSessions()
    this.clock = clock
  }

  accept(client: RelayClient): RelaySession<PostgresRequest> {
    const session = new PostgresSession(client, this)
    const splitter = new RequestSplitter()
    const enqueue = (request: PostgresRequest | 'close'): Promise<void> => {
      if (!session.hasEnded) session.queue.push(request)
      return this.settle()
    }
    this.#sessions.add(session)
    // As on a real server, a waiting statement goes on although its client is gone.
    return { split: (bytes) => splitter.split(bytes), execute: enqueue, close: () => enqueue('close') }
  }

  isObservationStale(dateMs: number): boolean {
    return this.#observer?.isStaleAt(dateMs) === true
  }

  observe(dateMs: number): Promise<unknown> {
    return (this.#observer as PostgresObserver).read(dateMs, this.#peekTime(dateMs))
  }

  reviewRun(): void {
    this.#observer?.requireSuccess()
  }

  close(): Promise<void> {
    return this.#database.close()
  }

  readTime(): number {
    const { dateMs } = this.clock
    this.#time = { dateMs, us: this.#peekTime(dateMs) }
    return this.#time.us
  }

  async interrupt(session: PostgresSession, reason: Interruption): Promise<void> {
    const wait = this.#waits.get(session)
    if (wait === undefined) return
    session.interruption = reason
    await this.#publishTime()
    if (wait.parking === undefined) await this.#cancel([session])
    else session.failNext()
    wait.parking = undefined
    await this.settle()
  }

  async terminate(session: PostgresSession, reason: Interruption): Promise<void> {
    session.end(reason)
    if (session.isRunning) await this.#cancel([session])
    else this.#endWait(session)
    await this.settle()
  }

  /** Executes requests until none can begin, and then collects the notifications. */
  async settle(): Promise<void> {
    if (this.#waits.size > 0 || this.#links.some(({ isBusy }) => isBusy)) await this.#review(pollMs.likely)
    for (let session = this.#findReady(); session !== undefined; session = this.#findReady()) {
      await this.#publishTime()
      await this.#execute(session, session.queue.shift() as PostgresRequest | 'close')
    }
    // A listener has received its notifications once it has answered a later message.
    const listeners = this.#mayHaveNotified ? [...this.#sessions].filter(({ isListening, isIdle }) => isListening && isIdle) : []
    this.#mayHaveNotified = false
    for (const { link } of listeners) link?.send([createExchange(syncMessage)])
    if (listeners.length > 0) await this.#awaitQuiet(pollMs.unlikely)
    for (const session of this.#sessions) session.forwardUnsolicited()
  }

  /** A date that has moved backwards is the work of a skewed clock. */
  #peekTime(dateMs: number): number {
    return Math.max(Math.floor(1000 * dateMs), dateMs < this.#time.dateMs ? 0 : this.#time.us + 1)
  }

  /** Lets the statements that wait read the current time when they wake. */
  async #publishTime(): Promise<void> {
    if (this.#waits.size > 0) await this.#control.query(`select setval('counterpoint.latest_us', ${this.readTime()})`)
  }

  async #connect(): Promise<void> {
    this.#links = []
    this.#control = await this.#database.connect()
    await this.#control.query(`set application_name = '${relayName}'`)
    this.#controlPid = Reflect.get(this.#control, 'processID')
    await this.#observer?.connect()
  }

  async #takeLink(): Promise<ServerLink> {
    const used = new Set([...this.#sessions].map(({ link }) => link))
    const spare = this.#links.find((link) => !used.has(link) && !link.isLost)
    if (spare !== undefined) return spare
    const link = new ServerLink(await this.#database.connect(), () => this.#onIdle?.())
    await this.#control.query(`select pg_advisory_lock(${sleepLockKey}, ${link.pid})`)
    this.#links.push(link)
    return link
  }

  /** The waiting statements are cancelled first, or the rollbacks would let them commit. */
  async #endSessions(): Promise<void> {
    const sessions = [...this.#sessions]
    for (const session of sessions) session.abandon()
    await this.#cancel(sessions.filter(({ isRunning }) => isRunning))
    for (const session of sessions) this.#endWait(session)
    for (const session of sessions) if (session.isRunning) session.finish()
    for (const session of sessions) session.cleanLink()
    await this.#awaitQuiet(pollMs.unlikely)
    for (const { unsolicited } of this.#links) unsolicited.length = 0
    this.#sessions.clear()
  }

  /** Cancels statements that wait, and resolves once they have failed. Signals take effect later, so the server only seems quiet. */
  async #cancel(sessions: readonly PostgresSession[]): Promise<void> {
    const links = sessions.flatMap(({ link }) => (link?.isBusy ? link : []))
    for (let busy = links; busy.length > 0; busy = links.filter(({ isBusy }) => isBusy)) {
      await this.#control.query(`select real_pg_cancel_backend(pid) from unnest(array[${busy.map(({ pid }) => pid)}]) pid`)
      // A block that catches the error may wait again. A second signal could also hit the next statement, so it comes only then.
      const hasFailed = (): boolean => busy.every(({ isBusy }) => !isBusy)
      while (!hasFailed()) if (!(await this.#awaitIdleLink(1000)) && (await this.#findBlockers(busy.filter(({ isBusy }) => isBusy)))) break
    }
  }

  /** Parked statements have arrived before any other that is ready. */
  #findReady(): PostgresSession | undefined {
    for (const [session, { parking }] of this.#waits) if (parking === 'due') return session
    for (const session of this.#sessions) if (session.queue.length > 0 && !session.isRunning && !this.#waits.has(session)) return session
    return undefined
  }

  async #execute(session: PostgresSession, request: PostgresRequest | 'close'): Promise<void> {
    if (request === 'close') return this.#closeSession(session)
    if (request.kind === 'batch') return this.#executeBatch(session, request)
    if (request.kind === 'encryption') return session.write(Buffer.from('N'))
    if (request.kind === 'login') return this.#logIn(session, request.settings)
    session.end()
    const target = request.kind === 'cancel' ? [...this.#waits.keys()].find(({ link }) => link?.pid === request.pid) : undefined
    if (target !== undefined) await this.interrupt(target, 'cancel')
  }

  async #logIn(session: PostgresSession, settings: ReadonlyMap<string, string>): Promise<void> {
    if (settings.has('replication'))
      throw this.#refuse('opened a replication connection, which is not supported; use LISTEN or polling in this test')
    const answer = session.logIn(await this.#takeLink(), new Map([...this.#database.settings, ...settings]), this.#random.next())
    await this.#awaitQuiet(pollMs.unlikely)
    answer(this.#database.parameters)
  }

  async #closeSession(session: PostgresSession): Promise<void> {
    this.#forget(session)
    session.abandon()
    session.cleanLink()
    await this.#review(pollMs.unlikely)
    session.link?.unsolicited.splice(0)
    this.#sessions.delete(session)
  }

  async #executeBatch(session: PostgresSession, batch: PostgresRequest & { readonly kind: 'batch' }): Promise<void> {
    for (const { statement } of batch.executed)
      if (statement.forbidden !== undefined)
        throw this.#refuse(`sent ${statement.forbidden}, which would reach beyond the scratch database; move it to prepare`)
    for (const { sql, word, probe } of batch.listTimeWords())
      if (this.clockGap === undefined && (await getOrMake(this.#timeProbes, probe, () => this.#mayBeTime(word, probe))))
        this.clockGap = createGap('real-clock', {
          cause: `A node sent the value ${word}, which reads the real clock if it is a time: ${clip(sql.replace(/\s+/g, ' ').trim(), 120)}.`,
          remedy: 'Use now(), current_date or the date of the node.',
        })
    const others = [...this.#sessions].filter((other) => other !== session)
    const rivals = others.filter((other) => other.isRunning && this.#waits.get(other)?.blockers.includes(this.#controlPid) === false)
    const watchesCommits = this.#observer !== undefined || others.some(({ isListening }) => isListening)
    const earlier = this.#waits.get(session)
    if (earlier !== undefined) earlier.parking = undefined
    session.begin(batch, { mayUndo: rivals.length > 0, watchesCommits, commitMs: this.clock.isSteered ? 0 : this.#commitMs })
    await this.#review(others.some(({ mayHoldLocks }) => mayHoldLocks) ? pollMs.likely : pollMs.unlikely)
    if (batch.mentions(({ mentionsTermination }) => mentionsTermination)) await this.#awaitLostLinks()
    const wait = this.#waits.get(session)
    // The second statement that wants a row waits for the first, which lets it go as soon as it wakes.
    const sharesWakeUp = (rival: PostgresSession): boolean =>
      this.#waits.has(rival) &&
      [rival.link?.pid, ...(this.#waits.get(rival)?.blockers ?? [])].some((pid) => wait?.blockers.includes(pid as number))
    if (wait === undefined || !session.isUndoable || !rivals.some(sharesWakeUp)) return
    await this.#cancel([session])
    session.undo()
    await this.#review(pollMs.likely)
    wait.parking = 'parked'
  }

  /**
   * Returns whether the server would read a word as a time, by having it parse a statement with an invalid time in that place. If it cannot
   * parse the statement for another reason, only `'now'` counts, since the other words are common as text.
   */
  async #mayBeTime(word: string, probe: string): Promise<boolean> {
    // The extended protocol refuses several statements, so nothing is executed. Another session may have locked a table.
    const query = { text: `prepare probe as ${probe}`, queryMode: 'extended' }
    await this.#control.query('begin; set local lock_timeout = 1')
    const { code = '' } = Object(await this.#control.query(query).catch((error: unknown) => error))
    await this.#control.query('rollback; deallocate all')
    // The first code is that of an invalid time. Another invalid value, or a parameter that is no longer used, shows that there is none.
    return code === '22007' || (/now/i.test(word) && !/^(22|42P18|$)/.test(code))
  }

  /** Waits until the links of the backends that a statement has terminated are closed. */
  async #awaitLostLinks(): Promise<void> {
    const { rows } = await this.#control.query<{ pid: number }>('select pid from pg_stat_activity')
    for (const link of this.#links)
      while (!link.isLost && !rows.some(({ pid }) => pid === link.pid)) await this.#awaitIdleLink(pollMs.unlikely)
    for (const session of this.#sessions) if (session.link?.isLost) this.#forget(session)
    await this.#review(pollMs.likely)
  }

  /** Treats a session as neither waiting nor holding a lock. */
  #forget(session: PostgresSession): void {
    // Its locks may have kept the observer from seeing the commits of others.
    if (session.mayHoldLocks) this.#noteCommit('unknown')
    this.#endWait(session)
    this.#unparkBehind(session)
  }

  /** Lets the parked statements that a session has held up try again. */
  #unparkBehind({ link }: PostgresSession): void {
    for (const wait of this.#waits.values()) if (wait.parking && wait.blockers.includes(link?.pid as number)) wait.parking = 'due'
  }

  /** Waits until the server is quiet. Then answers the statements that have ended, and starts the timers of those that wait. */
  async #review(firstPollMs: number): Promise<void> {
    const blockers = await this.#awaitQuiet(firstPollMs)
    for (const session of this.#sessions) {
      if (!session.isRunning) continue
      const pids = blockers.get(session.link as ServerLink)
      if (pids !== undefined) this.#updateWait(session, pids)
      else {
        this.#endWait(session)
        if (session.advanceCommit()) continue
        this.#noteCommit(session.finish())
        this.#unparkBehind(session)
      }
    }
    // A session may have committed, or released a savepoint.
    if (this.#links.some((link) => link.isBusy && !blockers.has(link))) await this.#review(firstPollMs)
  }

  #noteCommit(snapshot: string): void {
    if (snapshot === 'same' || (snapshot !== 'unknown' && snapshot === this.#snapshot && !this.#observer?.isBlocked)) return
    this.#snapshot = snapshot
    this.#mayHaveNotified = true
    if (this.#observer !== undefined) this.#observer.isStale = true
  }

  #updateWait(session: PostgresSession, blockers: readonly number[]): void {
    const { sleepsMs } = session
    const earlier = this.#waits.get(session)
    if (earlier?.sleeps === sleepsMs.length && String(earlier.blockers) === String(blockers)) return
    earlier?.cancel()
    this.#unparkBehind(session)
    const isAsleep = blockers.includes(this.#controlPid)
    const cancel = isAsleep
      ? this.clock.startTimer(sleepsMs.at(-1) as number, 'of pg_sleep', () => this.#wake(session))
      : this.clock.startTimer(deadlockTimeoutMs, 'of deadlock_timeout', () => this.#breakDeadlock(session))
    this.#waits.set(session, { blockers, sleeps: sleepsMs.length, cancel })
    session.beginWait(!isAsleep)
  }

  #endWait(session: PostgresSession): void {
    this.#waits.get(session)?.cancel()
    this.#waits.delete(session)
  }

  /** The sleeper gets the lock as it is released, so the second call returns only once it is awake. */
  async #wake(session: PostgresSession): Promise<void> {
    const key = `${sleepLockKey}, ${session.link?.pid}`
    session.endedSleeps++
    await this.#publishTime()
    await this.#control.query(`select pg_advisory_unlock(${key}), pg_advisory_lock(${key})`)
    await this.settle()
  }

  /** Fails a statement if it waits for itself through others. */
  async #breakDeadlock(session: PostgresSession): Promise<void> {
    const reached = new Set(this.#waits.get(session)?.blockers)
    for (const pid of reached)
      for (const [{ link }, { blockers }] of this.#waits) if (link?.pid === pid) for (const next of blockers) reached.add(next)
    if (reached.has(session.link?.pid as number)) await this.interrupt(session, 'deadlock')
  }

  /** Resolves once every link is idle or waits for a session of this relay, with the blockers of those that wait. */
  async #awaitQuiet(firstPollMs: number): Promise<ReadonlyMap<ServerLink, readonly number[]>> {
    let previous = ''
    for (let delayMs = firstPollMs; ; ) {
      const busy = this.#links.filter(({ isBusy }) => isBusy)
      if (busy.length === 0) return new Map()
      const hasWaited = (link: ServerLink): boolean => [...this.#waits.keys()].some((session) => session.link === link && session.isRunning)
      if (previous === '' && !busy.every(hasWaited) && (await this.#awaitIdleLink(delayMs))) continue
      const blockers = await this.#findBlockers(busy)
      const current = blockers === undefined ? '' : JSON.stringify([...blockers.values()])
      // The links are sampled one after another, so several are trusted only if a second sample agrees.
      if (blockers !== undefined && (busy.length === 1 || current === previous)) return blockers
      previous = current
      if (blockers !== undefined) continue
      if (busy.every(({ isBusy }) => isBusy) && busy.every(hasWaited)) await this.#awaitIdleLink(delayMs)
      delayMs = Math.min(2 * delayMs, pollMs.max)
    }
  }

  /** Returns the process IDs for which each link waits, or `undefined` unless all wait for sessions of this relay. */
  async #findBlockers(links: readonly ServerLink[]): Promise<Map<ServerLink, number[]> | undefined> {
    const { rows } = await this.#control.query<{ pids: number[] }>(
      `select pg_blocking_pids(pid) || pg_safe_snapshot_blocking_pids(pid) pids from unnest(array[${links.map(({ pid }) => pid)}]::int[]) pid`,
    )
    const blockers = new Map(links.map((link, i) => [link, [...new Set(rows[i]?.pids)].sort((a, b) => a - b)]))
    const isOwn = (pid: number): boolean => pid === this.#controlPid || this.#links.some((link) => link.pid === pid)
    for (const [link, pids] of blockers) {
      if (!link.isBusy || pids.length === 0 || !pids.every(isOwn)) return undefined
      if (pids.includes(this.#controlPid) && !this.#hasAnnouncedSleep(link)) return undefined
    }
    return blockers
  }

  /** The notice of a sleep may arrive after the news of its lock. */
  #hasAnnouncedSleep(link: ServerLink): boolean {
    const session = [...this.#sessions].find((one) => one.link === link) as PostgresSession
    return session.sleepsMs.length > session.endedSleeps
  }

  /** Resolves with true as soon as a link has become idle, and with false after a real time. */
  #awaitIdleLink(ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms, false)
      this.#onIdle = () => {
        this.#onIdle = undefined
        clearTimeout(timer)
        resolve(true)
      }
    })
  }

  #refuse(problem: string): Error {
    return badOption(`${this.#context}: a node ${problem}`)
  }
}
