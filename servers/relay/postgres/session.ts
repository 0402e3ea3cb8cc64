/** One connection of a node to PostgreSQL: its queue of requests, the state of its protocol, and its timers. */

import { decodeResults, encodeMessage, joinMessages, type PostgresMessage } from '../../wire/postgres-messages.ts'
import type { RelayClient } from '../relay.ts'
import type { ClockWatch } from './clock-watch.ts'
import { addBindGate, type Gate, gateCountReset, gateNotice, hasBindGate, removeBindGate } from './gates.ts'
import { createExchange, createFlushedExchange, createQuery, type Exchange, type ServerLink, syncMessage } from './link.ts'
import type { PostgresNode } from './postgres-node.ts'
import { describeNotification, describeReply, type MessageBatch, type PostgresRequest } from './requests.ts'
import type { TimeoutName } from './rewrite.ts'
import type { DatabaseCopy, LoginRole } from './scratch-database.ts'
import { SessionSettings } from './session-settings.ts'
import { SlowCommit } from './slow-commit.ts'
import { StandbyTransaction } from './standby-transaction.ts'
import { parseDuration, type Statement } from './statements.ts'
import { transactionQuery } from './undo-point.ts'
import { caughtNotice, formatClockSetting, formatTime, type StatementError, sleepNotice, statementErrors } from './virtual-catalog.ts'
import { type SessionActivity, signalNotice } from './virtual-sessions.ts'

/** The errors with which the relay ends a session, each with its SQLSTATE and the server's usual message. */
const sessionErrors = {
  terminate: ['57P01', 'terminating connection due to administrator command'],
  transaction_timeout: ['25P04', 'terminating connection due to transaction timeout'],
  idle_in_transaction_session_timeout: ['25P03', 'terminating connection due to idle-in-transaction timeout'],
  idle_session_timeout: ['57P05', 'terminating connection due to idle-session timeout'],
} as const
export type SessionError = keyof typeof sessionErrors

/** A request to cancel the statement of a session, or to end the session. */
export interface Signal {
  readonly action: string
  readonly pid: number
}

/** The parts of the relay that its sessions use. */
export interface SessionHost {
  readonly clockWatch: ClockWatch
  /** Makes the statement of a session fail, and resolves once the server is quiet. */
  interrupt(session: PostgresSession, reason: StatementError): Promise<void>
  /** Resolves once the server is quiet after a session has sent something by itself. */
  settle(): Promise<void>
  /** Ends a session from the server's side. */
  terminate(session: PostgresSession, reason: SessionError): Promise<void>
}

/** The length to which the server cuts a query in `pg_stat_activity`. */
const maxShownQueryBytes = 1023
const undoQuery = 'rollback to counterpoint; release counterpoint'

/** The relay's requirements for the execution of a batch. */
interface AttemptPlan {
  /** Whether it may have to be undone, because another statement is waiting. */
  readonly mayUndo: boolean
  /** The gate at which it stops. */
  readonly gate?: Gate
  /** Whether the relay needs to know if anything has been committed. */
  readonly watchesCommits: boolean
  /** The time that a statement outside a transaction takes to commit, or 0; see slow-commit.ts. */
  readonly commitMs: number
  /** Whether stored code may set a timeout. */
  readonly mayStoreTimeout: boolean
  readonly mayBeUnlogged: boolean
  /** Returns the statement that tells the server of all sessions. It is absent if nothing reads them. */
  readonly listSessions: (() => string) | undefined
}

/** One execution of a batch. */
interface Attempt {
  readonly batch: MessageBatch
  readonly plan: AttemptPlan
  readonly exchange: Exchange
  readonly hasSavepoint: boolean
  readonly isUndoable: boolean
  /** Whether the exchange ends with a Sync of the relay's, whose reply the client must not get. */
  readonly hasOwnSync: boolean
  /** The query of the server's snapshot that follows the batch, if there is one. */
  readonly watch: Exchange | undefined
  /** The `transactionQuery` that precedes it, if it may be undone and could commit. */
  readonly numbering: Exchange | undefined
  readonly commit: SlowCommit | undefined
  /** The error that the batch must report in place of its cancellation. */
  interruption?: StatementError
  /** For each beginning, the number of notices that `takeNotices` has returned. */
  readonly takenNotices: Map<string, number>
  /** Whether `StandbyTransaction.follow` has been called. */
  isNoted?: boolean
  /** Whether the exchanges of `SessionSettings.followBatch` have been sent. */
  isFollowed: boolean
}

