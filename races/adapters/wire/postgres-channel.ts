/** The adapter's own exchanges with a PostgreSQL server. */

import type { DatabaseError } from 'pg-protocol'
import {
  decodeMessage,
  decodeResults,
  joinMessages,
  loadSerializer,
  measureUntil,
  type PostgresMessage,
  splitMessages,
} from '../../../servers/wire/postgres-messages.ts'
import type { SideConnection } from '../sql/database.ts'
import { type Login, logInToPostgres } from './logins.ts'
import type { Measure } from './protocol.ts'
import { identityMarker, SqlChannel, type SqlIdentity } from './sql-channel.ts'

export class PostgresError extends Error {
  code: string | undefined
  /** The server's message, with the code that it had. */
  readonly original: PostgresMessage & { readonly code: string | undefined }

  constructor(original: PostgresMessage) {
    const { message, code } = decodeMessage<DatabaseError>(original)
    super(message)
    this.code = code
    this.original = { ...original, code }
  }
}

/** A prepared statement, with the OIDs of those of its parameters' types that the server need not infer. */
export interface PreparedSql {
  readonly sql: string
  readonly types: number[]
}

const authentication = { ok: 0, saslFinal: 12 }

const identityQuery = `select pg_backend_pid() as ${identityMarker}, session_user::text as user, current_database()::text as database,
  '.s.PGSQL.' || current_setting('port') as "socketName",
  (select json_object_agg(name, json_build_object('sql', statement, 'types', parameter_types::oid[]::int8[])) from pg_prepared_statements where not from_sql) as statements`

export class PostgresChannel extends SqlChannel {
  /** The transaction status that the server last reported: `I` if idle, `T` in a transaction, and `E` in a failed one. */
  status = 'I'
  /** Whether a query of ours has destroyed the client's unnamed statement. */
  hasLostUnnamed = false
  /** The parameters with which the client has connected, if they are known. */
  startupParameters: Readonly<Record<string, string>> = {}

  get isInTransaction(): boolean {
    return this.status !== 'I' || this.isMidExchange
  }

  get isAutocommit(): boolean {
    return true
  }

  query(text: string): Promise<object[][]> {
    this.hasLostUnnamed = true
    return this.#exchange(loadSerializer().query(text))
  }

  /** Sends `Close` messages of the client, whose acknowledgements it does not expect. */
  closeStatements(messages: readonly PostgresMessage[]): void {
    if (messages.length > 0) this.#exchange(Buffer.concat([joinMessages(messages), loadSerializer().sync()])).catch(() => {})
  }

  queryInTransaction(text: string): Promise<object[][]> | undefined {
    if (this.status === 'E') return undefined
    // Both are sent at once, so that no request of the client comes between them.
    const rows = this.query(`savepoint counterpoint; ${text}`)
    const undone = this.query('rollback to counterpoint; release counterpoint')
    return Promise.allSettled([rows, undone]).then(async () => (await rows).slice(1))
  }

  /** Returns the identity of an established connection, and its named statements. */
  async identify(): Promise<SqlIdentity & { readonly statements: Readonly<Record<string, PreparedSql>> | null }> {
    const measure: Measure = (bytes) => measureReady()(bytes)
    const isError = (reply: Buffer): boolean => splitMessages(reply).some(({ type }) => type === 'E')
    const [[row]] = this.#decodeRows(await this.track(this.exchangeFirst(loadSerializer().query(identityQuery), measure, isError))) as [
      [never],
    ]
    return { ...(row as SqlIdentity & { statements: null }), id: row[identityMarker] }
  }

  /** Takes note of the transaction status in a reply, and returns its messages. */
  receive(reply: Buffer): PostgresMessage[] {
    const messages = splitMessages(reply)
    this.isMidExchange = messages.at(-1)?.type !== 'Z'
    if (!this.isMidExchange) this.status = String.fromCharCode(reply.at(-1) as number)
    return messages
  }

  logIn(login: Login): Promise<SideConnection> {
    return logInToPostgres(login, this.startupParameters)
  }

  reset(): Promise<unknown> {
    return this.query('discard all')
  }

  close(): void {
    this.wire.exchange(loadSerializer().end(), null).catch(() => {})
    this.wire.close()
  }

  #exchange(request: Buffer): Promise<object[][]> {
    return this.track(this.wire.exchange(request, measureReady()).then((reply) => this.#decodeRows(reply)))
  }

  #decodeRows(reply: Buffer): object[][] {
    const messages = this.receive(reply)
    this.wire.deliver(joinMessages(messages.filter(({ type }) => type === 'A')))
    return decodeResults(throwIfFailed(messages)).map(({ rows }) => rows ?? [])
  }
}

export function throwIfFailed(messages: PostgresMessage[]): PostgresMessage[] {
  const error = messages.find(({ type }) => type === 'E')
  if (error !== undefined) throw new PostgresError(error)
  return messages
}

function measureReady(): Measure {
  return measureUntil((type) => type === 'Z')
}

/** Measures what the server sends until it needs an answer to a challenge, or the handshake has ended. */
export function measureHandshake(): Measure {
  const isChallenge = (code: number): boolean => code !== authentication.ok && code !== authentication.saslFinal
  return measureUntil((type, body) => type === 'Z' || type === 'E' || (type === 'R' && isChallenge(body.readUInt32BE())))
}
