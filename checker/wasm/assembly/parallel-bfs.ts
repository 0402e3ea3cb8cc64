/**
 * Several threads at a stretch of one level. Each takes the next round, expands it and claims what is new. The first thread gives the rounds their
 * numbers in order, which takes it next to nothing unless the model has to be asked; then each thread stores its own, and the first one accepts
 * them. Whoever finds that another thread is busy with a round goes on with the next one, while it has a free place. The threads also make a larger
 * index together.
 */

import { addCounts, generated } from './counts'
import {
  emptyRange,
  enterPartition,
  fetchRange,
  indexOverflow,
  OVERFLOW,
  PARTITION,
  PARTITION_STATES,
  RANGES,
  sortStates,
} from './indexing'
import { candidates, heads, PLACE, parents, rounds, scratch, workIn } from './places'
import {
  abandon,
  expandRound,
  isWorthRetrying,
  numberRound,
  placeOf,
  RESERVED,
  RESERVED_MAX,
  retryRound,
  roundIn,
  SharedRound,
  SLEEP,
  sleepAfterRound,
  storeRound,
  WANTED,
} from './rounds'
import { learn, tell } from './shared-globals'
import { appendSleep, asleep, learnCommuting, passSleep, sleepAt } from './sleep'
import { move, resize, size } from './states'

export { PARTITION_STATES } from './indexing'
export * from './search'

/** The number of this thread and of its team, and how many places each thread has. */
export let thread: u32 = 0
export let team: u32 = 0
export let placesEach: u32 = 0

// What the threads tell each other, in the first 2 KB of the memory; `rounds.ts` has some, too. What is often written has a line of the
// processor's cache to itself. Rounds are numbered on from stretch to stretch, so that none is taken for another.
/** The next round that nobody has begun, the first that nobody may begin, and how many their threads have been through once. */
const BEGUN: usize = 256
const LIMIT: usize = 260
const ENDED: usize = 264
/** Not 0 once a thread has met an error, so that nobody waits for its round. */
const FAILED: usize = 268
// Two bells, each a word that is waited for and how many do so: for the first thread, and for the others. Threads wait in JavaScript: in Node 20, a loop
// that waited in WebAssembly went on with other values in its variables.
export const FIRST_BELL: usize = 384
export const OTHERS_BELL: usize = 448
/** The team whose turn it is: threads of an earlier one may take a while to end. */
const TEAM: usize = 640
const STRETCH: usize = 644
const TOLD: usize = 768
/** The places of the rounds at hand, by the ends of their numbers. */
const AT_HAND: usize = 1024
const AT_HAND_MAX: u32 = 256

class Stretch {
  task: u32 = 0
  /** Its first round, and its states, ranges or bytes: all, and those of one round. */
  first: u32 = 0
  from: u32 = 0
  to: u32 = 0
  each: u32 = 0
  /** Of expanding: where its sleep sets begin. With more states than `room`, no round is begun. */
  sleep: usize = 0
  room: u32 = 0
  /** Of entering: the states of the batch. */
  batchFrom: u32 = 0
  batchTo: u32 = 0
  /** Of moving. */
  distance: usize = 0
}

const EXPANDING: u32 = 0
const SORTING: u32 = 1
const ENTERING: u32 = 2
const MOVING: u32 = 3

// How far the round in a place has come.
const FREE: u32 = 0
const CLAIMED: u32 = 1
/** Its thread tries it again, or the first one numbers it or gives it up. */
const SEIZED: u32 = 2
const NUMBERED: u32 = 3
const STORED: u32 = 4
const STAGES: u32 = 8

/** Rounds are reported once they have found so many states, and before the count of their successors can overflow. */
const REPORT_STATES: u32 = 2 ** 12
const REPORT_SUCCESSORS: u32 = 2 ** 30

// Of the first thread: the next round to number and to accept, and the first that was not begun, once that is certain.
let numbered: u32 = 0
let accepted: u32 = 0
let last: u32 = 0
/** The next round to seize, so that its thread does not try it again. */
let seized: u32 = 0
let isShut = false
/** The number of the next new state, and with how many the stretch ends. */
let nextState: u32 = 0
let sizeMax: u32 = 0
/** Where it works by itself, and the sleep set that it would go on with. */
let own: usize = 0
let ownSleep: usize = 0
/** The round after which the stretch has ended early, if it has. */
let broken: usize = 0
/** The address of the parents that are not reported yet. It is that of the first thread's own candidates, of which it has none in a stretch. */
export let newParents: usize = 0
let isDue = false
/** The first state that is not accepted yet. */
export let reached: u32 = 0

// Of the others: the stretch that they are in, and the state whose sleep set is the next.
let lastStretch: u32 = u32.MAX_VALUE
let passed: u32 = 0
/** Its places from this one on are free. Most of them are needed only while another thread has lost its core. */
let placesUsed: u32 = 0
/** Counted from when the host sets it to 0. */
export let expanded: u32 = 0

