/** Splits the bytes of a client into requests, each of which the server answers as a whole, and describes requests and replies for reports. */
import type { DatabaseError, NotificationResponseMessage } from 'pg-protocol/dist/messages.js'
import { formatValue } from '../../../core/text/format-value.ts'
import {
  decodeMessage,
  decodeParameters,
  decodeResults,
  encodeMessage,
  type PostgresMessage,
  readStrings,
  requestCodes,
  splitMessages,
} from '../../wire/postgres-messages.ts'
import { fillParameters } from '../../wire/postgres-values.ts'
import { WireBuffer } from '../../wire/wire-buffer.ts'
import type { RelayRequest, ReplyText, RequestText } from '../relay.ts'
import type { Statement } from './statements.ts'

export type PostgresRequest = RelayRequest &
  (
    | { readonly kind: 'encryption' | 'terminate' }
    | ({ readonly kind: 'login' } & Login)
    | { readonly kind: 'cancel'; readonly pid: number }
    | MessageBatch
  )

export interface Login {
  readonly user: string
  readonly database: string
  readonly settings: ReadonlyMap<string, string>
}

/** The messages up to a Query, a Sync, a Flush or the end of a copy. */
export class MessageBatch implements RelayRequest {
  readonly kind = 'batch'
  readonly messages: PostgresMessage[] = []
  /** The statements that it executes, each with its Bind message if it has one. */
  readonly executed: { readonly statement: Statement; readonly bind?: PostgresMessage }[] = []
  /** The names of the statements that it prepares. */
  readonly prepared: string[] = []
  /** The statement that it prepares last, whose columns the reply may describe. */
  described: Statement | undefined
  /** The earlier Parse message of the unnamed statement, if the batch uses that. The relay's own queries destroy it. */
  unnamedParse: PostgresMessage | undefined

  mentions(test: (statement: Statement) => unknown): boolean {
    return this.executed.some(({ statement }) => test(statement))
  }

  /** Whether it goes on after the end of a transaction. */
  get spansTransactions(): boolean {
    return this.executed.some(({ statement: { ends } }, i) => ends === 'early' || (ends === 'last' && i < this.executed.length - 1))
  }

  /** Whether it may set a timeout, whose name can also be a parameter. */
  get mentionsTimeout(): boolean {
    return this.executed.some(({ statement, bind }) => statement.mentionsTimeout || bind?.bytes.includes('_timeout'))
  }

  /**
   * Lists the statements that have a string such as `'now'` or `'today'`, in their text or as a parameter. If that stands for a time, the
   * server takes it from its real clock. `probe` is the statement with a string in its place that is no time.
   */
  listTimeWords(): { readonly sql: string; readonly word: string; readonly probe: string }[] {
    const words = /'(now|today|tomorrow|yesterday)(\(\))?'/gi
    return this.executed.flatMap(({ statement: { sql, rewritten }, bind }) => {
      if (!/now|today|tomorrow|yesterday/i.test(rewritten + (bind?.bytes.toString('latin1') ?? ''))) return []
      const values = bind === undefined ? [] : decodeParameters(bind.bytes)
      const filled = rewritten.replace(/\$(\d+)/g, (placeholder, n) => {
        const literal = `'${values[n - 1]}'`
        return literal.match(words)?.[0] === literal ? literal : placeholder
      })
      const [word] = filled.match(words) ?? []
      return word === undefined ? [] : { sql, word, probe: filled.replace(words, "'no time'") }
    })
  }

  describe(): RequestText | undefined {
    if (this.executed.length === 0) return undefined
    const codes = this.executed.map(({ statement }) => statement.sql.replace(/\s+/g, ' ').trim())
    const filled = this.executed.map(({ bind }, i) => fillParameters(codes[i] as string, bind && decodeParameters(bind.bytes)))
    return { shown: filled.join('; '), code: codes.join('; ') }
  }
}

/** The types of the messages that end a batch: Query, FunctionCall, Sync, Flush, CopyDone and CopyFail. */
const lastTypes = 'QFSHcf'
const maxShownRows = 3
const describeNothing = (): undefined => undefined

export class RequestSplitter {
  readonly #analyze: (sql: string) => Statement
  readonly #unread: WireBuffer = new WireBuffer()
  /** The prepared statements, by name. */
  readonly #statements: Map<string, Statement> = new Map()
  #unnamedParse: PostgresMessage | undefined
  #batch: MessageBatch = new MessageBatch()
  #isLoggedIn = false

  constructor(analyze: (sql: string) => Statement) {
    this.#analyze = analyze
  }

