/**
 * Computes canonical forms for symmetry reduction. The canonical form of a state is the least of its images under all process permutations.
 *
 * A packed state is split into short bit fields called pieces. For each value of a piece, a table row holds the bits that the piece
 * contributes to every image (see `image-tables.ts`). An image is the bitwise OR of one row per piece.
 */
import { CANDIDATE, Expansion } from './expansion'
import { askImages, askPruned } from './host'
import { CANDIDATES, scratch } from './layout'
import { loadPublished } from './maps'
import { fourthWord, STATE, thirdWord, writeState } from './packed'

/** Address of the piece descriptors, or 0 without symmetry reduction. Each has a word offset, shift, mask and table address. */
export let pieces: usize = 0
const PIECE: usize = 16
/** Offset in a workspace's scratch area of the current row of each piece. A state has at most 7 pieces per word. */
const ROWS: usize = 64
export let piecesEnd: usize = 0
export let imageCount: u32 = 0
/** Bytes per image in a row. Image 0 is the identity, so its position holds a flag instead: nonzero once the row is filled. */
const IMAGE: usize = WORDS > 2 ? 16 : 8

/** Whether the host verifies the successors that the boundary prunes. They are then recorded after their parent's successor lists. */
export let recordsPruned: bool = false

/**
 * The offset in bytes from a candidate of a parallel search, which holds a canonical form, to the successor itself and the size of its
 * orbit. Candidates therefore fill only half of their buffer.
 */
export const MIRROR: usize = <usize>(CANDIDATES / 2) * CANDIDATE

export function setImages(first: usize, end: usize, count: u32, pruned: bool): void {
  pieces = first
  piecesEnd = end
  imageCount = count
  recordsPruned = pruned
}

export function isBySymmetry(): bool {
  return EXTERNAL || SHARED ? pieces !== 0 : false
}

/** Returns whether the hash index is over canonical forms, each of which is stored before the representative of its orbit. */
export function storesForms(): bool {
  return SHARED ? pieces !== 0 : false
}

/** Returns the bytes per state in the array of visited states. */
export function strideOfStates(): usize {
  return storesForms() ? 2 * STATE : STATE
}

/** Returns the address of the successor that a candidate stands for. */
export function successorOf(candidate: usize): usize {
  return storesForms() ? candidate + MIRROR : candidate
}

/** Returns the bytes that are recorded for each pruned successor. */
export function bytesPerPruned(): usize {
  return (EXTERNAL || SHARED) && recordsPruned ? STATE : 0
}

/** Passes the pruned successors of an expanded state to the host, if it verifies them. */
export function reportPruned(head: Expansion, id: u32): void {
  if (EXTERNAL || SHARED) if (recordsPruned && head.outside > 0) askPruned(id, head.listsEnd, head.outside)
}

/**
 * Writes the canonical form of the state at `state` to `to`, and returns the size of its orbit. Returns 0 in a worker if a row is not
 * filled yet.
 */
export function writeCanonicalForm(state: usize, to: usize): u32 {
  const rowBytes = <usize>imageCount * IMAGE
  const first = scratch + ROWS
  let last = first
  for (let piece = pieces, end = piecesEnd; piece < end; piece += PIECE, last += 4) {
    const value = (load<u32>(state + load<usize>(piece)) >>> load<u32>(piece, 4)) & load<u32>(piece, 8)
    const row = load<usize>(piece, 12) + <usize>value * rowBytes
    if (EXTERNAL || SHARED) if (loadPublished(row) === 0 && askImages(<u32>((piece - pieces) / PIECE), value, row) === 0) return 0
    store<usize>(last, row)
  }
  const stateLow = load<u64>(state)
  const stateHigh = <u64>thirdWord(state) | ((<u64>fourthWord(state)) << 32)
  let leastLow = stateLow
  let leastHigh = stateHigh
  let stabilizerSize: u32 = 1
  for (let image = IMAGE; image < rowBytes; image += IMAGE) {
    let low: u64 = 0
    let high: u64 = 0
    for (let row = first; row < last; row += 4) {
      const at = load<usize>(row) + image
      low |= load<u64>(at)
      if (WORDS > 2) high |= load<u64>(at, 8)
    }
    if (low === stateLow && high === stateHigh) stabilizerSize++
    const isLess = WORDS > 2 ? low < leastLow || (low === leastLow && high < leastHigh) : low < leastLow
    leastLow = select<u64>(low, leastLow, isLess)
    leastHigh = select<u64>(high, leastHigh, isLess)
  }
  writeState(to, <u32>leastLow, <u32>(leastLow >> 32), <u32>leastHigh, <u32>(leastHigh >> 32))
  return imageCount / stabilizerSize
}
