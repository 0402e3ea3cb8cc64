/**
 * The work done on one round of the parallel BFS. `parallel-bfs.ts` describes the stages and which thread performs each.
 *
 * The owner expands every state that hits the transition cache, claims the successors, and defers the states that miss. If it deferred
 * many, it retries them after the coordinator has added to the cache. The coordinator expands the rest in BFS order when it numbers the
 * round, and the owner then stores the new states.
 *
 * Invariants:
 * - A thread reserves room in `RESERVED` for all its candidates before it claims any, so the index cannot fill up. Numbering releases the
 *   excess.
 * - Once all earlier rounds are numbered, `won - lost` is the number of new states among the round's candidates.
 * - A state is written before its ID appears in the index.
 */
import { bytesPerPruned, storesForms, successorOf } from './canonical-form'
import { claim, confirm, DUPLICATE, EMPTY, withdraw } from './claims'
import { count, cut, edge, generated, resetCounts, terminal } from './counts'
import { CANDIDATE, Expansion, HELD, headAt, PARENT } from './expansion'
import {
  candidates,
  claimOf,
  heads,
  lists,
  lookups,
  PART,
  PLACE,
  parents,
  parts,
  partsEnd,
  rounds,
  setLookupCounters,
  steps,
  switchWorkspace,
} from './layout'
import { fourthWord, thirdWord, writeState } from './packed'
import { prefetchForWrite } from './prefetch'
import { expandInto, firstVerdictMiss, hasFinding } from './search'
import {
  asleep,
  asleepNext,
  commuting,
  outcomes,
  pushSleepSet,
  seekSleepSet,
  setSleepOutput,
  setStamps,
  skipSleepSets,
  sleepFrom,
  wanted,
} from './sleep'
import { entryCount, fetch, keepLoads, stateAt, storeRepresentative, tagOf } from './states'

/** The header of a round, stored in the middle of its workspace. */
export class SharedRound {
  /** The round number and stage (see `parallel-bfs.ts`). Must be the first field, because it is accessed atomically by address. */
  stage: u32 = 0
  /** Number of this round's claims that earlier candidates displaced. The displacing thread increments it atomically. */
  lost: u32 = 0
  won: u32 = 0
  /** The round expands `count` states starting at this ID. `count` is less than `planned` if the round was cut short. */
  from: u32 = 0
  count: u32 = 0
  planned: u32 = 0
  /** Address of the first state's sleep set. */
  sleep: usize = 0
  /** Write cursors of the candidate, step and list buffers. */
  candidatesEnd: usize = 0
  stepsEnd: usize = 0
  listsEnd: usize = 0
  /** Number of states reserved for this round's candidates. */
  reserved: u32 = 0
  /** Number of deferred states. `failures` counts unproductive retries, and `cacheVersion` is `CACHE_VERSION` at the last attempt. */
  deferred: u32 = 0
  failures: u32 = 0
  cacheVersion: u32 = 0
  /** Whether every lookup hit the cache, so that the round needs no host callback. */
  isFullyCached: bool = false
  /** Whether the round's last state led to a violation, a witness or the state limit. */
  isFinal: bool = false
  // Set by `numberRound`: the first ID and count of the new states, and the current independence matrix and its size.
  first: u32 = 0
  found: u32 = 0
  commuting: usize = 0
  outcomes: u32 = 0
  // Set by `storeRound`.
  generated: u32 = 0
  terminal: u32 = 0
  cut: u32 = 0
  edge: i32 = 0
  /** The total size of the new states' orbits, if symmetry reduction is on. */
  represented: u32 = 0
  /** End of the new states' sleep sets, or 0 if they did not fit. */
  asleepEnd: usize = 0
  wantedEnd: usize = 0
}

// Offsets in a workspace. The first half has the sequential layout. The second holds the round header, the pending independence queries,
// one sleep stamp per outcome (`outcomesMax` in `independence-matrix.ts`), the lookup counters, and the new states' sleep sets.
const ROUND: usize = PLACE / 2
export const QUERIES: usize = ROUND + 256
const MARKS: usize = QUERIES + 2 ** 12
const LOOKUPS: usize = MARKS + 4 * 2 ** 11
export const SLEEP: usize = LOOKUPS + 2 ** 16

/** Address of the state count assuming that all candidates in flight are new. `RESERVED_MAX` holds its limit. */
export const RESERVED: usize = 512
export const RESERVED_MAX: usize = 516
/** Address of a counter that the coordinator increments after resolving a round's cache misses. */
const CACHE_VERSION: usize = 576

/** Marks a deferred state in `Expansion.successors`. */
const DEFERRED: u32 = u32.MAX_VALUE
const NO_ROOM: i32 = -1
/** A round is retried if more than one state in this many is deferred, since they probably missed on the same few entries. */
const RETRY_ONE_IN: u32 = 32
/** Limit on unproductive retries. Terminal states that need `askMayEnd` are never cached, so only the coordinator can expand them. */
const FAILURES_MAX: u32 = 4