  split(bytes: Buffer): PostgresRequest[] {
    const unread = this.#unread
    const requests: PostgresRequest[] = []
    unread.append(bytes)
    while (!this.#isLoggedIn && unread.bytes.length >= 8 && unread.bytes.length >= unread.bytes.readUInt32BE())
      requests.push(this.#readOpening(unread.take(Math.max(8, unread.bytes.readUInt32BE()))))
    for (const message of this.#isLoggedIn ? splitMessages(unread.bytes) : []) {
      unread.take(message.bytes.length)
      if (message.type === 'X') requests.push({ kind: 'terminate', describe: describeNothing })
      else this.#batch.messages.push(this.#read(message))
      if (!lastTypes.includes(message.type)) continue
      requests.push(this.#batch)
      this.#batch = new MessageBatch()
    }
    return requests
  }

  #readOpening(bytes: Buffer): PostgresRequest {
    const code = bytes.readUInt32BE(4)
    if (code === requestCodes.cancel) return { kind: 'cancel', pid: bytes.readUInt32BE(8), describe: describeNothing }
    if (code === requestCodes.tls || code === requestCodes.gss) return { kind: 'encryption', describe: describeNothing }
    this.#isLoggedIn = true
    return { kind: 'login', ...readLogin(bytes), describe: describeNothing }
  }

  /** Notes what a message prepares or executes, and returns the message that the server gets. */
  #read(message: PostgresMessage): PostgresMessage {
    const { type, bytes } = message
    const batch = this.#batch
    if (!'QPB'.includes(type)) return message
    const [[first = '', second = '']] = readStrings(bytes, type === 'Q' ? 1 : 2)
    if (type === 'B') {
      const statement = this.#statements.get(second)
      if (statement !== undefined) batch.executed.push({ statement, bind: message })
      if (second === '' && !batch.prepared.includes('')) batch.unnamedParse = this.#unnamedParse
      return message
    }
    const statement = this.#analyze(type === 'Q' ? first : second)
    const rewritten = statement.rewritten === statement.sql ? message : replaceSql(message, statement.rewritten)
    if (type === 'Q') batch.executed.push({ statement })
    else {
      this.#statements.set(first, statement)
      batch.prepared.push(first)
      batch.described = statement
      if (first === '') this.#unnamedParse = rewritten
    }
    return rewritten
  }
}

/** Reads the first message of a connection. */
export function readLogin(bytes: Buffer): Login {
  const [strings] = readStrings(bytes, Number.POSITIVE_INFINITY, 8)
  const settings = new Map<string, string>()
  for (let i = 0; i + 1 < strings.length; i += 2) settings.set(strings[i] as string, strings[i + 1] as string)
  for (const [, name = '', value = ''] of settings.get('options')?.matchAll(/(?:-c\s*|--)([\w.-]+)=((?:\\.|\S)*)/g) ?? [])
    settings.set(name.replaceAll('-', '_'), value.replace(/\\(.)/g, '$1'))
  const user = settings.get('user') ?? ''
  const database = settings.get('database') || user
  for (const name of ['user', 'database', 'options']) settings.delete(name)
  return { user, database, settings }
}

/** Returns the SQL of a Query or Parse message, and `undefined` for any other. */
export function readSql({ type, bytes }: PostgresMessage): string | undefined {
  return 'QP'.includes(type) ? readStrings(bytes, type === 'Q' ? 1 : 2)[0].at(-1) : undefined
}

export function replaceSql({ type, bytes }: PostgresMessage, sql: string): PostgresMessage {
  const [strings, end] = readStrings(bytes, type === 'Q' ? 1 : 2)
  return encodeMessage(type, Buffer.concat([Buffer.from(`${strings.with(-1, sql).join('\0')}\0`), bytes.subarray(end)]))
}

/** @param columns the RowDescription of an earlier reply, for rows that come without one */
export function describeReply(messages: readonly PostgresMessage[], columns: PostgresMessage | undefined): ReplyText | undefined {
  const error = messages.find(({ type }) => type === 'E')
  if (error !== undefined) {
    const { severity, code, message } = decodeMessage<DatabaseError>(error)
    return { shown: `${severity} ${code}: ${message}`, isEmpty: false }
  }
  const results = decodeResults(columns !== undefined && messages.some(({ type }) => type === 'D') ? [columns, ...messages] : messages)
  if (results.length === 0) return undefined
  // A script's frame would crowd out its results.
  const inner = results.filter(({ tag }) => !/^(BEGIN|SET|COMMIT)$/.test(tag))
  const texts = (inner.length > 0 ? inner : results).map(({ rows = [], tag }) => {
    const shown = rows.slice(0, maxShownRows).map((row) => formatValue(row))
    return [tag, [...shown, ...(rows.length > maxShownRows ? ['…'] : [])].join(', ')].join(' ').trim()
  })
  return { shown: texts.join('; '), isEmpty: results.every(({ rows = [], tag }) => rows.length === 0 && !/ [1-9]\d*$/.test(tag)) }
}

export function describeNotification(message: PostgresMessage): ReplyText {
  const { channel, payload } = decodeMessage<NotificationResponseMessage>(message)
  return { shown: `NOTIFY ${channel}${payload && `, ${formatValue(payload)}`}`, isEmpty: false }
}
