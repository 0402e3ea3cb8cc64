/** Interns pairs of integers as consecutive IDs, using an open-addressing hash table. */
import { GrowingArray } from '../../../core/growing-array.ts'
import { hashPair } from '../../../core/pair-table.ts'

export class PairInterner {
  /** The components of each pair, indexed by ID. */
  readonly left: GrowingArray = new GrowingArray(Int32Array)
  readonly right: GrowingArray = new GrowingArray(Int32Array)
  /** The hash buckets. Each holds a pair's ID plus one, or 0 if empty. */
  #buckets = new Int32Array(64)

  get count(): number {
    return this.left.length
  }

  /** Returns the ID of a pair, or -1 if it is absent. */
  find(left: number, right: number): number {
    return (this.#buckets[this.#bucketOf(left, right)] as number) - 1
  }

  /** Returns the ID of a pair, assigning the next one if it is new. */
  intern(left: number, right: number): number {
    let bucket = this.#bucketOf(left, right)
    const known = this.#buckets[bucket] as number
    if (known !== 0) return known - 1
    if (2 * this.count >= this.#buckets.length) {
      this.#grow()
      bucket = this.#bucketOf(left, right)
    }
    this.left.push(left)
    this.right.push(right)
    this.#buckets[bucket] = this.count
    return this.count - 1
  }

  /** Assigns another ID to a pair that is present. `find` and `intern` keep returning its first ID. */
  duplicate(id: number): number {
    this.left.push(this.left.array[id] as number)
    this.right.push(this.right.array[id] as number)
    if (2 * this.count >= this.#buckets.length) this.#grow()
    return this.count - 1
  }

  #bucketOf(left: number, right: number): number {
    const buckets = this.#buckets
    const mask = buckets.length - 1
    const lefts = this.left.array
    const rights = this.right.array
    let bucket = hashPair(left, right) & mask
    for (;;) {
      const number = buckets[bucket] as number
      if (number === 0 || (rights[number - 1] === right && lefts[number - 1] === left)) return bucket
      bucket = (bucket + 1) & mask
    }
  }

  #grow(): void {
    this.#buckets = new Int32Array(2 * this.#buckets.length)
    for (let number = 0; number < this.count; number++) {
      const bucket = this.#bucketOf(this.left.array[number] as number, this.right.array[number] as number)
      if (this.#buckets[bucket] === 0) this.#buckets[bucket] = number + 1
    }
  }
}
