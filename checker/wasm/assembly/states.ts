/**
 * The states by number, and an index by hash. The upper bits of a hash tell the place of its entry. An entry is a number plus 1, and above it the lower bits
 * of the hash. Where states are kept elsewhere (`KEPT`), there are only those that are expanded next and those that were found last; the others
 * are known by their keys (`keys.ts`).
 */

import { isBySymmetry } from './forms'
import { after, hashAt, homeOf } from './hashes'
import { CANDIDATE, ENTRY, HASH } from './heads'
import { enterKey, KEY, keys, noteKeys, orbitOf } from './keys'
import { fourthOf, isAt, STATE, thirdOf, writeState } from './packed'
import { candidateOf } from './places'

export { formAll, isIndexed, keys } from './keys'
export { partCount } from './parts'

export let states: usize = 0
/** As `states`, for those that are new. */
export let found: usize = 0
export let index: usize = 0
export let size: u32 = 0
/** Of the index. */
export let entryCount: u32 = 0
/** So many numbers after those of states stand for candidates, see `claims.ts`. */
export let claimCount: u32 = 0
/** In a search by symmetry, how many states the known ones stand for. */
export let represented: f64 = 0
/** Without a use, the loads that only fetch could be left out. */
export let fetched: u32 = 0

export function keepLoads(touched: u32): void {
  fetched = touched
}

/** An entry without its number. What is left of any other entry when this is taken from it is too large to be one. */
export function tagOf(hash: u32, entries: u32): u32 {
  return hash << (32 - clz(SHARED ? entries + claimCount : entries))
}

/** The number in the entry at an address. */
export function numberAt(place: usize): u32 {
  return (load<u32>(place) & (tagOf(1, entryCount) - 1)) - 1
}

/**
 * Reads what storing some candidates will need, all at once, so that the processor fetches it at the same time. Notes with each the first entry
 * that is empty or has its tag. Tags never change, so no other thread can put its state before that one.
 */
export function fetch(from: usize, to: usize): void {
  let touched: u32 = 0
  const table = index
  const all = states
  const entries = entryCount
  const numbers = entries + claimCount
  const shift = ctz(tagOf(1, entries))
  for (let candidate = from; candidate < to; candidate += CANDIDATE) {
    const home = table + 4 * homeOf(load<u32>(candidate, HASH), entries)
    // Looking for a free entry often leads into the next line of the processor's cache.
    touched ^= load<u32>(home) ^ load<u32>(home, 40)
  }
  for (let candidate = from; candidate < to; candidate += CANDIDATE) {
    const hash = load<u32>(candidate, HASH)
    let at = homeOf(hash, entries)
    while (true) {
      const entry = load<u32>(table + 4 * at)
      if (entry === 0) break
      const id = (entry ^ (hash << shift)) - 1
      if (id < numbers) {
        touched ^= load<u32>(SHARED && id >= entries ? candidateOf(id - entries) : all + <usize>id * STATE)
        break
      }
      at = after(at, entries)
    }
    store<u32>(candidate, at, ENTRY)
  }
  fetched = touched
}

/** The number of the state at an address, which has this hash, or -1. */
function numberIn(state: usize, hash: u32): i32 {
  const w0 = load<u32>(state)
  const w1 = load<u32>(state, 4)
  const w2 = thirdOf(state)
  const w3 = fourthOf(state)
  const entries = entryCount
  const tag = tagOf(hash, entries)
  let at = homeOf(hash, entries)
  while (true) {
    const entry = load<u32>(index + 4 * at)
    if (entry === 0) return -1
    const id = (entry ^ tag) - 1
    if (id < entries && isAt(states + <usize>id * STATE, w0, w1, w2, w3)) return id
    at = after(at, entries)
  }
}

/**
 * The number of the state at an address, which has this hash. It is new if `size` has grown; there must be room for it.
 *
 * It runs for every candidate. So it searches by itself instead of by `numberIn`, in copies of the variables that say where things are.
 * @param first the entry from which it is looked for
 */
export function put(state: usize, hash: u32, first: u32, all: usize, table: usize, entries: u32): u32 {
  const w0 = load<u32>(state)
  const w1 = load<u32>(state, 4)
  const w2 = thirdOf(state)
  const w3 = fourthOf(state)
  const tag = tagOf(hash, entries)
  let at = first
  while (true) {
    const entry = load<u32>(table + 4 * at)
    if (entry === 0) break
    const id = (entry ^ tag) - 1
    if (id < entries && isAt(all + <usize>id * STATE, w0, w1, w2, w3)) return id
    at = after(at, entries)
  }
  store<u32>(table + 4 * at, tag | (size + 1))
  const id = size++
  writeState(all + <usize>id * STATE, w0, w1, w2, w3)
  return id
}

/** As `put`, where states are kept elsewhere. This is the number of a new state only: of any other, it is known that it is there, but not where. */
export function putKept(state: usize, key: usize): u32 {
  if (!KEPT || enterKey(key, true)) return 0
  if (isBySymmetry()) represented += orbitOf(key)
  writeState(found + <usize>size * STATE, load<u32>(state), load<u32>(state, 4), thirdOf(state), fourthOf(state))
  return size++
}

export function add(state: usize): u32 {
  if (KEPT) {
    noteKeys(state, 1, STATE)
    return putKept(state, keys)
  }
  const hash = hashAt(state)
  return put(state, hash, homeOf(hash, entryCount), states, index, entryCount)
}

/** The number of the state at an address, or -1. Where states are kept elsewhere, 0 stands for all that are known. */
export function numberOf(state: usize): i32 {
  if (KEPT) {
    noteKeys(state, 1, STATE)
    return enterKey(keys, false) ? 0 : -1
  }
  return numberIn(state, hashAt(state))
}

/** Faster than the same in JavaScript, where threads share the memory. */
export function move(to: usize, from: usize, bytes: usize): void {
  memory.copy(to, from, bytes)
}

/** Makes some states known, which are kept elsewhere. */
export function enterAll(from: usize, count: u32): void {
  if (!KEPT) return
  for (let done: u32 = 0; done < count; done += 256) {
    const some = min(256, count - done)
    fetched = noteKeys(from + <usize>done * STATE, some, STATE)
    for (let key = keys, end = keys + <usize>some * KEY; key < end; key += KEY) {
      enterKey(key, true)
      if (isBySymmetry()) represented += orbitOf(key)
    }
  }
}

export function setStates(all: usize, table: usize, entries: u32, claims: u32): void {
  states = all
  index = table
  entryCount = entries
  claimCount = claims
}

export function resize(count: u32): void {
  size = count
}
