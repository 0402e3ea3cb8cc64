/**
 * The inner loop of breadth-first search over typed memory, in AssemblyScript. It only follows what is known: which successors there are for what
 * is seen of a state, and what an operation makes of a value. Where it meets something new, it asks the host, which asks the model.
 *
 * A round expands some states of one level, and then stores what they lead to, state by state, in the order of the search. New successors
 * come by sleep sets: a step that commutes with the one taken leads to a state that is reached on the other way round, too.
 */

import { CANDIDATE, EARLIER, Expansion, HASH, headAt, PARENT, TAKEN } from './heads'
import { applied, find, findParts, published } from './maps'
import { fourthOf, STATE, thirdOf, writeState } from './packed'
import { claimCount, entryCount, fetch, found, index, mixed, put, setStates, size, states } from './states'

export { CANDIDATE, HEAD } from './heads'
export * from './states'

/** The host answers 0 where it cannot go on: the state must then be expanded by the engine in JavaScript. */
declare function askSuccessors(map: usize, state: usize): usize
declare function askArguments(part: usize, value: u32): usize
declare function askOperation(operation: u32, value: u32): u32
declare function askInside(state: usize): u32
declare function askMayEnd(state: usize): u32
declare function askCommute(a: u32, b: u32): u32
/** Tells whether something was found. */
declare function askVerdict(state: usize, id: u32): u32

// Where things are.
export let parts: usize = 0
export let partsEnd: usize = 0
/** How far behind a part its lookups are counted: each thread has a place of its own for this. */
export let lookups: usize = 24
export let operations: usize = 0
export let judged: usize = 0
/** The known answers of the boundary, or 0 if there is none. */
export let bounded: usize = 0
/** Whether the model says where it may end. */
export let hasEnds: u32 = 0
export let actionWords: u32 = 0
/** In how many states each action is enabled. Before these counts are 256 sets of the first 32 actions, each with a number of states. */
export let enabled: usize = 0
/** How far the counts of one thread are from those of the next: of actions, and of lists. */
export let enabledApart: usize = 0
export let countersApart: usize = 0
let counters: usize = 0
/** Whether two outcomes commute: a byte for each pair, 1 for no and 2 for yes. */
export let commuting: usize = 0
export let outcomes: u32 = 0
export let stamps: usize = 0
/**
 * Where there are fewer than 64 outcomes, sets of them are the bits of one number. For each outcome, the set of those that it is known to commute with
 * or not, and of those that it commutes with. 0: there are more.
 */
export let commutingSets: usize = 0
// What a round works with, one after the other.
export let scratch: usize = 0
export let heads: usize = 0
export let candidates: usize = 0
export let steps: usize = 0
export let lists: usize = 0
/** Of the states that it has found. */
export let parents: usize = 0
// Sleep sets of the states that wait, in their order: a count, and that many outcomes; or a set.
export let sleepFrom: u32 = 0
export let asleep: usize = 0
export let asleepNext: usize = 0
export let asleepEnd: usize = 0
/** Where a thread that cannot ask notes the next pair of outcomes that it would like to know about, and where these must end: 0 if it can ask. */
export let wanted: usize = 0
let wantedEnd: usize = 0

// Counted from when the host sets them to 0.
export let generated: u32 = 0
export let terminal: u32 = 0
export let cut: u32 = 0
/** The first state with a successor outside of the boundary, or -1. */
export let edge: i32 = -1

/** Whether the last state that could not be expanded had no room in its round. */
export let isCrowded = false

// Of a part of the successors: its map, or where its arguments are taken from: a table by value, its length, and the slot's word, shift and mask; and how
// often it was looked up there.
export const PART: usize = 28
// Of a list: where it is counted how often it was the answer, how many successors it has, how many of them are other states, the set of their outcomes, its actions, and the addresses of the
// effects that lead to these: an outcome, how many operations, for each word the bits to keep and to set, and for each operation word, shift, mask and
// number. Few effects are in many lists, so that most of what is read again and again stays in the processor's caches.
const LIST: usize = 20
const STEP: usize = 8 + 8 * WORDS
const OPERATION: usize = 16
const SETS: usize = 8 * 256

const ASLEEP: u32 = 0x80000000

/**
 * Expands states of one level, as far as everything is known; of the first, the host is asked what is not. Nothing is stored yet.
 * @returns how many were expanded
 */
