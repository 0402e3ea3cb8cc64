/** One connection of a node to PostgreSQL: its queue of requests, the state of its protocol, and its timeouts. */

import { encodeMessage, joinMessages, type PostgresMessage } from '../../wire/postgres-messages.ts'
import type { RelayClient, RelayClock } from '../relay.ts'
import { createExchange, createQuery, type Exchange, type ServerLink, syncMessage } from './link.ts'
import { describeNotification, describeReply, type MessageBatch, type PostgresRequest } from './requests.ts'
import { SlowCommit } from './slow-commit.ts'
import { quoteLiteral, SessionTimeouts, type Statement, type TimeoutName } from './statements.ts'
import { formatClockSetting, sleepNotice } from './virtual-catalog.ts'

/** The errors that the relay causes itself, each with its SQLSTATE and the server's usual message. */
const interruptions = {
  cancel: ['57014', 'canceling statement due to user request'],
  deadlock: ['40P01', 'deadlock detected'],
  lock_timeout: ['55P03', 'canceling statement due to lock timeout'],
  statement_timeout: ['57014', 'canceling statement due to statement timeout'],
  transaction_timeout: ['25P04', 'terminating connection due to transaction timeout'],
  idle_in_transaction_session_timeout: ['25P03', 'terminating connection due to idle-in-transaction timeout'],
  idle_session_timeout: ['57P05', 'terminating connection due to idle-session timeout'],
} as const
export type Interruption = keyof typeof interruptions

/** The parts of the relay that its sessions use. */
export interface SessionHost {
  readonly clock: RelayClock
  /** Returns the date in microseconds. It differs in each call, as it does for the statements of a real server. */
  readTime(): number
  /** Makes the statement of a session fail, and resolves once the server is quiet. */
  interrupt(session: PostgresSession, reason: Interruption): Promise<void>
  /** Resolves once the server is quiet after a session has sent something by itself. */
  settle(): Promise<void>
  /** Ends a session from the server's side. */
  terminate(session: PostgresSession, reason: Interruption): Promise<void>
}

type Setting = readonly [name: string, value: string]

const undoQuery = 'rollback to counterpoint; release counterpoint'
const failingQuery = 'select 1 / 0'

const formatSetting = ([name, value]: Setting): string => `set_config(${quoteLiteral(name)}, ${quoteLiteral(value)}, false)`

/** The relay's requirements for the execution of a batch. */
export interface AttemptPlan {
  /** Whether it may have to be undone, because another statement is waiting. */
  readonly mayUndo: boolean
  /** Whether the relay needs to know if anything has been committed. */
  readonly watchesCommits: boolean
  /** The time that a statement outside a transaction takes to commit, or 0; see slow-commit.ts. */
  readonly commitMs: number
}

/** One execution of a batch. */
interface Attempt {
  readonly batch: MessageBatch
  readonly exchange: Exchange
  readonly hasSavepoint: boolean
  readonly isUndoable: boolean
  /** Whether the exchange ends with a Sync of the relay's, whose reply the client must not get. */
  readonly hasOwnSync: boolean
  /** The query of the server's snapshot that follows the batch, if there is one. */
  readonly watch: Exchange | undefined
  readonly slow?: { readonly commit: SlowCommit; readonly delayMs: number } | undefined
}

/** The types of the messages that end the reply to a Parse, a Bind, a Describe, an Execute or a Close. */
const answerTypes = '12TnCsI3'
/** The latest RowDescription of each statement. A client that has prepared a statement need not ask for it again. */
const columnsOf = new WeakMap<Statement, PostgresMessage>()

export class PostgresSession {
  /** The requests that have arrived and not begun. */
  readonly queue: (PostgresRequest | 'close')[] = []
  /** The real connection, from the login until the session is closed. */
  link: ServerLink | undefined
  /** The error that the running statement must report in place of its cancellation. */
  interruption: Interruption | undefined
  isListening = false
  /** The number of sleeps of the running statement from which it has been woken. */
  endedSleeps = 0
  readonly #client: RelayClient
  readonly #host: SessionHost
  readonly #timeouts: SessionTimeouts = new SessionTimeouts()
  /** The functions that cancel the running timeouts. */
  readonly #timers: Map<TimeoutName, () => void> = new Map()
  /** The exchanges that precede the next batch. */
  readonly #prelude: Exchange[] = []
  #attempt: Attempt | undefined
  /** The state between two Syncs: `open` after a Flush, `failed` while the server skips messages, and `copying` while it awaits data. */
  #phase: 'ready' | 'open' | 'failed' | 'copying' = 'ready'
  /** The settings of the login. The server does not know them as defaults. */
  #loginSettings: readonly Setting[] = []
  #transactionUs = 0
  #usesAdvisoryLocks = false
  #hasEnded = false

