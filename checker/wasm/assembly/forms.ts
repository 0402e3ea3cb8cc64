/**
 * The form of an orbit, for a search by symmetry: the least of the images of a state, which are what it becomes by each permutation of its processes.
 * A state is cut into pieces of some bits. For each value of a piece, a row has what that piece adds to each image (`image-tables.ts`).
 */
import { fourthOf, STATE, thirdOf, writeState } from './packed'
import { askImages } from './questions'

/** Of a piece: its word, shift and mask, its rows, and the row for the state at hand. 0: the search is not by symmetry. */
export let pieces: usize = 0
const PIECE: usize = 20
export let piecesEnd: usize = 0
export let imageCount: u32 = 0
/** The first image is the state itself. In its place, a row has whether it is known. */
const IMAGE: usize = WORDS > 2 ? 16 : 8

/** Where the next successor is noted that the boundary cuts off, and where these must end. 0: the host has no use for them. */
export let beyond: usize = 0
export let beyondEnd: usize = 0

export function hasRoomBeyond(states: u32): bool {
  return !KEPT || beyond === 0 || beyond + <usize>states * STATE <= beyondEnd
}

export function noteBeyond(a: u32, b: u32, c: u32, d: u32): void {
  if (!KEPT || beyond === 0) return
  writeState(beyond, a, b, c, d)
  beyond += STATE
}

export function isBySymmetry(): bool {
  return KEPT ? pieces !== 0 : false
}

/** Writes the form of the state at an address. Returns how many states its orbit has. */
export function writeForm(state: usize, to: usize): u32 {
  const first = pieces
  const last = piecesEnd
  const rowBytes = <usize>imageCount * IMAGE
  for (let piece = first; piece < last; piece += PIECE) {
    const value = (load<u32>(state + load<usize>(piece)) >>> load<u32>(piece, 4)) & load<u32>(piece, 8)
    const row = load<usize>(piece, 12) + <usize>value * rowBytes
    if (KEPT && load<u32>(row) === 0) askImages(<u32>((piece - first) / PIECE), value, row)
    store<usize>(piece, row, 16)
  }
  const ownLow = load<u64>(state)
  const ownHigh = <u64>thirdOf(state) | ((<u64>fourthOf(state)) << 32)
  let leastLow = ownLow
  let leastHigh = ownHigh
  let same: u32 = 1
  for (let image = IMAGE; image < rowBytes; image += IMAGE) {
    let low: u64 = 0
    let high: u64 = 0
    for (let piece = first; piece < last; piece += PIECE) {
      const at = load<usize>(piece, 16) + image
      low |= load<u64>(at)
      if (WORDS > 2) high |= load<u64>(at, 8)
    }
    if (low === ownLow && high === ownHigh) same++
    const isLess = WORDS > 2 ? low < leastLow || (low === leastLow && high < leastHigh) : low < leastLow
    leastLow = select<u64>(low, leastLow, isLess)
    leastHigh = select<u64>(high, leastHigh, isLess)
  }
  writeState(to, <u32>leastLow, <u32>(leastLow >> 32), <u32>leastHigh, <u32>(leastHigh >> 32))
  return imageCount / same
}
