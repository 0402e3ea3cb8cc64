/**
 * The states by number, and an index by hash. The upper bits of a hash tell the place of its entry. An entry is a number plus 1, and above it the lower bits
 * of the hash. Where states are kept elsewhere (`KEPT`), there are only those that are expanded next and those that were found last, and `visited.ts`
 * knows the others; in a search by symmetry, it knows their forms.
 */

import { forms, isBySymmetry, writeForm } from './forms'
import { CANDIDATE, ENTRY, HASH } from './heads'
import { fourthOf, isAt, STATE, thirdOf, writeState } from './packed'
import { enterPart, fetchPart, spread } from './parts'
import { candidateOf } from './places'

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

export function mixed(a: u32, b: u32, c: u32, d: u32): u32 {
  let hash = a * 0x9e3779b1
  hash ^= hash >>> 15
  hash = (hash + b) * 0x85ebca6b
  hash ^= hash >>> 13
  if (WORDS > 2) {
    hash = (hash + c) * 0x9e3779b1
    hash ^= hash >>> 15
  }
  if (WORDS > 3) {
    hash = (hash + d) * 0x85ebca6b
    hash ^= hash >>> 13
  }
  hash *= 0xc2b2ae35
  return hash ^ (hash >>> 16)
}

export function homeOf(hash: u32, entries: u32): u32 {
  return <u32>((<u64>hash * <u64>entries) >>> 32)
}

export function after(at: u32, entries: u32): u32 {
  return at + 1 === entries ? 0 : at + 1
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
  if (KEPT) {
    for (let candidate = from; candidate < to; candidate += CANDIDATE) touched ^= fetchPart(spread(load<u32>(candidate, HASH)))
    fetched = touched
    return
  }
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
 * The number of the state at an address, which has this hash. It is new if `size` has grown; there must be room for it. Where states are kept
 * elsewhere, this is the number of a new state only: of any other, it is known that it is there, but not where.
 *
 * It runs for every candidate. So it searches by itself instead of by `numberIn`, in copies of the variables that say where things are.
 * @param first the entry from which it is looked for
 */
export function put(state: usize, hash: u32, first: u32, all: usize, table: usize, entries: u32): u32 {
  const w0 = load<u32>(state)
  const w1 = load<u32>(state, 4)
  const w2 = thirdOf(state)
  const w3 = fourthOf(state)
  if (KEPT) {
    if (enterPart(spread(hash), w1, w2, w3, true)) return 0
  } else {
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
  }
  const id = size++
  writeState(all + <usize>id * STATE, w0, w1, w2, w3)
  return id
}

export function hashAt(state: usize): u32 {
  return mixed(load<u32>(state), load<u32>(state, 4), thirdOf(state), fourthOf(state))
}

/** Writes the form of a state, and behind it its hash and the size of its orbit. */
export function noteForm(state: usize, form: usize): void {
  store<u32>(form, writeForm(state, form), STATE + 4)
  store<u32>(form, hashAt(form), STATE)
}

/** As `put`, for the first state of each orbit. */
export function putOrbit(state: usize, form: usize): u32 {
  if (isEntered(form, load<u32>(form, STATE), true)) return 0
  represented += load<u32>(form, STATE + 4)
  writeState(found + <usize>size * STATE, load<u32>(state), load<u32>(state, 4), thirdOf(state), fourthOf(state))
  return size++
}

/** The address of what a state is known by, until the next call: the state, or its form. */
function keyOf(state: usize): usize {
  if (!isBySymmetry()) return state
  noteForm(state, forms)
  return forms
}

export function add(state: usize): u32 {
  if (isBySymmetry()) return putOrbit(state, keyOf(state))
  const hash = hashAt(state)
  return put(state, hash, homeOf(hash, entryCount), KEPT ? found : states, index, entryCount)
}

/** Whether a state that is kept elsewhere is known, which it is from now on if `isKept`. */
function isEntered(state: usize, hash: u32, isKept: bool): bool {
  return enterPart(spread(hash), load<u32>(state, 4), thirdOf(state), fourthOf(state), isKept)
}

/** The number of the state at an address, or -1. Where states are kept elsewhere, 0 stands for all that are known. */
export function numberOf(state: usize): i32 {
  const key = keyOf(state)
  const hash = hashAt(key)
  if (KEPT) return isEntered(key, hash, false) ? 0 : -1
  return numberIn(state, hash)
}

/** Faster than the same in JavaScript, where threads share the memory. */
export function move(to: usize, from: usize, bytes: usize): void {
  memory.copy(to, from, bytes)
}

/** Makes some states known, which are kept elsewhere. */
export function enterAll(from: usize, count: u32): u32 {
  let touched: u32 = 0
  if (!KEPT) return touched
  const end = from + <usize>count * STATE
  for (let some = from; some < end; ) {
    const next = min(end, some + 64 * STATE)
    for (let at = some; at < next; at += STATE) touched ^= fetchPart(spread(hashAt(keyOf(at))))
    for (; some < next; some += STATE) {
      const key = keyOf(some)
      isEntered(key, hashAt(key), true)
      if (isBySymmetry()) represented += load<u32>(key, STATE + 4)
    }
  }
  return touched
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
