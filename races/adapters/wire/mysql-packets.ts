/** Splits, decodes and encodes the packets of the protocol of MariaDB and MySQL. It does not need the capabilities of the handshake. */

export const commands = {
  quit: 0x01,
  useDatabase: 0x02,
  query: 0x03,
  ping: 0x0e,
  changeUser: 0x11,
  prepare: 0x16,
  execute: 0x17,
  sendLongData: 0x18,
  closeStatement: 0x19,
  fetch: 0x1c,
  reset: 0x1f,
  executeBulk: 0xfa,
} as const

/** The first bytes of replies. */
export const headers = { ok: 0x00, moreAuthentication: 0x01, localFile: 0xfb, end: 0xfe, error: 0xff } as const

export const statusFlags = { inTransaction: 1, autocommit: 2, moreResults: 8, cursor: 0x40 } as const

export interface MysqlColumn {
  readonly name: string
  readonly type: number
  readonly isUnsigned: boolean
  readonly isBinary: boolean
}

export interface MysqlResult {
  /** The column definitions. They are absent if the statement has no result set, and empty if the client has cached them. */
  readonly columns?: readonly Buffer[]
  readonly rows: readonly Buffer[]
  /** The payload that ends the result. */
  readonly end: Buffer
  /** Whether an EOF packet follows the columns. */
  readonly hasEof?: boolean
}

const maxPayloadLength = 0xffffff
const eofLength = 5

/** Returns the payload of the packet at `start`, joined with its continuations, and the offset after it. */
export function readPacket(bytes: Buffer, start = 0): { readonly payload: Buffer; readonly end: number } | undefined {
  const parts: Buffer[] = []
  for (let at = start; at + 4 <= bytes.length; ) {
    const length = bytes.readUIntLE(at, 3)
    const end = at + 4 + length
    if (end > bytes.length) break
    parts.push(bytes.subarray(at + 4, end))
    if (length < maxPayloadLength) return { payload: parts.length === 1 ? (parts[0] as Buffer) : Buffer.concat(parts), end }
    at = end
  }
  return undefined
}

export function measurePacket(bytes: Buffer): number {
  return readPacket(bytes)?.end ?? 0
}

export function encodePacket(sequence: number, ...parts: readonly (Uint8Array | readonly number[] | string)[]): Buffer {
  const packet = Buffer.concat([[0, 0, 0, sequence], ...parts].map((part) => Buffer.from(part as string)))
  packet.writeUIntLE(packet.length - 4, 0, 3)
  return packet
}

/** Reads the fields of a payload in turn. */
export class PayloadReader {
  at: number
  readonly #payload: Buffer

  constructor(payload: Buffer, start = 0) {
    this.at = start
    this.#payload = payload
  }

  readBytes(length: number): Buffer {
    this.at += length
    return this.#payload.subarray(this.at - length, this.at)
  }

  /** Reads a length-encoded integer. Returns -1 for the mark of `NULL`. */
  readLength(): number {
    const first = this.readBytes(1).readUInt8()
    if (first <= 0xfb) return first === 0xfb ? -1 : first
    return first === 0xfe ? Number(this.readBytes(8).readBigUInt64LE()) : this.readBytes(first - 0xfa).readUIntLE(0, first - 0xfa)
  }

  readString(): Buffer | null {
    const length = this.readLength()
    return length < 0 ? null : this.readBytes(length)
  }
}

/** Returns the offset of the status flags in an OK or EOF payload, or `undefined` for another payload. */
export function findStatus(payload: Buffer): number | undefined {
  if (payload[0] !== headers.ok && payload[0] !== headers.end) return undefined
  if (isEof(payload)) return 3
  const reader = new PayloadReader(payload, 1)
  reader.readLength()
  reader.readLength()
  return reader.at
}

export function readStatus(payload: Buffer): number | undefined {
  const at = findStatus(payload)
  return at === undefined ? undefined : payload.readUInt16LE(at)
}

function isEof(payload: Buffer): boolean {
  return payload[0] === headers.end && payload.length === eofLength
}

/** Parses the reply to a statement as its bytes arrive. */
export class ResultParser {
  readonly results: MysqlResult[] = []
  readonly #steps: Generator<void, void, Buffer> = this.#parse()
  #at = 0

  constructor() {
    this.#steps.next()
  }

