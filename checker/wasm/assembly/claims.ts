/**
 * Lock-free, deterministic deduplication of successors in the shared hash index.
 *
 * A candidate that is not a visited state claims an index entry by writing its claim number there. An entry goes through these states:
 *
 *     empty -> claim -> earlier claim (any number of times) -> state ID
 *
 * Invariants:
 * - Among equal candidates, the earliest in BFS order (lowest parent ID, then lowest address) ends up with the entry, whichever thread
 *   arrived first. The parallel search therefore assigns the same IDs and parents as the sequential one.
 * - Claims change only by compare-and-swap, and the tag of an entry never changes while threads are running.
 * - Once all claims have settled, a candidate's `HELD` field is the address of its entry, or 0 if it is a duplicate.
 * - Only `withdraw` empties an entry, and only when all other threads are idle.
 */

import { ENTRY, HASH, HELD, PARENT } from './expansion'
import { after } from './hashes'
import { indexState } from './indexing'
import { candidateOf } from './layout'
import { equalsState, fourthWord, thirdWord } from './packed'
import { claimCount, entryCount, idAt, index, stateAt, tagOf } from './states'

/** Result of `claim`: the candidate equals a visited state or an earlier candidate. */
export const DUPLICATE: usize = 0
/** Result of `claim`: the candidate took an empty entry. */
export const EMPTY: usize = 1

/**
 * Claims an index entry for a candidate that `fetch` has prepared. This is the fast path, which needs a single probe.
 * @param claimValue the value that identifies the candidate in an entry, without the tag
 * @param shift the left shift that turns a hash into a tag
 * @returns `DUPLICATE`, `EMPTY`, or the address of the later candidate that was displaced
 */
export function claim(candidate: usize, claimValue: u32, shift: u32): usize {
  const tag = load<u32>(candidate, HASH) << shift
  const at = load<u32>(candidate, ENTRY)
  const address = index + 4 * at
  const entry = atomic.load<u32>(address)
  const id = (entry ^ tag) - 1
  if (entry === 0) {
    store<usize>(candidate, address, HELD)
    if (atomic.cmpxchg<u32>(address, 0, tag | claimValue) === 0) return EMPTY
  } else if (
    id < entryCount &&
    equalsState(stateAt(id), load<u32>(candidate), load<u32>(candidate, 4), thirdWord(candidate), fourthWord(candidate))
  ) {
    store<usize>(candidate, 0, HELD)
    return DUPLICATE
  }
  return claimSlow(candidate, claimValue, tag, at)
}

/** Implements the slow path of `claim`: probes linearly from entry `first` and resolves collisions with other claims. */
function claimSlow(candidate: usize, claimValue: u32, tag: u32, first: u32): usize {
  const entries = entryCount
  const w0 = load<u32>(candidate)
  const w1 = load<u32>(candidate, 4)
  const w2 = thirdWord(candidate)
  const w3 = fourthWord(candidate)
  const table = index
  let at = first
  while (true) {
    const address = table + 4 * at
    const entry = atomic.load<u32>(address)
    const id = (entry ^ tag) - 1
    let rival = EMPTY
    if (entry !== 0) {
      let isSame = id < entries && equalsState(stateAt(id), w0, w1, w2, w3)
      let isLater = true
      if (id - entries < claimCount) {
        rival = candidateOf(id - entries)
        isSame = equalsStateAtomic(rival, w0, w1, w2, w3)
        const parent = load<u32>(candidate, PARENT)
        const other = atomic.load<u32>(rival + PARENT)
        isLater = parent > other || (parent === other && candidate > rival)
        // The rival's round may have been stored since we read the entry, and its workspace reused. Rereading the entry detects this. There
        // is no ABA problem, because an entry only passes to an earlier claim or to a state ID.
        if (atomic.load<u32>(address) !== entry) continue
      }
      if (!isSame) {
        at = after(at, entries)
        continue
      }
      if (isLater) {
        store<usize>(candidate, 0, HELD)
        return DUPLICATE
      }
    }
    store<usize>(candidate, address, HELD)
    if (atomic.cmpxchg<u32>(address, entry, tag | claimValue) !== entry) continue
    if (rival !== EMPTY) store<usize>(rival, 0, HELD)
    return rival
  }
}

/** Compares like `equalsState`, but with atomic loads, so that the reads are ordered before the entry is reread. */
function equalsStateAtomic(address: usize, a: u32, b: u32, c: u32, d: u32): bool {
  return (
    atomic.load<u32>(address) === a &&
    atomic.load<u32>(address, 4) === b &&
    (WORDS < 3 || atomic.load<u32>(address, 8) === c) &&
    (WORDS < 4 || atomic.load<u32>(address, 12) === d)
  )
}

/**
 * Replaces a candidate's claim with its state ID. The state must already be visible to all threads. A plain store is enough: all earlier
 * rounds are numbered, so no candidate can displace this one.
 */
export function confirm(candidate: usize, id: u32): void {
  store<u32>(load<usize>(candidate, HELD), tagOf(load<u32>(candidate, HASH), entryCount) | (id + 1))
}

/** Removes a candidate's claim if it is still unconfirmed. All other threads must be idle. */
export function withdraw(candidate: usize): void {
  const address = load<usize>(candidate, HELD)
  if (address === 0 || load<u32>(address) === 0 || idAt(address) < entryCount) return
  // Reinsert the states in the rest of the cluster, since linear probing stops at the first empty entry.
  for (let at = <u32>((address - index) >> 2); load<u32>(index + 4 * at) !== 0; at = after(at, entryCount)) {
    const id = idAt(index + 4 * at)
    store<u32>(index + 4 * at, 0)
    if (id < entryCount) indexState(id)
  }
}
