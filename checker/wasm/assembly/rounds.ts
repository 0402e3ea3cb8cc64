/**
 * What is done with a round where several threads search. Any thread expands it, as far as everything is known, and claims what may be new. It tries
 * again if much was not known, and the first thread reviews what is left then. The thread that expanded it stores its new states.
 */
import { claim, confirm, EMPTY, KNOWN, withdraw } from './claims'
import { count, countAnew, cut, edge, generated, terminal } from './counts'
import { CANDIDATE, Expansion, HELD, headAt, PARENT } from './heads'
import { fourthOf, STATE, thirdOf, writeState } from './packed'
import {
  candidates,
  claimOf,
  countLookupsIn,
  heads,
  lists,
  lookups,
  PART,
  PLACE,
  parents,
  parts,
  partsEnd,
  rounds,
  steps,
  workIn,
} from './places'
import { fetchToWrite } from './prefetch'
import { expandInto, firstUnjudged, isFinding } from './search'
import { asleep, asleepNext, commuting, markIn, noteSleep, outcomes, passSleep, sleepAt, sleepFrom, sleepIn, wanted } from './sleep'
import { entryCount, fetch, keepLoads, states, tagOf } from './states'

export class SharedRound {
  /** Its number, and how far it has come, see `together.ts`. */
  stage: u32 = 0
  /** How many of its claims others have taken; these count it. */
  lost: u32 = 0
  won: u32 = 0
  /** Its states: fewer than were planned if the search cannot go on after them. */
  from: u32 = 0
  count: u32 = 0
  planned: u32 = 0
  /** Where the sleep set of the first one is. */
  sleep: usize = 0
  /** Where there is room for more. */
  candidatesEnd: usize = 0
  stepsEnd: usize = 0
  listsEnd: usize = 0
  /** How many candidates it has. */
  reserved: u32 = 0
  /** How many of its states are left out, how often they were tried again in vain, and how much had been learned at the last try. */
  leftOut: u32 = 0
  failures: u32 = 0
  learned: u32 = 0
  /** Whether nothing has to be asked. */
  isPlain: bool = false
  /** Whether something was found in its last state. */
  isFinal: bool = false
  // From when it is numbered: its new states, and what is known by then of which steps commute.
  first: u32 = 0
  found: u32 = 0
  commuting: usize = 0
  outcomes: u32 = 0
  // From when it is stored.
  generated: u32 = 0
  terminal: u32 = 0
  cut: u32 = 0
  edge: i32 = 0
  /** 0 if the sleep sets of its new states had no room. */
  asleepEnd: usize = 0
  wantedEnd: usize = 0
}

// The place of a round. Its first half is divided as that of a single thread. The second has the round itself, pairs of outcomes of which it is not
// known whether they commute, a mark for each outcome that `known-outcomes.ts` allows, how often parts were looked up, and the sleep sets of new states.
const ROUND: usize = PLACE / 2
export const WANTED: usize = ROUND + 256
const MARKS: usize = WANTED + 2 ** 12
const LOOKUPS: usize = MARKS + 4 * 2 ** 11
export const SLEEP: usize = LOOKUPS + 2 ** 16

/** How many states there would be if all candidates were new, and how many there may be. */
export const RESERVED: usize = 512
export const RESERVED_MAX: usize = 516
/** How often the first thread has made up for states that were left out. */
const LEARNED: usize = 576

/** Stands for the number of successors of a state that was left out. */
const UNKNOWN: u32 = u32.MAX_VALUE
const NO_ROOM: i32 = -1
/** A round is tried again where more than one of so many states is left out: these are likely to need the same few answers. */
const RETRY_ONE_IN: u32 = 32
/** Of tries in vain. Some states only the first thread can expand, whatever is known: those in which the model is asked whether it may end. */
const FAILURES_MAX: u32 = 4

export function roundIn(place: usize): SharedRound {
  return changetype<SharedRound>(place + ROUND)
}

export function placeOf(round: SharedRound): usize {
  return changetype<usize>(round) - ROUND
}

