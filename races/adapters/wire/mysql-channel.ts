/** The adapter's own exchanges with a MariaDB or MySQL server. */
import { createHash } from 'node:crypto'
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
import type { Wire } from './protocol.ts'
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

export const capabilities = {
  compress: 0x20,
  protocol41: 0x200,
  tls: 0x800,
  secureConnection: 0x8000,
  pluginAuthentication: 0x80000,
} as const
const utf8mb4 = 45
const nativePassword = 'mysql_native_password'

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

  async openSibling({ user }: SqlIdentity): Promise<SqlChannel> {
    const { isEncrypted } = this.wire
    const { protocol41, secureConnection, pluginAuthentication, tls } = capabilities
    const options = Buffer.alloc(32)
    options.writeUInt32LE(protocol41 | secureConnection | pluginAuthentication | (isEncrypted ? tls : 0))
    options.writeUInt32LE(2 ** 30, 4)
    options[8] = utf8mb4
    const readGreeting = (wire: Wire): Promise<Buffer> => wire.exchange(Buffer.alloc(0), measurePacket)
    let greeting: Buffer | undefined
    const wire = await this.wire.negotiateSibling(async (plain) => {
      greeting = await readGreeting(plain)
      await plain.exchange(encodePacket(1, options), null)
    })
    try {
      greeting ??= await readGreeting(wire)
      const start = greeting.indexOf(0, 5) + 5
      const proof = provePassword(Buffer.concat([greeting.subarray(start, start + 8), greeting.subarray(start + 27, start + 39)]))
      const login = encodePacket(isEncrypted ? 2 : 1, options, `${user}\0`, [proof.length], proof, `${nativePassword}\0`)
      let reply = await wire.exchange(login, measurePacket)
      // The server asks for another method, or repeats this one with a new challenge.
      if (reply[4] === headers.end)
        reply = await wire.exchange(
          encodePacket(reply.readUInt8(3) + 1, provePassword(reply.subarray(reply.indexOf(0, 4) + 1))),
          measurePacket,
        )
      if (reply[4] !== headers.ok) throw new Error('the server requires a password')
    } catch (error) {
      wire.close()
      throw error
    }
    return new MysqlChannel(wire)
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

/** Answers a challenge of `mysql_native_password`. Without a password, the answer is empty for every method. */
function provePassword(challenge: Buffer): Uint8Array {
  const password = process.env.MYSQL_PWD
  if (!password) return Buffer.alloc(0)
  const hash = (...parts: Buffer[]): Buffer => createHash('sha1').update(Buffer.concat(parts)).digest()
  const key = hash(Buffer.from(password))
  const mask = hash(challenge.subarray(0, 20), hash(key))
  return key.map((byte, at) => byte ^ (mask[at] as number))
}
