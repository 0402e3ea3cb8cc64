/**
 * Visited-set keys for states in external storage. A key is the packed state, or its canonical form under symmetry reduction. Keys are
 * computed in batches so that their cache misses overlap.
 */
import { isBySymmetry, writeForm } from './forms'
import { hashAt } from './hashes'
import { fourthOf, STATE, thirdOf, writeState } from './packed'
import { enterPart, fetchPart, spread } from './parts'
import { askFetch, askKnown } from './questions'

/** Address of the buffer for the keys of a round's candidates. */
export let keys: usize = 0
/** Whether the visited set is the host's fingerprint index instead of `visited.ts`. */
export let isIndexed = false

// Layout of a key: the state's words, its mixed hash, and its orbit size.
const PLACE: usize = STATE
const ORBIT: usize = STATE + 4
export const KEY: usize = STATE + 8

/** Writes the keys of `count` states that lie `stride` bytes apart, and prefetches their buckets. Returns a value for `keepLoads`. */
export function noteKeys(from: usize, count: u32, apart: usize): u32 {
  const first = keys
  const end = first + <usize>count * KEY
  let touched: u32 = 0
  for (let key = first; key < end; key += KEY, from += apart) noteWords(from, key)
  if (isIndexed) askFetch(first, count, KEY)
  else for (let key = first; key < end; key += KEY) touched ^= fetchPart(notePlace(key))
  return touched
}

/** Returns whether a key was already in the visited set. Inserts it if `insert` is set. */
export function enterKey(key: usize, isKept: bool): bool {
  if (isIndexed) return askKnown(key, isKept)
  return enterPart(load<u32>(key, PLACE), load<u32>(key, 4), thirdOf(key), fourthOf(key), isKept)
}

export function orbitOf(key: usize): u32 {
  return load<u32>(key, ORBIT)
}

/** Replaces `count` states with their canonical forms in place, and returns the sum of their orbit sizes. */
export function formAll(from: usize, count: u32): u32 {
  let states: u32 = 0
  if (KEPT) for (const end = from + <usize>count * STATE; from < end; from += STATE) states += writeForm(from, from)
  return states
}

function noteWords(state: usize, key: usize): void {
  if (isBySymmetry()) store<u32>(key, writeForm(state, key), ORBIT)
  else writeState(key, load<u32>(state), load<u32>(state, 4), thirdOf(state), fourthOf(state))
}

function notePlace(key: usize): u32 {
  const place = spread(hashAt(key))
  store<u32>(key, place, PLACE)
  return place
}
