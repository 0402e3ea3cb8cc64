/**
 * Sleep sets: a step that commutes with the one taken leads to a state that is reached on the other way round, too. So it need not be taken in the
 * new state. Steps are known by their outcomes.
 */
import { EARLIER, Expansion, TAKEN } from './heads'
import { askCommute } from './questions'
import { size } from './states'

/** Whether two outcomes commute: a byte for each pair, 1 for no and 2 for yes. */
export let commuting: usize = 0
export let outcomes: u32 = 0
/** For each outcome, the last state in which it slept, plus 1. */
export let stamps: usize = 0
/**
 * Where there are fewer than 64 outcomes, sets of them are the bits of one number. For each outcome, the set of those that it is known to commute with
 * or not, and of those that it commutes with. 0: there are more.
 */
export let commutingSets: usize = 0
// Sleep sets of the states that wait, in their order: a count, and that many outcomes; or a set.
export let sleepFrom: u32 = 0
export let asleep: usize = 0
export let asleepNext: usize = 0
export let asleepEnd: usize = 0
/** Where a thread that cannot ask notes the next pair of outcomes that it would like to know about, and where these must end: 0 if it can ask. */
export let wanted: usize = 0
let wantedEnd: usize = 0

/** Marks a step that sleeps. */
export const ASLEEP: u32 = 0x80000000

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

export function setSleep(from: u32, sets: usize): void {
  sleepFrom = from
  commutingSets = sets
}

/** Marks somewhere else from now on what sleeps. */
export function markIn(marks: usize): void {
  stamps = marks
}

/** Writes sleep sets and questions somewhere else from now on, by this table of which outcomes commute. */
export function sleepIn(sleep: usize, sleepEnd: usize, pairs: usize, pairsEnd: usize, table: usize, rows: u32): void {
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
