/** The adapter's own exchanges with a MariaDB or MySQL server. */
import type { SideConnection } from '../sql/database.ts'
import { type Login, logInToMysql } from './logins.ts'
import {
  commands,
  decodeColumn,
  decodeTextRow,
  encodePacket,
  headers,
  type MysqlResult,
  measurePacket,
  ResultParser,
  readStatus,
  statusFlags,
} from './mysql-packets.ts'
import { identityMarker, SqlChannel, type SqlIdentity } from './sql-channel.ts'

export class MysqlError extends Error {
  readonly errno: number
  /** The whole reply, which ends with the error. */
  readonly reply: Buffer

  constructor(payload: Buffer, reply: Buffer) {
    // The number is followed by `#` and the SQLSTATE.
    super(payload.toString('utf8', 9))
    this.errno = payload.readUInt16LE(1)
    this.reply = reply
  }
}

export class MysqlChannel extends SqlChannel {
  status: number = statusFlags.autocommit
  /** Whether an EOF packet follows the definitions of columns. */
  hasEof = false
  /** What precedes the text of a query: the empty list of attributes, if the client has negotiated those. */
  queryPrefix: readonly number[] = []

  get isInTransaction(): boolean {
    return (this.status & statusFlags.inTransaction) !== 0
  }

  get isAutocommit(): boolean {
    return (this.status & statusFlags.autocommit) !== 0
  }

  async query(text: string): Promise<object[][]> {
    const { results } = await this.request((measure) => this.wire.exchange(this.#encodeQuery(text), measure))
    return results.map(decodeRows)
  }

  /** Runs a SELECT, SHOW or KILL inside an open transaction. It rejects any other statement, which could commit the transaction. */
  queryInTransaction(text: string): Promise<object[][]> {
    return /^(select|show|kill)\b/i.test(text) ? this.query(text) : Promise.reject(new Error('all connections are in transactions'))
  }

  /** Resolves to the reply to the request that `send` makes, and takes note of its status. Rejects if the reply is an error. */
  request(send: (measure: ResultParser['measure']) => Promise<Buffer>): Promise<MysqlReply> {
    const { measure, results } = new ResultParser()
    const receive = async (bytes: Buffer): Promise<MysqlReply> => {
      const { end } = results.at(-1) as MysqlResult
      this.status = readStatus(end) ?? this.status
      if (end[0] !== headers.error) return { bytes, results }
      // An error has no status, although it may have ended the transaction.
      const pong = await this.wire.exchange(encodePacket(0, [commands.ping]), measurePacket).catch(() => undefined)
      this.status = (pong && readStatus(pong.subarray(4))) ?? this.status
      throw new MysqlError(end, bytes)
    }
    return this.track(send(measure).then(receive))
  }

  /**
   * Asks the server for the identity of an established connection. The server's greeting has passed before the connection is recognized.
   */
  async identify(): Promise<SqlIdentity> {
    const query = this.#encodeQuery(`select connection_id() as ${identityMarker}, user() as user, @@socket as socket`)
    const { results } = await this.request(async (measure) => {
      const isError = (reply: Buffer): boolean => reply[4] === headers.error
      const bytes = await this.exchangeFirst(query, (received) => new ResultParser().measure(received), isError)
      measure(bytes)
      return bytes
    })
    this.hasEof = results[0]?.hasEof === true
    const [row] = results.flatMap(decodeRows) as [Record<string, unknown>]
    return { id: Number(row[identityMarker]), user: String(row.user).replace(/@[^@]*$/, ''), socketName: String(row.socket) }
  }

  logIn(login: Login): Promise<SideConnection> {
    return logInToMysql(login)
  }

  reset(): Promise<unknown> {
    return this.request((measure) => this.wire.exchange(encodePacket(0, [commands.reset]), measure))
  }

  close(): void {
    this.wire.exchange(encodePacket(0, [commands.quit]), null).catch(() => {})
    this.wire.close()
  }

  #encodeQuery(text: string): Buffer {
    return encodePacket(0, [commands.query], this.queryPrefix, text)
  }
}

export interface MysqlReply {
  readonly bytes: Buffer
  readonly results: readonly MysqlResult[]
}

function decodeRows({ columns = [], rows }: MysqlResult): object[] {
  const decoded = columns.map(decodeColumn)
  return rows.map((row) => decodeTextRow(row, decoded))
}
