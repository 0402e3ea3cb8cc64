/** Interns pairs of integers as consecutive IDs, using an open-addressing hash table. */
import { GrowingArray } from '../../../core/growing-array.ts'
import { hashPair } from '../../../core/pair-table.ts'

export class Pairs {
  /** The components of each pair, indexed by ID. */
  readonly left: GrowingArray = new GrowingArray(Int32Array)
  readonly right: GrowingArray = new GrowingArray(Int32Array)
  /** The hash buckets. Each holds a pair's ID plus one, or 0 if empty. */
  #places = new Int32Array(64)

  get count(): number {
    return this.left.length
  }

  /** Returns the ID of a pair, or -1 if it is absent. */
  find(left: number, right: number): number {
    return (this.#places[this.#placeOf(left, right)] as number) - 1
  }

  /** Returns the ID of a pair, assigning the next one if it is new. */
  number(left: number, right: number): number {
    let place = this.#placeOf(left, right)
    const known = this.#places[place] as number
    if (known !== 0) return known - 1
    if (2 * this.count >= this.#places.length) {
      this.#grow()
      place = this.#placeOf(left, right)
    }
    this.left.push(left)
    this.right.push(right)
    this.#places[place] = this.count
    return this.count - 1
  }

  #placeOf(left: number, right: number): number {
    const places = this.#places
    const mask = places.length - 1
    const lefts = this.left.array
    const rights = this.right.array
    let place = hashPair(left, right) & mask
    for (;;) {
      const number = places[place] as number
      if (number === 0 || (rights[number - 1] === right && lefts[number - 1] === left)) return place
      place = (place + 1) & mask
    }
  }

  #grow(): void {
    this.#places = new Int32Array(2 * this.#places.length)
    const mask = this.#places.length - 1
    for (let number = 0; number < this.count; number++) {
      let place = hashPair(this.left.array[number] as number, this.right.array[number] as number) & mask
      while (this.#places[place] !== 0) place = (place + 1) & mask
      this.#places[place] = number + 1
    }
  }
}
