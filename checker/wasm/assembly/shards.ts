/**
 * Routes visited-set operations to the shards, which are instances of `visited.ts`. Each shard owns a contiguous range of hashes and has
 * two functions in a table that all modules share.
 */

/** Number of shards. */
export let partCount: u32 = 1

/** Remixes a hash bijectively to improve its upper bits, which select the shard and the bucket. */
export function remixHash(hash: u32): u32 {
  hash *= 0x2c1b3c6d
  return hash ^ (hash >>> 15)
}

/** Returns whether a state was already visited, and inserts it if `insert` is set. The mixed hash replaces the state's first word. */
export function probeShard(hash: u32, second: u32, third: u32, fourth: u32, insert: bool): bool {
  const scaled = <u64>hash * <u64>partCount
  return call_indirect<bool>(2 * <u32>(scaled >> 32), <u32>scaled, second, third, fourth, insert)
}

/** Prefetches the bucket that `probeShard` will read. Returns a value for `keepLoads`. */
export function prefetchShard(hash: u32): u32 {
  const scaled = <u64>hash * <u64>partCount
  return call_indirect<u32>(2 * <u32>(scaled >> 32) + 1, <u32>scaled)
}
