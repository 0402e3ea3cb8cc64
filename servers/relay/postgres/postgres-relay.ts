/**
 * Relays the connections of a simulated node to PostgreSQL.
 *
 * At most one backend may run at a time, or the operating system would decide the outcome. A statement that meets a lock waits on the server,
 * and the commit that releases the lock wakes it. If one commit woke several statements, they would race. So the backend of each waiting
 * statement is *suspended*, and those that have got their locks are resumed one by one.
 *
 * The processes of a user's server are out of reach. There, a statement that would be woken together with another is *parked*: it is
 * cancelled and undone, and at once sent again up to the last gate before that lock, so that it keeps its snapshot; see gates.ts. It goes on
 * when the lock changes hands. One without a gate is sent again only then, which to its client is a delay.
 *
 * The sessions of replicas run on the same databases, in earlier snapshots; see commit-log.ts and standby-transaction.ts.
 *
 * The server's own timers are switched off. The relay ends sleeps, timeouts and deadlocks in virtual time.
 */
import { badOption } from '../../../core/errors.ts'
import type { Gap } from '../../../core/gaps.ts'
import { RandomStream } from '../../../core/random-stream.ts'
import type { Relay, RelayClient, RelayClock, RelayCommit, RelayReplica, RelaySession } from '../relay.ts'
import { Backends, type Blockage, pollMs } from './backends.ts'
import { ClockWatch } from './clock-watch.ts'
import { CommitLog } from './commit-log.ts'
import { createExchange, type ServerLink, syncMessage } from './link.ts'
import { PostgresNode } from './postgres-node.ts'
import { type Login, type MessageBatch, type PostgresRequest, RequestSplitter } from './requests.ts'
import { type PostgresRelayOptions, ScratchDatabases } from './scratch-database.ts'
import { PostgresSession, type SessionError, type SessionHost, type Signal } from './session.ts'
import { analyzeStandbyStatement } from './standby-statements.ts'
import { analyzeStatement } from './statements.ts'
import { type AwaitedLock, findAwaitedLock, isStillClaimed, UndoPoint } from './undo-point.ts'
import { formatInterruption, type StatementError, sleepLockKey } from './virtual-catalog.ts'
import { formatSessionsSetting } from './virtual-sessions.ts'

/** PostgreSQL's default for the time after which a waiting statement looks for a deadlock, once. */
const deadlockTimeoutMs = 1000
/** The range of the time that a slow commit takes. It is on the scale of the network's latency, so that requests overlap. */
const slowCommitMs = [4, 50] as const
/** The process ID before that of a run's first session. */
const firstPid = 1000

/** The reason why a session's statement has not ended. */
interface Wait extends Blockage {
  /** The number of sleeps that the statement has begun. */
  readonly sleeps: number
  /** Cancels the timer that ends the sleep or looks for a deadlock. */
  readonly cancel: () => void
  /** It is absent if the statement waits on the server. A parked statement is due once a blocker may have released its lock. */
  parking?: { readonly lock: AwaitedLock; isDue: boolean } | undefined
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
  readonly clockWatch: ClockWatch = new ClockWatch()
  readonly replicas: readonly RelayReplica[]
  readonly #options: PostgresRelayOptions
  readonly #databases: ScratchDatabases
  readonly #backends: Backends
  readonly #primary: PostgresNode
  /** The primary, and then its replicas. */
  readonly #nodes: readonly PostgresNode[]
  /** It is absent if nothing needs earlier positions. */
  readonly #log: CommitLog | undefined
  /** The sessions that have not been closed, oldest first. */
  readonly #sessions: Set<PostgresSession> = new Set()
  /** The sessions that wait, in the order in which they began to. */
  readonly #waits: Map<PostgresSession, Wait> = new Map()
  /** The signals that statements have sent, and that have yet to take effect. */
  readonly #signals: Signal[] = []
  #random!: RandomStream
  #lastPid = firstPid
  /** See `AttemptPlan.commitMs`. It is 0 in half of the runs, which saves their round trips. */
  #commitMs = 0
  /** The latest known result of `PostgresSession.finish`. */
  #snapshot = ''
  /** Whether a commit may have sent notifications that the listeners have yet to receive. */
  #mayHaveNotified = false

