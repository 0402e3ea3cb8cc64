/**
 * The instances of `visited.ts`, which know the states that are kept elsewhere. Each has a part of the hashes, and two functions in a table that all
 * modules share.
 */

/** How many there are. */
export let partCount: u32 = 1

/** The upper bits of a hash tell the part and the bucket there, and have to be as good as the lower ones. */
export function spread(hash: u32): u32 {
  hash *= 0x2c1b3c6d
  return hash ^ (hash >>> 15)
}

/** Whether the state with this hash, spread, and these words but the first is known. */
export function enterPart(hash: u32, second: u32, third: u32, fourth: u32, isKept: bool): bool {
  const place = <u64>hash * <u64>partCount
  return call_indirect<bool>(2 * <u32>(place >> 32), <u32>place, second, third, fourth, isKept)
}

/** Reads what that will need, so that the processor fetches it while others are looked at. */
export function fetchPart(hash: u32): u32 {
  const place = <u64>hash * <u64>partCount
  return call_indirect<u32>(2 * <u32>(place >> 32) + 1, <u32>place)
}
