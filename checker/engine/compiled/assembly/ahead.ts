/**
 * Several threads at one level of a search. The caller does everything in the order of the search, and it alone asks and stores. Others expand rounds
 * ahead of it, as far as everything is known. States of which something is not known they leave out: the caller expands these when it comes to them. So
 * it finds the same new states in the same order. Others do not look into the index, since what one processor writes and others read is slow for all
 * of them; they only help to make a larger one.
 */

import {
  asleep,
  candidates,
  expand,
  goOnAfter,
  HEAD,
  heads,
  learn,
  lists,
  listsEnd,
  noteIn,
  PART,
  parts,
  partsEnd,
  passSleep,
  scratch,
  steps,
  tell,
  workIn,
} from './search'
import { clearIndex, entryCount, indexStates, size } from './states'

export * from './search'

/** Where others work: the place of the first round, the bytes of each, how many there are, and how many states each has. */
export let rounds: usize = 0
export let roundBytes: usize = 0
export let roundCount: u32 = 0
export let roundStates: u32 = 0

// What the threads tell each other, at the start of the memory. Rounds are numbered on from stretch to stretch, so that none is taken for another. Whoever
// has to wait for `LIMIT` or `ENDED` does so in JavaScript: in Node 20, a loop that waited in WebAssembly went on with other values in its variables.
/** The next round that nobody has begun, the first that nobody may begin yet, and how many have ended. */
const BEGUN: usize = 256
const LIMIT: usize = 260
const ENDED: usize = 264
/** What the rounds are for. */
const TASK: usize = 284
// Of the stretch of states that is expanded: its first round, where it begins and ends, and where the sleep sets begin.
const FIRST: usize = 268
const FROM: usize = 272
const TO: usize = 276
const SLEEP: usize = 280
const TOLD: usize = 320

const EXPANDING: u32 = 0
const CLEARING: u32 = 1
const INDEXING: u32 = 2
/** Entries or states of a round that works on the index. */
const INDEXED: u32 = 16384

/** In the place of a round: the number of the last that was done there, plus 1. */
const DONE: usize = 16
/** Bytes for what sleeps in a state, which has at most so many outcomes as `knowledge.ts` allows. */
const MARKS: usize = 4 * 2 ** 11
/** Stands for the number of successors of a state that was left out. */
const UNKNOWN: u32 = u32.MAX_VALUE

/** Of the caller: the round that it has come to, and the place where it works itself. */
let current: u32 = 0
let own: usize = 0
/** Of the others: the stretch that they are in, and the state whose sleep set is the next. */
let stretch: u32 = u32.MAX_VALUE
let reached: u32 = 0
/** Without a use, the loads that only fetch could be left out. */
export let touched: u32 = 0

/** Lets others expand states of one level. Until they are quiet again after `close`, nothing that they read may move. */
export function open(from: u32, to: u32): void {
  begin(EXPANDING, from, to)
  store<usize>(SLEEP, asleep)
  allow()
}

/** Lets others empty the index, or enter the states into it when it is empty. */
export function openIndex(isEmpty: bool): void {
  const to = isEmpty ? size : entryCount
  begin(isEmpty ? INDEXING : CLEARING, 0, to)
  atomic.store<u32>(LIMIT, current + to / INDEXED + 1)
}

function begin(task: u32, from: u32, to: u32): void {
  own = scratch
  tell(TOLD)
  current = atomic.load<u32>(BEGUN)
  store<u32>(TASK, task)
  store<u32>(FIRST, current)
  store<u32>(FROM, from)
  store<u32>(TO, to)
}

/** Lets nobody begin anything more. */
export function close(): void {
  atomic.store<u32>(LIMIT, 0)
  // Whoever is about to begin a round finds that it has been begun.
  atomic.add<u32>(BEGUN, 1)
  atomic.add<u32>(ENDED, 1)
  workIn(own, TOLD, asleep)
}

/** Whether nobody is at work. */
export function isQuiet(): bool {
  return atomic.load<u32>(ENDED) === atomic.load<u32>(BEGUN)
}

