/** Splits, decodes and encodes the messages of PostgreSQL's protocol, version 3. */
import { createRequire } from 'node:module'
import type { serialize } from 'pg-protocol'
import type { BackendMessage, CommandCompleteMessage, Field, RowDescriptionMessage } from 'pg-protocol/dist/messages.js'
import type { Parser } from 'pg-protocol/dist/parser.js'
import { findPostgresParser } from './postgres-values.ts'

/** A message with a type byte, which all have but the first of a connection. */
export interface PostgresMessage {
  readonly type: string
  readonly bytes: Buffer
}

export interface PostgresResult {
  /** The returned rows, or `undefined` if the statement has no columns. */
  readonly rows: object[] | undefined
  /** The command tag, such as `UPDATE 2`. */
  readonly tag: string
}

/** The numbers that take the place of the protocol's version in a first message. */
export const requestCodes = { cancel: 80877102, tls: 80877103, gss: 80877104 } as const

const headerLength = 5
const require = createRequire(import.meta.url)
/** The modules of pg-protocol, which are loaded on first use. Resolving one again costs more than decoding a message. */
const modules: { main?: { serialize: typeof serialize }; parser?: { Parser: typeof Parser } } = {}

export function loadSerializer(): typeof serialize {
  modules.main ??= require('pg-protocol') as { serialize: typeof serialize }
  return modules.main.serialize
}

/** Returns the complete messages at the start of `bytes`. */
export function splitMessages(bytes: Buffer): PostgresMessage[] {
  const messages: PostgresMessage[] = []
  for (let at = 0, end = findEnd(bytes, 0); end > 0; at = end, end = findEnd(bytes, at))
    messages.push({ type: String.fromCharCode(bytes[at] as number), bytes: bytes.subarray(at, end) })
  return messages
}

export function joinMessages(messages: readonly PostgresMessage[]): Buffer {
  return Buffer.concat(messages.map(({ bytes }) => bytes))
}

/** Returns the offset after the message at `start`, or 0 if it is incomplete or malformed. */
function findEnd(bytes: Buffer, start: number): number {
  const end = start + headerLength <= bytes.length ? start + 1 + bytes.readUInt32BE(start + 1) : 0
  return end >= start + headerLength && end <= bytes.length ? end : 0
}

/**
 * Returns a function that finds the end of one reply, which is the first message that satisfies `isLast`. `isLast` sees each message once.
 */
export function measureUntil(isLast: (type: string, body: Buffer) => boolean): (bytes: Buffer) => number {
  let at = 0
  return (bytes) => {
    for (let end = findEnd(bytes, at); end > 0; at = end, end = findEnd(bytes, at))
      if (isLast(String.fromCharCode(bytes[at] as number), bytes.subarray(at + headerLength, end))) return end
    return 0
  }
}

/** Returns the first strings of a message, and the offset after them. */
export function readStrings(bytes: Buffer, count: number, start: number = headerLength): [strings: string[], end: number] {
  const strings: string[] = []
  let at = start
  for (let end = bytes.indexOf(0, at); strings.length < count && end >= 0; at = end + 1, end = bytes.indexOf(0, at))
    strings.push(bytes.toString('utf8', at, end))
  return [strings, at]
}

/** Returns the parameters of a `Bind` message. Their types are unknown, so binary ones stay bytes. */
export function decodeParameters(bind: Buffer): unknown[] {
  const [, at] = readStrings(bind, 2)
  const formatCount = bind.readUInt16BE(at)
  return readValues(bind, at + 2 + 2 * formatCount).map((value, i) => {
    if (value === null || (formatCount > 0 && bind.readUInt16BE(at + 2 + 2 * (i % formatCount)) === 1)) return value
    return String(Number(String(value))) === String(value) ? Number(String(value)) : String(value)
  })
}

function readValues(bytes: Buffer, start: number): (Buffer | null)[] {
  let at = start + 2
  return Array.from({ length: bytes.readUInt16BE(start) }, () => {
    const length = bytes.readInt32BE(at)
    at += 4 + Math.max(0, length)
    return length < 0 ? null : bytes.subarray(at - length, at)
  })
}

/** Decodes a message of the server. */
export function decodeMessage<T extends BackendMessage>({ bytes }: PostgresMessage): T {
  let decoded: BackendMessage | undefined
  modules.parser ??= require('pg-protocol/dist/parser.js') as { Parser: typeof Parser }
  new modules.parser.Parser().parse(bytes, (message) => {
    decoded = message
  })
  return decoded as T
}

/** Returns the result of each statement in a reply. */
export function decodeResults(messages: readonly PostgresMessage[]): PostgresResult[] {
  const results: PostgresResult[] = []
  let fields: Field[] = []
  let rows: object[] | undefined
  for (const message of messages) {
    if (message.type === 'T') {
      fields = decodeMessage<RowDescriptionMessage>(message).fields
      rows = []
    } else if (message.type === 'D') {
      // `pg-protocol` would decode binary values as text.
      const values = readValues(message.bytes, headerLength)
      rows?.push(Object.fromEntries(fields.map((field, i) => [field.name, decodeValue(field, values[i] ?? null)])))
    } else if (message.type === 'C' || message.type === 's') {
      results.push({ rows, tag: decodeMessage<CommandCompleteMessage>(message).text ?? '' })
      rows = undefined
    }
  }
  return results
}

/** The decoders of the binary formats of `bool`, `int8`, `int2`, `int4`, `text`, `float4`, `float8` and `varchar`, keyed by type OID. */
const binaryDecoders: Readonly<Record<number, (value: Buffer) => unknown>> = {
  16: (value) => value[0] === 1,
  20: (value) => String(value.readBigInt64BE()),
  21: (value) => value.readInt16BE(),
  23: (value) => value.readInt32BE(),
  25: String,
  700: (value) => value.readFloatBE(),
  701: (value) => value.readDoubleBE(),
  1043: String,
}

function decodeValue({ dataTypeID, format }: Field, value: Buffer | null): unknown {
  if (value === null) return null
  return format === 'text' ? findPostgresParser(dataTypeID)(String(value)) : (binaryDecoders[dataTypeID]?.(value) ?? value)
}

export function encodeMessage(type: string, body: string | Buffer): PostgresMessage {
  const bytes = Buffer.concat([Buffer.from(`${type}\0\0\0\0`), Buffer.from(body)])
  bytes.writeUInt32BE(bytes.length - 1, 1)
  return { type, bytes }
}