  /** Returns the length of the reply in `bytes`, or 0 while it is incomplete. It keeps state, and so serves only one reply. */
  readonly measure = (bytes: Buffer): number => {
    for (let packet = readPacket(bytes, this.#at); packet !== undefined; packet = readPacket(bytes, this.#at)) {
      this.#at = packet.end
      if (this.#steps.next(packet.payload).done) return packet.end
    }
    return 0
  };

  *#parse(): Generator<void, void, Buffer> {
    for (let hasMore = true; hasMore; ) {
      const first = yield
      const isResultSet = ![headers.ok, headers.error, headers.localFile].some((header) => header === first[0]) && !isEof(first)
      const result = isResultSet ? yield* parseResultSet(first) : { rows: [], end: first }
      this.results.push(result)
      hasMore = ((readStatus(result.end) ?? 0) & statusFlags.moreResults) !== 0
    }
  }
}

function* parseResultSet(first: Buffer): Generator<void, MysqlResult, Buffer> {
  const reader = new PayloadReader(first)
  const count = reader.readLength()
  const columns: Buffer[] = []
  // MariaDB adds a byte that says whether the definitions follow.
  while (first[reader.at] !== 0 && columns.length < count) columns.push(yield)
  let payload = yield
  const hasEof = isEof(payload)
  if (hasEof && !((readStatus(payload) ?? 0) & statusFlags.cursor)) payload = yield
  const rows: Buffer[] = []
  for (; !endsRows(payload); payload = yield) rows.push(payload)
  return { columns, rows, end: payload, hasEof }
}

export function endsRows(payload: Buffer): boolean {
  return payload[0] === headers.error || (payload[0] === headers.end && payload.length < maxPayloadLength)
}

export function decodeColumn(payload: Buffer): MysqlColumn {
  const reader = new PayloadReader(payload)
  const [, , , , name] = Array.from({ length: 5 }, () => reader.readString())
  // MariaDB can insert metadata before the fields of fixed length.
  const fixed = payload.subarray(-12)
  return {
    name: String(name),
    type: fixed.readUInt8(6),
    isUnsigned: (fixed.readUInt16LE(7) & 0x20) !== 0,
    isBinary: fixed.readUInt16LE(0) === 63,
  }
}

/** Maps the code of each integer column type to its length in bytes in the binary protocol. */
const integerLengths: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 }
const types = { float: 4, double: 5, null: 6 }
const dateTypes = [7, 10, 12]
/** The lowest code in the range of column types that are sent as strings. `VARCHAR` and `BIT` are strings too. */
const firstStringType = 247

export function decodeTextRow(payload: Buffer, columns: readonly MysqlColumn[]): object {
  const reader = new PayloadReader(payload)
  return Object.fromEntries(columns.map((column) => [column.name, decodeText(reader.readString(), column)]))
}

function decodeText(value: Buffer | null, { type, isBinary }: Omit<MysqlColumn, 'name'>): unknown {
  if (value === null || (isBinary && (type >= firstStringType || type === 15 || type === 16))) return value
  const text = String(value)
  return type === types.float || type === types.double || (type in integerLengths && Number.isSafeInteger(Number(text)))
    ? Number(text)
    : text
}

export function decodeBinaryRow(payload: Buffer, columns: readonly MysqlColumn[]): object {
  const reader = new PayloadReader(payload, 1)
  const nulls = reader.readBytes((columns.length + 9) >> 3)
  return Object.fromEntries(columns.map((column, i) => [column.name, hasBit(nulls, i + 2) ? null : readBinary(reader, column)]))
}

/** Returns the parameters of a request to execute a prepared statement, or none if the client has sent their types only earlier. */
export function decodeParameters(payload: Buffer, count: number): unknown[] {
  const reader = new PayloadReader(payload, 10)
  const nulls = reader.readBytes((count + 7) >> 3)
  if (reader.readBytes(1)[0] !== 1) return []
  return Array.from({ length: count }, () => reader.readBytes(2)).map(([type = 0, flags], i) =>
    hasBit(nulls, i) ? null : readBinary(reader, { type, isUnsigned: flags === 0x80, isBinary: type >= 249 && type <= 252 }),
  )
}

function hasBit(bitmap: Buffer, index: number): boolean {
  return ((bitmap[index >> 3] ?? 0) & (1 << (index & 7))) !== 0
}

function readBinary(reader: PayloadReader, column: Omit<MysqlColumn, 'name'>): unknown {
  const { type, isUnsigned } = column
  const length = integerLengths[type]
  if (length !== undefined) {
    const unsigned = BigInt(`0x${Buffer.from(reader.readBytes(length)).reverse().toString('hex')}`)
    return decodeText(Buffer.from(String(isUnsigned ? unsigned : BigInt.asIntN(8 * length, unsigned))), column)
  }
  if (type === types.float) return reader.readBytes(4).readFloatLE()
  if (type === types.double) return reader.readBytes(8).readDoubleLE()
  const value = type === types.null ? null : reader.readString()
  if (value === null || !dateTypes.includes(type)) return decodeText(value, column)
  const [month, day, hour, minute, second] = [2, 3, 4, 5, 6].map((at) => String(value[at] ?? 0).padStart(2, '0'))
  return `${value.length === 0 ? 0 : value.readUInt16LE()}-${month}-${day} ${hour}:${minute}:${second}`
}
