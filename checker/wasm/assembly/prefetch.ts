/**
 * Fetches lines of the processor's cache ahead, all at once. One that another core has used can take as long to come as a state takes to expand, and
 * a loop that meets them one by one waits for each. WebAssembly has no instruction for this.
 */
import { keepLoads } from './states'

const LINE: usize = 64

export function fetchToRead(from: usize, to: usize): void {
  let touched: u32 = 0
  for (let at = from; at < to; at += LINE) touched ^= load<u8>(at)
  keepLoads(touched)
}

/** What these bytes held is lost. */
export function fetchToWrite(from: usize, to: usize): void {
  for (let at = from; at < to; at += LINE) store<u8>(at, 0)
}
