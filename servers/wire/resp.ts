/** Encodes and decodes the messages of RESP 2 and 3, the protocol of Redis. */

/** Maps the type byte of each aggregate to the number of elements per counted item. A map (`%`) counts pairs. */
const aggregates: Readonly<Record<string, number>> = { '*': 1, '~': 1, '>': 1, '%': 2 }
/** The type bytes of the RESP values whose content is preceded by its length, such as bulk strings. */
const blobs = '$=!'
const lineFeed = 10

/** The encoding of each decoded object, which keeps the distinctions that its value lacks, as between a map and an array. */
const encodings = new WeakMap<object, Buffer>()

export function isRequest(bytes: Buffer): boolean {
  return /^\*[1-9]\d*\r\n\$\d+\r\n/.test(bytes.toString('latin1', 0, 32))
}

/** Returns the length of the first message, or 0 if it is incomplete. */
export function measureMessage(bytes: Buffer): number {
  let at = 0
  for (let remaining = 1; remaining > 0; remaining--) {
    const header = readHeader(bytes, at)
    if (header === undefined || header.end > bytes.length) return 0
    remaining += header.elementCount
    at = header.end
  }
  return at
}

/** Returns a message as buffers, numbers, nulls, errors and arrays. A map is a flat array. */
export function decodeMessage(bytes: Buffer): unknown {
  let at = 0
  const decode = (): unknown => {
    const start = at
    const { type, number, from, elementCount, end } = readHeader(bytes, at) as Header
    at = end
    if (type === '_' || (number === -1 && '$*'.includes(type))) return null
    if (type === ':' && Number.isSafeInteger(number)) return number
    const data = bytes.subarray(from, end - 2)
    const value = type in aggregates ? Array.from({ length: elementCount }, decode) : '-!'.includes(type) ? new Error(String(data)) : data
    encodings.set(value, bytes.subarray(start, at))
    return value
  }
  return decode()
}

/** Returns the words of a whole request, with one character per byte. */
export function decodeWords(bytes: Buffer): string[] {
  let { elementCount, end } = readHeader(bytes, 0) as Header
  const words: string[] = []
  for (; elementCount > 0; elementCount--) {
    const word = readHeader(bytes, end) as Header
    words.push(bytes.toString('latin1', word.from, word.end - 2))
    end = word.end
  }
  return words
}

export function encodeRequest(name: string, args: readonly (string | Buffer)[]): Buffer {
  const parts = [name, ...args].flatMap((arg) => [`$${Buffer.byteLength(arg)}\r\n`, arg, '\r\n'])
  return Buffer.concat([`*${args.length + 1}\r\n`, ...parts].map((part) => (typeof part === 'string' ? Buffer.from(part) : part)))
}

/** Encodes a value of `decodeMessage`, an array of such values, or any error. */
export function encodeReply(reply: unknown, version: number): Buffer {
  const encoding = encodings.get(reply as object)
  if (encoding !== undefined) return encoding
  if (Array.isArray(reply)) return Buffer.concat([Buffer.from(`*${reply.length}\r\n`), ...reply.map((one) => encodeReply(one, version))])
  if (reply instanceof Error) return Buffer.from(`-ERR ${reply.message.replace(/\s+/g, ' ')}\r\n`)
  return Buffer.from(typeof reply === 'number' ? `:${reply}\r\n` : version === 2 ? '$-1\r\n' : '_\r\n')
}

/** A value whose strings have one character per byte. A buffer is encoded already. */
export type RespValue = string | number | null | Buffer | readonly RespValue[]

/** Encodes strings as bulk strings. An array of strings is a request. */
export function encodeValue(value: RespValue, version = 2): Buffer {
  const encode = (one: RespValue): string => {
    if (typeof one === 'string') return `$${one.length}\r\n${one}\r\n`
    if (Array.isArray(one)) return `*${one.length}\r\n${one.map(encode).join('')}`
    return (Buffer.isBuffer(one) ? one : encodeReply(one, version)).toString('latin1')
  }
  return Buffer.isBuffer(value) ? value : Buffer.from(encode(value), 'latin1')
}

/** Turns an encoded array into a map, a set or a push, which RESP 2 lacks. Any other message stays as it is. */
export function retypeArray(bytes: Buffer, type: '%' | '~' | '>', version: number): Buffer {
  const header = readHeader(bytes, 0) as Header
  if (version === 2 || header.type !== '*') return bytes
  return Buffer.concat([Buffer.from(`${type}${header.number / (aggregates[type] as number)}\r\n`), bytes.subarray(header.end)])
}

/** Returns the encoded elements of a message. Only aggregates have any. */
export function splitElements(bytes: Buffer): Buffer[] {
  let { elementCount, end } = readHeader(bytes, 0) as Header
  const elements: Buffer[] = []
  for (; elementCount > 0; elementCount--) {
    const start = end
    end += measureMessage(bytes.subarray(start))
    elements.push(bytes.subarray(start, end))
  }
  return elements
}

interface Header {
  readonly type: string
  /** The first line as a number, if it is one. */
  readonly number: number
  /** The offset of a blob's content, or else of the first line's. */
  readonly from: number
  readonly elementCount: number
  /** The offset after that content and its line end, which may lie beyond the bytes. */
  readonly end: number
}

/** Reads a value up to its elements. Returns `undefined` if its first line is incomplete. */
function readHeader(bytes: Buffer, at: number): Header | undefined {
  // No first line contains a line feed, and a search for one byte is much faster.
  const lineEnd = bytes.indexOf(lineFeed, at) - 1
  if (lineEnd < 0) return undefined
  const type = String.fromCharCode(bytes[at] as number)
  const number = Number(bytes.toString('latin1', at + 1, lineEnd))
  const [from, to] = blobs.includes(type) && number >= 0 ? [lineEnd + 2, lineEnd + 2 + number] : [at + 1, lineEnd]
  const elementCount = number > 0 ? number * (aggregates[type] ?? 0) : 0
  return { type, number, from, elementCount, end: to + 2 }
}
