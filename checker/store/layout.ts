/** Where the value of each slot stands in a packed state: in which 32-bit word, and in which of its bits. */

import { sortBy } from '../../core/collections.ts'

/** The most spare bits for families of few values, and of many. */
const spare = { few: 2, many: 8 }
const few = 16

/** What the widths of slots depend on. */
export interface Widths {
  /** Per slot: which family's width applies. */
  readonly familyOf: readonly number[]
  /** Distinct values per family so far. */
  readonly sizes: () => readonly number[]
}

export class StateLayout {
  /** Words per state, at least 2. */
  readonly words: number
  /** Slot i is `(word[wordOf[i]] >>> shiftOf[i]) & maskOf[i]`. */
  readonly wordOf: Int32Array
  readonly shiftOf: Int32Array
  readonly maskOf: Int32Array
  /** The same side by side: word, shift and mask of each slot in turn. */
  readonly #fields: Int32Array
  readonly #widths: Widths
  /** By family. */
  readonly bits: readonly number[]

  /**
   * With room for more values than there are so far, as far as this takes no more words.
   * @param bits the bits of each family, for states that were packed before
   */
  constructor(widths: Widths, bits?: readonly number[]) {
    const { familyOf } = widths
    const sizes = widths.sizes()
    const least = bits ?? sizes.map(leastBits)
    this.words = Math.max(2, wordsNeeded(familyOf, least))
    this.bits = bits ?? withSpare(least, sizes, (more) => wordsNeeded(familyOf, more) <= this.words)
    this.#widths = widths
    const places = placements(familyOf, this.bits)
    this.wordOf = Int32Array.from(places, ({ word }) => word)
    this.shiftOf = Int32Array.from(places, ({ shift }) => shift)
    this.maskOf = Int32Array.from(places, ({ bits }) => 2 ** bits - 1)
    this.#fields = Int32Array.from(places.flatMap(({ word, shift, bits }) => [word, shift, 2 ** bits - 1]))
  }

  /** Whether every family's values still fit their bits. */
  fits(): boolean {
    return this.#widths.sizes().every((size, family) => leastBits(size) <= (this.bits[family] ?? 0))
  }

  /** Whether the values of one state do. */
  holds(values: Int32Array): boolean {
    const { maskOf } = this
    let beyond = 0
    for (let slot = 0; slot < values.length; slot++) beyond |= (values[slot] as number) & ~(maskOf[slot] as number)
    return beyond === 0
  }

  /** The layout that the values need now. */
  wider(): StateLayout {
    return new StateLayout(this.#widths)
  }

  /** The same with little room for values to come: where it costs next to nothing. */
  tight(): StateLayout {
    const { familyOf, sizes } = this.#widths
    const isAlone = (family: number): boolean => familyOf.indexOf(family) === familyOf.lastIndexOf(family)
    const bits = sizes().map((size, family) => leastBits(size) + (size > few || isAlone(family) ? 1 : 0))
    return new StateLayout(this.#widths, bits)
  }

  /** The layout of states that were packed with so many bits for each family. */
  withBits(bits: readonly number[]): StateLayout {
    return new StateLayout(this.#widths, bits)
  }

  pack(values: ArrayLike<number>, words: Int32Array): void {
    const { wordOf, shiftOf } = this
    // Not `fill`, whose call costs more than clearing a few words.
    for (let word = 0; word < words.length; word++) words[word] = 0
    for (let slot = 0; slot < values.length; slot++) {
      const word = wordOf[slot] as number
      words[word] = (words[word] as number) | ((values[slot] as number) << (shiftOf[slot] as number))
    }
  }

  /** Reads the values of the state whose words start at `from`. */
  unpack(words: Int32Array, values: Int32Array, from = 0): void {
    const fields = this.#fields
    for (let slot = 0, at = 0; slot < values.length; slot++, at += 3) {
      values[slot] = ((words[from + (fields[at] as number)] as number) >>> (fields[at + 1] as number)) & (fields[at + 2] as number)
    }
  }
}

function leastBits(size: number): number {
  return size <= 1 ? 0 : 32 - Math.clz32(size - 1)
}

/** Adds bits for values to come, one at a time and families of many values first, as long as states fit into as many words. */
function withSpare(least: readonly number[], sizes: readonly number[], fits: (bits: readonly number[]) => boolean): readonly number[] {
  const families = sortBy([...sizes.keys()], (family) => -(sizes[family] as number))
  let bits = least
  for (let round = 1; round <= spare.many; round++)
    for (const family of families) {
      const most = (sizes[family] as number) > few ? spare.many : spare.few
      const more = bits.map((count, i) => (i === family && round <= most ? Math.min(31, count + 1) : count))
      if (fits(more)) bits = more
    }
  return bits
}

function placements(familyOf: readonly number[], bitsOf: readonly number[]): { word: number; shift: number; bits: number }[] {
  let word = 0
  let used = 0
  return familyOf.map((family) => {
    const bits = bitsOf[family] as number
    if (used + bits > 32) {
      word++
      used = 0
    }
    const shift = used % 32
    used += bits
    return { word, shift, bits }
  })
}

function wordsNeeded(familyOf: readonly number[], bitsOf: readonly number[]): number {
  return (placements(familyOf, bitsOf).at(-1)?.word ?? 0) + 1
}
