/**
 * Provides the connections for the adapter's own queries. A protocol does not reveal the application's password, so if the server wants
 * one, the queries run on whichever of the application's connections is idle.
 */

import { sortBy } from '../../../core/collections.ts'
import { thrownText } from '../../../core/errors.ts'
import { startRealTimer } from '../../../core/timers.ts'
import { elapsedMs } from '../../../runtime/real-time.ts'
import { cleanupTimeoutMs } from '../../scheduler/cancellation.ts'
import { runOutside } from '../../scheduler/context.ts'
import type { Run } from '../../scheduler/run.ts'
import type { SideConnection, SqlClient } from '../sql/database.ts'
import type { SqlScheduler } from '../sql/sql-scheduler.ts'
import type { SqlDialectName } from '../sql/statement.ts'
import type { SqlChannel, SqlIdentity } from './sql-channel.ts'

/** One of the application's connections. */
interface Lender extends SqlClient {
  readonly channel: SqlChannel
  readonly identity: SqlIdentity | undefined
  /** Whether a statement has fixed the snapshot of the open transaction, so that a query of ours no longer decides it. */
  readonly hasSnapshot: boolean
  /** Whether the latest request will fix the snapshot of its transaction when it is sent. */
  readonly nextTakesSnapshot: boolean
}

interface FailedLogin {
  /** The remedy and the cause of the failure, as the last clause of a message. */
  readonly advice: string
  /** Whether the environment has a password, so that the user expects the login to work. */
  readonly hasPassword: boolean
}

export class SideConnections {
  readonly #dialect: SqlDialectName
  readonly #scheduler: SqlScheduler
  readonly #connections: Set<Lender> = new Set()
  /** The failed logins, by database key. Each database is tried only once, since failed logins can lock an account. */
  readonly #refusing: Map<string, FailedLogin> = new Map()
  /** The connections that are kept open for the search although the application believes them closed, keyed by database key. */
  readonly #kept: Map<string, Promise<SqlChannel>> = new Map()
  #run: Run | undefined

  constructor(dialect: SqlDialectName, scheduler: SqlScheduler) {
    this.#dialect = dialect
    this.#scheduler = scheduler
  }

  beginRun(run: Run): void {
    this.#run = run
    for (const [key, { advice, hasPassword }] of this.#refusing)
      if (hasPassword) run.addWarning(`The search has borrowed the connections to ${key}; ${advice}.`)
    for (const connection of this.#connections) if (connection.isClosed()) this.#connections.delete(connection)
  }

  add(connection: Lender): void {
    this.#connections.add(connection)
  }

  async open({ channel, identity, databaseKey }: Lender): Promise<SideConnection> {
    if (!this.#refusing.has(databaseKey)) {
      const variable = this.#dialect === 'postgres' ? 'PGPASSWORD' : 'MYSQL_PWD'
      const password = process.env[variable] || undefined
      const { address, isEncrypted } = channel.wire
      try {
        if (address === undefined) throw new Error('the path of the Unix socket is unknown')
        if (identity === undefined) throw new Error('the user of the connection is unknown')
        return await runOutside(() => channel.logIn({ address, isEncrypted, user: identity.user, database: identity.database, password }))
      } catch (error) {
        const remedy = address === undefined ? 'connect over TCP' : `${password === undefined ? 'set' : 'check'} ${variable}`
        const advice = `${remedy} to give it a connection of its own, whose login failed: ${thrownText(error).split('\n')[0]}`
        this.#refusing.set(databaseKey, { advice, hasPassword: password !== undefined })
      }
    }
    const close = async (): Promise<void> => {
      const kept = this.#kept.get(databaseKey)
      this.#kept.delete(databaseKey)
      ;(await kept)?.close()
    }
    return { query: (text, readsTables = false) => this.#borrow(databaseKey, text, readsTables), isBorrowed: true, close }
  }

  /** Takes over an idle connection that the application is closing, if the adapter needs one. Returns whether it has. */
  keep({ channel, databaseKey }: Lender): boolean {
    if (!this.#refusing.has(databaseKey) || this.#kept.has(databaseKey)) return false
    channel.wire.detach()
    const reset = channel.reset().catch(() => {})
    this.#kept.set(
      databaseKey,
      reset.finally(channel.wire.hold()).then(() => channel),
    )
    return true
  }

  /**
   * Runs a query on an idle connection of the application. If all connections wait for locks, this waits until the server has resolved
   * their deadlock.
   */
  async #borrow(databaseKey: string, text: string, readsTables: boolean): Promise<object[][]> {
    for (const deadline = elapsedMs() + cleanupTimeoutMs; elapsedMs() < deadline; ) {
      const kept = await this.#kept.get(databaseKey)
      if (kept?.isIdle) return kept.query(text)
      const idle = [...this.#connections].filter((one) => one.databaseKey === databaseKey && !one.isClosed() && one.channel.isIdle)
      const free = idle.find((one) => !one.isInTransaction())
      if (free !== undefined) return free.query(text)
      // The connection of the current step does not wait for the locks that its own call has taken.
      for (const lender of sortBy(idle, [(one) => this.#canDisturb(one, readsTables), (one) => !this.#isInStep(one)])) {
        const rows = lender.channel.queryInTransaction(text)
        if (rows === undefined) continue
        this.#scheduler.noteBorrowed(lender)
        if (!this.#canDisturb(lender, readsTables)) return rows
        const advice = this.#refusing.get(databaseKey)?.advice
        this.#run?.addUncontrolled(`the snapshot and locks of a transaction in which the search had to run a query (${advice})`)
        // Such a query can also wait in vain for the locks of another call.
        return rows.catch((error: Error) => Promise.reject(Object.assign(error, { message: `${error.message}; ${advice}` })))
      }
      await new Promise<void>((resolve) => startRealTimer(1, resolve))
    }
    throw new Error(`no connection to ${databaseKey} is idle; ${this.#refusing.get(databaseKey)?.advice}`)
  }

  /** Whether a query of ours can change what the open transaction of a connection sees, or which others it conflicts with. */
  #canDisturb(lender: Lender, readsTables: boolean): boolean {
    const { isRepeatable, isSerializable } = this.#scheduler
    // A read at SERIALIZABLE takes locks.
    if (readsTables && isSerializable) return true
    // MySQL takes a snapshot only to read a table.
    if (!(isRepeatable || isSerializable) || (this.#dialect === 'mysql' && !readsTables)) return false
    return !lender.hasSnapshot && !(this.#isInStep(lender) && lender.nextTakesSnapshot)
  }

  #isInStep(lender: Lender): boolean {
    return [...(this.#run?.io.inFlight ?? [])].some(({ connection }) => connection === lender)
  }
}
