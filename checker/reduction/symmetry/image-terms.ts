/**
 * Hash-conses values and their images under a group of permutations as integer terms. An image is only ever compared, so it needs no
 * object, text or slot value.
 *
 * Invariants:
 * - Two terms are the same number exactly if they denote the same value.
 * - `hashOfImage(term, p)` depends only on the image, which it does not build.
 */
import { extended, GrowingArray } from '../../../core/growing-array.ts'
import { PairMap } from '../../../core/pair-map.ts'
import type { Renaming } from '../../language/symmetry.ts'
import type { TermBuilder } from '../../language/value-symmetry.ts'

/** The kinds of terms. The one member of an atom is its number, and that of a process is its ID. */
const [atom, processId, tuple, set] = [0, 1, 2, 3]
// A term is an offset in the array of words. These are the offsets of its fields. The head is 4 times the number of members, plus the kind.
const [headAt, rowAt, membersAt] = [0, 1, 2]
/** Special values of a term's row: no permutation moves the term, or its hashes are not computed yet. */
const [fixed, unhashed] = [-1, -2]

export class ImageTerms implements TermBuilder {
  readonly #group: readonly Renaming[]
  #words: Int32Array = new Int32Array(1024)
  /** The next free offset in the storage of terms. Offset 0 is unused, since it marks an empty entry of the index. */
  #end = 1
  /** An open-addressing hash table of pairs of hash and term. */
  #index: Int32Array = new Int32Array(512)
  #count = 0
  /** Rows of one hash per permutation. */
  #hashes: Int32Array = new Int32Array(1024)
  #hashesEnd = 0
  readonly #images: PairMap = new PairMap()
  readonly #atoms: Map<unknown, number> = new Map()
  /** The members of the terms under construction. */
  readonly #stack: GrowingArray = new GrowingArray(Int32Array)

  /** @param group the permutations, which the other methods identify by index */
  constructor(group: readonly Renaming[]) {
    this.#group = group
  }

  get bytes(): number {
    return this.#words.byteLength + this.#index.byteLength + this.#hashes.byteLength + this.#images.bytes
  }

  atom(key: unknown): number {
    let term = this.#atoms.get(key)
    if (term === undefined) {
      term = this.#internAll(atom, [this.#atoms.size])
      this.#atoms.set(key, term)
    }
    return term
  }

  process(id: number): number {
    return this.#internAll(processId, [id])
  }

  tuple(members: readonly number[]): number {
    return this.#internAll(tuple, members)
  }

  set(members: readonly number[]): number {
    return this.#internAll(set, members)
  }

  isFixed(term: number): boolean {
    return this.#words[term + rowAt] === fixed
  }

  imageOf(term: number, permutation: number): number {
    if (this.isFixed(term)) return term
    const cached = this.#images.get(term, permutation)
    if (cached >= 0) return cached
    const head = this.#words[term + headAt] as number
    const from = this.#stack.length
    for (let at = term + membersAt, end = at + (head >> 2); at < end; at++) {
      const member = this.#words[at] as number
      this.#stack.push((head & 3) === processId ? (this.#group[permutation] as Renaming)(member) : this.imageOf(member, permutation))
    }
    const image = this.#internTop(head & 3, from)
    this.#images.set(term, permutation, image)
    return image
  }

  hashOfImage(term: number, permutation: number): number {
    const row = this.#rowOf(term)
    return row === fixed ? term : (this.#hashes[row + permutation] as number)
  }

  #rowOf(term: number): number {
    const row = this.#words[term + rowAt] as number
    return row === unhashed ? this.#hashImages(term) : row
  }

  /** Computes the hashes of all images of a term from those of its members, and returns their row. */
  #hashImages(term: number): number {
    const words = this.#words
    const head = words[term + headAt] as number
    const count = this.#group.length
    const row = this.#hashesEnd
    this.#hashesEnd += count
    if (this.#hashesEnd > this.#hashes.length) this.#hashes = extended(this.#hashes, 2 * this.#hashesEnd)
    words[term + rowAt] = row
    if ((head & 3) === processId) {
      for (const [i, rename] of this.#group.entries()) this.#hashes[row + i] = mix(~rename(words[term + membersAt] as number))
      return row
    }
    // The hash is a sum, so that it ignores the order of a set. A tuple weights each member by its position.
    let common = head
    for (let place = 0; place < head >> 2; place++) {
      const member = words[term + membersAt + place] as number
      const weight = (head & 3) === set ? 1 : mix(place + 1) | 1
      const from = this.#rowOf(member)
      const hashes = this.#hashes
      if (from === fixed) common = (common + Math.imul(mix(member), weight)) | 0
      else for (let i = 0; i < count; i++) hashes[row + i] = (hashes[row + i] as number) + Math.imul(hashes[from + i] as number, weight)
    }
    const hashes = this.#hashes
    for (let at = row; at < row + count; at++) hashes[at] = mix(((hashes[at] as number) + common) | 0)
    return row
  }

  #internAll(kind: number, members: readonly number[]): number {
    const from = this.#stack.length
    for (const member of members) this.#stack.push(member)
    return this.#internTop(kind, from)
  }

  /** Pops the stack down to offset `from`, and returns the term with the popped members. */
  #internTop(kind: number, from: number): number {
    const { array, length: end } = this.#stack
    this.#stack.length = from
    if (kind === set) sortRange(array, from, end)
    const head = 4 * (end - from) + kind
    let hash = head
    for (let at = from; at < end; at++) {
      hash = Math.imul(hash ^ (array[at] as number), 0x9e3779b1)
      hash ^= hash >>> 15
    }
    const index = this.#index
    const mask = index.length - 2
    let place = (hash << 1) & mask
    for (; index[place + 1] !== 0; place = (place + 2) & mask) {
      const term = index[place + 1] as number
      if (index[place] !== hash || this.#words[term + headAt] !== head) continue
      let at = from
      while (at < end && this.#words[term + membersAt + at - from] === array[at]) at++
      if (at === end) return term
    }
    const term = this.#end
    this.#end += membersAt + end - from
    if (this.#end > this.#words.length) this.#words = extended(this.#words, 2 * this.#end)
    const words = this.#words
    let isMovable = kind === processId
    for (let at = from; at < end; at++) {
      words[term + membersAt + at - from] = array[at] as number
      isMovable ||= kind !== atom && !this.isFixed(array[at] as number)
    }
    words[term + headAt] = head
    words[term + rowAt] = isMovable ? unhashed : fixed
    index[place] = hash
    index[place + 1] = term
    if (3 * ++this.#count > index.length) this.#growIndex()
    return term
  }

  #growIndex(): void {
    const old = this.#index
    const index = new Int32Array(2 * old.length)
    const mask = index.length - 2
    for (let at = 0; at < old.length; at += 2) {
      if (old[at + 1] === 0) continue
      let place = ((old[at] as number) << 1) & mask
      while (index[place + 1] !== 0) place = (place + 2) & mask
      index[place] = old[at] as number
      index[place + 1] = old[at + 1] as number
    }
    this.#index = index
  }
}

/** The finalizer of MurmurHash3. */
function mix(word: number): number {
  let hash = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}

/** The longest range that is sorted by insertion. Up to this length, that is faster than creating a view for the native sort. */
const insertionSortMax = 24

function sortRange(array: Int32Array, from: number, end: number): void {
  if (end - from > insertionSortMax) array.subarray(from, end).sort()
  else
    for (let next = from + 1; next < end; next++) {
      const member = array[next] as number
      let at = next
      for (; at > from && (array[at - 1] as number) > member; at--) array[at] = array[at - 1] as number
      array[at] = member
    }
}
