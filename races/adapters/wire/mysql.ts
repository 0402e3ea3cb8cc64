/** Turns the requests of any MariaDB or MySQL client into statements for the SQL scheduler. */

import { getOrMake } from '../../../core/get-or-make.ts'
import { formatValue } from '../../../core/text/format-value.ts'
import { describeRowCount, describeValue } from '../../scheduler/step-facts.ts'
import type { StepResult } from '../../scheduler/types.ts'
import type { AdapterEnvironment } from '../adapter.ts'
import { resetSessionClock, shiftSessionClock } from '../sql/mysql-session.ts'
import { parseSql } from '../sql/statement.ts'
import type { ClockShift } from '../sql/statement-clock.ts'
import { MysqlChannel, MysqlError, type MysqlReply } from './mysql-channel.ts'
import {
  commands,
  decodeBinaryRow,
  decodeColumn,
  decodeParameters,
  decodeTextRow,
  encodePacket,
  endsRows,
  findStatus,
  headers,
  type MysqlResult,
  measurePacket,
  PayloadReader,
  readPacket,
  readStatus,
  statusFlags,
} from './mysql-packets.ts'
import type { Measure, WireProtocol, WireRequest } from './protocol.ts'
import { SqlProtocolState, WireSqlConnection } from './sql-connection.ts'

export function adaptMysql({ cancellation }: AdapterEnvironment): WireProtocol {
  const shared = new SqlProtocolState('mysql', cancellation)
  return {
    recognize: (bytes) => isLogin(bytes) || isCommand(bytes),
    accept: (wire) => new MysqlConnection(new MysqlChannel(wire), shared),
    beginRun: (run) => shared.beginRun(run),
    endRun: (run) => shared.endRun(run),
  }
}

const capabilities = { compress: 0x20, protocol41: 0x200 } as const
/** The payload length of a request for TLS, which is the part of a login before the user's name. */
const loginOptionsLength = 32

/**
 * Returns whether the bytes are a client's login packet. A login follows the greeting or a request for TLS, and has a run of reserved
 * bytes. Compressed connections are not supported.
 */
function isLogin(bytes: Buffer): boolean {
  if (bytes.length < 4 + loginOptionsLength || measurePacket(bytes) !== bytes.length || (bytes[3] !== 1 && bytes[3] !== 2)) return false
  const { protocol41, compress } = capabilities
  return (bytes.readUInt32LE(4) & (protocol41 | compress)) === protocol41 && bytes.subarray(13, 32).every((byte) => byte === 0)
}