/** Expands states whose sleep sets are the next. Those of which something is not known are left out. */
export function expandRound(round: SharedRound, from: u32, to: u32): void {
  workAt(round)
  memory.fill(placeOf(round) + LOOKUPS, 0, partsEnd - parts)
  round.lost = round.won = round.reserved = round.leftOut = round.failures = 0
  round.from = from
  round.count = round.planned = to - from
  round.sleep = asleep
  round.candidatesEnd = candidates
  round.stepsEnd = steps
  round.listsEnd = lists
  round.isPlain = true
  round.isFinal = false
  for (let id = from; id < to; id++) {
    const done = takeIn(round, id, to)
    if (done === NO_ROOM) {
      round.count = id - from
      passSleep(id, to)
      return
    }
    id += done
    if (id === to) return
    passSleep(id, id + 1)
    const head = headAt(heads, id - from)
    head.successors = UNKNOWN
    head.sleepEnd = asleep
    round.leftOut++
    round.isPlain = false
  }
}

export function isWorthRetrying(round: SharedRound): bool {
  return RETRY_ONE_IN * round.leftOut > round.count && round.failures < FAILURES_MAX && round.learned !== atomic.load<u32>(LEARNED)
}

/** Tries the states again that were left out, so that less is left to the first thread. */
export function retryRound(round: SharedRound): void {
  const sleep = asleep
  const before = round.leftOut
  workAt(round)
  for (let i: u32 = 0, end: u32 = 0; i < round.count; i++) {
    if (headAt(heads, i).successors !== UNKNOWN) continue
    end = leftOutEnd(round, max(i, end))
    const done = makeUp(round, i, end)
    if (done === NO_ROOM) {
      round.count = i
      break
    }
    round.leftOut -= done
    // The state after these has just failed, or was not left out.
    i += done
  }
  if (RETRY_ONE_IN * (before - round.leftOut) <= round.count) round.failures++
  sleepAt(sleep)
}

function workAt(round: SharedRound): void {
  const place = placeOf(round)
  workIn(place)
  markIn(place + MARKS)
  countLookupsIn(place + LOOKUPS)
  round.learned = atomic.load<u32>(LEARNED)
}

/** Expands states as `expand` does, and claims their successors. Returns how many, or `NO_ROOM`. */
function takeIn(round: SharedRound, from: u32, to: u32): i32 {
  const first = headAt(heads, from - round.from)
  const done = expandInto(from, to, first, round.candidatesEnd, round.stepsEnd, round.listsEnd)
  if (done === 0) return 0
  const last = headAt(heads, from - round.from + done - 1)
  const more = <u32>((last.candidatesEnd - first.candidates) / CANDIDATE)
  if (atomic.add<u32>(RESERVED, more) + more > load<u32>(RESERVED_MAX)) {
    atomic.sub<u32>(RESERVED, more)
    return NO_ROOM
  }
  round.reserved += more
  round.candidatesEnd = last.candidatesEnd
  round.stepsEnd = last.stepsEnd
  round.listsEnd = last.listsEnd
  sleepAt(last.sleepEnd)
  fetch(first.candidates, last.candidatesEnd)
  claimAll(round, first.candidates, last.candidatesEnd)
  return done
}

/** Those that win are listed where their parents will be. */
function claimAll(round: SharedRound, from: usize, to: usize): void {
  const firstWinner = parents + 4 * <usize>round.won
  const shift = ctz(tagOf(1, entryCount))
  let winner = firstWinner
  // The first thread has read the parents of an earlier round here, and each claim waits for the writes before it.
  fetchToWrite(winner, winner + 4 * ((to - from) / CANDIDATE))
  for (let candidate = from, number = entryCount + claimOf(from) + 1; candidate < to; candidate += CANDIDATE, number++) {
    const loser = claim(candidate, number, shift)
    if (loser === KNOWN) continue
    if (loser !== EMPTY) atomic.add<u32>(changetype<usize>(roundIn(loser - ((loser - rounds) % PLACE))), 1, offsetof<SharedRound>('lost'))
    store<usize>(winner, candidate)
    winner += 4
  }
  // By themselves, since the processor fetches nothing ahead across a claim.
  for (let at = firstWinner; at < winner; at += 4) {
    if (firstUnjudged(load<usize>(at)) < 0) continue
    parentOf(load<usize>(at), round).isUnjudged = true
    round.isPlain = false
  }
  round.won = <u32>((winner - parents) >> 2)
}

function parentOf(candidate: usize, round: SharedRound): Expansion {
  return headAt(heads, load<u32>(candidate, PARENT) - round.from)
}

