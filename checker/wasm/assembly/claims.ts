/**
 * Several threads at the index. A candidate that is not among the states claims an entry, which then tells where the candidate is. Of those that are the
 * same state, the first in the order of the search keeps it, whichever came first in time. So the same ones are new as with one thread.
 */

import { after } from './hashes'
import { ENTRY, HASH, HELD, PARENT } from './heads'
import { indexState } from './indexing'
import { fourthOf, isAt, STATE, thirdOf } from './packed'
import { candidateOf } from './places'
import { claimCount, entryCount, index, numberAt, states, tagOf } from './states'

/** What `claim` gives for a candidate that is not new, and for one that has taken the entry from no other. */
export const KNOWN: usize = 0
export const EMPTY: usize = 1

/**
 * For a candidate that was fetched. Nearly all of them need no more than one look at their entry.
 * @param number what an entry says that stands for the candidate, without its tag
 * @param shift what makes a tag of a hash
 * @returns `KNOWN`, `EMPTY`, or the candidate that has lost its claim to this one
 */
export function claim(candidate: usize, number: u32, shift: u32): usize {
  const tag = load<u32>(candidate, HASH) << shift
  const at = load<u32>(candidate, ENTRY)
  const address = index + 4 * at
  const entry = atomic.load<u32>(address)
  const id = (entry ^ tag) - 1
  if (entry === 0) {
    store<usize>(candidate, address, HELD)
    if (atomic.cmpxchg<u32>(address, 0, tag | number) === 0) return EMPTY
  } else if (
    id < entryCount &&
    isAt(states + <usize>id * STATE, load<u32>(candidate), load<u32>(candidate, 4), thirdOf(candidate), fourthOf(candidate))
  ) {
    store<usize>(candidate, 0, HELD)
    return KNOWN
  }
  return contest(candidate, number, tag, at)
}

/** The general case of `claim`, from this entry on. */
function contest(candidate: usize, number: u32, tag: u32, first: u32): usize {
  const entries = entryCount
  const w0 = load<u32>(candidate)
  const w1 = load<u32>(candidate, 4)
  const w2 = thirdOf(candidate)
  const w3 = fourthOf(candidate)
  const table = index
  let at = first
  while (true) {
    const address = table + 4 * at
    const entry = atomic.load<u32>(address)
    const id = (entry ^ tag) - 1
    let rival = EMPTY
    if (entry !== 0) {
      let isSame = id < entries && isAt(states + <usize>id * STATE, w0, w1, w2, w3)
      let isLater = true
      if (id - entries < claimCount) {
        rival = candidateOf(id - entries)
        isSame = isCandidate(rival, w0, w1, w2, w3)
        const parent = load<u32>(candidate, PARENT)
        const other = atomic.load<u32>(rival + PARENT)
        isLater = parent > other || (parent === other && candidate > rival)
        // The rival may have been stored meanwhile, and its place used again. Then the entry has changed for good: it only ever passes to an earlier
        // claim, or to a number.
        if (atomic.load<u32>(address) !== entry) continue
      }
      if (!isSame) {
        at = after(at, entries)
        continue
      }
      if (isLater) {
        store<usize>(candidate, 0, HELD)
        return KNOWN
      }
    }
    store<usize>(candidate, address, HELD)
    if (atomic.cmpxchg<u32>(address, entry, tag | number) !== entry) continue
    if (rival !== EMPTY) store<usize>(rival, 0, HELD)
    return rival
  }
}

/** As `isAt`, but read before anything that is read after it. */
function isCandidate(address: usize, a: u32, b: u32, c: u32, d: u32): bool {
  return (
    atomic.load<u32>(address) === a &&
    atomic.load<u32>(address, 4) === b &&
    (WORDS < 3 || atomic.load<u32>(address, 8) === c) &&
    (WORDS < 4 || atomic.load<u32>(address, 12) === d)
  )
}

/** Makes the entry that a candidate holds tell its number, once all threads can see the state. Nobody else writes that entry any more. */
export function confirm(candidate: usize, id: u32): void {
  store<u32>(load<usize>(candidate, HELD), tagOf(load<u32>(candidate, HASH), entryCount) | (id + 1))
}

/** Takes back the claim of a candidate, if it is still there. No other thread may be at work. */
export function withdraw(candidate: usize): void {
  const address = load<usize>(candidate, HELD)
  if (address === 0 || load<u32>(address) === 0 || numberAt(address) < entryCount) return
  // The states after it are entered anew, since they would not be found beyond a gap.
  for (let at = <u32>((address - index) >> 2); load<u32>(index + 4 * at) !== 0; at = after(at, entryCount)) {
    const id = numberAt(index + 4 * at)
    store<u32>(index + 4 * at, 0)
    if (id < entryCount) indexState(id)
  }
}
