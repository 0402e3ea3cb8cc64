/**
 * Reads JSON one value at a time. A scanner finds the end of each value, and `JSON.parse` parses it. A slower parser takes over for large
 * integers, which `JSON.parse` would round, and for malformed text, to locate the error.
 */
import type { Value } from '../../../properties/index.ts'
import { deepNestingMessage, longNumberMessage, nestingMax, numberLengthMax } from './read-limits.ts'
import { quoted, type TextSource } from './text-source.ts'

const quote = 34
const backslash = 92

/** The length up to which a value is not checked against the limits, because it cannot reach one. */
const uncheckedLengthMax = 1 << 16

export class JsonReader {
  readonly source: TextSource
  /** The numbers of objects and keys in the most recently scanned value, used to detect duplicate keys. */
  #objects = 0
  #keys = 0
  /** An upper bound on the number of elements in the most recently scanned value. */
  #elements = 0

  constructor(source: TextSource) {
    this.source = source
  }

  /** Skips whitespace, and returns the code of the next character, or -1 at the end of the file. */
  code(): number {
    const { source } = this
    for (;;) {
      while (source.at < source.text.length) {
        const code = source.text.charCodeAt(source.at)
        if (code !== 32 && code !== 10 && code !== 13 && code !== 9) return code
        source.at++
      }
      if (source.ended) return -1
      source.fill()
    }
  }

  /** Consumes the next character if it matches, and returns whether it did. */
  take(character: string): boolean {
    if (this.code() !== character.charCodeAt(0)) return false
    this.source.at++
    return true
  }