export function expand(from: u32, to: u32): u32 {
  return expandInto(from, to, headAt(heads, 0), candidates, steps, lists)
}

/** The same from these places on. */
export function expandInto(from: u32, to: u32, first: Expansion, firstCandidate: usize, firstStep: usize, firstList: usize): u32 {
  let candidate = firstCandidate
  let step = firstStep
  let used = firstList
  let sleep = asleep
  isCrowded = false
  // Variables that the host can set are read anew each time, unless they are copied.
  const all = states
  const firstPart = parts
  const lastPart = partsEnd
  const boundary = bounded
  const work = scratch
  const candidatesMax = steps
  const stepsMax = lists
  const listsMax = parents
  const effectsAt = LIST + 4 * actionWords
  const firstAsleep = sleepFrom
  const marks = stamps
  const hasSets = commutingSets !== 0
  for (let id = from; id < to; id++) {
    const head = headAt(changetype<usize>(first), id - from)
    head.candidates = candidate
    head.steps = step
    head.lists = used
    const state = all + <usize>id * STATE
    const s0 = load<u32>(state)
    const s1 = load<u32>(state, 4)
    const s2 = thirdOf(state)
    const s3 = fourthOf(state)
    const mark = id + 1
    const isFirst = id === from
    let count: u32 = 0
    let outside: u32 = 0
    let sleeping: u64 = 0
    if (id >= firstAsleep && hasSets) {
      sleeping = load<u64>(sleep)
      sleep += 8
    } else if (id >= firstAsleep) {
      for (let k = <u32>load<u16>(sleep); k > 0; k--) {
        sleep += 2
        store<u32>(marks + 4 * <usize>load<u16>(sleep), mark)
      }
      sleep += 2
    }
    // What sleeps, and the steps that were taken so far.
    let earlier = sleeping
    let idle: u64 = 0
    for (let part = firstPart; part < lastPart; part += PART) {
      let map = load<usize>(part)
      let more: u32 = 1
      let next: usize = 0
      if (map === 0) {
        // The slot's value tells the arguments, each with a map of its own.
        const value = (load<u32>(state + load<usize>(part, 12)) >>> load<u32>(part, 16)) & load<u32>(part, 20)
        next = value < published(part + 8) ? load<usize>(load<usize>(part, 4) + 4 * value) : 0
        if (next === 0) {
          if (!isFirst) return id - from
          next = askArguments(part, value)
          if (next === 0) return 0
        }
        more = load<u32>(next)
        store<u32>(part + lookups, load<u32>(part + lookups) + more)
      }
      for (; more > 0; more--) {
        if (next !== 0) {
          next += 4
          map = load<usize>(next)
        }
        let list: usize = find(map, s0, s1, s2, s3)
        if (list === 0) {
          if (!isFirst) return id - from
          list = askSuccessors(map, state)
          if (list === 0) return 0
        }
        if (used === listsMax) return crowded(id - from)
        store<usize>(used, list)
        used += 4
      }
    }
    // Lists are followed only now, so that the processor can look them all up at once.
    let listsFrom = head.lists
    let listsTo = used
    let most: u32 = 0
    for (let at = listsFrom; at < listsTo; at += 4) {
      const list = load<usize>(at)
      count += load<u32>(list, 4)
      most += load<u32>(list, 8)
    }
    if (candidate + <usize>most * CANDIDATE > candidatesMax || step + 4 * most >= stepsMax) return crowded(id - from)
    if (hasSets && boundary === 0) {
      // Only those in which something is awake, noted where steps would be. There are no more of them than of these.
      let awake = step
      for (let at = listsFrom; at < listsTo; at += 4) {
        const list = load<usize>(at)
        store<usize>(awake, list)
        awake += select<usize>(4, 0, (load<u64>(list, 12) & ~sleeping) !== 0)
      }
      listsFrom = step
      listsTo = awake
    }
    for (let listAt = listsFrom; listAt < listsTo; listAt += 4) {
      const list = load<usize>(listAt)
      const entries = load<u32>(list, 8)
      let effect = list + effectsAt
      for (let k = entries; k > 0; k--, effect += 4) {
        let at = load<usize>(effect)
        const outcome = load<u32>(at)
        let left = load<u32>(at, 4)
        const isAsleep = hasSets ? ((sleeping >>> outcome) & 1) !== 0 : load<u32>(marks + 4 * outcome) === mark
        if (isAsleep && boundary === 0) {
          if (hasSets) continue
          store<u32>(step, outcome | ASLEEP)
          step += 4
          continue
        }
        let n0 = (s0 & load<u32>(at, 8)) | load<u32>(at, 12)
        let n1 = (s1 & load<u32>(at, 16)) | load<u32>(at, 20)
        let n2 = WORDS > 2 ? (s2 & load<u32>(at, 24)) | load<u32>(at, 28) : 0
        let n3 = WORDS > 3 ? (s3 & load<u32>(at, 32)) | load<u32>(at, 36) : 0
        at += STEP
        if (left > 0) {
          writeState(work, n0, n1, n2, n3)
          for (; left > 0; left--, at += OPERATION) {
            const word = work + load<usize>(at)
            const shift = load<u32>(at, 4)
            const mask = load<u32>(at, 8)
            const operation = load<u32>(at, 12)
            const old = load<u32>(word)
            const value = (old >>> shift) & mask
            let result = applied(operations, operation, value)
            if (result === 0) {
              if (!isFirst) return id - from
              result = askOperation(operation, value)
              if (result === 0) return 0
            }
            store<u32>(word, (old & ~(mask << shift)) | ((result - 1) << shift))
          }
          n0 = load<u32>(work)
          n1 = load<u32>(work, 4)
          n2 = thirdOf(work)
          n3 = fourthOf(work)
        }
        if (n0 === s0 && n1 === s1 && (WORDS < 3 || n2 === s2) && (WORDS < 4 || n3 === s3)) {
          if (isAsleep) idle |= (<u64>1) << outcome
          continue
        }
        if (boundary !== 0) {
          writeState(work, n0, n1, n2, n3)
          let answer = findParts(boundary, work)
          if (answer === 0) {
            if (!isFirst) return id - from
            answer = askInside(work)
            if (answer === 0) return 0
          }
          if (answer === 1) {
            outside++
            if (isAsleep) idle |= (<u64>1) << outcome
            continue
          }
          if (isAsleep) {
            store<u32>(step, outcome | ASLEEP)
            step += 4
            continue
          }
        }
        const hash = mixed(n0, n1, n2, n3)
        writeState(candidate, n0, n1, n2, n3)
        store<u32>(candidate, hash, HASH)
        if (SHARED) store<u32>(candidate, id, PARENT)
        if (hasSets) {
          store<u32>(candidate, outcome, TAKEN)
          store<u64>(candidate, earlier, EARLIER)
          earlier |= (<u64>1) << outcome
        } else {
          store<usize>(candidate, step, TAKEN)
          store<u32>(step, outcome)
          step += 4
        }
        candidate += CANDIDATE
      }
    }
    if (count === 0 && hasEnds !== 0) {
      if (!isFirst || askMayEnd(state) === 0) return id - from
    }
    head.candidatesEnd = candidate
    head.stepsEnd = step
    head.listsEnd = used
    head.sleepEnd = sleep
    head.successors = count
    head.outside = outside
    head.idle = idle
    if (SHARED) head.isUnjudged = false
  }
  return to - from
}