/** The latest RowDescription of each statement. A client that has prepared a statement need not ask for it again. */
const columnsOf = new WeakMap<Statement, PostgresMessage>()

export class PostgresSession {
  /** The process ID that the nodes see. */
  readonly pid: number
  readonly node: PostgresNode
  /** The requests that have arrived and not begun. */
  readonly queue: (PostgresRequest | 'close')[] = []
  /** The real connection, from the login until the session is closed. */
  link: ServerLink | undefined
  /** It is set by the login. */
  database!: DatabaseCopy
  /** The batches of the open transaction, or of the latest. */
  transactionBatches: MessageBatch[] = []
  isListening = false
  /** Whether `cleanLink` has been called. */
  hasClosed = false
  /** The number of sleeps of the running statement from which it has been woken. */
  endedSleeps = 0
  readonly #client: RelayClient
  readonly #host: SessionHost
  /** The functions that cancel the running timeouts. */
  readonly #timers: Map<TimeoutName, () => void> = new Map()
  /** The exchanges that precede the next batch. */
  readonly #prelude: Exchange[] = []
  /** The times of the login, the latest transaction and statement, and the latest start or end of one. */
  readonly #timesUs = { login: 0, transaction: 0, statement: 0, change: 0 }
  #settings!: SessionSettings
  #standby: StandbyTransaction | undefined
  #role = ''
  #latestSql = ''
  #attempt: Attempt | undefined
  /** The state between two Syncs: `open` after a Flush, `failed` while the server skips messages, and `copying` while it awaits data. */
  #phase: 'ready' | 'open' | 'failed' | 'copying' = 'ready'
  #usesAdvisoryLocks = false
  #hasEnded = false

  constructor(client: RelayClient, host: SessionHost, node: PostgresNode, pid: number) {
    this.node = node
    this.#client = client
    this.#host = host
    this.pid = pid
  }

  /** Whether a batch has been sent, and not yet been answered or undone. */
  get isRunning(): boolean {
    return this.#attempt !== undefined
  }

  /** Whether the session takes no more requests. */
  get hasEnded(): boolean {
    return this.#hasEnded
  }

  get isUndoable(): boolean {
    return this.#attempt?.isUndoable === true && this.#attempt.commit?.ending === undefined
  }

  /** The number of the transaction in which the running batch has begun, if it may be undone and could commit. */
  get firstTransaction(): number | undefined {
    const { numbering, batch } = this.#attempt as Attempt
    const [row = {}] = decodeResults(numbering?.reply ?? [])[0]?.rows ?? []
    return numbering && Number(Object.values(row)) + (batch.unnamedParse === undefined ? 1 : 2)
  }

  /** Whether the server has no transaction or batch of this session open. Only then does it send notifications. */
  get isIdle(): boolean {
    return this.link?.status === 'I' && this.#phase === 'ready' && !this.isRunning
  }

