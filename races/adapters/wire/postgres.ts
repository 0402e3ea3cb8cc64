/** Turns the requests of any PostgreSQL client into statements for the SQL scheduler. */

import {
  decodeParameters,
  decodeResults,
  encodeMessage,
  joinMessages,
  loadSerializer,
  measureUntil,
  type PostgresMessage,
  readStrings,
  requestCodes,
  splitMessages,
} from '../../../servers/wire/postgres-messages.ts'
import { fillParameters } from '../../../servers/wire/postgres-values.ts'
import { describeRowCount, describeValue } from '../../scheduler/step-facts.ts'
import type { StepResult } from '../../scheduler/types.ts'
import type { AdapterEnvironment } from '../adapter.ts'
import type { ScheduledSql } from '../sql/sql-scheduler.ts'
import { parseSql } from '../sql/statement.ts'
import type { ClockShift } from '../sql/statement-clock.ts'
import { measureHandshake, PostgresChannel, PostgresError, type PreparedSql, throwIfFailed } from './postgres-channel.ts'
import type { Measure, WireProtocol, WireRequest } from './protocol.ts'
import { SqlProtocolState, WireSqlConnection } from './sql-connection.ts'

export function adaptPostgres({ cancellation }: AdapterEnvironment): WireProtocol {
  const shared = new SqlProtocolState('postgres', cancellation)
  return {
    recognize: (bytes) => isFirstMessage(bytes) || isStatementStart(bytes),
    accept: (wire) => new PostgresConnection(new PostgresChannel(wire), shared),
    beginRun: (run) => shared.beginRun(run),
    endRun: (run) => shared.endRun(run),
  }
}

function isFirstMessage(bytes: Buffer): boolean {
  if (bytes.length < 8 || bytes.readUInt32BE(0) !== bytes.length) return false
  return bytes.readUInt16BE(4) === 3 ? bytes.includes('user\0') : Object.values<number>(requestCodes).includes(bytes.readUInt32BE(4))
}

function isStatementStart(bytes: Buffer): boolean {
  if (!'QPBCX'.includes(bytes.toString('latin1', 0, 1))) return false
  const messages = splitMessages(bytes)
  const isValid = ({ type, bytes: message }: PostgresMessage): boolean =>
    'SHX'.includes(type) ? message.length === 5 : 'QPBCDE'.includes(type) && message.includes(0, 5)
  return messages.every(isValid) && joinMessages(messages).length === bytes.length
}

interface BoundStatement {
  readonly sql: string
  readonly bind?: Buffer
}

/** The types of the messages after which a client may wait for the server. */
const requestEnds = 'QSHXFpdcf'
/** The types of the messages that acknowledge a preparation. A client remembers them even if the statement then fails. */
const acknowledgements = '123tTn'
const connectionFailure = '08006'
const noBytes = Buffer.alloc(0)

class PostgresConnection extends WireSqlConnection<PostgresChannel> {
  /** The prepared statements, by name. */
  readonly #statements: Map<string, PreparedSql> = new Map()
  #unnamedParse: PostgresMessage | undefined
  /** The server's reply to each request of a statement. */
  readonly #replies: WeakMap<WireRequest, PostgresMessage[]> = new WeakMap()
  /** Ends the run's wait for the handshake. It is set when the handshake starts. */
  #releaseHandshake: (() => void) | undefined
  /** Whether the client has an error that the server has not sent. Like the server, we then discard its messages up to a `Sync`. */
  #isDiscarding = false
  /** Whether the server itself discards messages up to a `Sync`. */
  #isAborted = false
  #isCopying = false

  measureRequest(bytes: Buffer): number {
    if (bytes[0] !== 0) return measureUntil((type) => requestEnds.includes(type))(bytes)
    return bytes.length >= 4 && bytes.readUInt32BE(0) <= bytes.length ? bytes.readUInt32BE(0) : 0
  }

  measurePush(bytes: Buffer): number | undefined {
    return bytes[0] === 'A'.charCodeAt(0) && !this.#isCopying ? measureUntil(() => true)(bytes) : undefined
  }