function stretch(): Stretch {
  return changetype<Stretch>(STRETCH)
}

/** Lets all threads expand states of one level. Until `close`, nothing that they read may move. */
export function open(from: u32, to: u32, each: u32, states: u32, room: u32, roomMax: u32): void {
  own = scratch
  newParents = candidates
  ownSleep = asleep
  broken = 0
  reached = from
  nextState = size
  sizeMax = states
  stretch().room = room
  store<u32>(RESERVED, size)
  store<u32>(RESERVED_MAX, roomMax)
  stretch().sleep = asleep
  begin(EXPANDING, from, to, each)
}

/** For a batch of states, see `indexing.ts`. */
export function openSorting(from: u32, to: u32): void {
  store<u32>(overflow(), 0)
  begin(SORTING, from, to, PARTITION_STATES)
}

export function openEntering(from: u32, to: u32): void {
  stretch().batchFrom = from
  stretch().batchTo = to
  begin(ENTERING, 0, RANGES, 1)
}

export function closeBatch(): void {
  indexOverflow(overflow())
}

/** There are no rounds while the index is made, so each partition takes the first half of a place. */
function partitionAt(number: u32): usize {
  if (PARTITION > PLACE / 2) ERROR('a partition would overwrite the stage of its place')
  return rounds + <usize>number * PLACE
}

/** Where the first place would have its sleep sets. */
function overflow(): usize {
  if (SLEEP + OVERFLOW > PLACE) ERROR('the overflow does not fit into a place')
  return rounds + SLEEP
}

/** For bytes that move to where none of them is. */
export function openMoving(to: usize, from: usize, bytes: u32): void {
  stretch().distance = to - from
  begin(MOVING, <u32>from, <u32>from + bytes, 2 ** 17)
}

function begin(task: u32, from: u32, to: u32, each: u32): void {
  const next = stretch()
  tell(TOLD)
  seized = numbered = accepted = atomic.load<u32>(BEGUN)
  isShut = false
  next.task = task
  next.first = numbered
  next.from = from
  next.to = to
  next.each = each
  atomic.store<u32>(TEAM, team)
  atomic.store<u32>(LIMIT, numbered + (to - from + each - 1) / each)
  ring(OTHERS_BELL)
}

/** Numbers the next round, if it is ready. */
export function numberNext(): bool {
  if (isShut || !seizeNext()) return false
  const round = roundOf(numbered)
  numberRound(round, nextState, sizeMax)
  workIn(own)
  nextState += round.found
  if (round.isFinal || round.count < round.planned) {
    broken = placeOf(round)
    shut()
  }
  advance(round, numbered++, NUMBERED)
  ring(OTHERS_BELL)
  return true
}

/**
 * Makes the next round part of the search, if it is stored.
 * @param unreported the first state that the host has not heard of
 */
export function acceptNext(unreported: u32): bool {
  if (!hasCome(accepted, STORED)) return false
  const round = roundOf(accepted)
  const place = placeOf(round)
  memory.copy(newParents + 4 * <usize>(round.first - unreported), place + (parents - scratch), 4 * <usize>round.found)
  resize(round.first + round.found)
  addCounts(round.generated, round.terminal, round.cut, round.edge)
  isDue = !round.isPlain || size - unreported >= REPORT_STATES || generated >= REPORT_SUCCESSORS
  appendSleep(place + SLEEP, round.asleepEnd)
  for (let pair = place + WANTED; pair < round.wantedEnd; pair += 8) learnCommuting(load<u32>(pair), load<u32>(pair, 4))
  ownSleep = sleepAfterRound(round, heads - scratch)
  reached = round.from + round.count
  advance(round, accepted++, FREE)
  ring(OTHERS_BELL)
  return true
}

/**
 * Whether to report the accepted rounds to the host. Only the first thread can, so it reports many at once. A round that needed the model is reported
 * at once, since the engine decides by these counts whether remembering pays.
 */
export function isReportDue(): bool {
  return isDue
}

/** Whether the stretch goes no further. */
export function isOver(): bool {
  if (stretch().task !== EXPANDING) return atomic.load<u32>(ENDED) === load<u32>(LIMIT)
  return isShut || (accepted === atomic.load<u32>(BEGUN) && (accepted === load<u32>(LIMIT) || size > stretch().room))
}

/** Lets nobody begin anything more. */
export function shut(): void {
  if (isShut) return
  isShut = true
  atomic.store<u32>(LIMIT, 0)
  // Whoever is about to begin a round finds that it has been begun, and so drops what it has read of this stretch.
  last = atomic.add<u32>(BEGUN, 1)
  atomic.add<u32>(ENDED, 1)
}

/** Whether nobody is at work, after `shut`. Seizes the rounds that are to be given up, so that it stays like that. */
export function isQuiet(): bool {
  if (accepted !== numbered || atomic.load<u32>(ENDED) !== atomic.load<u32>(BEGUN)) return false
  while (seized < last) if (!seizeNext()) return false
  return true
}

