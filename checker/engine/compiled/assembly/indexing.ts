/** Makes the index anew. Several threads each fill a range of it: hashing all states once for each costs less than sharing entries among cores. */
import { STATE } from './packed'
import { scratch } from './places'
import { after, entryCount, hashAt, homeOf, index, keepLoads, numberAt, size, states, tagOf } from './states'

/** How many entries are fetched together, since filling one has to wait for it. */
const TOGETHER: u32 = 64
/** Of the states that are pushed out of their ranges. They belong to one run of full entries for each range, and so are few. */
const PUSHED_MAX: u32 = 2 ** 16

/** Empties the index, and enters all states. */
export function indexStates(): void {
  indexRange(size, 0, 1, scratch, 0)
}

/**
 * Empties one of so many ranges of the index, and enters the states whose search begins there. Writes no entry of another range.
 * @param pairs room for 512 bytes for each range
 * @param pushed where there are several ranges: a count, and room for the numbers of the states that are left to `indexPushed`
 */
export function indexRange(count: u32, range: u32, ranges: u32, pairs: usize, pushed: usize): void {
  const all = states
  const entries = entryCount
  const shift = ctz(tagOf(1, entries))
  const first = <u32>((<u64>entries * range) / ranges)
  const length = <u32>((<u64>entries * (range + 1)) / ranges) - first
  const table = index + 4 * <usize>first
  let touched: u32 = 0
  memory.fill(table, 0, 4 * <usize>length)
  for (let id: u32 = 0; id < count; ) {
    let end = pairs
    for (const last = min(count, id + TOGETHER * ranges); id < last; id++) {
      const hash = hashAt(all + <usize>id * STATE)
      const home = homeOf(hash, entries) - first
      store<u32>(end, home)
      store<u32>(end, (hash << shift) | (id + 1), 4)
      end += select<usize>(8, 0, home < length)
    }
    for (let pair = pairs; pair < end; pair += 8) touched ^= load<u32>(table + 4 * load<u32>(pair))
    for (let pair = pairs; pair < end; pair += 8) {
      let at = load<u32>(pair)
      while (at < length && load<u32>(table + 4 * at) !== 0) at++
      if (at < length) store<u32>(table + 4 * at, load<u32>(pair, 4))
      else if (SHARED && ranges > 1) push(numberAt(pair + 4), pushed)
      else indexState(numberAt(pair + 4))
    }
  }
  keepLoads(touched)
}

function push(id: u32, pushed: usize): void {
  const number = atomic.add<u32>(pushed, 1)
  if (number >= PUSHED_MAX) unreachable()
  store<u32>(pushed + 4 * <usize>number, id, 4)
}

/** When all ranges are filled. */
export function indexPushed(pushed: usize): void {
  for (let number: u32 = 0; number < load<u32>(pushed); number++) indexState(load<u32>(pushed + 4 * <usize>number, 4))
}

/** Enters a state that the index does not have. No other thread may be at work. */
export function indexState(id: u32): void {
  const hash = hashAt(states + <usize>id * STATE)
  let at = homeOf(hash, entryCount)
  while (load<u32>(index + 4 * at) !== 0) at = after(at, entryCount)
  store<u32>(index + 4 * at, tagOf(hash, entryCount) | (id + 1))
}
