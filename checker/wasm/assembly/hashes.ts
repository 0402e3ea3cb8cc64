/** State hashing and linear probing. */
import { fourthWord, thirdWord } from './packed'

/** Hashes the words of a state. With the other words fixed, the hash is a bijection of `a`, which `visited.ts` relies on. */
export function hashWords(a: u32, b: u32, c: u32, d: u32): u32 {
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

export function hashAt(state: usize): u32 {
  return hashWords(load<u32>(state), load<u32>(state, 4), thirdWord(state), fourthWord(state))
}

/** Returns the first entry to probe for a hash, chosen by its upper bits. */
export function homeOf(hash: u32, entries: u32): u32 {
  return <u32>((<u64>hash * <u64>entries) >>> 32)
}

export function after(at: u32, entries: u32): u32 {
  return at + 1 === entries ? 0 : at + 1
}