/** Gives up the rounds that were not numbered, when all is quiet. Returns whether the stretch was broken off. */
export function close(): bool {
  if (broken !== 0) abandon(roundIn(broken))
  for (let number = numbered; number < last; number++) {
    abandon(roundOf(number))
    advance(roundOf(number), number, FREE)
  }
  workIn(own)
  sleepAt(ownSleep)
  return broken !== 0
}

/** Goes on with a round of this thread, or begins the next one. Returns whether there was anything to do. */
export function work(): bool {
  while (placesUsed > 0 && stageIn(ownPlace(placesUsed - 1)) % STAGES === FREE) placesUsed--
  // The first of the places that are free, since that is most likely to be in the processor's caches.
  let free = placesUsed
  for (let number: u32 = 0; number < placesUsed; number++) {
    const stage = stageIn(ownPlace(number))
    if (stage % STAGES === FREE) free = min(free, number)
    else if (goOn(roundIn(ownPlace(number)), stage)) return true
  }
  if (free === placesEach) return false
  let number: u32
  do {
    number = atomic.load<u32>(BEGUN)
    if (number >= atomic.load<u32>(LIMIT) || atomic.load<u32>(TEAM) !== team) return false
    if (stretch().task === EXPANDING && atomic.load<u32>(RESERVED) > stretch().room) return false
  } while (atomic.cmpxchg<u32>(BEGUN, number, number + 1) !== number)
  learn(TOLD, thread)
  placesUsed = max(placesUsed, free + 1)
  perform(number, ownPlace(free))
  atomic.add<u32>(ENDED, 1)
  ring(FIRST_BELL)
  return true
}

/** Stores a round of this thread, or tries again what it has left out. Returns whether it was time for that. */
function goOn(round: SharedRound, stage: u32): bool {
  if (atomic.load<u32>(TEAM) !== team) return false
  const number = stage / STAGES
  if (stage % STAGES === NUMBERED) {
    learn(TOLD, thread)
    storeRound(round)
    advance(round, number, STORED)
  } else if (stage % STAGES === CLAIMED && isWorthRetrying(round) && seize(round, number)) {
    learn(TOLD, thread)
    retryRound(round)
    advance(round, number, CLAIMED)
  } else return false
  ring(FIRST_BELL)
  return true
}

export function fail(): void {
  atomic.store<u32>(FAILED, 1)
  ring(FIRST_BELL)
}

export function hasFailed(): bool {
  return atomic.load<u32>(FAILED) !== 0
}

function perform(number: u32, place: usize): void {
  const now = stretch()
  const from = now.from + (number - now.first) * now.each
  const to = from + min(now.to - from, now.each)
  if (now.task === SORTING) sortStates(from, to, partitionAt(number - now.first), overflow())
  else if (now.task === ENTERING) enterBatch(from, now.batchFrom, now.batchTo)
  else if (now.task === MOVING) move(<usize>from + now.distance, from, to - from)
  else {
    if (now.first !== lastStretch) {
      lastStretch = now.first
      passed = now.from
      sleepAt(now.sleep)
    }
    passSleep(passed, from)
    passed = to
    expanded += to - from
    expandRound(roundIn(place), from, to)
    atomic.store<usize>(AT_HAND + 4 * (number % AT_HAND_MAX), place)
    advance(roundIn(place), number, CLAIMED)
  }
}

function enterBatch(range: u32, from: u32, to: u32): void {
  if (from === 0) emptyRange(range)
  else fetchRange(range, to - from)
  for (let number: u32 = 0; number * PARTITION_STATES < to - from; number++) enterPartition(partitionAt(number), range, overflow())
}

function ownPlace(number: u32): usize {
  return rounds + <usize>(thread * placesEach + number) * PLACE
}

function stageIn(place: usize): u32 {
  return atomic.load<u32>(changetype<usize>(roundIn(place)))
}

function roundOf(number: u32): SharedRound {
  return roundIn(atomic.load<usize>(AT_HAND + 4 * (number % AT_HAND_MAX)))
}

function hasCome(number: u32, stage: u32): bool {
  const place = placeOf(roundOf(number))
  return place !== 0 && stageIn(place) === STAGES * number + stage
}

function seizeNext(): bool {
  if (!hasCome(seized, CLAIMED) || !seize(roundOf(seized), seized)) return false
  seized++
  return true
}

function seize(round: SharedRound, number: u32): bool {
  const claimed = STAGES * number + CLAIMED
  return atomic.cmpxchg<u32>(changetype<usize>(round), claimed, STAGES * number + SEIZED) === claimed
}

function advance(round: SharedRound, number: u32, stage: u32): void {
  atomic.store<u32>(changetype<usize>(round), STAGES * number + stage)
}

function ring(bell: usize): void {
  if (atomic.load<u32>(bell, 4) === 0) return
  atomic.add<u32>(bell, 1)
  atomic.notify(bell)
}