  constructor(client: RelayClient, host: SessionHost) {
    this.#client = client
    this.#host = host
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
    return this.#attempt?.isUndoable === true && this.#attempt.slow?.commit.ending === undefined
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
    const { exchange, slow } = this.#attempt ?? {}
    const notices = [exchange, slow?.commit.ending].flatMap((one) => one?.reply.filter(isSleepNotice) ?? [])
    return notices.map(({ bytes }) => 1000 * Number.parseFloat(bytes.toString('latin1', bytes.indexOf(sleepNotice) + sleepNotice.length)))
  }

  /** Sends bytes that reports do not show. */
  write(bytes: Buffer): void {
    this.#client.write({ bytes, describe: () => undefined })
  }

  /**
   * Applies the settings of a login, and returns the function that answers it once the link is idle.
   * @param seed a number from 0 to 1
   */
  logIn(link: ServerLink, settings: ReadonlyMap<string, string>, seed: number): (parameters: ReadonlyMap<string, string>) => void {
    this.link = link
    this.#loginSettings = [...settings].filter(([name, value]) => !this.#timeouts.setInitial(name, value))
    const query = createQuery(`select ${[`setseed(${seed})`, ...this.#loginSettings.map(formatSetting)]}`)
    // A login that cannot fail saves its round trip.
    const isPlain = [...settings].every(
      ([name, value]) => name === 'application_name' || (name === 'client_encoding' && /utf-?8/i.test(value)),
    )
    if (isPlain) this.#prelude.push(query)
    else link.send([query])
    return (parameters) => {
      const error = query.reply.find(({ type }) => type === 'E')
      if (error !== undefined) return this.end(error)
      const key = Buffer.alloc(8)
      key.writeUInt32BE(link.pid)
      const reported = [...parameters].map(([name, value]) => encodeMessage('S', `${name}\0${value}\0`))
      const changed = query.reply.filter(({ type }) => type === 'S')
      this.write(
        joinMessages([encodeMessage('R', Buffer.alloc(4)), ...reported, ...changed, encodeMessage('K', key), encodeMessage('Z', 'I')]),
      )
      this.#startTimeout('idle_session_timeout')
    }
  }

