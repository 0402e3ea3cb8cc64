/** What the connections of the SQL protocols have in common. They send one request at a time, so that the adapter's own fit in between. */
import { type SearchCancellation, settlesWithin } from '../../scheduler/cancellation.ts'
import type { Run } from '../../scheduler/run.ts'
import type { SideConnection, SqlClient } from '../sql/database.ts'
import { findSqlScheduler, type ScheduledSql, type SqlScheduler } from '../sql/sql-scheduler.ts'
import type { SqlDialectName } from '../sql/statement.ts'
import type { Wire, WireHandler, WireRequest } from './protocol.ts'
import { SideConnections } from './side-connections.ts'
import type { SqlChannel, SqlIdentity } from './sql-channel.ts'
import { WaitingCalls } from './waiting-calls.ts'

/** What the connections of one protocol share during a search. */
export class SqlProtocolState {
  readonly scheduler: SqlScheduler
  readonly sides: SideConnections
  readonly waiting: WaitingCalls = new WaitingCalls()

  constructor(dialect: SqlDialectName, cancellation: SearchCancellation) {
    this.scheduler = findSqlScheduler(dialect, cancellation)
    this.sides = new SideConnections(dialect === 'postgres' ? 'PGPASSWORD' : 'MYSQL_PWD')
  }

  async beginRun(run: Run): Promise<void> {
    this.sides.beginRun(run)
    this.waiting.beginRun(run)
  }
}

/** The real time for which a request waits for the one that completes it. */
const sequelTimeoutMs = 5000

/** The lookups of types and settings that clients make on some connections, depending on what they have cached. */
const lookupPattern =
  /^\s*(?:select\s[^;]*\bfrom\s+(?:pg_catalog\.)?pg_type\b[^;]*|show transaction_read_only;\s*select pg_catalog\.pg_is_in_recovery\(\)|select(?:\s+@@[\w.]+(?:\s+\w+){0,2},?)+);?\s*$/i

export abstract class WireSqlConnection<Channel extends SqlChannel = SqlChannel> implements SqlClient, WireHandler {
  readonly answersAfterRun = true
  readonly wire: Wire
  readonly channel: Channel
  identity: SqlIdentity | undefined
  hasAccessedData = false
  readonly #shared: SqlProtocolState
  #tail: Promise<unknown> = Promise.resolve()
  #waitingCount = 0
  #takeSequel: ((request: WireRequest) => Promise<Buffer>) | undefined
  #isClosed = false

  constructor(channel: Channel, shared: SqlProtocolState) {
    this.wire = channel.wire
    this.channel = channel
    this.#shared = shared
    shared.sides.add(this)
  }

  abstract measureRequest(bytes: Buffer): number
  abstract encodeError(error: unknown, request: WireRequest): Buffer
  abstract answer(request: WireRequest): Promise<Buffer>

  get databaseKey(): string {
    const { address = { path: 'a Unix socket' } } = this.wire
    const server = 'path' in address ? address.path : `${address.host.replace(/^(localhost|::1)$/, '127.0.0.1')}:${address.port}`
    return this.identity?.database === undefined ? server : `${server}/${this.identity.database}`
  }

  get announcedId(): number {
    return this.identity?.id ?? 0
  }

  query(text: string): Promise<object[][]> {
    return this.channel.query(text)
  }

  isInTransaction(): boolean {
    return this.channel.isInTransaction
  }

  isAutocommit(): boolean {
    return this.channel.isAutocommit
  }

  isClosed(): boolean {
    return this.#isClosed || this.wire.isClosed
  }

  openSideConnection(): Promise<SideConnection> {
    return this.#shared.sides.open(this)
  }

  /** Calls `handle` when the earlier requests have been answered. */
  protected enqueue(request: WireRequest, handle: () => Promise<Buffer>): Promise<Buffer> {
    if (this.#takeSequel !== undefined) return this.#takeSequel(request)
    this.#waitingCount++
    const dequeue = this.#shared.waiting.noteQueued(request)
    const reply = this.#tail.then(() => {
      this.#waitingCount--
      dequeue()
      return handle()
    })
    this.#tail = reply.catch(() => {})
    return reply
  }

  /**
   * Takes the client's next request out of the queue, so that it can be part of the current step.
   * @param reply what that request will be answered with
   */
  protected async awaitSequel(reply: () => Promise<Buffer>): Promise<WireRequest | undefined> {
    if (this.#waitingCount > 0) return undefined
    let sequel: WireRequest | undefined
    const arrival = new Promise<void>((resolve) => {
      this.#takeSequel = (request) => {
        this.#takeSequel = undefined
        sequel = request
        resolve()
        return reply()
      }
    })
    await settlesWithin(arrival, sequelTimeoutMs)
    this.#takeSequel = undefined
    return sequel
  }

  /** Makes runs wait for work that is not a step. */
  protected hold<T>(work: Promise<T>): Promise<T> {
    return work.finally(this.wire.hold())
  }

  /** Sends a statement as an operation of its call, or at once if it has none. */
  protected perform<T>({ call, followsReply, claim }: WireRequest, statement: ScheduledSql<T>): Promise<T> {
    const { sql } = statement
    if (sql !== null && lookupPattern.test(sql)) return this.hold(statement.send())
    if (!this.isInTransaction()) this.hasAccessedData = false
    const send = (): Promise<T> => {
      this.hasAccessedData ||= !/^\s*(begin|start|set|savepoint|lock)\b/i.test(sql ?? 'set')
      return statement.send()
    }
    const { scheduler, waiting } = this.#shared
    if (call !== undefined) {
      // A connection stays with one call throughout a transaction, and a pool cleans it up for the call that has used it.
      const mayBeHandedOver =
        followsReply && call.run.phase === 'running' && !this.isInTransaction() && !/^rollback\b/i.test(sql ?? 'rollback')
      const owner = (mayBeHandedOver && waiting.findLongest(call.run)) || call
      claim(owner)
      return scheduler.submit(owner, this, { ...statement, send })
    }
    scheduler.observe(this, sql)
    return send().finally(scheduler.trackDirect(sql ?? statement.text()))
  }

  /** Handles the request that ends the session. */
  protected disconnect(request: WireRequest): Promise<Buffer> {
    const none = Buffer.alloc(0)
    if (this.#waitingCount === 0 && this.channel.isIdle && !this.isInTransaction() && this.#shared.sides.keep(this)) {
      this.#isClosed = true
      return Promise.resolve(none)
    }
    const send = async (): Promise<Buffer> => {
      this.#isClosed = true
      // The server has released the session's locks when it closes the connection.
      return request.forward(() => 0).catch(() => none)
    }
    return this.enqueue(request, () =>
      this.perform(request, { sql: null, text: () => 'disconnects', send, describe: () => '' }).catch(send),
    )
  }
}
