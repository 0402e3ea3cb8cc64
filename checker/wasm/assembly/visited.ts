/**
 * The states that are known, for a search that keeps the states themselves elsewhere. Exact: a state is told by its place and by what is stored there
 * (quotienting; Cleary, Compact hash tables using bidirectional linear probing, 1984).
 *
 * The hash of a state and all its words but the first determine the first. A bucket of 64 bytes stands for a range of hashes, so an entry has to
 * have only which one of these it is, the other words, and how many buckets further on it stands than it should.
 *
 * This is a module by itself, of which there are as many instances as it takes: each has a memory of its own, for a part of the hashes. The place of a
 * state is where in this part its hash is, as a share of 2^32.
 */

import { fourthOf, isAt, STATE, thirdOf, writeState } from './packed'
import { enterPart, partCount } from './parts'

export { partCount } from './parts'

/** Of the buckets: how many there are here, how many entries each has, and the bytes of an entry. They begin where the memory does. */
export let bucketCount: u32 = 0
export let bucketEntries: u32 = 0
export let entryBytes: u32 = 0
/** How much of the remainder of the product of a place and the number of buckets is not needed: places of one bucket differ in the rest. */
export let placeShift: u32 = 0
/** Where the other words stand in an entry. */
export let secondAt: u32 = 0
export let thirdAt: u32 = 0
export let fourthAt: u32 = 0
/** States that found no room, of which there are next to none: their places and other words. Behind them, `move` needs 200 KB. */
export let spilled: usize = 0
let spilledCount: u32 = 0
const spilledMax: u32 = 1024

// The same of the buckets that there were before.
let partsThen: u32 = 0
let countThen: u32 = 0
let entriesThen: u32 = 0
let bytesThen: u32 = 0
let shiftThen: u32 = 0
let secondThen: u32 = 0
let thirdThen: u32 = 0
let fourthThen: u32 = 0

/** An entry has in its lowest bits how many buckets further on it stands, plus 1, so that it is not 0. */
const distanceBits: u64 = 6
/** How many distances there are, which are all of these bits, too. */
const distances: u32 = 63
/** States that find no room in the last bucket stand in those behind. */
const behind: u32 = 64
/** Where states move, those of all but so many buckets come to where nothing is that has still to move. */
const lowest: u32 = 512

/** Where the search for a state begins. */
function bucketOf(place: u32): usize {
  return 64 * <usize>((<u64>place * <u64>bucketCount) >> 32)
}

export function fetchPlace(place: u32): u32 {
  return load<u32>(bucketOf(place))
}

/** The bits of a word that stands so far up in an entry, as far as they are in the first 64. */
function lowBits(word: u32, at: u32): u64 {
  return at < 64 ? (<u64>word) << (<u64>at) : 0
}

/** The same for those behind. */
function highBits(word: u32, at: u32): u64 {
  return at < 64 ? <u64>word >> (64 - <u64>at) : (<u64>word) << (<u64>at - 64)
}

/** Whether the state with this place and these other words is known. */
export function enter(place: u32, second: u32, third: u32, fourth: u32, isKept: bool): bool {
  const bytes = entryBytes
  const rest = <u32>(<u64>place * <u64>bucketCount) >>> placeShift
  let key = ((<u64>rest) << distanceBits) | ((<u64>second) << secondAt)
  let high: u64 = 0
  if (WORDS > 2) {
    key |= lowBits(third, thirdAt)
    high = highBits(third, thirdAt)
  }
  if (WORDS > 3) {
    key |= lowBits(fourth, fourthAt)
    high |= highBits(fourth, fourthAt)
  }
  const mask = ones(8 * bytes)
  // Of what is behind the first 8 bytes.
  const highMask = bytes > 8 ? ones(8 * bytes - 64) : 0
  const length = bytes * bucketEntries
  let bucket = bucketOf(place)
  for (let distance: u32 = 0; distance < distances; distance++, bucket += 64) {
    key++
    const end = bucket + length
    for (let at = bucket; at < end; at += bytes) {
      const entry = load<u64>(at) & mask
      if (entry === key && (WORDS === 2 || (load<u64>(at, 8) & highMask) === high)) return true
      if (entry !== 0) continue
      if (isKept) {
        write(at, key, min(bytes, 8))
        if (WORDS > 2 && bytes > 8) write(at + 8, high, bytes - 8)
      }
      return false
    }
  }
  const end = spilled + <usize>spilledCount * STATE
  for (let at = spilled; at < end; at += STATE) if (isAt(at, place, second, third, fourth)) return true
  if (!isKept) return false
  // Whoever makes room in time has no need for as many.
  if (spilledCount === spilledMax) unreachable()
  writeState(end, place, second, third, fourth)
  spilledCount++
  return false
}