function isCommand(bytes: Buffer): boolean {
  const { payload, end = 0 } = (bytes[3] === 0 && readPacket(bytes)) || {}
  if (payload === undefined || (end < bytes.length && !isCommand(bytes.subarray(end)))) return false
  const [command] = payload
  if (command === commands.query || command === commands.prepare)
    return /^[\s(]*(\/\*|--|#|[a-z]{2})/i.test(readText(payload).slice(0, 200))
  if (command === commands.execute) return payload.length >= 10 && payload.readUInt32LE(6) === 1
  if (command === commands.executeBulk) return payload.length >= 7 && payload[6] === 0
  if (command === commands.closeStatement) return payload.length === 5
  return payload.length === 1 && (command === commands.ping || command === commands.reset || command === commands.quit)
}

/** Returns the SQL text of a request, skipping an empty list of query attributes. */
function readText(payload: Buffer): string {
  return payload.toString('utf8', payload[1] === 0 ? 3 : 1)
}

interface PreparedStatement {
  readonly sql: string
  readonly parameterCount: number
  /** The latest column definitions of the statement. The server omits the definitions from a result if they have not changed. */
  columns: readonly Buffer[]
}

/**
 * The prepared statements of each socket, keyed by statement ID. The server does not reveal the text of a statement later, so these outlive
 * a search.
 */
const preparedStatements = new WeakMap<object, Map<number, PreparedStatement>>()
/** The ID with which MariaDB's clients refer to the statement that they have prepared last. */
const latestId = 0xffffffff
const unknownErrno = 1105

class MysqlConnection extends WireSqlConnection<MysqlChannel> {
  readonly #statements: Map<number, PreparedStatement> = getOrMake(preparedStatements, this.wire.socket, () => new Map())
  /** Ends the run's wait for the handshake. It is defined only during authentication. */
  #releaseHandshake: (() => void) | undefined
  #isSendingFile = false

  measureRequest(bytes: Buffer): number {
    return measurePacket(bytes)
  }

  answer(request: WireRequest): Promise<Buffer> {
    const { bytes } = request
    if (this.#isSendingFile) return this.#sendFile(request)
    if (bytes[3] !== 0 || bytes[4] === commands.changeUser) return this.#authenticate(request)
    return bytes[4] === commands.quit ? this.disconnect(request) : this.enqueue(request, () => this.#handle(request))
  }

  encodeError(error: unknown): Buffer {
    if (error instanceof MysqlError) return error.reply
    return encodePacket(1, [headers.error, unknownErrno & 0xff, unknownErrno >> 8], `#HY000${(error as Error).message}`)
  }

  /** Returns whether a statement fixes its transaction's snapshot. In InnoDB, only a read without locks does. */
  protected takesSnapshot(sql: string): boolean {
    const { verbs, tokens, locksRows } = parseSql(sql, 'mysql')
    return verbs[0] === 'select' && tokens.includes('from') && !locksRows
  }

  async #authenticate(request: WireRequest): Promise<Buffer> {
    if (this.#releaseHandshake === undefined && request.bytes[3] === 1 && request.bytes.length === 4 + loginOptionsLength) {
      this.wire.expectTls()
      return request.pass(null)
    }
    this.#releaseHandshake ??= this.wire.hold()
    this.channel.isMidExchange = true
    // `caching_sha2_password` announces its success in a packet of its own.
    const measure: Measure = (bytes) => {
      const { payload, end = 0 } = readPacket(bytes) ?? {}
      return payload?.equals(Buffer.from([headers.moreAuthentication, 3])) ? (readPacket(bytes, end)?.end ?? 0) : end
    }
    const reply = await request.pass(measure)
    if (reply[4] === headers.ok || reply[4] === headers.error || measurePacket(reply) < reply.length) {
      this.#releaseHandshake()
      this.#releaseHandshake = this.identity = undefined
      this.channel.isMidExchange = false
    }
    return reply
  }

  /** Forwards one packet of the file of `LOAD DATA LOCAL`. An empty packet ends the file. */
  async #sendFile(request: WireRequest): Promise<Buffer> {
    if (request.bytes.length > 4) return request.pass(null)
    this.#isSendingFile = false
    const reply = this.channel.request((measure) => request.pass(measure))
    return (await reply.finally(() => (this.channel.isMidExchange = false))).bytes
  }

  async #handle(request: WireRequest): Promise<Buffer> {
    const { channel } = this
    const payload = readPacket(request.bytes)?.payload as Buffer
    const [command] = payload
    const pass = (measure: Measure | null): Promise<Buffer> => this.hold(channel.track(request.forward(measure)))
    if (command === commands.query && payload[1] === 0) channel.queryPrefix = [0, 1]
    // An account whose password has expired can run nothing but the statement that changes it.
    this.identity ??= await this.hold(channel.identify()).catch(() => undefined)
    if (command === commands.closeStatement) this.#statements.delete(payload.readUInt32LE(1))
    if (command === commands.closeStatement || command === commands.sendLongData) return pass(null)
    if (command === commands.prepare)
      return this.#notePrepared(readText(payload), await pass((bytes) => measurePrepared(bytes, channel.hasEof)))
    if (command === commands.fetch) return pass(measureFetched)
    const isExecution = command === commands.execute || command === commands.executeBulk
    if (!isExecution && command !== commands.query && command !== commands.reset && command !== commands.useDatabase)
      return pass(measurePacket)

    const statement = isExecution ? this.#statements.get(payload.readUInt32LE(1)) : undefined
    const sql = isExecution ? (statement?.sql ?? 'execute') : command === commands.query ? readText(payload) : null
    const text = (): string => {
      if (sql === null) return command === commands.reset ? 'resets its connection' : `use ${readText(payload)}`
      if (isExecution && statement === undefined) return 'executes a statement that was prepared before the search'
      return statement !== undefined && command === commands.execute ? fillParameters(statement, payload) : sql
    }
    const send = async (lead?: ClockShift): Promise<MysqlReply> => {
      // No query of ours fits between `LOAD DATA LOCAL` and its file.
      const shift = /^\s*load\b/i.test(sql ?? '') ? undefined : lead
      if (shift !== undefined) await shiftSessionClock(this, shift)
      const reply = await channel
        .request((measure) => request.forward(measure))
        .catch(async (error: unknown) => {
          if (shift !== undefined) await resetSessionClock(this)
          throw error
        })
      if (shift !== undefined) await resetSessionClock(this)
      const { end, columns = [] } = reply.results.at(-1) as MysqlResult
      if (statement !== undefined && columns.length > 0) statement.columns = columns
      this.#isSendingFile = channel.isMidExchange = end[0] === headers.localFile
      if (request.call !== undefined && (this.#isSendingFile || (readStatus(end) ?? 0) & statusFlags.cursor))
        request.call.run.addUnknownIo('a MySQL cursor or file transfer')
      return reply
    }
    const describe = (reply: MysqlReply): StepResult => describeResult(reply, isExecution ? (statement?.columns ?? []) : undefined)
    return this.#updateStatus(await this.perform(request, { sql, text, send, describe }))
  }

  #notePrepared(sql: string, reply: Buffer): Buffer {
    this.#statements.delete(latestId)
    if (reply[4] !== headers.ok) return reply
    const [columnCount, parameterCount] = [reply.readUInt16LE(9), reply.readUInt16LE(11)]
    const definitions = listPayloads(reply).filter((payload, i) => i > 0 && !endsRows(payload))
    const statement = { sql, parameterCount, columns: definitions.slice(parameterCount, parameterCount + columnCount) }
    for (const id of [reply.readUInt32LE(5), latestId]) this.#statements.set(id, statement)
    return reply
  }

  /**
   * Corrects the transaction flag of a reply, and returns its bytes. The status in the server's reply is outdated if the scheduler has
   * wrapped the statement in a transaction.
   */
  #updateStatus({ bytes, results }: MysqlReply): Buffer {
    const { end } = results.at(-1) as MysqlResult
    const at = findStatus(end)
    const offset = bytes.length - end.length + (at ?? 0)
    if (at !== undefined && !this.isInTransaction()) bytes[offset] = bytes.readUInt8(offset) & ~statusFlags.inTransaction
    return bytes
  }
}

function listPayloads(bytes: Buffer): Buffer[] {
  const payloads: Buffer[] = []
  for (let packet = readPacket(bytes); packet !== undefined; packet = readPacket(bytes, packet.end)) payloads.push(packet.payload)
  return payloads
}

function measurePackets(bytes: Buffer, count: number): number {
  const payloads = listPayloads(bytes).slice(0, count)
  return payloads.length < count ? 0 : payloads.reduce((length, payload) => length + 4 + payload.length, 0)
}

function measurePrepared(bytes: Buffer, hasEof: boolean): number {
  const { payload, end = 0 } = readPacket(bytes) ?? {}
  if (payload?.[0] !== headers.ok) return end
  const [columns = 0, parameters = 0] = [5, 7]
    .map((at) => payload.readUInt16LE(at))
    .map((count) => (count > 0 && hasEof ? count + 1 : count))
  return measurePackets(bytes, 1 + columns + parameters)
}

function measureFetched(bytes: Buffer): number {
  return measurePackets(bytes, listPayloads(bytes).findIndex(endsRows) + 1)
}

function fillParameters({ sql, parameterCount }: PreparedStatement, payload: Buffer): string {
  let values: unknown[] = []
  try {
    values = decodeParameters(payload, parameterCount)
  } catch {
    // Long values are sent separately, and query attributes change the layout.
  }
  return sql.replace(/'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`[^`]*`|\?/g, (token) =>
    token === '?' && values.length > 0 ? formatValue(values.shift()) : token,
  )
}

/**
 * Formats a reply for the report, as its rows or as the number of affected rows.
 * @param binaryColumns present if the rows have the binary format
 */
function describeResult({ results }: MysqlReply, binaryColumns: readonly Buffer[] | undefined): StepResult {
  const { columns, rows, end } = results.findLast((result) => result.columns !== undefined) ?? (results.at(-1) as MysqlResult)
  if (columns === undefined) {
    const count = end[0] === headers.ok ? new PayloadReader(end, 1).readLength() : 0
    return count > 0 || end.includes('Rows matched') ? describeRowCount(count) : {}
  }
  const decoded = (columns.length > 0 ? columns : (binaryColumns ?? [])).map(decodeColumn)
  if (decoded.length === 0) return describeRowCount(rows.length)
  return describeValue(rows.map((row) => (binaryColumns === undefined ? decodeTextRow : decodeBinaryRow)(row, decoded)))
}
