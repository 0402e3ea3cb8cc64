/**
 * Wide states that are kept elsewhere may be known by their halves: each distinct half has a number, and `visited.ts` knows the pair of numbers as if it
 * were a narrow state. The host chooses the halves, and makes room (`../halves.ts`).
 */
import { after, homeOf, mixed } from './hashes'
import { fourthOf, thirdOf, writeState } from './packed'

/** What has been seen of the first or the second half of states. */
class Half {
  /** Its bits in each word. */
  first: u32 = 0
  second: u32 = 0
  third: u32 = 0
  fourth: u32 = 0
  count: u32 = 0
  /** Of the index, whose entries are as in `states.ts`. */
  entries: u32 = 0
  index: usize = 0
  /** By number, so many bytes apart. Each is read as a state, of which the other bits are those of its neighbours. */
  values: usize = 0
  bytes: usize = 0
}

const HALF: usize = offsetof<Half>()

/** Where the two are. */
export let halves: usize = 0
/** How many bits the number of the first half has in a pair. 0: states are known whole. */
export let pairShift: u32 = 0

export function isByHalves(): bool {
  return pairShift !== 0
}

function halfAt(which: usize): Half {
  return changetype<Half>(halves + which * HALF)
}

function valueAt(half: Half, number: u32): usize {
  return half.values + <usize>number * half.bytes
}

/** Whether the state at an address has this half. */
function hasHalf(state: usize, half: Half, a: u32, b: u32, c: u32, d: u32): bool {
  return (
    (load<u32>(state) & half.first) === a &&
    (load<u32>(state, 4) & half.second) === b &&
    (thirdOf(state) & half.third) === c &&
    (fourthOf(state) & half.fourth) === d
  )
}

function writeHalf(state: usize, half: Half, a: u32, b: u32, c: u32, d: u32): void {
  writeState(
    state,
    (load<u32>(state) & ~half.first) | a,
    (load<u32>(state, 4) & ~half.second) | b,
    (thirdOf(state) & ~half.third) | c,
    (fourthOf(state) & ~half.fourth) | d,
  )
}

function hashOf(half: Half, state: usize): u32 {
  return mixed(load<u32>(state) & half.first, load<u32>(state, 4) & half.second, thirdOf(state) & half.third, fourthOf(state) & half.fourth)
}

/** The number of a half of the state at an address; -1 if it has none, and is not to be kept. */
function numberOf(half: Half, state: usize, isKept: bool): i32 {
  const a = load<u32>(state) & half.first
  const b = load<u32>(state, 4) & half.second
  const c = thirdOf(state) & half.third
  const d = fourthOf(state) & half.fourth
  const hash = mixed(a, b, c, d)
  const entries = half.entries
  const tag = hash << (32 - clz(entries))
  let at = homeOf(hash, entries)
  for (; load<u32>(half.index + 4 * at) !== 0; at = after(at, entries)) {
    const number = (load<u32>(half.index + 4 * at) ^ tag) - 1
    if (number < entries && hasHalf(valueAt(half, number), half, a, b, c, d)) return number
  }
  if (!isKept) return -1
  const added = half.count++
  store<u32>(half.index + 4 * at, tag | (added + 1))
  writeHalf(valueAt(half, added), half, a, b, c, d)
  if (5 * half.count > 4 * entries) indexAnew(half)
  return added
}

/** With three entries for two halves. */
function indexAnew(half: Half): void {
  const entries = half.count + (half.count >> 1)
  half.entries = entries
  memory.fill(half.index, 0, 4 * <usize>entries)
  for (let number: u32 = 0; number < half.count; number++) {
    const hash = hashOf(half, valueAt(half, number))
    let at = homeOf(hash, entries)
    while (load<u32>(half.index + 4 * at) !== 0) at = after(at, entries)
    store<u32>(half.index + 4 * at, (hash << (32 - clz(entries))) | (number + 1))
  }
}

/** The numbers of both halves side by side; negative if one has none. */
export function pairOf(state: usize, isKept: bool): i64 {
  return <i64>numberOf(halfAt(0), state, isKept) | ((<i64>numberOf(halfAt(1), state, isKept)) << (<i64>pairShift))
}

/** Reads what that will need first. */
export function fetchEntries(state: usize): u32 {
  return homeEntry(halfAt(0), state) ^ homeEntry(halfAt(1), state)
}

/** And what it will most likely need then. */
export function fetchValues(state: usize): u32 {
  return homeValue(halfAt(0), state) ^ homeValue(halfAt(1), state)
}

function homeEntry(half: Half, state: usize): u32 {
  return load<u32>(half.index + 4 * homeOf(hashOf(half, state), half.entries))
}

function homeValue(half: Half, state: usize): u32 {
  const number = homeEntry(half, state) & (u32.MAX_VALUE >>> clz(half.entries))
  return load<u32>(valueAt(half, number - 1), 4)
}
