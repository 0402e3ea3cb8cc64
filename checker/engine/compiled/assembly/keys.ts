/**
 * What `visited.ts` knows of a state that is kept elsewhere: its words, or in a search by symmetry those of its form; or the numbers of the halves of
 * either. Keys are made for many states at once, so that the processor fetches what they need at the same time.
 */
import { isBySymmetry, writeForm } from './forms'
import { fetchEntries, fetchValues, isByHalves, pairOf } from './halves'
import { hashAt } from './hashes'
import { fourthOf, STATE, thirdOf, writeState } from './packed'
import { enterPart, fetchPart, spread } from './parts'

/** Where there is room for those of the candidates of a round. */
export let keys: usize = 0

// A key has the words of a state, its place among all hashes, and the size of its orbit.
const PLACE: usize = STATE
const ORBIT: usize = STATE + 4
export const KEY: usize = STATE + 8

/** Makes the keys of some states, which stand so many bytes apart. Returns what was read only to fetch it. */
export function noteKeys(from: usize, count: u32, apart: usize): u32 {
  const first = keys
  const end = first + <usize>count * KEY
  let touched: u32 = 0
  for (let key = first; key < end; key += KEY, from += apart) noteWords(from, key)
  if (isByHalves()) {
    for (let key = first; key < end; key += KEY) touched ^= fetchEntries(key)
    for (let key = first; key < end; key += KEY) touched ^= fetchValues(key)
    for (let key = first; key < end; key += KEY) writePair(key, pairOf(key, true))
  }
  for (let key = first; key < end; key += KEY) touched ^= fetchPart(notePlace(key))
  return touched
}

/** Whether the state with this key is known, which it is from now on if `isKept`. */
export function enterKey(key: usize, isKept: bool): bool {
  return enterPart(load<u32>(key, PLACE), load<u32>(key, 4), thirdOf(key), fourthOf(key), isKept)
}

export function orbitOf(key: usize): u32 {
  return load<u32>(key, ORBIT)
}

/** Whether the state at an address is known. Unlike `noteKeys`, this gives no half a number. */
export function isKnown(state: usize): bool {
  noteWords(state, keys)
  if (isByHalves()) {
    const pair = pairOf(keys, false)
    if (pair < 0) return false
    writePair(keys, pair)
  }
  notePlace(keys)
  return enterKey(keys, false)
}

/** Gives numbers to the halves of some states. */
export function halveAll(from: usize, count: u32): void {
  if (!KEPT) return
  for (const end = from + <usize>count * STATE; from < end; from += STATE) {
    noteWords(from, keys)
    pairOf(keys, true)
  }
}

function noteWords(state: usize, key: usize): void {
  if (isBySymmetry()) store<u32>(key, writeForm(state, key), ORBIT)
  else writeState(key, load<u32>(state), load<u32>(state, 4), thirdOf(state), fourthOf(state))
}

function writePair(key: usize, pair: i64): void {
  writeState(key, <u32>pair, <u32>(pair >> 32), 0, 0)
}

function notePlace(key: usize): u32 {
  const place = spread(hashAt(key))
  store<u32>(key, place, PLACE)
  return place
}
