import { hashPair } from './pair-table.ts'

/** Maps pairs of non-negative integers to integers. Small pairs go in a dense square matrix, and the rest in an open-addressing table. */
export class PairMap {
  /** The result of `get` for a missing pair. It cannot be stored as a value. */
  static readonly absent = -2147483648

  size = 0
  #side = 8
  #square: Int32Array = absentSquare(8)
  /** Triples of left, right and value. Left is -1 in an empty entry. */
  #entries: Int32Array = new Int32Array(3 * 16).fill(-1)
  #hashed = 0
  #mask = 15

  get bytes(): number {
    return this.#square.byteLength + this.#entries.byteLength
  }

  get(left: number, right: number): number {
    const side = this.#side
    if (left < side && right < side) return this.#square[left * side + right] as number
    const entries = this.#entries
    for (let at = hashPair(left, right) & this.#mask; entries[3 * at] !== -1; at = (at + 1) & this.#mask)
      if (entries[3 * at] === left && entries[3 * at + 1] === right) return entries[3 * at + 2] as number
    return PairMap.absent
  }

  /** Adds a pair, which must not be present yet. */
  set(left: number, right: number, value: number): void {
    this.size++
    if (left < sideMax && right < sideMax) {
      if (left >= this.#side || right >= this.#side) this.#widen(Math.max(left, right))
      this.#square[left * this.#side + right] = value
      return
    }
    if (++this.#hashed > 0.6 * this.#mask) this.#grow()
    this.#insert(left, right, value)
  }

  #widen(index: number): void {
    const old = this.#square
    const before = this.#side
    while (this.#side <= index) this.#side *= 2
    this.#square = absentSquare(this.#side)
    for (let row = 0; row < before; row++) this.#square.set(old.subarray(row * before, (row + 1) * before), row * this.#side)
  }

  #insert(left: number, right: number, value: number): void {
    const entries = this.#entries
    let at = hashPair(left, right) & this.#mask
    while (entries[3 * at] !== -1) at = (at + 1) & this.#mask
    entries[3 * at] = left
    entries[3 * at + 1] = right
    entries[3 * at + 2] = value
  }

  #grow(): void {
    const old = this.#entries
    this.#mask = 2 * this.#mask + 1
    this.#entries = new Int32Array(3 * (this.#mask + 1)).fill(-1)
    for (let at = 0; at < old.length; at += 3) {
      if (old[at] !== -1) this.#insert(old[at] as number, old[at + 1] as number, old[at + 2] as number)
    }
  }
}

/** The largest side of the matrix. A larger one would be mostly empty. */
const sideMax = 256

function absentSquare(side: number): Int32Array {
  return new Int32Array(side * side).fill(PairMap.absent)
}
