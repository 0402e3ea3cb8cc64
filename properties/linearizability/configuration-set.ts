/**
 * A hash set of configurations that keeps only those that no other one subsumes. A configuration consists of a state, the pending
 * operations linearized to reach it, and the number of crashed operations used from each class.
 *
 * A subsumes B if they have the same state, A has linearized every observer that B has, A has used no more crashed operations of any class,
 * and they agree on every mutator that is not free in A. A free mutator may count as either linearized or not (see just-in-time.ts). The
 * hash covers only the state and the mutators that cannot be free, so comparable rows share a bucket.
 *
 * Each configuration is a row of one Int32Array: the state, the end of its path, the bitmask of linearized operations, the counts of used
 * crashed operations, and the bitmask of free operations. A subsumed row stays in place with its state set to -1.
 */
import { extended } from '../../core/growing-array.ts'

export const stateColumn = 0
export const pathColumn = 1
export const maskColumn = 2

export class ConfigurationSet {
  rows: Int32Array
  count = 0
  readonly words: number
  readonly crashed: number
  /** The first column of the free mask. The mask has `words` words if operations can be free, otherwise none. */
  readonly freeColumn: number
  readonly freeWords: number
  readonly stride: number
  #hashes: Int32Array
  #chain: Int32Array
  #heads: Int32Array

  /**
   * @param words the number of 32-bit words in a mask of pending operations
   * @param crashed the number of columns for classes of crashed operations
   * @param canBeFree whether rows include a free mask
   */
  constructor(words: number, crashed: number, capacity = 16, canBeFree = false) {
    this.words = words
    this.crashed = crashed
    this.freeColumn = maskColumn + words + crashed
    this.freeWords = canBeFree ? words : 0
    this.stride = this.freeColumn + this.freeWords
    this.rows = new Int32Array(capacity * this.stride)
    this.#hashes = new Int32Array(capacity)
    this.#chain = new Int32Array(capacity)
    this.#heads = new Int32Array(2 * capacity).fill(-1)
  }

  get bytes(): number {
    return 4 * (this.rows.length + this.#hashes.length + this.#chain.length + this.#heads.length)
  }

  clear(): void {
    const mask = this.#heads.length - 1
    if (this.count * 8 > this.#heads.length) this.#heads.fill(-1)
    else for (let row = 0; row < this.count; row++) this.#heads[(this.#hashes[row] as number) & mask] = -1
    this.count = 0
  }

  isDead(row: number): boolean {
    return this.rows[row * this.stride + stateColumn] === -1
  }

  /**
   * Inserts a copy of `row` unless an existing row subsumes it, and marks the rows that it subsumes as dead.
   * @param mutators the mask of pending operations that may change the state
   * @param overwriting the mask of pending blind writes, which are the mutators that can be free
   * @returns the new row's index, or -1 if it was subsumed
   */
  insert(row: Int32Array, mutators: Int32Array, overwriting: Int32Array = mutators): number {
    const { words, stride, freeWords } = this
    let hash = Math.imul((row[stateColumn] as number) + 1, 0x9e3779b1)
    for (let w = 0; w < words; w++) {
      const decisive = freeWords === 0 ? (mutators[w] as number) : (mutators[w] as number) & ~(overwriting[w] as number)
      hash = Math.imul(hash ^ ((row[maskColumn + w] as number) & decisive), 0x85ebca6b)
      hash ^= hash >>> 15
    }
    for (let other = this.#heads[hash & (this.#heads.length - 1)] as number; other !== -1; other = this.#chain[other] as number) {
      if (this.#hashes[other] !== hash) continue
      const order = this.#compare(other * stride, row, mutators)
      if (order === 'covers') return -1
      if (order === 'covered') this.rows[other * stride + stateColumn] = -1
    }
    return this.#append(row, hash)
  }

  /** Returns `covers` if the row at `offset` subsumes `row`, `covered` if the reverse holds, and `apart` if neither does. */
  #compare(offset: number, row: Int32Array, mutators: Int32Array): 'covers' | 'covered' | 'apart' {
    const { rows, words, freeColumn, freeWords } = this
    if (rows[offset + stateColumn] !== row[stateColumn]) return 'apart'
    let storedCovers = true
    let newCovers = true
    for (let w = 0; w < words; w++) {
      const stored = rows[offset + maskColumn + w] as number
      const added = row[maskColumn + w] as number
      const storedFree = freeWords === 0 ? 0 : (rows[offset + freeColumn + w] as number)
      const addedFree = freeWords === 0 ? 0 : (row[freeColumn + w] as number)
      if (stored === added && storedFree === addedFree) continue
      const mutating = mutators[w] as number
      const different = ((stored ^ added) | (storedFree ^ addedFree)) & mutating
      if (different & ~storedFree || added & ~stored & ~mutating) storedCovers = false
      if (different & ~addedFree || stored & ~added & ~mutating) newCovers = false
      if (!storedCovers && !newCovers) return 'apart'
    }
    for (let c = maskColumn + words; c < freeColumn; c++) {
      const stored = rows[offset + c] as number
      const added = row[c] as number
      if (stored > added) storedCovers = false
      if (stored < added) newCovers = false
    }
    return storedCovers ? 'covers' : newCovers ? 'covered' : 'apart'
  }

  #append(row: Int32Array, hash: number): number {
    if (this.count === this.#hashes.length) this.#grow()
    const index = this.count++
    const { rows, stride } = this
    const offset = index * stride
    for (let c = 0; c < stride; c++) rows[offset + c] = row[c] as number
    const bucket = hash & (this.#heads.length - 1)
    this.#hashes[index] = hash
    this.#chain[index] = this.#heads[bucket] as number
    this.#heads[bucket] = index
    return index
  }

  #grow(): void {
    const capacity = 2 * this.#hashes.length
    this.rows = extended(this.rows, capacity * this.stride)
    this.#hashes = extended(this.#hashes, capacity)
    this.#chain = extended(this.#chain, capacity)
    this.#heads = new Int32Array(2 * capacity).fill(-1)
    for (let row = 0; row < this.count; row++) {
      const bucket = (this.#hashes[row] as number) & (2 * capacity - 1)
      this.#chain[row] = this.#heads[bucket] as number
      this.#heads[bucket] = row
    }
  }
}
