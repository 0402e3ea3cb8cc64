/**
 * Plain data as integers, called terms: equal data has the same term, and each list or record is kept once, as the terms of its members in one flat
 * array. Comparing values, looking into them and changing a part of them then costs no text and no object, and most values never become one.
 *
 * The technique is known as hash consing.
 */
import { isDraft } from 'immer'
import { isInOrder, isPlainContainer } from '../../core/canonical-key.ts'
import { UserError } from '../../core/errors.ts'
import { extended, GrowingArray } from '../../core/growing-array.ts'
import { type Json, plain, type Reveal } from '../../core/json.ts'

/** Stands for a member that is not there. Primitives have negative terms, lists and records positive ones. */
export const noTerm = 0

/** The name of a member, as records and as lists know it. */
export interface TermKey {
  readonly name: number
  /** -1 where it is no index. */
  readonly index: number
}

/** The data that has stood in one place of values. Different values may have the same object in the same place. */
interface Built {
  readonly byTerm: Map<number, Json>
  /** By their places in the words of the term. */
  readonly members: Built[]
}

export class TermTable {
  // At its term, a list has twice its length plus 1, and then its elements. A record has twice as many words as follow, and then names and members
  // in turn, in the order of the names.
  #words: Int32Array = new Int32Array(1024)
  #end = 1
  /** Hash and term in turn, by open addressing. */
  #index: Int32Array = new Int32Array(2 * 256)
  #count = 0
  readonly #primitives: Json[] = []
  readonly #ofPrimitives: Map<unknown, number> = new Map()
  /** Data that was asked for lately. */
  #built: Built = nothingBuilt()
  #builtWords = 0
  /** The members of what is being put together. */
  readonly #stack: GrowingArray = new GrowingArray(Int32Array)

  get bytes(): number {
    return this.#words.byteLength + this.#index.byteLength
  }

  /**
   * The term of whatever a model's function gives, as what it stands for. What `plain` would freeze of it is frozen.
   * @throws UserError `not-plain-data`, naming `path` and what is inside
   */
  of(value: unknown, path: string = 'value', reveal?: Reveal): number {
    const term = this.#attempt(value, reveal)
    if (term !== noTerm) return term
    // Drafts of immer are rare, and the place of a flaw is looked for only where there is one.
    const checked = this.#attempt(plain(value, path, reveal), undefined)
    if (checked === noTerm) throw new UserError('not-plain-data', `${path} is nested too deeply`)
    return checked
  }

  /**
   * The data of a term, frozen, and not always the same object. Equal parts of it are different objects: they get into messages and traces, where
   * `indexOf` or a `Set` would tell.
   */
  value(term: number): Json {
    if (this.#builtWords > builtWordsMax) {
      this.#built = nothingBuilt()
      this.#builtWords = 0
    }
    return this.#data(term, this.#built, 0)
  }

