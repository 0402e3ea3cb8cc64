/**
 * Hash consing of plain data. Each distinct value is an integer, its term, and each list or record is stored once, as the terms of its
 * members in a flat array. Comparing, inspecting and patching values then allocates no strings or objects, and most values are never
 * decoded.
 *
 * Invariants:
 * - Two values have the same term exactly if they are equal as JSON data, ignoring key order. -0 equals 0.
 * - A primitive's term is negative. The term of a list or record is its positive offset in the array.
 * - Terms are immutable and never freed.
 */
import { isDraft } from 'immer'
import { isPlainContainer, isSorted } from '../../core/canonical-key.ts'
import { UserError } from '../../core/errors.ts'
import { extended, GrowingArray } from '../../core/growing-array.ts'
import { type Json, plain, type Reveal } from '../../core/json.ts'

/** Stands for an absent member. */
export const noTerm = 0

/** A member name, resolved for both records (`name`, its term) and lists (`index`). */
export interface TermKey {
  readonly name: number
  /** The name as an array index, or -1 if it is not one. */
  readonly index: number
}

/**
 * A cache of the decoded objects at one position within values. It is per position so that two equal parts of one value never share an
 * object.
 */
interface DecodeCache {
  readonly byTerm: Map<number, Json>
  /** The caches of the members, indexed by their word offset within the term. */
  readonly members: DecodeCache[]
}

export class TermTable {
  // A list is a header of 2 * length + 1, followed by its elements. A record is a header of 2 * the number of words that follow, and then
  // pairs of name and member, sorted by name. The word before a header is the term's depth.
  #words: Int32Array = new Int32Array(1024)
  #end = 1
  /** An open-addressing hash table of pairs of hash and term. */
  #index: Int32Array = new Int32Array(2 * 256)
  #count = 0
  readonly #primitives: Json[] = []
  readonly #ofPrimitives: Map<unknown, number> = new Map()
  /** The results of `ofFrozen`. */
  readonly #ofFrozen: WeakMap<object, number> = new WeakMap()
  /** Recently decoded values. */
  #decoded: DecodeCache = createDecodeCache()
  #decodedWords = 0
  /** The members of the lists and records under construction. */
  readonly stack: GrowingArray = new GrowingArray(Int32Array)

  get bytes(): number {
    return this.#words.byteLength + this.#index.byteLength
  }

  /** The storage of lists and records, for decoders. It is replaced when it grows. */
  get words(): Int32Array {
    return this.#words
  }

  /** The interned primitives. The value of a primitive's term is at index `~term`. */
  get primitives(): readonly Json[] {
    return this.#primitives
  }

  /**
   * Returns the term of a value that may have parts in common with the term `similar`. Parts that are equal and in the same place are only
   * compared, not hashed. Freezes nothing, and returns `noTerm` unless the value is plain data.
   */
  ofSimilar(value: unknown, similar: number): number {
    // A getter or a proxy in the value may intern another value meanwhile.
    const { length } = this.stack
    try {
      return this.#encodeSimilar(value, similar)
    } catch (error) {
      // The value may be circular.
      if (error instanceof RangeError) return noTerm
      throw error
    } finally {
      this.stack.length = length
    }
  }

  /** Returns the term of deeply frozen plain data, such as an interned message, by its identity. Returns `noTerm` for any other value. */
  ofFrozen(value: unknown): number {
    if (typeof value !== 'object' || value === null) return noTerm
    const known = this.#ofFrozen.get(value)
    if (known !== undefined || Object.isExtensible(value)) return known ?? noTerm
    const term = this.ofSimilar(value, noTerm)
    if (term === noTerm || !isDeeplyFrozen(value)) return noTerm
    this.#ofFrozen.set(value, term)
    return term
  }

  /**
   * Returns the term of a value, resolving proxies with `reveal`. Freezes the same objects as `plain` would.
   * @throws UserError `not-plain-data`, naming `path` and the offending member
   */
  of(value: unknown, path: string = 'value', reveal?: Reveal): number {
    const term = this.#tryEncode(value, reveal)
    if (term !== noTerm) return term
    // The slow path, for immer drafts and for locating an invalid member.
    const checked = this.#tryEncode(plain(value, path, reveal), undefined)
    if (checked === noTerm) throw new UserError('not-plain-data', `${path} is nested too deeply`)
    return checked
  }