  get mayHoldLocks(): boolean {
    return this.link !== undefined && (!this.isIdle || this.#usesAdvisoryLocks)
  }

  /** The durations in milliseconds of the sleeps that the running statement has begun. */
  get sleepsMs(): number[] {
    return this.#listNotices(sleepNotice).map((seconds) => 1000 * Number(seconds))
  }

  get hasAnnouncedSleep(): boolean {
    return this.sleepsMs.length > this.endedSleeps
  }

  get isAtGate(): boolean {
    return this.hasAnnouncedSleep && Number.isNaN(this.sleepsMs.at(-1))
  }

  /** Returns the signals that the running statement has sent since the last call. */
  takeSignals(): Signal[] {
    return this.takeNotices(signalNotice).map((text) => ({ action: text.split(' ')[0] as string, pid: Number(text.split(' ')[1]) }))
  }

  /** Returns the rest of each notice that begins with a text, and that the running statement has sent since the last call. */
  takeNotices(start: string): string[] {
    const texts = this.#listNotices(start)
    const taken = this.#attempt?.takenNotices.get(start)
    this.#attempt?.takenNotices.set(start, texts.length)
    return texts.slice(taken)
  }

  /** Prepares for the cancellation of the running statement. Returns a function that tells whether a handler has got the error. */
  expectInterruption(reason: StatementError): () => boolean {
    const earlier = this.#listNotices(caughtNotice).length
    ;(this.#attempt as Attempt).interruption = reason
    this.endedSleeps = this.sleepsMs.length
    return () => this.#listNotices(caughtNotice).length > earlier
  }

  describeActivity(isWaiting: boolean): SessionActivity {
    const { login, transaction, statement, change } = this.#timesUs
    const isActive = isWaiting || this.isRunning
    return {
      pid: this.pid,
      usename: this.#role,
      query: Buffer.from(this.#latestSql).toString('utf8', 0, maxShownQueryBytes),
      backend_start: formatTime(login),
      xact_start: this.isIdle && !isActive ? null : formatTime(transaction),
      query_start: statement === 0 ? null : formatTime(statement),
      state_change: formatTime(change),
      ...(this.#prelude.length > 0 && { state: 'idle', application_name: this.#settings.applicationName }),
      ...(isActive && { state: 'active' }),
      ...(this.hasAnnouncedSleep && { wait_event_type: 'Timeout', wait_event: 'PgSleep' }),
      ...(this.isAtGate && { wait_event_type: 'Lock', wait_event: 'transactionid' }),
    }
  }

  /** Sends bytes that reports do not show. */
  write(bytes: Buffer): void {
    this.#client.write({ bytes, describe: () => undefined })
  }

  refuseLogin({ name }: LoginRole): void {
    this.end(encodeError('FATAL', ['28000', `role "${name}" is not permitted to log in`]))
  }

  /**
   * Applies the settings of a login, and returns the function that answers it once the link is idle.
   * @param isOwner see `SessionSettings`
   * @param seed a number from 0 to 1
   */
  logIn(
    link: ServerLink,
    database: DatabaseCopy,
    role: LoginRole,
    isOwner: boolean,
    seed: number,
  ): (parameters: ReadonlyMap<string, string>) => void {
    Object.assign(this, { link, database })
    link.sessionPid = this.pid
    this.#role = role.name
    this.#standby = this.node.isReplica ? new StandbyTransaction(this.node, link, database) : undefined
    this.#settings = new SessionSettings(role, isOwner)
    this.#timesUs.login = this.#timesUs.change = Math.floor(1000 * this.node.clock.dateMs)
    const query = this.#settings.createLogin(seed)
    // A login that cannot fail saves its round trip.
    if (this.#settings.isPlain) this.#prelude.push(query)
    else link.send([query])
    return (parameters) => {
      const error = query.reply.find(({ type }) => type === 'E')
      if (error !== undefined) return this.end(error)
      const key = Buffer.alloc(8)
      key.writeUInt32BE(this.pid)
      const reported = [...parameters].map(([name, value]) =>
        encodeMessage('S', `${name}\0${name === 'in_hot_standby' && this.node.isReplica ? 'on' : value}\0`),
      )
      const changed = query.reply.filter(({ type }) => type === 'S')
      this.write(
        joinMessages([encodeMessage('R', Buffer.alloc(4)), ...reported, ...changed, encodeMessage('K', key), encodeMessage('Z', 'I')]),
      )
      this.#startTimeout('idle_session_timeout')
    }
  }

  /** Sends a batch, after the statements that set the session's clock. `finish` or `undo` must follow. */
  begin(batch: MessageBatch, plan: AttemptPlan): void {
    const link = this.link as ServerLink
    const { status } = link
    const { executed, unnamedParse } = batch
    const messages = plan.gate === 'bind' ? addBindGate(batch) : batch.messages
    const isReady = this.#phase === 'ready'
    const isFlushed = messages.at(-1)?.type === 'H'
    // A batch that only prepares statements is completed, so that the clock can be set before the one that executes them.
    const hasOwnSync = isFlushed && isReady && messages.every(({ type }) => !'BE'.includes(type))
    const runsStatement = isReady && executed.length > 0 && status !== 'E'
    const isWhole = runsStatement && !isFlushed
    const mentionsAdvisoryLock = batch.mentions((statement) => statement.mentionsAdvisoryLock)
    const isRevertible = plan.mayUndo && isWhole && !mentionsAdvisoryLock
    const hasSavepoint = isRevertible && status === 'T' && !batch.mentions(({ fitsSavepoint }) => !fitsSavepoint)
    const isUndoable = hasSavepoint || (isRevertible && status === 'I')
    const commit = plan.commitMs > 0 && isWhole && status === 'I' ? SlowCommit.plan(batch, messages) : undefined
    const endsIdle = commit !== undefined || !batch.mentions(({ changesState, isEnd }) => (status === 'I' ? changesState : !isEnd))
    const watch = plan.watchesCommits && isWhole && endsIdle ? createQuery('select txid_current_snapshot()') : undefined
    const numbering = isUndoable && !hasSavepoint && !commit?.isImplicit ? createQuery(transactionQuery) : undefined
    const exchange = commit?.exchange ?? (hasOwnSync ? createExchange(...messages, syncMessage) : createClientExchange(messages))
    if (this.isIdle) this.transactionBatches = []
    if (this.transactionBatches.at(-1) !== batch) this.transactionBatches.push(batch)
    this.#attempt = {
      batch,
      plan,
      exchange,
      hasSavepoint,
      isUndoable,
      hasOwnSync,
      watch,
      numbering,
      commit,
      takenNotices: new Map(),
      isFollowed: false,
    }
    this.#latestSql = executed.at(-1)?.statement.sql ?? this.#latestSql
    const exchanges = this.#prelude
    const [before = [], after = []] = this.#standby?.surround(batch, isReady, plan.mayBeUnlogged) ?? []
    exchanges.push(...before)
    if (runsStatement) {
      const times = this.#timesUs
      times.statement = times.change = this.node.readTime()
      if (status === 'I') times.transaction = times.statement
      const opening = hasSavepoint ? 'savepoint counterpoint' : commit?.isImplicit ? 'begin' : undefined
      const gate = typeof plan.gate === 'number' ? plan.gate : isUndoable ? 0 : undefined
      const settings = [
        formatClockSetting(times.transaction, times.statement, this.pid, gate),
        isUndoable && gateCountReset,
        plan.listSessions?.(),
        opening,
      ]
      if (batch.mentions(({ isControl }) => !isControl)) exchanges.push(createQuery(settings.filter(Boolean).join('; ')))
      if (numbering !== undefined) exchanges.push(numbering)
      if (unnamedParse !== undefined) exchanges.push(createExchange(unnamedParse, syncMessage))
    }
    // A Flush gets no reply if it has nothing to flush, and a failed batch skips everything but a Sync.
    const isSilent = isFlushed && !hasOwnSync && (this.#phase === 'failed' || messages.length === 1)
    const last = commit === undefined ? watch : commit.probe
    if (!isSilent) link.send([...exchanges.splice(0), exchange, ...(last ? [last] : []), ...after])
    this.endedSleeps = 0
    this.isListening ||= batch.mentions(({ mentionsListen }) => mentionsListen)
    this.#usesAdvisoryLocks ||= mentionsAdvisoryLock
    this.#stopTimeouts('idle_in_transaction_session_timeout', 'idle_session_timeout')
  }

  /** Goes on with the relay's own exchanges, when the link is idle. Returns false once the batch is ready for `finish`. */
  advance(): boolean {
    const link = this.link as ServerLink
    const attempt = this.#attempt as Attempt
    if (link.isLost || attempt.isFollowed) return false
    if (this.#advanceCommit(link, attempt)) return true
    if (!attempt.isNoted) this.#standby?.follow(attempt.batch, attempt.exchange.reply, this.sleepsMs.length > 0)
    attempt.isNoted = true
    if (link.isBusy) return true
    attempt.isFollowed = true
    const isReady = (attempt.commit?.ending ?? attempt.exchange).reply.at(-1)?.type === 'Z'
    const exchanges = isReady ? this.#settings.followBatch(attempt.batch, link.status, attempt.plan.mayStoreTimeout) : []
    if (exchanges.length > 0) link.send(exchanges)
    return exchanges.length > 0
  }

  /**
   * Starts the timeouts of a statement that has begun to wait. They are not restarted if it is undone and waits again.
   * @param applicationName that of its backend if it waits for a lock; see `Blockage`
   */
  beginWait(applicationName: string | undefined): void {
    this.#startTimeout('statement_timeout')
    this.#startTimeout('transaction_timeout')
    this.#stopTimeouts('lock_timeout')
    if (applicationName === undefined) return
    this.#startTimeout('lock_timeout', applicationName === this.#settings.applicationName ? undefined : parseDuration(applicationName))
  }

  /** Undoes the batch of a replica that has ended, and returns true, if its snapshot has become invalid meanwhile. */
  undoIfOutdated(floor: number): boolean {
    const { batch, isNoted } = this.#attempt as Attempt
    if (isNoted || this.#hasEnded || this.sleepsMs.length > 0 || !this.#standby?.abandonIfOutdated(batch, floor)) return false
    this.undo()
    return true
  }

  /**
   * Returns the function that sends the running batch again after `undo`, up to the last gate that it has passed, if there is one.
   * @param followsSnapshot see `AwaitedLock`
   */
  planReturn(followsSnapshot: boolean): (() => void) | undefined {
    const { batch, plan } = this.#attempt as Attempt
    const gate = Number(this.#listNotices(gateNotice).at(-1)) || (followsSnapshot && hasBindGate(batch) ? 'bind' : undefined)
    return gate === undefined ? undefined : () => this.begin(this.queue.shift() as MessageBatch, { ...plan, gate })
  }

  /** Reverts the running batch, which has been cancelled, and puts it back at the head of the queue. */
  undo(): void {
    const { batch, hasSavepoint } = this.#attempt as Attempt
    const closes = batch.prepared.map((name) => encodeMessage('C', `S${name}\0`))
    const rollback = hasSavepoint ? undoQuery : 'rollback'
    this.link?.send([createExchange(syncMessage), createQuery(rollback), createExchange(...closes, syncMessage)])
    this.#attempt = undefined
    this.queue.unshift(batch)
  }

  /**
   * Gives the client the reply of the running batch, which has ended.
   * @returns the server's snapshot, which every commit changes; or `unknown` if it may have changed, or `same` if it cannot have
   */
  finish(): string {
    const link = this.link as ServerLink
    const { batch, plan, exchange, hasSavepoint, hasOwnSync, watch, commit, interruption } = this.#attempt as Attempt
    this.#attempt = undefined
    this.#settings.update()
    this.#timesUs.change = Math.max(this.#timesUs.change, Math.floor(1000 * this.node.clock.dateMs))
    const reply = commit?.completeReply() ?? this.#standby?.completeReply(exchange.reply) ?? exchange.reply
    const shown = reply
      .filter((message) => !isOwnNotice(message) && !(hasOwnSync && message.type === 'Z'))
      .map((message) => (interruption === undefined ? message : replaceCancellation(message, interruption)))
    const messages = plan.gate === 'bind' ? removeBindGate(batch, shown) : shown
    const last = reply.at(-1)?.type
    if (last !== undefined) this.#phase = ({ Z: 'ready', E: 'failed', G: 'copying' } as const)[last] ?? 'open'
    if (hasSavepoint && link.status === 'T') link.send([createQuery('release counterpoint')])
    // An error must also release the locks that were taken before the relay's savepoint.
    if (hasSavepoint && link.status === 'E') link.send([createQuery(`${undoQuery}; select 1 / 0`)])
    if (!this.#hasEnded) this.#reply(batch, messages)
    this.#stopTimeouts('statement_timeout', 'lock_timeout')
    if (this.isIdle) this.#stopTimeouts('transaction_timeout')
    else this.#startTimeout('transaction_timeout')
    if (this.#phase === 'ready') this.#startTimeout(this.isIdle ? 'idle_session_timeout' : 'idle_in_transaction_session_timeout')
    if (this.node.isReplica) return 'same'
    if (watch !== undefined) return watch.reply.find(({ type }) => type === 'D')?.bytes.toString('latin1') ?? 'unknown'
    const hasCommitTag = messages.some(({ type, bytes }) => type === 'C' && bytes.includes('COMMIT'))
    return last === 'Z' && !hasOwnSync && (link.status === 'I' || hasCommitTag) ? 'unknown' : 'same'
  }

  /**
   * Passes on the notifications that the link has received, and the end of the link if the server has closed it.
   * @param findSessionPid returns the process ID of a backend's latest session
   */
  forwardUnsolicited(findSessionPid: (pid: number) => number): void {
    for (const message of this.link?.unsolicited.splice(0) ?? []) {
      const { type, bytes } = message
      if (type === 'A') bytes.writeUInt32BE(findSessionPid(bytes.readUInt32BE(5)), 5)
      this.#client.write({ bytes, describe: () => (type === 'A' ? describeNotification(message) : undefined) })
    }
    if (this.link?.isLost && !this.#hasEnded) this.end()
  }

  /** Closes the connection from the server's side. The session is closed once its statement has ended. */
  end(reason?: SessionError | PostgresMessage): void {
    const error = typeof reason === 'string' ? encodeError('FATAL', sessionErrors[reason]) : reason
    if (error !== undefined) this.#client.write({ bytes: error.bytes, describe: () => describeReply([error], undefined) })
    this.#client.end()
    this.abandon()
  }

  /** Discards the requests that have not begun, and queues the end of the session. */
  abandon(): void {
    this.#hasEnded = true
    this.queue.splice(0, this.queue.length, 'close')
    this.#stopTimeouts(...this.#timers.keys())
  }

  /** Rolls back what is open and releases all locks, as a disconnection does. The link can then serve another session. */
  cleanLink(): void {
    this.hasClosed = true
    if (this.#prelude.length > 0) return
    const endings = { ready: [], open: [], failed: [createExchange(syncMessage)], copying: [createExchange(encodeMessage('f', '\0'))] }
    this.link?.send([...endings[this.#phase], ...(this.isIdle ? [] : [createQuery('rollback')]), createQuery('discard all')])
  }

  /** Returns whether a slow commit is under way. */
  #advanceCommit(link: ServerLink, { commit, watch, plan }: Attempt): boolean {
    if (commit === undefined || commit.ending !== undefined || (link.status === 'E' && !commit.isImplicit)) return false
    const end = (): void => {
      commit.ending = commit.createEnding()
      link.send([commit.ending, ...(watch ? [watch] : [])])
    }
    if (!commit.hasWritten) end()
    else if (!commit.isHeld)
      this.node.clock.startTimer(plan.commitMs, 'of a commit', () => {
        end()
        return this.#host.settle()
      })
    commit.isHeld = true
    return true
  }

  /** Returns the rest of each notice of the running batch that begins with a text. */
  #listNotices(start: string): string[] {
    const { exchange, commit } = this.#attempt ?? {}
    const notices = [exchange, commit?.ending].flatMap((one) => one?.reply.filter(isOwnNotice) ?? [])
    return notices.flatMap(({ bytes }) => bytes.toString('latin1').split(`\0M${start}`)[1]?.split('\0')[0] ?? [])
  }

  #reply(batch: MessageBatch, messages: readonly PostgresMessage[]): void {
    const describe = (): ReturnType<typeof describeReply> => {
      const [only] = batch.executed
      return describeReply(messages, only && columnsOf.get(only.statement))
    }
    const columns = messages.find(({ type }) => type === 'T')
    const statement = batch.executed[0]?.statement ?? batch.described
    if (columns !== undefined && statement !== undefined) columnsOf.set(statement, encodeMessage('T', columns.bytes.subarray(5)))
    this.#host.clockWatch.checkReply(batch, messages)
    if (messages.length > 0) this.#client.write({ bytes: joinMessages(messages), request: batch, describe })
  }

  #startTimeout(name: TimeoutName, ms: number = this.#settings.readTimeout(name, this.#attempt?.batch)): void {
    if (ms === 0 || this.#hasEnded || this.#timers.has(name)) return
    const fire = (): Promise<void> =>
      name === 'statement_timeout' || name === 'lock_timeout' ? this.#host.interrupt(this, name) : this.#host.terminate(this, name)
    this.#timers.set(name, this.node.clock.startTimer(ms, `of ${name}`, fire))
  }

  #stopTimeouts(...names: TimeoutName[]): void {
    for (const name of names) {
      this.#timers.get(name)?.()
      this.#timers.delete(name)
    }
  }
}

/** The reply to a client's messages also ends when the server asks for the data of a copy. */
function createClientExchange(sent: readonly PostgresMessage[]): Exchange {
  return sent.at(-1)?.type === 'H' ? createFlushedExchange(sent) : { sent, reply: [], isLast: (type) => type === 'Z' || type === 'G' }
}

function isOwnNotice({ type, bytes }: PostgresMessage): boolean {
  return type === 'N' && bytes.includes('\0Mcounterpoint ')
}

/** Gives the error of a cancellation another code and message, and keeps its context. */
function replaceCancellation(original: PostgresMessage, reason: StatementError): PostgresMessage {
  const [code, message] = statementErrors[reason]
  const fields = original.type === 'E' ? original.bytes.toString('utf8', 5) : ''
  const cancellation = new RegExp(`\0C${statementErrors.cancel[0]}\0M[^\0]*`)
  return cancellation.test(fields) ? encodeMessage('E', fields.replace(cancellation, `\0C${code}\0M${message}`)) : original
}

function encodeError(severity: string, [code, message]: readonly [code: string, message: string]): PostgresMessage {
  return encodeMessage('E', `S${severity}\0V${severity}\0C${code}\0M${message}\0\0`)
}