export function roundIn(workspace: usize): SharedRound {
  return changetype<SharedRound>(workspace + ROUND)
}

export function workspaceOf(round: SharedRound): usize {
  return changetype<usize>(round) - ROUND
}

/** Expands the states in [from, to), deferring those that miss the cache. The sleep-set cursor must point at `from`. */
export function expandRound(round: SharedRound, from: u32, to: u32): void {
  switchToRound(round)
  memory.fill(workspaceOf(round) + LOOKUPS, 0, partsEnd - parts)
  round.lost = round.won = round.reserved = round.deferred = round.failures = 0
  round.from = from
  round.count = round.planned = to - from
  round.sleep = asleep
  round.candidatesEnd = candidates
  round.stepsEnd = steps
  round.listsEnd = lists
  round.isFullyCached = true
  round.isFinal = false
  for (let id = from; id < to; id++) {
    const done = expandAndClaim(round, id, to)
    if (done === NO_ROOM) {
      round.count = id - from
      skipSleepSets(id, to)
      return
    }
    id += done
    if (id === to) return
    skipSleepSets(id, id + 1)
    const head = headAt(heads, id - from)
    head.successors = DEFERRED
    head.sleepEnd = asleep
    round.deferred++
    round.isFullyCached = false
  }
}

export function isWorthRetrying(round: SharedRound): bool {
  return (
    RETRY_ONE_IN * round.deferred > round.count && round.failures < FAILURES_MAX && round.cacheVersion !== atomic.load<u32>(CACHE_VERSION)
  )
}

/** Retries the deferred states, to leave less sequential work to the coordinator. */
export function retryRound(round: SharedRound): void {
  const sleep = asleep
  const before = round.deferred
  switchToRound(round)
  for (let i: u32 = 0, end: u32 = 0; i < round.count; i++) {
    if (headAt(heads, i).successors !== DEFERRED) continue
    end = deferredEnd(round, max(i, end))
    const done = expandDeferred(round, i, end)
    if (done === NO_ROOM) {
      round.count = i
      break
    }
    round.deferred -= done
    // Skip one more state: it either just missed again or was not deferred.
    i += done
  }
  if (RETRY_ONE_IN * (before - round.deferred) <= round.count) round.failures++
  seekSleepSet(sleep)
}

function switchToRound(round: SharedRound): void {
  const workspace = workspaceOf(round)
  switchWorkspace(workspace)
  setStamps(workspace + MARKS)
  setLookupCounters(workspace + LOOKUPS)
  round.cacheVersion = atomic.load<u32>(CACHE_VERSION)
}

/** Expands states up to the first unresolved cache miss and claims their successors. Returns the number expanded, or `NO_ROOM`. */
function expandAndClaim(round: SharedRound, from: u32, to: u32): i32 {
  const first = headAt(heads, from - round.from)
  const done = expandInto(from, to, first, round.candidatesEnd, round.stepsEnd, round.listsEnd)
  if (done === 0) return 0
  const last = headAt(heads, from - round.from + done - 1)
  const candidateCount = <u32>((last.candidatesEnd - first.candidates) / CANDIDATE)
  if (atomic.add<u32>(RESERVED, candidateCount) + candidateCount > load<u32>(RESERVED_MAX)) {
    atomic.sub<u32>(RESERVED, candidateCount)
    return NO_ROOM
  }
  round.reserved += candidateCount
  round.candidatesEnd = last.candidatesEnd
  round.stepsEnd = last.stepsEnd
  round.listsEnd = last.listsEnd + bytesPerPruned() * last.outside
  seekSleepSet(last.sleepEnd)
  fetch(first.candidates, last.candidatesEnd)
  claimAll(round, first.candidates, last.candidatesEnd)
  return done
}

/**
 * Claims the candidates between `from` and `to`. Lists the winners in the `parents` buffer, where `storeRound` later writes their parents.
 */
function claimAll(round: SharedRound, from: usize, to: usize): void {
  const firstWinner = parents + 4 * <usize>round.won
  const shift = ctz(tagOf(1, entryCount))
  let winner = firstWinner
  // The coordinator last read these cache lines, and each atomic claim waits for the preceding writes.
  prefetchForWrite(winner, winner + 4 * ((to - from) / CANDIDATE))
  for (let candidate = from, number = entryCount + claimOf(from) + 1; candidate < to; candidate += CANDIDATE, number++) {
    const loser = claim(candidate, number, shift)
    if (loser === DUPLICATE) continue
    if (loser !== EMPTY) atomic.add<u32>(changetype<usize>(roundIn(loser - ((loser - rounds) % PLACE))), 1, offsetof<SharedRound>('lost'))
    store<usize>(winner, candidate)
    winner += 4
  }
  // A separate loop, because the CPU does not load ahead across an atomic claim.
  for (let at = firstWinner; at < winner; at += 4) {
    if (firstVerdictMiss(successorOf(load<usize>(at))) < 0) continue
    parentOf(load<usize>(at), round).needsVerdict = true
    round.isFullyCached = false
  }
  round.won = <u32>((winner - parents) >> 2)
}