  answer(request: WireRequest): Promise<Buffer> {
    const type = request.bytes.toString('latin1', 0, 1)
    if (type === '\0') return this.#start(request)
    if (type === 'p') return this.#authenticate(request)
    if (type === 'X') return this.disconnect(request)
    return new Promise((resolve, reject) => void this.enqueue(request, () => this.#handle(request, resolve)).then(resolve, reject))
  }

  encodeError(error: unknown, request: WireRequest): Buffer {
    const reply = this.#replies.get(request) ?? []
    const messages = splitMessages(request.bytes)
    const isFlush = messages.at(-1)?.type === 'H'
    // The client assumes that this has succeeded, and reuses the names.
    if (!this.#replies.has(request)) this.channel.closeStatements(messages.filter(({ type }) => type === 'C'))
    const ready = isFlush ? [] : [this.#encodeReady()]
    this.#isDiscarding = isFlush && !this.#replies.has(request)
    // The client already has the error of a failed preparation.
    if (reply[0]?.type === 'Z') return joinMessages(ready)
    const failure = reply.findIndex(({ type }) => type === 'E')
    const before = failure < 0 ? reply.filter(({ type }) => acknowledgements.includes(type)) : reply.slice(0, failure)
    return joinMessages([...before, encodeFailure(error), ...ready])
  }

  protected takesSnapshot(sql: string): boolean {
    return parseSql(sql, 'postgres').verbs.some((verb) => /^(select|insert|update|delete|merge|with|call|do|execute)$/.test(verb))
  }

  /**
   * Encodes a ReadyForQuery message with the current transaction status. The status in the server's reply is outdated if the scheduler has
   * wrapped the statement in a transaction.
   */
  #encodeReady(): PostgresMessage {
    return encodeMessage('Z', this.channel.status)
  }

  async #start(request: WireRequest): Promise<Buffer> {
    const code = request.bytes.readUInt32BE(4)
    if (code === requestCodes.cancel) return request.pass(null)
    if (code === requestCodes.tls || code === requestCodes.gss) {
      const reply = await request.pass(() => 1)
      if (String(reply) === 'S') this.wire.expectTls()
      return reply
    }
    const [strings] = readStrings(request.bytes.subarray(0, -1), Number.POSITIVE_INFINITY, 8)
    this.channel.startupParameters = Object.fromEntries(strings.flatMap((name, i) => (i % 2 === 0 ? [[name, strings[i + 1] ?? '']] : [])))
    this.channel.isMidExchange = true
    this.#releaseHandshake = this.wire.hold()
    return this.#authenticate(request)
  }

  async #authenticate(request: WireRequest): Promise<Buffer> {
    const reply = await request.pass(measureHandshake())
    const messages = this.channel.receive(reply)
    const { user = '', database = user } = this.channel.startupParameters
    const id = messages.find(({ type }) => type === 'K')?.bytes.readInt32BE(5)
    if (id !== undefined) this.identity = { id, user, database }
    if (messages.at(-1)?.type !== 'R') this.#releaseHandshake?.()
    return reply
  }

  /**
   * Handles one request of the client, and returns the reply for it.
   * @param answerEarly answers the request before the statement that it begins has ended
   */
  async #handle(first: WireRequest, answerEarly: (reply: Buffer) => void): Promise<Buffer> {
    const messages = splitMessages(first.bytes)
    const types = messages.map(({ type }) => type).join('')
    const wasCopying = this.#isCopying
    this.#isCopying &&= /^[dcfHS]+$/.test(types)
    if (this.#isCopying) return first.forward(null)
    // The client has received the end of a copy, which ends its exchange.
    if (wasCopying) this.channel.isMidExchange = false
    if (this.#isDiscarding) {
      this.#isDiscarding = !/[SQ]$/.test(types)
      return this.#isDiscarding ? noBytes : this.#encodeReady().bytes
    }
    // Our query would destroy an unnamed statement that was prepared before the search.
    if (this.identity === undefined && !usesUnnamed(messages)) await this.hold(this.#identify())
    const statements = this.#listStatements(messages)
    const parse = /^[PDC]+H$/.test(types) ? messages.findLast(({ type }) => type === 'P') : undefined
    if (this.identity !== undefined && !this.channel.isMidExchange) {
      if (parse !== undefined) return this.#execute(first, [{ sql: readStrings(parse.bytes, 2)[0][1] ?? '' }], answerEarly)
      if (statements.length > 0) return this.#execute(first, statements)
    }
    if (first.call !== undefined && /[QBF]/.test(types)) first.call.run.addUnknownIo('a PostgreSQL statement')
    await this.hold(this.#send(first))
    return this.#encodeReply(first)
  }

  /**
   * Schedules a request that executes statements, and returns its reply. A client that needs the types of the parameters asks for them
   * first, unless it has cached them. Either way the statement is one step.
   * @param answerPreparation present if `first` only asks for the types
   */
  #execute(first: WireRequest, known: readonly BoundStatement[], answerPreparation?: (reply: Buffer) => void): Promise<Buffer> {
    let [request, statements] = [first, known]
    const send: ScheduledSql<PostgresMessage[]>['send'] = async (shift, unwrap) => {
      const sendPart = async (part: WireRequest): Promise<PostgresMessage[]> => {
        const messages = splitMessages(part.bytes)
        if (messages.at(-1)?.type === 'H' && messages.some(({ type }) => type === 'E')) await unwrap?.()
        return this.#send(part, true, shift)
      }
      const reply = await sendPart(first)
      if (answerPreparation === undefined) return throwIfFailed(reply)
      const sequel = this.awaitSequel(() => result)
      answerPreparation(joinMessages(reply))
      request = (await sequel) ?? first
      if (request === first) return reply
      const bound = this.#listStatements(splitMessages(request.bytes))
      if (bound.length > 0) statements = bound
      return throwIfFailed([...reply, ...(await sendPart(request))])
    }
    const text = (): string => statements.map(({ sql, bind }) => fillParameters(sql, bind && decodeParameters(bind))).join('; ')
    const sql = known.map((statement) => statement.sql).join('\n;')
    const result: Promise<Buffer> = this.perform(first, { sql, text, send, describe }).then(() => this.#encodeReply(request))
    return result
  }

  #encodeReply(request: WireRequest): Buffer {
    return joinMessages((this.#replies.get(request) ?? []).map((message) => (message.type === 'Z' ? this.#encodeReady() : message)))
  }

  async #identify(): Promise<void> {
    // In a failed transaction this fails too, and is repeated before the next statement.
    const { statements, ...identity } = (await this.channel.identify().catch(() => undefined)) ?? {}
    if ('id' in identity) this.identity = identity
    for (const [name, statement] of Object.entries(statements ?? {})) this.#statements.set(name, statement)
  }

  /** Returns the statements that the messages execute. Fetching more rows of a portal is not one. */
  #listStatements(messages: readonly PostgresMessage[]): BoundStatement[] {
    const parsed = new Map<string, string>()
    return messages.flatMap(({ type, bytes }) => {
      const [[first = '', second = '']] = 'QPB'.includes(type) ? readStrings(bytes, 2) : [[]]
      if (type === 'P') parsed.set(first, second)
      if (type === 'B') return { sql: parsed.get(second) ?? this.#statements.get(second)?.sql ?? 'execute', bind: bytes }
      return type === 'Q' ? { sql: first } : []
    })
  }

  /**
   * Sends a request, and resolves to the reply. `#replies` gets what the client should see of it.
   * @param needsColumns whether to ask for the columns of the result if the client does not
   */
  async #send(request: WireRequest, needsColumns = false, shift?: ClockShift): Promise<PostgresMessage[]> {
    const { channel } = this
    const own = new Set<PostgresMessage>()
    const messages = splitMessages(request.bytes).flatMap((message) => {
      const { parse, sent } = this.#translate(message, shift)
      if (parse === undefined) return sent
      own.add(parse)
      return [parse, sent]
    })
    const execute = messages.findLast(({ type }) => type === 'E')
    const addsDescription = needsColumns && execute !== undefined && !messages.some(({ type }) => type === 'D')
    if (addsDescription) {
      const bytes = loadSerializer().describe({ type: 'P', name: readStrings(execute.bytes, 1)[0][0] ?? '' })
      messages.splice(messages.indexOf(execute), 0, { type: 'D', bytes })
    }
    const forwarded = request.forward(measureReply(messages, this.#isAborted), joinMessages(messages))
    const reply = await channel.track(forwarded.then((bytes) => channel.receive(bytes)))
    const last = reply.at(-1)?.type
    if (last !== undefined) this.#isAborted = last === 'E'
    this.#isCopying = last === 'G' || last === 'W'
    const stream = this.#isCopying ? 'COPY stream' : reply.some(({ type }) => type === 's') ? 'cursor or stream' : undefined
    if (stream !== undefined && request.call !== undefined) request.call.run.addUnknownIo(`a PostgreSQL ${stream}`)
    const parses = messages.filter(({ type }) => type === 'P')
    const ours = reply.filter(({ type }) => type === '1').filter((_, i) => own.has(parses[i] as PostgresMessage))
    if (addsDescription) ours.push(...reply.filter(({ type }) => 'Tn'.includes(type)).slice(0, 1))
    this.#replies.set(
      request,
      reply.filter((message) => !ours.includes(message)),
    )
    return reply
  }

  /**
   * Returns the message that the server gets in place of the client's, and a `Parse` of ours that must precede it. A statement with a lead
   * runs as the unnamed one, so the client's prepared statements keep their texts.
   */
  #translate(
    message: PostgresMessage,
    shift: ClockShift | undefined,
  ): { readonly sent: PostgresMessage; readonly parse?: PostgresMessage } {
    const { type, bytes } = message
    if (!'PBQ'.includes(type)) return { sent: message }
    const [[first = '', second = ''], end] = readStrings(bytes, 2)
    if (type === 'Q') {
      const shifted = shift?.rewrite(first) ?? first
      return { sent: shifted === first ? message : encodeMessage(type, `${shifted}\0`) }
    }
    if (type === 'P') {
      const types = Array.from({ length: bytes.readUInt16BE(end) }, (_, i) => bytes.readUInt32BE(end + 2 + 4 * i))
      this.#statements.set(first, { sql: second, types })
      if (first === '') [this.#unnamedParse, this.channel.hasLostUnnamed] = [message, false]
      return { sent: message }
    }
    const { sql = '', types = [] } = this.#statements.get(second) ?? {}
    const text = shift?.rewrite(sql) ?? sql
    if (text !== sql) {
      this.channel.hasLostUnnamed = true
      const sent = encodeMessage(type, Buffer.concat([Buffer.from(`${first}\0\0`), bytes.subarray(end)]))
      return { sent, parse: { type: 'P', bytes: loadSerializer().parse({ text, types }) } }
    }
    if (second !== '' || !this.channel.hasLostUnnamed || this.#unnamedParse === undefined) return { sent: message }
    this.channel.hasLostUnnamed = false
    return { sent: message, parse: { ...this.#unnamedParse } }
  }
}

/** Returns whether the messages refer to an unnamed statement that they have not prepared. */
function usesUnnamed(messages: readonly PostgresMessage[]): boolean {
  const first = messages.find(({ type, bytes }) => (type === 'P' && bytes[5] === 0) || (type === 'B' && readStrings(bytes, 2)[0][1] === ''))
  return first?.type === 'B'
}

/**
 * Returns a function that finds the end of the reply to a request, or null if no reply is due.
 * @param isAborted whether the server discards everything up to a `Sync`
 */
function measureReply(request: readonly PostgresMessage[], isAborted: boolean): Measure | null {
  const last = request.at(-1)?.type ?? ''
  if ('QSF'.includes(last)) return measureUntil((type) => 'ZGW'.includes(type))
  // After a `Flush`, the reply ends with the last acknowledgement or an error.
  let due = request.filter(({ type }) => 'PBCDE'.includes(type)).length
  return due === 0 || isAborted ? null : measureUntil((type) => 'EGW'.includes(type) || ('123TnCsI'.includes(type) && --due === 0))
}

function describe(reply: readonly PostgresMessage[]): StepResult {
  const { rows, tag = '' } = decodeResults(reply).at(-1) ?? {}
  const count = / (\d+)$/.exec(tag)?.[1]
  return rows !== undefined ? describeValue(rows) : count === undefined ? {} : describeRowCount(Number(count))
}

function encodeFailure(error: unknown): PostgresMessage {
  if (error instanceof PostgresError && error.code === error.original.code) return error.original
  const { code = connectionFailure, message } = error as Error & { code?: string }
  return encodeMessage('E', `SERROR\0VERROR\0C${code}\0M${message}\0\0`)
}
