/**
 * What a function of the model gives, by the parts of the state that it reads: many more states agree on these than on whole slots. For each part, a table
 * tells the number of its value by the value of the slot; these numbers stand side by side in a key.
 */

import type { Probes } from '../memo/projections.ts'
import type { StateLayout } from '../store/layout.ts'
import { HashTable } from './hash-table.ts'
import type { CompiledMemory } from './memory.ts'

/** Words of a field in memory, see `FIELD` in `assembly/maps.ts`. */
const fieldWords = 5
const keyWords = 4
/** One bit of each word stays free, so that no word of a key is all ones, which stands for blank. */
const keyBits = 31
/** Before the entries: where the fields start, where those of the last two words do, and where they end. */
const noFields: Int32Array = new Int32Array(3)

interface Field {
  readonly probe: number
  readonly slot: number
  /** The number of each value of the part. */
  readonly numbers: Map<number, number>
  /** That in the state at hand. */
  number: number
  bits: number
  /** The word of the key, and the place in it. */
  word: number
  shift: number
  /** Its length, and by value of the slot the number plus 1. */
  table: number
}

export class PartsMap {
  /** The address under which the compiled search knows it. */
  readonly address: number
  /** Whether too many parts matter, so that nothing is remembered. */
  isOut = false
  readonly #memory: CompiledMemory
  readonly #layout: StateLayout
  readonly #probes: Probes
  readonly #table: HashTable
  readonly #fields: Field[] = []
  readonly #read: Set<number> = new Set()
  /** What was read last: it is mostly the same list again. */
  #lastReads: readonly number[] = []
  readonly #key: Int32Array = new Int32Array(keyWords)

  constructor(memory: CompiledMemory, layout: StateLayout, probes: Probes) {
    this.#memory = memory
    this.#layout = layout
    this.#probes = probes
    this.address = memory.take(1)
    this.#table = new HashTable(memory, this.address, keyWords, noFields)
  }

  /** Whether the function has read all these parts before. */
  knows(reads: readonly number[]): boolean {
    return reads.every((probe) => this.#read.has(probe))
  }

  /** Sets what the function gives, which is not 0, for states that agree with these values on the parts that it has read. */
  set(values: Int32Array, reads: readonly number[], result: number): void {
    if (this.isOut) return
    const fields = this.#fields
    let isArranged = reads === this.#lastReads || !this.#addFields(reads)
    for (let i = 0; i < fields.length; i++) {
      const field = fields[i] as Field
      if (this.#number(field, values) >>> field.bits === 0) continue
      field.bits++
      isArranged = false
    }
    if (!isArranged) this.#arrange()
    if (this.isOut) return
    const key = this.#key
    for (let word = 0; word < keyWords; word++) key[word] = 0
    for (let i = 0; i < fields.length; i++) {
      const field = fields[i] as Field
      this.#note(field, values[field.slot] as number)
      key[field.word] = (key[field.word] as number) | (field.number << field.shift)
    }
    this.#table.set(key, result)
  }

  /** Returns whether any part is new. */
  #addFields(reads: readonly number[]): boolean {
    const known = this.#fields.length
    for (const probe of reads) {
      if (this.#read.has(probe)) continue
      const { slot } = this.#probes.partOf(probe)
      this.#read.add(probe)
      this.#fields.push({ probe, slot, numbers: new Map(), number: 0, bits: 1, word: 0, shift: 0, table: 0 })
    }
    this.#lastReads = reads
    return this.#fields.length > known
  }

  /** Numbers the value that a part has in a state. */
  #number(field: Field, values: Int32Array): number {
    const { words } = this.#memory
    const value = values[field.slot] as number
    const table = field.table >>> 2
    field.number = table > 0 && value < (words[table] as number) ? (words[table + 1 + value] as number) - 1 : -1
    if (field.number >= 0) return field.number
    const part = this.#probes.value(field.probe, values)
    field.number = field.numbers.get(part) ?? field.numbers.size
    field.numbers.set(part, field.number)
    return field.number
  }

  /** Gives each field its place in the key, and forgets all results. */
  #arrange(): void {
    let word = 0
    let used = 0
    for (const field of this.#fields) {
      if (used + field.bits > keyBits) {
        word++
        used = 0
      }
      // Tables begin anew, too: another thread may still read the old ones, and would take a number with more bits for two parts.
      Object.assign(field, { word, shift: used, table: this.#memory.take(1) })
      used += field.bits
    }
    this.isOut = word >= keyWords
    if (this.isOut) {
      this.#table.begin(noFields)
      return
    }
    const fields = this.#memory.take(fieldWords * this.#fields.length)
    const low = this.#fields.filter((field) => field.word < 2).length
    const ends = [fields, fields + 4 * fieldWords * low, fields + 4 * fieldWords * this.#fields.length]
    for (const [number, field] of this.#fields.entries()) this.#place(field, fields + 4 * fieldWords * number)
    this.#table.begin(Int32Array.from(ends))
  }

  #place({ slot, table, word, shift }: Field, address: number): void {
    const { wordOf, shiftOf, maskOf } = this.#layout
    const place = [4 * (wordOf[slot] as number), shiftOf[slot] as number, maskOf[slot] as number]
    this.#memory.words.set([...place, table, 32 * (word % 2) + shift], address >>> 2)
  }

  /** Notes the number of a part for a value of its slot. */
  #note(field: Field, value: number): void {
    const { words } = this.#memory
    const from = field.table >>> 2
    const known = words[from] as number
    if (value >= known) {
      const length = 2 ** Math.ceil(Math.log2(value + 1))
      field.table = this.#memory.take(1 + length)
      words.copyWithin(field.table >>> 2, from, from + 1 + known)
      words[field.table >>> 2] = length
      const place = (this.#table.head[0] as number) + 4 * fieldWords * this.#fields.indexOf(field)
      this.#memory.publish(place + 12, field.table)
    }
    const at = (field.table >>> 2) + 1 + value
    // Writing it again would take it out of the caches of other threads.
    if (words[at] === 0) words[at] = field.number + 1
  }
}
