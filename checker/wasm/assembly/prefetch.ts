/**
 * Prefetches cache lines by touching them, since WebAssembly has no prefetch instruction. Fetching a line from another core can take as
 * long as expanding a state, so it pays to overlap the misses.
 */
import { keepLoads } from './states'

const LINE: usize = 64

export function prefetchForRead(from: usize, to: usize): void {
  let touched: u32 = 0
  for (let at = from; at < to; at += LINE) touched ^= load<u8>(at)
  keepLoads(touched)
}

/** Acquires the cache lines in [from, to) for writing. Destroys their contents. */
export function prefetchForWrite(from: usize, to: usize): void {
  for (let at = from; at < to; at += LINE) store<u8>(at, 0)
}
