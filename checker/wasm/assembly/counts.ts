/** Statistics about expanded states: successor counts, action coverage, and hits per cached successor list. */
import { Expansion } from './expansion'
import { actionWords, LIST } from './layout'

/** Address of the per-action counts of states in which the action is enabled. The 256-entry cache of `countActions` lies just below it. */
export let enabled: usize = 0
/** Byte distance between the action counters of consecutive threads. */
export let enabledApart: usize = 0
/** Byte distance between the list hit counters of consecutive threads. */
export let countersApart: usize = 0
let counterOffset: usize = 0
const SET_CACHE_BYTES: usize = 8 * 256

// The host reads these counters and resets them to 0.
export let generated: u32 = 0
export let terminal: u32 = 0
/** Number of successors outside the boundary. */
export let cut: u32 = 0
/** ID of the first state with a successor outside the boundary, or -1. */
export let edge: i32 = -1

/** Adds a fully expanded state to the statistics. */
export function count(head: Expansion, id: u32): void {
  countLists(head.lists, head.listsEnd)
  addCounts(head.successors, head.successors === 0 ? 1 : 0, head.outside, id)
}

export function addCounts(successors: u32, terminalStates: u32, outside: u32, firstPrunedParent: i32): void {
  generated += successors
  terminal += terminalStates
  if (outside === 0) return
  cut += outside
  if (edge < 0) edge = firstPrunedParent
}

export function resetCounts(): void {
  generated = terminal = cut = 0
  edge = -1
}

/** Selects this thread's counters: `actions` is an address, and `lists` is a byte offset from the coordinator's list counters. */
export function selectCounters(actions: usize, lists: usize): void {
  enabled = actions
  counterOffset = lists
}

/** Counts one hit for each of a state's successor lists, and counts the actions that they enable. */
function countLists(from: usize, to: usize): void {
  const threadOffset = SHARED ? counterOffset : 0
  if (actionWords === 1) {
    let actions: u32 = 0
    for (let at = from; at < to; at += 4) {
      const list = load<usize>(at)
      countListHit(list, threadOffset)
      actions |= load<u32>(list, LIST)
    }
    countActions(actions)
    return
  }
  for (let at = from; at < to; at += 4) countListHit(load<usize>(at), threadOffset)
  for (let word: u32 = 0; word < actionWords; word++) {
    let actions: u32 = 0
    for (let at = from; at < to; at += 4) actions |= load<u32>(load<usize>(at) + 4 * word, LIST)
    addSet(actions, 1, enabled + 128 * word)
  }
}

/** Counts a hit. The counter is stored apart from the list, because writing to the list would invalidate it in other cores' caches. */
function countListHit(list: usize, threadOffset: usize): void {
  const counter = load<usize>(list) + threadOffset
  store<u32>(counter, load<u32>(counter) + 1)
}

/**
 * Counts one state for each action in a 32-bit set. Consecutive states tend to enable the same set, so counts accumulate in a direct-mapped
 * cache of sets and are added to the actions on eviction.
 */
function countActions(set: u32): void {
  const entry = enabled - SET_CACHE_BYTES + 8 * <usize>((set * 0x9e3779b1) >>> 24)
  const cachedSet = load<u32>(entry)
  if (cachedSet === set) {
    store<u32>(entry, load<u32>(entry, 4) + 1, 4)
    return
  }
  addSet(cachedSet, load<u32>(entry, 4), enabled)
  store<u32>(entry, set)
  store<u32>(entry, 1, 4)
}

function addSet(set: u32, states: u32, counts: usize): void {
  for (let bits = set; bits !== 0; bits &= bits - 1) {
    const at = counts + 4 * <usize>ctz(bits)
    store<u32>(at, load<u32>(at) + states)
  }
}

/** Flushes the cache of `countActions` into the per-action counts at `counts`. */
export function countEnabled(counts: usize): void {
  for (let entry = counts - SET_CACHE_BYTES; entry < counts; entry += 8) {
    addSet(load<u32>(entry), load<u32>(entry, 4), counts)
    store<u32>(entry, 0, 4)
  }
}
