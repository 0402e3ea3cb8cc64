/**
 * A hash table in the memory of the compiled search, which only reads it. A cell has the address of its block: some words that the reader needs, the
 * number of entries less one, and the entries, each a key and a value, which is 0 where there is none.
 */
import type { CompiledMemory } from './memory.ts'

const smallest = 8
/** Of the key of an entry that is not there, see `assembly/maps.ts`. */
const blank = -1
const factors = [0x9e3779b1, 0x85ebca6b, 0xc2b2ae35, 0x27d4eb2f]

export class HashTable {
  readonly #memory: CompiledMemory
  readonly #cell: number
  readonly #keyWords: number
  #headWords: number
  #room = 0
  #size = 0
  /** The index of the first entry. */
  #first = 0

  constructor(memory: CompiledMemory, cell: number, keyWords: number, head: Int32Array) {
    this.#memory = memory
    this.#cell = cell
    this.#keyWords = keyWords
    this.#headWords = head.length
    this.begin(head)
  }

  /** The words before the entries. */
  get head(): Int32Array {
    const start = this.#first - 1 - this.#headWords
    return this.#memory.words.subarray(start, start + this.#headWords)
  }

  /** Empties it, and gives it these words before the entries. */
  begin(head: Int32Array, room: number = smallest): void {
    const block = this.#memory.take(head.length + 1 + room * (this.#keyWords + 1))
    const { words } = this.#memory
    words.set(head, block >>> 2)
    this.#headWords = head.length
    this.#first = (block >>> 2) + head.length + 1
    words[this.#first - 1] = room - 1
    const width = this.#keyWords + 1
    words.fill(blank, this.#first, this.#first + room * width)
    for (let entry = 0; entry < room; entry++) words[this.#first + entry * width + this.#keyWords] = 0
    this.#memory.publish(this.#cell, block)
    this.#room = room
    this.#size = 0
  }

  set(key: Int32Array, value: number): void {
    if (2 * this.#size >= this.#room) this.#extend()
    this.#insert(key, value)
  }

  #extend(): void {
    const width = this.#keyWords + 1
    const [from, to] = [this.#first, this.#first + width * this.#room]
    this.begin(this.head, 2 * this.#room)
    const { words } = this.#memory
    for (let entry = from; entry < to; entry += width) {
      const value = words[entry + this.#keyWords] as number
      if (value !== 0) this.#insert(words.subarray(entry, entry + this.#keyWords), value)
    }
  }

  #insert(key: Int32Array, value: number): void {
    const { words } = this.#memory
    const last = this.#room - 1
    for (let at = hash(key) & last; ; at = (at + 1) & last) {
      const entry = this.#first + at * (this.#keyWords + 1)
      if (words[entry + this.#keyWords] === 0) this.#size++
      else if (!this.#isAt(entry, key)) continue
      for (let i = 0; i < key.length; i++) words[entry + i] = key[i] as number
      this.#memory.publish(4 * (entry + this.#keyWords), value)
      return
    }
  }

  #isAt(entry: number, key: Int32Array): boolean {
    const { words } = this.#memory
    for (let i = 0; i < key.length; i++) if (words[entry + i] !== key[i]) return false
    return true
  }
}

/** As `quick` in `assembly/maps.ts`. */
function hash(key: Int32Array): number {
  let sum = 0
  for (let i = 0; i < key.length; i++) sum = (sum + Math.imul(key[i] as number, factors[i] as number)) | 0
  return sum ^ (sum >>> 16)
}
