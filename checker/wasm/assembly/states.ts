/**
 * The visited set: an array of packed states by ID, and a hash index with linear probing. The upper bits of a hash select the home entry.
 * An entry holds the ID plus 1 in its low bits and a tag, the low bits of the hash, above them; 0 is empty.
 *
 * In a parallel search with symmetry reduction, the array holds pairs of a canonical form, which is indexed, and its representative.
 *
 * With external storage (`EXTERNAL`), memory holds only a window of the frontier and the most recently found states, and membership is tested
 * by key (`keys.ts`).
 */

import { isBySymmetry, MIRROR, storesForms, strideOfStates, writeCanonicalForm } from './canonical-form'
import { CANDIDATE, ENTRY, HASH } from './expansion'
import { after, hashAt, homeOf } from './hashes'
import { KEY, keys, orbitSizeOf, probeKey, writeKeys } from './keys'
import { candidateOf, scratch } from './layout'
import { equalsState, fourthWord, STATE, thirdWord, writeState } from './packed'

export { formAll, isIndexed, keys } from './keys'
export { partCount } from './shards'

export let states: usize = 0
/** The base address for new states in a search with external storage: state `id` is written at `found + id * STATE`. */
export let found: usize = 0
export let index: usize = 0
export let size: u32 = 0
/** Capacity of the index. */
export let entryCount: u32 = 0
/** Number of entry values above `entryCount` that denote claims instead of state IDs (see `claims.ts`). */
export let claimCount: u32 = 0
/** The total size of the visited states' orbits, if symmetry reduction is on. */
export let represented: f64 = 0
/** A sink for prefetching loads, which the compiler could otherwise remove. */
export let fetched: u32 = 0

export function keepLoads(touched: u32): void {
  fetched = touched
}

/** Offset in the scratch area of the canonical form of a state that the host adds or looks up. */
const FORM: usize = 32

/** Returns the address of the words by which a state is indexed. */
export function stateAt(id: u32): usize {
  return states + <usize>id * strideOfStates()
}

/** Stores the successor that a new state's candidate stands for, and returns the size of its orbit. Requires `storesForms`. */
export function storeRepresentative(candidate: usize, id: u32): u32 {
  copyRepresentative(candidate + MIRROR, id)
  return load<u32>(candidate + MIRROR, STATE)
}

function copyRepresentative(state: usize, id: u32): void {
  writeState(stateAt(id) + STATE, load<u32>(state), load<u32>(state, 4), thirdWord(state), fourthWord(state))
}

export function addRepresented(count: u32): void {
  represented += count
}

/** Returns the tag bits of an entry. XORing an entry with a different tag gives a value too large to be an ID or a claim. */
export function tagOf(hash: u32, entries: u32): u32 {
  return hash << (32 - clz(SHARED ? entries + claimCount : entries))
}

/** Returns the state ID in the entry at `address`. A result of `entryCount` or more denotes a claim. */
export function idAt(address: usize): u32 {
  return (load<u32>(address) & (tagOf(1, entryCount) - 1)) - 1
}

/**
 * Prefetches the entries and states that inserting a range of candidates will read. Sets each candidate's `ENTRY` to the first probed entry
 * that is empty or has its tag. Tags never change, so no other thread can insert an equal state before that entry.
 */
export function fetch(from: usize, to: usize): void {
  let touched: u32 = 0
  const table = index
  const stateBase = states
  const entries = entryCount
  const valueLimit = entries + claimCount
  const shift = ctz(tagOf(1, entries))
  for (let candidate = from; candidate < to; candidate += CANDIDATE) {
    const home = table + 4 * homeOf(load<u32>(candidate, HASH), entries)
    // Probing often runs into the next cache line.
    touched ^= load<u32>(home) ^ load<u32>(home, 40)
  }
  for (let candidate = from; candidate < to; candidate += CANDIDATE) {
    const hash = load<u32>(candidate, HASH)
    let at = homeOf(hash, entries)
    while (true) {
      const entry = load<u32>(table + 4 * at)
      if (entry === 0) break
      const id = (entry ^ (hash << shift)) - 1
      if (id < valueLimit) {
        touched ^= load<u32>(SHARED && id >= entries ? candidateOf(id - entries) : stateBase + <usize>id * strideOfStates())
        break
      }
      at = after(at, entries)
    }
    store<u32>(candidate, at, ENTRY)
  }
  fetched = touched
}

