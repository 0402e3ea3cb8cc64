/**
 * Computes canonical forms for symmetry reduction. The canonical form of a state is the least of its images under all process permutations.
 *
 * A packed state is split into short bit fields called pieces. For each value of a piece, a table row holds the bits that the piece
 * contributes to every image (see `image-tables.ts`). An image is the bitwise OR of one row per piece.
 */
import { fourthWord, STATE, thirdWord, writeState } from './packed'
import { askImages } from './questions'

/**
 * Address of the piece descriptors, or 0 without symmetry reduction. Each has a word offset, shift, mask, table address and current row.
 */
export let pieces: usize = 0
const PIECE: usize = 20
export let piecesEnd: usize = 0
export let imageCount: u32 = 0
/** Bytes per image in a row. Image 0 is the identity, so its position holds a flag instead: nonzero once the row is filled. */
const IMAGE: usize = WORDS > 2 ? 16 : 8

/** Write cursor of the buffer of successors pruned by the boundary, or 0 if the host does not need them. The buffer ends at `beyondEnd`. */
export let beyond: usize = 0
export let beyondEnd: usize = 0

export function hasRoomForPruned(states: u32): bool {
  return !KEPT || beyond === 0 || beyond + <usize>states * STATE <= beyondEnd
}

export function recordPruned(a: u32, b: u32, c: u32, d: u32): void {
  if (!KEPT || beyond === 0) return
  writeState(beyond, a, b, c, d)
  beyond += STATE
}

export function isBySymmetry(): bool {
  return KEPT ? pieces !== 0 : false
}

/** Writes the canonical form of the state at `state` to `to`, and returns the size of its orbit. */
export function writeCanonicalForm(state: usize, to: usize): u32 {
  const first = pieces
  const last = piecesEnd
  const rowBytes = <usize>imageCount * IMAGE
  for (let piece = first; piece < last; piece += PIECE) {
    const value = (load<u32>(state + load<usize>(piece)) >>> load<u32>(piece, 4)) & load<u32>(piece, 8)
    const row = load<usize>(piece, 12) + <usize>value * rowBytes
    if (KEPT && load<u32>(row) === 0) askImages(<u32>((piece - first) / PIECE), value, row)
    store<usize>(piece, row, 16)
  }
  const stateLow = load<u64>(state)
  const stateHigh = <u64>thirdWord(state) | ((<u64>fourthWord(state)) << 32)
  let leastLow = stateLow
  let leastHigh = stateHigh
  let stabilizerSize: u32 = 1
  for (let image = IMAGE; image < rowBytes; image += IMAGE) {
    let low: u64 = 0
    let high: u64 = 0
    for (let piece = first; piece < last; piece += PIECE) {
      const at = load<usize>(piece, 16) + image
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
