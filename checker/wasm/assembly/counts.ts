/** What is counted of the states that are done: their successors, the actions that are enabled in them, and the lists that were the answer. */
import { Expansion } from './heads'
import { actionWords, LIST } from './places'

/** In how many states each action is enabled. Before these counts are 256 sets of the first 32 actions, each with a number of states. */
export let enabled: usize = 0
/** How far the counts of one thread are from those of the next: of actions, and of lists. */
export let enabledApart: usize = 0
export let countersApart: usize = 0
let counters: usize = 0
const SETS: usize = 8 * 256

// Counted from when the host sets them to 0.
export let generated: u32 = 0
export let terminal: u32 = 0
export let cut: u32 = 0
/** The first state with a successor outside of the boundary, or -1. */
export let edge: i32 = -1

/** Counts a state that is done. */
export function count(head: Expansion, id: u32): void {
  use(head.lists, head.listsEnd)
  addCounts(head.successors, head.successors === 0 ? 1 : 0, head.outside, id)
}

export function addCounts(successors: u32, ends: u32, outside: u32, firstAtEdge: i32): void {
  generated += successors
  terminal += ends
  if (outside === 0) return
  cut += outside
  if (edge < 0) edge = firstAtEdge
}

export function countAnew(): void {
  generated = terminal = cut = 0
  edge = -1
}

/** Counts where one of several threads does: those of its actions are at an address, and those of lists so far behind the first thread's. */
export function countIn(actions: usize, lists: usize): void {
  enabled = actions
  counters = lists
}

/** Counts lists that were the answer for one state, and the actions that are enabled in it. */
function use(from: usize, to: usize): void {
  const own = SHARED ? counters : 0
  if (actionWords === 1) {
    let actions: u32 = 0
    for (let at = from; at < to; at += 4) {
      const list = load<usize>(at)
      countUse(list, own)
      actions |= load<u32>(list, LIST)
    }
    countActions(actions)
    return
  }
  for (let at = from; at < to; at += 4) countUse(load<usize>(at), own)
  for (let word: u32 = 0; word < actionWords; word++) {
    let actions: u32 = 0
    for (let at = from; at < to; at += 4) actions |= load<u32>(load<usize>(at) + 4 * word, LIST)
    addSet(actions, 1, enabled + 128 * word)
  }
}

/** Not in the list itself: other threads that read it would have to fetch it anew each time. */
function countUse(list: usize, own: usize): void {
  const counter = load<usize>(list) + own
  store<u32>(counter, load<u32>(counter) + 1)
}

/** Counts one more state in which these of 32 actions are enabled. Neighbours have the same sets: some are kept with their counts. */
function countActions(set: u32): void {
  const entry = enabled - SETS + 8 * <usize>((set * 0x9e3779b1) >>> 24)
  const known = load<u32>(entry)
  if (known === set) {
    store<u32>(entry, load<u32>(entry, 4) + 1, 4)
    return
  }
  addSet(known, load<u32>(entry, 4), enabled)
  store<u32>(entry, set)
  store<u32>(entry, 1, 4)
}

function addSet(set: u32, states: u32, counts: usize): void {
  for (let bits = set; bits !== 0; bits &= bits - 1) {
    const at = counts + 4 * <usize>ctz(bits)
    store<u32>(at, load<u32>(at) + states)
  }
}

/** Adds the counts that are kept with sets to those of the actions, which are at this address. */
export function countEnabled(counts: usize): void {
  for (let entry = counts - SETS; entry < counts; entry += 8) {
    addSet(load<u32>(entry), load<u32>(entry, 4), counts)
    store<u32>(entry, 0, 4)
  }
}
