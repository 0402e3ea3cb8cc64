/**
 * One shard of an exact, compact visited set for states in external storage. It uses quotienting: an entry's location implies part of its
 * key (Cleary, Compact hash tables using bidirectional linear probing, 1984).
 *
 * A state's hash and its other words determine its first word, so the first word is not stored. Each shard is an instance with its own
 * memory and owns a range of hashes. A hash's position is its offset in that range, scaled to 2^32. The position selects a 64-byte home
 * bucket, and an entry stores, from the lowest bit:
 *
 *     distance from the home bucket + 1 (6 bits) | remainder of the position | second word | third word | fourth word
 *
 * Invariants:
 * - An entry, together with its bucket, determines its state, so there are no false positives.
 * - Entries are nonzero, and buckets fill from the front. Nothing is deleted, so a lookup stops at the first empty entry.
 * - A state goes to the overflow list only if all 63 buckets that it may occupy are full.
 * - The home bucket is monotonic in the hash, which lets `move` grow the table in place.
 */

import { equalsState, fourthWord, STATE, thirdWord, writeState } from './packed'
import { partCount, probeShard } from './shards'

export { partCount } from './shards'

/** The number of buckets in this shard, the entries per bucket, and the bytes per entry. Buckets start at address 0. */
export let bucketCount: u32 = 0
export let bucketEntries: u32 = 0
export let entryBytes: u32 = 0
/** Low bits dropped from the remainder (position times `bucketCount`, modulo 2^32). The rest still distinguish the hashes of a bucket. */
export let placeShift: u32 = 0
/** Bit offsets of the state's other words in an entry. */
export let secondAt: u32 = 0
export let thirdAt: u32 = 0
export let fourthAt: u32 = 0
/**
 * Address of the rarely used overflow list, whose items are a position and the other words. `move` needs 200 KB of scratch space after it.
 */
export let spilled: usize = 0
let spilledCount: u32 = 0
const spilledMax: u32 = 1024

// The geometry before a resize, saved by `remember`.
let oldShardCount: u32 = 0
let oldBucketCount: u32 = 0
let oldBucketEntries: u32 = 0
let oldEntryBytes: u32 = 0
let oldShift: u32 = 0
let oldSecondAt: u32 = 0
let oldThirdAt: u32 = 0
let oldFourthAt: u32 = 0

/** Width of an entry's distance field, which holds the distance plus 1 so that no entry is 0. */
const distanceBits: u64 = 6
/** The maximum number of buckets probed, and also the mask of the distance field. */
const maxProbes: u32 = 63
/** Extra buckets at the end, so that probing never wraps around. */
const tailBuckets: u32 = 64
/** The number of lowest buckets that `move` buffers. States in higher ones always move to buckets that have already been migrated. */
const bufferedBuckets: u32 = 512

/** Returns the address of a position's home bucket. */
function bucketOf(position: u32): usize {
  return 64 * <usize>((<u64>position * <u64>bucketCount) >> 32)
}

export function fetchPlace(position: u32): u32 {
  return load<u32>(bucketOf(position))
}

/** Returns the low 64 bits of `word << at`. */
function lowBits(word: u32, at: u32): u64 {
  return at < 64 ? (<u64>word) << (<u64>at) : 0
}

/** Returns the high 64 bits of `word << at`. */
function highBits(word: u32, at: u32): u64 {
  return at < 64 ? <u64>word >> (64 - <u64>at) : (<u64>word) << (<u64>at - 64)
}

/** Returns whether a state was already in the set, and inserts it if `insert` is set. */
export function enter(position: u32, second: u32, third: u32, fourth: u32, insert: bool): bool {
  const bytes = entryBytes
  const remainder = <u32>(<u64>position * <u64>bucketCount) >>> placeShift
  let key = ((<u64>remainder) << distanceBits) | ((<u64>second) << secondAt)
  let high: u64 = 0
  if (WORDS > 2) {
    key |= lowBits(third, thirdAt)
    high = highBits(third, thirdAt)
  }
  if (WORDS > 3) {
    key |= lowBits(fourth, fourthAt)
    high |= highBits(fourth, fourthAt)
  }
  const mask = lowMask(8 * bytes)
  // Mask for the part of an entry after its first 8 bytes.
  const highMask = bytes > 8 ? lowMask(8 * bytes - 64) : 0
  const length = bytes * bucketEntries
  let bucket = bucketOf(position)
  for (let distance: u32 = 0; distance < maxProbes; distance++, bucket += 64) {
    key++
    const end = bucket + length
    for (let at = bucket; at < end; at += bytes) {
      const entry = load<u64>(at) & mask
      if (entry === key && (WORDS === 2 || (load<u64>(at, 8) & highMask) === high)) return true
      if (entry !== 0) continue
      if (insert) {
        writeBytes(at, key, min(bytes, 8))
        if (WORDS > 2 && bytes > 8) writeBytes(at + 8, high, bytes - 8)
      }
      return false
    }
  }
  const end = spilled + <usize>spilledCount * STATE
  for (let at = spilled; at < end; at += STATE) if (equalsState(at, position, second, third, fourth)) return true
  if (!insert) return false
  // Unreachable if the host grows the set when `isCrowded` returns true.
  if (spilledCount === spilledMax) unreachable()
  writeState(end, position, second, third, fourth)
  spilledCount++
  return false
}