/** Writes the lowest bytes of a part of an entry, and nothing else: the next entry begins behind them. */
function write(at: usize, part: u64, bytes: u32): void {
  if (bytes === 8) {
    store<u64>(at, part)
    return
  }
  for (let i: u32 = 0; i < bytes; i++, part >>= 8) store<u8>(at + i, <u8>part)
}

/** Whether more states than usual found no room, so that there should be more. */
export function isCrowded(): bool {
  return spilledCount > spilledMax / 2
}

/** Forgets all states. */
export function empty(): void {
  memory.fill(0, 0, 64 * <usize>(bucketCount + behind))
  spilledCount = 0
}

/** To be called before there are more buckets, and `move` after that. */
export function remember(): void {
  partsThen = partCount
  countThen = bucketCount
  entriesThen = bucketEntries
  bytesThen = entryBytes
  shiftThen = placeShift
  secondThen = secondAt
  thirdThen = thirdAt
  fourthThen = fourthAt
}

/**
 * Has the states of this part, which has this number, move to where they belong now that there are at least 1.2 times as many buckets, here or in other
 * parts. Of two hashes, the larger never has the lower bucket. So if the last part is the first, and there the last bucket, few are in the way.
 */
export function move(part: u32): void {
  const last = countThen + behind
  memory.fill(64 * <usize>last, 0, 64 * <usize>(bucketCount - countThen))
  const waiting = spilled + <usize>spilledMax * STATE
  let end = waiting
  for (let i: u32 = 0; i < spilledCount; i++, end += STATE) {
    const from = spilled + <usize>i * STATE
    memory.copy(end, from, STATE)
    store<u32>(end, <u32>((((<u64>part) << 32) | <u64>load<u32>(from)) / <u64>partsThen))
  }
  spilledCount = 0
  const low = min(lowest, last)
  for (let bucket: u32 = 0; bucket < low; bucket++) end = takeOut(part, bucket, end)
  for (let bucket = last; bucket > low; ) enterAgain(end, takeOut(part, --bucket, end))
  enterAgain(waiting, end)
}

function enterAgain(from: usize, to: usize): void {
  for (let at = from; at < to; at += STATE) enterPart(load<u32>(at), load<u32>(at, 4), thirdOf(at), fourthOf(at), true)
}

/** Empties a bucket as it was then, and writes the hashes and other words of its states. Returns where they end. */
function takeOut(part: u32, bucket: u32, to: usize): usize {
  const from: usize = 64 * <usize>bucket
  const buckets = <u64>partsThen * <u64>countThen
  const first = <u64>part * <u64>countThen
  const mask = ones(8 * bytesThen)
  const highMask = bytesThen > 8 ? ones(8 * bytesThen - 64) : 0
  for (let at = from; at < from + bytesThen * entriesThen; at += bytesThen) {
    const low = load<u64>(at) & mask
    if (low === 0) break
    const high = WORDS > 2 ? load<u64>(at, 8) & highMask : 0
    const own = bucket + 1 - (<u32>low & distances)
    const rest: u64 = (low & ones(secondThen)) >> distanceBits
    const product: u64 = ((first + own) << 32) | (rest << shiftThen)
    // The only hash whose product with the number of buckets is this with another end.
    store<u32>(to, <u32>((product + buckets - 1) / buckets))
    store<u32>(to, wordAt(low, high, secondThen, thirdThen), 4)
    if (WORDS > 2) store<u32>(to, wordAt(low, high, thirdThen, fourthThen), 8)
    if (WORDS > 3) store<u32>(to, wordAt(low, high, fourthThen, fourthThen + 32), 12)
    to += STATE
  }
  for (let at = from; at < from + 64; at += 8) store<u64>(at, 0)
  return to
}

/** What stands in an entry from one bit up to another. */
function wordAt(low: u64, high: u64, at: u32, end: u32): u32 {
  const bits = at < 64 ? (low >> <u64>at) | (high << (64 - <u64>at)) : high >> (<u64>at - 64)
  return <u32>(bits & ones(end - at))
}

/** A number whose lowest so many bits are set. */
function ones(bits: u32): u64 {
  return bits >= 64 ? u64.MAX_VALUE : ((<u64>1) << (<u64>bits)) - 1
}
