/**
 * Looks up what the host has written into hash tables (`hash-table.ts`). 0 stands for: not known yet.
 *
 * Other threads read an entry while it is written, and in any order, since atomic reads would slow the loop down. That is safe: a word of a key is
 * `BLANK` until it is written, and these threads look for no key that has such a word.
 */
import { isAt, STATE } from './packed'

// A masked map: a cell with the address of its block, which has a mask for each word, the number of entries less one, and the entries, each
// the words of a state as far as the masks go, and a value that is not 0.
const ENTRY: usize = STATE + 4
const ENTRIES: usize = STATE + 4
// A map by parts: a cell with the address of its block, which has where the fields of the key's first half start, where those of the second do, and where
// they end, the number of entries less one, and the entries, each a key of four words and a value. Of a field: the slot's word, shift and mask, a
// table, and the place in the key. A table has its length, and then for each value of the slot the number of the part's value plus 1.
const FIELD: usize = 20

const BLANK: u32 = u32.MAX_VALUE

/** Whether a masked map may have a blank word in its key for a state. The keys of other maps have none, see `keyBits` in `parts-map.ts`. */
export function hasBlank(a: u32, b: u32, c: u32, d: u32): bool {
  return a === BLANK || b === BLANK || c === BLANK || d === BLANK
}

/** Reads what is written last, and tells that the rest is there. An address needs none of this: what it leads to is read after it anyway. */
export function published(address: usize): u32 {
  return SHARED ? atomic.load<u32>(address) : load<u32>(address)
}

/** Cheap, and good enough for small tables: the upper bits depend on all others. */
function quick(a: u32, b: u32, c: u32, d: u32): u32 {
  let sum = a * 0x9e3779b1 + b * 0x85ebca6b
  if (WORDS > 2) sum += c * 0xc2b2ae35
  if (WORDS > 3) sum += d * 0x27d4eb2f
  return sum ^ (sum >>> 16)
}

/** What a masked map has for a state, or 0. */
export function find(map: usize, a: u32, b: u32, c: u32, d: u32): u32 {
  const block = load<usize>(map)
  const w0 = a & load<u32>(block)
  const w1 = b & load<u32>(block, 4)
  const w2 = WORDS > 2 ? c & load<u32>(block, 8) : 0
  const w3 = WORDS > 3 ? d & load<u32>(block, 12) : 0
  const mask = load<u32>(block, STATE)
  let at = quick(w0, w1, w2, w3) & mask
  while (true) {
    const entry = block + ENTRIES + <usize>at * ENTRY
    const value = load<u32>(entry, STATE)
    if (value === 0) return 0
    if (isAt(entry, w0, w1, w2, w3)) return value
    at = (at + 1) & mask
  }
}

/** The key of some parts of a state, or -1 where a part is not known yet. */
function keyOf(from: usize, to: usize, state: usize): u64 {
  let key: u64 = 0
  for (let field = from; field < to; field += FIELD) {
    const value = (load<u32>(state + load<usize>(field)) >>> load<u32>(field, 4)) & load<u32>(field, 8)
    const table = load<usize>(field, 12)
    const part = value < load<u32>(table) ? load<u32>(table + 4 * <usize>value, 4) : 0
    if (part === 0) return u64.MAX_VALUE
    key |= (<u64>(part - 1)) << (<u64>load<u32>(field, 16))
  }
  return key
}

/** What a map by parts has for the state at an address, or 0. */
export function findParts(map: usize, state: usize): u32 {
  const block = load<usize>(map)
  const middle = load<usize>(block, 4)
  const low = keyOf(load<usize>(block), middle, state)
  if (low === u64.MAX_VALUE) return 0
  const high = keyOf(middle, load<usize>(block, 8), state)
  if (high === u64.MAX_VALUE) return 0
  const mask = load<u32>(block, 12)
  const a = <u32>low
  const b = <u32>(low >> 32)
  const c = <u32>high
  const d = <u32>(high >> 32)
  const sum = a * 0x9e3779b1 + b * 0x85ebca6b + c * 0xc2b2ae35 + d * 0x27d4eb2f
  let at = (sum ^ (sum >>> 16)) & mask
  while (true) {
    const entry = block + 16 + <usize>at * 20
    const value = load<u32>(entry, 16)
    if (value === 0 || (load<u32>(entry) === a && load<u32>(entry, 4) === b && load<u32>(entry, 8) === c && load<u32>(entry, 12) === d))
      return value
    at = (at + 1) & mask
  }
}

/** What a map of operations and values has: the value after the operation plus 1, or 0. */
export function applied(map: usize, operation: u32, value: u32): u32 {
  const block = load<usize>(map)
  const mask = load<u32>(block)
  const sum = operation * 0x9e3779b1 + value * 0x85ebca6b
  let at = (sum ^ (sum >>> 16)) & mask
  while (true) {
    const entry = block + 4 + <usize>at * 12
    const result = load<u32>(entry, 8)
    if (result === 0 || (load<u32>(entry) === operation && load<u32>(entry, 4) === value)) return result
    at = (at + 1) & mask
  }
}
