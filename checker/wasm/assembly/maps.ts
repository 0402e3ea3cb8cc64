/**
 * Lookups in the hash tables that the host writes (`hash-table.ts`). A result of 0 is a cache miss.
 *
 * Workers may read an entry while the host is writing it, and they use plain loads because atomic ones would slow the loop. This is safe:
 * each key word is `BLANK` until written, and workers never look up a key with a `BLANK` word, so a half-written key cannot match.
 */
import { equalsState, STATE } from './packed'

// A masked map is a pointer to a block: one mask per state word, the capacity minus 1, then the entries. An entry is the masked state words
// followed by a nonzero value.
const ENTRY: usize = STATE + 4
const ENTRIES: usize = STATE + 4
// A parts map is a pointer to a block: three addresses that delimit the fields of the key's low and high halves, the capacity minus 1, then
// the entries (a four-word key and a value). A field is the slot's word offset, shift and mask, a table address, and a bit position in the
// key. The table holds its length, then the part's value number plus 1 for each slot value.
const FIELD: usize = 20

const BLANK: u32 = u32.MAX_VALUE

/** Returns whether a state could give a masked-map key with a `BLANK` word. Parts maps never have one; see `keyBits` in `parts-map.ts`. */
export function hasBlank(a: u32, b: u32, c: u32, d: u32): bool {
  return a === BLANK || b === BLANK || c === BLANK || d === BLANK
}

/** Loads a word that the host writes last to publish other data. Pointers can use a plain load, since reads through them depend on it. */
export function loadPublished(address: usize): u32 {
  return SHARED ? atomic.load<u32>(address) : load<u32>(address)
}

/** Computes a cheap hash that is good enough for small tables. Must match `hash` in `hash-table.ts`. */
function quickHash(a: u32, b: u32, c: u32, d: u32): u32 {
  let sum = a * 0x9e3779b1 + b * 0x85ebca6b
  if (WORDS > 2) sum += c * 0xc2b2ae35
  if (WORDS > 3) sum += d * 0x27d4eb2f
  return sum ^ (sum >>> 16)
}

/** Looks up a state in a masked map. Returns 0 on a miss. */
export function find(map: usize, a: u32, b: u32, c: u32, d: u32): u32 {
  const block = load<usize>(map)
  const w0 = a & load<u32>(block)
  const w1 = b & load<u32>(block, 4)
  const w2 = WORDS > 2 ? c & load<u32>(block, 8) : 0
  const w3 = WORDS > 3 ? d & load<u32>(block, 12) : 0
  const mask = load<u32>(block, STATE)
  let at = quickHash(w0, w1, w2, w3) & mask
  while (true) {
    const entry = block + ENTRIES + <usize>at * ENTRY
    const value = load<u32>(entry, STATE)
    if (value === 0) return 0
    if (equalsState(entry, w0, w1, w2, w3)) return value
    at = (at + 1) & mask
  }
}

/** Builds half of a parts-map key from the fields between `from` and `to`. Returns all ones if a slot value is not in its table yet. */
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

/** Looks up the state at `state` in a parts map. Returns 0 on a miss. */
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

/** Looks up the result of applying an operation to a value ID. Returns the resulting ID plus 1, or 0 on a miss. */
export function findOperationResult(map: usize, operation: u32, value: u32): u32 {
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
