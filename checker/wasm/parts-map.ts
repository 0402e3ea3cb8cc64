/** A WebAssembly cache whose keys consist of one bit field per projection. */
import type { Projections } from '../memo/projections.ts'
import type { StateLayout } from '../store/layout.ts'
import { HashTable } from './hash-table.ts'
import type { WasmMemory } from './memory.ts'

/** Words per field descriptor; see `FIELD` in `assembly/maps.ts`. */
const fieldWords = 5
const keyWords = 4
/** Usable bits per key word. The top bit stays 0, so that no word equals `BLANK`. */
const keyBits = 31
/** The header of a map without fields. A header holds the addresses that delimit the fields of the key's low and high halves. */
const noFields: Int32Array = new Int32Array(3)

/** A bit field of the key, for one projection. */
interface Field {
  readonly projection: number
  readonly slot: number
  /** Assigns a dense number to each value of the part. */
  readonly numbers: Map<number, number>
  /** The number of the part's value in the state being inserted. */
  number: number
  bits: number
  /** The index of the key word that holds the field. */
  word: number
  shift: number
  /** Address of a table that holds its length, then the part's number plus 1 for each slot value (0 if unknown). */
  table: number
}

/**
 * Caches a function of the state in WebAssembly memory, keyed by the parts of slots that it reads. This hits far more often than keying by
 * whole slots. A table per part translates the slot's value to a small number, and the key packs these numbers together. Adding or widening
 * a field clears the cached results.
 */
export class PartsMap {
  /** The address to pass to `findParts` in `assembly/maps.ts`. */
  readonly address: number
  /** Whether the fields no longer fit in a key, which disables caching. */
  isDisabled = false
  readonly #memory: WasmMemory
  readonly #layout: StateLayout
  readonly #projections: Projections
  readonly #table: HashTable
  readonly #fields: Field[] = []
  readonly #read: Set<number> = new Set()
  /** The previous read set. Callers usually pass the same array again. */
  #lastReads: readonly number[] = []
  readonly #key: Int32Array = new Int32Array(keyWords)

  constructor(memory: WasmMemory, layout: StateLayout, projections: Projections) {
    this.#memory = memory
    this.#layout = layout
    this.#projections = projections
    this.address = memory.allocate(1)
    this.#table = new HashTable(memory, this.address, keyWords, noFields)
  }

  /** Returns whether all these projections are already part of the key. */
  covers(reads: readonly number[]): boolean {
    return reads.every((projection) => this.#read.has(projection))
  }

  /** Caches a nonzero result for a state. `reads` lists the projections that the function read. */
  set(values: Int32Array, reads: readonly number[], result: number): void {
    if (this.isDisabled) return
    const fields = this.#fields
    let isArranged = reads === this.#lastReads || !this.#addFields(reads)
    for (let i = 0; i < fields.length; i++) {
      const field = fields[i] as Field
      if (this.#assignNumber(field, values) >>> field.bits === 0) continue
      field.bits++
      isArranged = false
    }
    if (!isArranged) this.#layOutKey()
    if (this.isDisabled) return
    const key = this.#key
    for (let word = 0; word < keyWords; word++) key[word] = 0
    for (let i = 0; i < fields.length; i++) {
      const field = fields[i] as Field
      this.#recordNumber(field, values[field.slot] as number)
      key[field.word] = (key[field.word] as number) | (field.number << field.shift)
    }
    this.#table.set(key, result)
  }

  /** Adds a field for each new projection, and returns whether there were any. */
  #addFields(reads: readonly number[]): boolean {
    const oldCount = this.#fields.length
    for (const projection of reads) {
      if (this.#read.has(projection)) continue
      const { slot } = this.#projections.partOf(projection)
      this.#read.add(projection)
      this.#fields.push({ projection, slot, numbers: new Map(), number: 0, bits: 1, word: 0, shift: 0, table: 0 })
    }
    this.#lastReads = reads
    return this.#fields.length > oldCount
  }

  /** Sets and returns `field.number` for a state, assigning a new number if necessary. */
  #assignNumber(field: Field, values: Int32Array): number {
    const { words } = this.#memory
    const value = values[field.slot] as number
    const table = field.table >>> 2
    field.number = table > 0 && value < (words[table] as number) ? (words[table + 1 + value] as number) - 1 : -1
    if (field.number >= 0) return field.number
    const part = this.#projections.value(field.projection, values)
    field.number = field.numbers.get(part) ?? field.numbers.size
    field.numbers.set(part, field.number)
    return field.number
  }

  /** Recomputes the key layout and clears the cached results. */
  #layOutKey(): void {
    let word = 0
    let used = 0
    for (const field of this.#fields) {
      if (used + field.bits > keyBits) {
        word++
        used = 0
      }
      // Allocate new tables too. A worker still using the old layout would otherwise read a wider number that spills into the next field.
      Object.assign(field, { word, shift: used, table: this.#memory.allocate(1) })
      used += field.bits
    }
    this.isDisabled = word >= keyWords
    if (this.isDisabled) {
      this.#table.reset(noFields)
      return
    }
    const fields = this.#memory.allocate(fieldWords * this.#fields.length)
    const low = this.#fields.filter((field) => field.word < 2).length
    const ends = [fields, fields + 4 * fieldWords * low, fields + 4 * fieldWords * this.#fields.length]
    for (const [number, field] of this.#fields.entries()) this.#writeDescriptor(field, fields + 4 * fieldWords * number)
    this.#table.reset(Int32Array.from(ends))
  }

  #writeDescriptor({ slot, table, word, shift }: Field, address: number): void {
    const { wordOf, shiftOf, maskOf } = this.#layout
    const slotPosition = [4 * (wordOf[slot] as number), shiftOf[slot] as number, maskOf[slot] as number]
    this.#memory.words.set([...slotPosition, table, 32 * (word % 2) + shift], address >>> 2)
  }

  /** Records `field.number` for a slot value in the field's table, growing the table if necessary. */
  #recordNumber(field: Field, value: number): void {
    const { words } = this.#memory
    const from = field.table >>> 2
    const oldLength = words[from] as number
    if (value >= oldLength) {
      const length = 2 ** Math.ceil(Math.log2(value + 1))
      field.table = this.#memory.allocate(1 + length)
      words.copyWithin(field.table >>> 2, from, from + 1 + oldLength)
      words[field.table >>> 2] = length
      const descriptor = (this.#table.header[0] as number) + 4 * fieldWords * this.#fields.indexOf(field)
      this.#memory.publish(descriptor + 12, field.table)
    }
    const at = (field.table >>> 2) + 1 + value
    // Skip redundant writes, which would invalidate the line in other cores' caches.
    if (words[at] === 0) words[at] = field.number + 1
  }
}