/** Tells a round the number of its first new state, when all before it have theirs. It ends where `settle` would. */
export function numberRound(round: SharedRound, first: u32, sizeMax: u32): void {
  const place = placeOf(round)
  for (let part = parts, counts = place + LOOKUPS; part < partsEnd; part += PART, counts += PART)
    store<u32>(part + lookups, load<u32>(part + lookups) + load<u32>(counts))
  round.first = first
  round.found = round.won - round.lost
  if (!round.isPlain || first + round.found >= sizeMax) review(round, sizeMax)
  atomic.sub<u32>(RESERVED, round.reserved - round.found)
  round.commuting = commuting
  round.outcomes = outcomes
}

/** Asks what was not known, in the order of the search, and lists the winners anew. */
function review(round: SharedRound, sizeMax: u32): void {
  workIn(placeOf(round))
  let id = round.first
  for (let i: u32 = 0, end: u32 = 0; i < round.count; i++) {
    const head = headAt(heads, i)
    if (head.successors === UNKNOWN) {
      end = leftOutEnd(round, max(i, end))
      if (makeUp(round, i, end) <= 0) {
        round.count = i
        break
      }
    }
    for (let candidate = head.candidates; candidate < head.candidatesEnd; candidate += CANDIDATE) {
      if (load<usize>(candidate, HELD) === 0) continue
      if (head.isUnjudged && isFinding(candidate, id)) round.isFinal = true
      store<usize>(parents + 4 * <usize>(id++ - round.first), candidate)
    }
    if (id >= sizeMax) round.isFinal = true
    if (round.isFinal) round.count = i + 1
  }
  round.won = round.found = id - round.first
  if (round.leftOut > 0) atomic.add<u32>(LEARNED, 1)
}

/** The first state from this one on that was not left out. */
function leftOutEnd(round: SharedRound, first: u32): u32 {
  let end = first
  while (end < round.count && headAt(heads, end).successors === UNKNOWN) end++
  return end
}

/** Of some states that were left out, expands the first, and as many after it as need no question. Returns how many, or `NO_ROOM`. */
function makeUp(round: SharedRound, first: u32, end: u32): i32 {
  sleepAt(first === 0 ? round.sleep : headAt(heads, first - 1).sleepEnd)
  return takeIn(round, round.from + first, round.from + end)
}

/** Stores the new states of a round that is numbered. Their parents and sleep sets stay in its place. */
export function storeRound(round: SharedRound): void {
  const place = placeOf(round)
  workIn(place)
  countAnew()
  sleepIn(place + SLEEP, place + PLACE, place + WANTED, place + MARKS, round.commuting, round.outcomes)
  // The first thread has read those of an earlier round here. As bits of one number, a sleep set has 8 bytes.
  fetchToWrite(place + SLEEP, place + SLEEP + 8 * <usize>round.found)
  let id = round.first
  for (let winner = parents; winner < parents + 4 * <usize>round.won; winner += 4) {
    const at = load<usize>(winner)
    if (load<usize>(at, HELD) === 0) continue
    writeState(states + <usize>id * STATE, load<u32>(at), load<u32>(at, 4), thirdOf(at), fourthOf(at))
    store<usize>(parents + 4 * <usize>(id - round.first), at)
    if (id++ >= sleepFrom) noteSleep(at, parentOf(at, round))
  }
  // Whoever finds a number in the index must find its state. The compiler fails on `atomic.fence`; processors let nothing pass these two either.
  atomic.store<u32>(place, 0)
  keepLoads(atomic.load<u32>(place))
  for (let winner = parents, one = round.first; one < id; winner += 4, one++) {
    const at = load<usize>(winner)
    confirm(at, one)
    store<u32>(winner, load<u32>(at, PARENT))
  }
  for (let i: u32 = 0; i < round.count; i++) count(headAt(heads, i), round.from + i)
  round.generated = generated
  round.terminal = terminal
  round.cut = cut
  round.edge = edge
  round.asleepEnd = sleepFrom === u32.MAX_VALUE ? 0 : asleepNext
  round.wantedEnd = wanted
}

/** Where the sleep set of the state after a round is. */
export function sleepAfterRound(round: SharedRound, headsAt: usize): usize {
  return round.count === 0 ? round.sleep : headAt(placeOf(round) + headsAt, round.count - 1).sleepEnd
}

/** Takes back the claims of a round that were not confirmed. No other thread may be at work. */
export function abandon(round: SharedRound): void {
  workIn(placeOf(round))
  for (let candidate = candidates; candidate < round.candidatesEnd; candidate += CANDIDATE) withdraw(candidate)
}