function crowded(expanded: u32): u32 {
  isCrowded = true
  return expanded
}

/**
 * Stores the successors of the states that were just expanded. Ends early where there are as many states as `sizeMax`, and where something was
 * found.
 * @returns how many states are done
 */
export function settle(from: u32, expanded: u32, sizeMax: u32): u32 {
  const before = size
  const all = KEPT ? found : states
  const table = index
  const entries = entryCount
  fetch(candidates, headAt(heads, expanded - 1).candidatesEnd, CANDIDATE)
  for (let i: u32 = 0; i < expanded; i++) {
    const head = headAt(heads, i)
    let isFound = false
    for (let candidate = head.candidates, last = head.candidatesEnd; candidate < last; candidate += CANDIDATE) {
      const id = size
      if (put(candidate, load<u32>(candidate, HASH), all, table, entries) < id) continue
      store<u32>(parents + 4 * <usize>(id - before), from + i)
      if (isFinding(candidate, id)) isFound = true
      if (id >= sleepFrom) noteSleep(candidate, head)
    }
    count(head, from + i)
    asleep = head.sleepEnd
    if (isFound || size >= sizeMax) return i + 1
  }
  return expanded
}

/** Whether a new state violates a property, or witnesses one. */
export function isFinding(state: usize, id: u32): bool {
  return findParts(judged, state) === 0 && askVerdict(state, id) !== 0
}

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

