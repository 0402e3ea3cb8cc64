/**
 * Parses EDN, Clojure's data notation, into plain values. Integers keep every digit. Keywords become strings with their colon (`":x"`),
 * except as map keys. Lists, vectors and sets become arrays. Characters, symbols, ratios and `##Inf` become strings. Tags, metadata and
 * forms after `#_` are dropped.
 * Source: the edn format specification (edn-format/edn).
 */
import { sortBy } from '../../../core/collections.ts'
import { keyOf } from '../../../core/value.ts'
import type { Value } from '../../../properties/index.ts'
import { parseEdnNumber } from './edn-number.ts'
import { apostrophe, backslash, characterClasses, closers, colon, EdnScanner, hash, quote } from './edn-scanner.ts'
import { deepNestingMessage, longNumberMessage, nestingMax, numberLengthMax } from './read-limits.ts'
import { needMore, quoted } from './text-source.ts'

const namedCharacters: Readonly<Record<string, string>> = {
  newline: '\n',
  return: '\r',
  space: ' ',
  tab: '\t',
  formfeed: '\f',
  backspace: '\b',
}
const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '"': '"', '\\': '\\', b: '\b', f: '\f', '/': '/' }

/**
 * Parses EDN values from incrementally loaded text. Call its methods inside the callback of `element`, as in
 * `reader.element(() => reader.value())`, which retries with more text if the buffer ends in the middle of a value.
 */
export class EdnReader extends EdnScanner {
  #depth = 0

  override element<T>(parse: () => T): T {
    return super.element(() => {
      this.#depth = 0
      return parse()
    })
  }

  value(): Value {
    this.countElement()
    this.skip()
    const code = this.code()
    switch (code) {
      case quote:
        return this.#string()
      case colon:
        return this.token()
      case 40:
      case 91:
        return this.#list(this.pos + 1, closers[code] as number)
      case 123:
        return this.#map()
      case hash:
        return this.#dispatch()
      case backslash:
        return this.#character()
      case 41:
      case 93:
      case 125:
      case -1:
        return this.unexpected('a value')
      default:
        if (code >= 48 && code <= 57) return this.#number()
        return this.#symbol(code)
    }
  }

  /** Reads a value, and strips the colon if it is a keyword. */
  name(): Value {
    this.skip()
    if (this.code() !== colon) return this.value()
    const start = this.pos + 1
    this.pos = this.tokenEnd(start)
    return this.text.slice(start, this.pos)
  }

  #number(): Value {
    const text = this.text
    const start = this.pos
    let value = 0
    let end = start
    for (; end < text.length; end++) {
      const digit = text.charCodeAt(end) - 48
      if (digit < 0 || digit > 9) break
      value = value * 10 + digit
    }
    const code = this.codeAt(end)
    const isPlain = end - start <= 15 && (end === text.length || (code < 128 && characterClasses[code] !== 0))
    if (!isPlain || (end - start > 1 && text.charCodeAt(start) === 48)) return this.#anyNumber()
    this.pos = end
    return value
  }

  #anyNumber(): Value {
    const start = this.pos
    const token = this.token()
    if (token.length > numberLengthMax) this.fail(longNumberMessage, start)
    return parseEdnNumber(token) ?? this.fail(`found ${quoted(token)}, expected a number that a double can hold, or an integer`, start)
  }

  #symbol(code: number): Value {
    const next = this.codeAt(this.pos + 1)
    if ((code === 43 || code === 45) && next >= 48 && next <= 57) return this.#anyNumber()
    const token = this.token()
    switch (token) {
      case 'nil':
        return null
      case 'true':
        return true
      case 'false':
        return false
      default:
        return token
    }
  }

  #string(): string {
    const text = this.text
    const start = this.pos
    let value = ''
    let from = start + 1
    for (let at = from; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === quote) {
        this.pos = at + 1
        return value + text.slice(from, at)
      }
      if (code !== backslash) continue
      const letter = text.charAt(at + 1)
      const hex = letter === 'u' ? text.slice(at + 2, at + 6) : ''
      if (at + 5 >= text.length && !this.source.ended) throw needMore
      const character = /^[\da-fA-F]{4}$/.test(hex) ? String.fromCharCode(Number.parseInt(hex, 16)) : escapes[letter]
      if (character === undefined) this.fail(`found \\${quoted(letter)}, expected an escape such as \\n, \\" or \\u0041`, at)
      // Each concatenation allocates as much as an element does.
      this.countElement()
      value += text.slice(from, at) + character
      at += 1 + hex.length
      from = at + 1
    }
    return this.failUnterminatedString()
  }

  #character(): string {
    const start = this.pos
    const name = this.characterName()
    if (/^u[\da-fA-F]{4}$/.test(name)) return String.fromCharCode(Number.parseInt(name.slice(1), 16))
    const character = [...name].length === 1 ? name : namedCharacters[name]
    return character ?? this.fail(`found \\${quoted(name)}, expected a character such as \\a or \\newline`, start)
  }

  #list(from: number, closer: number): Value[] {
    const start = this.pos
    this.#enter(start)
    this.pos = from
    const values: Value[] = []
    for (;;) {
      this.skip()
      const code = this.code()
      if (code === closer) break
      if (code < 0) this.#failUnclosed(start, closer)
      values.push(this.value())
    }
    this.pos++
    this.#depth--
    return values
  }

  #map(): Value {
    const start = this.pos
    this.#enter(start)
    this.pos++
    const entries: { [key: string]: Value } = {}
    const strings = new Set<string>()
    for (;;) {
      this.skip()
      const code = this.code()
      if (code === 125) break
      if (code < 0) this.#failUnclosed(start, 125)
      const at = this.pos
      const name = this.name()
      const isString = code === quote
      let key = typeof name === 'string' ? name : keyOf(name)
      if (Object.hasOwn(entries, key)) {
        if (strings.has(key) === isString) this.fail(`found the key ${quoted(key)} twice in a map`, at)
        // If the string key "a" or "1" collides with `:a` or 1, the string keeps its quotes, in either order.
        const exact = JSON.stringify(key)
        if (isString) key = exact
        else setOwnProperty(entries, exact, entries[key] as Value)
      }
      if (isString) strings.add(key)
      setOwnProperty(entries, key, this.value())
    }
    this.pos++
    this.#depth--
    return entries
  }

  #dispatch(): Value {
    const next = this.codeAt(this.pos + 1)
    // Sets are sorted, because their printed order is arbitrary.
    if (next === 123) return sortBy(this.#list(this.pos + 2, 125), (element) => keyOf(element))
    if (next === hash || next === apostrophe) return this.token()
    if (next === quote) {
      this.pos++
      return this.#pattern()
    }
    const start = this.pos
    this.skipTags()
    if (this.pos === start) return this.unexpected('a value')
    return this.value()
  }

  /** Reads a regular expression literal, leaving its backslashes as they are. */
  #pattern(): string {
    const start = this.pos
    this.skipString()
    return this.text.slice(start + 1, this.pos - 1)
  }

  #enter(start: number): void {
    if (++this.#depth > nestingMax) this.fail(deepNestingMessage, start)
  }

  #failUnclosed(start: number, closer: number): never {
    this.fail(`the file ends inside the collection that starts here, expected ${String.fromCharCode(closer)}; it may be truncated`, start)
  }
}

/** Sets an own property, even if the key is `__proto__`. */
function setOwnProperty(record: { [key: string]: Value }, key: string, value: Value): void {
  if (key === '__proto__') Object.defineProperty(record, key, { value, writable: true, enumerable: true, configurable: true })
  else record[key] = value
}