function parentOf(candidate: usize, round: SharedRound): Expansion {
  return headAt(heads, load<u32>(candidate, PARENT) - round.from)
}

/**
 * Gives a round's new states the IDs from `first` on, cutting the round short where `settle` would. All earlier rounds must be numbered.
 */
export function numberRound(round: SharedRound, first: u32, sizeMax: u32): void {
  const workspace = workspaceOf(round)
  for (let part = parts, counts = workspace + LOOKUPS; part < partsEnd; part += PART, counts += PART)
    store<u32>(part + lookups, load<u32>(part + lookups) + load<u32>(counts))
  round.first = first
  round.found = round.won - round.lost
  if (!round.isFullyCached || first + round.found >= sizeMax) resolveMisses(round, sizeMax)
  // The claims beyond the end of a round that was cut short stay in the index until the phase is closed.
  if (round.count === round.planned) atomic.sub<u32>(RESERVED, round.reserved - round.found)
  round.commuting = commuting
  round.outcomes = outcomes
}

/** Expands deferred states and checks uncached verdicts in BFS order, then rebuilds the list of winners. Coordinator only. */
function resolveMisses(round: SharedRound, sizeMax: u32): void {
  switchWorkspace(workspaceOf(round))
  let id = round.first
  for (let i: u32 = 0, end: u32 = 0; i < round.count; i++) {
    const head = headAt(heads, i)
    if (head.successors === DEFERRED) {
      end = deferredEnd(round, max(i, end))
      if (expandDeferred(round, i, end) <= 0) {
        round.count = i
        break
      }
    }
    for (let candidate = head.candidates; candidate < head.candidatesEnd; candidate += CANDIDATE) {
      if (load<usize>(candidate, HELD) === 0) continue
      if (head.needsVerdict && hasFinding(successorOf(candidate), id)) round.isFinal = true
      store<usize>(parents + 4 * <usize>(id++ - round.first), candidate)
    }
    if (id >= sizeMax) round.isFinal = true
    if (round.isFinal) round.count = i + 1
  }
  round.won = round.found = id - round.first
  if (round.deferred > 0) atomic.add<u32>(CACHE_VERSION, 1)
}

/** Returns the index of the first state at or after `first` that is not deferred. */
function deferredEnd(round: SharedRound, first: u32): u32 {
  let end = first
  while (end < round.count && headAt(heads, end).successors === DEFERRED) end++
  return end
}

/** Expands a run of deferred states, given as indexes in the round, up to the first unresolved miss. Returns how many, or `NO_ROOM`. */
function expandDeferred(round: SharedRound, first: u32, end: u32): i32 {
  seekSleepSet(first === 0 ? round.sleep : headAt(heads, first - 1).sleepEnd)
  return expandAndClaim(round, round.from + first, round.from + end)
}

/**
 * Writes the new states of a numbered round and publishes their IDs. Their parents and sleep sets stay in the workspace until it is
 * accepted.
 */
export function storeRound(round: SharedRound): void {
  const workspace = workspaceOf(round)
  switchWorkspace(workspace)
  resetCounts()
  round.represented = 0
  setSleepOutput(workspace + SLEEP, workspace + PLACE, workspace + QUERIES, workspace + MARKS, round.commuting, round.outcomes)
  // The coordinator last read these cache lines. A bitset sleep set takes 8 bytes.
  prefetchForWrite(workspace + SLEEP, workspace + SLEEP + 8 * <usize>round.found)
  let id = round.first
  for (let winner = parents; winner < parents + 4 * <usize>round.won; winner += 4) {
    const at = load<usize>(winner)
    if (load<usize>(at, HELD) === 0) continue
    writeState(stateAt(id), load<u32>(at), load<u32>(at, 4), thirdWord(at), fourthWord(at))
    if (storesForms()) round.represented += storeRepresentative(at, id)
    store<usize>(parents + 4 * <usize>(id - round.first), at)
    if (id++ >= sleepFrom) pushSleepSet(at, parentOf(at, round))
  }
  // Memory fence: a thread that finds an ID in the index must also see the state. The compiler fails on `atomic.fence`, but CPUs do not
  // reorder accesses across an atomic store followed by an atomic load.
  atomic.store<u32>(workspace, 0)
  keepLoads(atomic.load<u32>(workspace))
  for (let winner = parents, winnerId = round.first; winnerId < id; winner += 4, winnerId++) {
    const at = load<usize>(winner)
    confirm(at, winnerId)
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

/** Returns the address of the sleep set of the first state after a round. `headsAt` is the offset of `heads` in a workspace. */
export function sleepAfterRound(round: SharedRound, headsAt: usize): usize {
  return round.count === 0 ? round.sleep : headAt(workspaceOf(round) + headsAt, round.count - 1).sleepEnd
}

/** Withdraws a round's unconfirmed claims. All other threads must be idle. */
export function abandon(round: SharedRound): void {
  switchWorkspace(workspaceOf(round))
  for (let candidate = candidates; candidate < round.candidatesEnd; candidate += CANDIDATE) withdraw(candidate)
}