  /** Reads the next complete value. */
  value(): Value {
    if (this.code() < 0) this.unexpected('a value')
    const length = Math.max(1, this.#scanLength())
    const { source } = this
    if (length > uncheckedLengthMax) source.requireRoom(length, this.#elements)
    const text = source.text.slice(source.at, source.at + length)
    const value = /\d{16}|\de\+?\d{3}/i.test(text) ? this.#parseExactly(text) : this.#parse(text)
    source.at += length
    return value
  }

  /**
   * Reports a syntax error.
   * @throws HistoryError that names the token at the current position and the expected one
   */
  unexpected(expected: string): never {
    if (this.code() < 0) this.source.fail(this.source.at, `the file ends, expected ${expected}; it may be truncated`)
    const found = /^(?:[\w.+-]+|.)/s.exec(this.source.text.slice(this.source.at, this.source.at + 60))?.[0] ?? ''
    this.source.fail(this.source.at, `found ${quoted(found)}, expected ${expected}`)
  }

  #parse(text: string): Value {
    try {
      const value = JSON.parse(text) as Value
      // JSON.parse silently drops duplicate keys, so compare the key counts.
      if (this.#objects === 0 || countKeys(value, this.#objects === 1) === this.#keys) return value
    } catch {
      // The exact parser reports the location of the error.
    }
    return this.#parseExactly(text)
  }

  #parseExactly(text: string): Value {
    const { source } = this
    return parseJson(text, (offset, message) => source.fail(source.at + offset, message))
  }

  /** Returns the length of the next value. For malformed text, the length extends to the point at which the error is evident. */
  #scanLength(): number {
    const { source } = this
    let depth = 0
    let inString = false
    this.#objects = 0
    this.#keys = 0
    this.#elements = 0
    for (let length = 0; ; ) {
      const { text, at } = source
      for (let offset = at + length; offset < text.length; offset++) {
        const code = text.charCodeAt(offset)
        if (inString) {
          if (code === backslash) offset++
          else if (code === quote) {
            inString = false
            length = offset + 1 - at
            if (depth === 0) return length
          }
          continue
        }
        switch (code) {
          case quote:
            inString = true
            break
          case 58:
            this.#keys++
            break
          case 91:
          case 123:
            if (code === 123) this.#objects++
            this.#elements++
            // A bracket in an impossible position means that the previous value is unterminated. Stop, or the rest of the file would be
            // buffered.
            if (++depth > nestingMax || (offset > at && !mayOpen(text, offset))) return offset + 1 - at
            break
          case 93:
          case 125:
            if (--depth <= 0) return offset + (depth < 0 ? 0 : 1) - at
            break
          case 44:
            if (depth === 0) return offset - at
            this.#elements++
            break
          case 32:
          case 10:
          case 13:
            if (depth === 0) return offset - at
            break
        }
        length = offset + 1 - at
      }
      // The buffer ended inside the value: read more text and resume.
      if (source.ended) return text.length - at
      source.requireRoom(text.length - at, this.#elements)
      source.fill()
    }
  }
}

/**
 * Yields the items of a file that holds one JSON array, or a sequence of JSON values.
 * @param what the noun for an item in error messages
 */
export function* jsonItems<T>(source: TextSource, what: string, read: (reader: JsonReader) => T): Generator<T, void, undefined> {
  const reader = new JsonReader(source)
  if (reader.take('[')) {
    yield* arrayItems(reader, what, read)
    if (reader.code() >= 0) reader.unexpected('nothing after the end of the array')
    return
  }
  while (reader.code() >= 0) yield read(reader)
}

/** Yields the items of an array whose opening bracket has been consumed, and consumes the closing one. */
export function* arrayItems<T>(reader: JsonReader, what: string, read: (reader: JsonReader) => T): Generator<T, void, undefined> {
  if (reader.take(']')) return
  for (;;) {
    yield read(reader)
    if (reader.take(']')) return
    if (!reader.take(',')) reader.unexpected(`] or , and another ${what}`)
  }
}

/** Counts the keys of all objects in a value. If it contains only one object, the members of that object are not searched. */
function countKeys(value: Value, hasOneObject: boolean): number {
  if (typeof value !== 'object' || value === null) return 0
  const members = Object.values(value)
  const own = Array.isArray(value) ? 0 : members.length
  return hasOneObject && own > 0 ? own : members.reduce<number>((sum, member) => sum + countKeys(member as Value, hasOneObject), own)
}

/** Whether an opening bracket is valid after the preceding non-space character. */
function mayOpen(text: string, offset: number): boolean {
  for (let at = offset - 1; at >= 0; at--) {
    const code = text.charCodeAt(at)
    if (code > 32) return code === 44 || code === 58 || code === 91
  }
  return true
}

/**
 * Parses one JSON value exactly: integers beyond 2^53 become bigints.
 * @param fail called with the offset of a syntax error
 */
export function parseJson(text: string, fail: (offset: number, message: string) => never): Value {
  const token = /[ \t\r\n]*([{}[\],:"]|[^\s{}[\],:"]*)/y
  let start = 0
  let mark = ''
  let depth = 0
  advance()
  const result = value()
  if (mark !== '') unexpected('the end of the value')
  return result

  function advance(): void {
    mark = token.exec(text)?.[1] ?? ''
    start = token.lastIndex - mark.length
    if (mark === '"') {
      // A regular expression would overflow the stack on a string with millions of escapes.
      let end = start + 1
      while (end < text.length && text.charCodeAt(end) !== quote) end += text.charCodeAt(end) === backslash ? 2 : 1
      mark = end < text.length ? text.slice(start, end + 1) : ''
      token.lastIndex = end + 1
    }
    if (mark === '' && start < text.length) fail(start, 'unterminated string, expected "; the input may be truncated')
  }

  function value(): Value {
    if (mark === '[') return nested(list)
    if (mark === '{') return nested(record)
    if (mark.startsWith('"')) return string()
    if (mark.length > numberLengthMax && /^-?\d/.test(mark)) fail(start, longNumberMessage)
    const read = parseLiteral(mark) ?? unexpected('a value')
    advance()
    return read.value
  }

  function nested(read: () => Value): Value {
    if (++depth > nestingMax) fail(start, deepNestingMessage)
    advance()
    const members = read()
    advance()
    depth--
    return members
  }

  function list(): Value {
    const members: Value[] = []
    while (mark !== ']') {
      if (members.length > 0) skip(',', '] or ,')
      members.push(value())
    }
    return members
  }

  function record(): Value {
    const members: { [key: string]: Value } = {}
    for (let first = true; mark !== '}'; first = false) {
      if (!first) skip(',', '} or ,')
      if (!mark.startsWith('"')) unexpected('a key in double quotes')
      const at = start
      const key = string()
      if (Object.hasOwn(members, key)) fail(at, `found ${quoted(key)} twice in one object; remove one`)
      skip(':', ':')
      Object.defineProperty(members, key, { value: value(), writable: true, enumerable: true, configurable: true })
    }
    return members
  }

  function string(): string {
    const [at, literal] = [start, mark]
    advance()
    try {
      return JSON.parse(literal) as string
    } catch {
      return fail(at, `found the string ${quoted(literal)}, expected one without line breaks or invalid escapes`)
    }
  }

  function skip(character: string, expected: string): void {
    if (mark !== character) unexpected(expected)
    advance()
  }

  function unexpected(expected: string): never {
    return fail(
      start,
      mark === '' ? `the text ends, expected ${expected}; it may be truncated` : `found ${quoted(mark)}, expected ${expected}`,
    )
  }
}

/** Parses a number, `true`, `false` or `null`. Returns null for any other token. */
function parseLiteral(text: string): { readonly value: Value } | null {
  if (/^-?(?:0|[1-9]\d*)$/.test(text)) {
    const value = Number(text)
    return { value: Number.isSafeInteger(value) ? value : BigInt(text) }
  }
  try {
    const value = JSON.parse(text) as Value
    // `1e999` is valid JSON, but overflows a double.
    return typeof value === 'number' && !Number.isFinite(value) ? null : { value }
  } catch {
    return null
  }
}
