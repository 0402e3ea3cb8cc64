/**
 * Provides the connections for the adapter's own queries. A protocol does not reveal the application's password, so if the server wants
 * one, the queries run on whichever of the application's connections is idle.
 */
import { sortBy } from '../../../core/collections.ts'
import { cleanupTimeoutMs } from '../../scheduler/cancellation.ts'
import { elapsedMs, startTimer } from '../../scheduler/real-time.ts'
import type { Run } from '../../scheduler/run.ts'
import type { SideConnection, SqlClient } from '../sql/database.ts'
import type { SqlChannel, SqlIdentity } from './sql-channel.ts'

/** One of the application's connections. */
interface Lender extends SqlClient {
  readonly channel: SqlChannel
  readonly identity: SqlIdentity | undefined
  /** Whether the open transaction has begun to access data, after which a query of ours no longer decides its snapshot. */
  readonly hasAccessedData: boolean
}

export class SideConnections {
  /** The environment variable that can hold the password. */
  readonly #passwordVariable: string
  readonly #connections: Set<Lender> = new Set()
  /** The keys of the databases that have refused a connection. Each is asked once, since failed logins can lock an account. */
  readonly #refusing: Set<string> = new Set()
  /** By database key, a connection that the application believes closed. */
  readonly #kept: Map<string, Promise<SqlChannel>> = new Map()
  #run: Run | undefined

  constructor(passwordVariable: string) {
    this.#passwordVariable = passwordVariable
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
    this.#refusing.add(databaseKey)
    const close = async (): Promise<void> => {
      const kept = this.#kept.get(databaseKey)
      this.#kept.delete(databaseKey)
      ;(await kept)?.close()
    }
    return { query: (text) => this.#borrow(databaseKey, text), isBorrowed: true, close }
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

  /** If all connections wait for locks, this waits until the server has resolved their deadlock. */
  async #borrow(databaseKey: string, text: string): Promise<object[][]> {
    for (const deadline = elapsedMs() + cleanupTimeoutMs; elapsedMs() < deadline; ) {
      const kept = await this.#kept.get(databaseKey)
      if (kept?.isIdle) return kept.query(text)
      const idle = [...this.#connections].filter((one) => one.databaseKey === databaseKey && !one.isClosed() && one.channel.isIdle)
      const free = idle.find((one) => !one.isInTransaction())
      if (free !== undefined) return free.query(text)
      for (const { channel } of sortBy(idle, ({ hasAccessedData }) => !hasAccessedData)) {
        const rows = channel.queryInTransaction(text)
        if (rows === undefined) continue
        this.#run?.notes.add(
          `checkRaces had to query ${databaseKey} within a transaction of the application, which can affect its snapshot; set ${this.#passwordVariable} to give it a connection of its own.`,
        )
        return rows
      }
      await new Promise<void>((resolve) => startTimer(1, resolve))
    }
    throw new Error(`no connection to ${databaseKey} is idle; set ${this.#passwordVariable} to let it open one`)
  }
}
