const maxLoad = 0.8

/**
 * Interns pairs of 32-bit integers, assigning IDs in order of first appearance. It is an append-only array of pairs with an open-addressing
 * index. Each index entry holds the ID plus 1, and in its spare bits a hash tag that avoids most comparisons with unequal pairs. Lookups
 * are exact.
 */
export class PairTable {
  /** The number of distinct pairs. Compare it before and after `put` to detect a new pair. */
  size = 0
  /** Pair i is stored at indexes 2i and 2i + 1. */
  pairs: Int32Array
  #index: Int32Array
  #mask: number
  #growAt: number
  readonly #reserve: (bytes: number) => void

  /** @param reserve called with the size in bytes before each growth; it may throw to prevent it */
  constructor(capacity: number, reserve: (bytes: number) => void) {
    this.#reserve = reserve
    this.pairs = new Int32Array(2 * capacity)
    const slots = 2 ** Math.ceil(Math.log2(capacity / maxLoad))
    this.#index = new Int32Array(slots)
    this.#mask = slots - 1
    this.#growAt = Math.floor(slots * maxLoad)
  }

  get bytes(): number {
    return this.pairs.byteLength + this.#index.byteLength
  }

  /** Returns the ID of a pair, adding the pair if it is new. */
  put(left: number, right: number): number {
    const hash = hashPair(left, right)
    const mask = this.#mask
    const index = this.#index
    const pairs = this.pairs
    let at = hash & mask
    for (let entry = index[at] as number; entry !== 0; entry = index[at] as number) {
      if (((entry ^ hash) & ~mask) === 0) {
        const id = (entry & mask) - 1
        if (pairs[2 * id] === left && pairs[2 * id + 1] === right) return id
      }
      at = (at + 1) & mask
    }
    if (this.size === this.#growAt || 2 * this.size === pairs.length) {
      this.#grow()
      return this.put(left, right)
    }
    const id = this.size++
    index[at] = (hash & ~mask) | (id + 1)
    pairs[2 * id] = left
    pairs[2 * id + 1] = right
    return id
  }

  /** Returns the ID of a pair, or -1 if it is absent. */
  find(left: number, right: number): number {
    const hash = hashPair(left, right)
    const mask = this.#mask
    let at = hash & mask
    for (let entry = this.#index[at] as number; entry !== 0; entry = this.#index[at] as number) {
      if (((entry ^ hash) & ~mask) === 0) {
        const id = (entry & mask) - 1
        if (this.pairs[2 * id] === left && this.pairs[2 * id + 1] === right) return id
      }
      at = (at + 1) & mask
    }
    return -1
  }

  #grow(): void {
    if (2 * this.size === this.pairs.length) {
      const grown = grownCapacity(this.size)
      this.#reserve(8 * grown)
      const pairs = new Int32Array(2 * grown)
      pairs.set(this.pairs)
      this.pairs = pairs
    }
    if (this.size === this.#growAt) {
      const slots = 2 * this.#index.length
      this.#reserve(4 * slots)
      this.#index = new Int32Array(slots)
      this.#mask = slots - 1
      this.#growAt = Math.floor(slots * maxLoad)
      const { pairs } = this
      for (let id = 0; id < this.size; id++) {
        const hash = hashPair(pairs[2 * id] as number, pairs[2 * id + 1] as number)
        let at = hash & this.#mask
        while (this.#index[at] !== 0) at = (at + 1) & this.#mask
        this.#index[at] = (hash & ~this.#mask) | (id + 1)
      }
    }
  }
}

/** Returns the next capacity. Large tables grow by an eighth, since copying costs less than the memory that doubling would waste. */
function grownCapacity(size: number): number {
  return Math.ceil(size * (size < 1 << 14 ? 2 : 1.125)) + 1
}

/**
 * Hashes two integers to 32 well-mixed bits. Packed states differ in few bits, and each must affect both the index position and the tag.
 */
export function hashPair(left: number, right: number): number {
  let hash = Math.imul(left, 0x9e3779b1)
  hash ^= hash >>> 15
  hash = Math.imul((hash + right) | 0, 0x85ebca6b)
  hash ^= hash >>> 13
  hash = Math.imul(hash, 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
