/** The server's side of an SQL connection, on which the adapter can run queries of its own. */
import type { SideConnection } from '../sql/database.ts'
import type { Login } from './logins.ts'
import type { Measure, Wire } from './protocol.ts'

/** The identity of a connection, as its handshake or its server reports it. */
export interface SqlIdentity {
  readonly id: number
  readonly user: string
  /** The name of the database. It is absent if every connection to the server can reach all of its databases. */
  readonly database?: string
  /** The server's name for its Unix socket. A connection that is older than the search does not reveal its path. */
  readonly socketName?: string
}

/** The text that marks the reply to the query that identifies a connection. */
export const identityMarker = 'counterpoint_id'

export abstract class SqlChannel {
  readonly wire: Wire
  /** Whether the client is within an exchange of several requests, such as a handshake, a cursor or a bulk transfer. */
  isMidExchange = false
  #dueCount = 0

  constructor(wire: Wire) {
    this.wire = wire
  }

  abstract get isInTransaction(): boolean
  abstract get isAutocommit(): boolean
  /** Runs one of the adapter's own queries, and resolves to the rows of each statement; see `SqlQuery`. */
  abstract query(text: string): Promise<object[][]>
  /** Like `query`, but leaves an open transaction as it was. Returns `undefined` if that is impossible. */
  abstract queryInTransaction(text: string): Promise<object[][]> | undefined
  /** Opens a further connection like this one. It rejects with the reason if the login fails. */
  abstract logIn(login: Login): Promise<SideConnection>
  /** Releases the session's locks and settings, as a disconnection would. */
  abstract reset(): Promise<unknown>
  /** Ends the session, without waiting. */
  abstract close(): void

  get isIdle(): boolean {
    return this.#dueCount === 0 && !this.isMidExchange && !this.wire.isClosed
  }

  /** Counts the connection as busy until a reply has arrived and been processed. */
  track<T>(reply: Promise<T>): Promise<T> {
    this.#dueCount++
    return reply.finally(() => this.#dueCount--)
  }

  /**
   * Sends the first query on a connection that is older than the search. Replies to earlier requests may precede its own, which has the
   * `identityMarker` or is an error.
   */
  protected async exchangeFirst(query: Buffer, measure: Measure, isError: (reply: Buffer) => boolean): Promise<Buffer> {
    let start = 0
    const bytes = await this.wire.exchange(query, (received) => {
      for (;;) {
        const reply = received.subarray(start, start + measure(received.subarray(start)))
        if (reply.length === 0) return 0
        if (reply.includes(identityMarker) || isError(reply)) return start + reply.length
        start += reply.length
      }
    })
    this.wire.deliver(bytes.subarray(0, start))
    return bytes.subarray(start)
  }
}
