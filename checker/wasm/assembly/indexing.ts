/**
 * Makes the index anew. Several threads do it batch by batch: they sort the states of a batch by the ranges of the index in which their searches begin,
 * and then each range is filled by one thread. So no state is hashed twice, and no entry is shared among cores.
 */

import { after, hashAt, homeOf } from './hashes'
import { STATE } from './packed'
import { scratch } from './places'
import { fetchToRead } from './prefetch'
import { entryCount, index, keepLoads, numberAt, size, states, tagOf } from './states'

/** How many entries are fetched together, since filling one has to wait for it. */
const PREFETCHED: u32 = 64
/** Of a state that is to be entered: where its search begins, and its entry. */
const PAIR: usize = 8
/** Many more than threads, so that a slow one takes fewer of them. The upper bits of a hash tell the range. */
const RANGE_BITS: u32 = 7
export const RANGES: u32 = 1 << RANGE_BITS
/** How many states are sorted at a time. They make a partition: where the pairs of each range end, and then these pairs. */
export const PARTITION_STATES: u32 = 2 ** 15
const PARTITION_HEAD: usize = 4 * RANGES
/** Bytes for the pairs of a range: two standard deviations above their mean, so that one state in 2,000 has no room. */
const RANGE_BYTES: usize = PAIR * 288
export const PARTITION: usize = PARTITION_HEAD + <usize>RANGES * RANGE_BYTES
/** Of the states of a batch that had no room in their partition, or in their range of the index. There are some thousands at most. */
const OVERFLOW_MAX: u32 = 2 ** 16
export const OVERFLOW: usize = 4 + 4 * OVERFLOW_MAX

/** Empties the index, and enters all states. */
export function indexStates(): void {
  const all = states
  const entries = entryCount
  const shift = ctz(tagOf(1, entries))
  memory.fill(index, 0, 4 * <usize>entries)
  for (let id: u32 = 0; id < size; ) {
    let end = scratch
    for (const last = min(size, id + PREFETCHED); id < last; id++, end += PAIR)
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
 * @param overflow a count, and room for the numbers of the states that are left to `indexOverflow`; 0 if no other thread is at work
 */
function enter(from: usize, to: usize, end: u32, overflow: usize): void {
  const table = index
  let touched: u32 = 0
  for (let pair = from; pair < to; pair += PAIR) touched ^= load<u32>(table + 4 * load<u32>(pair))
  for (let pair = from; pair < to; pair += PAIR) {
    let at = load<u32>(pair)
    while (at < end && load<u32>(table + 4 * at) !== 0) at++
    if (at < end) store<u32>(table + 4 * at, load<u32>(pair, 4))
    else if (SHARED && overflow !== 0) defer(numberAt(pair + 4), overflow)
    else indexState(numberAt(pair + 4))
  }
  keepLoads(touched)
}

/** Makes a partition of some states. */
export function sortStates(from: u32, to: u32, partition: usize, overflow: usize): void {
  const all = states
  const entries = entryCount
  const shift = ctz(tagOf(1, entries))
  for (let range: u32 = 0; range < RANGES; range++) store<usize>(partition + 4 * range, pairsOf(partition, range))
  for (let id = from; id < to; id++) {
    const hash = hashAt(all + <usize>id * STATE)
    const range = hash >>> (32 - RANGE_BITS)
    const pair = load<usize>(partition + 4 * range)
    if (pair === pairsOf(partition, range + 1)) {
      defer(id, overflow)
      continue
    }
    writePair(pair, hash, id, entries, shift)
    store<usize>(partition + 4 * range, pair + PAIR)
  }
}

function pairsOf(partition: usize, range: u32): usize {
  return partition + PARTITION_HEAD + <usize>range * RANGE_BYTES
}

export function emptyRange(range: u32): void {
  memory.fill(index + 4 * <usize>firstOf(range), 0, 4 * <usize>(firstOf(range + 1) - firstOf(range)))
}

/** Where a batch of so many states has one for every other line of the cache, all lines in order come sooner than those in any order. */
export function fetchRange(range: u32, batch: u32): void {
  if (batch >= entryCount / 32) fetchToRead(index + 4 * <usize>firstOf(range), index + 4 * <usize>firstOf(range + 1))
}

/** Enters what a partition has for a range. Writes no entry of another range. */
export function enterPartition(partition: usize, range: u32, overflow: usize): void {
  const to = load<usize>(partition + 4 * range)
  for (let pair = pairsOf(partition, range); pair < to; pair += <usize>PREFETCHED * PAIR)
    enter(pair, min(to, pair + <usize>PREFETCHED * PAIR), firstOf(range + 1), overflow)
}

function firstOf(range: u32): u32 {
  return <u32>((<u64>entryCount * range) >>> RANGE_BITS)
}

function defer(id: u32, overflow: usize): void {
  const number = atomic.add<u32>(overflow, 1)
  if (number >= OVERFLOW_MAX) unreachable()
  store<u32>(overflow + 4 * <usize>number, id, 4)
}

/** When all ranges have got the other states of a batch. */
export function indexOverflow(overflow: usize): void {
  for (let number: u32 = 0; number < load<u32>(overflow); number++) indexState(load<u32>(overflow + 4 * <usize>number, 4))
}

/** Enters a state that the index does not have. No other thread may be at work. */
export function indexState(id: u32): void {
  const hash = hashAt(states + <usize>id * STATE)
  let at = homeOf(hash, entryCount)
  while (load<u32>(index + 4 * at) !== 0) at = after(at, entryCount)
  store<u32>(index + 4 * at, tagOf(hash, entryCount) | (id + 1))
}
