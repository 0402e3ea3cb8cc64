/** One database session per actor. A statement counts as blocked only if the server reports that it is waiting. */
import { setTimeout as sleep } from 'node:timers/promises'
import { clock } from '../../core/clock.ts'
import type { Json } from '../../core/json.ts'
import type { CompletedOperation, OperationResult, StepResult } from '../operation-result.ts'
import { awaitResponse, ResponseTimeoutError } from '../timeout.ts'

/** The rows of a query's result. Each row is a list of its columns. */
export type SqlRows = readonly (readonly Json[])[]

/** A client connection, which runs one statement at a time. */
export interface SqlConnection {
  /** The process or thread ID from the handshake. A pooler may report a fake one. */
  readonly id: number
  /** Runs a statement, and never rejects. The value of a successful statement is its rows. */
  run(statement: string): Promise<OperationResult>
  /** Closes the connection, even if a statement is running or the server does not respond. */
  close(): Promise<void>
}

/** The database-specific operations that `SqlSessions` needs. */
export interface SqlServer {
  connect(): Promise<SqlConnection>
  /**
   * Describes the lock or resource that a connection's statement is waiting for. Returns null if it is not waiting, or if the wait will
   * resolve without further steps, as in a deadlock.
   *
   * @param actors Actor names, keyed by server connection ID.
   */
  waitsFor(id: number, actors: ReadonlyMap<number, string>): Promise<string | null>
  /** Runs a statement on the monitoring connection, in a separate read committed transaction. */
  query(statement: string): Promise<SqlRows>
  close(): Promise<void>
}

interface Session {
  readonly connection: SqlConnection
  /** The ID of the server connection that runs the session's statements. Null while a transaction is starting. */
  id: number | null
  /** The statement that is running, or whose outcome has not been reported yet. */
  open: Statement | null
}

interface Statement {
  outcome: OperationResult | null
  readonly ended: Promise<OperationResult>
}

const poolHint = 'if it is behind a pooler, the pool needs a free connection for each transaction of the trace, plus one'

export class SqlSessions {
  readonly #server: SqlServer
  readonly #timeoutMs: number
  readonly #sessions = new Map<string, Session>()
  readonly #actors = new Map<number, string>()

  /** @param timeoutMs The timeout for each response, unless the server reports that the statement is blocked. */
  constructor(server: SqlServer, timeoutMs: number) {
    this.#server = server
    this.#timeoutMs = timeoutMs
  }

  /**
   * Starts a transaction. A pooler assigns the server connection at this point, for the duration of the transaction.
   *
   * @param statement SQL that begins the transaction and selects the server connection's ID.
   */
  async begin(actor: string, statement: string): Promise<StepResult> {
    const session = await this.#session(actor)
    session.id = null
    const result = await this.run(actor, statement)
    if (result.outcome.kind === 'ok') {
      session.id = Number((result.outcome.value as SqlRows)[0]?.[0])
      this.#actors.set(session.id, actor)
    }
    return result
  }

  /** Runs a statement until it ends or is blocked. Also reports the statements of other actors that it unblocked. */
  async run(actor: string, statement: string): Promise<StepResult> {
    const session = await this.#session(actor)
    if (session.open !== null) throw new Error(`${actor} is still waiting for its previous statement`)
    const ended = session.connection.run(statement)
    const open: Statement = { outcome: null, ended }
    session.open = open
    void ended.then((outcome) => {
      open.outcome = outcome
    })
    return { outcome: await this.#settle(session), completed: await this.#collectUnblocked(actor) }
  }

  /** Waits until the server ends a blocked statement, for example by a lock timeout. */
  async expire(actor: string): Promise<StepResult> {
    const session = await this.#session(actor)
    const outcome = session.open === null ? null : await this.#awaitResponse(session.open.ended).catch(() => null)
    if (outcome === null) return { outcome: { kind: 'unknown' }, completed: [] }
    session.open = null
    return { outcome, completed: await this.#collectUnblocked(actor) }
  }

  /** Returns the current outcome of an actor's blocked statement. */
  settle(actor: string): Promise<OperationResult> {
    this.runningConnectionId(actor)
    return this.#settle(this.#sessions.get(actor) as Session)
  }

  /** Returns the outcomes of the blocked statements after a server crash. */
  async drainAfterCrash(): Promise<readonly CompletedOperation[]> {
    const completed: CompletedOperation[] = []
    for (const [actor, { open }] of this.#sessions) if (open !== null) completed.push({ actor, outcome: await open.ended })
    for (const session of this.#sessions.values()) session.open = null
    return completed
  }

  /** Runs a statement on the monitoring connection, in a separate read committed transaction, with a timeout. */
  query(statement: string): Promise<SqlRows> {
    return this.#awaitResponse(this.#server.query(statement))
  }

  /** Opens a connection that belongs to no actor. The caller must close it. */
  connect(): Promise<SqlConnection> {
    return this.#server.connect()
  }

  /** Ends the transaction of every session with `rollback`. A session that is blocked, or in which that fails, is closed. */
  async rollBackAll(rollback: string): Promise<void> {
    for (const [actor, { connection, open }] of this.#sessions) {
      if (open === null && (await this.#awaitResponse(connection.run(rollback))).kind === 'ok') continue
      await connection.close()
      this.#sessions.delete(actor)
    }
    this.#actors.clear()
  }

  async close(): Promise<void> {
    const connections = [...this.#sessions.values()].map(({ connection }) => connection)
    this.#sessions.clear()
    await Promise.all([...connections, this.#server].map((one) => one.close()))
  }

  /** Returns the server connection ID of an actor's running statement. Throws if it has none. */
  protected runningConnectionId(actor: string): number {
    const session = this.#sessions.get(actor)
    if (session?.open == null || session.id === null) throw new Error(`${actor} has no running statement`)
    return session.id
  }

  /** Collects the outcomes of other actors' statements that are no longer blocked. */
  async #collectUnblocked(actor: string): Promise<CompletedOperation[]> {
    const completed: CompletedOperation[] = []
    for (const [other, session] of this.#sessions) {
      if (other === actor || session.open === null) continue
      const outcome = await this.#settle(session)
      if (outcome.kind !== 'blocked') completed.push({ actor: other, outcome })
    }
    return completed
  }

  async #settle(session: Session): Promise<OperationResult> {
    const deadline = clock.wall() + this.#timeoutMs
    for (;;) {
      await sleep(1)
      const ended = session.open?.outcome ?? null
      if (ended !== null) {
        session.open = null
        return ended
      }
      if (clock.wall() > deadline) throw new ResponseTimeoutError(this.#timeoutMs, poolHint)
      const on = session.id === null ? null : await this.#awaitResponse(this.#server.waitsFor(session.id, this.#actors))
      if (on !== null && session.open?.outcome === null) return { kind: 'blocked', on }
    }
  }

  async #session(actor: string): Promise<Session> {
    const existing = this.#sessions.get(actor)
    if (existing !== undefined) return existing
    const connection = await this.#server.connect()
    const session: Session = { connection, id: connection.id, open: null }
    this.#sessions.set(actor, session)
    this.#actors.set(connection.id, actor)
    return session
  }

  #awaitResponse<T>(request: Promise<T>): Promise<T> {
    return awaitResponse(request, this.#timeoutMs, poolHint)
  }
}
