/** What the connections of the SQL protocols have in common. They send one request at a time, so that the adapter's own fit in between. */

import { basename } from 'node:path'
import { badOption } from '../../../core/errors.ts'
import { settlesWithin } from '../../../core/timers.ts'
import type { SearchCancellation } from '../../scheduler/cancellation.ts'
import type { Run, RunCall } from '../../scheduler/run.ts'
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
  /** Whether this run has had a statement that could belong to either of two calls. */
  hasAmbiguousStatement = false

  constructor(dialect: SqlDialectName, cancellation: SearchCancellation) {
    this.scheduler = findSqlScheduler(dialect, cancellation)
    this.sides = new SideConnections(dialect, this.scheduler)
  }

  async beginRun(run: Run): Promise<void> {
    this.sides.beginRun(run)
    this.waiting.beginRun(run)
    this.hasAmbiguousStatement = false
  }

  /**
   * Checks at the end of a run that any injected crash hit the intended call.
   * @throws Error if a crash may have struck the statement of another call
   */
  async endRun(run: Run): Promise<void> {
    if (this.hasAmbiguousStatement && run.fault?.kind === 'crash')
      throw badOption(
        'checkRaces: faults.crash cannot tell which call a statement belongs to, because the calls wait for one SQL connection; give the pool at least one connection per call',
      )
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
  hasSnapshot = false
  nextTakesSnapshot = false
  readonly #shared: SqlProtocolState
  #tail: Promise<unknown> = Promise.resolve()
  #waitingCount = 0
  /** The owner of the latest statement. */
  #owner: RunCall | undefined
  /** The number of the statements of calls that have ended. */
  #endedCount = 0
  /** Maps each request that was written outside a transaction, while another call waited, to `#endedCount` at that time. */
  readonly #contested: WeakMap<WireRequest, number> = new WeakMap()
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
  /** Whether a statement certainly fixes the snapshot of its transaction at REPEATABLE READ. */
  protected abstract takesSnapshot(sql: string): boolean

  get databaseKey(): string {
    const { address = { path: 'a Unix socket' } } = this.wire
    const server =
      'path' in address
        ? (this.identity?.socketName ?? basename(address.path))
        : `${address.host.replace(/^(localhost|::1)$/, '127.0.0.1')}:${address.port}`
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
    if (request.call !== undefined && !this.isInTransaction() && this.#shared.waiting.findLongest(request.call) !== undefined)
      this.#contested.set(request, this.#endedCount)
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
  protected perform<T>(request: WireRequest, statement: ScheduledSql<T>): Promise<T> {
    const { call, followsReply, claim } = request
    const { sql } = statement
    if (sql !== null && lookupPattern.test(sql)) return this.hold(statement.send())
    if (!this.isInTransaction()) this.hasSnapshot = false
    // Avoid tokenizing large fixtures.
    this.nextTakesSnapshot = call !== undefined && this.takesSnapshot(sql ?? '')
    const send: ScheduledSql<T>['send'] = (shift, unwrap) => {
      this.hasSnapshot ||= this.nextTakesSnapshot
      return statement.send(shift, unwrap)
    }
    const { scheduler, waiting } = this.#shared
    if (call !== undefined) {
      // A connection stays with one call throughout a transaction, and a pool cleans it up for the call that has used it.
      const mayBeHandedOver = call.run.phase === 'running' && !/^rollback\b/i.test(sql ?? 'rollback')
      const owner = (mayBeHandedOver && followsReply && !this.isInTransaction() && waiting.findLongest(call)) || call
      // A pool that pipelines sends the statements of waiting calls in the context of the first, which may also have sent them itself.
      const isPipelined = (this.#contested.get(request) ?? this.#endedCount) < this.#endedCount
      this.#shared.hasAmbiguousStatement ||= mayBeHandedOver && isPipelined && this.#owner === call
      this.#owner = owner
      claim(owner)
      return scheduler.submit(owner, this, { ...statement, send }).finally(() => {
        this.#endedCount++
        // A late reply matters only to calls that share memory.
        if (this.#waitingCount > 0 && !call.run.settings.areCallsSeparate)
          call.run.addNote('Pipelined SQL statements ran only after the replies to those before them had arrived.')
      })
    }
    scheduler.observe(this, sql)
    return send(scheduler.shiftDirect(this, sql)).finally(scheduler.trackDirect(sql ?? statement.text()))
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
      this.perform(request, { sql: null, text: () => 'disconnects', send, describe: () => ({}) }).catch(send),
    )
  }
}