/** Notes the sleep set of a candidate that is new. */
export function noteSleep(candidate: usize, parent: Expansion): void {
  if (commutingSets !== 0) sleepWith(load<u32>(candidate, TAKEN), load<u64>(candidate, EARLIER) & ~parent.idle)
  else sleepAfter(load<usize>(candidate, TAKEN), parent.steps, parent.stepsEnd)
}

/** Notes what need not be done in a new state, which a step of its parent led to: earlier steps, and those that slept there, as far as they commute. */
function sleepAfter(taken: usize, from: usize, to: usize): void {
  const room = asleepNext + 4 + ((to - from) >> 1)
  if (room > asleepEnd) {
    sleepFrom = u32.MAX_VALUE
    return
  }
  const b = load<u32>(taken)
  const row = commuting + b * outcomes
  const start = asleepNext
  let next = start + 2
  for (let at = from; at < to; at += 4) {
    const step = load<u32>(at)
    const a = step & ~ASLEEP
    let answer = <u32>load<u8>(row + a)
    if (answer === 0) answer = commutes(a, b)
    // Written in any case: whether it counts is hard to foresee for the processor.
    store<u16>(next, <u16>a)
    next += select<usize>(2, 0, answer === 2 && (at < taken || (step & ASLEEP) !== 0))
  }
  store<u16>(start, <u16>((next - start - 2) >> 1))
  asleepNext = next
}

/** The same by sets: notes which of some outcomes commute with the one that led to a new state. */
function sleepWith(taken: u32, earlier: u64): void {
  if (asleepNext + 8 > asleepEnd) {
    sleepFrom = u32.MAX_VALUE
    return
  }
  const sets = commutingSets + 16 * <usize>taken
  for (let unknown = earlier & ~load<u64>(sets); unknown !== 0; unknown &= unknown - 1) commutes(<u32>ctz(unknown), taken)
  store<u64>(asleepNext, earlier & load<u64>(sets, 8))
  asleepNext += 8
}

/** Asks whether two outcomes commute: 1 for no and 2 for yes. A thread that cannot ask takes it that they do not, and leaves the question. */
function commutes(other: u32, taken: u32): u32 {
  if (SHARED && wantedEnd !== 0) {
    if (wanted < wantedEnd) {
      store<u32>(wanted, other)
      store<u32>(wanted, taken, 4)
      wanted += 8
    }
    return 1
  }
  const answer = askCommute(other, taken)
  if (commutingSets === 0) return answer
  const sets = commutingSets + 16 * <usize>taken
  if (answer === 2) store<u64>(sets, load<u64>(sets, 8) | ((<u64>1) << other), 8)
  store<u64>(sets, load<u64>(sets) | ((<u64>1) << other))
  return answer
}

/** Answers a question that another thread has left, unless that was done meanwhile. */
export function learnCommuting(other: u32, taken: u32): void {
  if (
    commutingSets !== 0
      ? ((load<u64>(commutingSets + 16 * <usize>taken) >>> other) & 1) === 0
      : load<u8>(commuting + taken * outcomes + other) === 0
  )
    commutes(other, taken)
}

/** Counts lists that were the answer for one state, and the actions that are enabled in it. */
function use(from: usize, to: usize): void {
  if (actionWords === 1) {
    let actions: u32 = 0
    for (let at = from; at < to; at += 4) {
      const list = load<usize>(at)
      countUse(list)
      actions |= load<u32>(list, LIST)
    }
    countActions(actions)
    return
  }
  for (let at = from; at < to; at += 4) countUse(load<usize>(at))
  for (let word: u32 = 0; word < actionWords; word++) {
    let actions: u32 = 0
    for (let at = from; at < to; at += 4) actions |= load<u32>(load<usize>(at) + 4 * word, LIST)
    addSet(actions, 1, enabled + 128 * word)
  }
}