  /** Sends a batch, after the statements that set the session's clock. `finish` or `undo` must follow. */
  begin(batch: MessageBatch, { mayUndo, watchesCommits, commitMs }: AttemptPlan): void {
    const link = this.link as ServerLink
    const { status } = link
    const { messages, executed, unnamedParse } = batch
    const isReady = this.#phase === 'ready'
    const isFlushed = messages.at(-1)?.type === 'H'
    // A batch that only prepares statements is completed, so that the clock can be set before the one that executes them.
    const hasOwnSync = isFlushed && isReady && messages.every(({ type }) => !'BE'.includes(type))
    const runsStatement = isReady && executed.length > 0 && status !== 'E'
    const isWhole = runsStatement && !isFlushed
    const mentionsAdvisoryLock = batch.mentions((statement) => statement.mentionsAdvisoryLock)
    const isRevertible = isWhole && !mentionsAdvisoryLock
    const hasSavepoint = mayUndo && isRevertible && status === 'T' && !batch.mentions(({ fitsSavepoint }) => !fitsSavepoint)
    const isUndoable = hasSavepoint || (isRevertible && status === 'I' && !batch.mentions(({ commitsEarly }) => commitsEarly))
    const commit = commitMs > 0 && isWhole && status === 'I' ? SlowCommit.plan(batch) : undefined
    const isWatched = watchesCommits && isWhole && !batch.mentions(({ mayOpen, isEnd }) => (status === 'I' ? mayOpen : !isEnd))
    const watch = isWatched ? createQuery('select txid_current_snapshot()') : undefined
    const exchanges = this.#prelude
    if (runsStatement) {
      const nowUs = this.#host.readTime()
      if (status === 'I') this.#transactionUs = nowUs
      const opening = hasSavepoint ? '; savepoint counterpoint' : commit?.isImplicit ? '; begin' : ''
      if (batch.mentions(({ isControl }) => !isControl))
        exchanges.push(createQuery(formatClockSetting(this.#transactionUs, nowUs) + opening))
      if (unnamedParse !== undefined) exchanges.push(createExchange(unnamedParse, syncMessage))
    }
    const exchange = hasOwnSync ? createExchange(...messages, syncMessage) : this.#createExchange(commit?.messages ?? messages)
    // A Flush gets no reply if it has nothing to flush, and a failed batch skips everything but a Sync.
    const isSilent = isFlushed && !hasOwnSync && (this.#phase === 'failed' || messages.length === 1)
    const last = commit?.probe ?? watch
    if (!isSilent) link.send([...exchanges.splice(0), exchange, ...(last ? [last] : [])])
    this.#attempt = { batch, exchange, hasSavepoint, isUndoable, hasOwnSync, watch, slow: commit && { commit, delayMs: commitMs } }
    this.endedSleeps = 0
    this.isListening ||= batch.mentions(({ mentionsListen }) => mentionsListen)
    this.#usesAdvisoryLocks ||= mentionsAdvisoryLock
    if (batch.mentions(({ mentionsTimeout }) => mentionsTimeout)) this.#timeouts.apply(batch.describe()?.shown ?? '')
    this.#stopTimeouts('idle_in_transaction_session_timeout', 'idle_session_timeout')
  }

  /** Goes on with a slow commit, when the link is idle. Returns false once the batch is ready for `finish`. */
  advanceCommit(): boolean {
    const link = this.link as ServerLink
    const { slow, watch } = this.#attempt as Attempt
    if (slow === undefined || slow.commit.ending !== undefined || link.isLost) return false
    const { commit, delayMs } = slow
    if (link.status === 'E' && !commit.isImplicit) return false
    const end = (): void => {
      // The server rolls a failed transaction back instead.
      commit.ending = createQuery('commit')
      link.send([commit.ending, ...(watch ? [watch] : [])])
    }
    if (!commit.hasWritten) end()
    else if (!commit.isHeld)
      this.#host.clock.startTimer(delayMs, 'of a commit', () => {
        end()
        return this.#host.settle()
      })
    commit.isHeld = true
    return true
  }

  /** Starts the timeouts of a statement that has begun to wait. They are not restarted if it is undone and waits again. */
  beginWait(isForLock: boolean): void {
    this.#startTimeout('statement_timeout')
    this.#startTimeout('transaction_timeout')
    if (isForLock) this.#startTimeout('lock_timeout')
  }

  /** Reverts the running batch, which has been cancelled, and puts it back at the head of the queue. */
  undo(): void {
    const { batch, hasSavepoint } = this.#attempt as Attempt
    const closes = batch.prepared.map((name) => encodeMessage('C', `S${name}\0`))
    const rollback = hasSavepoint ? undoQuery : 'rollback'
    this.link?.send([createQuery(rollback), createExchange(...closes, syncMessage)])
    this.#attempt = undefined
    this.queue.unshift(batch)
  }

  /** Executes the batch at the head of the queue as a statement that fails. */
  failNext(): void {
    const exchange = createQuery(failingQuery)
    const plain = { hasSavepoint: false, isUndoable: false, hasOwnSync: false, watch: undefined }
    this.#attempt = { ...plain, batch: this.queue.shift() as MessageBatch, exchange }
    this.link?.send([exchange])
  }

  /**
   * Gives the client the reply of the running batch, which has ended.
   * @returns the server's snapshot, which every commit changes; or `unknown` if it may have changed, or `same` if it cannot have
   */
  finish(): string {
    const link = this.link as ServerLink
    const { batch, exchange, hasSavepoint, hasOwnSync, watch, slow } = this.#attempt as Attempt
    const { interruption } = this
    this.#attempt = this.interruption = undefined
    const messages = (slow?.commit.completeReply(exchange.reply) ?? exchange.reply)
      .filter((message) => !isSleepNotice(message) && !(hasOwnSync && message.type === 'Z'))
      .map((message) => (message.type === 'E' && interruption !== undefined ? encodeError('ERROR', interruption) : message))
    const last = exchange.reply.at(-1)?.type
    if (last !== undefined) this.#phase = ({ Z: 'ready', E: 'failed', G: 'copying' } as const)[last] ?? 'open'
    if (hasSavepoint && link.status === 'T') link.send([createQuery('release counterpoint')])
    // An error must also release the locks that were taken before the relay's savepoint.
    if (hasSavepoint && link.status === 'E') link.send([createQuery(`${undoQuery}; ${failingQuery}`)])
    if (last === 'Z' && !messages.some(({ type }) => type === 'E')) this.#restoreLogin(batch)
    if (!this.#hasEnded) this.#reply(batch, messages)
    this.#stopTimeouts('statement_timeout', 'lock_timeout')
    if (this.isIdle) {
      this.#timeouts.endTransaction()
      this.#stopTimeouts('transaction_timeout')
    } else this.#startTimeout('transaction_timeout')
    if (this.#phase === 'ready') this.#startTimeout(this.isIdle ? 'idle_session_timeout' : 'idle_in_transaction_session_timeout')
    if (watch !== undefined) return watch.reply.find(({ type }) => type === 'D')?.bytes.toString('latin1') ?? 'unknown'
    const mayHaveCommitted = last === 'Z' && !hasOwnSync && (link.status === 'I' || batch.mentions(({ commitsEarly }) => commitsEarly))
    return mayHaveCommitted ? 'unknown' : 'same'
  }

  /** Applies the settings of the login that a batch has reset. */
  #restoreLogin(batch: MessageBatch): void {
    const isReset = (name: string): boolean => batch.mentions(({ resets }) => resets === 'all' || resets === name.toLowerCase())
    const reset = this.#loginSettings.filter(([name]) => isReset(name))
    if (reset.length > 0) this.link?.send([createQuery(`select ${reset.map(formatSetting)}`)])
  }

  /** Passes on the notifications that the link has received, and the end of the link if the server has closed it. */
  forwardUnsolicited(): void {
    for (const message of this.link?.unsolicited.splice(0) ?? [])
      this.#client.write({ bytes: message.bytes, describe: () => (message.type === 'A' ? describeNotification(message) : undefined) })
    if (this.link?.isLost && !this.#hasEnded) this.end()
  }

  /** Closes the connection from the server's side. The session is closed once its statement has ended. */
  end(reason?: Interruption | PostgresMessage): void {
    const error = typeof reason === 'string' ? encodeError('FATAL', reason) : reason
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
    if (this.#prelude.length > 0) return
    const endings = { ready: [], open: [], failed: [createExchange(syncMessage)], copying: [createExchange(encodeMessage('f', '\0'))] }
    this.link?.send([...endings[this.#phase], ...(this.isIdle ? [] : [createQuery('rollback')]), createQuery('discard all')])
  }

  #reply(batch: MessageBatch, messages: readonly PostgresMessage[]): void {
    const describe = (): ReturnType<typeof describeReply> => {
      const [only] = batch.executed
      return describeReply(messages, only && columnsOf.get(only.statement))
    }
    const columns = messages.find(({ type }) => type === 'T')
    const statement = batch.executed[0]?.statement ?? batch.described
    if (columns !== undefined && statement !== undefined) columnsOf.set(statement, encodeMessage('T', columns.bytes.subarray(5)))
    if (messages.length > 0) this.#client.write({ bytes: joinMessages(messages), request: batch, describe })
  }

  /** After a Flush, the reply ends with the answer to the last message, or with an error. */
  #createExchange(sent: readonly PostgresMessage[]): Exchange {
    if (sent.at(-1)?.type !== 'H') return { sent, reply: [], isLast: (type) => type === 'Z' || type === 'G' }
    let left = sent.filter(({ type }) => 'PBDEC'.includes(type)).length
    return { sent, reply: [], isLast: (type) => type === 'E' || (answerTypes.includes(type) && --left === 0) }
  }

  #startTimeout(name: TimeoutName): void {
    const ms = this.#timeouts.get(name)
    if (ms === 0 || this.#hasEnded || this.#timers.has(name)) return
    const fire = (): Promise<void> =>
      name === 'statement_timeout' || name === 'lock_timeout' ? this.#host.interrupt(this, name) : this.#host.terminate(this, name)
    this.#timers.set(name, this.#host.clock.startTimer(ms, `of ${name}`, fire))
  }

  #stopTimeouts(...names: TimeoutName[]): void {
    for (const name of names) {
      this.#timers.get(name)?.()
      this.#timers.delete(name)
    }
  }
}

function isSleepNotice({ type, bytes }: PostgresMessage): boolean {
  return type === 'N' && bytes.includes(sleepNotice)
}

function encodeError(severity: string, reason: Interruption): PostgresMessage {
  const [code, message] = interruptions[reason]
  return encodeMessage('E', `S${severity}\0V${severity}\0C${code}\0M${message}\0\0`)
}
