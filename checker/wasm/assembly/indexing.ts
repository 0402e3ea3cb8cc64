/**
 * Rebuilds the hash index. The parallel rebuild works in batches of two phases: threads first partition the batch's states by index range,
 * and then each range is filled by a single thread. States are hashed once, except on overflow, and no two cores write the same entry.
 */

import { strideOfStates } from './canonical-form'
import { after, hashAt, homeOf } from './hashes'
import { scratch } from './layout'
import { prefetchForRead } from './prefetch'
import { entryCount, idAt, index, keepLoads, size, stateAt, states, tagOf } from './states'

/** Number of entries prefetched together, so that their cache misses overlap. */
const PREFETCHED: u32 = 64
/** Bytes per pending insertion: the home position and the entry value. */
const PAIR: usize = 8
/** The upper bits of a hash select its range. There are many more ranges than threads, so that a slow thread takes fewer. */
const RANGE_BITS: u32 = 7
export const RANGES: u32 = 1 << RANGE_BITS
/** States per partition. A partition holds the end address of each range's pairs, followed by the pairs. */
export const PARTITION_STATES: u32 = 2 ** 15
const PARTITION_HEAD: usize = 4 * RANGES
/** Capacity of a range within a partition: two standard deviations above the mean, so about one state in 2,000 overflows. */
const RANGE_BYTES: usize = PAIR * 288
export const PARTITION: usize = PARTITION_HEAD + <usize>RANGES * RANGE_BYTES
/** Capacity of the list of states that overflowed their partition or their index range. A batch has a few thousand at most. */
const OVERFLOW_MAX: u32 = 2 ** 16
export const OVERFLOW: usize = 4 + 4 * OVERFLOW_MAX

/** Clears the index and reinserts all states on one thread. */
export function indexStates(): void {
  const all = states
  const stride = strideOfStates()
  const entries = entryCount
  const shift = ctz(tagOf(1, entries))
  memory.fill(index, 0, 4 * <usize>entries)
  for (let id: u32 = 0; id < size; ) {
    let end = scratch
    for (const last = min(size, id + PREFETCHED); id < last; id++, end += PAIR)
      writePair(end, hashAt(all + <usize>id * stride), id, entries, shift)
    insertPairs(scratch, end, entries, 0)
  }
}

function writePair(pair: usize, hash: u32, id: u32, entries: u32, shift: u32): void {
  store<u32>(pair, homeOf(hash, entries))
  store<u32>(pair, (hash << shift) | (id + 1), 4)
}

/**
 * Inserts the pairs between `from` and `to`. A pair whose probe reaches entry `end` is deferred, or without an overflow list inserted by
 * `indexState`.
 * @param overflow address of the list for `indexOverflow` (a count, then state IDs), or 0 if no other thread is running
 */
function insertPairs(from: usize, to: usize, end: u32, overflow: usize): void {
  const table = index
  let touched: u32 = 0
  for (let pair = from; pair < to; pair += PAIR) touched ^= load<u32>(table + 4 * load<u32>(pair))
  for (let pair = from; pair < to; pair += PAIR) {
    let at = load<u32>(pair)
    while (at < end && load<u32>(table + 4 * at) !== 0) at++
    if (at < end) store<u32>(table + 4 * at, load<u32>(pair, 4))
    else if (SHARED && overflow !== 0) defer(idAt(pair + 4), overflow)
    else indexState(idAt(pair + 4))
  }
  keepLoads(touched)
}

/** Hashes the states with IDs in [from, to) and groups them by range in `partition`. */
export function partitionStates(from: u32, to: u32, partition: usize, overflow: usize): void {
  const all = states
  const stride = strideOfStates()
  const entries = entryCount
  const shift = ctz(tagOf(1, entries))
  for (let range: u32 = 0; range < RANGES; range++) store<usize>(partition + 4 * range, pairsOf(partition, range))
  for (let id = from; id < to; id++) {
    const hash = hashAt(all + <usize>id * stride)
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

export function clearRange(range: u32): void {
  memory.fill(index + 4 * <usize>rangeStart(range), 0, 4 * <usize>(rangeStart(range + 1) - rangeStart(range)))
}

/** Prefetches a whole range if the batch will touch about half its cache lines, since sequential reads then beat random ones. */
export function prefetchRange(range: u32, batch: u32): void {
  if (batch >= entryCount / 32) prefetchForRead(index + 4 * <usize>rangeStart(range), index + 4 * <usize>rangeStart(range + 1))
}

/** Inserts a partition's pairs for one range, without writing outside that range. */
export function insertPartition(partition: usize, range: u32, overflow: usize): void {
  const to = load<usize>(partition + 4 * range)
  for (let pair = pairsOf(partition, range); pair < to; pair += <usize>PREFETCHED * PAIR)
    insertPairs(pair, min(to, pair + <usize>PREFETCHED * PAIR), rangeStart(range + 1), overflow)
}

function rangeStart(range: u32): u32 {
  return <u32>((<u64>entryCount * range) >>> RANGE_BITS)
}

function defer(id: u32, overflow: usize): void {
  const number = atomic.add<u32>(overflow, 1)
  if (number >= OVERFLOW_MAX) unreachable()
  store<u32>(overflow + 4 * <usize>number, id, 4)
}

/** Inserts the deferred states. Call it after all ranges of the batch are filled. */
export function indexOverflow(overflow: usize): void {
  for (let number: u32 = 0; number < load<u32>(overflow); number++) indexState(load<u32>(overflow + 4 * <usize>number, 4))
}

/** Inserts a state that is not yet in the index. All other threads must be idle. */
export function indexState(id: u32): void {
  const hash = hashAt(stateAt(id))
  let at = homeOf(hash, entryCount)
  while (load<u32>(index + 4 * at) !== 0) at = after(at, entryCount)
  store<u32>(index + 4 * at, tagOf(hash, entryCount) | (id + 1))
}
