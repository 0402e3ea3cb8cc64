/**
 * The tables with which the WebAssembly search permutes packed states. A state is divided into pieces of adjacent slots, each with its own
 * table.
 */
import type { PermutationImages } from '../reduction/symmetry/images.ts'
import type { StateLayout } from '../store/layout.ts'
import type { SearchExports } from './module.ts'

/** The most bits of a piece that small adjacent slots share. The limit keeps the piece's table in the CPU cache. */
const pieceBits = 9
/** Words per piece descriptor; see `PIECE` in `assembly/canonical-form.ts`. */
const pieceWords = 4
/** Limit on the tables' address space. Untouched rows use no physical memory. */
const bytesMax = 2 ** 29

/** A run of adjacent slots within one word of a packed state. */
interface Piece {
  readonly slots: number[]
  readonly word: number
  readonly shift: number
  bits: number
}

/** The lookup tables from which `assembly/canonical-form.ts` computes a state's permuted images. Rows are filled on first use. */
export class ImageTables {
  readonly bytes: number
  readonly #images: PermutationImages
  readonly #layout: StateLayout
  readonly #pieces: readonly Piece[]
  readonly #imageWords: number

  private constructor(images: PermutationImages, layout: StateLayout) {
    this.#images = images
    this.#layout = layout
    this.#pieces = piecesOf(layout)
    this.#imageWords = layout.words > 2 ? 4 : 2
    this.bytes = this.#pieces.reduce((sum, piece) => sum + this.#tableBytes(piece) + 4 * pieceWords, 0)
  }

  /** Creates the tables, or returns `null` if they would exceed `bytesMax`. */
  static of(images: PermutationImages, layout: StateLayout): ImageTables | null {
    const tables = new ImageTables(images, layout)
    return tables.bytes <= bytesMax ? tables : null
  }

  /** Lays out the tables in zeroed memory at `address`, and points the module at them. */
  install(module: SearchExports, words: Int32Array, address: number): void {
    const pieces = this.#pieces.reduce((end, piece) => end + this.#tableBytes(piece), address)
    let rows = address
    for (const [pieceIndex, piece] of this.#pieces.entries()) {
      words.set([4 * piece.word, piece.shift, 2 ** piece.bits - 1, rows], (pieces >>> 2) + pieceWords * pieceIndex)
      rows += this.#tableBytes(piece)
    }
    module.pieces.value = pieces
    module.piecesEnd.value = pieces + 4 * pieceWords * this.#pieces.length
    module.imageCount.value = this.#images.count
  }

  /** Writes the row for one value of a piece at address `row`. */
  fill(pieceIndex: number, value: number, words: Int32Array, row: number): void {
    const { wordOf, shiftOf, maskOf } = this.#layout
    const { slots, shift } = this.#pieces[pieceIndex] as Piece
    for (const slot of slots) {
      const slotValue = (value >>> ((shiftOf[slot] as number) - shift)) & (maskOf[slot] as number)
      for (const [image, [targetSlot, targetValue]] of this.#images.of(slot, slotValue).entries()) {
        // The position of the identity holds the flag, which workers must not see until the row is complete.
        if (image === 0) continue
        const at = (row >>> 2) + image * this.#imageWords + (wordOf[targetSlot] as number)
        words[at] = (words[at] as number) | (targetValue << (shiftOf[targetSlot] as number))
      }
    }
    Atomics.store(words, row >>> 2, 1)
  }

  #tableBytes({ bits }: Piece): number {
    return 4 * this.#imageWords * this.#images.count * 2 ** bits
  }
}

function piecesOf({ wordOf, shiftOf, maskOf }: StateLayout): Piece[] {
  const pieces: Piece[] = []
  for (const [slot, word] of wordOf.entries()) {
    const bits = 32 - Math.clz32(maskOf[slot] as number)
    const last = pieces.at(-1)
    if (bits === 0) continue
    if (last?.word !== word || last.bits + bits > pieceBits) pieces.push({ slots: [slot], word, shift: shiftOf[slot] as number, bits })
    else {
      last.slots.push(slot)
      last.bits += bits
    }
  }
  return pieces
}