/** Not in the list itself: other threads that read it would have to fetch it anew each time. */
function countUse(list: usize): void {
  const counter = load<usize>(list) + (SHARED ? counters : 0)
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

/** Passes over a state that the engine in JavaScript has expanded, which found this many new ones. */
export function skip(id: u32, found: u32): void {
  const hasSets = commutingSets !== 0
  passSleep(id, id + 1)
  if (sleepFrom === u32.MAX_VALUE) return
  // Those that were known when sleep sets began have none.
  let left = size > sleepFrom ? min(found, size - sleepFrom) : 0
  const bytes = hasSets ? 8 : 2
  if (asleepNext + bytes * left > asleepEnd) {
    sleepFrom = u32.MAX_VALUE
    return
  }
  memory.fill(asleepNext, 0, bytes * left)
  asleepNext += bytes * left
}

/** What other threads need to know. */
class Told {
  states: usize = 0
  index: usize = 0
  entryCount: u32 = 0
  claimCount: u32 = 0
  parts: usize = 0
  partsEnd: usize = 0
  operations: usize = 0
  judged: usize = 0
  bounded: usize = 0
  hasEnds: u32 = 0
  actionWords: u32 = 0
  enabled: usize = 0
  enabledApart: usize = 0
  countersApart: usize = 0
  commutingSets: usize = 0
  sleepFrom: u32 = 0
  // How the place of a round is divided.
  scratch: usize = 0
  heads: usize = 0
  candidates: usize = 0
  steps: usize = 0
  lists: usize = 0
  parents: usize = 0
}

export function tell(address: usize): void {
  const told = changetype<Told>(address)
  told.states = states
  told.index = index
  told.entryCount = entryCount
  told.claimCount = claimCount
  told.parts = parts
  told.partsEnd = partsEnd
  told.operations = operations
  told.judged = judged
  told.bounded = bounded
  told.hasEnds = hasEnds
  told.actionWords = actionWords
  told.enabled = enabled
  told.enabledApart = enabledApart
  told.countersApart = countersApart
  told.commutingSets = commutingSets
  told.sleepFrom = sleepFrom
  told.scratch = scratch
  told.heads = heads
  told.candidates = candidates
  told.steps = steps
  told.lists = lists
  told.parents = parents
}

export function learn(address: usize, thread: u32): void {
  const told = changetype<Told>(address)
  setStates(told.states, told.index, told.entryCount, told.claimCount)
  enabled = told.enabled + <usize>thread * told.enabledApart
  counters = <usize>thread * told.countersApart
  parts = told.parts
  partsEnd = told.partsEnd
  operations = told.operations
  judged = told.judged
  bounded = told.bounded
  hasEnds = told.hasEnds
  actionWords = told.actionWords
  commutingSets = told.commutingSets
  sleepFrom = told.sleepFrom
  scratch = told.scratch
  heads = told.heads
  candidates = told.candidates
  steps = told.steps
  lists = told.lists
  parents = told.parents
}

/** Works in another place from now on, which is divided in the same way. */
export function workIn(place: usize): void {
  const by = place - scratch
  scratch = place
  heads += by
  candidates += by
  steps += by
  lists += by
  parents += by
}

/** Notes somewhere else from now on what sleeps, and how often parts are looked up. */
export function noteIn(marks: usize, counts: usize): void {
  stamps = marks
  lookups = counts - parts
}

/** Counts anew, and writes sleep sets and questions somewhere else from now on, by this table of which outcomes commute. */
export function storeIn(sleep: usize, sleepEnd: usize, pairs: usize, pairsEnd: usize, table: usize, rows: u32): void {
  generated = terminal = cut = 0
  edge = -1
  asleepNext = sleep
  asleepEnd = sleepEnd
  wanted = pairs
  wantedEnd = pairsEnd
  commuting = table
  outcomes = rows
}

/** Adds sleep sets that another thread has written; they end at 0 if it had no room for them. */
export function appendSleep(from: usize, to: usize): void {
  if (to === 0 || asleepNext + (to - from) > asleepEnd) sleepFrom = u32.MAX_VALUE
  if (sleepFrom === u32.MAX_VALUE) return
  memory.copy(asleepNext, from, to - from)
  asleepNext += to - from
}

/** Goes on with the sleep set at an address. */
export function sleepAt(address: usize): void {
  asleep = address
}

/** Passes over the sleep sets of some states. */
export function passSleep(from: u32, to: u32): void {
  const first = max(from, sleepFrom)
  if (first >= to) return
  if (commutingSets !== 0) asleep += 8 * <usize>(to - first)
  else for (let id = first; id < to; id++) asleep += 2 + 2 * <usize>load<u16>(asleep)
}