/** Writes only the low `bytes` bytes of `value`, because the next entry follows immediately. */
function writeBytes(at: usize, value: u64, bytes: u32): void {
  if (bytes === 8) {
    store<u64>(at, value)
    return
  }
  for (let i: u32 = 0; i < bytes; i++, value >>= 8) store<u8>(at + i, <u8>value)
}

/** Returns whether the overflow list is more than half full, in which case the host must grow the set. */
export function isCrowded(): bool {
  return spilledCount > spilledMax / 2
}

/** Removes all states. */
export function empty(): void {
  memory.fill(0, 0, 64 * <usize>(bucketCount + tailBuckets))
  spilledCount = 0
}

/** Saves the geometry. Call it before changing the geometry, and call `move` afterwards. */
export function remember(): void {
  oldShardCount = partCount
  oldBucketCount = bucketCount
  oldBucketEntries = bucketEntries
  oldEntryBytes = entryBytes
  oldShift = placeShift
  oldSecondAt = secondAt
  oldThirdAt = thirdAt
  oldFourthAt = fourthAt
}

/**
 * Migrates the states of this shard, whose index is `shard`, to the new geometry. The total number of buckets must have grown at least 1.2
 * times. States move upwards, so the host migrates the last shard first, and each shard starts with its last bucket.
 */
export function move(shard: u32): void {
  const last = oldBucketCount + tailBuckets
  memory.fill(64 * <usize>last, 0, 64 * <usize>(bucketCount - oldBucketCount))
  const waiting = spilled + <usize>spilledMax * STATE
  let end = waiting
  for (let i: u32 = 0; i < spilledCount; i++, end += STATE) {
    const from = spilled + <usize>i * STATE
    memory.copy(end, from, STATE)
    store<u32>(end, <u32>((((<u64>shard) << 32) | <u64>load<u32>(from)) / <u64>oldShardCount))
  }
  spilledCount = 0
  const low = min(bufferedBuckets, last)
  for (let bucket: u32 = 0; bucket < low; bucket++) end = drainBucket(shard, bucket, end)
  for (let bucket = last; bucket > low; ) reinsert(end, drainBucket(shard, --bucket, end))
  reinsert(waiting, end)
}

function reinsert(from: usize, to: usize): void {
  for (let at = from; at < to; at += STATE) probeShard(load<u32>(at), load<u32>(at, 4), thirdWord(at), fourthWord(at), true)
}

/**
 * Decodes a bucket using the old geometry, writes its states (hash and other words) at `to`, and clears it. Returns the end of the output.
 */
function drainBucket(shard: u32, bucket: u32, to: usize): usize {
  const from: usize = 64 * <usize>bucket
  const buckets = <u64>oldShardCount * <u64>oldBucketCount
  const first = <u64>shard * <u64>oldBucketCount
  const mask = lowMask(8 * oldEntryBytes)
  const highMask = oldEntryBytes > 8 ? lowMask(8 * oldEntryBytes - 64) : 0
  for (let at = from; at < from + oldEntryBytes * oldBucketEntries; at += oldEntryBytes) {
    const low = load<u64>(at) & mask
    if (low === 0) break
    const high = WORDS > 2 ? load<u64>(at, 8) & highMask : 0
    const home = bucket + 1 - (<u32>low & maxProbes)
    const remainder: u64 = (low & lowMask(oldSecondAt)) >> distanceBits
    const product: u64 = ((first + home) << 32) | (remainder << oldShift)
    // Recover the hash: only one multiple of `buckets` matches the product in all but the dropped bits.
    store<u32>(to, <u32>((product + buckets - 1) / buckets))
    store<u32>(to, wordAt(low, high, oldSecondAt, oldThirdAt), 4)
    if (WORDS > 2) store<u32>(to, wordAt(low, high, oldThirdAt, oldFourthAt), 8)
    if (WORDS > 3) store<u32>(to, wordAt(low, high, oldFourthAt, oldFourthAt + 32), 12)
    to += STATE
  }
  for (let at = from; at < from + 64; at += 8) store<u64>(at, 0)
  return to
}

/** Extracts the bits [at, end) of a 128-bit entry. */
function wordAt(low: u64, high: u64, at: u32, end: u32): u32 {
  const bits = at < 64 ? (low >> <u64>at) | (high << (64 - <u64>at)) : high >> (<u64>at - 64)
  return <u32>(bits & lowMask(end - at))
}

/** Returns a mask of the lowest `bits` bits. */
function lowMask(bits: u32): u64 {
  return bits >= 64 ? u64.MAX_VALUE : ((<u64>1) << (<u64>bits)) - 1
}