/** Whether the successors of a state are ready, which is the next in the order of the search. */
export function isReady(id: u32): bool {
  const round = load<u32>(FIRST) + (id - load<u32>(FROM)) / roundStates
  if (round !== current) {
    current = round
    allow()
  }
  return atomic.load<u32>(placeOf(round) + DONE) === round + 1
}

/**
 * Takes what others have found from a state on, for `settle`; where they left states out, expands these.
 * @returns how many states are expanded
 */
export function take(id: u32): u32 {
  const from = load<u32>(FROM) + (current - load<u32>(FIRST)) * roundStates
  const to = min(load<u32>(TO), from + roundStates)
  const sleep = asleep
  workIn(placeOf(current), TOLD, sleep)
  if (id === from) addLookups(listsEnd + MARKS)
  let head = heads + <usize>(id - from) * HEAD
  const before = head - HEAD
  const isLeftOut = load<u32>(head, 16) === UNKNOWN
  let next = id
  for (; next < to && (load<u32>(head, 16) === UNKNOWN) === isLeftOut; head += HEAD) next++
  if (isLeftOut) {
    workIn(own, TOLD, sleep)
    return expand(id, next)
  }
  goOnAfter(before)
  return next - id
}

/** Does the next round that nobody has begun. Returns whether there was one. */
export function work(): bool {
  let round: u32
  do {
    round = atomic.load<u32>(BEGUN)
    if (round >= atomic.load<u32>(LIMIT)) return false
  } while (atomic.cmpxchg<u32>(BEGUN, round, round + 1) !== round)
  learn(TOLD)
  if (load<u32>(TASK) === EXPANDING) expandRound(round)
  else indexRound(round)
  atomic.add<u32>(ENDED, 1)
  return true
}

function indexRound(round: u32): void {
  const from = (round - load<u32>(FIRST)) * INDEXED
  const to = min(load<u32>(TO), from + INDEXED)
  if (load<u32>(TASK) === CLEARING) clearIndex(from, to)
  else touched = indexStates(from, to)
}

function expandRound(round: u32): void {
  const first = load<u32>(FIRST)
  const from = load<u32>(FROM) + (round - first) * roundStates
  const to = min(load<u32>(TO), from + roundStates)
  const place = placeOf(round)
  const isNew = first !== stretch
  workIn(place, TOLD, isNew ? load<usize>(SLEEP) : asleep)
  passSleep(isNew ? load<u32>(FROM) : reached, from)
  stretch = first
  reached = to
  // Where the caller has the parents.
  noteIn(listsEnd, listsEnd + MARKS)
  memory.fill(listsEnd + MARKS, 0, partsEnd - parts)
  expandKnown(from, to)
  atomic.store<u32>(place + DONE, round + 1)
}

/** Lets others begin as many rounds as there are places, from the current one on. */
function allow(): void {
  const all = (load<u32>(TO) - load<u32>(FROM) + roundStates - 1) / roundStates
  atomic.store<u32>(LIMIT, min(load<u32>(FIRST) + all, current + roundCount))
}

function placeOf(round: u32): usize {
  return rounds + <usize>(round % roundCount) * roundBytes
}

function addLookups(counts: usize): void {
  for (let part = parts; part < partsEnd; part += PART, counts += PART) store<u32>(part, load<u32>(part, 24) + load<u32>(counts), 24)
}

/** Expands states as far as they are known. */
function expandKnown(from: u32, to: u32): void {
  for (let id = from; id < to; id++) {
    const done = expand(id, to)
    if (done > 0) goOnAfter(heads + <usize>(done - 1) * HEAD)
    id += done
    if (id === to) break
    passSleep(id, id + 1)
    store<usize>(heads, candidates)
    store<usize>(heads, steps, 4)
    store<usize>(heads, lists, 8)
    store<usize>(heads, asleep, 12)
    store<u32>(heads, UNKNOWN, 16)
    goOnAfter(heads)
  }
}
