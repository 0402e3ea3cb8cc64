import type { WasmMemory } from './memory.ts'

const initialCapacity = 8
/** Fills the keys of empty entries; see `BLANK` in `assembly/maps.ts`. */
const blank = -1
const factors = [0x9e3779b1, 0x85ebca6b, 0xc2b2ae35, 0x27d4eb2f]

/**
 * A linear-probing hash table in WebAssembly memory, written by the host and read concurrently by `assembly/maps.ts`.
 *
 * The word at address `cell` points to the current block: the header, the capacity minus 1, then the entries. An entry is a key followed by
 * a value, which is 0 if the entry is empty. Values and blocks are published last, and old blocks stay valid for their readers.
 */
export class HashTable {
  /** The header words, whose meaning depends on the kind of map. */
  header: Int32Array
  readonly #memory: WasmMemory
  readonly #cell: number
  readonly #keyWords: number
  #capacity = 0
  #size = 0
  /** Word index of the first entry. */
  #first = 0

  constructor(memory: WasmMemory, cell: number, keyWords: number, head: Int32Array) {
    this.#memory = memory
    this.#cell = cell
    this.#keyWords = keyWords
    this.header = head
    this.reset(head)
  }

  /** Replaces the table with an empty one that has the given header. */
  reset(head: Int32Array): void {
    const block = this.#newBlock(head, initialCapacity)
    this.#size = 0
    this.#memory.publish(this.#cell, block)
  }

  set(key: Int32Array, value: number): void {
    if (2 * this.#size >= this.#capacity) this.#grow()
    const at = this.#findOrInsert(key, 0)
    if (this.#memory.words[at] === 0) this.#size++
    this.#memory.publish(4 * at, value)
  }

  #newBlock(head: Int32Array, capacity: number): number {
    const width = this.#keyWords + 1
    const block = this.#memory.allocate(head.length + 1 + capacity * width)
    const { words } = this.#memory
    const first = (block >>> 2) + head.length + 1
    words.set(head, block >>> 2)
    words[first - 1] = capacity - 1
    words.fill(blank, first, first + capacity * width)
    for (let entry = 0; entry < capacity; entry++) words[first + entry * width + this.#keyWords] = 0
    this.header = head
    this.#first = first
    this.#capacity = capacity
    return block
  }

  /** Doubles the capacity. Readers use the old block until the new one is complete. */
  #grow(): void {
    const width = this.#keyWords + 1
    const from = this.#first
    const to = from + width * this.#capacity
    const block = this.#newBlock(this.header, 2 * this.#capacity)
    const { words } = this.#memory
    for (let entry = from; entry < to; entry += width) {
      const value = words[entry + this.#keyWords] as number
      if (value !== 0) words[this.#findOrInsert(words, entry)] = value
    }
    this.#memory.publish(this.#cell, block)
  }

  /** Finds or inserts the key at offset `key` of `source`, and returns the word index of its value. */
  #findOrInsert(source: Int32Array, key: number): number {
    const { words } = this.#memory
    const length = this.#keyWords
    const last = this.#capacity - 1
    for (let at = hash(source, key, length) & last; ; at = (at + 1) & last) {
      const entry = this.#first + at * (length + 1)
      if (words[entry + length] === 0) for (let i = 0; i < length; i++) words[entry + i] = source[key + i] as number
      let same = 0
      while (same < length && words[entry + same] === source[key + same]) same++
      if (same === length) return entry + length
    }
  }
}

/** Hashes the `length` words that start at index `key`. It must match `quickHash` in `assembly/maps.ts`. */
function hash(words: Int32Array, key: number, length: number): number {
  let sum = 0
  for (let i = 0; i < length; i++) sum = (sum + Math.imul(words[key + i] as number, factors[i] as number)) | 0
  return sum ^ (sum >>> 16)
}