  /**
   * Decodes a term into frozen data. Repeated calls may return different objects. Equal parts of a value are always different objects,
   * because they end up in messages and traces, where `indexOf` or a `Set` would notice sharing.
   */
  value(term: number): Json {
    if (this.#decodedWords > decodedWordsMax) {
      this.#decoded = createDecodeCache()
      this.#decodedWords = 0
    }
    return this.#decode(term, this.#decoded, 0)
  }

  key(name: string): TermKey {
    return { name: this.ofPrimitive(name), index: /^(0|[1-9]\d{0,8})$/.test(name) ? Number(name) : -1 }
  }

  isList(term: number): boolean {
    return term > 0 && ((this.#words[term] as number) & 1) === 1
  }

  /** Returns the number of levels of lists and records in a term, which is 0 for a primitive. */
  depthOf(term: number): number {
    return term > 0 ? (this.#words[term - 1] as number) : 0
  }

  /** Returns the number of elements of a list. */
  length(list: number): number {
    return (this.#words[list] as number) >> 1
  }

  member(term: number, { name, index }: TermKey): number {
    if (term <= 0) return noTerm
    const words = this.#words
    const head = words[term] as number
    if ((head & 1) === 1) return index >= 0 && index < head >> 1 ? (words[term + 1 + index] as number) : noTerm
    for (let at = term + 1, end = at + (head >> 1); at < end; at += 2) if (words[at] === name) return words[at + 1] as number
    return noTerm
  }

  /** Returns the term of the list of a record's member names. */
  names(record: number): number {
    const from = this.stack.length
    const end = record + 1 + ((this.#words[record] as number) >> 1)
    for (let at = record + 1; at < end; at += 2) this.stack.push(this.#words[at] as number)
    return this.internTop(from, 1)
  }

  /**
   * Returns a list or record with the members at `keys` replaced. In a record, `noTerm` removes a member. A list is resized to `length`
   * unless that is -1.
   */
  with(term: number, keys: readonly TermKey[], members: readonly number[], length: number): number {
    const stack = this.stack
    const from = stack.length
    const head = term > 0 ? (this.#words[term] as number) : 0
    for (let i = 1; i <= head >> 1; i++) stack.push(this.#words[term + i] as number)
    if ((head & 1) === 0) for (let i = 0; i < keys.length; i++) this.#put(from, (keys[i] as TermKey).name, members[i] as number)
    else {
      while (stack.length < from + length) stack.push(this.ofPrimitive(null))
      if (length >= 0) stack.length = from + length
      for (let i = 0; i < keys.length; i++) {
        const { index } = keys[i] as TermKey
        if (index >= 0 && from + index < stack.length) stack.array[from + index] = members[i] as number
      }
    }
    return this.internTop(from, head & 1)
  }

  /** Sets or removes a member of the record that starts at offset `from` on the stack, keeping the names sorted. */
  #put(from: number, name: number, member: number): void {
    const stack = this.stack
    let at = from
    while (at < stack.length && stack.array[at] !== name) at += 2
    if (at < stack.length && member === noTerm) {
      stack.array.copyWithin(at, at + 2, stack.length)
      stack.length -= 2
    } else if (at < stack.length) stack.array[at + 1] = member
    else if (member !== noTerm) {
      stack.push(name)
      stack.push(member)
      const { array } = stack
      for (; at > from && (this.value(array[at - 2] as number) as string) > (this.value(name) as string); at -= 2)
        array.copyWithin(at, at - 2, at)
      array[at] = name
      array[at + 1] = member
    }
  }

  /** The fast path of `of`. Returns `noTerm` unless the value is evidently plain data. */
  #tryEncode(value: unknown, reveal: Reveal | undefined): number {
    const { length } = this.stack
    try {
      return this.#encode(value, reveal)
    } catch (error) {
      // The value may be circular.
      if (error instanceof RangeError) return noTerm
      throw error
    } finally {
      this.stack.length = length
    }
  }

  #encode(value: unknown, reveal: Reveal | undefined): number {
    if (typeof value !== 'object' || value === null) return this.ofPrimitive(value)
    const stack = this.stack
    const from = stack.length
    const revealed = reveal?.(value)
    if (revealed !== undefined) return this.#encode(revealed, undefined)
    if (isDraft(value) || !isPlainContainer(value)) return noTerm
    const names = Array.isArray(value) ? null : Object.keys(value)
    if (names !== null && Object.getOwnPropertySymbols(value).length > 0) return noTerm
    let isAsKept = names === null || isSorted(names)
    if (!isAsKept) names?.sort()
    const { length } = names ?? (value as unknown[])
    for (let i = 0; i < length; i++) {
      const name = names?.[i]
      if (name !== undefined) stack.push(this.ofPrimitive(name))
      const member = name === undefined ? (value as unknown[])[i] : (value as Record<string, unknown>)[name]
      const term = this.#encode(member, reveal)
      if (term === noTerm) return noTerm
      stack.push(term)
      isAsKept &&= term < 0 || Object.isFrozen(member)
    }
    if (isAsKept) Object.freeze(value)
    return this.internTop(from, names === null ? 1 : 0)
  }

  #encodeSimilar(value: unknown, similar: number): number {
    if (typeof value !== 'object' || value === null)
      return similar < 0 && this.#primitives[~similar] === value ? similar : this.ofPrimitive(value)
    return Array.isArray(value) ? this.#encodeList(value, similar) : this.#encodeRecord(value as Record<string, unknown>, similar)
  }

  #encodeList(list: readonly unknown[], similar: number): number {
    const { length } = list
    // The list has holes, or named members as after `list[null] = x`.
    if (Object.values(list).length !== length) return noTerm
    const stack = this.stack
    const from = stack.length
    const known = this.isList(similar) ? this.length(similar) : -1
    let isSame = known === length
    for (let i = 0; i < length; i++) {
      const old = i < known ? (this.#words[similar + 1 + i] as number) : noTerm
      const term = this.#encodeSimilar(list[i], old)
      if (term === noTerm) return noTerm
      stack.push(term)
      isSame &&= term === old
    }
    if (!isSame) return this.internTop(from, 1)
    stack.length = from
    return similar
  }

  #encodeRecord(record: Record<string, unknown>, similar: number): number {
    // Reading the constructor is faster than getting the prototype.
    if (record['constructor'] !== Object && !isPlainContainer(record)) return noTerm
    const stack = this.stack
    const words = this.#words
    const from = stack.length
    const isRecord = similar > 0 && !this.isList(similar)
    const start = isRecord ? similar + 1 : 0
    const end = isRecord ? start + ((words[similar] as number) >> 1) : 0
    let next = start
    let isInOrder = true
    let isSame = isRecord
    for (const name in record) {
      // biome-ignore lint/suspicious/noPrototypeBuiltins: V8 optimizes this form away inside for...in, but not Object.hasOwn
      if (!Object.prototype.hasOwnProperty.call(record, name)) return noTerm
      let at = next
      if (at < end && this.#primitives[~(words[at] as number)] === name) stack.push(words[at] as number)
      else {
        const term = this.ofPrimitive(name)
        stack.push(term)
        isInOrder = false
        at = start
        while (at < end && words[at] !== term) at += 2
      }
      const old = at < end ? (words[at + 1] as number) : noTerm
      if (at < end) next = at + 2
      const member = this.#encodeSimilar(record[name], old)
      if (member === noTerm) return noTerm
      stack.push(member)
      isSame &&= member === old
    }
    if (isSame && stack.length - from === end - start) {
      stack.length = from
      return similar
    }
    if (Object.getOwnPropertySymbols(record).length > 0) return noTerm
    if (!isInOrder) this.#sortTop(from)
    return this.internTop(from, 0)
  }

  /** Sorts the pairs of name and member from offset `from` of the stack. They are usually few or almost sorted. */
  #sortTop(from: number): void {
    const { array, length } = this.stack
    const names = this.#primitives as readonly string[]
    for (let next = from + 2; next < length; next += 2) {
      const name = array[next] as number
      const member = array[next + 1] as number
      let at = next
      for (; at > from && (names[~(array[at - 2] as number)] as string) > (names[~name] as string); at -= 2) {
        array[at] = array[at - 2] as number
        array[at + 1] = array[at - 1] as number
      }
      array[at] = name
      array[at + 1] = member
    }
  }

  /** Returns the term of a JSON primitive, or `noTerm` for any other value. */
  ofPrimitive(value: unknown): number {
    const known = this.#ofPrimitives.get(value)
    if (known !== undefined) return known
    if (value !== null && typeof value !== 'string' && typeof value !== 'boolean' && !Number.isFinite(value)) return noTerm
    // Normalizes -0 to 0.
    const term = ~(this.#primitives.push(value === 0 ? 0 : (value as Json)) - 1)
    this.#ofPrimitives.set(value, term)
    return term
  }

  /** Pops the stack down to offset `from`, and returns the term of the popped words. */
  internTop(from: number, isList: number): number {
    const { array, length: end } = this.stack
    const head = 2 * (end - from) + isList
    let hash = head
    for (let at = from; at < end; at++) {
      hash = Math.imul(hash ^ (array[at] as number), 0x9e3779b1)
      hash ^= hash >>> 15
    }
    this.stack.length = from
    const index = this.#index
    const words = this.#words
    const mask = index.length - 2
    let place = (hash << 1) & mask
    for (; index[place + 1] !== noTerm; place = (place + 2) & mask) {
      const term = index[place + 1] as number
      if (index[place] !== hash || words[term] !== head) continue
      let at = from
      while (at < end && words[term + 1 + at - from] === array[at]) at++
      if (at === end) return term
    }
    const term = this.#end + 1
    this.#end = term + 1 + end - from
    if (this.#end > words.length) this.#words = extended(words, 2 * this.#end)
    this.#words[term] = head
    let depth = 0
    for (let at = from; at < end; at++) {
      this.#words[term + 1 + at - from] = array[at] as number
      depth = Math.max(depth, this.depthOf(array[at] as number))
    }
    this.#words[term - 1] = depth + 1
    index[place] = hash
    index[place + 1] = term
    if (2 * ++this.#count > loadMax * index.length) this.#growIndex()
    return term
  }

  #growIndex(): void {
    const old = this.#index
    const index = new Int32Array(2 * old.length)
    const mask = index.length - 2
    for (let at = 0; at < old.length; at += 2) {
      if (old[at + 1] === noTerm) continue
      let place = ((old[at] as number) << 1) & mask
      while (index[place + 1] !== noTerm) place = (place + 2) & mask
      index[place] = old[at] as number
      index[place + 1] = old[at + 1] as number
    }
    this.#index = index
  }

  #decode(term: number, built: DecodeCache | null, depth: number): Json {
    if (term < 0) return this.#primitives[~term] as Json
    const known = built?.byTerm.get(term)
    if (known !== undefined) return known
    const words = this.#words
    const size = (words[term] as number) >> 1
    this.#decodedWords += size + 1
    const isList = this.isList(term)
    const data: Json[] | Record<string, Json> = isList ? [] : {}
    const step = isList ? 1 : 2
    for (let place = step; place <= size; place += step) {
      const member = words[term + place] as number
      const isKept = built !== null && member > 0 && depth < cachedDepth
      if (isKept) built.members[place] ??= createDecodeCache()
      const value = this.#decode(member, isKept ? (built.members[place] as DecodeCache) : null, depth + 1)
      if (Array.isArray(data)) data.push(value)
      else setMember(data, this.#primitives[~(words[term + place - 1] as number)] as string, value)
    }
    built?.byTerm.set(term, data)
    return Object.freeze(data)
  }
}

function isDeeplyFrozen(value: unknown): boolean {
  return typeof value !== 'object' || value === null || (Object.isFrozen(value) && Object.values(value).every(isDeeplyFrozen))
}

function createDecodeCache(): DecodeCache {
  return { byTerm: new Map(), members: [] }
}

/** The nesting depth up to which decoded members are cached. Deeper ones are decoded with their parent. */
const cachedDepth = 2
const loadMax = 0.6
/** Bounds the decode cache, because objects take many times the memory of terms. */
const decodedWordsMax = 2 ** 18

/** Sets an own member, even one named `__proto__`. */
export function setMember<T>(record: Record<string, T>, name: string, value: T): void {
  if (name === '__proto__') Object.defineProperty(record, name, { value, enumerable: true, writable: true, configurable: true })
  else record[name] = value
}