  key(name: string): TermKey {
    return { name: this.#ofPrimitive(name), index: /^(0|[1-9]\d{0,8})$/.test(name) ? Number(name) : -1 }
  }

  isList(term: number): boolean {
    return term > 0 && ((this.#words[term] as number) & 1) === 1
  }

  /** How many elements a list has. */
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

  /** The names of the members of a record, as the term of a list. */
  names(record: number): number {
    const from = this.#stack.length
    const end = record + 1 + ((this.#words[record] as number) >> 1)
    for (let at = record + 1; at < end; at += 2) this.#stack.push(this.#words[at] as number)
    return this.#close(from, 1)
  }

  /** A list or record with other members in some places, and without those that are `noTerm`. A list gets the length, unless that is -1. */
  with(term: number, keys: readonly TermKey[], members: readonly number[], length: number): number {
    const stack = this.#stack
    const from = stack.length
    const head = term > 0 ? (this.#words[term] as number) : 0
    for (let i = 1; i <= head >> 1; i++) stack.push(this.#words[term + i] as number)
    if ((head & 1) === 0) for (let i = 0; i < keys.length; i++) this.#put(from, (keys[i] as TermKey).name, members[i] as number)
    else {
      while (stack.length < from + length) stack.push(this.#ofPrimitive(null))
      if (length >= 0) stack.length = from + length
      for (let i = 0; i < keys.length; i++) {
        const { index } = keys[i] as TermKey
        if (index >= 0 && from + index < stack.length) stack.array[from + index] = members[i] as number
      }
    }
    return this.#close(from, head & 1)
  }

  /** Sets or removes a member of the record that is on the stack from a place on. */
  #put(from: number, name: number, member: number): void {
    const stack = this.#stack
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

  /** `noTerm` where the value is not plain data, or not obviously so. */
  #attempt(value: unknown, reveal: Reveal | undefined): number {
    this.#stack.length = 0
    try {
      return this.#ofPlain(value, reveal)
    } catch (error) {
      // It may contain itself.
      if (error instanceof RangeError) return noTerm
      throw error
    }
  }

  #ofPlain(value: unknown, reveal: Reveal | undefined): number {
    if (typeof value !== 'object' || value === null) return this.#ofPrimitive(value)
    const stack = this.#stack
    const from = stack.length
    const revealed = reveal?.(value)
    if (revealed !== undefined) return this.#ofPlain(revealed, undefined)
    if (isDraft(value) || !isPlainContainer(value)) return noTerm
    const names = Array.isArray(value) ? null : Object.keys(value)
    if (names !== null && Object.getOwnPropertySymbols(value).length > 0) return noTerm
    let isAsKept = names === null || isInOrder(names)
    if (!isAsKept) names?.sort()
    const { length } = names ?? (value as unknown[])
    for (let i = 0; i < length; i++) {
      const name = names?.[i]
      if (name !== undefined) stack.push(this.#ofPrimitive(name))
      const member = name === undefined ? (value as unknown[])[i] : (value as Record<string, unknown>)[name]
      const term = this.#ofPlain(member, reveal)
      if (term === noTerm) return noTerm
      stack.push(term)
      isAsKept &&= term < 0 || Object.isFrozen(member)
    }
    if (isAsKept) Object.freeze(value)
    return this.#close(from, names === null ? 1 : 0)
  }

  #ofPrimitive(value: unknown): number {
    const known = this.#ofPrimitives.get(value)
    if (known !== undefined) return known
    if (value !== null && typeof value !== 'string' && typeof value !== 'boolean' && !Number.isFinite(value)) return noTerm
    // Not -0, which equals 0.
    const term = ~(this.#primitives.push(value === 0 ? 0 : (value as Json)) - 1)
    this.#ofPrimitives.set(value, term)
    return term
  }

  /** Takes what is on the stack from a place on, and gives its term. */
  #close(from: number, isList: number): number {
    const { array, length: end } = this.#stack
    const head = 2 * (end - from) + isList
    let hash = head
    for (let at = from; at < end; at++) {
      hash = Math.imul(hash ^ (array[at] as number), 0x9e3779b1)
      hash ^= hash >>> 15
    }
    this.#stack.length = from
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
    const term = this.#end
    this.#end += 1 + end - from
    if (this.#end > words.length) this.#words = extended(words, 2 * this.#end)
    this.#words[term] = head
    for (let at = from; at < end; at++) this.#words[term + 1 + at - from] = array[at] as number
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

  #data(term: number, built: Built | null, depth: number): Json {
    if (term < 0) return this.#primitives[~term] as Json
    const known = built?.byTerm.get(term)
    if (known !== undefined) return known
    const words = this.#words
    const size = (words[term] as number) >> 1
    this.#builtWords += size + 1
    const isList = this.isList(term)
    const data: Json[] | Record<string, Json> = isList ? [] : {}
    const step = isList ? 1 : 2
    for (let place = step; place <= size; place += step) {
      const member = words[term + place] as number
      const isKept = built !== null && member > 0 && depth < keptDepth
      if (isKept) built.members[place] ??= nothingBuilt()
      const value = this.#data(member, isKept ? (built.members[place] as Built) : null, depth + 1)
      if (Array.isArray(data)) data.push(value)
      else setMember(data, this.#primitives[~(words[term + place - 1] as number)] as string, value)
    }
    built?.byTerm.set(term, data)
    return Object.freeze(data)
  }
}

function nothingBuilt(): Built {
  return { byTerm: new Map(), members: [] }
}

/** Deeper members are built anew with what they are in. */
const keptDepth = 2
const loadMax = 0.6
/** Objects take many times the memory of terms. */
const builtWordsMax = 2 ** 18

function setMember(record: Record<string, Json>, name: string, value: Json): void {
  if (name === '__proto__') Object.defineProperty(record, name, { value, enumerable: true })
  else record[name] = value
}
