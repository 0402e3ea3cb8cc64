/** The bit layout of a packed state. Each slot holds a value ID, in a field that lies within one 32-bit word. */

import { sortBy } from '../../core/collections.ts'

/** The maximum spare bits per slot, for families with at most `few` values and for larger ones. */
const spare = { few: 2, many: 8 }
const few = 16
/**
 * The number of times that a layout may be widened before it gets a quarter more words than it needs. Each widening copies all states, and
 * a model with many families needs many.
 */
const wideningsMax = 32

/** Determines the width of each slot. All slots of a family share their value IDs and their width. */
export interface SlotWidths {
  /** The family of each slot. */
  readonly familyOf: readonly number[]
  /** Returns the current number of distinct values per family. */
  readonly sizes: () => readonly number[]
}

export class StateLayout {
  /** Words per state, at least 2. */
  readonly words: number
  /** Slot i is `(word[wordOf[i]] >>> shiftOf[i]) & maskOf[i]`. */
  readonly wordOf: Int32Array
  readonly shiftOf: Int32Array
  readonly maskOf: Int32Array
  /** The word, shift and mask of each slot, interleaved for locality. */
  readonly #fields: Int32Array
  readonly #widths: SlotWidths
  /** The number of calls of `wider` that led to this layout. */
  readonly #widenings: number
  /** The bits per slot, for each family. */
  readonly bits: readonly number[]

  /**
   * Creates a layout for the current values, with as many spare bits as fit in its words.
   * @param bits exact widths to use instead, for states that are already packed
   */
  constructor(widths: SlotWidths, bits?: readonly number[], widenings = 0) {
    const { familyOf } = widths
    const sizes = widths.sizes()
    const least = bits ?? sizes.map(leastBits)
    const needed = Math.max(2, wordsNeeded(familyOf, least))
    this.words = widenings > wideningsMax ? needed + (needed >> 2) : needed
    this.bits = bits ?? addSpareBits(least, sizes, (more) => wordsNeeded(familyOf, more) <= this.words)
    this.#widths = widths
    this.#widenings = widenings
    const fields = assignFields(familyOf, this.bits)
    this.wordOf = Int32Array.from(fields, ({ word }) => word)
    this.shiftOf = Int32Array.from(fields, ({ shift }) => shift)
    this.maskOf = Int32Array.from(fields, ({ bits }) => 2 ** bits - 1)
    this.#fields = Int32Array.from(fields.flatMap(({ word, shift, bits }) => [word, shift, 2 ** bits - 1]))
  }

  /** Whether every family's values still fit their bits. */
  fits(): boolean {
    return this.#widths.sizes().every((size, family) => leastBits(size) <= (this.bits[family] ?? 0))
  }

  /** Whether every value ID of this state fits its field. */
  canPack(values: Int32Array): boolean {
    const { maskOf } = this
    let overflow = 0
    for (let slot = 0; slot < values.length; slot++) overflow |= (values[slot] as number) & ~(maskOf[slot] as number)
    return overflow === 0
  }

  /** Returns a new layout that fits the current values. */
  wider(): StateLayout {
    return new StateLayout(this.#widths, undefined, this.#widenings + 1)
  }

  /** Returns a layout for the current values with at most one spare bit per slot, and only where that is cheap. */
  tight(): StateLayout {
    const { familyOf, sizes } = this.#widths
    const isAlone = (family: number): boolean => familyOf.indexOf(family) === familyOf.lastIndexOf(family)
    const bits = sizes().map((size, family) => leastBits(size) + (size > few || isAlone(family) ? 1 : 0))
    return new StateLayout(this.#widths, bits)
  }

  /** Returns a layout with exactly these widths per family. */
  withBits(bits: readonly number[]): StateLayout {
    return new StateLayout(this.#widths, bits)
  }

  pack(values: ArrayLike<number>, words: Int32Array): void {
    const { wordOf, shiftOf } = this
    // For a few words, a loop is faster than calling `fill`.
    for (let word = 0; word < words.length; word++) words[word] = 0
    for (let slot = 0; slot < values.length; slot++) {
      const word = wordOf[slot] as number
      words[word] = (words[word] as number) | ((values[slot] as number) << (shiftOf[slot] as number))
    }
  }

  /** Unpacks the state at offset `from` of `words`. */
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

/** Distributes spare bits round-robin, largest families first, while `fits` accepts the result. */
function addSpareBits(least: readonly number[], sizes: readonly number[], fits: (bits: readonly number[]) => boolean): readonly number[] {
  const families = sortBy([...sizes.keys()], (family) => -(sizes[family] as number))
  let bits = least
  for (let round = 1; round <= spare.many; round++)
    for (const family of families) {
      const most = (sizes[family] as number) > few ? spare.many : spare.few
      if (round > most) continue
      const more = bits.with(family, Math.min(31, (bits[family] as number) + 1))
      if (fits(more)) bits = more
    }
  return bits
}

function assignFields(familyOf: readonly number[], bitsOf: readonly number[]): { word: number; shift: number; bits: number }[] {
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
  return (assignFields(familyOf, bitsOf).at(-1)?.word ?? 0) + 1
}
