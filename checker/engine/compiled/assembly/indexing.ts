/**
 * Makes the index anew. Several threads do it batch by batch: they sort the states of a batch by the ranges of the index in which their searches begin,
 * and then each range is filled by one thread. So no state is hashed twice, and no entry is shared among cores.
 */
import { STATE } from './packed'
import { scratch } from './places'
import { after, entryCount, hashAt, homeOf, index, keepLoads, numberAt, size, states, tagOf } from './states'

/** How many entries are fetched together, since filling one has to wait for it. */
const TOGETHER: u32 = 64
/** Of a state that is to be entered: where its search begins, and its entry. */
const PAIR: usize = 8
/** Many more than threads, so that a slow one takes fewer of them. The upper bits of a hash tell the range. */
const RANGE_BITS: u32 = 7
export const RANGES: u32 = 1 << RANGE_BITS
/** How many states are sorted at a time. They make a pile: where the pairs of each range end, and the pairs. */
export const PILE_STATES: u32 = 2 ** 15
const PAIRS: usize = 4 * RANGES
/** Of the states that are pushed out of their ranges. They belong to one run of full entries for each range, and so are few. */
const PUSHED_MAX: u32 = 2 ** 16

/** Empties the index, and enters all states. */
export function indexStates(): void {
  const all = states
  const entries = entryCount
  const shift = ctz(tagOf(1, entries))
  memory.fill(index, 0, 4 * <usize>entries)
  for (let id: u32 = 0; id < size; ) {
    let end = scratch
    for (const last = min(size, id + TOGETHER); id < last; id++, end += PAIR)
      writePair(end, hashAt(all + <usize>id * STATE), id, entries, shift)
    enter(scratch, end, entries, 0)
  }
}

function writePair(pair: usize, hash: u32, id: u32, entries: u32, shift: u32): void {
  store<u32>(pair, homeOf(hash, entries))
  store<u32>(pair, (hash << shift) | (id + 1), 4)
}

/**
 * Writes no entry from `end` on.
 * @param pushed a count, and room for the numbers of the states that are left to `indexPushed`; 0 if no other thread is at work
 */
function enter(from: usize, to: usize, end: u32, pushed: usize): void {
  const table = index
  let touched: u32 = 0
  for (let pair = from; pair < to; pair += PAIR) touched ^= load<u32>(table + 4 * load<u32>(pair))
  for (let pair = from; pair < to; pair += PAIR) {
    let at = load<u32>(pair)
    while (at < end && load<u32>(table + 4 * at) !== 0) at++
    if (at < end) store<u32>(table + 4 * at, load<u32>(pair, 4))
    else if (SHARED && pushed !== 0) push(numberAt(pair + 4), pushed)
    else indexState(numberAt(pair + 4))
  }
  keepLoads(touched)
}

/**
 * Makes a pile of some states.
 * @param hashes room for a word for each of them
 */
export function sortStates(from: u32, to: u32, pile: usize, hashes: usize): void {
  const all = states
  const entries = entryCount
  const shift = ctz(tagOf(1, entries))
  memory.fill(pile, 0, PAIRS)
  for (let id = from, at = hashes; id < to; id++, at += 4) {
    const hash = hashAt(all + <usize>id * STATE)
    const bytes = pile + 4 * (hash >>> (32 - RANGE_BITS))
    store<u32>(at, hash)
    store<usize>(bytes, load<usize>(bytes) + PAIR)
  }
  for (let end = pile, first = pile + PAIRS; end < pile + PAIRS; end += 4) {
    const bytes = load<usize>(end)
    store<usize>(end, first)
    first += bytes
  }
  for (let id = from, at = hashes; id < to; id++, at += 4) {
    const hash = load<u32>(at)
    const end = pile + 4 * (hash >>> (32 - RANGE_BITS))
    const pair = load<usize>(end)
    writePair(pair, hash, id, entries, shift)
    store<usize>(end, pair + PAIR)
  }
}

export function emptyRange(range: u32): void {
  memory.fill(index + 4 * <usize>firstOf(range), 0, 4 * <usize>(firstOf(range + 1) - firstOf(range)))
}

/** Enters what a pile has for a range. Writes no entry of another range. */
export function enterPile(pile: usize, range: u32, pushed: usize): void {
  const to = load<usize>(pile + 4 * range)
  for (let pair = range === 0 ? pile + PAIRS : load<usize>(pile + 4 * range - 4); pair < to; pair += <usize>TOGETHER * PAIR)
    enter(pair, min(to, pair + <usize>TOGETHER * PAIR), firstOf(range + 1), pushed)
}

function firstOf(range: u32): u32 {
  return <u32>((<u64>entryCount * range) >>> RANGE_BITS)
}

function push(id: u32, pushed: usize): void {
  const number = atomic.add<u32>(pushed, 1)
  if (number >= PUSHED_MAX) unreachable()
  store<u32>(pushed + 4 * <usize>number, id, 4)
}

/** When all ranges are filled. */
export function indexPushed(pushed: usize): void {
  for (let number: u32 = 0; number < load<u32>(pushed); number++) indexState(load<u32>(pushed + 4 * <usize>number, 4))
}

/** Enters a state that the index does not have. No other thread may be at work. */
export function indexState(id: u32): void {
  const hash = hashAt(states + <usize>id * STATE)
  let at = homeOf(hash, entryCount)
  while (load<u32>(index + 4 * at) !== 0) at = after(at, entryCount)
  store<u32>(index + 4 * at, tagOf(hash, entryCount) | (id + 1))
}
