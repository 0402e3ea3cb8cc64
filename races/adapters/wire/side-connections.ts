/**
 * Provides the connections for the adapter's own queries. A protocol does not reveal the application's password, so if the server wants
 * one, the queries run on whichever of the application's connections is idle.
 */

import { sortBy } from '../../../core/collections.ts'
import { startRealTimer } from '../../../core/timers.ts'
import { elapsedMs } from '../../../runtime/real-time.ts'
import { cleanupTimeoutMs } from '../../scheduler/cancellation.ts'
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

export class SideConnections {
  readonly #dialect: SqlDialectName
  readonly #scheduler: SqlScheduler
  readonly #connections: Set<Lender> = new Set()
  /**
   * Maps the key of each database to which no connection could be opened to the remedy that messages suggest. Each database is tried only
   * once, since failed logins can lock an account.
   */
  readonly #refusing: Map<string, string> = new Map()
  /** The connections that are kept open for the search although the application believes them closed, keyed by database key. */
  readonly #kept: Map<string, Promise<SqlChannel>> = new Map()
  #run: Run | undefined

  constructor(dialect: SqlDialectName, scheduler: SqlScheduler) {
    this.#dialect = dialect
    this.#scheduler = scheduler
  }

  beginRun(run: Run): void {
    this.#run = run
    for (const connection of this.#connections) if (connection.isClosed()) this.#connections.delete(connection)
  }

  add(connection: Lender): void {
    this.#connections.add(connection)
  }

  async open({ channel, identity, databaseKey }: Lender): Promise<SideConnection> {
    const own = identity && !this.#refusing.has(databaseKey) ? await channel.openSibling(identity).catch(() => undefined) : undefined
    if (own !== undefined) return { query: (text) => own.query(text), isBorrowed: false, close: async () => own.close() }
    const variable = this.#dialect === 'postgres' ? 'PGPASSWORD' : 'MYSQL_PWD'
    this.#refusing.set(databaseKey, channel.wire.address === undefined ? 'connect over TCP' : `set ${variable}`)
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
      for (const lender of sortBy(idle, (one) => this.#canDisturb(one, readsTables))) {
        const rows = lender.channel.queryInTransaction(text)
        if (rows === undefined) continue
        if (this.#canDisturb(lender, readsTables))
          this.#run?.addUncontrolled(
            `the snapshot and locks of a transaction in which the search had to run a query (${this.#refusing.get(databaseKey)} to give it a connection of its own)`,
          )
        return rows
      }
      await new Promise<void>((resolve) => startRealTimer(1, resolve))
    }
    throw new Error(`no connection to ${databaseKey} is idle; ${this.#refusing.get(databaseKey)} to let it open one`)
  }

  /** Whether a query of ours can change what the open transaction of a connection sees, or which others it conflicts with. */
  #canDisturb(lender: Lender, readsTables: boolean): boolean {
    const { isRepeatable, isSerializable } = this.#scheduler
    // A read at SERIALIZABLE takes locks.
    if (readsTables && isSerializable) return true
    // MySQL takes a snapshot only to read a table.
    if (!(isRepeatable || isSerializable) || (this.#dialect === 'mysql' && !readsTables)) return false
    const isInStep = [...(this.#run?.io.inFlight ?? [])].some(({ connection }) => connection === lender)
    return !lender.hasSnapshot && !(isInStep && lender.nextTakesSnapshot)
  }
}