/** Returns the ID of the state at `state`, or -1 if it has not been visited. */
function findState(state: usize, hash: u32): i32 {
  const w0 = load<u32>(state)
  const w1 = load<u32>(state, 4)
  const w2 = thirdWord(state)
  const w3 = fourthWord(state)
  const entries = entryCount
  const tag = tagOf(hash, entries)
  let at = homeOf(hash, entries)
  while (true) {
    const entry = load<u32>(index + 4 * at)
    if (entry === 0) return -1
    const id = (entry ^ tag) - 1
    if (id < entries && equalsState(stateAt(id), w0, w1, w2, w3)) return id
    at = after(at, entries)
  }
}

/**
 * Inserts a state if it is new, and returns its ID. The caller detects a new state by `size`, and must ensure that there is room.
 *
 * This runs for every candidate, so it inlines the probe of `findState` and takes the globals as arguments.
 * @param first the entry at which probing starts
 */
export function put(state: usize, hash: u32, first: u32, stateBase: usize, table: usize, entries: u32): u32 {
  const w0 = load<u32>(state)
  const w1 = load<u32>(state, 4)
  const w2 = thirdWord(state)
  const w3 = fourthWord(state)
  const tag = tagOf(hash, entries)
  let at = first
  while (true) {
    const entry = load<u32>(table + 4 * at)
    if (entry === 0) break
    const id = (entry ^ tag) - 1
    if (id < entries && equalsState(stateBase + <usize>id * strideOfStates(), w0, w1, w2, w3)) return id
    at = after(at, entries)
  }
  store<u32>(table + 4 * at, tag | (size + 1))
  const id = size++
  writeState(stateBase + <usize>id * strideOfStates(), w0, w1, w2, w3)
  return id
}

/** Inserts a state in external-storage mode. Returns the ID of a new state, or 0 for a visited one, whose ID is not available. */
export function putExternal(state: usize, key: usize): u32 {
  if (!EXTERNAL || probeKey(key, true)) return 0
  if (isBySymmetry()) represented += orbitSizeOf(key)
  writeState(found + <usize>size * STATE, load<u32>(state), load<u32>(state, 4), thirdWord(state), fourthWord(state))
  return size++
}

export function add(state: usize): u32 {
  if (EXTERNAL) {
    writeKeys(state, 1, STATE)
    return putExternal(state, keys)
  }
  const key = storesForms() ? scratch + FORM : state
  const orbitSize = storesForms() ? writeCanonicalForm(state, key) : 0
  const hash = hashAt(key)
  const firstNew = size
  const id = put(key, hash, homeOf(hash, entryCount), states, index, entryCount)
  if (storesForms() && id === firstNew) {
    copyRepresentative(state, id)
    represented += orbitSize
  }
  return id
}

/** Returns the ID of the state at `state`, or -1. With external storage, returns 0 for every visited state. */
export function numberOf(state: usize): i32 {
  if (EXTERNAL) {
    writeKeys(state, 1, STATE)
    return probeKey(keys, false) ? 0 : -1
  }
  if (!storesForms()) return findState(state, hashAt(state))
  writeCanonicalForm(state, scratch + FORM)
  return findState(scratch + FORM, hashAt(scratch + FORM))
}

/** Copies bytes, which may overlap. On shared memory this is faster than copying in JavaScript. */
export function move(to: usize, from: usize, bytes: usize): void {
  memory.copy(to, from, bytes)
}

/** Adds the keys of `count` externally stored states to the visited set, without assigning IDs. */
export function enterAll(from: usize, count: u32): void {
  if (!EXTERNAL) return
  for (let done: u32 = 0; done < count; done += 256) {
    const batchSize = min(256, count - done)
    fetched = writeKeys(from + <usize>done * STATE, batchSize, STATE)
    for (let key = keys, end = keys + <usize>batchSize * KEY; key < end; key += KEY) {
      probeKey(key, true)
      if (isBySymmetry()) represented += orbitSizeOf(key)
    }
  }
}

export function setStates(stateBase: usize, table: usize, entries: u32, claims: u32): void {
  states = stateBase
  index = table
  entryCount = entries
  claimCount = claims
}

export function resize(count: u32): void {
  size = count
}