  constructor(options: PostgresRelayOptions) {
    this.#options = options
    this.#databases = new ScratchDatabases(options)
    this.#nodes = [options, ...options.replicas].map(({ context }, i) => new PostgresNode(i, context, this.#databases))
    this.#primary = this.#nodes[0] as PostgresNode
    this.#log = this.#databases.keepsLog ? new CommitLog(options, this.#databases, this.#nodes) : undefined
    this.replicas = this.#nodes.slice(1).map((node) => this.#createReplica(node))
    this.#backends = new Backends(this.#databases, {
      isKnownToWait: (link) => [...this.#waits.keys()].some((session) => session.link === link && session.isRunning),
      hasAnnouncedSleep: (link) => [...this.#sessions].some((session) => session.link === link && session.hasAnnouncedSleep),
    })
  }

  get clockGap(): Gap | undefined {
    return this.clockWatch.gap
  }

  open(): Promise<void> {
    return this.#guard(this.#databases.open())
  }

  reset(seed: number): Promise<void> {
    this.#random = new RandomStream(seed)
    this.#commitMs = this.#random.chance(0.5) ? this.#random.logUniform(...slowCommitMs) : 0
    this.#lastPid = firstPid
    const restore = async (): Promise<void> => {
      await this.#endSessions()
      await this.#log?.reset()
      for (const copy of this.#databases.copies) await copy.reset()
      for (const node of this.#nodes) node.reset()
      this.#noteCommit('unknown')
    }
    return this.#guard(restore())
  }

  async start(clock: RelayClock, node: PostgresNode = this.#primary): Promise<void> {
    node.clock = clock
    node.isUp = true
  }

  stop(node: PostgresNode = this.#primary): Promise<void> {
    node.isUp = false
    const crash = async (): Promise<void> => {
      await this.#endSessions([...this.#sessions].filter((session) => session.node === node))
      if (!node.isReplica) for (const copy of this.#databases.copies) await copy.emptyUnlogged()
      this.#noteCommit('unknown')
      await this.#review(pollMs.likely)
      await this.#settle()
    }
    return this.#guard(crash())
  }

  accept(client: RelayClient, node: PostgresNode = this.#primary): RelaySession<PostgresRequest> {
    const session = new PostgresSession(client, this, node, ++this.#lastPid)
    const splitter = new RequestSplitter(node.isReplica ? analyzeStandbyStatement : analyzeStatement)
    const enqueue = (request: PostgresRequest | 'close'): Promise<void> => {
      if (!session.hasEnded) session.queue.push(request)
      return this.settle()
    }
    this.#sessions.add(session)
    // As on a real server, a waiting statement goes on although its client is gone.
    return { split: (bytes) => splitter.split(bytes), execute: enqueue, close: () => enqueue('close') }
  }

  isObservationStale(dateMs: number): boolean {
    return this.#primary.isObservationStale(dateMs)
  }

  observe(dateMs: number, node: PostgresNode = this.#primary): Promise<unknown> {
    const read = async (): Promise<unknown> => {
      for (const copy of this.#databases.usedCopies) await this.#log?.publish(copy)
      return node.observe(dateMs)
    }
    return this.#guard(read())
  }

  takeCommits(): RelayCommit[] {
    return this.#log?.takeCommits() ?? []
  }

  rewind(position: number): Promise<number> {
    this.#noteCommit('unknown')
    return this.#guard((this.#log as CommitLog).rewind(position))
  }

  async reviewRun(): Promise<void> {
    for (const node of this.#nodes) node.requireObserved()
    await this.#guard(this.#endSessions().then(() => this.clockWatch.checkRows(this.#databases.usedCopies.map(({ control }) => control))))
  }

  close(): Promise<void> {
    return this.#databases.close()
  }

  interrupt(session: PostgresSession, reason: StatementError): Promise<void> {
    return this.#guard(this.#interrupt(session, reason).then(() => this.#settle()))
  }

  terminate(session: PostgresSession, reason: SessionError): Promise<void> {
    return this.#guard(this.#terminate(session, reason).then(() => this.#settle()))
  }

  settle(): Promise<void> {
    return this.#guard(this.#settle())
  }

  #createReplica(node: PostgresNode): RelayReplica {
    return {
      get position(): number {
        return node.position
      },
      getReceivedPosition: () => Math.max(node.position, this.#log?.received ?? 0),
      start: (clock) => this.start(clock, node),
      stop: () => this.stop(node),
      accept: (client) => this.accept(client, node),
      isObservationStale: (dateMs) => node.isObservationStale(dateMs),
      observe: (dateMs) => this.observe(dateMs, node),
      apply: (position) => {
        this.#log?.apply(node, position)
        return this.#guard(this.#review(pollMs.likely).then(() => this.#settle()))
      },
    }
  }

  /** Replaces any error with that of a lost server, if that is its cause. */
  #guard<T>(work: Promise<T>): Promise<T> {
    return work.catch(async (error: unknown) => {
      await this.#databases.server.requireAlive()
      throw error
    })
  }

  /** Executes requests until none can begin, and then collects the notifications. */
  async #settle(): Promise<void> {
    if (this.#backends.mayRun) await this.#review(pollMs.likely)
    for (let session = this.#findReady(); session !== undefined || this.#signals.length > 0; session = this.#findReady()) {
      if (this.#backends.mayRun) await this.#publishTime()
      const signal = this.#signals.shift()
      if (signal !== undefined) await this.#deliver(signal)
      else if (session !== undefined) await (this.#waits.has(session) ? this.#reviewParked(session) : this.#execute(session))
    }
    // A listener has received its notifications once it has answered a later message.
    const listeners = this.#mayHaveNotified ? [...this.#sessions].filter(({ isListening, isIdle }) => isListening && isIdle) : []
    this.#mayHaveNotified = false
    for (const { link } of listeners) link?.send([createExchange(syncMessage)])
    if (listeners.length > 0) await this.#backends.awaitQuiet(pollMs.unlikely)
    const findSessionPid = (pid: number): number => this.#backends.links.find((link) => link.pid === pid)?.sessionPid ?? pid
    for (const session of this.#sessions) {
      if (session.link?.isLost && !session.hasEnded) await this.#databases.server.requireAlive()
      session.forwardUnsolicited(findSessionPid)
    }
  }

  /** Lets the statements that wait read the current time and positions when they wake. */
  async #publishTime(): Promise<void> {
    const waiters = [...this.#waits.keys()]
    for (const copy of new Set(waiters.map(({ database }) => database))) {
      const nodes = this.#nodes.filter((node) => waiters.some((session) => session.node === node))
      await copy.control.query(`select ${nodes.map((node) => `setval('counterpoint.latest_us${node.number || ''}', ${node.readTime()})`)}`)
      await this.#log?.publish(copy)
    }
  }

  /** The waiting statements are cancelled first, or the rollbacks would let them commit. */
  async #endSessions(sessions: readonly PostgresSession[] = [...this.#sessions]): Promise<void> {
    for (const session of sessions) session.abandon()
    await this.#cancel(sessions.filter(({ isRunning }) => isRunning))
    for (const session of sessions) this.#endWait(session)
    for (const session of sessions) if (session.isRunning) session.finish()
    for (const session of sessions) session.cleanLink()
    await this.#backends.awaitQuiet(pollMs.unlikely)
    for (const session of sessions) {
      session.link?.unsolicited.splice(0)
      this.#sessions.delete(session)
    }
    this.#signals.length = 0
  }

  /** Cancels waiting statements. With a reason, one statement gets that error, and may catch it. */
  async #cancel(sessions: readonly PostgresSession[], reason?: StatementError): Promise<void> {
    const busy = sessions.filter(({ link }) => link?.isBusy)
    for (const { control } of new Set(busy.map(({ database }) => database))) await control.query(formatInterruption(reason ?? 'cancel'))
    const isCaught = reason && busy[0]?.expectInterruption(reason)
    await this.#backends.cancel(
      busy.map(({ link }) => link as ServerLink),
      isCaught,
    )
  }

  async #interrupt(session: PostgresSession, reason: StatementError): Promise<void> {
    await this.#publishTime()
    // Only a statement that waits on the server can catch the error.
    if (this.#waits.get(session)?.parking !== undefined) await this.#unpark(session, false)
    if (!this.#waits.has(session)) return
    await this.#cancel([session], reason)
    this.#endWait(session)
    await this.#review(pollMs.likely)
  }

  async #terminate(session: PostgresSession, reason: SessionError): Promise<void> {
    session.end(reason)
    await this.#cancel([session])
    this.#endWait(session)
    await this.#review(pollMs.likely)
  }

  async #deliver({ action, pid }: Signal): Promise<void> {
    const target = [...this.#sessions].find((session) => session.pid === pid && !session.hasEnded)
    if (target !== undefined) await (action === 'cancel' ? this.#interrupt(target, 'cancel') : this.#terminate(target, 'terminate'))
  }

  /** Parked statements have arrived before any other that is ready. */
  #findReady(): PostgresSession | undefined {
    for (const [session, { parking }] of this.#waits) if (parking?.isDue) return session
    for (const session of this.#sessions) if (session.queue.length > 0 && !session.isRunning && !this.#waits.has(session)) return session
    return undefined
  }

  async #execute(session: PostgresSession): Promise<void> {
    const request = session.queue.shift() as PostgresRequest | 'close'
    if (request === 'close') return this.#closeSession(session)
    if (request.kind === 'batch') return this.#executeBatch(session, request, !this.#databases.server.isPrivate && !session.node.isReplica)
    if (request.kind === 'encryption') return session.write(Buffer.from('N'))
    if (request.kind === 'login') return this.#logIn(session, request)
    session.end()
    if (request.kind === 'cancel') this.#signals.push({ action: 'cancel', pid: request.pid })
  }

  async #logIn(session: PostgresSession, { user, database, settings }: Login): Promise<void> {
    if (settings.has('replication'))
      throw this.#refuse('opened a replication connection, which is not supported; use LISTEN or polling in this test')
    const role = await this.#databases.findRole(user)
    if (!role.canLogIn) return session.refuseLogin(role)
    const copy = await this.#databases.findCopy(database)
    await this.#log?.watch(copy)
    const link = await this.#backends.takeLink(
      copy,
      [...this.#sessions].map(({ link }) => link),
    )
    const isOwner = role.name === this.#databases.server.admin.user
    const all = [...role.settings, ...settings, ['counterpoint.database', database] as const]
    const answer = session.logIn(link, copy, { ...role, settings: all }, isOwner, this.#random.next())
    await this.#backends.awaitQuiet(pollMs.unlikely)
    answer(this.#databases.parameters)
  }

  async #closeSession(session: PostgresSession): Promise<void> {
    // Its locks may have kept the observer from seeing the commits of others.
    if (session.mayHoldLocks) this.#noteCommit('unknown')
    this.#endWait(session)
    this.#unparkBehind(session)
    session.abandon()
    session.cleanLink()
    await this.#review(pollMs.unlikely)
    session.link?.unsolicited.splice(0)
    this.#sessions.delete(session)
  }

  async #executeBatch(session: PostgresSession, batch: MessageBatch, mayPark: boolean): Promise<void> {
    const { control } = session.database
    for (const { statement } of batch.executed) {
      if (statement.forbidden !== undefined)
        throw this.#refuse(`sent ${statement.forbidden}, which would reach beyond the scratch database; move it to prepare`)
      this.#databases.noteStatement(statement)
    }
    const { isReplica, clock } = session.node
    if (isReplica && batch.spansTransactions)
      throw this.#refuse(
        'sent a replica one request that goes on after the end of a transaction, which is not supported; send the rest separately',
      )
    if (!isReplica && batch.mentions(({ takesSnapshot }) => takesSnapshot)) this.#log?.applyAwaited()
    await this.#log?.publish(session.database)
    await this.clockWatch.checkRequest(batch, control)
    const { mentions } = this.#databases
    const isHeard = [...this.#sessions].some((other) => other !== session && other.isListening)
    await this.#proceed(session, mayPark, (mayUndo) =>
      session.begin(batch, {
        mayUndo,
        watchesCommits: !isReplica && (this.#options.observe !== undefined || isHeard),
        commitMs: isReplica || clock.isSteered ? 0 : this.#commitMs,
        mayStoreTimeout: mentions.timeouts,
        mayBeUnlogged: mentions.unlogged,
        listSessions: mentions.sessions ? () => this.#listSessions(session.node) : undefined,
      }),
    )
  }

  /**
   * Lets a session's statement run, and parks it if it then waits to be woken together with another.
   * @param release sends the statement, or opens its gate
   */
  async #proceed(session: PostgresSession, mayPark: boolean, release: (mayUndo: boolean) => unknown): Promise<void> {
    const { control } = session.database
    const { pid } = session.link as ServerLink
    const others = [...this.#sessions].filter((other) => other !== session)
    const waitsOnServer = (other: PostgresSession): boolean =>
      this.#waits.get(other)?.isAsleep === false && !this.#waits.get(other)?.parking
    const rivals = mayPark ? others.filter(waitsOnServer) : []
    const undoPoint = rivals.length > 0 ? new UndoPoint(control, pid) : undefined
    await undoPoint?.save()
    await release(undoPoint !== undefined)
    await this.#review(others.some(({ mayHoldLocks }) => mayHoldLocks) ? pollMs.likely : pollMs.unlikely)
    const wait = this.#waits.get(session)
    // The second statement that wants a row waits for the first, which lets it go as soon as it wakes.
    const sharesWakeUp = (rival: PostgresSession): boolean =>
      this.#waits.has(rival) &&
      [rival.link?.pid, ...(this.#waits.get(rival)?.blockers ?? [])].some((blocker) => wait?.blockers.includes(blocker as number))
    if (wait === undefined || !session.isUndoable || !rivals.some(sharesWakeUp) || !(await undoPoint?.revert(session.firstTransaction)))
      return
    const lock = await findAwaitedLock(control, pid)
    const returnToGate = session.planReturn(lock.followsSnapshot)
    await this.#cancel([session])
    session.undo()
    wait.parking = { lock, isDue: false }
    await this.#review(pollMs.likely)
    if (returnToGate === undefined) return
    returnToGate()
    await this.#review(pollMs.likely)
    // A statement that depends on random numbers may take another path.
    if (!session.isAtGate) wait.parking = undefined
  }

  async #reviewParked(session: PostgresSession): Promise<void> {
    const parking = this.#waits.get(session)?.parking as NonNullable<Wait['parking']>
    parking.isDue = false
    if (!(await isStillClaimed(session.database.control, parking.lock))) await this.#unpark(session, true)
  }

  #unpark(session: PostgresSession, mayPark: boolean): Promise<void> {
    ;(this.#waits.get(session) as Wait).parking = undefined
    if (session.isRunning) return this.#proceed(session, mayPark, () => this.#endSleep(session))
    return this.#executeBatch(session, session.queue.shift() as MessageBatch, mayPark)
  }

  #listSessions(node: PostgresNode): string {
    const open = [...this.#sessions].filter((session) => session.node === node && session.link !== undefined && !session.hasClosed)
    return formatSessionsSetting(Object.fromEntries(open.map((one) => [one.link?.pid, one.describeActivity(this.#waits.has(one))])))
  }

  /** Lets the parked statements that a session has held up try again. */
  #unparkBehind({ link }: PostgresSession): void {
    for (const { parking, blockers } of this.#waits.values()) if (parking && blockers.includes(link?.pid as number)) parking.isDue = true
  }

  /** Waits until the server is quiet. Then answers the statements that have ended, and starts the timers of those that wait. */
  async #review(firstPollMs: number): Promise<void> {
    const blockages = await this.#backends.awaitQuiet(firstPollMs)
    const granted: PostgresSession[] = []
    await this.#log?.record(this.#sessions)
    for (const session of this.#sessions) {
      if (!session.isRunning) continue
      this.#signals.push(...session.takeSignals())
      const blockage = blockages.get(session.link as ServerLink)
      if (blockage?.blockers.length === 0) granted.push(session)
      else if (blockage !== undefined) this.#updateWait(session, blockage)
      else {
        this.#endWait(session)
        if (this.#log !== undefined && session.undoIfOutdated(this.#log.floor)) continue
        if (session.advance()) continue
        if (this.#log?.isAwaiting(session)) {
          this.#unparkBehind(session)
          continue
        }
        this.#noteCommit(session.finish())
        this.#unparkBehind(session)
      }
    }
    // A session may have committed, or released a savepoint.
    if (this.#backends.links.some((link) => link.isBusy && !blockages.has(link))) return this.#review(firstPollMs)
    if (granted.length === 0) return
    const woken = this.#random.pick(granted)
    await this.#publishTime()
    this.#endWait(woken)
    this.#backends.resume(woken.link as ServerLink)
    await this.#review(pollMs.likely)
  }

  #noteCommit(snapshot: string): void {
    const observers = this.#nodes.flatMap(({ isReplica, observers }) => observers.filter(({ isBlocked }) => isBlocked || !isReplica))
    if (snapshot === 'same' || (snapshot !== 'unknown' && snapshot === this.#snapshot && !observers.some(({ isBlocked }) => isBlocked)))
      return
    this.#snapshot = snapshot
    this.#mayHaveNotified = true
    for (const observer of observers) observer.isStale = true
  }

  #updateWait(session: PostgresSession, blockage: Blockage): void {
    const { sleepsMs } = session
    const { blockers, isAsleep, applicationName } = blockage
    const earlier = this.#waits.get(session)
    if (earlier?.parking && session.isAtGate) return
    if (earlier?.sleeps === sleepsMs.length && String(earlier.blockers) === String(blockers)) return
    earlier?.cancel()
    this.#unparkBehind(session)
    const cancel = isAsleep
      ? session.node.clock.startTimer(sleepsMs.at(-1) || 0, 'of pg_sleep', () => this.#guard(this.#wake(session)))
      : session.node.clock.startTimer(deadlockTimeoutMs, 'of deadlock_timeout', () => this.#breakDeadlock(session))
    this.#waits.set(session, { ...blockage, sleeps: sleepsMs.length, cancel })
    if (earlier === undefined || earlier.isAsleep || isAsleep) session.beginWait(isAsleep ? undefined : applicationName)
    if (!isAsleep && this.#databases.server.isPrivate) this.#backends.suspend(session.link as ServerLink)
  }

  #endWait(session: PostgresSession): void {
    this.#waits.get(session)?.cancel()
    this.#waits.delete(session)
  }

  async #wake(session: PostgresSession): Promise<void> {
    await this.#endSleep(session)
    await this.#review(pollMs.likely)
    await this.#settle()
  }

  /** The sleeper gets the lock as it is released, so the second call returns only once it is awake. */
  async #endSleep(session: PostgresSession): Promise<void> {
    const key = `${sleepLockKey}, ${session.link?.pid}`
    session.endedSleeps++
    await this.#publishTime()
    await session.database.control.query(`select pg_advisory_unlock(${key}), pg_advisory_lock(${key})`)
  }

  /** Fails a statement if it waits for itself through others. */
  async #breakDeadlock(session: PostgresSession): Promise<void> {
    const reached = new Set(this.#waits.get(session)?.blockers)
    for (const pid of reached)
      for (const [{ link }, { blockers }] of this.#waits) if (link?.pid === pid) for (const next of blockers) reached.add(next)
    if (reached.has(session.link?.pid as number)) await this.interrupt(session, 'deadlock')
  }

  #refuse(problem: string): Error {
    return badOption(`${this.#options.context}: a node ${problem}`)
  }
}
