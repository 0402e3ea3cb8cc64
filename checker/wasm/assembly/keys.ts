/**
 * What a state that is kept elsewhere is known by: its words, or in a search by symmetry those of its form. Keys are made for many states at once, so
 * that the processor fetches what they need at the same time.
 */
import { isBySymmetry, writeForm } from './forms'
import { hashAt } from './hashes'
import { fourthOf, STATE, thirdOf, writeState } from './packed'
import { enterPart, fetchPart, spread } from './parts'
import { askFetch, askKnown } from './questions'

/** Where there is room for those of the candidates of a round. */
export let keys: usize = 0
/** Whether the host knows the keys (`kept-index.ts`), instead of `visited.ts`. */
export let isIndexed = false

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
  if (isIndexed) askFetch(first, count, KEY)
  else for (let key = first; key < end; key += KEY) touched ^= fetchPart(notePlace(key))
  return touched
}

/** Whether the state with this key is known, which it is from now on if `isKept`. */
export function enterKey(key: usize, isKept: bool): bool {
  if (isIndexed) return askKnown(key, isKept)
  return enterPart(load<u32>(key, PLACE), load<u32>(key, 4), thirdOf(key), fourthOf(key), isKept)
}

export function orbitOf(key: usize): u32 {
  return load<u32>(key, ORBIT)
}

/** Replaces some states by their forms. Returns how many states their orbits have. */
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
